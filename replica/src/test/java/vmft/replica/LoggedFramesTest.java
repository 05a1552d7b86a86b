package vmft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import vmft.log.LogEntry;
import vmft.log.LogEntry.FrameReceived;

class LoggedFramesTest {
  private static final long SECOND = 1_000_000_000;

  private final LoggedFrames frames = new LoggedFrames();

  @Test
  void newPrimaryDropsWhatTheLogHasAsOftenAsItHasIt() {
    frames.observe(received(1));
    frames.observe(new LogEntry.TimerExpired(0));
    frames.observe(received(2));
    frames.observe(received(1));
    frames.onTakeover(SECOND);
    assertThat(frames.take(new byte[] {3}, SECOND)).as("not logged").isFalse();
    assertThat(frames.take(new byte[] {1}, SECOND)).isTrue();
    assertThat(frames.take(new byte[] {1}, SECOND)).isTrue();
    assertThat(frames.take(new byte[] {1}, SECOND)).as("a third one is news").isFalse();
  }

  @Test
  void clientMayRepeatAFrameLater() {
    frames.observe(received(1));
    frames.onTakeover(SECOND);
    assertThat(frames.take(new byte[] {1}, 2 * SECOND)).isFalse();
  }

  @Test
  void largeFramesAreLeftToTcp() {
    frames.observe(new FrameReceived(0, new byte[] {1}, 1448));
    frames.onTakeover(SECOND);
    assertThat(frames.take(new byte[] {1}, SECOND)).isFalse();
  }

  private static LogEntry received(int content) {
    return new FrameReceived(0, new byte[] {(byte) content});
  }
}
