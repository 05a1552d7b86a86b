package vmft.soak;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.cli.Ranges;
import vmft.cluster.ClusterException;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.core.Folders;
import vmft.demo.bank.Audit;
import vmft.demo.bank.BankCluster;
import vmft.demo.bank.BankWorkload;
import vmft.demo.bank.DiskFailover;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Fault;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Incident;
import vmft.demo.scenario.Proof;

/** {@code vmft soak disk}: kills hosts of one bank again and again, and audits its disk. */
@Command(
    name = "disk",
    description = {
      "Kill one replica of a protected bank at a random moment, many times. A fresh pair then"
          + " continues on the same disk. The disk is audited after every kill.",
      ""
    },
    footer = {
      "",
      "Half of the survivors are killed as well, so the next pair has to recover. The others shut"
          + " down, and every sector of the disk is compared with their log. Stops at the first"
          + " error, prints its seed, and keeps the files of that round."
    })
public final class SoakDiskCommand extends Demo {
  /** A kill is noticed at once, and a false alarm would end the soak. */
  private static final String PATIENT = "--silence-limit=3000";

  private static final int CLIENTS = 8;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  /** Transfers that the survivor must make before a round ends. */
  private static final int TRANSFERS_AFTER = 20;

  private enum Victim {
    PRIMARY,
    BACKUP,
    BOTH
  }

  private enum DiskReads {
    LOG,
    BACKUP
  }

  @Option(
      names = "--kills",
      paramLabel = "N",
      defaultValue = "200",
      description = "Number of kills, 1 to 100000 (default ${DEFAULT-VALUE}).")
  private int kills;

  @Option(
      names = "--kill",
      paramLabel = "primary|backup|both",
      defaultValue = "primary",
      description = "Which replica to kill; both: in turn (default ${DEFAULT-VALUE}).")
  private Victim victim;

  @Option(
      names = "--image-mib",
      paramLabel = "MIB",
      defaultValue = "16",
      description =
          "Size of the disk, 4 to 64 (default ${DEFAULT-VALUE}). A small journal wraps around more"
              + " often.")
  private int imageMib;

  @Option(
      names = "--disk-reads",
      paramLabel = "log|backup",
      defaultValue = "log",
      description =
          "Where the backup gets data that the guest reads: from the log, or from the disk itself"
              + " (default ${DEFAULT-VALUE}).")
  private DiskReads diskReads;

  private final List<Round> rounds = new ArrayList<>();
  private BankCluster bank;

  /** The proof of the last round. */
  private Proof last;

  /**
   * One kill and the audit after it.
   *
   * @param reissued disk requests that the survivor sent again
   * @param replayed disk requests of the survivor's log, compared with the disk
   */
  private record Round(double pauseMillis, int reissued, int replayed, Audit.Result books) {}

  /** The sums of all rounds. */
  private record Totals(
      boolean verdict,
      int kills,
      double seconds,
      long transfers,
      long acknowledged,
      int reissued,
      int killsWithReissue,
      long requestsReplayed,
      double longestPauseMillis)
      implements Result {}

  @Override
  protected void checkOptions() {
    Ranges.require("--kills", kills, 1, 100_000);
    Ranges.require("--image-mib", imageMib, 4, 64);
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    long start = System.nanoTime();

    try (BankCluster started = new BankCluster("bank", folder, imageMib, false)) {
      bank = started;

      FaultLoop.run(
          _ -> {},
          new Faults(round -> round == 1 || (round <= kills && last.passed()), this::play),
          screen);
      Totals totals =
          new Totals(
              last.passed(),
              rounds.size(),
              secondsSince(start),
              rounds.stream().mapToLong(round -> round.books().transfers()).max().orElse(0),
              rounds.stream().mapToLong(round -> round.books().acknowledged()).sum(),
              rounds.stream().mapToInt(Round::reissued).sum(),
              (int) rounds.stream().filter(round -> round.reissued() > 0).count(),
              rounds.stream().mapToLong(Round::replayed).sum(),
              rounds.stream().mapToDouble(Round::pauseMillis).max().orElse(0));
      String claim =
          "%d kills, %,d acknowledged transfers, %,d disk requests reissued and %,d replayed; longest pause %.0f ms.";
      screen.conclude(
          last,
          text(
              claim,
              totals.kills,
              totals.acknowledged,
              totals.reissued,
              totals.requestsReplayed,
              totals.longestPauseMillis));
      return totals;
    }
  }

  /** Keeps the files of a round only if it has found something. */
  private String play(int round) throws IOException, InterruptedException {
    Fault fault =
        victim == Victim.PRIMARY || (victim == Victim.BOTH && round % 2 == 1)
            ? Fault.KILL_PRIMARY
            : Fault.KILL_BACKUP;
    Path own = folder.resolve("round-" + round);
    String reads = "--disk-reads=" + diskReads.name().toLowerCase(Locale.ROOT);
    last = new Proof();
    String line;
    try (Pair pair = bank.startBackup(own, true, PATIENT, reads).protect();
        BankWorkload clients = new BankWorkload(bank.cluster(), CLIENTS, random.nextLong())) {
      line = kill(pair, clients, fault);
    }
    if (last.passed()) {
      Folders.delete(own);
    } else {
      bank.saveImages(own);
    }
    return line;
  }

  private String kill(Pair pair, BankWorkload clients, Fault fault)
      throws IOException, InterruptedException {
    clients.start();
    TimeUnit.MILLISECONDS.sleep(100 + random.nextInt(900));
    if (!pair.isProtected()) {
      throw new ClusterException("the bank was not protected before the kill");
    }
    Incident incident = Incident.cause(fault, pair, clients);
    VmftProcess survivor = incident.survivor();
    clients.awaitAnswers(TRANSFERS_AFTER, TIMEOUT);
    TimeUnit.MILLISECONDS.sleep(random.nextInt(300));

    boolean shutDown = random.nextBoolean();
    (shutDown ? clients.shutDown(survivor) : clients.state()).check(0, last);
    survivor.kill();
    clients.abort();
    Audit.Result books = bank.checkBooks(clients.history(), last);
    // A killed survivor's log may lack its end. A backup that reads the disk itself does not log
    // what it read, so its log cannot be replayed.
    boolean replays = shutDown && (diskReads == DiskReads.LOG || !incident.tookOver());
    int replayed = replays ? bank.checkSectors(pair.trace(survivor.name()), last) : 0;
    double pause = clients.answers().longestPauseMillis(incident.atNanos());
    int reissued = DiskFailover.reissuedRequests(survivor);
    rounds.add(new Round(pause, reissued, replayed, books));
    return text(
        "%-12s  live after %3.0f ms, pause %3.0f ms, %2d requests reissued, %4d transfers, survivor %s",
        fault,
        incident.millisToLive(),
        pause,
        reissued,
        books.newTransfers(),
        shutDown ? "shut down" : "killed");
  }
}
