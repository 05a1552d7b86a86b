package vmft.bench;

import static vmft.demo.scenario.Demo.text;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.bench.TraceCache.Recording;
import vmft.cli.ExitStatus;
import vmft.cli.Ranges;
import vmft.cli.Subcommand;
import vmft.cluster.ClusterException;
import vmft.cluster.Lab;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.demo.linux.LinuxBoot;
import vmft.json.Json;
import vmft.machine.Architecture;
import vmft.setup.Engine;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;

/** Runs benchmarks. */
@Command(
    name = "bench",
    description = {
      "Measure the cost of protection. Each figure has a reference from the same run.",
      "Contenders take turns; each figure is a median, with the smallest and largest value. CPU time"
          + " ignores waiting, so compare it on a busy computer.",
      "Under 'tools/lab up --fast', SERVICES, TAKEOVER, COST and the Redis of DURABLE run as on real"
          + " hosts: with TLS and published ports. docs/reference/BENCHMARKS.md says what to expect."
    })
public final class BenchCommand extends Subcommand {
  /** A JVM optimizes a method after 10,000 calls, and needs seconds for that on a busy host. */
  private static final int PINGS_UNTIL_COMPILED = 15_000;

  private static final List<String> LONGEST_PROGRAMS = List.of("zstd", "node");

  /** What can be measured. */
  private enum Topic {
    /** The evaluation of the paper. */
    PAPER,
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
    /** A request with one backup and with two. */
    BACKUPS,
    /** The return of a host whose copy of a large volume has missed a few writes. */
    JOIN,

    /** A complete Linux; needs a guest built by {@code vmft image linux}. */
    LINUX,
    /** The network disk of the same guest. */
    DISK,
    /** A volume of the same guest. */
    VOLUME,
    /** A TCP connection of the same guest. */
    STREAM,
    /** Real programs, compared with the same packages on the host. */
    PROGRAMS,
    /** Real services under their own clients, compared in the same way. */
    SERVICES,
    /** Recordings of those services, of web applications, and of a boot of Debian. */
    REPLAY,
    /** Redis with and without a store; needs a guest built by {@code vmft image}. */
    DURABLE,
    /** Idle hosts and machines, starts and commands; needs the guest of LINUX. */
    COST,
    /** The disk server next to nbdkit; needs fio and nbdkit. */
    NBD;

    /** Topics that need only the guests that come with vmft. */
    static final Set<Topic> COMMON = EnumSet.of(SPIN, MEMORY, IDLE, LATENCY);

    /** Topics that run QEMU as often as an option says. */
    static final Set<Topic> WITH_QEMU = EnumSet.of(PROGRAMS, SERVICES, VOLUME);

    static final Set<Topic> WITH_ONE_ARCHITECTURE =
        EnumSet.of(PAPER, TAKEOVER, VOLUME, DURABLE, COST);

    /** What {@code --only} can choose. */
    List<String> parts() {
      return switch (this) {
        case TAKEOVER -> TakeoverBenchmark.PARTS;
        case PROGRAMS -> ProgramsBenchmark.ALL;
        case SERVICES -> Service.READY_MADE;
        case REPLAY -> TraceCache.NAMES;
        case VOLUME -> VolumeBenchmark.PARTS;
        case COST -> CostBenchmark.PARTS;
        default -> List.of();
      };
    }
  }

  @Parameters(
      arity = "0..*",
      paramLabel = "TOPIC",
      description = {
        "PAPER: the paper's evaluation, beside its figures",
        "SPIN, MEMORY: speed of a computing guest",
        "IDLE: traffic on the logging channel",
        "LATENCY: delay that the output rule adds",
        "TAKEOVER: time to the next answer and to a new backup",
        "BACKUPS: CPU time and delay with one backup and with two",
        "JOIN: a host returns to a volume of 1 and of 10 GiB",
        "CORNERS: rounding modes, and stores beside code",
        "PROGRAMS: real programs, compared with native code",
        "SERVICES: Redis, PostgreSQL and nginx, likewise",
        "REPLAY: CPU time to replay them, web applications, a boot",
        "LINUX: a complete Linux, compared with QEMU",
        "DISK: a network disk, alone and protected",
        "VOLUME: a volume, likewise, compared with QEMU",
        "STREAM: a TCP connection, alone and protected",
        "DURABLE: Redis with --durable, and with its own sync",
        "COST: idle hosts and machines, starts and commands",
        "NBD: the disk server, compared with nbdkit",
        "(default: SPIN, MEMORY, IDLE and LATENCY)"
      })
  private List<Topic> topics = List.of();

