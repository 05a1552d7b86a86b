package vmft.bench;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.HdrHistogram.Histogram;
import vmft.channel.HostAndPort;
import vmft.cluster.ClusterException;
import vmft.net.netty.AttachedHost;
import vmft.net.netty.SwitchServer;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;

/** A client with its own switch, who pings a guest there. */
final class Pinger implements AutoCloseable {
  private static final Ipv4Address GUEST = Ipv4Address.parse("10.0.2.15");
  private static final Ipv4Address CLIENT = Ipv4Address.parse("10.0.2.100");
  private static final MacAddress CLIENT_MAC = MacAddress.parse("02:00:00:00:00:64");
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int START_ATTEMPTS = 12;

  private final SwitchServer ethernet;
  private final AttachedHost host;
  private final Histogram nanos = new Histogram(/* significant digits */ 3);

  Pinger(Workbench bench) throws IOException, InterruptedException {
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    ethernet = SwitchServer.start(anyPort, bench.tls(), Optional.empty());
    host = AttachedHost.attach(ethernet.address(), bench.tls(), CLIENT_MAC, CLIENT, TIMEOUT);
  }

  List<String> switchOption() {
    return List.of("--switch", HostAndPort.of(ethernet.address()).toString());
  }

  void awaitGuest() throws InterruptedException {
    for (int i = 0; i < START_ATTEMPTS; i++) {
      if (isAnsweredWithin(TIMEOUT)) {
        return;
      }
    }
    throw new ClusterException("the guest does not answer pings");
  }

  void ping(int times) throws InterruptedException {
    for (int i = 0; i < times; i++) {
      Duration roundTrip =
          host.stack()
              .ping(GUEST, TIMEOUT)
              .orElseThrow(() -> new ClusterException("the guest did not answer a ping"));
      nanos.recordValue(roundTrip.toNanos());
    }
  }

  boolean isAnsweredWithin(Duration timeout) throws InterruptedException {
    return host.stack().ping(GUEST, timeout).isPresent();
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
