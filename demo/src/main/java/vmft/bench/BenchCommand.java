package vmft.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import vmft.cli.ExitStatus;
import vmft.cli.Ranges;
import vmft.cluster.ClusterException;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.demo.linux.LinuxBoot;
import vmft.json.Json;
import vmft.setup.GuestFolder;

/** Runs benchmarks. */
@Command(
    name = "bench",
    description = {
      "Measure the cost of protection. Each figure has a reference from the same run.",
      "docs/BENCHMARKS.md explains the figures."
    },
    mixinStandardHelpOptions = true)
public final class BenchCommand implements Callable<Integer> {
  /** A JVM optimizes a method after 10,000 calls, and needs seconds for that on a busy host. */
  private static final int PINGS_UNTIL_COMPILED = 15_000;

  /** What can be measured. */
  private enum Topic {
    /** Speed of a guest that computes. */
    SPIN,
    /** Speed of a guest that loads and stores. */
    MEMORY,
    /** Speed of a guest that does what translators find hard. */
    CORNERS,
    /** Traffic on the logging channel of an idle guest. */
    IDLE,
    /** Latency that the output rule adds. */
    LATENCY,
    /** Time from a failure to the next answer, and to a new backup. */
    TAKEOVER,
    /** A complete Linux; needs a guest built by {@code vmft image linux}. */
    LINUX,
    /** The network disk of the same guest. */
    DISK,
    /** A TCP connection of the same guest; needs passt. */
    STREAM,
    /** A compiler, an interpreter, a database and a JIT in a Linux guest of their own. */
    PROGRAMS,
    /** The disk server next to nbdkit; needs fio and nbdkit. */
    NBD;

    /** Topics that need only the guests that come with vmft. */
    static final Set<Topic> COMMON = EnumSet.of(SPIN, MEMORY, IDLE, LATENCY);
  }

  @Parameters(
      arity = "0..*",
      paramLabel = "TOPIC",
      description = {
        "SPIN, MEMORY: speed of a computing guest",
        "IDLE: traffic on the logging channel",
        "LATENCY: delay that the output rule adds",
        "TAKEOVER: time to the next answer and to a new backup",
        "CORNERS: rounding modes, and stores beside code",
        "PROGRAMS: gcc, Python, SQLite and Node.js",
        "LINUX: a complete Linux, compared with QEMU",
        "DISK: a network disk, alone and protected",
        "STREAM: a TCP connection, alone and protected",
        "NBD: the disk server, compared with nbdkit",
        "(default: the first four)"
      })
  private List<Topic> topics = List.of();

  @Option(names = "--quick", description = "Use short guests, fewer samples and no warm-up.")
  private boolean quick;

  @Option(
      names = "--repetitions",
      paramLabel = "N",
      defaultValue = "3",
      description = "Number of runs; the median counts (default ${DEFAULT-VALUE}).")
  private int repetitions;

  @Option(
      names = "--guest",
      paramLabel = "NAME",
      defaultValue = "linux",
      description =
          "Guest for LINUX, DISK and STREAM, built by 'vmft image linux' (default"
              + " ${DEFAULT-VALUE}).")
  private String guest;

  @Option(names = "--json", description = "Print the results as JSON.")
  private boolean json;

  @Spec private CommandSpec spec;

  private Path images;
  private GuestFolder linux;

  @Override
  public Integer call() throws InterruptedException {
    Ranges.require("--repetitions", repetitions, 1, Long.MAX_VALUE);
    Set<Topic> chosen = topics.isEmpty() ? Topic.COMMON : EnumSet.copyOf(topics);
    images = images();
    if (!Collections.disjoint(chosen, EnumSet.of(Topic.LINUX, Topic.DISK, Topic.STREAM))) {
      linux = GuestFolder.read(LinuxBoot.guest("linux", guest));
    }
    List<Section> sections = new ArrayList<>();
    try (Workbench bench = new Workbench(this::report, false)) {
      for (Topic topic : chosen) {
        List<Section> measured = measure(topic, bench);
        sections.addAll(measured);
        measured.forEach(this::show);
      }
    } catch (ClusterException | IOException e) {
      throw new VmftException(Failure.FAILED, e.getMessage(), e);
    }
    if (json) {
      print(Json.pretty(sections));
    }
    return ExitStatus.OK.code();
  }

  private List<Section> measure(Topic topic, Workbench bench)
      throws IOException, InterruptedException {
    return switch (topic) {
      case SPIN -> bare(bench, Guest.spin(images, quick));
      case MEMORY -> bare(bench, Guest.memory(images, quick));
      case CORNERS -> bare(bench, Guest.corners(images, quick));
      case PROGRAMS -> programs(bench, quick ? 1 : 4);
      case IDLE ->
          List.of(
              new IdleBenchmark(bench, Guest.service(images, "idle"))
                  .measure(Duration.ofSeconds(quick ? 3 : 10)));
      case LATENCY ->
          List.of(
              new LatencyBenchmark(bench, Guest.service(images, "kv"))
                  .measure(quick ? 2000 : PINGS_UNTIL_COMPILED, quick ? 2000 : 5000));
      case TAKEOVER ->
          List.of(
              new TakeoverBenchmark(bench, Guest.service(images, "kv"))
                  .measure(repetitions, Duration.ofSeconds(quick ? 0 : 8)));
      case LINUX ->
          new SpeedBenchmark(bench, Guest.linux(linux, quick ? 1 : 8), Optional.empty())
              .measure(repetitions, !quick);
      case DISK -> new DiskBenchmark(bench, linux, quick ? 1 : 4).measure(repetitions);
      case STREAM -> {
        try (StreamBenchmark stream = new StreamBenchmark(bench, linux, quick ? 16 : 512)) {
          yield stream.measure(repetitions);
        }
      }
      case NBD -> List.of(new NbdBenchmark(bench, quick).measure(repetitions));
    };
  }

  private List<Section> bare(Workbench bench, Guest bare) throws IOException, InterruptedException {
    return new SpeedBenchmark(bench, bare, Rivals.compiled(bench, bare))
        .measure(repetitions, false);
  }

  private List<Section> programs(Workbench bench, int factor)
      throws IOException, InterruptedException {
    Guest programs =
        Guest.linuxPrograms(GuestFolder.read(LinuxBoot.guest("linux", "linux-bench")), factor);
    return new SpeedBenchmark(bench, programs, Rivals.programs(bench, programs, images, factor))
        .measure(repetitions, false);
  }

  private static Path images() {
    String folders = System.getenv("VMFT_GUESTS");
    // The last one has vmft's own guests.
    String folder = folders == null ? null : folders.substring(folders.lastIndexOf(':') + 1);
    if (folder == null || !Files.isDirectory(Path.of(folder))) {
      throw new VmftException(
          Failure.MISSING,
          "VMFT_GUESTS: expected the folder of guest images, found "
              + folder
              + "; start the benchmark with ./vmft bench");
    }
    return Path.of(folder);
  }

  private void report(String progress) {
    spec.commandLine().getErr().println("bench: " + progress);
    spec.commandLine().getErr().flush();
  }

  private void show(Section section) {
    if (!json) {
      print(section.toText());
    }
  }

  private void print(String text) {
    spec.commandLine().getOut().println(text);
    spec.commandLine().getOut().flush();
  }
}
