package vmft.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import vmft.bench.Guest.Phase;
import vmft.cluster.ClusterException;
import vmft.image.GuestFiles;
import vmft.setup.GuestFolder;

class PhaseClockTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final GuestFiles FILES =
      new GuestFiles(Path.of("kernel"), Path.of("initrd"), null, null, null, null);
  private static final List<Phase> PHASES =
      Guest.linux(new GuestFolder(FILES, "", 256), 1).phases();

  private final AtomicLong cpu = new AtomicLong();
  private final AtomicLong log = new AtomicLong();
  private final PhaseClock clock =
      new PhaseClock(PHASES, () -> new Lap(System.nanoTime(), cpu.get(), 2 * cpu.get(), log.get()));

  private void say(String line) {
    cpu.addAndGet(100);
    log.addAndGet(7);
    clock.line(line);
  }

  private void work(List<String> names) {
    for (String name : names) {
      say("begin " + name + " 1.00");
      say(name + ": result");
      say("end " + name + " 2.00");
    }
  }

  private void boot() {
    say("");
    say("OpenSBI v1.3");
    say("[    0.000000] Linux version 6.12");
    say("vmft: init");
  }

  @Test
  void measuresEachPhaseBetweenItsLines() throws Exception {
    boot();
    work(List.of("sha256", "gzip", "awk", "fork"));
    say("vmft: ended with 0 after 3.00 s");
    Map<Phase, Lap> laps = clock.await(TIMEOUT);
    assertThat(laps.keySet()).containsExactlyInAnyOrderElementsOf(PHASES);
    assertThat(laps.get(Phase.BOOT).cpuNanos()).as("counted from power-on").isEqualTo(400);
    PHASES.stream()
        .filter(phase -> !phase.equals(Phase.BOOT))
        .map(laps::get)
        .forEach(
            lap -> {
              assertThat(lap.cpuNanos()).isEqualTo(200);
              assertThat(lap.processNanos()).isEqualTo(400);
              assertThat(lap.logBytes()).isEqualTo(14);
              assertThat(lap.wallNanos()).isPositive();
            });
  }

  @Test
  void reportsMissingPhaseWithLastLine() {
    boot();
    work(List.of("sha256", "gzip"));
    say("vmft: ended with 127 after 3.00 s");
    assertThatThrownBy(() -> clock.await(TIMEOUT))
        .isInstanceOf(ClusterException.class)
        .hasMessageContaining("expected 5 phases on the console, found 3")
        .hasMessageContaining("vmft: ended with 127")
        .message()
        .hasLineCount(1);
  }

  @Test
  void reportsEarlyEnd() {
    boot();
    clock.end("the process ended");
    assertThatThrownBy(() -> clock.await(TIMEOUT)).hasMessageContaining("the process ended");
  }
}
