package vmft.run;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Function;
import vmft.channel.HostAndPort;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.event.EventSink;
import vmft.protocol.ProtocolSettings;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.TermClaimer;
import vmft.run.ReplicaSetup.Surroundings;

/**
 * Runs one replica of a protected machine.
 *
 * @param onStart receives the started replica and its event sink
 */
public record ProtectedRun(
    ReplicaSetup setup, ProtocolSettings settings, BiConsumer<RunningReplica, EventSink> onStart) {
  private static final int FIRST_PORT = 7200;

  private static final int LAST_PORT = 7299;

  /** How a primary and a backup differ. */
  public interface Role {
    /** The machine that the replica starts or follows. */
    PreparedMachine prepare();

    /** Where the replica waits for another one. */
    HostAndPort listen();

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
      return setup.run(role.prepare(), with -> start(role, with, arbiter, claimer, arbiters));
    }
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
          "--disk with mode=rw works only without a backup, and so does the disk that a guest"
              + " comes with; serve the image to both replicas: ./vmft disk serve --export"
              + " disk=FILE");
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
      RunningReplica replica = role.start(parts, with);
      onStart.accept(replica, with.events());
      return replica;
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
      RunningReplica.Parts parts, HostAndPort live, Duration patience, Tracing.Origin origin)
      throws IOException {
    return origin == null
        ? RunningReplica.join(parts, live, patience, identity -> entry -> {}, null)
        : RunningReplica.join(parts, live, patience, origin::begin, origin::save);
  }

  /** The first free port for a replica on this host. */
  public static HostAndPort freePort(String host) {
    for (int port = FIRST_PORT; port <= LAST_PORT; port++) {
      if (isFree(new HostAndPort(host, port).toListenAddress())) {
        return new HostAndPort(host, port);
      }
    }
    throw VmftException.badInput(
        "no port from %d to %d is free; choose another one with --listen", FIRST_PORT, LAST_PORT);
  }

  private static boolean isFree(InetSocketAddress address) {
    try (ServerSocket tcp = new ServerSocket();
        DatagramSocket udp = new DatagramSocket(null)) {
      tcp.bind(address);
      udp.bind(address);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
