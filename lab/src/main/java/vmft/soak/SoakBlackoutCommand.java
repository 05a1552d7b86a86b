package vmft.soak;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.cli.Ranges;
import vmft.demo.hosts.LabHosts;
import vmft.demo.hosts.Programs;
import vmft.demo.hosts.TornLogs;
import vmft.demo.linux.LinuxBoot;
import vmft.demo.scenario.Demo;
import vmft.picture.PictureData.Check;

/** {@code vmft soak blackout}: a durable machine whose hosts all lose power, again and again. */
@Command(
    name = "blackout",
    description = {
      "Cut the power of all hosts of a durable machine at random moments. Redis, in memory, and"
          + " PostgreSQL, on a volume, must keep every confirmed write, and every client must"
          + " continue on its connection.",
      ""
    },
    footer = {
      "",
      "A power cut loses and tears what was not synced. Run it as root, in a lab:",
      "  ./vmft image " + SoakBlackoutCommand.BUILD,
      "  tools/lab up --fast ./vmft soak blackout",
      "",
      "Exit codes: 0 proved; 1 not proved; 2 wrong usage; 3 no such guest."
    },
    mixinStandardHelpOptions = true)
public final class SoakBlackoutCommand extends Demo {
  private static final String GUEST = "linux-blackout";
  static final String BUILD =
      "linux --name " + GUEST + " --package postgresql --package redis-server";
  private static final String ADDRESS = LabHosts.GUEST_ADDRESS;
  private static final int MEMORY_MIB = 640;

  @Option(
      names = "--times",
      paramLabel = "N",
      defaultValue = "100",
      description = "Number of power cuts (default ${DEFAULT-VALUE}).")
  private int times;

  @Option(
      names = "--fill",
      paramLabel = "MIB",
      description = "Let Redis keep so much random data, up to 3000.")
  private int fillMiB;

  @Option(
      names = "--stretch",
      paramLabel = "N",
      defaultValue = "1",
      description = "Take checkpoints N times less often, so that the log is N times as long.")
  private int stretch;

  @Option(
      names = "--in-turn",
      description =
          "Time recoveries as if each host had its own cores: the spare returns first, then the"
              + " primary's host, and the third one after the first answer.")
  private boolean inTurn;

  @Option(
      names = "--without-sync",
      description = "Let answers leave without a sync. The proof must then fail.")
  private boolean withoutSync;

  @Option(
      names = "--host-option",
      paramLabel = "OPTION",
      description =
          "Pass an option on to 'vmft host', without its dashes, such as silence-limit=3000.")
  private List<String> hostOptions = List.of();

  private Path guest;

  /**
   * The outcome, also printed by {@code --json}.
   *
   * @param tornLogs files that have lost something that was written
   */
  private record Results(boolean verdict, PowerCuts.Totals powerCuts, int tornLogs)
      implements Result {}

  @Override
  protected void checkOptions() {
    Ranges.require("--times", times, 1, 100_000);
    Ranges.require("--fill", fillMiB, 0, 3000);
    Ranges.require("--stretch", stretch, 1, 100);
    LabHosts.requireLab("soak blackout");
    guest = LinuxBoot.guest(BUILD, GUEST);
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    screen().line("Seed %d; files go to %s".formatted(seed(), folder()));
    List<String> service =
        Stream.concat(Stream.of("host"), hostOptions.stream().map(it -> "--" + it)).toList();
    TornLogs logs = new TornLogs(seed());
    try (LabHosts hosts = new LabHosts(folder(), true)) {
      hosts.tear(logs);
      hosts.setEnvironment(environment());
      hosts.startAll(service);
      screen().line(hosts.type("a", up()));
      Database database =
          new Database(
              hosts,
              folder(),
              () -> Optional.of(hosts.type("b", List.of("logs", Database.NAME))),
              ADDRESS);
      try (WaitingClients clients = new WaitingClients(database, ADDRESS, fillMiB)) {
        PowerCuts power = new PowerCuts(hosts, clients, service, List.of(ADDRESS), seed());
        PowerCuts.Totals cuts =
            inTurn
                ? power.runInTurn(times, Database.NAME, stretch, screen())
                : power.run(times, new AimedMoments(hosts, Database.NAME, stretch), screen());
        boolean proved = cuts.lastAudit().stream().allMatch(Check::passed);
        screen().heading("The power has failed");
        cuts.moments().forEach((name, count) -> screen().line("%4d  %s".formatted(count, name)));
        screen().heading("Proof");
        cuts.lastAudit().forEach(screen()::check);
        printVerdict(proved, summary(cuts, logs.torn()));
        return new Results(proved, cuts, logs.torn());
      }
    }
  }

  private List<String> environment() throws IOException, InterruptedException {
    List<String> variables = new ArrayList<>();
    if (withoutSync) {
      variables.add("LD_PRELOAD=" + compileSkipSync());
    }
    if (stretch > 1) {
      variables.add("JAVA_TOOL_OPTIONS=-Dvmft.checkpointStretch=" + stretch);
    }
    return variables;
  }

  /** Returns a library that turns the syncs of stores' logs off. */
  private Path compileSkipSync() throws IOException, InterruptedException {
    Path source = folder().resolve("skip-sync.c");
    try (InputStream text = SoakBlackoutCommand.class.getResourceAsStream("skip-sync.c")) {
      Files.copy(text, source);
    }
    Path library = folder().resolve("skip-sync.so").toAbsolutePath();
    var unused =
        Programs.output(
            new ProcessBuilder(
                "cc", "-shared", "-fPIC", "-o", library.toString(), source.toString()));
    return library;
  }

  private List<String> up() {
    List<String> up = new ArrayList<>(List.of("up", guest.toString(), "--name", Database.NAME));
    up.addAll(List.of("--durable", "--detach", "--volume", "/data:512M"));
    up.addAll(List.of("--memory", Integer.toString(MEMORY_MIB + fillMiB + fillMiB / 8)));
    up.addAll(List.of("--bridge", LabHosts.BRIDGE, "--address", ADDRESS + "/24"));
    return up;
  }

  private static String summary(PowerCuts.Totals cuts, int torn) {
    List<Double> seconds = cuts.secondsToAnswer().stream().sorted().toList();
    return String.format(
        Locale.ROOT,
        "%d power cuts tore %d log files; the machine answered after %.1f to %.1f s, median %.1f s.",
        cuts.cuts(),
        torn,
        seconds.get(0),
        seconds.get(seconds.size() - 1),
        seconds.get(seconds.size() / 2));
  }
}
