package vmft.demo.linux;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import vmft.demo.harness.ConsoleProcess;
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
final class DebianWorkload implements Workload {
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
  private final ClientThreads threads = new ClientThreads();
  private final AnswerTimes answers = new AnswerTimes();
  private final List<Banker> bankers = new ArrayList<>();
  private final List<PageReader> readers = new ArrayList<>();

  /** When each client received answers. */
  private final List<AnswerTimes> answersByClient = new ArrayList<>();

  private Map<String, Number> figures = Map.of();

  /** Retries until the guest's servers answer. */
  static void awaitServers(DemoDebianCommand.Ports ports) throws InterruptedException {
    GuestClient.connect(
            LinuxBoot.SERVER_START,
            () -> new PostgresClient(ports.postgres().toSocketAddress(), ANSWER_TIMEOUT))
        .close();
    GuestClient.connect(
            LinuxBoot.SERVER_START,
            () -> new PageReader(ports.nginx().toSocketAddress(), ANSWER_TIMEOUT))
        .close();
  }

  /**
   * Connects all clients; the guest's servers must be ready.
   *
   * @param terminal an ssh session with a shell
   * @param disk of the guest
   */
  DebianWorkload(DemoDebianCommand.Ports ports, ConsoleProcess terminal, Ext4Image disk, long seed)
      throws IOException, InterruptedException {
    this.terminal = terminal;
    this.disk = disk;
    for (int number = 0; number < BANKERS; number++) {
      PostgresClient client =
          new PostgresClient(ports.postgres().toSocketAddress(), ANSWER_TIMEOUT);
      bankers.add(new Banker(client, number, seed));
    }
    Banker.createAccounts(bankers.get(0).postgres());
    for (int number = 0; number < READERS; number++) {
      readers.add(new PageReader(ports.nginx().toSocketAddress(), ANSWER_TIMEOUT));
    }
    this.shell = new ShellProbe(terminal);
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
          answers.add(System.nanoTime());
        });
  }

  @Override
  public void finish(Incident incident, Proof proof) throws IOException, InterruptedException {
    threads.stop(ANSWER_TIMEOUT);
    checkConnections(incident, proof);
    boolean shellAnswers = shell.askNow().isPresent();
    shell.close();
    proof.add(
        LinuxProof.shell(
            "the ssh session survived",
            shellAnswers ? shell.samples() : List.of(),
            shell.kept(),
            incident.liveAtNanos()));
    Banker.audit(bankers.get(0).postgres(), bankers, proof);
    Optional<String> files =
        terminal.ask(CHECK_FILES, Pattern.compile("^amcheck=(.*)"), CHECK_TIMEOUT);
    proof.check(
        files.equals(Optional.of("0")),
        "pg_amcheck finds no damage in tables and indexes",
        "exit code " + files.orElse("missing: no answer"));
    terminal.type("systemctl poweroff");
    OptionalInt exit = incident.survivor().awaitExit(CHECK_TIMEOUT);
    proof.check(
        exit.equals(OptionalInt.of(0)),
        "Debian shut down",
        exit.isPresent() ? "exit code " + exit.getAsInt() : "it still runs");
    Ext4Image.Condition condition = disk.check();
    proof.check(condition.clean(), "the file system is clean", condition.summary());
  }

  private void checkConnections(Incident incident, Proof proof) {
    String broken = threads.broken();
    double pause =
        answersByClient.stream()
            .mapToDouble(it -> it.longestPauseMillis(Long.MIN_VALUE, Long.MAX_VALUE))
            .max()
            .orElse(0);
    long after = answers.countSince(incident.liveAtNanos());
    figures =
        Map.of(
            "longestPauseOfAnyClientMillis", pause,
            "answersBefore", answers.count() - after,
            "answersAfter", after);
    proof.check(
        broken.isEmpty(),
        "every connection to PostgreSQL and nginx survived",
        broken.isEmpty()
            ? String.format(
                Locale.ROOT,
                "%d connections; longest pause of one client %.0f ms",
                answersByClient.size(),
                pause)
            : broken);
  }

  @Override
  public AnswerTimes answers() {
    return answers;
  }

  @Override
  public String unit() {
    return "answers";
  }

  @Override
  public Map<String, Number> figures() {
    return figures;
  }

  @Override
  public void close() {
    threads.close();
    bankers.forEach(Banker::close);
    readers.forEach(PageReader::close);
    shell.close();
  }
}
