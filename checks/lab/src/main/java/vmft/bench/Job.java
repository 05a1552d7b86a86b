package vmft.bench;

import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The work that a thread of vmft does for a request. The thread's name tells it. */
enum Job {
  GUEST("guests", "replica|primary|backup"),
  GATEWAY("gateways", "gateway"),
  SWITCH("switches", "(gateways|switch)-\\d.*"),
  CABLE("frames for the guest", "switch-client.*|card.*"),
  CHANNEL("logging channel", "channel-.*|heartbeat.*|alarm"),
  DISK("disks", "(disk|volume|nbd|file).*"),
  JAVA("Java's compilers and collector", "C[12] Compiler.*|VM .*");

  final String label;

  @SuppressWarnings("ImmutableEnumChecker") // it has no state
  private final Predicate<String> isDoneBy;

  Job(String label, String names) {
    this.label = label;
    this.isDoneBy = Pattern.compile(names).asMatchPredicate();
  }

  /** The CPU time of its threads among these processes. */
  double cpuMicros(List<ProcessHandle> processes) {
    return threads(processes)
            .filter(it -> isDoneBy.test(Proc.read(it.resolve("comm")).strip()))
            .mapToLong(it -> Math.max(0, new GuestThread(it).cpuNanos()))
            .sum()
        / 1e3;
  }

  /** How often any thread of these processes has slept. */
  static double wakeUps(List<ProcessHandle> processes) {
    return threads(processes)
        .mapToLong(it -> Proc.number(it.resolve("status"), "voluntary_ctxt_switches"))
        .sum();
  }

  private static Stream<Path> threads(List<ProcessHandle> processes) {
    return processes.stream()
        .flatMap(
            it -> Stream.ofNullable(Proc.folder(it.pid()).resolve("task").toFile().listFiles()))
        .flatMap(Stream::of)
        .map(File::toPath);
  }
}
