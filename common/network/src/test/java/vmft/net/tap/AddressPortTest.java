package vmft.net.tap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.linux.Libc;
import vmft.linux.Native;
import vmft.net.address.IpAddress;
import vmft.net.address.Lan;
import vmft.packet.Contact;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.packet.UdpDatagram;
import vmft.testing.Wait;

/** Hosts, client and guests are network stacks of this kernel. */
@Tag("slow")
class AddressPortTest {
  private static final String IPV4 = "192.0.2.";
  private static final String IPV6 = "2001:db8::";
  private static final int DEADLINE_MILLIS = 30_000;

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final Random random = new Random(1);
  private NetworkNamespace client;
  private NetworkNamespace a;
  private NetworkNamespace b;

  private final class Guest {
    final NetworkNamespace stack = keep(NetworkNamespace.create());
    final TapDevice card = keep(stack.call(() -> TapDevice.open("eth0")));
    final int number;
    volatile AddressPort live;

    Guest(int number) throws Exception {
      this.number = number;
      configure(stack, number);
      stack.call(() -> {
        card.start(this::transmit, reason -> {});
        return null;
      });
    }

    private void transmit(byte[] frame) {
      if (live != null) {
        live.send(frame);
      }
    }

    AddressPort replicaOn(NetworkNamespace host) throws Exception {
      MacAddress mac = stack.call(() -> card.device().macAddress());
      AtomicReference<AddressPort> port = new AtomicReference<>();
      Consumer<byte[]> whileLive =
          frame -> {
            if (live == port.get()) {
              card.send(frame);
            }
          };
      port.set(
          host.call(
              () -> AddressPort.open(mac, Lan.of(IPV4 + number + " " + IPV6 + number), whileLive)));
      return keep(port.get());
    }

    /** The previous replica keeps its sockets, as if it were frozen. */
    Guest runOn(NetworkNamespace host, long term) throws Exception {
      AddressPort port = replicaOn(host);
      live = port;
      port.showTerm(new Term(MachineId.of("guest"), term));
      return this;
    }
  }

  @BeforeEach
  void connectHosts() throws Exception {
    client = keep(NetworkNamespace.create());
    sh(client, "ip link add eth0 address 02:00:00:00:00:09 type bridge");
    configure(client, 9);
    a = keep(NetworkNamespace.create());
    b = keep(NetworkNamespace.create());
    plugIn(a, 1);
    plugIn(b, 2);
  }

  private void plugIn(NetworkNamespace host, int number) throws Exception {
    sh(
        client,
        "ip link add to%d up master eth0 type veth peer name eth0 netns %s"
            .formatted(number, host.id()));
    configure(host, number);
    Wait.until(() -> host.call(() -> HostNetwork.answersPing(ip(IPV4 + 9), 100)));
  }

