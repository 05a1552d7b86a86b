package vmft.bench;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import vmft.cluster.Programs;

/** Counts the system calls of some processes with {@code perf}, which slows them down a little. */
final class SystemCalls implements AutoCloseable {
  private static final String EVENT = "--event=raw_syscalls:sys_enter";
  private static final Pattern COUNT = Pattern.compile("^(\\d+),");

  private final Session perf;

  private SystemCalls(Session perf) {
    this.perf = perf;
  }

  /** Empty if perf is missing, or may not use the kernel's tracepoints. */
  static Optional<SystemCalls> start(List<ProcessHandle> processes)
      throws IOException, InterruptedException {
    if (Programs.attempt("env", "perf", "stat", EVENT, "true").exitCode() != 0) {
      return Optional.empty();
    }
    String all = processes.stream().map(it -> "" + it.pid()).collect(Collectors.joining(","));
    Session perf =
        new Session(
            "perf",
            List.of(
                "perf",
                "stat",
                "-x,",
                EVENT,
                "--pid=" + all,
                "sh",
                "-c",
                "echo counting; read line"));
    perf.await("counting");
    return Optional.of(new SystemCalls(perf));
  }

  /** Ends the counting. */
  double total() throws IOException, InterruptedException {
    perf.type("");
    return Double.parseDouble(perf.finish().require(COUNT));
  }

  @Override
  public void close() {
    perf.close();
  }
}
