package vmft.soak;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.DiskServer;
import vmft.cluster.HostGroup;
import vmft.demo.linux.LinuxBoot;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Preset;
import vmft.demo.scenario.Proof;
import vmft.setup.GuestFolder;

/** {@code vmft soak power}: all hosts fail at once, again and again. */
@Command(
    name = "power",
    description = {
      "Kill all hosts of a machine at once, many times. Each time they start again by themselves,"
          + " the machine continues from its disk, and everything that clients were told must still"
          + " be true.",
      ""
    },
    footer = {
      "",
      "Two hosts run 'vmft up', and a third one the machine's network and disk. Stops at the first"
          + " error."
    })
public final class SoakPowerCommand extends Preset {
  private static final int MAX_WORK_MILLIS = 4000;

  private static final int CONNECTIONS = 20;

  @Option(
      names = "--times",
      paramLabel = "N",
      defaultValue = "50",
      description = "Number of power cuts, 1 to 100000 (default ${DEFAULT-VALUE}).")
  private int times;

  @Option(
      names = "--postgres",
      description = "Run PostgreSQL under pgbench instead of the small guest 'bank'.")
  private boolean database;

  @Option(
      names = "--upgrade",
      description =
          "Before each power cut, upgrade both hosts while clients work, to a later release that gives guests other results.")
  private boolean upgrades;

  @Option(
      names = "--fill",
      paramLabel = "MIB",
      description = "With --postgres: keep so much random data in the guest's memory, up to 1792.")
  private int fillMiB;

  private final HostAndPort published = Cluster.freePort();
  private final HostAndPort network = Cluster.freePort();
  private Path guest;
  private ForegroundMachine machine;
  private GuestService.Measured service;
  private int cuts;

  /** The longest time without an answer after the power came back, in seconds. */
  private double slowest;

  @Override
  protected void checkOptions() {
    Ranges.require("--times", times, 1, 100_000);
    Ranges.require("--fill", fillMiB, 0, database ? 1792 : 0);
    guest = database ? Database.requireGuest().toAbsolutePath() : Path.of("bank");
  }

  @Override
  protected HostGroup.Site site() {
    return HostGroup.Site.LOOPBACK;
  }

  @Override
  protected Faults faults() {
    return Faults.times(times, this::cutPower);
  }

  @Override
  protected String claim(Proof proof) {
    figures.putAll(Map.of("powerCuts", cuts, "slowestRestart", slowest));
    return "the machine came back by itself after every power cut, with all that it had kept.";
  }

  @Override
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    machine = new ForegroundMachine(hosts, guest);
    Path disk = DiskServer.createImage(hosts.folder().resolve("disk.img"), database ? 256 : 16);
    HostAndPort server = Cluster.freePort();
    hosts.configure(
        ForegroundMachine.THIRD, List.of("--disk=data=" + disk, "--disk-port=" + server.port()));
    boot();
    List<String> options =
        new ArrayList<>(List.of("--disk=nbd://" + server + "/data", "--switch=" + network));
    if (database) { // a file in memory may take half of it
      options.add("--memory=" + (GuestFolder.read(guest).memoryMiB() + 2 * fillMiB));
      options.add(LinuxBoot.append(guest, "vmft.volume=/data"));
    }
    machine.create(options);
    service =
        database
            ? new Database(folder, machine::console, () -> published, CONNECTIONS)
            : new Bank(() -> published);
    return service;
  }

  private void boot() throws IOException, InterruptedException {
    hosts.bootAll();
    String publish = published + ":" + (database ? Database.PORT : Bank.PORT + "/udp");
    hosts.start(
        ForegroundMachine.THIRD, List.of("switch", "--listen=" + network, "--publish=" + publish));
  }

  private String cutPower(int round) throws IOException, InterruptedException {
    if (service instanceof Database server && fillMiB > 0) {
      server.runInGuest("head -c %d /dev/urandom >/dev/shm/fill".formatted(fillMiB << 20));
    }
    if (upgrades) {
      upgrade(HostGroup.laterRelease(round));
    }
    TimeUnit.MILLISECONDS.sleep(100 + random.nextInt(MAX_WORK_MILLIS));
    long live = machine.count(it -> it.state().isLive());
    if (live != 1) {
      throw new ClusterException("expected one live replica, found " + live);
    }
    hosts.cutPower();
    cuts = round;
    service.onPowerCut();
    long start = System.nanoTime();
    boot();
    for (String host : ForegroundMachine.REPLICAS) {
      machine.up(host, List.of());
    }
    service.awaitAnswer();
    slowest = Math.max(slowest, secondsSince(start));
    return text("answers after %.1f s", secondsSince(start));
  }

  /** Has clients of its own, so that their delays are those of this step. */
  private void upgrade(UnaryOperator<List<String>> release)
      throws IOException, InterruptedException {
    service.finishWork();
    service.work();
    machine.upgrade(release);
    AnswerTimes.Delays delays = service.finishWork();
    screen.progress(
        "     runs on a later release; longest pause %.0f ms, no client waited longer than %.0f ms",
        delays.pauseMillis(), delays.waitMillis());
    service.work();
  }
}
