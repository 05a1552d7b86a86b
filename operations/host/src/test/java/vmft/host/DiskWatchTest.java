package vmft.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.host.records.Finding;
import vmft.host.records.HostDisk.State;
import vmft.host.volume.DamageLog;

class DiskWatchTest {
  private final Queue<Runnable> checks = new ArrayDeque<>();
  private final List<Finding> found = new ArrayList<>();
  @TempDir private Path folder;
  private DiskWatch watch;
  private long now;

  @BeforeEach
  void watch() throws IOException {
    watch = new DiskWatch(folder, checks::add, () -> now, found::add);
  }

  private State after(Duration time) {
    now += time.toNanos();
    return watch.disk().state();
  }

  private State afterNextCheck() {
    var _ = after(DiskWatch.PERIOD);
    checks.remove().run();
    return after(Duration.ZERO);
  }

  @Test
  void diskIsNamedByAFolderAboveAndHasRoom() {
    assertThat(watch.disk().state()).isEqualTo(State.WORKS);
    assertThat(watch.disk().roomMiB()).isBetween(1L, folder.toFile().getTotalSpace() >> 20);
    assertThat(folder.getParent()).startsWith(Path.of(watch.disk().name()));
  }

  @Test
  void diskThatRefusesWritesFailsUntilItTakesThem() throws IOException {
    Path probe = folder.resolve("probe");
    Files.delete(probe);
    Files.createDirectory(probe);
    assertThat(afterNextCheck()).isEqualTo(State.FAILS);

    Files.delete(probe);
    assertThat(afterNextCheck()).isEqualTo(State.WORKS);
  }

  @Test
  void checkThatDoesNotReturnIsAHangAndHoldsOneThread() {
    assertThat(after(DiskWatch.PERIOD)).isEqualTo(State.WORKS);
    assertThat(after(DiskWatch.HANG.minusMillis(1))).isEqualTo(State.WORKS);
    assertThat(after(Duration.ofMillis(1))).isEqualTo(State.HANGS);
    assertThat(checks).hasSize(1);

    checks.remove().run();
    assertThat(after(Duration.ZERO)).isEqualTo(State.WORKS);
  }

  @Test
  void diskIsSickAfterRepairsAtThreeTimesOfAWeek() throws IOException {
    long wall = System.currentTimeMillis();
    List<Finding> findings = new ArrayList<>();
    for (long minutesAgo : List.of(8 * 24 * 60L, 300L, 260L, 220L, 100L)) {
      findings.add(
          new Finding(wall - minutesAgo * 60_000, "db", Finding.Kind.REPAIRED, "a block", 1));
    }
    Files.writeString(folder.resolve(DamageLog.FILE), DamageLog.text(findings) + "\n{\"millis\":1");
    assertThat(afterNextCheck()).isEqualTo(State.WORKS);

    new DamageLog(folder).of("db").note(Finding.Kind.REPAIRED, "another\nblock", 1);

    assertThat(afterNextCheck()).isEqualTo(State.DAMAGES);
    assertThat(found).hasSize(6).startsWith(findings.get(0));
    assertThat(found.get(5).sentence("a")).isEqualTo("a has repaired another?block.");
    assertThat(watch.disk().foundMillis()).isEqualTo(found.get(5).millis());
  }
}
