package vmft.net.netty;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import vmft.core.MachineId;
import vmft.packet.CableFault;
import vmft.packet.EthernetFrame;
import vmft.packet.MacAddress;
import vmft.testing.Wait;
import vmft.tls.TlsSettings;

@Timeout(120)
@Tag("slow")
class GatewayServerTest {
  private static final byte[] FRAME =
      new EthernetFrame(
              MacAddress.BROADCAST,
              MacAddress.parse("02:00:00:00:00:01"),
              EthernetFrame.ARP,
              new byte[46])
          .encode();

  private final MachineId alpha = MachineId.create("alpha");
  private final MachineId zulu = MachineId.create("zulu");

  @Test
  void replicaLearnsWhyItIsNotServedAndReachesOnlyItsOwnMachinesSwitch() throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    BlockingQueue<byte[]> atAlpha = new LinkedBlockingQueue<>();
    BlockingQueue<byte[]> atZulu = new LinkedBlockingQueue<>();
    try (GatewayServer host =
            new GatewayServer(new InetSocketAddress(loopback, 0), TlsSettings.LOCAL_ONLY);
        SwitchServer ofAlpha = host.newSwitch();
        SwitchServer ofZulu = host.newSwitch();
        SwitchServer.LocalPort alphasClients = ofAlpha.attach("alpha", atAlpha::add);
        SwitchServer.LocalPort zulusClients = ofZulu.attach("zulu", atZulu::add);
        GatewayClient replica = new GatewayClient(zulu, TlsSettings.LOCAL_ONLY, frame -> {});
        GatewayClient stranger =
            new GatewayClient(MachineId.of(alpha.name()), TlsSettings.LOCAL_ONLY, frame -> {})) {
      host.open(alpha, ofAlpha, Optional::empty);
      host.refuse(zulu, "port 80 is taken");
      Map<String, InetSocketAddress> hosts =
          Map.of("a", new InetSocketAddress(loopback, host.port()));
      replica.use(hosts);
      stranger.use(hosts);
      Wait.until(() ->
          replica
              .faults()
              .get("a")
              .equals(Optional.of(new CableFault(CableFault.Kind.REFUSED, "port 80 is taken"))));
      assertThat(replica.isConnected()).isFalse();

      host.open(zulu, ofZulu, Optional::empty);
      Wait.until(replica::isConnected);
      stranger.send(FRAME);
      replica.send(FRAME);
      assertThat(atZulu.take()).isEqualTo(FRAME);
      assertThat(stranger.isConnected()).as("without the key").isFalse();
      assertThat(atAlpha).isEmpty();
    }
  }

  @Test
  void idleReplicaStillLearnsOfAFault() throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    AtomicInteger probes = new AtomicInteger();
    try (GatewayServer host =
            new GatewayServer(new InetSocketAddress(loopback, 0), TlsSettings.LOCAL_ONLY);
        SwitchServer ofZulu = host.newSwitch();
        GatewayClient replica = new GatewayClient(zulu, TlsSettings.LOCAL_ONLY, frame -> {})) {
      // The greeting has two probes.
      host.open(
          zulu,
          ofZulu,
          () -> Optional.of("it has failed").filter(it -> probes.incrementAndGet() > 2));
      replica.use(Map.of("a", new InetSocketAddress(loopback, host.port())));

      Wait.until(() ->
          replica
              .faults()
              .get("a")
              .equals(Optional.of(new CableFault(CableFault.Kind.REFUSED, "it has failed"))));

      assertThat(replica.isConnected()).isFalse();
    }
  }
}
