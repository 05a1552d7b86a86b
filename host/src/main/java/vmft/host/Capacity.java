package vmft.host;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What this computer has to spare. Not thread-safe. */
final class Capacity {
  private static final long NANOS_PER_TICK = 10_000_000;

  private long idleTicks = Long.MAX_VALUE;
  private long measuredAt;

  /** Counts the page cache as free, which Java does not. */
  static long freeMiB() throws IOException {
    Matcher available =
        Pattern.compile("MemAvailable: +(\\d+) kB")
            .matcher(Files.readString(Path.of("/proc/meminfo")));
    return available.find() ? Long.parseLong(available.group(1)) >> 10 : 0;
  }

  /** The processors that were idle or ran niced work since the last call; 0 at the first. */
  double idleProcessors() throws IOException {
    String[] ticks = Files.readString(Path.of("/proc/stat")).split(" +", 7);
    long idle = Long.parseLong(ticks[2]) + Long.parseLong(ticks[4]) + Long.parseLong(ticks[5]);
    long now = System.nanoTime();
    double processors =
        (double) Math.max(0, idle - idleTicks) * NANOS_PER_TICK / (now - measuredAt);
    idleTicks = idle;
    measuredAt = now;
    return processors;
  }
}