  @Option(
      names = "--quick",
      description =
          "Use short guests, fewer samples and no warm-up; leave out zstd and Node.js, unless --only"
              + " names them.")
  private boolean quick;

  @Option(
      names = "--repetitions",
      paramLabel = "N",
      defaultValue = "3",
      description =
          "Number of runs; the median counts (default ${DEFAULT-VALUE}; for PAPER alone, 1).")
  private int repetitions;

  @Option(
      names = "--guest",
      paramLabel = "NAME",
      defaultValue = "linux",
      description =
          "Guest for PAPER, LINUX, DISK, VOLUME, STREAM, COST and the boot in PROGRAMS, built by 'vmft image'"
              + " (default ${DEFAULT-VALUE}).")
  private String guest;

  @Option(
      names = "--only",
      paramLabel = "NAME",
      split = ",",
      description =
          "Measure only these PROGRAMS, or services of SERVICES and REPLAY, such as lua,boot or redis; of COST, hosts, folder, web, recovery or blackout;"
              + " of TAKEOVER, kill, freeze, kill-leader or freeze-leader; of VOLUME, alone or protected. SERVICES also takes protected or address, as in redis,protected.")
  private List<String> only = List.of();

  @Option(
      names = "--beside",
      paramLabel = "LAUNCHER",
      description =
          "In PROGRAMS, SERVICES, REPLAY, VOLUME, TAKEOVER, BACKUPS and COST, also measure the vmft that this file starts.")
  private Path beside;

  @Option(
      names = "--qemu-runs",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "In PROGRAMS, SERVICES and VOLUME, run QEMU in only N of the repetitions; 0 leaves it out"
              + " (default ${DEFAULT-VALUE}).")
  private int qemuRuns;

  @Option(
      names = "--arch",
      paramLabel = "riscv64|amd64",
      split = ",",
      description =
          "In PROGRAMS and SERVICES, measure machines of these architectures, such as riscv64,amd64 (default riscv64). TAKEOVER, VOLUME, DURABLE and COST take one, and so does PAPER (default amd64).")
  private List<Architecture> architectures = List.of(Architecture.RISCV64);

  @Option(names = "--json", description = "Print the results as JSON.")
  private boolean json;

  /** Whether only to check the options. The launcher asks for that before it builds guests. */
  @Option(names = "--check-options", hidden = true)
  private boolean checkOptions;

  private Path images;
  private GuestFolder linux;

  @Override
  public Integer call() throws InterruptedException {
    Ranges.require("--repetitions", repetitions, 1, Long.MAX_VALUE);
    if (topics.equals(List.of(Topic.PAPER)) && !isGiven("--repetitions")) {
      repetitions = 1; // each takes minutes
    }
    Set<Topic> chosen = topics.isEmpty() ? Topic.COMMON : EnumSet.copyOf(topics);
    checkComparison(chosen);
    checkArchitectures(chosen);
    if (checkOptions) {
      return ExitStatus.OK.code();
    }
    images = images();
    if (!Collections.disjoint(
        chosen, EnumSet.of(Topic.LINUX, Topic.DISK, Topic.VOLUME, Topic.STREAM))) {
      linux = smallGuest(architectures.get(0));
    }
    List<Section> sections = new ArrayList<>();
    try (Workbench bench = new Workbench(repetitions, quick, this::report)) {
      for (Topic topic : chosen) {
        List<String> notes = conditions();
        try {
          measure(topic, bench);
        } catch (ClusterException e) {
          bench.keepLogs();
          throw e;
        }
        List<Section> measured = bench.takeSections(notes);
        sections.addAll(measured);
        if (!json) {
          measured.forEach(section -> println(section.toText()));
        }
      }
    } catch (ClusterException | IOException e) {
      throw new VmftException(Failure.FAILED, e.getMessage(), e);
    }
    if (json) {
      println(Json.pretty(sections));
    }
    return ExitStatus.OK.code();
  }

  /** What makes the figures differ from those in the manual. Call it before the first run. */
  private List<String> conditions() throws IOException {
    double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
    List<String> notes = new ArrayList<>(List.of(text("load average at the start: %.1f", load)));
    if (quick) {
      notes.add("--quick: short runs, before the JVMs have warmed up");
    }
    if (Engine.DEFAULT.lacksWindows()) {
      notes.add(Program.named("Linux guests run slower on this host; see ./vmft doctor"));
    }
    if (beside != null && Lineup.lacksClassArchive(beside)) {
      notes.add("the other vmft has no cache of classes, so it starts slowly; build it in a clone");
    }
    return notes;
  }

