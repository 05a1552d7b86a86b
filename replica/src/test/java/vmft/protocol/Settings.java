package vmft.protocol;

import java.time.Duration;
import vmft.protocol.ProtocolSettings.Log;
import vmft.protocol.ProtocolSettings.Questions;
import vmft.protocol.ProtocolSettings.Silence;
import vmft.replay.DigestSchedule;

/** Settings for tests of the protocol. */
final class Settings {
  /** Suspects after 300 ms, and has room for a few small outputs and entries. */
  static final ProtocolSettings SMALL =
      new ProtocolSettings(
          new Silence(
              Duration.ofMillis(25),
              Duration.ofMillis(300),
              Duration.ofMillis(300),
              Duration.ZERO,
              Duration.ZERO),
          new Log(
              Duration.ZERO,
              Duration.ofMillis(5),
              Duration.ofMillis(25),
              Duration.ofMillis(25),
              500,
              1000,
              100,
              1000),
          new Questions(Duration.ofSeconds(1), Duration.ofMillis(100)),
          Duration.ofMillis(200),
          DigestSchedule.OFF);

  private Settings() {}
}
