package vmft.host;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import vmft.channel.HostAndPort;
import vmft.host.records.Description;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.OpenPorts;
import vmft.net.BootHold;
import vmft.net.LoopbackPorts;
import vmft.net.Publication;
import vmft.net.gateway.GatewayUplink;
import vmft.net.netty.GatewayServer;
import vmft.net.netty.SwitchServer;
import vmft.run.Ports;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;
import vmft.watch.WatchPages.Published;

/** Publishes the ports of all machines on this host. Not thread-safe. */
final class Gateways implements AutoCloseable {
  /** A port may be freed at any time. */
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final Hosts hosts;
  private final GatewayUplink.Site site;
  private final GatewayServer server;
  private final HostAndPort address;
  private final Consumer<String> notes;
  private final Map<String, Open> open = new HashMap<>();
  private final Map<String, Failed> failed = new HashMap<>();

  /** The published machines, as of the last read of the arbiter. */
  private volatile List<Supplier<Published>> published = List.of();

  private volatile OpenPorts openPorts = OpenPorts.UNKNOWN;

  private record Open(List<Publication> ports, SwitchServer server, GatewayUplink uplink) {}

  private record Failed(String reason, long nanos) {}

  /**
   * @throws IOException with one line if no port is free for replicas
   */
  Gateways(Hosts hosts, TlsSettings tls, Duration silenceLimit, Consumer<String> notes)
      throws IOException {
    this.site = GatewayUplink.Site.everyHost(silenceLimit);
    this.hosts = hosts;
    this.notes = notes;
    HostAndPort wanted = Ports.forGateway(hosts);
    this.server = new GatewayServer(wanted.toListenAddress(), tls);
    this.address = new HostAndPort(wanted.host(), server.port());
  }

  /** Where replicas connect. */
  HostAndPort address() {
    return address;
  }

  /** Closes what is not wanted before it opens anything, so that a port can change its machine. */
  void publish(Fleet fleet) {
    Map<String, List<Publication>> wanted = fleet.published();
    for (String machine : List.copyOf(open.keySet())) {
      Open gateway = open.get(machine);
      List<Publication> ports = wanted.get(machine);
      if (gateway.ports.equals(ports)) {
        continue;
      }
      if (ports != null && fleet.machine(machine).hasReplica()) { // an update of its services
        gateway.uplink.publish(ports);
        open.put(machine, new Open(ports, gateway.server, gateway.uplink));
      } else {
        close(machine);
      }
    }
    failed.keySet().retainAll(wanted.keySet());
    for (String machine : wanted.keySet()) {
      Failed last = failed.get(machine);
      if (!open.containsKey(machine)
          && (last == null || System.nanoTime() - last.nanos > RETRY_NANOS)) {
        open(machine, wanted.get(machine), fleet.machine(machine).hostPorts());
      }
    }
    open.forEach((machine, it) -> {
      it.uplink.setMachineStopped(isStopped(fleet.machine(machine)));
      it.uplink.setMachineBooting(isAboutToBoot(fleet.machine(machine)));
      it.uplink.allow(fleet.machine(machine).hostPorts());
    });
    published = wanted.keySet().stream().map(it -> watch(fleet.machine(it))).toList();
    openPorts =
        OpenPorts.of(wanted, open.values().stream().flatMap(it -> it.uplink.closed().stream()));
  }

  /** Returns what the last {@link #publish} has achieved. Thread-safe. */
  OpenPorts ports() {
    return openPorts;
  }

  private Supplier<Published> watch(MachineRecord machine) {
    boolean stopped = isStopped(machine);
    Open gateway = open.get(machine.name());
    Optional<String> failure = Optional.ofNullable(failed.get(machine.name())).map(Failed::reason);
    return () ->
        new Published(
            machine.name(), stopped, gateway == null ? failure : gateway.uplink.obstacle());
  }

  /** Whether clients reach each machine through this host now. Thread-safe; needs no arbiter. */
  List<Published> published() {
    return published.stream().map(Supplier::get).toList();
  }

  /** A machine that no host boots in time has no clients that would still wait. */
  private static boolean isAboutToBoot(MachineRecord machine) {
    return (machine.state() == MachineState.BOOTING
            || machine.state() == MachineState.REPLACING
            || machine.hasEnded())
        && !machine.isSilentFor(BootHold.LIMIT);
  }

  private static boolean isStopped(MachineRecord machine) {
    return !machine.hasReplica()
        && machine
            .described()
            .filter(it -> it.wanted() == Description.Wanted.STOPPED && !it.replacing())
            .isPresent();
  }

  private void open(String machine, List<Publication> ports, LoopbackPorts hostPorts) {
    SwitchServer own = server.newSwitch();
    try {
      GatewayUplink uplink =
          GatewayUplink.start(
              ports, hostPorts, site, own, line -> notes.accept(machine + ": " + line));
      server.open(hosts.machine(machine), own, uplink::fault);
      open.put(machine, new Open(ports, own, uplink));
      failed.remove(machine);
      notes.accept(
          "This host publishes %s for %s."
              .formatted(
                  ports.stream().map(Publication::toString).collect(Collectors.joining(" ")),
                  machine));
    } catch (IOException e) {
      own.close();
      server.refuse(hosts.machine(machine), e.getMessage());
      Failed last = failed.put(machine, new Failed(e.getMessage(), System.nanoTime()));
      if (last == null || !last.reason.equals(e.getMessage())) {
        notes.accept(
            "WARNING: this host cannot publish the ports of %s: %s"
                .formatted(machine, e.getMessage()));
      }
    }
  }

  private void close(String machine) {
    server.forget(hosts.machine(machine));
    Open gateway = open.remove(machine);
    gateway.uplink.close();
    gateway.server.close();
  }

  @Override
  public void close() {
    List.copyOf(open.keySet()).forEach(this::close);
    server.close();
  }
}
