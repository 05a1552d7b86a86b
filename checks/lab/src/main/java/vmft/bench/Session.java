package vmft.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import vmft.bench.Transcript.Line;
import vmft.cluster.ChildProcess;
import vmft.cluster.ClusterException;
import vmft.cluster.Programs;

/** A process of a benchmark, with its output and its error messages as timed lines. Thread-safe. */
final class Session extends ChildProcess {
  private static final Duration TIMEOUT = Duration.ofMinutes(30);
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(10);

  /** The process ends with this one, even after SIGKILL. */
  private static final List<String> WRAPPER = List.of("setpriv", "--pdeathsig", "KILL");

  /** The first one stands for the start of the process. */
  private final List<Line> lines =
      new ArrayList<>(List.of(new Line("", new Lap(System.nanoTime(), 0, 0, 0))));

  private final LongSupplier logBytes;
  private volatile LongSupplier guestCpu;

  /** Starts a process, which ends at the latest with the calling thread. */
  Session(String name, List<String> command) throws IOException {
    this(name, command, GuestThread.ALL, () -> 0);
  }

  /**
   * @param thread part of the name of the thread that runs the guest
   * @param logBytes reads the size of its log
   */
  Session(String name, List<String> command, String thread, LongSupplier logBytes)
      throws IOException {
    super(
        name,
        new ProcessBuilder(Programs.concat(WRAPPER, command)).redirectErrorStream(true),
        Path.of("/dev/null"));
    guestCpu = GuestThread.cpuNanos(pid(), thread);
    this.logBytes = logBytes;
    read(text -> mark(text.strip()), () -> {});
  }

  /** Adds a line with the costs so far, as if the process had printed it. */
  void mark(String text) {
    add(
        new Line(
            text,
            new Lap(System.nanoTime(), guestCpu.getAsLong(), cpuNanos(), logBytes.getAsLong())));
  }

  /** From now on, the guest's CPU time is that of another process. */
  void watch(long process) {
    guestCpu = GuestThread.cpuNanos(process, GuestThread.ALL);
  }

  private synchronized void add(Line line) {
    lines.add(line);
    notifyAll();
  }

  synchronized Transcript transcript() {
    return new Transcript(name(), List.copyOf(lines));
  }

  /** Waits for a line that contains a text. */
  void await(String text) throws InterruptedException {
    if (awaitOutput(() -> transcript().first(text), TIMEOUT).isEmpty()) {
      throw failure("expected a line with '" + text + "'");
    }
  }

  /** Runs a process, which must succeed, and returns all its lines. */
  static Transcript run(String name, List<String> command)
      throws IOException, InterruptedException {
    try (Session session = new Session(name, command)) {
      return session.finish();
    }
  }

  /** Waits until the process has succeeded, and returns all its lines. */
  Transcript finish() throws InterruptedException {
    var _ = awaitOutput(Optional::empty, TIMEOUT);
    if (awaitExit(EXIT_TIMEOUT).orElse(-1) != 0) {
      throw failure("failed");
    }
    return transcript();
  }

  /** Waits until a guest has gone through its phases, and lets it power off. */
  Transcript measure(List<Guest.Phase> phases) throws InterruptedException {
    await(phases.getLast().to());
    awaitExit(EXIT_TIMEOUT);
    return transcript();
  }

  ClusterException failure(String problem) {
    return transcript()
        .failure(problem + (isAlive() ? "" : "; it has exited with " + exitCode().orElseThrow()));
  }
}
