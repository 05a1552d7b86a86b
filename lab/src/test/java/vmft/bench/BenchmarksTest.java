package vmft.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.cluster.ClusterException;

/** Runs the benchmarks briefly to keep them working. Does not judge the figures. */
@Tag("campaign")
class BenchmarksTest {
  private static final Path IMAGES = Path.of(System.getenv("VMFT_GUESTS"));

  private static Workbench bench;

  @BeforeAll
  static void openBench() throws Exception {
    bench = new Workbench(progress -> {});
  }

  @AfterAll
  static void closeBench() throws Exception {
    bench.close();
  }

  @Test
  void measuresSpeedTrafficAndLatency() throws Exception {
    List<Section> sections =
        new ArrayList<>(
            new SpeedBenchmark(bench, Guest.spin(IMAGES, true), Optional.empty())
                .measure(1, false));
    Path idle = IMAGES.resolve("idle.elf");
    sections.add(new IdleBenchmark(bench, idle).measure(Duration.ofMillis(600)));
    sections.add(new LatencyBenchmark(bench, IMAGES.resolve("kv.elf"), 100, 100).measure());
    assertThat(sections).hasSize(3);
    assertThat(sections)
        .flatExtracting(Section::figures)
        .hasSizeGreaterThan(15)
        .allSatisfy(figure -> assertThat(figure.median()).isFinite());
  }

  @Test
  void measuresTakeoverAndArrivalOfSpare() throws Exception {
    Section section =
        new TakeoverBenchmark(bench, IMAGES.resolve("kv.elf")).measure(1, Duration.ZERO);
    assertThat(section.figures()).hasSize(3).allMatch(figure -> figure.median() > 0);
    assertThat(section.figures().get(2).median()).isGreaterThan(section.figures().get(0).median());
  }

  @Test
  void measuresSameProgramAsNativeCode() throws Exception {
    Guest spin = Guest.spin(IMAGES, false);
    Row host = Rivals.compiled(bench, spin).orElseThrow();
    host.run();
    assertThat(host.values(spin.phases().get(0), Lap::cpuNanos)[0]).isPositive();
  }

  @Test
  void comparesDiskServerWithNbdkit() throws Exception {
    for (String program : List.of("fio", "nbdkit")) {
      assumeThat(Path.of("/usr/bin", program)).as(program).isExecutable();
    }
    Section section = new NbdBenchmark(bench, true).measure(1);
    assertThat(section.figures()).hasSize(4).allMatch(figure -> figure.median() > 0);
  }

  @Test
  void reportsMissingImageInOneLine() {
    SpeedBenchmark speed =
        new SpeedBenchmark(bench, Guest.spin(Path.of("nowhere"), true), Optional.empty());
    assertThatThrownBy(() -> speed.measure(1, false))
        .isInstanceOf(ClusterException.class)
        .hasMessageContaining("spin-short")
        .message()
        .hasLineCount(1);
  }
}
