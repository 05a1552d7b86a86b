package vmft.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import vmft.bench.Section.Figure;
import vmft.machine.Architecture;

class ProgramsBenchmarkTest {
  private static final String HOST = Lineup.NATIVE;
  private static final String VMFT = Lineup.VMFT;
  private static final String OTHER = Lineup.OTHER + VMFT;
  private static final List<String> CONTENDERS = List.of(HOST, VMFT, OTHER);

  private final Workbench bench = new Workbench(3, true, step -> {});
  private final Lineup lineup = new Lineup(bench, Optional.of(Path.of("old/vmft")), 0);
  private ProgramsBenchmark results =
      new ProgramsBenchmark(lineup, List.of("xz", "lua", "openssl"));

  ProgramsBenchmarkTest() throws IOException {}

  @AfterEach
  void closeBench() throws IOException {
    bench.close();
  }

  private List<Section> sections() {
    results.compare().note("busy");
    return bench.takeSections(List.of());
  }

  @Test
  void headlineIsGeometricMeanOfMedianRatiosWithoutOpenssl() {
    add(HOST, "xz", 1, 50, 1);
    add(VMFT, "xz", 1, 2, 4);
    add(OTHER, "xz", 4);
    add(HOST, "lua", 0.5);
    add(VMFT, "lua", 4);
    add(OTHER, "lua", 2);
    CONTENDERS.forEach(contender -> add(contender, "openssl", contender.equals(VMFT) ? 30 : 1));

    List<Section> sections = sections();

    Section headline = sections.get(3);
    Figure mean = figure(headline, "vmft / native");
    assertThat(mean.median()).isCloseTo(4, within(1e-9));
    assertThat(mean.low()).isCloseTo(Math.sqrt(8), within(1e-9));
    assertThat(mean.high()).isCloseTo(Math.sqrt(32), within(1e-9));
    assertThat(figure(headline, "vmft / other vmft").median()).isCloseTo(1, within(1e-9));
    assertThat(headline.notes()).containsExactly("busy");
  }

  @Test
  void amd64IsComparedWithNativeCodeAndWithRiscv64() {
    Lineup both = new Lineup(bench, Optional.empty(), 0, List.of(Architecture.values()));
    results = new ProgramsBenchmark(both, List.of("xz"));
    add(HOST, "xz", 1);
    add(VMFT, "xz", 4);
    add("amd64 vmft", "xz", 2);

    Section headline = sections().get(1);

    assertThat(figure(headline, "vmft / native").median()).isCloseTo(4, within(1e-9));
    assertThat(figure(headline, "amd64 vmft / native").median()).isCloseTo(2, within(1e-9));
    assertThat(figure(headline, "amd64 vmft / vmft").median()).isCloseTo(.5, within(1e-9));
  }

  @Test
  void amd64AloneLeavesRiscv64Out() {
    Lineup amd64 = new Lineup(bench, Optional.of(Path.of("old")), 0, List.of(Architecture.AMD64));
    List<String> machines = amd64.machines(VMFT);

    assertThat(machines).containsExactly("amd64 vmft", "other amd64 vmft");
    assertThat(Lineup.ratiosAmong(machines))
        .containsExactly(new Lineup.Ratio("amd64 vmft", "other amd64 vmft"));
  }

  @Test
  void bootIsComparedOnlyBetweenMachines() {
    results = new ProgramsBenchmark(lineup, List.of("boot"));
    results.sheet("boot").add(VMFT, "s", 1);
    results.sheet("boot").add(OTHER, "s", 4);
    List<Section> sections = sections();

    assertThat(sections).hasSize(1);
    assertThat(sections.get(0).figures()).extracting(Figure::median).containsExactly(1., 4., .25);
    assertThat(sections.get(0).notes()).containsExactly("busy");
  }

  @Test
  void differentResultFailsTheBenchmark() {
    add(HOST, "jq", 1);
    Transcript wrong = Transcripts.of(1, "begin jq 1\nend jq 2\njq: checksum bad0, 1000 ms");

    assertThatThrownBy(() -> results.add(VMFT, "jq", wrong))
        .hasMessageStartingWith("vmft: jq has computed another result")
        .hasMessageEndingWith("checksum bad0, expected c0de");
  }

  @Test
  void crashedProgramIsReportedWithItsLastWords() {
    Transcript crash =
        Transcripts.of(1, "begin jq 1\nSegmentation fault\nvmft: ended with 139\nPower down");

    assertThatThrownBy(() -> results.add(VMFT, "jq", crash))
        .hasMessageEndingWith("last line: Segmentation fault");
  }

  @Test
  void contendersTakeTurnsUntilEachHasHadItsRuns() throws Exception {
    List<String> order = new ArrayList<>();
    new Lineup(bench, Optional.empty(), 1).takeTurns(List.of(VMFT, Lineup.QEMU), order::add);
    assertThat(order).containsExactly(HOST, VMFT, Lineup.QEMU, HOST, VMFT, HOST, VMFT);
  }

  private void add(String contender, String program, double... seconds) {
    String console = "begin %s 1\nend %1$s 2\n%1$s: checksum c0de, 1000 ms".formatted(program);
    for (double run : seconds) {
      results.add(contender, program, Transcripts.of(run, console));
    }
  }

  private static Figure figure(Section section, String name) {
    return section.figures().stream()
        .filter(it -> it.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void lapsAreComparedWithinTheirRepetition() throws Exception {
    Iterator<Integer> slow = List.of(2, 20, 200).iterator();
    Iterator<Integer> fast = List.of(1, 10, 400).iterator();
    Map<String, Workbench.Contender> both =
        Map.of(
            "slow",
            () -> Transcripts.of(slow.next(), "begin spin\nspin: checksum"),
            "fast",
            () -> Transcripts.of(fast.next(), "begin spin\nspin: checksum"));
    List<Double> ratios = new ArrayList<>();
    bench.compare(
        Guest.bare(Path.of("images"), "spin", true),
        both,
        (phase, laps) -> ratios.add(laps.get("slow").over(laps.get("fast"), Lap::wallNanos)));
    assertThat(ratios).containsExactly(2., 2., .5);
  }
}
