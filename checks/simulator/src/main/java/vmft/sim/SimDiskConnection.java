package vmft.sim;

import static vmft.sim.EventQueue.MICROSECOND;
import static vmft.sim.EventQueue.MILLISECOND;

import java.util.Optional;
import vmft.nbd.Holder;

/**
 * A host's connection to a disk server, and what the server allows it. Each end notices a broken
 * connection after a while or never, and data sent earlier may arrive long after the sender has
 * given up.
 */
final class SimDiskConnection {
  /** The host's end. */
  interface Client {
    default void opened() {}

    default void refused(String reason) {}

    default void ended(String reason) {}
  }

  /**
   * The holder that has opened the disk. It is empty for read-only access, which the fence ignores.
   */
  final Optional<Holder> holder;

  final Client client;

  /** Counts the connections that have opened the disk; 0 before that. */
  int number;

  int runningRequests;

  /** Whether another holder has opened the disk. */
  boolean shutOut;

  private final SimWorld world;
  private final SimRandom random;
  private final SimHost host;
  private final Stream toServer;
  private final Stream toClient;
  private boolean serverVanished;
  private boolean serverForgot;

  /** Whether the client has sent anything that the vanished server did not receive. */
  private boolean unheard;

  SimDiskConnection(SimRandom random, SimHost host, Optional<Holder> holder, Client client) {
    this.world = host.world;
    this.random = random;
    this.host = host;
    this.holder = holder;
    this.client = client;
    toServer = new Stream(world.time, this::delivers);
    toClient = new Stream(world.time, () -> delivers() && !host.frozen());
  }

  private boolean delivers() {
    return world.faults.reachesDisk(host.role);
  }

  Role role() {
    return host.role;
  }

  boolean isOfPresentHost() {
    return host.isPresent();
  }

  boolean mayWrite() {
    return holder.isPresent();
  }

  /** Whether the server executes requests that arrive here. */
  boolean isOpen() {
    return toServer.isOpen() && !shutOut;
  }

  boolean hasEnded() {
    return !toServer.isOpen() && runningRequests == 0;
  }

  void toServer(Runnable arrival) {
    if (serverVanished) {
      unheard = true;
      resetIfDue();
    } else {
      toServer.send(delay(), arrival);
    }
  }

  void toClient(Runnable arrival) {
    toClient.send(delay(), arrival);
  }

  /** Delivers what was held back while the host was frozen or unreachable. */
  void pump() {
    toServer.pump();
    toClient.pump();
  }

  /** The server receives everything sent before, then the end of the stream. */
  void closeByClient() {
    toClient.shut();
    toServer(toServer::shut);
  }

  /** The client receives everything sent before, then the end of the stream. */
  void closeByServer(String reason) {
    toServer.shut();
    toClient(() -> endClient(reason));
  }

  /** Power failure of the client's host: the server notices nothing. */
  void clientVanishes() {
    toClient.shut();
  }

  /** Power failure of the server's host: the client notices nothing. */
  void serverVanishes() {
    serverVanished = true;
    toServer.shut();
    toClient.shut();
  }

  /**
   * The restarted server does not know this connection. It says so if the client sends something,
   * or has sent something that TCP repeats. An idle client hears nothing.
   */
  void serverForgets() {
    serverForgot = true;
    resetIfDue();
  }

  private void resetIfDue() {
    if (serverForgot && unheard) {
      world.time.after(delay(), () -> endClient("connection reset"));
    }
  }

  void breakDown() {
    world.time.after(detectionTime(), () -> endClient("connection reset"));
    if (random.chance(70)) {
      world.time.after(detectionTime(), toServer::shut);
    }
  }

  private void endClient(String reason) {
    toClient.shut();
    client.ended(reason);
  }

  private long delay() {
    return random.between(20 * MICROSECOND, random.chance(3) ? 10 * MILLISECOND : MILLISECOND / 2);
  }

  private long detectionTime() {
    return random.between(10 * MICROSECOND, random.chance(20) ? 200 * MILLISECOND : MILLISECOND);
  }

  @Override
  public String toString() {
    String access = holder.map(it -> "term " + it.term().number()).orElse("read-only");
    return "session " + number + " of the " + role() + " (" + access + ")";
  }
}
