package vmft.soak;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.DiskServer;
import vmft.demo.bank.PoweredHosts;
import vmft.demo.harness.Await;
import vmft.demo.linux.DemoDebianCommand;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.Demo;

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
          + " error.",
      "",
      "Exit codes: 0 nothing was lost; 1 something was; 2 wrong usage; 3 no Debian guest."
    },
    mixinStandardHelpOptions = true)
public final class SoakPowerCommand extends Demo {
  private static final int MAX_WORK_MILLIS = 4000;

  /**
   * A guest that has just booted is slow, and a power cut before its first commit proves nothing.
   */
  private static final int MIN_ANSWERS = 50;

  private static final Duration WORK_TIMEOUT = Duration.ofMinutes(3);

  @Option(
      names = "--times",
      paramLabel = "N",
      defaultValue = "50",
      description = "Number of power cuts, 1 to 100000 (default ${DEFAULT-VALUE}).")
  private int times;

  @Option(
      names = "--postgres",
      description =
          "Run PostgreSQL on Debian, which needs a minute for each start, instead of the small"
              + " guest 'bank'.")
  private boolean database;

  @Option(
      names = "--upgrade",
      paramLabel = "COMMIT",
      arity = "0..1",
      fallbackValue = "",
      description =
          "Before each power cut, upgrade both hosts while clients work: from a COMMIT in this"
              + " clone's history to this release and back, or without COMMIT to a later release"
              + " that gives guests other results.")
  private String upgrade;

  @Option(
      names = "--stay",
      description =
          "With --upgrade COMMIT: do not go back, because that release gives guests other results.")
  private boolean stay;

  @Option(
      names = "--fill",
      paramLabel = "MIB",
      description = "With --postgres: keep so much random data in the guest's memory, up to 1792.")
  private int fillMiB;

  private Path guest;

  /** How long the machine did not answer after the power came back, in seconds. */
  private record Totals(boolean verdict, int powerCuts, double slowestRestart) implements Result {}

  @Override
  protected void checkOptions() {
    Ranges.require("--times", times, 1, 100_000);
    Ranges.require("--fill", fillMiB, 0, database ? 1792 : 0);
    guest = database ? DemoDebianCommand.requireGuest() : Path.of("bank");
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    screen().line("%d power cuts, seed %d; files go to %s".formatted(times, seed(), folder()));
    Path disk =
        database
            ? DemoDebianCommand.prepareDisk(guest, folder()).file()
            : DiskServer.createImage(folder().resolve("bank.img"), 16);
    HostAndPort published = Cluster.freePort();
    String publish = published + (database ? ":5432" : ":7001/udp");
    try (PoweredHosts hosts = new PoweredHosts(folder(), guest.toString(), disk);
        LastingClients clients =
            database ? new LastingDatabase(published, fillMiB) : new LastingBank(disk)) {
      if (fillMiB > 0) { // a file in memory may take half of it
        hosts.addOptions("--memory", Integer.toString(512 + 2 * fillMiB));
      }
      return run(hosts, publish, clients);
    }
  }

  private void upgrade(PoweredHosts hosts, int number, ClientThreads clients)
      throws IOException, InterruptedException {
    if (upgrade.isEmpty()) {
      upgrade(hosts, PoweredHosts.laterRelease(number), "a later release", clients);
    } else {
      upgrade(hosts, PoweredHosts.laterRelease(0), "this release", clients);
      if (!stay) {
        upgrade(hosts, PoweredHosts.release(upgrade), upgrade, clients);
      }
    }
  }

  private void upgrade(
      PoweredHosts hosts, UnaryOperator<List<String>> release, String name, ClientThreads clients)
      throws IOException, InterruptedException {
    clients.takeDelays();
    hosts.upgrade(release);
    ClientThreads.Delays delays = clients.takeDelays();
    if (!clients.broken().isEmpty()) {
      throw new ClusterException(
          "the change to %s broke a connection: %s".formatted(name, clients.broken()));
    }
    screen()
        .line(
            "       runs on %s; longest pause %.0f ms, no client waited longer than %.0f ms"
                .formatted(name, delays.pauseMillis(), delays.waitMillis()));
  }

  private Totals run(PoweredHosts hosts, String publish, LastingClients clients)
      throws IOException, InterruptedException {
    Random random = new Random(seed());
    if (upgrade != null && !upgrade.isEmpty()) {
      hosts.use(PoweredHosts.release(upgrade));
    }
    clients.connect(hosts.start(publish));
    double slowest = 0;
    for (int number = 1; number <= times; number++) {
      clients.work(random.nextLong());
      Await.until(
          () -> clients.threads().answers() >= MIN_ANSWERS,
          WORK_TIMEOUT,
          () -> "the machine did not give %d answers".formatted(MIN_ANSWERS));
      TimeUnit.MILLISECONDS.sleep(100 + random.nextInt(MAX_WORK_MILLIS));
      if (upgrade != null) {
        upgrade(hosts, number, clients.threads());
      }
      hosts.requireOneLive();
      hosts.cutPower();
      clients.abort();
      long start = System.nanoTime();
      List<String> findings = clients.connect(hosts.start(publish));
      double restart = (System.nanoTime() - start) / 1e9;
      slowest = Math.max(slowest, restart);
      screen()
          .line(
              "%5d  answers after %4.1f s; %s: %s"
                  .formatted(
                      number, restart, clients.summary(), findings.isEmpty() ? "ok" : "FAILED"));
      if (!findings.isEmpty()) {
        findings.forEach(finding -> screen().line("      " + finding));
        return new Totals(false, number, slowest);
      }
    }
    printVerdict(
        true, "the machine came back by itself after every power cut, with all that it had kept.");
    return new Totals(true, times, slowest);
  }
}
