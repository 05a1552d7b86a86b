package vmft.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import vmft.bench.Section.Figure;
import vmft.cluster.ClusterException;
import vmft.cluster.VmftProcess;
import vmft.demo.harness.Await;
import vmft.demo.scenario.LocalHosts;
import vmft.replica.ReplicaStatus;
import vmft.store.StoreFiles;
import vmft.store.StoreFolder;

/**
 * The latency that {@code --durable} adds. Pings go in turn to a protected and a durable machine on
 * the same hosts, and plain files are synced in between, so that all meet the same disturbances.
 */
final class DurableLatency {
  private static final List<String> HOSTS = List.of("a", "b", "c");
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final int PER_TURN = 100;
  private static final double GOAL_MICROS = 100;

  /** About the log of one ping. */
  private static final int RECORD_BYTES = 200;

  /** A disk that syncs without a pause is faster than one that waits for the next request. */
  private static final long PAUSE_NANOS = 200_000;

  private final Workbench bench;
  private final Path guest;
  private final Histogram syncNanos = new Histogram(/* significant digits */ 3);

  /**
   * @param guest answers pings
   */
  DurableLatency(Workbench bench, Path guest) {
    this.bench = bench;
    this.guest = guest;
  }

  /**
   * @param warmUp pings to each machine that do not count
   */
  Section measure(int warmUp, int samples) throws IOException, InterruptedException {
    bench.progress("durable: %d pings, protected and durable in turn".formatted(samples));
    try (LocalHosts hosts = new LocalHosts(Files.createDirectories(bench.scratch("pings")), HOSTS);
        Pinger plain = new Pinger(bench);
        Pinger durable = new Pinger(bench)) {
      for (String host : HOSTS) {
        hosts.start(host, List.of("host"));
      }
      try (Pair first = new Pair(hosts, plain, "--name=protected");
          Pair second = new Pair(hosts, durable, "--name=durable", "--durable")) {
        first.awaitProtection();
        second.awaitProtection();
        takeTurns(List.of(plain, durable), warmUp);
        takeTurns(List.of(plain, durable), samples);
        first.requireProtection();
        second.requireProtection();
        return section(plain.micros(50), durable.micros(50), samples);
      }
    }
  }

  private final class Pair implements AutoCloseable {
    private final Pinger client;
    private final VmftProcess primary;
    private final VmftProcess backup;

    Pair(LocalHosts hosts, Pinger client, String... options)
        throws IOException, InterruptedException {
      this.client = client;
      List<String> up = new ArrayList<>(List.of("up", guest.toString()));
      up.addAll(List.of(options));
      up.addAll(client.switchOption());
      up.addAll(Workbench.PATIENT);
      primary = hosts.start("a", up);
      primary.awaitReady(PATIENCE);
      backup = hosts.start("b", up);
    }

    private boolean isProtected() {
      return primary.status().filter(ReplicaStatus::isProtected).isPresent();
    }

    void awaitProtection() throws InterruptedException {
      Await.until(this::isProtected, PATIENCE, () -> "the machine was not protected");
      client.awaitGuest();
    }

    void requireProtection() {
      if (!isProtected()) {
        throw new ClusterException("the machine has lost its protection");
      }
    }

    @Override
    public void close() {
      primary.close();
      backup.close();
    }
  }

  private void takeTurns(List<Pinger> clients, int samples)
      throws IOException, InterruptedException {
    clients.forEach(Pinger::reset);
    syncNanos.reset();
    ExecutorService threads = Executors.newFixedThreadPool(2);
    try (StoreFiles.Output one = filled("one", samples);
        StoreFiles.Output two = filled("two", samples)) {
      List<Callable<Long>> both = List.of(() -> sync(one), () -> sync(two));
      for (int done = 0; done < samples; done += PER_TURN) {
        for (Pinger client : clients) {
          client.ping(PER_TURN);
        }
        for (int i = 0; i < PER_TURN; i++) {
          LockSupport.parkNanos(PAUSE_NANOS);
          List<Future<Long>> nanos = threads.invokeAll(both);
          syncNanos.recordValue(Math.max(nanos.get(0).get(), nanos.get(1).get()));
        }
      }
    } catch (ExecutionException e) {
      throw new IOException("cannot sync a file: " + e.getCause().getMessage(), e);
    } finally {
      threads.shutdown();
    }
  }

  /** Like the log of a store, it has its blocks already. */
  private StoreFiles.Output filled(String name, int records) {
    StoreFiles.Output file = new StoreFolder(bench.scratch("syncs")).create(name);
    file.reserve((records + PER_TURN) * RECORD_BYTES);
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

  private Section section(double plain, double durable, int samples) {
    double sync = syncNanos.getValueAtPercentile(50) / 1e3;
    return new Section(
        "Durable: latency that it adds, %d samples each".formatted(samples),
        "an answer leaves only after both hosts have synced its log",
        List.of(
            Figure.of("protected, median", "µs", plain),
            Figure.of("durable, median", "µs", durable),
            Figure.of("one sync of two files at once, median", "µs", sync),
            Figure.of("added beyond that", "µs", durable - plain - sync).atMost(GOAL_MICROS)),
        List.of("one ping at a time; all hosts share this machine's cores and its disk"));
  }
}
