package vmft.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import tools.jackson.databind.JsonNode;
import vmft.channel.HostAndPort;
import vmft.cluster.ChildProcess;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.DiskServer;
import vmft.json.Json;

/** The disk server next to nbdkit, which is written in C. fio sends both the same requests. */
record NbdBenchmark(Workbench bench) {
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

  private record Server(String uri, ChildProcess process) {}

  /** A quick run uses a small file and one kind of request. */
  void measure() throws IOException, InterruptedException {
    Sheet sheet =
        bench.sheet(
            "Disk server: requests a second, compared with nbdkit",
            "the server of the shared disk must not slow guests down");
    sheet.note("fio with one connection, files in the page cache; everything shares this machine");
    sheet.note("the ratio by CPU time hardly changes on a busy machine");
    DiskServer disk = bench.startDisk(fileMib());
    HostAndPort address = Cluster.freePort();
    String file = bench.randomFile(fileMib()).toString();
    List<String> nbdkit =
        List.of("nbdkit", "-f", "-i", address.host(), "--port=" + address.port(), "file", file);
    try (Session other = new Session("nbdkit", nbdkit)) {
      Server ours = new Server(disk.uri(), disk.process());
      warmUp(ours);
      for (Job job : bench.quick() ? List.of(RANDOM_READ) : JOBS) {
        bench.progress("disk server and nbdkit: " + job);
        for (int i = 0; i < bench.repetitions(); i++) {
          compare(job, ours, new Server("nbd://" + address + "/", other), sheet);
        }
      }
    }
  }

  private int fileMib() {
    return bench.quick() ? 64 : 1024;
  }

  /** Gives the JVM time to compile the server: it normally runs for days. */
  private void warmUp(Server server) throws IOException, InterruptedException {
    bench.progress("disk server: warming up");
    double before = 0;
    for (int i = 0; i < (bench.quick() ? 1 : MAX_WARM_UPS); i++) {
      double now = fio(RANDOM_READ, server) + fio(RANDOM_WRITE, server);
      if (now < before * WARM) {
        return;
      }
      before = now;
    }
  }

  private void compare(Job job, Server ours, Server theirs, Sheet sheet)
      throws IOException, InterruptedException {
    long start = ours.process.cpuNanos();
    double ourRate = fio(job, ours);
    double ourCpu = ours.process.cpuNanos() - start;
    start = theirs.process.cpuNanos();
    double theirRate = fio(job, theirs);
    double theirCpu = theirs.process.cpuNanos() - start;
    sheet.add(job + ": vmft", "1/s", ourRate);
    sheet.add(job + ": nbdkit", "1/s", theirRate);
    sheet.add(job + ": vmft / nbdkit", "", ourRate / theirRate);
    sheet.add(job + ": the same, by CPU time", "", ourRate / theirRate * theirCpu / ourCpu);
  }

  /** Requests a second. */
  private double fio(Job job, Server server) throws IOException, InterruptedException {
    double seconds = bench.quick() ? 0.3 : 3;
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
    Session.run("fio, " + job, command);
    String text = Files.readString(output, UTF_8);
    String report = text.substring(Math.max(0, text.indexOf('{'))); // after warnings
    JsonNode result = Json.parse(report.getBytes(UTF_8), JsonNode.class);
    double rate =
        result
            .at("/jobs/0/" + (job.pattern().endsWith("read") ? "read" : "write") + "/iops")
            .asDouble(0);
    if (rate <= 0) {
      throw new ClusterException("fio printed no result for " + job);
    }
    return rate;
  }
}