  private static void configure(NetworkNamespace stack, int number) throws Exception {
    sh(
        stack,
        "echo 0 >/proc/sys/net/ipv6/conf/eth0/accept_dad; ip link set lo up; ip link set eth0 up");
    sh(
        stack,
        "ip address add %s/24 dev eth0; ip address add %s/64 dev eth0 nodad"
            .formatted(IPV4 + number, IPV6 + number));
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {IPV4, IPV6})
  void connectionsWithClientsHostsAndOtherMachinesSurviveEachMove(String network) throws Exception {
    Guest guest = new Guest(50).runOn(a, 1);
    Guest other = new Guest(51).runOn(a, 1);
    List<Connection> connections =
        List.of(
            connect(client, guest.stack, network + 50),
            connect(a, guest.stack, network + 50),
            connect(b, guest.stack, network + 50),
            connect(other.stack, guest.stack, network + 50),
            connect(guest.stack, a, network + 1),
            connect(guest.stack, client, network + 9));

    for (int term = 2; term <= 3; term++) {
      guest.runOn(term == 2 ? b : a, term);
      for (Connection connection : connections) {
        transfer(connection.one, connection.other);
        transfer(connection.other, connection.one);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {IPV4, IPV6})
  void datagramsArriveOnceAndWholeAlthoughTheHostForwards(String network) throws Exception {
    sh(
        a,
        "cd /proc/sys/net; echo 1 | tee ipv4/ip_forward ipv4/conf/all/rp_filter ipv6/conf/all/forwarding");
    Guest guest = new Guest(50).runOn(a, 1);
    DatagramSocket server = keep(guest.stack.call(() -> new DatagramSocket(7)));
    for (NetworkNamespace from : List.of(client, a)) {
      DatagramSocket socket = keep(from.call(DatagramSocket::new));
      for (int bytes : new int[] {0, 1, 1472, 1473, 65_507}) {
        pass(
            bytes,
            server,
            socket,
            pass(bytes, socket, server, new InetSocketAddress(network + 50, 7)));
      }
    }
  }

  @Test
  void followsACardThatIsMadeAnew() throws Exception {
    Guest guest = new Guest(50).runOn(a, 1);
    Connection connection = connect(client, guest.stack, IPV4 + 50);
    sh(a, "ip link delete eth0");
    Wait.until(() -> !guest.live.isConnected());
    plugIn(a, 1);
    Wait.until(guest.live::isConnected);
    transfer(connection.one, connection.other);
  }

  @Test
  void spareTellsTheBackupFromAPrimaryWhosePortIsBlocked() throws Exception {
    NetworkNamespace spare = keep(NetworkNamespace.create());
    plugIn(spare, 3);
    Guest guest = new Guest(50).runOn(a, 1);
    AddressPort backup = guest.replicaOn(b);
    Wait.until(() -> guest.live.contact() == Contact.FULL && backup.contact() == Contact.FULL);

    sh(client, "ip link set to1 nomaster"); // the client's kernel still answers there
    Wait.until(() -> guest.live.contact().isWorseThan(Contact.FULL));
    Wait.until(() -> backup.contact().isWorseThan(Contact.FULL));
    List<Greeter.Network> networks =
        List.of(
            new Greeter.Network(Optional.of("br9"), List.of()),
            new Greeter.Network(Optional.empty(), List.of(ip("198.51.100.1"))),
            new Greeter.Network(Optional.empty(), List.of(ip(IPV4 + 50))));
    spare.call(Executors.callable(() -> new Greeter().greet(networks)));
    Wait.until(() -> backup.contact() == Contact.FULL);
    assertThat(guest.live.contact()).isLessThan(Contact.NO_ROUTER);
  }

  @Test
  void silentRouterIsNamedAndCutsNobodyOff() throws Exception {
    sh(client, "ip address add 192.0.2.254/24 dev eth0");
    sh(a, "ip route add default via 192.0.2.254");
    Guest guest = new Guest(50).runOn(a, 1);
    Wait.until(() -> guest.live.contact() == Contact.FULL);

    sh(client, "ip address delete 192.0.2.254/24 dev eth0");
    Wait.until(() -> guest.live.contact() != Contact.FULL);
    assertThat(guest.live.contact()).isEqualTo(Contact.NO_HOST);
    assertThat(guest.live.gap().orElseThrow()).startsWith("the router 192.0.2.254 is silent");
  }

  /** A bridge, like a bond in mode balance-alb, receives at the addresses of all its ports. */
  @ParameterizedTest
  @ValueSource(strings = {IPV4, IPV6})
  void clientMaySendToAnotherPortOfTheCard(String network) throws Exception {
    sh(a, "ip address flush dev eth0; ip link set eth0 down name port address 02:00:00:00:01:02");
    sh(
        a,
        "ip link add eth0 address 02:00:00:00:01:01 type bridge; ip link set port master eth0 up");
    configure(a, 1);
    Guest guest = new Guest(50).runOn(a, 1);
    sh(client, "ip neighbour replace %s50 lladdr 02:00:00:00:01:02 dev eth0".formatted(network));

    Connection connection = connect(client, guest.stack, network + 50);
    transfer(connection.one, connection.other);
  }

  /** Linux describes the joined datagram that this TAP interface gets no better than such LRO. */
  @Test
  void namesTheSettingOfACardWhoseJoinedFramesGetLost() throws Exception {
    NetworkNamespace host = keep(NetworkNamespace.create());
    int tap = host.call(() -> Libc.OPEN.require("/dev/net/tun", Libc.O_RDWR | Libc.O_CLOEXEC));
    keep(() -> Libc.CLOSE.require(tap));
    int flags = Linux.IFF_TAP | Linux.IFF_NO_PI | /* IFF_VNET_HDR */ 0x4000;
    host.call(() -> Libc.IOCTL.require(tap, Linux.TUNSETIFF, NetworkDevice.request("eth0", flags)));
    configure(host, 1);
    AddressPort port = new Guest(50).replicaOn(host);
    byte[] frame =
        new UdpDatagram(7, 7, new byte[1200])
            .toPacket(Ipv4Address.parse(IPV4 + 9), Ipv4Address.parse(IPV4 + 50))
            .toFrame(new MacAddress(2), host.call(() -> new NetworkDevice("eth0").macAddress()))
            .encode();
    byte[] joined = new byte[10 + frame.length];
    ByteBuffer header = Native.struct(joined).put(new byte[] {1, 3}).putShort((short) 42);
    header.putShort((short) 400).putShort((short) 34).putShort((short) 6).put(frame);
    Libc.WRITE.require(tap, joined, joined.length);

    Wait.until(
        () -> port.warning().filter(it -> it.endsWith("ethtool -K eth0 lro off")).isPresent());
  }

  @Test
  void findsTheDeviceThatHasAnAddress() throws Exception {
    sh(client, "echo 1 >/proc/sys/net/ipv4/icmp_echo_ignore_all");
    AddressPort port = new Guest(9).replicaOn(a);
    Wait.until(() -> port.probe().isPresent());

    assertThat(port.warning().orElseThrow()).contains("in use by the device 02:00:00:00:00:09");
    assertThat(a.call(() -> HostNetwork.userOf(ip(IPV4 + 1)))).isPresent();
    Wait.until(() -> a.call(() -> HostNetwork.userOf(ip(IPV6 + 2))).isPresent());
    assertThat(a.call(() -> HostNetwork.userOf(ip(IPV4 + 50)))).isEmpty();
  }

  @Test
  void backupWarnsIfPacketsForTheAddressAreDropped() throws Exception {
    Guest guest = new Guest(50).runOn(a, 1);
    Netlink firewall =
        client.call(() -> IngressDrop.install(new NetworkDevice("to2"), List.of(ip(IPV4 + 50))));
    AddressPort backup = guest.replicaOn(b);

    Wait.until(() ->
        backup
            .warning()
            .filter(it -> it.startsWith("192.0.2.50 does not answer pings"))
            .isPresent());
    firewall.close(); // as the kernel does after kill -9
    Wait.until(() -> backup.warning().isEmpty());
  }

  @Test
  void readsTheSettingsOfTheHost() throws Exception {
    sh(
        a,
        "ip link set eth0 mtu 1400; ip route add default via 192.0.2.9; ip -6 route add default via fe80::9 dev eth0");

    assertThat(a.call(() -> HostNetwork.lanFor(Lan.of("192.0.2.50 2001:db8::50").subnets())).text())
        .startsWith("192.0.2.50/24 2001:db8::50/64;192.0.2.9 fe80::9;")
        .endsWith(";1400");
    assertThatThrownBy(() ->
            a.call(() -> AddressPort.open(MacAddress.ZERO, Lan.of("198.51.100.1"), frame -> {})))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("choose a free address in 192.0.2.0/24 or 2001:db8::/64");
  }

  private record Connection(Socket one, Socket other) {}

  private Connection connect(NetworkNamespace from, NetworkNamespace to, String address)
      throws Exception {
    ServerSocket server = keep(to.call(() -> new ServerSocket(0)));
    server.setSoTimeout(DEADLINE_MILLIS);
    Socket socket = keep(new Socket());
    from.call(() -> {
      socket.connect(new InetSocketAddress(address, server.getLocalPort()), DEADLINE_MILLIS);
      return null;
    });
    return new Connection(socket, keep(server.accept()));
  }

  private void transfer(Socket from, Socket to) throws Exception {
    byte[] data = new byte[300_000];
    random.nextBytes(data);
    FutureTask<Void> writer =
        new FutureTask<>(() -> {
          from.getOutputStream().write(data);
          return null;
        });
    new Thread(writer).start();
    to.setSoTimeout(DEADLINE_MILLIS);
    assertThat(Arrays.mismatch(to.getInputStream().readNBytes(data.length), data)).isEqualTo(-1);
    writer.get();
  }

  /** Returns the sender's address. */
  private SocketAddress pass(
      int bytes, DatagramSocket from, DatagramSocket to, SocketAddress address) throws IOException {
    byte[] data = new byte[bytes];
    random.nextBytes(data);
    from.send(new DatagramPacket(data, bytes, address));
    DatagramPacket received = new DatagramPacket(new byte[1 << 16], 1 << 16);
    to.setSoTimeout(DEADLINE_MILLIS);
    to.receive(received);
    assertThat(Arrays.mismatch(received.getData(), 0, received.getLength(), data, 0, bytes))
        .isEqualTo(-1);
    return received.getSocketAddress();
  }

  private <T extends AutoCloseable> T keep(T resource) {
    opened.push(resource);
    return resource;
  }

  private static IpAddress ip(String text) {
    return IpAddress.parse(text).orElseThrow();
  }

  private static void sh(NetworkNamespace stack, String script) throws Exception {
    assertThat(stack.run("sh", "-ec", script)).as(script).isZero();
  }
}
