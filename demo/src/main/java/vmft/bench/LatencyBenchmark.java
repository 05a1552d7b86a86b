package vmft.bench;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.HdrHistogram.Histogram;
import vmft.bench.Section.Figure;
import vmft.channel.HostAndPort;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.VmftProcess;
import vmft.net.Ipv4Address;
import vmft.net.MacAddress;
import vmft.net.netty.AttachedHost;
import vmft.net.netty.SwitchServer;

/**
 * The latency that protection adds: pings to the same guest in turn, alone, protected, and
 * protected with TLS.
 */
final class LatencyBenchmark {
  private static final double GOAL_MICROS = 100;
  private static final int PINGS_PER_TURN = 100;

  private final Workbench bench;
  private final Guest guest;

  /**
   * @param guest answers pings at 10.0.2.15
   */
  LatencyBenchmark(Workbench bench, Guest guest) {
    this.bench = bench;
    this.guest = guest;
  }

  /**
   * @param samples of each guest, after as many for the warm-up
   */
  Section measure(int samples) throws IOException, InterruptedException {
    bench.progress("latency: %d pings, alone, protected and with TLS in turn".formatted(samples));
    try (Workbench secure = new Workbench(bench::progress, true);
        Client alone = new Client(bench);
        Client guarded = new Client(bench);
        Client encrypted = new Client(secure);
        VmftProcess single = bench.start("run", guest, alone.switchOption());
        Pair plainPair = new Pair(bench, guarded);
        Pair encryptedPair = new Pair(secure, encrypted)) {
      List<Client> clients = List.of(alone, guarded, encrypted);
      for (Client client : clients) {
        client.awaitGuest();
      }
      pingInTurn(clients, samples);
      clients.forEach(client -> client.nanos.reset());
      pingInTurn(clients, samples);
      return section(alone, guarded, encrypted, samples);
    }
  }

  private final class Pair implements AutoCloseable {
    private final VmftProcess backup;
    private final VmftProcess primary;

    Pair(Workbench bench, Client client) throws IOException, InterruptedException {
      HostAndPort listen = Cluster.freePort();
      List<String> options = Workbench.concat(client.switchOption(), Workbench.PATIENT);
      backup = bench.startBackup(guest, listen, options);
      primary = bench.start("primary", guest, bench.primaryOptions(listen, options));
    }

    @Override
    public void close() {
      primary.close();
      backup.close();
    }
  }

  private static void pingInTurn(List<Client> clients, int samples) throws InterruptedException {
    for (int done = 0; done < samples; done += PINGS_PER_TURN) {
      for (Client client : clients) {
        client.ping(PINGS_PER_TURN);
      }
    }
  }

  private static Section section(Client alone, Client guarded, Client encrypted, int samples) {
    double median = alone.micros(50);
    double tail = alone.micros(99);
    return new Section(
        "Output rule: latency that protection adds, %d samples each".formatted(samples),
        "an answer leaves only after the backup has its log, so each client waits for one round"
            + " trip between the hosts",
        List.of(
            Figure.of("alone, median", "us", median),
            Figure.of("protected, median", "us", guarded.micros(50)),
            Figure.of("added, median", "us", guarded.micros(50) - median).atMost(GOAL_MICROS),
            Figure.of("protected with TLS, median", "us", encrypted.micros(50)),
            Figure.of("alone, 99th percentile", "us", tail),
            Figure.of("protected, 99th percentile", "us", guarded.micros(99)),
            Figure.of("added, 99th percentile", "us", guarded.micros(99) - tail)),
        List.of(
            "one ping at a time through the switch; both hosts, switch and client share this"
                + " machine"));
  }

  /** A client with its own switch. */
  private static final class Client implements AutoCloseable {
    private static final Ipv4Address GUEST = Ipv4Address.parse("10.0.2.15");
    private static final Ipv4Address CLIENT = Ipv4Address.parse("10.0.2.100");
    private static final MacAddress CLIENT_MAC = MacAddress.parse("02:00:00:00:00:64");
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int START_ATTEMPTS = 12;

    private final SwitchServer ethernet;
    private final AttachedHost host;
    private final Histogram nanos = new Histogram(/* significant digits */ 3);

    Client(Workbench bench) throws IOException, InterruptedException {
      InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
      ethernet = SwitchServer.start(anyPort, bench.tls(), Optional.empty());
      host = AttachedHost.attach(ethernet.address(), bench.tls(), CLIENT_MAC, CLIENT, TIMEOUT);
    }

    List<String> switchOption() {
      return List.of("--switch", HostAndPort.of(ethernet.address()).toString());
    }

    void awaitGuest() throws InterruptedException {
      for (int i = 0; i < START_ATTEMPTS; i++) {
        if (host.stack().ping(GUEST, TIMEOUT).isPresent()) {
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

    double micros(double percentile) {
      return nanos.getValueAtPercentile(percentile) / 1e3;
    }

    @Override
    public void close() {
      host.close();
      ethernet.close();
    }
  }
}
