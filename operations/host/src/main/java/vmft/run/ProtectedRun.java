package vmft.run;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Function;
import vmft.channel.HostAndPort;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.protocol.ProtocolSettings;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.TermClaimer;
import vmft.run.ReplicaSetup.Surroundings;

/** Runs one replica of a protected machine. */
public record ProtectedRun(ReplicaSetup setup, ProtocolSettings settings) {
  /** How a primary and a backup differ. */
  public interface Role extends ReplicaSetup.Steps {
    /** The machine that the replica starts or follows. */
    PreparedMachine prepare();

    /** Where the replica waits for another one. */
    HostAndPort listen();

    /** Precedes the first claim of a replica that starts a machine; false ends it. */
    default boolean winsStart(String claimant) {
      return true;
    }

    /** See {@link RunningReplica.Parts#claimant}. */
    default String claimant() {
      return UUID.randomUUID().toString();
    }

    /**
     * Starts the replica and reports that it is {@link vmft.event.Event#READY}.
     *
     * @param parts of the replica, made from {@code with}
     */
    RunningReplica start(RunningReplica.Parts parts, Surroundings with) throws IOException;
  }

  /**
   * Runs a replica until it ends.
   *
   * @param arbiter its members, as in {@link vmft.tas.raft.ArbiterGroup#parse}
   */
  public ReplicaEnd run(String arbiter, Role role) throws InterruptedException {
    Function<String, TermClaimer> arbiters =
        ArbiterWatch.claimers(settings, setup.tls(), setup.events());
    // The arbiter's client takes longest to load, so it starts first.
    try (TermClaimer claimer = arbiters.apply(arbiter)) {
      claimer.beforeStart(role::winsStart);
      return setup.run(role.prepare(), role, with -> start(role, with, arbiter, claimer, arbiters));
    }
  }

  /**
   * Returns the run for a later replica of the same process, which must not replace the trace of an
   * earlier one.
   *
   * @param number of that replica, from 1
   */
  public ProtectedRun forReplica(int number) {
    Path trace = setup.trace() == null ? null : Tracing.numbered(setup.trace(), number);
    return new ProtectedRun(
        new ReplicaSetup(
            setup.tls(),
            setup.events(),
            setup.audience(),
            trace,
            setup.console(),
            setup.connectionOptions()),
        settings);
  }

  private RunningReplica start(
      Role role,
      Surroundings with,
      String arbiter,
      TermClaimer claimer,
      Function<String, TermClaimer> arbiters) {
    PreparedMachine machine = with.prepared();
    if (machine.disk() instanceof DiskAttachment.ChangingFile) {
      throw VmftException.badInput(
          Program.named(
              "--disk with mode=rw works only without a backup, and so does the disk that a guest"
                  + " comes with; serve the image to both replicas: ./vmft disk serve --export"
                  + " disk=FILE"));
    }
    RunningReplica.Parts parts =
        new RunningReplica.Parts(
            machine.machine(),
            machine.self(),
            role.listen(),
            setup.tls(),
            settings,
            with.input(),
            with.world(),
            arbiter,
            claimer,
            arbiters,
            role.claimant(),
            with.watch());
    try {
      return role.start(parts, with);
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }

  /**
   * Starts the backup of a machine that runs already.
   *
   * @param origin null without a trace
   */
  public static RunningReplica join(
      RunningReplica.Parts parts,
      HostAndPort live,
      boolean second,
      Duration patience,
      Tracing.Origin origin)
      throws IOException {
    return origin == null
        ? RunningReplica.join(parts, live, second, patience, identity -> entry -> {}, null)
        : RunningReplica.join(parts, live, second, patience, origin::begin, origin::save);
  }
}