  private void measure(Topic topic, Workbench bench) throws IOException, InterruptedException {
    report(topic.name());
    Architecture first = architectures.get(0);
    Lineup lineup =
        new Lineup(
            bench,
            Optional.ofNullable(beside),
            qemuRuns,
            // Only a comparison of architectures names them.
            Topic.WITH_ONE_ARCHITECTURE.contains(topic)
                ? List.of(Architecture.RISCV64)
                : List.copyOf(EnumSet.copyOf(architectures)));
    switch (topic) {
      case PAPER -> paper(bench).measure();
      case SPIN -> new SpeedBenchmark(bench, Guest.bare(images, "spin", quick)).measure();
      case MEMORY -> new SpeedBenchmark(bench, Guest.bare(images, "memory", quick)).measure();
      case CORNERS -> new SpeedBenchmark(bench, Guest.corners(images, quick)).measure();
      case LINUX -> SpeedBenchmark.linux(bench, linux).measure();
      case IDLE ->
          new IdleBenchmark(bench, images.resolve("idle.elf"))
              .measure(Duration.ofSeconds(quick ? 3 : 10));
      case LATENCY -> latency(bench, first, 2000).measure();
      case TAKEOVER -> new TakeoverBenchmark(lineup, kv(first), selected(topic)).measure();
      case BACKUPS -> new BackupsBenchmark(lineup, kv(first)).measure();
      case JOIN -> new JoinBenchmark(lineup, kv(first)).measure();
      case DISK -> new DiskBenchmark(bench, linux, quick ? 1 : 4).measure();
      case VOLUME ->
          new VolumeBenchmark(lineup, first, linux, quick ? 4 : 16).measure(selected(topic));
      case COST ->
          CostBenchmark.measure(
              lineup,
              selected(topic),
              Optional.of(first).filter(_ -> isGiven("--arch")),
              () -> smallGuestFolder(first));
      case NBD -> new NbdBenchmark(bench).measure();
      case STREAM -> new StreamBenchmark(bench, linux, quick ? 16 : 512).measure();
      case DURABLE -> {
        Path redis =
            LinuxBoot.guest(
                "linux --package redis-server --arch " + first,
                Guests.nameFor("linux-redis-server", first));
        latency(bench, first, 200).measureDurable();
        new DurableBenchmark(lineup, redis).measure();
      }
      case PROGRAMS -> {
        List<String> names = new ArrayList<>(selected(topic));
        if (quick && only.isEmpty()) {
          names.removeAll(LONGEST_PROGRAMS);
        }
        new ProgramsBenchmark(lineup, names)
            .measure(lineup.packages("linux-bench", "PROGRAMS"), bootingGuests());
      }
      case REPLAY -> replay(lineup);
      case SERVICES -> {
        for (String name : selected(topic)) {
          Service service = Service.named(name);
          new ServiceBenchmark(lineup, service, lineup.packages(service.guestName(), "SERVICES"))
              .measure(only);
        }
      }
    }
  }

  private PaperBenchmark paper(Workbench bench) throws IOException {
    Architecture chosen = isGiven("--arch") ? architectures.get(0) : Architecture.AMD64;
    String arguments = "PAPER --arch " + chosen;
    Function<String, Path> folder = name -> Guests.resolve(Guests.nameFor(name, chosen));
    return new PaperBenchmark(
        bench,
        NativePackages.of(folder.apply("linux-bench"), arguments).guest(),
        NativePackages.of(folder.apply(Service.POSTGRESQL.guestName()), arguments),
        smallGuest(chosen));
  }

  private GuestFolder smallGuest(Architecture architecture) {
    return GuestFolder.read(smallGuestFolder(architecture));
  }

  private Path smallGuestFolder(Architecture architecture) {
    return LinuxBoot.guest("linux --arch " + architecture, Guests.nameFor(guest, architecture));
  }

  private Map<Architecture, Guest> bootingGuests() {
    Map<Architecture, Guest> guests = new EnumMap<>(Architecture.class);
    for (Architecture each : architectures) {
      guests.put(each, Guest.linuxBoot(smallGuest(each)));
    }
    return guests;
  }

  private void replay(Lineup lineup) throws IOException, InterruptedException {
    Path cache = UserFolders.cache(System.getenv()).resolve("recordings");
    ReplayBenchmark replays = new ReplayBenchmark(lineup);
    List<Recording> measured = new ArrayList<>();
    for (String name : selected(Topic.REPLAY)) {
      Recording recording = new TraceCache(lineup, cache).get(name);
      replays.measure(recording);
      measured.add(recording);
    }
    replays.compare(measured);
  }

