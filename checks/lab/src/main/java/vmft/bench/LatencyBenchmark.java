package vmft.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.HdrHistogram.Histogram;
import vmft.cluster.HostGroup;
import vmft.store.StoreFiles;
import vmft.store.StoreFolder;

/**
 * The latency that protection and durability add. Pings go in turn to several machines with the
 * same guest, so that all meet the same disturbances.
 *
 * @param guest answers pings at 10.0.2.15
 * @param warmUp pings to each machine that do not count
 * @param samples of each machine
 */
record LatencyBenchmark(Workbench bench, Path guest, int warmUp, int samples) {
  private static final int PER_TURN = 100;

  /** The size of a record, which is about the log of one ping. */
  private static final int RECORD_BYTES = 200;

  /** A disk that syncs without a pause is faster than one that waits for the next request. */
  private static final long PAUSE_NANOS = 200_000;

  /** Alone, protected, and protected with TLS. */
  void measure() throws IOException, InterruptedException {
    bench.progress("latency: %d pings, alone, protected and with TLS in turn".formatted(samples));
    try (HostGroup hosts = bench.hosts(HostGroup.Site.LOOPBACK);
        HostGroup secure = bench.hosts(HostGroup.Site.LOOPBACK_WITH_TLS);
        Pinger alone = new Pinger(hosts.tls());
        Pinger guarded = new Pinger(hosts.tls());
        Pinger encrypted = new Pinger(secure.tls())) {
      hosts.start("a", List.of("run", guest.toString(), alone.switchOption()));
      guarded.up(hosts.startAll(Workbench.PATIENT), guest.toString(), "--name=protected");
      encrypted.up(secure.startAll(Workbench.PATIENT), guest.toString(), "--name=protected");
      takeTurns(List.of(alone, guarded, encrypted), counts -> {});
      hosts.requireProtection("protected");
      secure.requireProtection("protected");
      Sheet sheet =
          bench.sheet(
              "Output rule: latency that protection adds, %d samples each".formatted(samples),
              "an answer leaves only after the backup has its log, so each client waits for one round"
                  + " trip between the hosts");
      sheet.add("alone, median", "us", alone.micros(50));
      sheet.add("protected, median", "us", guarded.micros(50));
      sheet.add("added, median", "us", guarded.micros(50) - alone.micros(50));
      sheet.add("protected with TLS, median", "us", encrypted.micros(50));
      sheet.add("alone, 99th percentile", "us", alone.micros(99));
      sheet.add("protected, 99th percentile", "us", guarded.micros(99));
      sheet.add("added, 99th percentile", "us", guarded.micros(99) - alone.micros(99));
      sheet.note(
          "one ping at a time through the switch; all hosts and the client share this machine");
    }
  }

  /** Protected and durable on the same hosts, with syncs of plain files in between. */
  void measureDurable() throws IOException, InterruptedException {
    bench.progress("durable: %d pings, protected and durable in turn".formatted(samples));
    Histogram syncNanos = new Histogram(/* significant digits */ 3);
    ExecutorService second = Executors.newSingleThreadExecutor();
    try (HostGroup hosts = bench.hosts(HostGroup.Site.LOOPBACK);
        Pinger plain = new Pinger(hosts.tls());
        Pinger durable = new Pinger(hosts.tls());
        StoreFiles.Output one = filled("one");
        StoreFiles.Output two = filled("two")) {
      plain.up(hosts.startAll(Workbench.PATIENT), guest.toString(), "--name=protected");
      durable.up(hosts, guest.toString(), "--name=durable", "--durable");
      takeTurns(
          List.of(plain, durable),
          counts -> {
            for (int i = 0; counts && i < PER_TURN; i++) {
              LockSupport.parkNanos(PAUSE_NANOS);
              CompletableFuture<Long> other =
                  CompletableFuture.supplyAsync(() -> sync(two), second);
              syncNanos.recordValue(Math.max(sync(one), other.join()));
            }
          });
      hosts.requireProtection("protected");
      hosts.requireProtection("durable");
      double sync = syncNanos.getValueAtPercentile(50) / 1e3;
      Sheet sheet =
          bench.sheet(
              "Durable: latency that it adds, %d samples each".formatted(samples),
              "an answer leaves only after both hosts have synced its log");
      sheet.add("protected, median", "µs", plain.micros(50));
      sheet.add("durable, median", "µs", durable.micros(50));
      sheet.add("one sync of two files at once, median", "µs", sync);
      double added = durable.micros(50) - plain.micros(50) - sync;
      sheet.add("added beyond that", "µs", added);
      sheet.note("one ping at a time; all hosts share this machine's cores and its disk");
    } finally {
      second.shutdown();
    }
  }

  /**
   * @param afterTurn learns whether the turn has counted
   */
  private void takeTurns(List<Pinger> clients, Consumer<Boolean> afterTurn)
      throws InterruptedException {
    for (boolean counts : List.of(false, true)) {
      clients.forEach(Pinger::reset);
      for (int done = 0; done < (counts ? samples : warmUp); done += PER_TURN) {
        for (Pinger client : clients) {
          client.ping(PER_TURN);
        }
        afterTurn.accept(counts);
      }
    }
  }

  /** Like the log of a store, it has its blocks already. */
  private StoreFiles.Output filled(String name) {
    StoreFiles.Output file = new StoreFolder(bench.scratch("syncs")).create(name);
    file.reserve((samples + PER_TURN) * RECORD_BYTES);
    file.sync();
    return file;
  }

  /** Returns its nanoseconds. */
  private static long sync(StoreFiles.Output file) {
    long start = System.nanoTime();
    file.append(new byte[RECORD_BYTES]);
    file.sync();
    return System.nanoTime() - start;
  }
}
