package vmft.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import vmft.bench.Section.Figure;
import vmft.channel.HostAndPort;
import vmft.cluster.ChildProcess;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.DiskServer;
import vmft.json.Json;

/** The disk server next to nbdkit, which is written in C. fio sends both the same requests. */
final class NbdBenchmark {
  private static final double GOAL = 0.8;
  private static final int MAX_WARM_UPS = 8;

  /** Warm-up ends when a round gains less than this. */
  private static final double WARM = 1.1;

  private static final Job RANDOM_READ = new Job("randread", 4, 32);
  private static final Job RANDOM_WRITE = new Job("randwrite", 4, 32);
  private static final List<Job> JOBS =
      List.of(
          new Job("randread", 4, 1),
          RANDOM_READ,
          new Job("randwrite", 4, 1),
          RANDOM_WRITE,
          new Job("randread", 64, 16),
          new Job("randwrite", 64, 16),
          new Job("read", 256, 8),
          new Job("write", 256, 8));

  private final Workbench bench;
  private final boolean quick;

  /**
   * Requests for fio.
   *
   * @param depth requests in flight
   */
  private record Job(String pattern, int kib, int depth) {
    @Override
    public String toString() {
      return "%s %d KiB, %d in flight".formatted(pattern, kib, depth);
    }
  }

  private record Server(String uri, ChildProcess process) {
    double cpuSeconds() {
      return process.cpuNanos() / 1e9;
    }
  }

  /**
   * @param quick uses a small file and one kind of request
   */
  NbdBenchmark(Workbench bench, boolean quick) {
    this.bench = bench;
    this.quick = quick;
  }

  Section measure(int repetitions) throws IOException, InterruptedException {
    DiskServer disk = bench.startDisk(fileMib());
    HostAndPort address = Cluster.freePort();
    List<String> nbdkit =
        List.of(
            "nbdkit",
            "-f",
            "-i",
            address.host(),
            "-p",
            Integer.toString(address.port()),
            "file",
            bench.randomFile(fileMib()).toString());
    try (Session other = new Session(bench, "nbdkit", nbdkit)) {
      Server ours = new Server(disk.uri(), disk.process());
      Server theirs = new Server("nbd://" + address + "/", other);
      warmUp(ours);
      List<Figure> figures = new ArrayList<>();
      for (Job job : quick ? List.of(RANDOM_READ) : JOBS) {
        bench.progress("disk server and nbdkit: " + job);
        compare(job, ours, theirs, repetitions, figures);
      }
      return new Section(
          "Disk server: requests a second, compared with nbdkit",
          "the server of the shared disk must not slow guests down",
          figures,
          List.of(
              "fio with one connection, files in the page cache; everything shares this machine",
              "the ratio by CPU time hardly changes on a busy machine"));
    }
  }

  private int fileMib() {
    return quick ? 64 : 1024;
  }

  /** Gives the JVM time to compile the server: it normally runs for days. */
  private void warmUp(Server server) throws IOException, InterruptedException {
    bench.progress("disk server: warming up");
    double before = 0;
    for (int i = 0; i < (quick ? 1 : MAX_WARM_UPS); i++) {
      double now = fio(RANDOM_READ, server) + fio(RANDOM_WRITE, server);
      if (now < before * WARM) {
        return;
      }
      before = now;
    }
  }

  private void compare(Job job, Server ours, Server theirs, int repetitions, List<Figure> figures)
      throws IOException, InterruptedException {
    double[] ourRate = new double[repetitions];
    double[] theirRate = new double[repetitions];
    double[] ratio = new double[repetitions];
    double[] cpuRatio = new double[repetitions];
    for (int i = 0; i < repetitions; i++) {
      double start = ours.cpuSeconds();
      ourRate[i] = fio(job, ours);
      double ourCpu = ours.cpuSeconds() - start;
      start = theirs.cpuSeconds();
      theirRate[i] = fio(job, theirs);
      double theirCpu = theirs.cpuSeconds() - start;
      ratio[i] = ourRate[i] / theirRate[i];
      cpuRatio[i] = ratio[i] * theirCpu / ourCpu;
    }
    figures.add(Figure.of(job + ": vmft", "1/s", ourRate));
    figures.add(Figure.of(job + ": nbdkit", "1/s", theirRate));
    figures.add(Figure.of(job + ": vmft / nbdkit", "", ratio).atLeast(GOAL));
    figures.add(Figure.of(job + ": the same, by CPU time", "", cpuRatio));
  }

  /** Requests a second. */
  private double fio(Job job, Server server) throws IOException, InterruptedException {
    double seconds = quick ? 0.3 : 3;
    Path output = bench.scratch("fio.json");
    List<String> command =
        List.of(
            "fio",
            "--name=bench",
            "--ioengine=nbd",
            "--uri=" + server.uri(),
            "--rw=" + job.pattern(),
            "--bs=" + job.kib() + "k",
            "--iodepth=" + job.depth(),
            "--size=" + fileMib() + "m",
            "--time_based",
            "--runtime=" + Math.round(seconds * 1_000) + "ms",
            "--ramp_time=" + Math.round(seconds * 500) + "ms",
            "--randseed=1",
            "--output-format=json",
            "--output=" + output);
    try (Session fio = new Session(bench, "fio, " + job, command)) {
      fio.finish();
    }
    String text = Files.readString(output, UTF_8);
    JsonNode result =
        Json.MAPPER.readTree(text.substring(Math.max(0, text.indexOf('{')))); // after warnings
    double rate =
        result
            .at("/jobs/0/" + (job.pattern().endsWith("read") ? "read" : "write") + "/iops")
            .asDouble();
    if (rate <= 0) {
      throw new ClusterException("fio printed no result for " + job);
    }
    return rate;
  }
}
