package vmft.bench;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.HdrHistogram.Histogram;
import vmft.cluster.ClusterException;
import vmft.demo.harness.Await;
import vmft.demo.harness.HostGroup;
import vmft.demo.scenario.SwitchCapture;
import vmft.net.netty.AttachedHost;
import vmft.net.netty.SwitchServer;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.tls.TlsSettings;

/** A client with its own switch, who pings a guest there. */
final class Pinger implements AutoCloseable {
  private static final Ipv4Address CLIENT = Ipv4Address.parse("10.0.2.100");
  private static final MacAddress CLIENT_MAC = MacAddress.parse("02:00:00:00:00:64");
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final SwitchServer ethernet;
  private final AttachedHost host;
  private final Histogram nanos = new Histogram(/* significant digits */ 3);

  Pinger(TlsSettings tls) throws IOException, InterruptedException {
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    ethernet = SwitchServer.start(anyPort, tls, Optional.empty());
    host = AttachedHost.attach(ethernet.address(), tls, CLIENT_MAC, CLIENT, TIMEOUT);
  }

  /** See {@link HostGroup#startSwitch} for the name. */
  String switchOption() {
    return "--switch=localhost:" + ethernet.address().getPort();
  }

  /** Lets hosts run a machine on this switch, and returns when it is protected and answers. */
  void up(HostGroup hosts, String... arguments) throws IOException, InterruptedException {
    hosts.up("a", Workbench.concat(List.of(arguments), List.of(switchOption())));
    awaitAnswer(TIMEOUT);
  }

  /** Repeats a ping that gets no answer in time. */
  void awaitAnswer(Duration retryAfter) throws InterruptedException {
    Await.until(
        () -> host.stack().ping(SwitchCapture.GUEST, retryAfter).isPresent(),
        HostGroup.PATIENCE,
        () -> "the guest did not answer a ping");
  }

  void ping(int times) throws InterruptedException {
    for (int i = 0; i < times; i++) {
      Duration roundTrip =
          host.stack()
              .ping(SwitchCapture.GUEST, TIMEOUT)
              .orElseThrow(() -> new ClusterException("the guest did not answer a ping"));
      nanos.recordValue(roundTrip.toNanos());
    }
  }

  /** Forgets all round trips. */
  void reset() {
    nanos.reset();
  }

  double micros(double percentile) {
    return nanos.getValueAtPercentile(percentile) / 1e3;
  }

  @Override
  public void close() {
    host.close();
    ethernet.close();
  }
}
