package vmft.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import vmft.bench.Contender.Kind;
import vmft.bench.Section.Figure;

class ProgramResultsTest {
  private final Lineup lineup = new Lineup(3, Optional.of(Path.of("old/vmft")), 0);
  private final List<Contender> contenders = lineup.contenders(Kind.UNPROTECTED);
  private final Contender host = contenders.get(0);
  private final Contender vmft = contenders.get(1);
  private final Contender other = contenders.get(2);
  private final ProgramResults results = new ProgramResults(lineup, contenders);

  @Test
  void headlineIsGeometricMeanOfMedianRatiosWithoutOpenssl() {
    add(host, "xz", 1, 50, 1);
    add(vmft, "xz", 1, 2, 4);
    add(other, "xz", 4);
    add(host, "lua", 0.5);
    add(vmft, "lua", 4);
    add(other, "lua", 2);
    contenders.forEach(contender -> add(contender, "openssl", contender.equals(vmft) ? 30 : 1));

    List<Section> sections = results.sections(List.of("xz", "lua", "openssl"), List.of("busy"));

    Section headline = sections.get(3);
    Figure mean = figure(headline, "vmft / native");
    assertThat(mean.median()).isCloseTo(4, within(1e-9));
    assertThat(mean.low()).isCloseTo(Math.sqrt(8), within(1e-9));
    assertThat(mean.high()).isCloseTo(Math.sqrt(32), within(1e-9));
    assertThat(mean.goal()).as("the goal is for all programs").isEmpty();
    assertThat(figure(headline, "vmft / other vmft").median()).isCloseTo(1, within(1e-9));
    assertThat(headline.notes()).containsExactly("busy");
    assertThat(sections.get(0).met()).isTrue();
    assertThat(figure(sections.get(1), "vmft / native").met()).isFalse();
    assertThat(figure(sections.get(1), "vmft / other vmft").met()).isFalse();
    assertThat(figure(sections.get(2), "vmft / native").goal()).isEmpty();
  }

  @Test
  void meanOfAllProgramsMissesItsGoalThoughEachMeetsItsOwn() {
    for (String program : ProgramResults.PROGRAMS) {
      contenders.forEach(contender -> add(contender, program, contender.equals(host) ? 1 : 3.5));
    }

    assertThat(results.sections(ProgramResults.PROGRAMS, List.of()))
        .filteredOn(section -> !section.met())
        .extracting(Section::title)
        .containsExactly("Real programs: geometric mean");
  }

  @Test
  void bootIsComparedOnlyBetweenMachines() {
    results.addBoot(vmft, 1);
    results.addBoot(other, 4);

    List<Section> sections = results.sections(List.of("boot"), List.of("busy"));

    assertThat(sections).hasSize(1);
    assertThat(sections.get(0).figures()).extracting(Figure::median).containsExactly(1., 4., .25);
    assertThat(sections.get(0).notes()).containsExactly("busy");
  }

  @Test
  void differentResultFailsTheBenchmark() {
    add(host, "jq", 1);
    Transcript wrong = Transcripts.of(1, "begin jq 1\nend jq 2\njq: checksum bad0, 1000 ms");

    assertThatThrownBy(() -> results.add(vmft, "jq", wrong))
        .hasMessageStartingWith("vmft: jq has computed another result")
        .hasMessageEndingWith("checksum bad0, expected c0de");
  }

  @Test
  void crashedProgramIsReportedWithItsLastWords() {
    Transcript crash =
        Transcripts.of(1, "begin jq 1\nSegmentation fault\nvmft: ended with 139\nPower down");

    assertThatThrownBy(() -> results.add(vmft, "jq", crash))
        .hasMessageEndingWith("last line: Segmentation fault");
  }

  @Test
  void contendersTakeTurnsUntilEachHasHadItsRuns() throws Exception {
    Contender qemu = new Contender("QEMU", Kind.QEMU, Optional.empty(), 1);
    List<Contender> order = new ArrayList<>();

    lineup.takeTurns(List.of(host, vmft, qemu), step -> {}, order::add);

    assertThat(order).containsExactly(host, vmft, qemu, host, vmft, host, vmft);
  }

  private void add(Contender contender, String program, double... seconds) {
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
}
