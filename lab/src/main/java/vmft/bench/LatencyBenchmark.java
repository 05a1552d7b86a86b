package vmft.bench;

import java.io.IOException;
import java.util.List;
import vmft.bench.Section.Figure;
import vmft.channel.HostAndPort;
import vmft.cluster.Cluster;
import vmft.cluster.VmftProcess;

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
   * @param warmUp pings to each guest that do not count
   * @param samples of each guest
   */
  Section measure(int warmUp, int samples) throws IOException, InterruptedException {
    bench.progress("latency: %d pings, alone, protected and with TLS in turn".formatted(samples));
    try (Workbench secure = new Workbench(bench::progress, true).withArbiter();
        Pinger alone = new Pinger(bench);
        Pinger guarded = new Pinger(bench);
        Pinger encrypted = new Pinger(secure);
        VmftProcess single = bench.start("run", guest, alone.switchOption());
        Pair plainPair = new Pair(bench, guarded);
        Pair encryptedPair = new Pair(secure, encrypted)) {
      List<Pinger> clients = List.of(alone, guarded, encrypted);
      for (Pinger client : clients) {
        client.awaitGuest();
      }
      pingInTurn(clients, warmUp);
      clients.forEach(Pinger::reset);
      pingInTurn(clients, samples);
      return section(alone, guarded, encrypted, samples);
    }
  }

  private final class Pair implements AutoCloseable {
    private final VmftProcess backup;
    private final VmftProcess primary;

    Pair(Workbench bench, Pinger client) throws IOException, InterruptedException {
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

  private static void pingInTurn(List<Pinger> clients, int samples) throws InterruptedException {
    for (int done = 0; done < samples; done += PINGS_PER_TURN) {
      for (Pinger client : clients) {
        client.ping(PINGS_PER_TURN);
      }
    }
  }

  private static Section section(Pinger alone, Pinger guarded, Pinger encrypted, int samples) {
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
}
