package vmft.bench;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What Linux tells about processes; see proc(5). A process that has ended has nothing to tell. */
public final class Proc {
  /** The time of a thread or process that has ended, or has not begun. */
  static final long GONE = -1;

  private static final long NANOS_PER_TICK = 10_000_000;

  // Fields of the file stat. The time in the kernel follows each.
  static final int OWN_TIME = 14;
  static final int CHILDREN_TIME = 16;

  /**
   * @param mebibytes proportional set size
   */
  public record Cost(double mebibytes, double percentOfCore) {}

  private Proc() {}

  /** What processes cost together during the next seconds. */
  public static Cost watch(List<ProcessHandle> processes, int seconds) throws InterruptedException {
    double before = cpuSeconds(processes);
    TimeUnit.SECONDS.sleep(seconds);
    double cores = (cpuSeconds(processes) - before) / seconds;
    // The memory keeper has the memory of its replica.
    long kibibytes =
        processes.stream()
            .filter(it -> !read(it.pid(), "comm").startsWith("vmft-memory"))
            .mapToLong(it -> number(it.pid(), "smaps_rollup", "Pss"))
            .sum();
    return new Cost(kibibytes / 1024.0, 100 * cores);
  }

  /** Includes their children that have ended. */
  static double cpuSeconds(List<ProcessHandle> processes) {
    return processes.stream().mapToDouble(it -> seconds(it, OWN_TIME)).sum();
  }

  /** Returns the CPU time of the children that have ended. */
  static double childrenCpuSeconds(ProcessHandle parent) {
    return seconds(parent, CHILDREN_TIME);
  }

  private static double seconds(ProcessHandle process, int first) {
    return Math.max(0, cpuNanos(folder(process.pid()), first, CHILDREN_TIME)) / 1e9;
  }

  /** The sum of a thread's or process's times from one field to another, or {@link #GONE}. */
  static long cpuNanos(Path folder, int first, int last) {
    String stat = read(folder.resolve("stat"));
    if (stat.isEmpty()) {
      return GONE;
    }
    // The second field is the name, which may have blanks.
    String[] fromSecond = stat.substring(stat.lastIndexOf(')') + 1).split(" ", -1);
    return Arrays.stream(fromSecond, first - 2, last).mapToLong(Long::parseLong).sum()
        * NANOS_PER_TICK;
  }

  static Path folder(long pid) {
    return Path.of("/proc", Long.toString(pid));
  }

  /** One of a process's files, or an empty text. */
  public static String read(long pid, String file) {
    return read(folder(pid).resolve(file));
  }

  static String read(Path file) {
    try {
      return Files.readString(file, ISO_8859_1);
    } catch (IOException e) {
      return "";
    }
  }

  /** The number in the line "NAME: NUMBER" of such a file, or 0. */
  public static long number(long pid, String file, String name) {
    return number(folder(pid).resolve(file), name);
  }

  static long number(Path file, String name) {
    Matcher line = Pattern.compile("(?m)^" + name + ":\\s+(\\d+)").matcher(read(file));
    return line.find() ? Long.parseLong(line.group(1)) : 0;
  }
}
