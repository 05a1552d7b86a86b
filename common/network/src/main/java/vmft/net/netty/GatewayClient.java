package vmft.net.netty;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.net.Routes;
import vmft.packet.CableFault;
import vmft.packet.FrameSink;
import vmft.tls.TlsSettings;

/**
 * A replica's cable to all hosts that publish its machine's ports. It works while any of them does.
 * Thread-safe.
 */
public final class GatewayClient implements FrameSink, AutoCloseable {
  private final MachineId machine;
  private final TlsSettings tls;
  private final Consumer<byte[]> frames;
  private final Routes routes = new Routes();

  /** The links, by the name of the host. The map is replaced as a whole. */
  private volatile SortedMap<String, Link> links = new TreeMap<>();

  /** Null in a replica that may not speak. */
  private Term term;

  private boolean closed;

  private record Link(InetSocketAddress address, SwitchClient client) {}

  /**
   * @param machine with its key
   * @param frames receives each frame on another thread; must not block
   */
  public GatewayClient(MachineId machine, TlsSettings tls, Consumer<byte[]> frames) {
    this.machine = machine;
    this.tls = tls;
    this.frames = frames;
  }

  /** Connects to these hosts, and to no others. Blocks while old connections close. */
  public void use(Map<String, InetSocketAddress> hosts) {
    List<Link> old;
    synchronized (this) {
      SortedMap<String, Link> next = new TreeMap<>();
      for (String host : closed ? Set.<String>of() : hosts.keySet()) {
        Link link = links.get(host);
        boolean stays = link != null && link.address.equals(hosts.get(host));
        next.put(host, stays ? link : connect(host, hosts.get(host)));
      }
      old = links.values().stream().filter(link -> !next.containsValue(link)).toList();
      links = next;
    }
    old.forEach(link -> link.client.close());
  }

  private Link connect(String host, InetSocketAddress address) {
    SwitchClient client =
        SwitchClient.connect(address, machine, tls, frame -> receive(host, frame));
    if (term != null) {
      client.showTerm(term);
    }
    return new Link(address, client);
  }

  private void receive(String host, byte[] frame) {
    boolean admitted;
    synchronized (routes) {
      admitted = routes.admit(host, frame, this::serves);
    }
    if (admitted) {
      frames.accept(frame);
    } else {
      Optional.ofNullable(links.get(host)).ifPresent(link -> link.client.send(Routes.inUse(frame)));
    }
  }

  private boolean serves(String host) {
    Link link = links.get(host);
    return link != null && link.client.isConnected();
  }

  @Override
  public boolean send(byte[] frame) {
    boolean queued = sendLater(frame);
    flush();
    return queued;
  }

  @Override
  public void flush() {
    links.values().forEach(link -> link.client.flush());
  }

  @Override
  public boolean sendLater(byte[] frame) {
    SortedMap<String, Link> now = links;
    List<String> hosts = new ArrayList<>(now.size());
    int up = 0;
    for (String host : now.keySet()) { // a silent host may only be slow, so it keeps its flows
      hosts.add(serves(host) ? up++ : hosts.size(), host);
    }
    List<Routes.Delivery> deliveries;
    synchronized (routes) {
      deliveries = routes.route(frame, hosts);
    }
    boolean sent = false;
    for (Routes.Delivery delivery : deliveries) {
      sent |= now.get(delivery.host()).client.sendLater(delivery.frame());
    }
    return sent;
  }

  @Override
  public boolean isConnected() {
    return links.keySet().stream().anyMatch(this::serves);
  }

  @Override
  public synchronized void showTerm(Term won) {
    term = won;
    links.values().forEach(link -> link.client.showTerm(won));
  }

  /** Returns for each host why clients do not reach this replica through it. */
  public SortedMap<String, Optional<CableFault>> faults() {
    SortedMap<String, Optional<CableFault>> faults = new TreeMap<>();
    links.forEach((host, link) -> faults.put(host, link.client.fault()));
    return faults;
  }

  @Override
  public void close() {
    synchronized (this) {
      closed = true;
    }
    use(Map.of());
  }
}
