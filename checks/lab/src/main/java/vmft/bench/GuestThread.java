package vmft.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * The thread of another process that runs a guest.
 *
 * @param folder of the thread in {@code /proc}
 */
record GuestThread(Path folder) {
  /**
   * The name that stands for all threads of the process, and for the children that it has waited
   * for.
   */
  static final String ALL = "*";

  /** The first thread whose name contains {@code name}. */
  static Optional<GuestThread> find(long process, String name) {

    try (Stream<Path> all = Files.list(Proc.folder(process).resolve("task"))) {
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
      return () -> Proc.cpuNanos(Proc.folder(process), Proc.OWN_TIME, Proc.CHILDREN_TIME);
    }
    return new LongSupplier() {
      private GuestThread thread;

      @Override
      public long getAsLong() {
        thread = thread == null ? find(process, name).orElse(null) : thread;
        return thread == null ? Proc.GONE : thread.cpuNanos();
      }
    };
  }

  long cpuNanos() {
    String exact = Proc.read(folder.resolve("schedstat"));
    return exact.isEmpty()
        ? Proc.cpuNanos(folder, Proc.OWN_TIME, Proc.OWN_TIME)
        : Long.parseLong(exact.split(" ", 2)[0]);
  }
}
