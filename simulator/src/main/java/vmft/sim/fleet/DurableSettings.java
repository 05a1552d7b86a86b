package vmft.sim.fleet;

import java.time.Duration;
import vmft.protocol.ProtocolSettings;
import vmft.replica.Durability;
import vmft.sim.SimRandom;
import vmft.store.StoreLimits;

/** The timeouts and limits of all durable machines in one run. Small limits make them matter. */
record DurableSettings(ProtocolSettings settings, StoreLimits limits, Durability.Timing timing) {
  static DurableSettings draw(SimRandom random) {
    long silence = random.between(3_000, 5_000);
    return new DurableSettings(
        ProtocolSettings.withSilenceLimit(silence)
            .withFewSignals()
            .withSilenceCap(Duration.ofMillis(silence))
            .withDigests(random.between(0, 2) * random.between(50, 2_000), 3),
        new StoreLimits(
            Duration.ofMillis(random.chance(20) ? 0 : random.between(1, 30_000)),
            random.between(2_000, 200_000),
            0,
            random.between(300, 20_000),
            random.between(100, 20_000),
            1 + random.below(8)),
        new Durability.Timing(
            Duration.ofMillis(random.between(2, 50)),
            Duration.ofMillis(random.between(1_000, 20_000)),
            Duration.ofMillis(random.between(1_000, 5_000)),
            Duration.ofMillis(random.between(500, 10_000))));
  }
}
