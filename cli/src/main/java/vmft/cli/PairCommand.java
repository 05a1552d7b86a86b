package vmft.cli;

import java.time.Duration;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import vmft.cli.terminal.InterruptGuard;
import vmft.core.VmftException;
import vmft.event.EventSink;
import vmft.protocol.ProtocolSettings;
import vmft.replica.runtime.RunningReplica;
import vmft.run.MachineOffer.Services;
import vmft.run.ProtectedRun;
import vmft.tas.raft.ArbiterGroup;

/** Runs one replica of a protected machine. Primary and backup differ in how they start. */
abstract class PairCommand extends ReplicaCommand {
  /** Scripts for the first releases may ask for less. */
  private static final int MIN_SILENCE_MILLIS = 100;

  private static final String TAS = "--tas";
  private static final String TAS_SYNTAX = "ID=HOST:PORT,…";

  @Option(
      names = TAS,
      paramLabel = TAS_SYNTAX,
      description =
          "The arbiter replicas, as given to 'vmft tas --group'. A backup that joins a machine"
              + " uses the same as that, unless you name others.")
  private ArbiterGroup group;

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
              + " all later backups obey it (default: no cap; busy hosts get up to 10000).")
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

  @Option(names = "--verbose", description = "Print every step of a failover.")
  private boolean verbose;

  /** The arbiter replicas, if no option names them. */
  String arbiter() {
    throw new ParameterException(
        spec().commandLine(), "Missing required option: '%s=%s'".formatted(TAS, TAS_SYNTAX));
  }

  /** Runs a replica until it ends, and returns the exit code. */
  final int run(ProtectedRun.Role role) throws InterruptedException {
    watchStdin();
    return exitCode(
        new ProtectedRun(setup(verbose), settings(), this::guardOnlyCopy).run(servers(), role));
  }

  private String servers() {
    return group == null ? arbiter() : group.toString();
  }

  /** Asks before Ctrl-C ends the only copy of a machine. */
  private void guardOnlyCopy(RunningReplica replica, EventSink sink) {
    if (!events().json()) {
      InterruptGuard.install(() -> replica.status().state().isUnprotected(), sink::note);
    }
  }

  /** The network that the options name, for a machine that may have another one. */
  final Services givenNetwork() {
    return isGiven("--switch") || isGiven("--bridge") ? services() : Services.NONE;
  }

  final boolean isVerbose() {
    return verbose;
  }

  final ProtocolSettings settings() {
    Ranges.require("--silence-limit", silenceLimit, 60, 60_000);
    Ranges.require("--digest-every", digestEvery, 0, Long.MAX_VALUE);
    Ranges.require("--full-digest-each", fullDigestEach, 0, Long.MAX_VALUE);
    int limit = Math.max(MIN_SILENCE_MILLIS, silenceLimit);
    if (maxSilence != null) {
      Ranges.require("--max-silence", maxSilence, MIN_SILENCE_MILLIS, 60_000);
      if (maxSilence < limit) {
        throw VmftException.badInput(
            "--max-silence %d is below --silence-limit %d; raise it, or lower --silence-limit",
            maxSilence, limit);
      }
    }
    return ProtocolSettings.withSilenceLimit(limit)
        .withSilenceCap(Duration.ofMillis(maxSilence == null ? 0 : maxSilence))
        .withDigests(digestEvery, fullDigestEach);
  }
}
