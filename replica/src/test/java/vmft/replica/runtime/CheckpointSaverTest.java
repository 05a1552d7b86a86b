package vmft.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.replica.runtime.CheckpointSaver.Age;

class CheckpointSaverTest {
  private static final long BUSY = 300_000_000;

  /** The seconds between the checkpoints of a guest with so many instructions a second. */
  private static List<Long> gaps(Duration run, long speed) {
    List<Long> gaps = new ArrayList<>();
    Age last = new Age(0, 0);
    long step = CheckpointSaver.FIRST.toSeconds();
    for (long second = step; second <= run.toSeconds(); second += step) {
      Age now = new Age(Duration.ofSeconds(second).toNanos(), second * speed);
      if (CheckpointSaver.isDue(last, now)) {
        gaps.add(Duration.ofNanos(now.nanos() - last.nanos()).toSeconds());
        last = now;
      }
    }
    return gaps;
  }

  @Test
  void tenBusyMinutesHaveACheckpointEveryTwoSeconds() {
    assertThat(gaps(Duration.ofMinutes(10), BUSY)).containsOnly(2L);
  }

  @Test
  void longRunsGetCheckpointsLessOften() {
    assertThat(gaps(Duration.ofHours(1), 1000)).hasSizeBetween(80, 110);
    assertThat(gaps(Duration.ofHours(1), BUSY)).hasSizeBetween(700, 900);
  }
}
