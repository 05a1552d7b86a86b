package vmft.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import org.junit.jupiter.api.Test;
import vmft.bench.Guest.Phase;

class RowTest {

  /** A row of boots that take these times. */
  private static Row row(long... nanos) throws Exception {
    Deque<Lap> laps = new ArrayDeque<>();
    for (long lap : nanos) {
      laps.add(new Lap(lap, lap / 2, lap, 1000));
    }
    Row row = new Row("scripted", () -> Map.of(Phase.BOOT, laps.remove()));
    while (!laps.isEmpty()) {
      row.run();
    }
    return row;
  }

  @Test
  void comparesRepetitionByRepetition() throws Exception {
    Row slow = row(200, 2000, 20000);
    Row fast = row(100, 1000, 40000);
    assertThat(slow.timeOver(fast, Phase.BOOT, Lap::wallNanos)).containsExactly(2, 2, 0.5);
    assertThat(slow.speedOver(fast, Phase.BOOT, Lap::cpuNanos)).containsExactly(0.5, 0.5, 2);
  }

  @Test
  void logRateUsesElapsedTime() throws Exception {
    assertThat(row(500_000_000).values(Phase.BOOT, Lap::logBytesPerSecond)).containsExactly(2000);
  }
}
