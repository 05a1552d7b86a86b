package vmft.demo.linux;

import static vmft.demo.scenario.Demo.text;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import vmft.cluster.Await;
import vmft.cluster.ConsoleProcess;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.Incident;
import vmft.demo.scenario.LiveView;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Workload;

/**
 * Clients that transfer money in PostgreSQL, readers of a page from nginx, and a shell over ssh.
 * Each keeps its connection. Afterwards the guest audits the bank, checks the database's files and
 * powers off.
 */
final class DebianWorkload extends Workload {
  private static final int BANKERS = 4;
  private static final int TRANSFERS_PER_SECOND = 25;
  private static final int READERS = 2;
  private static final int PAGES_PER_SECOND = 10;

  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration CHECK_TIMEOUT = Duration.ofMinutes(3);

  private static final String CHECK_FILES =
      "su postgres -c '/usr/lib/postgresql/*/bin/pg_amcheck --all --install-missing"
          + " --heapallindexed'; echo amcheck=$?";

  private final ConsoleProcess terminal;
  private final Ext4Image disk;
  private final ShellProbe shell;
  private final List<Banker> bankers = new ArrayList<>();
  private final List<PageReader> readers = new ArrayList<>();

  /** When each client received answers. */
  private final List<AnswerTimes> answersByClient = new ArrayList<>();

  private Map<String, Number> figures = Map.of();

  /** Connects all clients, and retries until the guest's servers answer. */
  DebianWorkload(Debian debian, InetSocketAddress postgres, InetSocketAddress nginx, long seed)
      throws IOException, InterruptedException {
    for (int number = 0; number < BANKERS; number++) {
      bankers.add(
          new Banker(connect(() -> new PostgresClient(postgres, ANSWER_TIMEOUT)), number, seed));
    }
    Banker.createAccounts(bankers.get(0).postgres());
    for (int number = 0; number < READERS; number++) {
      readers.add(connect(() -> new PageReader(nginx, ANSWER_TIMEOUT)));
    }
    disk = debian.disk();
    terminal = debian.openShell();
    shell = threads.keep(new ShellProbe(terminal));
  }

  private <T extends GuestClient> T connect(Await.Attempt<T> connector)
      throws InterruptedException {
    return threads.keep(GuestClient.connect(LinuxBoot.SERVER_START, connector));
  }

  @Override
  public AnswerTimes answers() {
    return threads.answers();
  }

  @Override
  public void start(LiveView view) {
    bankers.forEach(banker -> start(TRANSFERS_PER_SECOND, banker::request));
    readers.forEach(reader -> start(PAGES_PER_SECOND, reader::request));
  }

  private void start(int requestsPerSecond, ClientThreads.Requester client) {
    AnswerTimes own = new AnswerTimes();
    answersByClient.add(own);
    threads.start(
        requestsPerSecond,
        () -> {
          client.request();
          own.add(System.nanoTime());
        });
  }

  @Override
  public void finish(Incident incident, Proof proof) throws IOException, InterruptedException {
    threads.stop(ANSWER_TIMEOUT);
    checkConnections(incident, proof);
    proof.add(shell.check("the ssh session survived", incident.liveAtNanos()));
    Banker.audit(bankers.get(0).postgres(), bankers, proof);
    Optional<String> files =
        terminal.ask(CHECK_FILES, Pattern.compile("^amcheck=(.*)"), CHECK_TIMEOUT);
    proof.check(
        files.equals(Optional.of("0")),
        "pg_amcheck finds no damage in tables and indexes",
        "exit code " + files.orElse("missing: no answer"));
    terminal.type("systemctl poweroff");
    proof.checkExit(incident.survivor(), CHECK_TIMEOUT, "Debian shut down");
    Ext4Image.Condition condition = disk.check();
    proof.check(condition.clean(), "the file system is clean", condition.summary());
  }

  private void checkConnections(Incident incident, Proof proof) {

    double pause =
        answersByClient.stream()
            .mapToDouble(it -> it.longestPauseMillis(Long.MIN_VALUE))
            .max()
            .orElse(0);
    long after = answers().since(incident.liveAtNanos()).count();
    figures =
        Map.of(
            "longestPauseOfAnyClientMillis", pause,
            "answersBefore", answers().count() - after,
            "answersAfter", after);
    proof.checkNo(
        threads.broken(),
        "every connection to PostgreSQL and nginx survived",
        text("%d connections; longest pause of one client %.0f ms", answersByClient.size(), pause));
  }

  @Override
  public Map<String, Number> figures() {
    return figures;
  }
}