  private LatencyBenchmark latency(Workbench bench, Architecture architecture, int quickPings) {
    return new LatencyBenchmark(
        bench,
        kv(architecture),
        quick ? quickPings : PINGS_UNTIL_COMPILED,
        quick ? quickPings : 5000);
  }

  private Path kv(Architecture architecture) {
    return images.resolve(Guests.nameFor("kv", architecture) + ".elf");
  }

  private void checkComparison(Set<Topic> chosen) {
    Ranges.require("--qemu-runs", qemuRuns, 0, repetitions);
    if (Collections.disjoint(chosen, Topic.WITH_QEMU)) {
      if (isGiven("--qemu-runs")) {
        throw VmftException.badInput("--qemu-runs needs the topic PROGRAMS, SERVICES or VOLUME");
      }
      if (Collections.disjoint(chosen, EnumSet.of(Topic.REPLAY, Topic.COST, Topic.TAKEOVER))
          && ((beside != null && !chosen.contains(Topic.BACKUPS)) || isGiven("--only"))) {
        throw VmftException.badInput(
            "--only and --beside need the topic PROGRAMS, SERVICES, REPLAY, VOLUME, TAKEOVER or COST; --beside also works with BACKUPS");
      }
    }
    if (beside != null && !(Files.isRegularFile(beside) && Files.isExecutable(beside))) {
      throw VmftException.badInput(
          "--beside: expected the launcher of a vmft, such as ../old/vmft, found %s", beside);
    }
    if (isGiven("--only")) {
      checkSelection(chosen);
    }
  }

  private void checkArchitectures(Set<Topic> chosen) {
    for (Topic topic : chosen) {
      if (Topic.WITH_ONE_ARCHITECTURE.contains(topic)) {
        if (architectures.size() > 1) {
          throw VmftException.badInput(
              "--arch: %s takes one architecture; run it once for each", topic);
        }
      } else if (isGiven("--arch") && topic != Topic.PROGRAMS && topic != Topic.SERVICES) {
        throw VmftException.badInput(
            "--arch works only with the topics PAPER, TAKEOVER, VOLUME, DURABLE, COST, PROGRAMS and SERVICES");
      }
    }
    if (architectures.isEmpty()) {
      throw VmftException.badInput("--arch: expected riscv64, amd64 or both");
    }
  }

  private void checkSelection(Set<Topic> chosen) {
    List<String> ways = List.of(ServiceBenchmark.ONLY_PROTECTED, ServiceBenchmark.ONLY_ADDRESS);
    List<String> known = chosen.stream().flatMap(it -> it.parts().stream()).distinct().toList();
    for (String name : only.isEmpty() ? List.of("") : only) {
      if (!known.contains(name) && !(chosen.contains(Topic.SERVICES) && ways.contains(name))) {
        throw VmftException.badInput(
            "--only: expected some of %s, found '%s'", String.join(", ", known), name);
      }
    }
    for (Topic topic : chosen) {
      if (!topic.parts().isEmpty() && selected(topic).isEmpty()) {
        throw VmftException.badInput(
            "--only names none of the %s; add one of %s, or leave that topic out",
            topic, String.join(", ", topic.parts()));
      }
    }
    if (only.contains(ServiceBenchmark.ONLY_ADDRESS)) {
      Lab.require(Program.named("--fast ./vmft bench SERVICES --only ") + String.join(",", only));
    }
  }

  private List<String> selected(Topic topic) {
    List<String> named = topic.parts().stream().filter(only::contains).toList();
    // Release 1.0.0 runs all of TAKEOVER beside the parts of another topic.
    return only.isEmpty() || (topic == Topic.TAKEOVER && named.isEmpty()) ? topic.parts() : named;
  }

  private static Path images() {
    String folders = System.getenv().getOrDefault("VMFT_GUESTS", "");
    return Stream.of(folders.split(":"))
        .map(Path::of)
        .filter(folder -> Files.isRegularFile(folder.resolve("spin.elf")))
        .findFirst()
        .orElseThrow(() ->
            new VmftException(
                Failure.MISSING,
                Program.named(
                        "VMFT_GUESTS: expected the folder of vmft's own guests, found '%s'; start the benchmark with ./vmft bench")
                    .formatted(folders)));
  }

  private void report(String progress) {
    err().println("bench: " + progress);
  }
}
