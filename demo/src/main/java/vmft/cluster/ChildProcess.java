package vmft.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import vmft.core.Daemon;

/**
 * A process whose output is read line by line. Its stdin is a pipe from this process, so a program
 * that exits when its stdin closes never outlives its parent. Thread-safe.
 */
public class ChildProcess implements AutoCloseable {
  private final String name;
  private final Path log;

  private final Process process;

  private boolean ended;

  /**
   * Starts a process. Call {@link #read} next: a process whose output is not read stands still.
   *
   * @param log receives stderr, unless the command merges that into stdout
   */
  protected ChildProcess(String name, ProcessBuilder command, Path log) throws IOException {
    this.name = name;
    this.log = log;
    this.process = command.redirectError(ProcessBuilder.Redirect.appendTo(log.toFile())).start();
  }

  /**
   * Passes on each line of stdout at once, on another thread.
   *
   * @param atEnd runs after the last line
   */
  protected final void read(Consumer<String> receiver, Runnable atEnd) {
    Daemon.start(name + "-output", () -> readLines(receiver, atEnd));
  }

  private void readLines(Consumer<String> receiver, Runnable atEnd) {
    try (BufferedReader lines = process.inputReader(UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        receiver.accept(line);
      }
    } catch (IOException e) {
      // The process was killed; everything it printed has been read.
    } finally {
      atEnd.run();
      end();
    }
  }

  private synchronized void end() {
    ended = true;
    notifyAll();
  }

  /**
   * Waits until a result is there. Whoever changes the result calls {@code notifyAll}.
   *
   * @return empty after the timeout, or if the output ends without a result
   */
  protected final synchronized <T> Optional<T> awaitOutput(
      Supplier<Optional<T>> result, Duration timeout) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    Optional<T> found = result.get();
    while (found.isEmpty() && !ended && System.nanoTime() < deadline) {
      TimeUnit.NANOSECONDS.timedWait(this, Math.max(1, deadline - System.nanoTime()));
      found = result.get();
    }
    return found;
  }

  public final String name() {
    return name;
  }

  public final long pid() {
    return process.pid();
  }

  /** CPU time of all its threads. */
  public final long cpuNanos() {
    return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
  }

  final Path log() {
    return log;
  }

  /** Types a line and Enter. */
  public final void type(String line) throws IOException {
    process.getOutputStream().write((line + "\n").getBytes(UTF_8));
    process.getOutputStream().flush();
  }

  /** One line about a process that has exited: its exit code and its last message. */
  public final String exitReason() {
    return "%s exited with code %d: %s"
        .formatted(name, process.exitValue(), lastErrorLine().orElse("no message; see " + log));
  }

  /** The last line on stderr. */
  public final Optional<String> lastErrorLine() {
    try (Stream<String> lines = Files.lines(log, UTF_8)) {
      return lines.filter(line -> !line.isBlank()).reduce((earlier, later) -> later);
    } catch (IOException | UncheckedIOException e) {
      return Optional.empty();
    }
  }

  public final boolean isAlive() {
    return process.isAlive();
  }

  /** Returns the exit code, or empty while the process runs. */
  public final OptionalInt exitCode() {
    return process.isAlive() ? OptionalInt.empty() : OptionalInt.of(process.exitValue());
  }

  /** Waits for the exit code; empty if the process still runs after the timeout. */
  public final OptionalInt awaitExit(Duration timeout) throws InterruptedException {
    boolean exited = process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS);
    return exited ? OptionalInt.of(process.exitValue()) : OptionalInt.empty();
  }

  /** Sends SIGTERM and returns at once. */
  public final void terminate() {
    process.toHandle().destroy();
  }

  /** Sends a signal with the shell's built-in kill, because not every system has the program. */
  public final void signal(String signal) throws IOException, InterruptedException {
    Programs.run("sh", "-c", "kill -" + signal + " " + pid());
  }

  /** This process, if it runs, and all that it has started. */
  public final List<ProcessHandle> tree() {
    return isAlive()
        ? Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList()
        : List.of();
  }

  /** Sends SIGKILL and waits until the process is gone. */
  public final void kill() throws InterruptedException {
    process.destroyForcibly().waitFor();
  }

  /** Kills the process if it still runs, and its children, which would disturb the next run. */
  @Override
  public final void close() {
    try {
      List<ProcessHandle> all = tree();
      kill();
      all.forEach(ProcessHandle::destroyForcibly);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
