package vmft.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import vmft.cluster.Programs;
import vmft.core.Daemon;
import vmft.demo.harness.Await;
import vmft.demo.harness.HostGroup;
import vmft.demo.scenario.ClientThreads;

/** One run of pgbench, until it is stopped or its connections break. */
final class Pgbench {
  /** Before each transaction of a client. */
  static final Duration REST = Duration.ofMillis(100);

  private static final Pattern PROGRESS = Pattern.compile("progress: \\S+ s, (?!0\\.0 )\\S+ tps.*");

  /**
   * One that was committed. Times are microseconds since 1970.
   *
   * @param number counts those of its client from 1
   */
  record Transaction(int client, int number, long began, long ended) {}

  private final String address;
  private final Process process;
  private final Path log;
  private final int firstClient;
  private final AtomicInteger busySeconds = new AtomicInteger();

  private volatile String error = "";

  /**
   * @param prefix of its log of transactions
   */
  Pgbench(String address, ProcessBuilder command, Path prefix, int firstClient) throws IOException {
    this.address = address;
    this.firstClient = firstClient;
    process = command.redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
    log = prefix.resolveSibling(prefix.getFileName() + "." + process.pid());
    Daemon.start("pgbench", this::readProgress);
  }

  private void readProgress() {
    try (BufferedReader lines = process.errorReader(UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (PROGRESS.matcher(line).matches()) {
          busySeconds.incrementAndGet();
        } else if (error.isEmpty() && line.contains("error")) {
          error = line;
        }
      }
    } catch (IOException e) {
      // it has ended
    }
  }

  /** Waits until it reports a further second with commits, or ends. */
  void awaitCommits() throws InterruptedException {
    int before = busySeconds.get();
    Await.until(
        () -> busySeconds.get() > before || !process.isAlive(),
        HostGroup.PATIENCE,
        () -> "pgbench committed nothing through " + address);
  }

  /**
   * Returns when every client has its answer, or has lost its connection. pgbench takes the alarm
   * for the end of its time.
   */
  void stop() throws IOException, InterruptedException {
    if (process.isAlive()) {
      Programs.run(List.of("sh", "-c", "kill -ALRM " + process.pid() + " || true"));
    }
    Await.until(() -> !process.isAlive(), HostGroup.PATIENCE, () -> "pgbench did not end");
  }

  /** Why a connection has broken; empty if none has. */
  Optional<String> broken() {
    return error.isEmpty() && (process.isAlive() || process.exitValue() == 0)
        ? Optional.empty()
        : Optional.of("through %s: %s".formatted(address, error));
  }

  /** Those that it has written to its log, in the order of their ends. */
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

  /** Of the transactions that have ended between these times. */
  ClientThreads.Delays delays(long fromMicros, long toMicros) throws IOException {
    long pause = 0;
    long wait = 0;
    long lastEnd = 0;
    for (Transaction one : transactions()) {
      if (one.ended > fromMicros && one.ended <= toMicros) {
        pause = Math.max(pause, one.ended - Math.max(one.began, lastEnd));
        wait = Math.max(wait, one.ended - one.began);
      }
      lastEnd = one.ended;
    }
    return new ClientThreads.Delays(pause / 1e3, wait / 1e3);
  }
}
