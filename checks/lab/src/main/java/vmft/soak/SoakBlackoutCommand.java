package vmft.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.cli.Ranges;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.core.VmftException;
import vmft.demo.linux.LinuxBoot;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Preset;
import vmft.demo.scenario.Proof;
import vmft.setup.GuestFolder;

/** {@code vmft soak blackout}: two durable machines whose hosts all lose power, again and again. */
@Command(
    name = "blackout",
    description = {
      "Cut the power of all hosts of two durable machines at random moments. One runs Redis, in"
          + " memory, and PostgreSQL, on a volume; the other runs the guest kv. They must keep every"
          + " confirmed write, and every client must continue on its connection.",
      ""
    },
    footer = {
      "",
      "A power cut loses and tears what was not synced. Run it as root; it starts a lab."
    })
public final class SoakBlackoutCommand extends Preset {
  private static final String GUEST = "linux-blackout";
  private static final String BUILD =
      "linux --name " + GUEST + " --package postgresql --package redis-server";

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

  @Option(
      names = "--launcher",
      paramLabel = "FILE",
      description = "Let the hosts run the vmft that this file starts, to compare two releases.")
  private Path launcher;

  private Path guest;
  private PowerCuts cuts;

  @Override
  protected void checkOptions() {
    Ranges.require("--times", times, 1, 100_000);
    Ranges.require("--fill", fillMiB, 0, 3000);
    Ranges.require("--stretch", stretch, 1, 100);
    if (launcher != null && !(Files.isRegularFile(launcher) && Files.isExecutable(launcher))) {
      throw VmftException.badInput(
          "--launcher: expected a file such as ../old/vmft, found %s", launcher);
    }
    guest = LinuxBoot.guest(BUILD, GUEST);
  }

  @Override
  protected HostGroup.Site site() {
    return HostGroup.Site.LAB_WITH_BRIDGES;
  }

  @Override
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    List<String> environment = environment();
    UnaryOperator<List<String>> release =
        launcher == null ? HostGroup.withJava() : HostGroup.withLauncher(launcher);
    hosts.use(arguments -> Programs.concat(environment, release.apply(arguments)));
    hosts.startAll(hostOptions.stream().map(it -> "--" + it).toArray(String[]::new));
    String memory = "--memory=" + (GuestFolder.read(guest).memoryMiB() + fillMiB + fillMiB / 8);
    List<String> up = Database.machine(guest, "--durable", "--volume=/data:512M", memory);
    screen.line(hosts.up("a", Programs.concat(up, Lab.ON_BRIDGE)));
    WaitingClients clients = keep(new WaitingClients(hosts, fillMiB));
    cuts = new PowerCuts(clients, new Moments(hosts, true, stretch, random), screen);
    if (withoutSync) {
      cuts.logs().hideLosses();
    }
    return clients;
  }

  @Override
  protected Faults faults() {
    return inTurn ? cuts.inTurn(times) : cuts.atRandom(times);
  }

  @Override
  protected String claim(Proof proof) throws IOException, InterruptedException {
    return cuts.claim(proof, figures);
  }

  /** The words that precede each command of a host. */
  private List<String> environment() throws IOException, InterruptedException {
    List<String> variables = new ArrayList<>(List.of("env"));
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
    Path source = folder.resolve("skip-sync.c");
    Files.writeString(source, Programs.source(getClass(), "skip-sync.c"));
    Path library = folder.resolve("skip-sync.so").toAbsolutePath();
    Programs.run("cc", "-shared", "-fPIC", "-o", library.toString(), source.toString());
    return library;
  }
}
