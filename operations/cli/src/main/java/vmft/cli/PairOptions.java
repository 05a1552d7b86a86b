package vmft.cli;

import java.util.function.Supplier;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import vmft.cli.terminal.InterruptGuard;
import vmft.replica.runtime.RunningReplica;
import vmft.run.ProtectedRun;
import vmft.run.ReplicaSetup.Surroundings;
import vmft.tas.raft.ArbiterGroup;

/**
 * What {@code primary} and {@code backup} need besides their replica: the arbiter and the protocol.
 */
final class PairOptions {
  private static final String TAS = "--tas";
  private static final String TAS_SYNTAX = "ID=HOST:PORT,…";

  @Option(
      names = TAS,
      paramLabel = TAS_SYNTAX,
      description =
          "The arbiter replicas, as given to 'vmft tas --group'. A backup that joins a machine"
              + " uses the same as that, unless you name others.")
  private ArbiterGroup group;

  @Mixin private ProtocolOptions protocol;

  @Mixin private VerboseOption verbose;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  /**
   * Runs a replica until it ends, and returns the exit code.
   *
   * @param knownArbiter the arbiter replicas if no option names them; supplies null for none
   */
  int run(ReplicaOptions replica, ProtectedRun.Role role, Supplier<String> knownArbiter)
      throws InterruptedException {
    replica.watchStdin();
    ProtectedRun run = new ProtectedRun(replica.setup(verbose.audience()), protocol.settings());
    String arbiter = group == null ? knownArbiter.get() : group.toString();
    if (arbiter == null) {
      throw new ParameterException(
          spec.commandLine(), "Missing required option: '%s=%s'".formatted(TAS, TAS_SYNTAX));
    }
    return ReplicaOptions.exitCode(run.run(arbiter, role));
  }

  /** Asks before Ctrl-C ends the only copy of a machine. */
  static void guard(RunningReplica replica, Surroundings with, EventOptions events) {
    if (!events.json()) {
      InterruptGuard.install(() -> replica.status().state().isUnprotected(), with.events()::note);
    }
  }
}
