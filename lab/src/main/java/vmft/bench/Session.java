package vmft.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import vmft.bench.Transcript.Line;
import vmft.cluster.ChildProcess;
import vmft.cluster.ClusterException;

/** A process of a benchmark, with its output and its error messages as timed lines. Thread-safe. */
final class Session extends ChildProcess {
  private static final Duration TIMEOUT = Duration.ofMinutes(30);
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(10);

  /** The process ends with this one, even after SIGKILL. */
  private static final List<String> WRAPPER =
      List.of("sh", "-c", "exec setpriv --pdeathsig KILL \"$@\" 2>&1", "sh");

  /** The first one stands for the start of the process. */
  private final List<Line> lines =
      new ArrayList<>(List.of(new Line("", new Lap(System.nanoTime(), 0, 0, 0))));

  /** Starts a process, which ends at the latest with the calling thread. */
  Session(Workbench bench, String name, List<String> command) throws IOException {
    this(bench, name, command, GuestThread.ALL, () -> 0);
  }

  /**
   * @param thread part of the name of the thread that runs the guest
   * @param logBytes reads the size of its log
   */
  Session(Workbench bench, String name, List<String> command, String thread, LongSupplier logBytes)
      throws IOException {
    super(name, Workbench.concat(WRAPPER, command), bench.log(name));
    LongSupplier guestCpu = GuestThread.cpuNanos(pid(), thread);
    read(
        text ->
            add(
                new Line(
                    text.strip(),
                    new Lap(
                        System.nanoTime(),
                        guestCpu.getAsLong(),
                        cpuNanos(),
                        logBytes.getAsLong()))),
        () -> {});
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

  /** Waits for the end of the process, and tells whether its status was 0. */
  boolean succeeds() throws InterruptedException {
    var unused = awaitOutput(Optional::empty, TIMEOUT);
    return awaitExit(EXIT_TIMEOUT).orElse(-1) == 0;
  }

  /** Waits for the end of the process, which must succeed, and returns all its lines. */
  Transcript finish() throws InterruptedException {
    if (!succeeds()) {
      throw failure("failed");
    }
    return transcript();
  }

  /** Waits until a guest has gone through its phases, and lets it power off. */
  Map<Guest.Phase, Lap> measure(List<Guest.Phase> phases) throws InterruptedException {
    await(phases.get(phases.size() - 1).to());
    awaitExit(EXIT_TIMEOUT);
    return phases.stream().collect(Collectors.toMap(phase -> phase, transcript()::lap));
  }

  ClusterException failure(String problem) {
    return transcript()
        .failure(problem + (isAlive() ? "" : "; it has exited with " + exitCode().orElseThrow()));
  }
}
