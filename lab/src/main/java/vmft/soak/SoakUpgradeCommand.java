package vmft.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.cluster.DiskServer;
import vmft.demo.bank.PoweredHosts;
import vmft.demo.harness.Await;
import vmft.demo.hosts.LabHosts;
import vmft.demo.hosts.Programs;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Proof;
import vmft.fleet.Health;
import vmft.fleet.HostRecord;
import vmft.fleet.MachineRecord;
import vmft.picture.PictureData.Check;
import vmft.setup.GuestFolder;
import vmft.up.Checkup;

/** {@code vmft soak upgrade}: the section "Upgrade" of docs/OPERATING.md, under pgbench. */
@Command(
    name = "upgrade",
    description = {
      "Upgrade three hosts one by one, from a release without 'up --detach', under PostgreSQL and"
          + " pgbench. The machine must get a description and keep every committed transaction.",
      ""
    },
    footer = {
      "",
      "Run it as root, in a lab:",
      "  tools/lab up --fast ./vmft soak upgrade de3c8ab0",
      "",
      "Exit codes: 0 proved; 1 not proved; 2 wrong usage; 3 no such guest."
    },
    mixinStandardHelpOptions = true)
public final class SoakUpgradeCommand extends Demo {
  private static final List<String> REPLICAS = List.of("a", "b");
  private static final String THIRD = "c";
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

  private Path guest;
  private LabHosts hosts;
  private UnaryOperator<List<String>> old;
  private final Map<String, Process> services = new HashMap<>();
  private final Map<String, Process> ups = new HashMap<>();
  private final Proof proof = new Proof();

  /** The outcome, also printed by {@code --json}. */
  private record Results(boolean verdict, double pauseMillis, List<Check> checks)
      implements Result {}

  @Override
  protected void checkOptions() {
    LabHosts.requireLab("soak upgrade " + commit);
    guest = Database.requireGuest();
    old = PoweredHosts.release(commit);
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    screen().line("Files go to " + folder());
    screen().line(Programs.output(new ProcessBuilder(old.apply(List.of("--version")))));
    try (LabHosts lab = new LabHosts(folder(), separate)) {
      hosts = lab;
      startOldRelease();
      String address = separate ? LabHosts.GUEST_ADDRESS : THIRD;
      Path console = folder().resolve("up-a.log");
      Database database =
          new Database(
              hosts,
              folder(),
              () -> Optional.of(new String(Files.readAllBytes(console), UTF_8)),
              address);
      awaitPair("the old release protects the machine");
      double pause =
          separate ? upgradeSeparate(database, address) : upgradeShared(database, address);
      Checkup machine = awaitPair("all hosts have this release");
      proof.check(
          machine.machine().described().isPresent(),
          "the machine has a description",
          machine.sentence());
      database.audit(address).forEach(proof::add);
      screen().heading("Proof");
      proof.checks().forEach(screen()::check);
      printVerdict(
          proof.passed(),
          String.format(
              Locale.ROOT, "upgraded from %s; longest pause %.1f s.", commit, pause / 1e3));
      return new Results(proof.passed(), pause, proof.checks());
    }
  }

  // ---- the old set-up --------------------------------------------------------------------------

  private void startOldRelease() throws IOException, InterruptedException {
    for (String host : LabHosts.NAMES) {
      if (hasDisk(host)) {
        var unused = DiskServer.createImage(hosts.home(host).resolve("disk.img"), DISK_MIB);
      }
      services.put(host, hosts.start(host, old, service(host)));
    }
    var unused = hosts.await("the old hosts did not start", () -> Optional.of(hosts.fleet()));
    String append = GuestFolder.read(guest).append() + " vmft.volume=/data";
    List<String> first =
        separate
            ? List.of(
                "--append",
                append + " vmft.address=" + LabHosts.GUEST_ADDRESS + "/24",
                "--bridge",
                LabHosts.BRIDGE)
            : List.of("--append", append, "--publish", Database.PUBLISH, "--disk", disk(THIRD));
    startUp("a", old, first);
    unused =
        hosts.await(
            "the machine did not start",
            () -> Optional.of(hosts.fleet()).filter(it -> !it.names().isEmpty()));
    startUp("b", old, List.of());
  }

  private boolean hasDisk(String host) {
    return separate == REPLICAS.contains(host);
  }

  private List<String> service(String host) {
    List<String> service = new ArrayList<>(List.of("host"));
    if (hasDisk(host)) {
      service.add("--disk=data=" + hosts.home(host).resolve("disk.img"));
    }
    if (!separate && host.equals(THIRD)) {
      service.add("--switch");
    }
    return service;
  }

  private static String disk(String host) {
    return "nbds://" + host + ":10809/data";
  }

