package vmft.soak;

import static java.nio.charset.StandardCharsets.UTF_8;
import static vmft.soak.ForegroundMachine.REPLICAS;
import static vmft.soak.ForegroundMachine.THIRD;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.channel.HostAndPort;
import vmft.cluster.DiskServer;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.cluster.Programs;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.demo.linux.LinuxBoot;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Proof;
import vmft.host.commands.Checkup;
import vmft.host.decisions.Health;
import vmft.picture.PictureData.Check;

/** {@code vmft soak upgrade}: the steps of docs/reference/UPGRADE.md, under pgbench. */
@Command(
    name = "upgrade",
    description = {
      "Upgrade three hosts one by one, under PostgreSQL and pgbench. The machine must be protected"
          + " afterwards, and keep every committed transaction.",
      ""
    },
    footer = {
      "",
      "Run it as root, in a lab:",
      "  tools/lab up --fast ${vmft} soak upgrade 8ae2b1e2 --detach",
      "  tools/lab up --fast ${vmft} soak upgrade 5d9c6994"
    })
public final class SoakUpgradeCommand extends Demo {
  private static final int DISK_MIB = 256;
  private static final int CLIENTS = 4;
  private static final String CONSOLE_PORT = ":7600";

  /** What the old set-up lacks in any release: one host has its switch and its disk. */
  private static final Set<Health.Kind> OF_THE_SET_UP =
      Set.of(Health.Kind.SPARE_NETWORK, Health.Kind.SPARE_DISK);

  @Parameters(paramLabel = "COMMIT", description = "The old release, from this clone's history.")
  private String commit;

  @Option(
      names = "--separate-disks",
      description =
          "Give the machine a bridge and a disk on each of its hosts, instead of a switch and a shared disk on the third one.")
  private boolean separate;

  @Option(
      names = "--detach",
      description =
          "Start the machine with 'up --detach', a volume and a bridge, and drain each host. No connection may break.")
  private boolean detach;

  @Option(names = "--durable", description = "With --detach: make the machine durable.")
  private boolean durable;

  private Path guest;
  private HostGroup hosts;
  private ForegroundMachine machine;
  private Database database;

  /** The outcome, also printed by {@code --json}. */
  private record Results(boolean verdict, double pauseMillis, List<Check> checks)
      implements Result {}

  @Override
  protected void checkOptions() {
    if (detach && separate) {
      throw VmftException.badInput(
          "--detach and --separate-disks are different set-ups; choose one");
    }
    if (durable && !detach) {
      throw VmftException.badInput("--durable needs --detach");
    }
    Lab.require(Program.named("--fast ./vmft soak upgrade ") + commit);
    guest = Database.requireGuest().toAbsolutePath();
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    try (HostGroup lab =
        new HostGroup(
            folder,
            separate || detach ? HostGroup.Site.LAB_WITH_BRIDGES : HostGroup.Site.LAB_WITH_DISKS)) {
      hosts = lab;
      UnaryOperator<List<String>> old = ForegroundMachine.release(commit);
      screen.line(Programs.output(new ProcessBuilder(old.apply(List.of("--version")))));
      hosts.use(old);
      double pause = detach ? upgradeDetached() : upgradeForeground();
      Checkup status = awaitPair("all hosts have this release");
      Proof proof = new Proof();
      database.audit(proof);
      proof.check(
          status.machine().described().isPresent(),
          "the machine has a description",
          status.sentence());
      String claim = text("upgraded from %s; longest pause %.1f s.", commit, pause / 1e3);
      return new Results(screen.conclude(proof, claim), pause, proof.checks());
    }
  }

  /**
   * Ends with a power cut of all hosts, so that the audit reads what the upgrade has left on disk.
   *
   * @return the longest pause before that, in milliseconds
   */
  private double upgradeDetached() throws IOException, InterruptedException {
    List<String> up = Programs.concat(Database.machine(guest, Database.VOLUME), Lab.ON_BRIDGE);
    screen.line(hosts.startAll().up("a", durable ? Programs.concat(up, "--durable") : up));
    database = Database.on(hosts, () -> new HostAndPort(Lab.GUEST_ADDRESS, Database.PORT));
    database.work();
    hosts.use(HostGroup.withJava());
    for (String host : HostGroup.NAMES) {
      screen.line(hosts.type(host, "host", "drain"));
      hosts.restartService(host);
      screen.progress("%s has this release; %s", host, hosts.awaitProtection().sentence());
    }
    double pause = database.finishWork().pauseMillis();
    database.work();
    hosts.cutPower();
    hosts.bootAll();
    database.awaitAnswer();
    screen.progress("the machine is back after a power cut of all hosts");
    return pause;
  }

