package vmft.bench;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SynchronizedHistogram;
import vmft.channel.HostAndPort;
import vmft.cluster.Cluster;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.demo.linux.RedisClient;
import vmft.demo.scenario.ClientThreads;

/** What {@code --durable} costs Redis, beside its own way to survive a power cut. */
final class DurableBenchmark {
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final int CONNECTIONS = 50;
  private static final int KEYS = 100_000;

  /** A durable machine answers for so many times as long, which gives several checkpoints. */
  private static final int LATENCY_LOADS = 8;

  private static final double SECONDS_PER_HOUR = 3600;
  private static final String PAUSE = "slowest answer in each checkpoint: durable";

  /** The machines. Redis syncs each write if it has a volume. */
  private enum Way {
    PROTECTED("protected", ""),
    DURABLE("durable", "--durable"),
    APPEND_FILE("appendfsync always", "--volume=/data:1G");

    final String text;
    final String option;

    Way(String text, String option) {
      this.text = text;
      this.option = option;
    }
  }

  private final Lineup lineup;
  private final Workbench bench;
  private final Path guest;
  private final Duration load;
  private final Duration rest;
  private final Sheet sheet;

  DurableBenchmark(Lineup lineup, Path guest) {
    this.lineup = lineup;
    this.bench = lineup.bench();
    this.guest = guest;
    load = Duration.ofSeconds(bench.quick() ? 1 : 8);
    // An idle machine has a checkpoint a minute.
    rest = Duration.ofSeconds(bench.quick() ? 1 : 65);
    sheet =
        bench.sheet(
            "Durable: SET of Redis",
            "in memory with and without --durable, and with a sync of its own on a volume");
    sheet.note("all hosts share this machine's cores and its disk");
  }

  void measure() throws IOException, InterruptedException {
    for (int run = 1; run <= bench.repetitions(); run++) {
      for (Way way : Way.values()) {
        bench.progress("durable, %d of %d: %s".formatted(run, bench.repetitions(), way.text));
        boolean alsoIdle = run == 1;
        lineup.onHosts(Lineup.VMFT, hosts -> measure(hosts, way, alsoIdle));
      }
    }
    if (sheet.has(PAUSE)) {
      sheet.add("slowest answer in any checkpoint", "ms", sheet.figure(PAUSE).high());
    }
  }

  private void measure(HostGroup hosts, Way way, boolean alsoIdle)
      throws IOException, InterruptedException {
    HostAndPort published = Lab.isPresent() ? new HostAndPort("a", 6379) : Cluster.freePort();
    String publish = "--publish=" + (Lab.isPresent() ? published.port() : published) + ":6379";
    List<String> up = List.of(guest.toAbsolutePath().toString(), "--name=redis", publish);
    hosts.startAll().up("a", way.option.isEmpty() ? up : Programs.concat(up, List.of(way.option)));
    long replica =
        hosts.awaitStatus(it -> it.holder().isPresent()).holder().orElseThrow().process();
    InetSocketAddress redis = published.toSocketAddress();
    RedisClient.awaitServer(redis, PATIENCE);
    var _ = set(redis, CONNECTIONS, load, new CheckpointPauses()); // warms the JVMs up
    var _ = set(redis, 1, load.multipliedBy(2), new CheckpointPauses());
    CheckpointPauses pauses = new CheckpointPauses();
    Histogram latency =
        set(redis, 1, load.multipliedBy(way == Way.DURABLE ? LATENCY_LOADS : 2), pauses);
    sheet.add(
        "latency, 1 connection: " + way.text, "µs", (double) latency.getValueAtPercentile(50));
    sheet.add("slowest answer, 1 connection: " + way.text, "ms", latency.getMaxValue() / 1e3);
    if (way == Way.DURABLE) {
      CheckpointPauses.Slowest slowest = pauses.in(hosts.folder());
      slowest.during().forEach(millis -> sheet.add(PAUSE, "ms", millis));
      slowest
          .before()
          .forEach(millis ->
              sheet.add("slowest answer in the same time before it: durable", "ms", millis));
    }
    long before = written(replica);
    long answers = set(redis, CONNECTIONS, load, new CheckpointPauses()).getTotalCount();
    sheet.add("50 connections: " + way.text, "1/s", answers / (double) load.toSeconds());
    double busy = megabytesAnHour(written(replica) - before, load);
    sheet.add("written by one host, busy: " + way.text, "MB/h", busy);
    if (alsoIdle) {
      sheet.add("written by one host, idle: " + way.text, "MB/h", idle(replica, way));
    }
    hosts.requireProtection("redis");
  }

  /**
   * A durable machine first rests for two checkpoints: one has what the load has changed, and the
   * next may be full for that reason.
   */
  private double idle(long replica, Way way) throws InterruptedException {
    Duration time = way == Way.DURABLE ? rest : load;
    TimeUnit.MILLISECONDS.sleep(time.toMillis() * (way == Way.DURABLE ? 2 : 1));
    long before = written(replica);
    TimeUnit.MILLISECONDS.sleep(time.toMillis());
    return megabytesAnHour(written(replica) - before, time);
  }

  private static double megabytesAnHour(long bytes, Duration time) {
    return bytes / 1e6 / time.toSeconds() * SECONDS_PER_HOUR;
  }

  /** Returns the bytes that a replica has written, in whole pages as the disk gets them. */
  private static long written(long replica) {
    return Proc.number(replica, "io", "write_bytes");
  }

  /** Returns the microseconds of each request. */
  private Histogram set(
      InetSocketAddress redis, int connections, Duration time, CheckpointPauses pauses)
      throws IOException, InterruptedException {
    Histogram micros = new SynchronizedHistogram(3);
    List<RedisClient> clients = new ArrayList<>();
    try (ClientThreads threads = new ClientThreads()) {
      while (clients.size() < connections) {
        clients.add(threads.keep(new RedisClient(redis, PATIENCE)));
        clients.getLast().ask("PING");
      }
      for (RedisClient client : clients) {
        threads.start(
            Integer.MAX_VALUE,
            () -> {
              long start = System.nanoTime();
              client.ask("SET", "key:" + ThreadLocalRandom.current().nextInt(KEYS), "xxx");
              long took = (System.nanoTime() - start) / 1_000;
              micros.recordValue(took);
              pauses.onAnswer(System.currentTimeMillis(), took);
            });
      }
      TimeUnit.MILLISECONDS.sleep(time.toMillis());
      threads.stop(PATIENCE);
      threads.requireUnbroken();
    }
    return micros;
  }
}
