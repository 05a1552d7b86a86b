package vmft.soak;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.cli.Ranges;
import vmft.cluster.ClusterException;
import vmft.cluster.Pair;
import vmft.demo.bank.Audit;
import vmft.demo.bank.BankClient;
import vmft.demo.bank.BankCluster;
import vmft.demo.bank.BankWorkload;
import vmft.demo.bank.DiskAudit;
import vmft.demo.bank.DiskFailover;
import vmft.demo.bank.TransferHistory;
import vmft.demo.harness.Await;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Fault;
import vmft.demo.scenario.Incident;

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
          + " error, prints its seed, and keeps the files of that round.",
      "",
      "Exit codes: 0 every audit passed; 1 one failed; 2 wrong usage."
    },
    mixinStandardHelpOptions = true)
public final class SoakDiskCommand extends Demo {
  /** A kill is noticed at once, and a false alarm would end the soak. */
  private static final String PATIENCE_MILLIS = "3000";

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
  private DiskAudit audit;
  private Random random;

  /** The next round's pair, whose backup boots while this round ends. */
  private Pair next;

  /**
   * One kill and the audit after it.
   *
   * @param shutDown whether the survivor shut down in order; else it was killed
   * @param reissued disk requests that the survivor sent again
   * @param replayed disk requests of the survivor's log, compared with the disk
   */
  private record Round(
      Fault fault,
      boolean shutDown,
      double millisToLive,
      double pauseMillis,
      int reissued,
      int replayed,
      Audit.Result books,
      List<String> findings) {}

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
    random = new Random(seed());
    screen()
        .line(
            "%d kills of a protected bank, seed %d; files go to %s"
                .formatted(kills, seed(), folder()));
    try (BankCluster started = new BankCluster(folder(), imageMib, false)) {
      bank = started;
      audit = new DiskAudit(bank);
      boolean passed = true;
      for (int number = 1; passed && number <= kills; number++) {
        Round round = play(number);
        rounds.add(round);
        screen().line(describe(number, round));
        round.findings().forEach(finding -> screen().line("      " + finding));
        passed = round.findings().isEmpty();
      }
      Totals totals = totals(passed, (System.nanoTime() - start) / 1e9);
      print(totals);
      return totals;
    }
  }

  private Round play(int number) throws IOException, InterruptedException {
    Fault fault =
        victim == Victim.PRIMARY || victim == Victim.BOTH && number % 2 == 1
            ? Fault.KILL_PRIMARY
            : Fault.KILL_BACKUP;
    try (Pair pair = next == null ? startBackup(number) : next) {
      next = null;
      pair.awaitFirst();
      pair.protect();
      Round round = kill(pair, fault, number);
      if (round.findings().isEmpty()) {
        delete(pair.folder());
      } else {
        audit.saveImages(pair.folder());
      }
      return round;
    } catch (ClusterException e) {
      throw new ClusterException(
          "kill %d of seed %d: %s".formatted(number, seed(), e.getMessage()));
    }
  }

  private Pair startBackup(int number) throws IOException {
    return bank.startBackup(
        folder().resolve("round-" + number),
        true,
        "--silence-limit",
        PATIENCE_MILLIS,
        "--disk-reads",
        diskReads.name().toLowerCase(Locale.ROOT));
  }

  private Round kill(Pair pair, Fault fault, int number) throws IOException, InterruptedException {
    try (BankWorkload clients = bank.attachClients()) {
      clients.start(CLIENTS, random.nextLong());
      TimeUnit.MILLISECONDS.sleep(100 + random.nextInt(900));
      if (!pair.isProtected()) {
        throw new ClusterException("the bank was not protected before the kill");
      }
      Incident incident = Incident.cause(fault, pair);
      if (number < kills) {
        next = startBackup(number + 1);
      }
      AnswerTimes answers = clients.history().acknowledgements();
      Await.until(
          () -> answers.countSince(incident.liveAtNanos()) >= TRANSFERS_AFTER,
          TIMEOUT,
          () -> "the survivor did not make %d transfers".formatted(TRANSFERS_AFTER));
      TimeUnit.MILLISECONDS.sleep(random.nextInt(300));
      boolean shutDown = random.nextBoolean();
      BankClient.State state;
      if (shutDown) {
        state = clients.shutDown(incident.survivor());
      } else {
        state = clients.state();
        incident.survivor().kill();
        clients.abort();
      }
      return examine(incident, shutDown, state, clients.history(), pair);
    }
  }

  private Round examine(
      Incident incident,
      boolean shutDown,
      BankClient.State state,
      TransferHistory history,
      Pair pair)
      throws IOException, InterruptedException {
    Audit.Result books = audit.examineBooks(history);
    List<String> findings = new ArrayList<>(books.findings());
    if (state.wrongReads() > 0 || state.diskErrors() > 0) {
      findings.add(
          "the guest saw %d wrong reads and %d disk errors"
              .formatted(state.wrongReads(), state.diskErrors()));
    }
    int replayed = 0;
    // A killed survivor's log may lack its end. A backup that reads the disk itself does not log
    // what it read, so its log cannot be replayed.
    if (shutDown && (diskReads == DiskReads.LOG || !incident.tookOver())) {
      DiskAudit.ImpliedDisk implied = audit.replayLog(pair.trace(incident.survivor().name()));
      findings.addAll(implied.findings());
      replayed = implied.requests();
    }
    return new Round(
        incident.fault(),
        shutDown,
        incident.millisToLive(),
        history.acknowledgements().longestPauseMillis(incident.atNanos(), Long.MAX_VALUE),
        DiskFailover.reissuedRequests(incident.survivor()),
        replayed,
        books,
        findings);
  }

  private static String describe(int number, Round round) {
    return String.format(
        Locale.ROOT,
        "%5d  %-12s  live after %3.0f ms, pause %3.0f ms, %2d requests reissued, %4d transfers,"
            + " survivor %s: %s",
        number,
        round.fault(),
        round.millisToLive(),
        round.pauseMillis(),
        round.reissued(),
        round.books().newTransfers(),
        round.shutDown() ? "shut down" : "killed",
        round.findings().isEmpty() ? "ok" : "FAILED");
  }

  private Totals totals(boolean passed, double seconds) {
    return new Totals(
        passed,
        rounds.size(),
        seconds,
        rounds.stream().mapToLong(round -> round.books().transfers()).max().orElse(0),
        rounds.stream().mapToLong(round -> round.books().acknowledged()).sum(),
        rounds.stream().mapToInt(Round::reissued).sum(),
        (int) rounds.stream().filter(round -> round.reissued() > 0).count(),
        rounds.stream().mapToLong(Round::replayed).sum(),
        rounds.stream().mapToDouble(Round::pauseMillis).max().orElse(0));
  }

  private void print(Totals totals) {
    screen().heading("%d kills in %.0f s".formatted(totals.kills(), totals.seconds()));
    printProgress(
        "%,d transfers, %,d of them acknowledged to clients"
            .formatted(totals.transfers(), totals.acknowledged()));
    printProgress(
        "%,d disk requests reissued after %d of the kills"
            .formatted(totals.reissued(), totals.killsWithReissue()));
    printProgress(
        "%,d disk requests replayed from logs and found on the disk"
            .formatted(totals.requestsReplayed()));
    printProgress("longest pause for clients %.0f ms".formatted(totals.longestPauseMillis()));
    printVerdict(
        totals.verdict(),
        "after every kill the books were correct, with every acknowledged transfer, and the disk"
            + " was what the log implies.");
  }

  private static void delete(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
    }
  }
}
