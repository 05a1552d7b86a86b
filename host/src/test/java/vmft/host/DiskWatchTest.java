package vmft.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.host.records.HostDisk.State;

class DiskWatchTest {
  private final Queue<Runnable> checks = new ArrayDeque<>();
  @TempDir private Path folder;
  private DiskWatch watch;
  private long now;

  @BeforeEach
  void watch() throws IOException {
    watch = new DiskWatch(folder, checks::add, () -> now);
  }

  private State after(Duration time) {
    now += time.toNanos();
    return watch.disk().state();
  }

  private State afterNextCheck() {
    var unused = after(DiskWatch.PERIOD);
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
}
