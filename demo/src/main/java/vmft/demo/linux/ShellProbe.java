package vmft.demo.linux;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.cluster.ClusterException;
import vmft.cluster.ConsoleProcess;
import vmft.demo.linux.LinuxProof.ClockSample;
import vmft.demo.scenario.ClientThreads;
import vmft.picture.PictureData.Check;

/**
 * Sets a variable in the shell at the guest's console, and asks for it every second. A shell that
 * still knows it is the same process. Thread-safe.
 */
final class ShellProbe implements ClientThreads.Connection {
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

  private final ClientThreads timer = new ClientThreads();

  /**
   * Sets the variable and waits for a first answer.
   *
   * @throws ClusterException if there is none
   */
  ShellProbe(ConsoleProcess console) throws IOException, InterruptedException {
    this.console = console;
    this.firstLine = console.count();
    console.type(define(kept));
    if (!answers()) {
      throw new ClusterException(
          "the shell at the console did not answer within %d s; the last line: %s"
              .formatted(TIMEOUT.toSeconds(), console.last()));
    }
    timer.start(1, () -> console.type(QUESTION));
  }

  /** The shell command that sets the variable and defines a short function to print it. */
  static String define(String kept) {
    return "V=" + kept + "; p() { read u r </proc/uptime; echo sh=$$ up=$u kept=$V; }";
  }

  /** Asks and waits for the answer. */
  private boolean answers() throws InterruptedException {
    try {
      return console.ask(QUESTION, ANSWER, TIMEOUT).isPresent();
    } catch (IOException e) {
      return false; // The session has ended.
    }
  }

  /** Asks for the last time, and checks all answers. */
  Check check(String claim, long liveNanos) throws InterruptedException {
    timer.stop(TIMEOUT);
    return LinuxProof.shell(claim, answers() ? samples() : List.of(), kept, liveNanos);
  }

  /** All answers so far, oldest first. */
  List<Sample> samples() {
    return console.since(firstLine).stream()
        .flatMap(line -> Sample.parse(line.text(), line.nanos()).stream())
        .toList();
  }

  @Override
  public void close() {
    timer.close();
  }
}
