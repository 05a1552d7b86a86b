package vmft.testing;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** What the implementations of {@link FuzzTarget} share. */
public final class Fuzzing {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /** Code that may refuse its input. */
  @FunctionalInterface
  public interface Attempt {
    void run() throws Exception;
  }

  private Fuzzing() {}

  /** Runs a target's seeds and some damaged copies, the same ones each time, and closes it. */
  public static void briefly(FuzzTarget target, int inputs) throws Exception {
    try (target) {
      HostileInput.from(target.seeds().toArray(byte[][]::new))
          .refusedWith(NoRefusal.class)
          .inputs(inputs)
          .allocatingAtMost(target.maxAllocatedBytes())
          .feedTo(input -> target.run(new Steps(input)));
    }
  }

  /**
   * An exception that is never thrown, for targets that catch the refusals that they expect
   * themselves.
   */
  private static final class NoRefusal extends Exception {}

  /** Runs one input, and fails if it allocates too much. */
  static void run(FuzzTarget target, byte[] input) throws Exception {
    if (allocatedBy(target, input) > target.maxAllocatedBytes()) {
      long bytes = allocatedBy(target, input); // without the classes that the first try has loaded
      check(bytes <= target.maxAllocatedBytes(), "allocated bytes=%d", bytes);
    }
  }

  private static long allocatedBy(FuzzTarget target, byte[] input) throws Exception {
    long before = THREADS.getCurrentThreadAllocatedBytes();
    target.run(new Steps(input));
    return THREADS.getCurrentThreadAllocatedBytes() - before;
  }

  /**
   * Tolerates one kind of exception, the documented way to refuse.
   *
   * @return false if the input was refused
   */
  public static boolean accepts(Class<? extends Exception> refusal, Attempt attempt)
      throws Exception {
    try {
      attempt.run();
      return true;
    } catch (Exception e) {
      if (!refusal.isInstance(e)) {
        throw e;
      }
      return false;
    }
  }

  public static void check(boolean holds, String message, Object... values) {
    if (!holds) {
      throw new AssertionError(message.formatted(values));
    }
  }

  /** Creates a folder for the files of a target, which deletes it with {@link #delete}. */
  public static Path folder() {
    try {
      return Files.createTempDirectory("vmft-fuzz");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public static void delete(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
