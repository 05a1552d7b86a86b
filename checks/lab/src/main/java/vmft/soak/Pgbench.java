package vmft.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import vmft.cluster.Await;
import vmft.cluster.ClusterException;
import vmft.cluster.ConsoleProcess;
import vmft.cluster.HostGroup;
import vmft.cluster.Programs;
import vmft.demo.scenario.AnswerTimes;

/** One run of pgbench, until it is stopped or its connections break. */
final class Pgbench {
  /** The pause of a client before each transaction. */
  static final Duration REST = Duration.ofMillis(100);

  private static final Pattern PROGRESS = Pattern.compile("progress: \\S+ s, (?!0\\.0 )\\S+ tps.*");

  /**
   * One that was committed. Times are microseconds since 1970.
   *
   * @param number counts those of its client from 1
   */
  record Transaction(int client, int number, long began, long ended) {}

  private final String address;
  private final ConsoleProcess process;
  private final Path log;
  private final int firstClient;

  /**
   * @param prefix of its log of transactions
   */
  Pgbench(String address, ProcessBuilder command, Path prefix, int firstClient) throws IOException {
    this.address = address;
    this.firstClient = firstClient;
    process = new ConsoleProcess(command.redirectErrorStream(true), prefix);
    log = prefix.resolveSibling(prefix.getFileName() + "." + process.pid());
  }

  /** Waits until it reports a further second with commits, or ends. */
  void awaitCommits() throws InterruptedException {
    if (process.await(process.count(), PROGRESS.asMatchPredicate(), HostGroup.PATIENCE).isEmpty()
        && process.awaitExit(Duration.ofSeconds(5)).isEmpty()) {
      throw new ClusterException("pgbench committed nothing through " + address);
    }
  }

  /**
   * Returns when every client has its answer, or has lost its connection. pgbench takes the alarm
   * for the end of its time.
   */
  void stop() throws IOException, InterruptedException {
    if (process.isAlive()) {
      Programs.attempt("sh", "-c", "kill -ALRM " + process.pid()); // it may have just ended
    }
    Await.until(() -> !process.isAlive(), HostGroup.PATIENCE, () -> "pgbench did not end");
  }

  /** Why a connection has broken; empty if none has. */
  String broken() {
    String error =
        process.since(0).stream()
            .map(ConsoleProcess.Line::text)
            .filter(it -> it.contains("error"))
            .findFirst()
            .orElse("");
    return error.isEmpty() && process.exitCode().orElse(0) == 0
        ? ""
        : "through %s: %s".formatted(address, error);
  }

  /** Returns why the first broken connection of these runs has broken, or an empty text. */
  static String firstBroken(Collection<Pgbench> runs) {
    return runs.stream().map(Pgbench::broken).filter(it -> !it.isEmpty()).findFirst().orElse("");
  }

  /** Returns the transactions that pgbench has written to its log, in the order of their ends. */
  List<Transaction> transactions() throws IOException {
    String text = Files.exists(log) ? Files.readString(log) : "";
    List<Transaction> transactions = new ArrayList<>();
    Map<Integer, Integer> counts = new HashMap<>();
    for (String line : text.substring(0, text.lastIndexOf('\n') + 1).lines().toList()) {
      long[] cells = Stream.of(line.split(" ", -1)).mapToLong(Long::parseLong).toArray();
      int client = firstClient + (int) cells[0];
      long ended = cells[4] * 1_000_000 + cells[5];
      long began = ended - cells[2] + REST.toNanos() / 1_000;
      transactions.add(
          new Transaction(client, counts.merge(client, 1, Integer::sum), began, ended));
    }
    return transactions;
  }

  /** Returns when each transaction began and ended, in nanoseconds of the wall clock. */
  AnswerTimes answers() throws IOException {
    AnswerTimes answers = new AnswerTimes();
    transactions().forEach(it -> answers.add(it.began * 1_000, it.ended * 1_000));
    return answers;
  }
}
