package vmft.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A process whose lines are kept, and into which one can type: {@code vmft console}, ssh, or a
 * client program. Thread-safe.
 */
public final class ConsoleProcess extends ChildProcess {
  /** Bounds memory; the console file has everything. */
  private static final int MAX_LINES = 20_000;

  private static final Pattern CONTROL_SEQUENCES =
      Pattern.compile("\033\\[[0-9;?]*[A-Za-z]|[\\p{Cntrl}&&[^\t]]");

  /**
   * A line of guest output.
   *
   * @param number counts from 0
   * @param nanos when it was complete, on this process's monotonic clock
   * @param text without control characters
   */
  public record Line(long number, long nanos, String text) {}

  private final Deque<Line> lines = new ArrayDeque<>();
  private long count;

  /** Starts a program, whose error messages go to a log. */
  public ConsoleProcess(ProcessBuilder command, Path log) throws IOException {
    super(command.command().get(0), command, log);
    read(line -> add(CONTROL_SEQUENCES.matcher(line).replaceAll("")), () -> {});
  }

  private synchronized void add(String text) {
    lines.add(new Line(count++, System.nanoTime(), text));
    if (lines.size() > MAX_LINES) {
      lines.remove();
    }
    notifyAll();
  }

  /** The number of lines so far; the next line gets this number. */
  public synchronized long count() {
    return count;
  }

  /** Lines from a number on, oldest first. */
  public synchronized List<Line> since(long number) {
    return lines.stream().filter(line -> line.number() >= number).toList();
  }

  /** The last complete line, or an empty string. */
  public synchronized String last() {
    return lines.isEmpty() ? "" : lines.getLast().text();
  }

  /**
   * Waits for a matching line.
   *
   * @param from number of the first line to consider
   * @return empty after the timeout, or if the session ends first
   */
  public Optional<Line> await(long from, Predicate<String> wanted, Duration timeout)
      throws InterruptedException {
    return awaitOutput(
        () -> since(from).stream().filter(line -> wanted.test(line.text())).findFirst(), timeout);
  }

  /**
   * Runs a command in the machine's shell.
   *
   * @param answer has one group and matches part of a line, but not of the command itself
   * @return what the group matched; empty without an answer
   */
  public Optional<String> ask(String command, Pattern answer, Duration timeout)
      throws IOException, InterruptedException {
    long from = count();
    type(command);
    return await(from, text -> answer.matcher(text).find(), timeout)
        .map(line -> answer.matcher(line.text()))
        .filter(Matcher::find)
        .map(found -> found.group(1));
  }
}