  private void startUp(String host, UnaryOperator<List<String>> release, List<String> options)
      throws IOException {
    List<String> up =
        new ArrayList<>(
            List.of(
                "up", release.equals(old) ? guest.toAbsolutePath().toString() : Database.GUEST));
    up.addAll(options);
    if (separate) {
      up.addAll(
          List.of(
              "--disk", disk(host) + ",mode=separate", "--console-listen", host + CONSOLE_PORT));
    }
    ups.put(host, hosts.start(host, release, up));
  }

  // ---- the upgrade -----------------------------------------------------------------------------

  /**
   * The machine moves with its connections. Only those through the third host's switch break, when
   * that host restarts.
   *
   * @return the longest pause before that, in milliseconds
   */
  private double upgradeShared(Database database, String address)
      throws IOException, InterruptedException {
    Pgbench clients = database.load(address, CLIENTS);
    clients.awaitCommits();
    end(ups.get("b")); // the backup first
    var unusedStatus =
        hosts.awaitStatus(
            it -> it.holder().filter(live -> live.status().state().isUnprotected()).isPresent());
    for (String host : List.of("b", "a")) {
      restartService(host);
      if (host.equals("a")) {
        end(ups.get(host));
      }
      startUp(host, LabHosts.THIS_RELEASE, List.of());
      unusedStatus = hosts.awaitStatus(it -> it.machine().holder().host().equals("b"));
      printProgress(host + " has this release");
    }
    var unused = awaitPair("both replicas have this release");
    screen().line(detach());
    for (String host : REPLICAS) {
      end(ups.get(host));
      unused = awaitPair("the up on " + host + " has ended");
    }
    clients.awaitCommits();
    clients.stop();
    proof.check(
        clients.broken().isEmpty(),
        "no connection broke while the replicas were upgraded",
        clients.broken().orElse(clients.transactions().size() + " transactions"));
    Pgbench cutOff = database.load(address, CLIENTS);
    cutOff.awaitCommits();
    restartService(THIRD);
    database.awaitAnswer(address);
    cutOff.stop();
    return clients.delays(0, Long.MAX_VALUE).pauseMillis();
  }

  /** A machine with a switch and a disk on one host runs, and is NOT PROTECTED. */
  private String detach() throws InterruptedException {
    try {
      return hosts.type("b", List.of("up", Database.GUEST, "--detach"));
    } catch (IOException e) {
      return e.getMessage();
    }
  }

  /**
   * The old release cannot hand such a machine over, so its guest powers off and boots again.
   *
   * @return the time without a server, in milliseconds
   */
  private double upgradeSeparate(Database database, String address)
      throws IOException, InterruptedException {
    Pgbench clients = database.load(address, CLIENTS);
    clients.awaitCommits();
    restartService(THIRD);
    var unused = awaitPair(THIRD + " has this release");
    String last = record().holder().host();
    Process console = hosts.start(last, old, List.of("console", last + CONSOLE_PORT));
    long began = System.nanoTime();
    try (OutputStream keys = console.getOutputStream()) {
      keys.write("\npoweroff\n".getBytes(UTF_8));
    }
    for (Process up : ups.values()) {
      awaitEnd(up);
    }
    for (String host : REPLICAS) {
      restartService(host);
    }
    startUp(last, LabHosts.THIS_RELEASE, List.of("--new", "--discard-disk", "none"));
    database.awaitAnswer(address);
    double outage = (System.nanoTime() - began) / 1e6;
    clients.stop();
    startUp(last.equals("a") ? "b" : "a", LabHosts.THIS_RELEASE, List.of());
    return outage;
  }

  private void restartService(String host) throws IOException, InterruptedException {
    end(services.get(host));
    services.put(host, hosts.start(host, LabHosts.THIS_RELEASE, service(host)));
    var unused =
        hosts.await(
            host + " did not return", () -> hosts.fleet().host(host).filter(HostRecord::votes));
  }

  private static void end(Process process) throws InterruptedException {
    process.destroy();
    awaitEnd(process);
  }

  private static void awaitEnd(Process process) throws InterruptedException {
    Await.until(
        () -> !process.isAlive(),
        LabHosts.PATIENCE,
        () -> "process " + process.pid() + " did not end");
  }

  private MachineRecord record() throws IOException {
    return hosts.fleet().machine(Database.GUEST);
  }

  /** Waits until the machine has a backup, and any host but the third one may fail. */
  private Checkup awaitPair(String step) throws InterruptedException {
    Checkup machine =
        hosts.awaitStatus(
            it -> it.health().gaps().stream().allMatch(gap -> OF_THE_SET_UP.contains(gap.kind())));
    printProgress(step + "; it runs on " + machine.machine().holder().host());
    return machine;
  }
}
