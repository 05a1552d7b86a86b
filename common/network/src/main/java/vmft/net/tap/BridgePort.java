package vmft.net.tap;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.core.Daemon;
import vmft.linux.Errno;
import vmft.net.address.Lan;
import vmft.net.address.SharedCard;
import vmft.packet.CableFault;
import vmft.packet.CableFault.Kind;
import vmft.packet.Contact;

/**
 * A replica's cable to a bridge of its own host, through a TAP interface. The port sends nothing by
 * itself. So the network learns the machine's address only from the live replica, and a backup is
 * silent. Thread-safe.
 */
public final class BridgePort implements HostPort, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger("vmft.network");
  private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(SharedCard.TICK_MILLIS);

  /** A new port needs a moment, and so does a restarted switch. */
  private static final int CHECKS_UNTIL_REPORT = 4;

  private final Bridge bridge;
  private final TapDevice tap;
  private final NeighbourCheck neighbours = new NeighbourCheck(Lan.of(""));
  private final Thread watch;
  private volatile Optional<CableFault> fault;

  private BridgePort(Bridge bridge, TapDevice tap) {
    this.bridge = bridge;
    this.tap = tap;
    fault = notForwarding(); // until the first check
    watch = Daemon.unstarted("bridge-" + bridge.name(), this::watch);
  }

  /**
   * Adds a port to the bridge.
   *
   * @param frames receives each frame on another thread; must neither block nor close
   * @throws IOException if that is impossible; one line for the user
   */
  public static BridgePort open(String name, Consumer<byte[]> frames) throws IOException {
    Bridge bridge = new Bridge(new NetworkDevice(name));
    if (!NetworkDevice.isName(name) || !bridge.exists()) {
      throw new IOException(
          "--bridge: expected a bridge of this host, found '"
              + name
              + "'; to list them, run: ip link show type bridge");
    }
    TapDevice tap = null;
    try {
      tap = newPort(bridge);
      BridgePort port = new BridgePort(bridge, tap);
      tap.start(
          frames, reason -> LOG.warn("The machine's port at bridge {} is gone: {}.", name, reason));
      port.watch.start();
      return port;
    } catch (Errno e) {
      if (tap != null) {
        tap.close();
      }
      String command = "ip tuntap add vmft0 mode tap user $USER && ip link set vmft0 master %s up";
      throw new IOException(
          "--bridge " + name + ": " + TapDevice.explain(e, command.formatted(name)), e);
    }
  }

  /** Takes a port that root has made for this user if this process may not create one. */
  private static TapDevice newPort(Bridge bridge) {
    try {
      TapDevice tap = TapDevice.open("vmft%d");
      try {
        bridge.add(tap.device());
        return tap;
      } catch (Errno e) {
        tap.close();
        throw e;
      }
    } catch (Errno e) {
      return bridge.ports().stream()
          .map(Bridge.Port::device)
          .filter(port -> port.driver().equals("tun"))
          .flatMap(port -> openIfFree(port).stream())
          .findFirst()
          .orElseThrow(() -> e);
    }
  }

  private static Optional<TapDevice> openIfFree(NetworkDevice port) {
    try {
      return Optional.of(TapDevice.open(port.name()));
    } catch (Errno e) { // it belongs to another user or machine
      return Optional.empty();
    }
  }

  @Override
  public boolean send(byte[] frame) {
    return tap.send(frame);
  }

  /** Whether clients beyond this host can reach the port, as far as the host can know. */
  @Override
  public boolean isConnected() {
    return fault.isEmpty();
  }

  @Override
  public Contact contact() {
    return isConnected() ? neighbours.finding().contact() : Contact.NONE;
  }

  @Override
  public Optional<String> gap() {
    return neighbours.finding().gap();
  }

  @Override
  public Optional<String> warning() {
    return neighbours.finding().warning();
  }

  /** What keeps frames from the other end now; empty if nothing is known to. */
  public Optional<CableFault> fault() {
    return fault;
  }

  private void watch() {
    Optional<CableFault> reported = Optional.empty();
    int repeated = 0;
    try {
      while (true) {
        long next = System.nanoTime() + CHECK_NANOS;
        Optional<CableFault> found = check();
        repeated = found.equals(fault) ? repeated + 1 : 0;
        fault = found;
        if (repeated == CHECKS_UNTIL_REPORT && !found.equals(reported)) {
          found.ifPresentOrElse(
              lasting -> LOG.warn("{}.", lasting.description()),
              () -> LOG.info("Bridge {} reaches the network again.", bridge.name()));
          reported = found;
        }
        TimeUnit.NANOSECONDS.sleep(next - System.nanoTime());
      }
    } catch (InterruptedException e) {
      // closed
    }
  }

  /** Puts the port back if necessary. Returns why clients cannot reach it; empty if they can. */
  private Optional<CableFault> check() throws InterruptedException {
    try {
      if (!bridge.exists()) {
        return faultOf(Kind.NO_BRIDGE, "it does not exist");
      }
      List<Bridge.Port> ports = bridge.ports();
      if (ports.stream().noneMatch(port -> port.device().equals(tap.device()))) {
        return putBack();
      }
      if (!ports.contains(new Bridge.Port(tap.device(), /* forwards= */ true))) {
        return notForwarding();
      }
      return Bridge.uplinks(ports).stream().anyMatch(Bridge.Port::forwards)
          ? neighbours
              .check(bridge.device(), Optional.empty())
              .obstacle()
              .flatMap(reason -> faultOf(Kind.NETWORK_SILENT, reason))
          : faultOf(Kind.NO_UPLINK, "no cable is connected");
    } catch (Errno e) { // an interface was removed meanwhile
      return faultOf(Kind.NO_BRIDGE, e.getMessage());
    }
  }

  /** A restart of the host's network makes the bridge anew, without the machine's port. */
  private Optional<CableFault> putBack() {
    String port = tap.device().name();
    try {
      bridge.add(tap.device());
      tap.device().bringUp();
      LOG.warn(
          "The machine's port {} was missing from bridge {}; put it back.", port, bridge.name());
      return notForwarding(); // until the next check
    } catch (Errno e) {
      return faultOf(
          Kind.PORT_BLOCKED,
          "the machine's port is missing (%s); as root, run: ip link set %s master %s up"
              .formatted(e.getMessage(), port, bridge.name()));
    }
  }

  private Optional<CableFault> notForwarding() {
    return faultOf(
        Kind.PORT_BLOCKED, "it does not forward for the machine's port " + tap.device().name());
  }

  private Optional<CableFault> faultOf(Kind kind, String reason) {
    return Optional.of(
        new CableFault(kind, "Bridge " + bridge.name() + " does not reach the network: " + reason));
  }

  /** Removes the port, unless root has made it. */
  @Override
  public void close() {
    watch.interrupt();
    neighbours.close();
    tap.close();
  }
}
