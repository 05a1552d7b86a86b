package vmft.net.tap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import vmft.net.host.HostStack;
import vmft.net.host.UdpSocket;
import vmft.net.netty.AttachedHost;
import vmft.net.netty.SwitchServer;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.tls.TlsSettings;

/** Uses a real TAP interface in its own network namespace. Skipped without root. */
@Timeout(300)
@Tag("slow")
class TapUplinkTest {
  private static final Duration DEADLINE = Duration.ofSeconds(10);
  private static final String NAME = "vmft-test";
  private static final String HOST = "10.0.2.1";
  private static final MacAddress GUEST_MAC = MacAddress.parse("52:54:00:12:34:56");
  private static final Ipv4Address GUEST = Ipv4Address.parse("10.0.2.15");

  private final List<AutoCloseable> opened = new ArrayList<>();
  private final BlockingQueue<String> notes = new LinkedBlockingQueue<>();
  private NetworkNamespace network;
  private SwitchServer server;

  @BeforeEach
  void makeNetwork() throws Exception {
    network = opens(NetworkNamespace.create());
    server =
        opens(
            SwitchServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                TlsSettings.LOCAL_ONLY,
                Optional.empty()));
  }

  @AfterEach
  void closeAll() throws Exception {
    for (int i = opened.size() - 1; i >= 0; i--) {
      opened.get(i).close();
    }
  }

  @Test
  void hostAndGuestCommunicateThroughTap() throws Exception {
    HostStack guest = guest();
    uplink();
    UdpSocket service = guest.open(7000);
    network.call(() -> {
      try (DatagramSocket socket = new DatagramSocket()) {
        InetSocketAddress to = new InetSocketAddress(GUEST.toString(), 7000);
        socket.send(new DatagramPacket(new byte[] {42}, 1, to));
        UdpSocket.Received request = service.receive(DEADLINE).orElseThrow();
        assertThat(request.from()).hasToString(HOST);
        service.send(request.from(), request.port(), new byte[] {43}, DEADLINE);
        DatagramPacket answer = new DatagramPacket(new byte[10], 10);
        socket.setSoTimeout((int) DEADLINE.toMillis());
        socket.receive(answer);
        return assertThat(answer.getData()[0]).isEqualTo((byte) 43);
      }
    });
    assertThat(guest.ping(Ipv4Address.parse(HOST), DEADLINE)).isPresent();
  }

  @Test
  void reportsRemovedInterface() throws Exception {
    uplink();
    assertThat(network.run("ip", "link", "delete", NAME)).isZero();
    assertThat(notes.poll(10, TimeUnit.SECONDS))
        .startsWith("TAP interface " + NAME + " was removed (");
    assertThat(guest().ping(Ipv4Address.parse(HOST), Duration.ofMillis(10))).isEmpty();
  }

  @Test
  void removesInterfaceThatSwitchCreated() throws Exception {
    TapUplink uplink = uplink();
    uplink.close();
    opened.remove(uplink);
    assertThat(server.ports()).isEmpty();
    assertThat(network.run("ip", "-o", "address", "add", HOST + "/24", "dev", NAME)).isNotZero();
  }

  @Test
  void reportsUnusableInterfaceInOneLine() throws Exception {
    assertThatThrownBy(() -> network.call(() -> TapUplink.open("lo", server, notes::add)))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith("--tap lo: ")
        .hasMessageContaining("is not a TAP interface");
    uplink();
    assertThatThrownBy(() -> network.call(() -> TapUplink.open(NAME, server, notes::add)))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("another program uses it");
  }

  @Test
  void rejectsInvalidInterfaceName() {
    for (String name : List.of("", "a/b", "sixteen-letters-", "a b", "tap%d")) {
      assertThatThrownBy(() -> TapUplink.open(name, server, notes::add))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("found '" + name + "'");
    }
  }

  private TapUplink uplink() throws Exception {
    TapUplink uplink = opens(network.call(() -> TapUplink.open(NAME, server, notes::add)));
    assertThat(network.run("ip", "address", "add", HOST + "/24", "dev", NAME)).isZero();
    return uplink;
  }

  private HostStack guest() throws Exception {
    return opens(
            AttachedHost.attach(
                server.address(), TlsSettings.LOCAL_ONLY, GUEST_MAC, GUEST, DEADLINE))
        .stack();
  }

  private <T extends AutoCloseable> T opens(T resource) {
    opened.add(resource);
    return resource;
  }
}
