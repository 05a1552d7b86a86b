package vmft.net.tap;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import vmft.net.host.HostStack;
import vmft.packet.CableFault;
import vmft.packet.Contact;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.testing.Wait;

/**
 * A host and its network are namespaces: the host's bridge br0 leads through the cable uplink to
 * the bridge lan, which is also the gateway. Skipped without root.
 */
@Timeout(300)
@Tag("slow")
class BridgePortTest {
  private static final Duration DEADLINE = Duration.ofSeconds(10);
  private static final Ipv4Address GATEWAY = Ipv4Address.parse("10.0.2.1");

  private final HostStack guest =
      new HostStack(MacAddress.parse("52:54:00:12:34:56"), Ipv4Address.parse("10.0.2.15"));

  private NetworkNamespace host;
  private NetworkNamespace network;
  private BridgePort port;

  @BeforeEach
  void connectHostWithNetwork() throws Exception {
    host = NetworkNamespace.create();
    network = NetworkNamespace.create();
    ip(network, "link add nowhere type bridge");
    ip(network, "link add lan address 02:00:00:00:00:01 type bridge");
    ip(network, "address add 10.0.2.1/24 dev lan");
    ip(network, "link set lan up");
    ip(host, "link add br0 type bridge");
    ip(host, "address add 10.0.2.2/24 dev br0");
    ip(host, "link set br0 up");
    ip(host, "link add uplink type veth peer name cable netns " + network.id());
    ip(host, "link set uplink master br0 up");
    ip(network, "link set cable master lan up");
  }

  @AfterEach
  void close() {
    if (port != null) {
      port.close();
    }
    if (network != null) {
      network.close();
    }
    if (host != null) {
      host.close();
    }
  }

  @Test
  void guestReachesTheNetworkBehindTheBridge() throws Exception {
    open();
    assertThat(guest.ping(GATEWAY, DEADLINE)).isPresent();
    assertThat(guest.ping(Ipv4Address.parse("10.0.2.2"), DEADLINE)).isPresent();
  }

  @Test
  void bridgeLearnsTheAddressOfTheMachineOnlyWhenItSpeaks() throws Exception {
    open();
    awaitConnected(true);
    assertThat(learned()).doesNotContain(guest.mac().toString());
    Wait.until(
        "the network has learned the address",
        () -> {
          guest.announce(); // repeated, like a live replica's
          return learned().contains(guest.mac().toString());
        });
  }

  @Test
  void noticesWhenTheCableOfTheHostIsCut() throws Exception {
    open();
    awaitConnected(true);
    ip(host, "link set uplink down");
    awaitConnected(false);
    ip(host, "link set uplink up");
    awaitConnected(true);
    ip(host, "link set br0 down");
    awaitConnected(false);
  }

  @Test
  void returnsToBridgeThatWasMadeAnew() throws Exception {
    open();
    awaitConnected(true);
    ip(host, "link delete br0");
    awaitFault(CableFault.Kind.NO_BRIDGE);
    ip(host, "link add br0 up type bridge");
    awaitFault(CableFault.Kind.NO_UPLINK);
    ip(host, "link set uplink master br0");
    awaitConnected(true);
    assertThat(port.fault()).isEmpty();
    assertThat(guest.ping(GATEWAY, DEADLINE)).isPresent();
  }

  @Test
  void noticesWhenTheGatewayDoesNotAnswerAlthoughTheCableHasCarrier() throws Exception {
    ip(host, "route add default via 10.0.2.1");
    open();
    awaitConnected(true);
    forwardToHost(false);
    awaitConnected(false);
    forwardToHost(true);
    awaitConnected(true);
  }

  @Test
  void withoutGatewayAllNeighboursMustFallSilent() throws Exception {
    ip(network, "address add 10.0.2.3/24 dev lan");
    ip(host, "neighbour add 10.0.2.1 lladdr 02:00:00:00:00:01 dev br0 nud stale");
    ip(host, "neighbour add 10.0.2.3 lladdr 02:00:00:00:00:03 dev br0 nud stale");
    open();
    awaitConnected(true);
    ip(network, "address delete 10.0.2.3/24 dev lan");
    stays(true);
    ip(network, "address add 10.0.2.3/24 dev lan");
    stays(true);
    forwardToHost(false);
    awaitConnected(false);
  }

  @Test
  void guestAtTheBridgeDoesNotHideACutBeyondIt() throws Exception {
    ip(host, "route add default via 10.0.2.1");
    open();
    assertThat(guest.ping(Ipv4Address.parse("10.0.2.2"), DEADLINE)).isPresent();
    Wait.until("contact", () -> port.contact() == Contact.FULL);
    forwardToHost(false);
    awaitFault(CableFault.Kind.NETWORK_SILENT);
  }

  @Test
  void quietNetworkIsConnectedWhileTheCableHasCarrier() throws Exception {
    open();
    awaitConnected(true);
    forwardToHost(false);
    stays(true);
  }

  @Test
  void leavesTheAddressAndMtuOfTheBridgeAlone() throws Exception {
    ip(host, "link set uplink mtu 4000 address fe:ff:f0:00:00:01");
    String before = output(host, "ip", "-brief", "link", "show", "br0");
    open();
    assertThat(output(host, "ip", "-brief", "link", "show", "br0")).isEqualTo(before);
    assertThat(output(host, "ip", "link", "show", "br0")).contains("mtu 4000");
    port.close();
    port = null;
    assertThat(output(host, "ip", "link", "show", "master", "br0")).doesNotContain("vmft");
  }

  @Test
  void explainsInOneLineWhatIsNoBridge() {
    for (String name : new String[] {"lo", "br1", "", "a/b", "br%d"}) {
      assertThatThrownBy(() -> host.call(() -> BridgePort.open(name, frame -> {})))
          .isInstanceOf(IOException.class)
          .hasMessageStartingWith("--bridge: expected a bridge of this host, found '" + name + "'");
    }
  }

  /**
   * Without it the cable still has carrier, as if another one beyond the next switch were cut. The
   * cable moves to a bridge that is down. A disabled port would not do: Linux enables it when it
   * handles the cable's carrier, which can be a second late.
   */
  private void forwardToHost(boolean enabled) throws Exception {
    ip(network, "link set cable master " + (enabled ? "lan" : "nowhere"));
  }

  private void open() throws Exception {
    port = host.call(() -> BridgePort.open("br0", guest::deliver));
    guest.plugIn(port);
  }

  private void awaitConnected(boolean expected) throws Exception {
    Wait.until("connected=" + expected, () -> port.isConnected() == expected);
  }

  private void awaitFault(CableFault.Kind kind) throws Exception {
    Wait.until(kind.name(), () -> port.fault().filter(fault -> fault.kind() == kind).isPresent());
  }

  /** For longer than it takes to notice a cut cable. */
  private void stays(boolean connected) throws Exception {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(4);
    while (System.nanoTime() < end) {
      assertThat(port.isConnected()).isEqualTo(connected);
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }

  private String learned() throws Exception {
    return output(network, "bridge", "fdb", "show", "br", "lan");
  }

  private static void ip(NetworkNamespace where, String arguments) throws Exception {
    assertThat(where.run(("ip " + arguments).split(" "))).as("ip " + arguments).isZero();
  }

  private static String output(NetworkNamespace where, String... command) throws Exception {
    return where.call(() ->
        new String(new ProcessBuilder(command).start().getInputStream().readAllBytes(), UTF_8));
  }
}
