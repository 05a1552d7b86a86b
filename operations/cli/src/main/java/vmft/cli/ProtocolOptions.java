package vmft.cli;

import java.time.Duration;
import picocli.CommandLine.Option;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.protocol.ProtocolSettings;

/** How the two replicas of a machine watch each other. */
final class ProtocolOptions {
  private static final int MIN_SILENCE_MILLIS = 100;

  @Option(
      names = "--silence-limit",
      paramLabel = "MS",
      defaultValue = "" + ProtocolSettings.DEFAULT_SILENCE_MILLIS,
      description =
          "Suspect the other replica after this many milliseconds without a message, 100 to 60000"
              + " (default ${DEFAULT-VALUE}). Busy hosts get more time by themselves.")
  private int silenceLimit;

  @Option(
      names = "--max-silence",
      paramLabel = "MS",
      description =
          "Never tolerate a silent host for longer than this, however busy it is. Both replicas and"
              + " all later backups obey it (default: no cap; busy hosts get up to 10000). For detached machines, give it to vmft host.")
  private Integer maxSilence;

  @Option(
      names = "--digest-every",
      paramLabel = "N",
      defaultValue = "" + ProtocolSettings.DEFAULT_DIGEST_EVERY,
      description =
          "How often to check that both replicas are identical: about every N instructions, less"
              + " often in long runs (default ${DEFAULT-VALUE}). 0 turns the check off.")
  private long digestEvery;

  @Option(
      names = "--full-digest-each",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "Include guest memory in every Nth check, which pauses the guest for some milliseconds."
              + " 0 includes it only at power-off (default ${DEFAULT-VALUE}).")
  private int fullDigestEach;

  ProtocolSettings settings() {
    Ranges.require("--silence-limit", silenceLimit, MIN_SILENCE_MILLIS, 60_000);
    Ranges.require("--digest-every", digestEvery, 0, Long.MAX_VALUE);
    Ranges.require("--full-digest-each", fullDigestEach, 0, Long.MAX_VALUE);
    if (maxSilence != null) {
      Ranges.require("--max-silence", maxSilence, MIN_SILENCE_MILLIS, 60_000);
      if (maxSilence < silenceLimit) {
        throw VmftException.badInput(
            "--max-silence %d is below --silence-limit %d; raise it, or lower --silence-limit",
            maxSilence, silenceLimit);
      }
    }
    // An operator's own limits stand as they are.
    boolean isUsual = silenceLimit == ProtocolSettings.DEFAULT_SILENCE_MILLIS && maxSilence == null;
    return ProtocolSettings.withSilenceLimit(
            isUsual ? (int) TimeLimit.ofMillis(silenceLimit).toMillis() : silenceLimit)
        .withSilenceCap(Duration.ofMillis(maxSilence == null ? 0 : maxSilence))
        .withDigests(digestEvery, fullDigestEach);
  }
}
