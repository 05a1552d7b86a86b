package vmft.net.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.net.GatewayPort;
import vmft.net.LoopbackPorts;
import vmft.net.Publication;
import vmft.net.netty.GatewayClient;
import vmft.net.netty.GatewayServer;
import vmft.net.netty.SwitchServer;
import vmft.net.tap.NetworkNamespace;
import vmft.net.tap.TapUplink;
import vmft.packet.ArpPacket;
import vmft.packet.MacAddress;
import vmft.testing.Wait;
import vmft.tls.TlsSettings;

/**
 * A network namespace that plays the guest, behind the gateways of two hosts and on a link that can
 * lose frames. The hosts share a second namespace, so no test reaches this computer's network.
 */
final class KernelGuest implements AutoCloseable {
  // Host a publishes PORT_A, host b PORT_B. Both lead to PORT, for TCP and UDP.
  static final int PORT = 7000;
  static final int PORT_A = 81;
  static final int PORT_B = 82;
  static final int PATIENCE_MILLIS = 60_000;

  final BlockingQueue<String> notes = new LinkedBlockingQueue<>();

  /** Decides for each frame, in both directions. */
  volatile Predicate<byte[]> loses = frame -> false;

  final List<GatewayUplink> uplinks = new ArrayList<>();
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final NetworkNamespace guest = opens(NetworkNamespace.create());
  private final NetworkNamespace hosts = opens(NetworkNamespace.create());
  private final MachineId machine = MachineId.create("machine");
  private final Map<String, InetSocketAddress> gateways = new HashMap<>();
  private final SwitchServer.LocalPort card;
  private volatile GatewayClient replica;
  private long term;

  KernelGuest(Path resolvConf) throws Exception {
    assertThat(
            hosts.run(
                "sh",
                "-ec",
                "ip link set lo up; for a in 10.0.2.77 10.0.2.15 192.0.2.1 fd00::1; do ip address add $a dev lo; done; echo 0 0 >/proc/sys/net/ipv4/ping_group_range"))
        .isZero();
    addHost("a", PORT_A, resolvConf);
    addHost("b", PORT_B, resolvConf);
    replica = new GatewayClient(machine, TlsSettings.LOCAL_ONLY, frame -> {});
    SwitchServer cable =
        opens(
            SwitchServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                TlsSettings.LOCAL_ONLY,
                Optional.empty()));
    card = opens(cable.attach("replica", frame -> carry(frame, replica::send)));
    inGuest(() -> TapUplink.open("eth0", cable, notes::add));
    assertThat(
            guest.run(
                "sh",
                "-ec",
                "ip address add 10.0.2.15/24 dev eth0; ip route add default via 10.0.2.2"))
        .isZero();
    takeOver();
  }

  private void addHost(String name, int port, Path resolvConf) throws Exception {
    GatewayServer server =
        opens(
            new GatewayServer(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                TlsSettings.INSECURE)); // its thread leaves the namespace of its clients
    SwitchServer own = opens(server.newSwitch());
    List<Publication> ports =
        Stream.of(Publication.Protocol.values())
            .map(it -> new Publication(Publication.ALL_ADDRESSES, port, PORT, it))
            .toList();
    GatewayUplink uplink =
        onHosts(() ->
            new GatewayUplink(
                ports,
                LoopbackPorts.NONE,
                GatewayUplink.Site.everyHost(Duration.ZERO),
                new NameServers(resolvConf),
                own,
                notes::add));
    Runnable enter = hosts.entrance();
    server.open(
        machine,
        own,
        () -> {
          enter.run(); // this thread opens sockets for the gateway, once it has greeted a replica
          return uplink.fault();
        });
    uplinks.add(uplink);
    gateways.put(name, new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()));
  }

  /** Replaces the replica by one that knows no routes. */
  void takeOver() throws Exception {
    replica.close();
    replica =
        new GatewayClient(machine, TlsSettings.LOCAL_ONLY, frame -> carry(frame, card::receive));
    replica.use(gateways);
    Wait.until(() -> replica.faults().values().stream().noneMatch(Optional::isPresent));
    replica.showTerm(new Term(machine, ++term));
    byte[] mac = guest.call(() -> NetworkInterface.getByName("eth0").getHardwareAddress());
    replica.send(ArpPacket.gratuitous(MacAddress.of(mac), GatewayPort.GUEST));
  }

  private void carry(byte[] frame, Consumer<byte[]> to) {
    if (!loses.test(frame)) {
      to.accept(frame);
    }
  }

  boolean answersPing(String address) throws Exception {
    return guest.call(() -> InetAddress.getByName(address).isReachable(PATIENCE_MILLIS));
  }

  <T extends AutoCloseable> T inGuest(Callable<T> open) throws Exception {
    return opens(guest.call(open));
  }

  <T extends AutoCloseable> T onHosts(Callable<T> open) throws Exception {
    return opens(hosts.call(open));
  }

  private <T extends AutoCloseable> T opens(T resource) throws SocketException {
    if (resource instanceof Socket socket) {
      socket.setSoTimeout(PATIENCE_MILLIS);
    } else if (resource instanceof ServerSocket socket) {
      socket.setSoTimeout(PATIENCE_MILLIS);
    } else if (resource instanceof DatagramSocket socket) {
      socket.setSoTimeout(PATIENCE_MILLIS);
    }
    opened.push(resource);
    return resource;
  }

  @Override
  public void close() throws Exception {
    replica.close();
    for (AutoCloseable resource : opened) {
      resource.close();
    }
  }
}
