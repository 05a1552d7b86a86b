package vmft.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import vmft.cluster.ClusterException;
import vmft.demo.harness.ConsoleProcess;

/** A process of a benchmark, with its output and its error messages as timed lines. */
final class Session implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(30);

  /** The process ends with this one, even after SIGKILL. */
  private static final List<String> WRAPPER =
      List.of("sh", "-c", "exec setpriv --pdeathsig KILL \"$@\" 2>&1", "sh");

  private final String name;
  private final ConsoleProcess process;

  /** Starts a process, which ends at the latest with the calling thread. */
  Session(Workbench bench, String name, List<String> command) throws IOException {
    this.name = name;
    process =
        ConsoleProcess.start(bench.cluster(), Workbench.concat(WRAPPER, command), bench.log(name));
  }

  /** Waits for a line that contains a text. */
  void await(String text) throws InterruptedException {
    if (process.await(0, line -> line.contains(text), TIMEOUT).isEmpty()) {
      throw failure("expected '" + text + "'");
    }
  }

  /** Waits for the end of the process, and tells whether its status was 0. */
  boolean succeeds() throws InterruptedException {
    var unused = process.await(0, line -> false, TIMEOUT);
    return process.awaitExit(Duration.ofSeconds(10)).orElse(-1) == 0;
  }

  /** Waits for the end of the process, which must succeed, and returns all its lines. */
  Transcript finish() throws InterruptedException {
    if (!succeeds()) {
      throw failure("failed");
    }
    return transcript();
  }

  Transcript transcript() {
    return new Transcript(name, process.since(0));
  }

  boolean isAlive() {
    return process.isAlive();
  }

  ClusterException failure(String problem) {
    String last = process.last().isEmpty() ? "" : "; last line: " + process.last();
    String end =
        process.isAlive() ? "" : "; it has exited with " + process.exitCode().orElseThrow();
    return new ClusterException(name + ": " + problem + end + last);
  }

  /** Also kills its children, which would disturb the next run while they end. */
  @Override
  public void close() {
    List<ProcessHandle> children =
        ProcessHandle.of(process.pid()).filter(it -> process.isAlive()).stream()
            .flatMap(ProcessHandle::descendants)
            .toList();
    process.close();
    children.forEach(ProcessHandle::destroyForcibly);
  }
}
