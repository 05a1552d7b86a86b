package vmft.demo.linux;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.cluster.ClusterException;
import vmft.core.Daemon;
import vmft.demo.harness.ConsoleProcess;
import vmft.demo.linux.LinuxProof.ClockSample;

/**
 * Sets a variable in the shell at the guest's console, and asks for it every second. A shell that
 * still knows it is the same process. Thread-safe.
 */
final class ShellProbe implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static final Pattern ANSWER =
      Pattern.compile("sh=(\\d+) up=(\\d+)\\.(\\d\\d) kept=(\\w*)");

  /** Calls the function that {@link #define} defines. */
  private static final String QUESTION = "p";

  /**
   * An answer of the shell.
   *
   * @param nanos when it arrived, on this process's monotonic clock
   * @param process the shell's process number
   * @param uptimeMillis of the guest
   * @param kept the value of its variable
   */
  record Sample(long nanos, int process, long uptimeMillis, String kept) {
    static Optional<Sample> parse(String line, long nanos) {
      Matcher answer = ANSWER.matcher(line);
      if (!answer.find()) {
        return Optional.empty();
      }
      long uptime = Long.parseLong(answer.group(2)) * 1_000 + Long.parseLong(answer.group(3)) * 10;
      return Optional.of(
          new Sample(nanos, Integer.parseInt(answer.group(1)), uptime, answer.group(4)));
    }

    ClockSample uptime() {
      return new ClockSample(nanos, nanos, uptimeMillis * 1_000);
    }
  }

  private final ConsoleProcess console;
  private final String kept = Long.toString(ThreadLocalRandom.current().nextLong(1L << 50), 36);
  private final long firstLine;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Daemon.threads("shell-probe"));

  /**
   * Sets the variable and waits for a first answer.
   *
   * @throws ClusterException if there is none
   */
  ShellProbe(ConsoleProcess console) throws IOException, InterruptedException {
    this.console = console;
    this.firstLine = console.count();
    console.type(define(kept));
    if (askNow().isEmpty()) {
      throw new ClusterException(
          "the shell at the console did not answer within %d s; the last line: %s"
              .formatted(TIMEOUT.toSeconds(), console.last()));
    }
    var unused = timer.scheduleAtFixedRate(this::ask, 1, 1, TimeUnit.SECONDS);
  }

  /** The shell command that sets the variable and defines a short function to print it. */
  static String define(String kept) {
    return "V=" + kept + "; p() { read u r </proc/uptime; echo sh=$$ up=$u kept=$V; }";
  }

  private void ask() {
    try {
      console.type(QUESTION);
    } catch (IOException e) {
      timer.shutdown(); // The session ended; the missing answers will show it.
    }
  }

  /** Asks and waits for the answer; empty if there is none. */
  Optional<Sample> askNow() throws InterruptedException {
    long from = console.count();
    ask();
    return console
        .await(from, text -> Sample.parse(text, 0).isPresent(), TIMEOUT)
        .flatMap(line -> Sample.parse(line.text(), line.nanos()));
  }

  /** All answers so far, oldest first. */
  List<Sample> samples() {
    return console.since(firstLine).stream()
        .flatMap(line -> Sample.parse(line.text(), line.nanos()).stream())
        .toList();
  }

  /** The value that the shell was told to keep. */
  String kept() {
    return kept;
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
