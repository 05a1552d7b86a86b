package vmft.net.gateway;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.core.Daemon;
import vmft.net.LoopbackPorts;
import vmft.net.Publication;
import vmft.net.netty.SwitchServer;

/** A gateway at a port of a switch, with its thread. It restarts if it fails. Thread-safe. */
public final class GatewayUplink implements AutoCloseable {
  private static final long RESTART_DELAY_MILLIS = 500;

  /**
   * Where a machine has gateways.
   *
   * @param isEveryHost if so, a frame of the guest may be meant for another gateway
   * @param lossTimeout the guest's silence after which each of those refuses new clients
   */
  public record Site(boolean isEveryHost, Duration lossTimeout) {
    /** The least timeout, which is twice the silence limit that busy replicas can reach. */
    private static final Duration MIN_LOSS_TIMEOUT = Duration.ofSeconds(20);

    /** The gateway is at one switch, which other hosts than the guest may use, too. */
    public static final Site SINGLE_SWITCH = new Site(false, MIN_LOSS_TIMEOUT);

    /**
     * Returns the site of a host's gateway, which outwaits a takeover.
     *
     * @param silenceLimit that the operator has given to the host's replicas
     */
    public static Site everyHost(Duration silenceLimit) {
      return new Site(
          true, Collections.max(List.of(MIN_LOSS_TIMEOUT, silenceLimit.multipliedBy(2))));
    }
  }

  private volatile List<Publication> publications;
  private final LoopbackGuard loopback;
  private final Site site;
  private final NameServers nameServers;
  private final Consumer<String> notes;
  private final SwitchServer.LocalPort port;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread thread;
  private volatile Gateway gateway;

  /** Null while the gateway works. */
  private volatile String fault;

  /**
   * Opens the ports, and connects the gateway to the switch.
   *
   * @param notes receives one line for each fault and recovery, on another thread
   * @throws IOException with one line for the user
   */
  public static GatewayUplink start(
      List<Publication> publications,
      LoopbackPorts hostPorts,
      Site site,
      SwitchServer server,
      Consumer<String> notes)
      throws IOException {
    NameServers ofHost = new NameServers(Path.of("/etc/resolv.conf"));
    return new GatewayUplink(publications, hostPorts, site, ofHost, server, notes);
  }

  GatewayUplink(
      List<Publication> publications,
      LoopbackPorts hostPorts,
      Site site,
      NameServers nameServers,
      SwitchServer server,
      Consumer<String> notes)
      throws IOException {
    this.publications = publications.stream().distinct().toList();
    this.loopback = new LoopbackGuard(hostPorts, notes);
    this.site = site;
    this.nameServers = nameServers;
    this.notes = notes;
    gateway = newGateway();
    try {
      port =
          server.attach(
              "gateway",
              frame -> gateway.offer(frame),
              () -> onOffered(server.isOwnThread()),
              () -> gateway.onTerm());
    } catch (IOException e) {
      gateway.close();
      throw e;
    }
    thread = Daemon.start("gateway", this::run);
  }

  private Gateway newGateway() throws IOException {
    return new Gateway(
        publications, loopback, site, nameServers, frame -> port.receiveLater(frame), notes);
  }

  private void onOffered(boolean mayBorrow) {
    if (gateway.onOffered(mayBorrow) && port != null) {
      port.flush();
    }
  }

  private void run() {
    try {
      do {
        serve();
      } while (restart());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void serve() {
    try (Gateway current = gateway) {
      while (closed.getCount() > 0) {
        current.takeTurn();
        port.flush();
      }
    } catch (IOException | RuntimeException e) {
      String reason = e instanceof IOException ? e.getMessage() : e + ", which is a bug in vmft";
      fault = "its gateway has failed: " + reason;
      notes.accept(
          "The gateway has failed: " + reason + ". Its connections are lost; restarting it.");
    }
    port.flush(); // the resets
  }

  /** Retries until a gateway runs again. False if the uplink was closed first. */
  private boolean restart() throws InterruptedException {
    while (!closed.await(RESTART_DELAY_MILLIS, TimeUnit.MILLISECONDS)) {
      try {
        gateway = newGateway();
        fault = null;
        notes.accept("The gateway is running again.");
        return true;
      } catch (IOException e) {
        if (!e.getMessage().equals(fault)) {
          fault = e.getMessage();
          notes.accept("WARNING: " + fault + ". Retrying.");
        }
      }
    }
    return false;
  }

  /**
   * New clients of a stopped machine are reset, and open connections wait for its start. Repeat the
   * call, because a gateway that restarts forgets it.
   */
  public void setMachineStopped(boolean stopped) {
    gateway.setMachineStopped(stopped);
  }

  /** Says whether the hosts are about to boot the machine, so that new clients wait for it. */
  public void setMachineBooting(boolean booting) {
    gateway.setMachineBooting(booting);
  }

  /** Publishes other ports at once. Open connections stay, and a port that is taken is retried. */
  public void publish(List<Publication> ports) {
    publications = ports.stream().distinct().toList();
    gateway.want(publications);
  }

  /** Returns the ports that {@link #publish} has not been able to open so far. */
  public List<Publication> closed() {
    return gateway.closed();
  }

  /** Changes what the guest reaches of this host's 127.0.0.1. Open TCP connections stay. */
  public void allow(LoopbackPorts ports) {
    loopback.allow(ports);
  }

  /** Why the gateway does not work now, in one line. */
  public Optional<String> fault() {
    return Optional.ofNullable(fault);
  }

  /** Why new clients do not get to the guest through this gateway, in one line. */
  public Optional<String> obstacle() {
    return fault()
        .or(() -> gateway.reachesGuest() ? Optional.empty() : Optional.of("it does not answer"));
  }

  /** Resets all connections, and frees the ports. */
  @Override
  public void close() {
    closed.countDown();
    gateway.wakeUp();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    port.close();
  }
}