  private double upgradeForeground() throws IOException, InterruptedException {
    startInForeground();
    HostAndPort address = new HostAndPort(separate ? Lab.GUEST_ADDRESS : THIRD, Database.PORT);
    database = new Database(folder, machine::console, () -> address, CLIENTS);
    awaitPair("the old release protects the machine");
    database.work();
    return separate ? upgradeSeparate() : upgradeShared();
  }

  private void startInForeground() throws IOException, InterruptedException {
    for (String host : separate ? REPLICAS : List.of(THIRD)) {
      String disk =
          "--disk=data=" + DiskServer.createImage(hosts.home(host).resolve("disk.img"), DISK_MIB);
      hosts.configure(host, separate ? List.of(disk) : List.of(disk, "--switch"));
    }
    for (String host : HostGroup.NAMES) {
      hosts.startService(host);
    }
    machine =
        new ForegroundMachine(
            hosts,
            guest,
            host ->
                separate
                    ? List.of(
                        disk(host) + ",mode=separate", "--console-listen=" + host + CONSOLE_PORT)
                    : List.of());
    String append = LinuxBoot.append(guest, "vmft.volume=/data");
    machine.create(
        separate
            ? List.of(
                append + " vmft.address=" + Lab.GUEST_ADDRESS + "/24", "--bridge=" + Lab.BRIDGE)
            : List.of(append, Database.PUBLISH, disk(THIRD)));
  }

  private static String disk(String host) {
    return "--disk=nbds://" + host + ":10809/data";
  }

  /**
   * The machine moves with its connections. Only those through the third host's switch break, when
   * that host restarts.
   *
   * @return the longest pause before that, in milliseconds
   */
  private double upgradeShared() throws IOException, InterruptedException {
    machine.upgrade(HostGroup.withJava());
    awaitPair("both replicas have this release");
    try {
      screen.line(hosts.up("b", List.of(Database.GUEST)));
    } catch (IOException e) {
      screen.line(e.getMessage()); // with switch and disk on one host, it runs NOT PROTECTED
    }
    for (String host : REPLICAS) {
      machine.replica(host).terminate();
      machine.awaitEnd(machine.replica(host));
      awaitPair("the up on " + host + " has ended");
    }
    double pause = database.finishWork().pauseMillis();
    database.work();
    hosts.restartService(THIRD);
    database.awaitAnswer();
    return pause;
  }

  /**
   * The old release cannot hand such a machine over, so its guest powers off and boots again.
   *
   * @return the time without a server, in milliseconds
   */
  private double upgradeSeparate() throws IOException, InterruptedException {
    ProcessBuilder console = hosts.command("a", List.of("console", "a" + CONSOLE_PORT));
    hosts.use(HostGroup.withJava());
    hosts.restartService(THIRD);
    awaitPair(THIRD + " has this release");
    long began = System.nanoTime();
    try (OutputStream keys =
        console.redirectOutput(ProcessBuilder.Redirect.DISCARD).start().getOutputStream()) {
      keys.write("\npoweroff\n".getBytes(UTF_8));
    }
    for (String host : REPLICAS) {
      machine.awaitEnd(machine.replica(host));
    }
    for (String host : REPLICAS) {
      hosts.restartService(host);
    }
    machine.up("a", List.of("--new", "--discard-disk", "none"));
    database.awaitAnswer();
    machine.up("b", List.of());
    return secondsSince(began) * 1e3;
  }

  /** Waits until the machine has a backup, and any host but the third one may fail. */
  private Checkup awaitPair(String step) throws InterruptedException {
    Checkup status =
        hosts.awaitStatus(
            it -> it.health().gaps().stream().allMatch(gap -> OF_THE_SET_UP.contains(gap.kind())));
    screen.progress("%s; it runs on %s", step, status.machine().holder().host());
    return status;
  }
}
