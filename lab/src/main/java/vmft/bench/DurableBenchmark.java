package vmft.bench;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SynchronizedHistogram;
import vmft.bench.Section.Figure;
import vmft.channel.HostAndPort;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.demo.harness.HostGroup;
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
  private static final double GOAL_PAUSE_MILLIS = 20;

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

  /** What is measured on each. */
  private enum Measure {
    LATENCY("latency, 1 connection", "µs"),
    SLOWEST("slowest answer, 1 connection", "ms"),
    PAUSE("slowest answer in each checkpoint", "ms"),
    BEFORE("slowest answer in the same time before it", "ms"),
    RATE("50 connections", "1/s"),
    BUSY("written by one host, busy", "MB/h"),
    IDLE("written by one host, idle", "MB/h");

    final String text;
    final String unit;

    Measure(String text, String unit) {
      this.text = text;
      this.unit = unit;
    }
  }

  private final Workbench bench;
  private final Path guest;
  private final Duration load;
  private final Duration rest;
  private final Map<String, List<Double>> values = new HashMap<>();

  DurableBenchmark(Workbench bench, Path guest, boolean quick) {
    this.bench = bench;
    this.guest = guest;
    load = Duration.ofSeconds(quick ? 1 : 8);
    rest = Duration.ofSeconds(quick ? 1 : 65); // an idle machine has a checkpoint a minute
  }

  Section measure(int repetitions) throws IOException, InterruptedException {
    for (int run = 0; run < repetitions; run++) {
      for (Way way : Way.values()) {
        bench.progress("durable, %d of %d: %s".formatted(run + 1, repetitions, way.text));
        measure(way, run == 0);
      }
    }
    List<Figure> figures = new ArrayList<>();
    for (Measure measure : Measure.values()) {
      for (Way way : Way.values()) {
        double[] all = values(way, measure).stream().mapToDouble(it -> it).toArray();
        if (all.length > 0) {
          figures.add(Figure.of(measure.text + ": " + way.text, measure.unit, all));
        }
      }
    }
    values(Way.DURABLE, Measure.PAUSE).stream()
        .max(Double::compare)
        .map(it -> Figure.of("slowest answer in any checkpoint", "ms", it))
        .ifPresent(it -> figures.add(it.atMost(GOAL_PAUSE_MILLIS)));
    return new Section(
        "Durable: SET of Redis",
        "in memory with and without --durable, and with a sync of its own on a volume",
        figures,
        List.of("all hosts share this machine's cores and its disk"));
  }

  private List<Double> values(Way way, Measure measure) {
    return values.computeIfAbsent(way + " " + measure, key -> new ArrayList<>());
  }

  private void measure(Way way, boolean alsoIdle) throws IOException, InterruptedException {
    try (HostGroup hosts = bench.hosts(HostGroup.Site.LOOPBACK)) {
      HostAndPort published = Cluster.freePort();
      String network = "--switch=" + hosts.startSwitch("--publish=" + published + ":6379");
      hosts
          .startAll()
          .up(
              "a",
              Stream.of(guest.toString(), "--name=redis", network, way.option)
                  .filter(it -> !it.isEmpty())
                  .toList());
      long replica = hosts.awaitProtection().holder().orElseThrow().process();
      InetSocketAddress redis = published.toSocketAddress();
      RedisClient.awaitServer(redis, PATIENCE);
      var unused = set(redis, CONNECTIONS, load, new CheckpointPauses()); // warms the JVMs up
      unused = set(redis, 1, load.multipliedBy(2), new CheckpointPauses());
      CheckpointPauses pauses = new CheckpointPauses();
      Histogram latency =
          set(redis, 1, load.multipliedBy(way == Way.DURABLE ? LATENCY_LOADS : 2), pauses);
      if (way == Way.DURABLE) {
        CheckpointPauses.Slowest slowest = pauses.in(hosts.folder());
        values(way, Measure.PAUSE).addAll(slowest.during());
        values(way, Measure.BEFORE).addAll(slowest.before());
      }
      values(way, Measure.LATENCY).add((double) latency.getValueAtPercentile(50));
      values(way, Measure.SLOWEST).add(latency.getMaxValue() / 1e3);
      long before = written(replica);
      long answers = set(redis, CONNECTIONS, load, new CheckpointPauses()).getTotalCount();
      values(way, Measure.RATE).add(answers / (double) load.toSeconds());
      values(way, Measure.BUSY).add(megabytesAnHour(written(replica) - before, load));
      if (alsoIdle) {
        values(way, Measure.IDLE).add(idle(replica, way));
      }
      hosts.requireProtection("redis");
    }
  }

  /**
   * A durable machine first rests for two checkpoints: one has what the load has changed, and the
   * next may be full for that reason.
   */
  private double idle(long replica, Way way) throws IOException, InterruptedException {
    Duration time = way == Way.DURABLE ? rest : load;
    TimeUnit.MILLISECONDS.sleep(time.toMillis() * (way == Way.DURABLE ? 2 : 1));
    long before = written(replica);
    TimeUnit.MILLISECONDS.sleep(time.toMillis());
    return megabytesAnHour(written(replica) - before, time);
  }

  private static double megabytesAnHour(long bytes, Duration time) {
    return bytes / 1e6 / time.toSeconds() * SECONDS_PER_HOUR;
  }

  /** In whole pages, as the disk gets them. */
  private static long written(long replica) throws IOException {
    String counters = Files.readString(Path.of("/proc", Long.toString(replica), "io"));
    Matcher bytes = Pattern.compile("(?m)^write_bytes: (\\d+)").matcher(counters);
    return bytes.find() ? Long.parseLong(bytes.group(1)) : 0;
  }

  /** Returns the microseconds of each request. */
  private Histogram set(
      InetSocketAddress redis, int connections, Duration time, CheckpointPauses pauses)
      throws IOException, InterruptedException {
    Histogram micros = new SynchronizedHistogram(3);
    List<RedisClient> clients = new ArrayList<>();
    try (ClientThreads threads = new ClientThreads()) {
      while (clients.size() < connections) {
        clients.add(new RedisClient(redis, PATIENCE));
        clients.get(clients.size() - 1).ask("PING");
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
      if (!threads.broken().isEmpty()) {
        throw new ClusterException("a request has failed: " + threads.broken());
      }
    } finally {
      clients.forEach(RedisClient::close);
    }
    return micros;
  }
}
