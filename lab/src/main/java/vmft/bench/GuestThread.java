package vmft.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The thread of another process that runs a guest.
 *
 * @param folder of the thread in {@code /proc}
 */
record GuestThread(Path folder) {
  /** In place of a name: all threads of the process, and the children that it has waited for. */
  static final String ALL = "*";

  /** In place of a time: the thread has ended, or has not begun. */
  static final long GONE = -1;

  /** Fields of /proc/PID/stat, counted from the one after the name. */
  private static final int UTIME = 11;

  private static final int STIME = 12;
  private static final int CHILDREN_STIME = 14;
  private static final long NANOS_PER_TICK = 10_000_000;

  /** The first thread whose name contains {@code name}. */
  static Optional<GuestThread> find(long process, String name) {
    Path threads = Path.of("/proc", Long.toString(process), "task");
    try (Stream<Path> all = Files.list(threads)) {
      return all.filter(thread -> Proc.read(thread.resolve("comm")).contains(name))
          .findFirst()
          .map(GuestThread::new);
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Reads a thread's CPU time. Looks the thread up at each reading until it is there. */
  static LongSupplier cpuNanos(long process, String name) {
    if (name.equals(ALL)) {
      return () -> new GuestThread(Path.of("/proc/" + process)).coarseCpuNanos(CHILDREN_STIME);
    }
    return new LongSupplier() {
      private GuestThread thread;

      @Override
      public long getAsLong() {
        thread = thread == null ? find(process, name).orElse(null) : thread;
        return thread == null ? GONE : thread.cpuNanos();
      }
    };
  }

  long cpuNanos() {
    String exact = Proc.read(folder.resolve("schedstat"));
    return exact.isEmpty() ? coarseCpuNanos(STIME) : Long.parseLong(exact.split(" ", 2)[0]);
  }

  /** The sum of the times in ticks, up to this field. */
  private long coarseCpuNanos(int last) {
    String stat = Proc.read(folder.resolve("stat"));
    if (stat.isEmpty()) {
      return GONE;
    }
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return Arrays.stream(fields, UTIME, last + 1).mapToLong(Long::parseLong).sum() * NANOS_PER_TICK;
  }
}
