package vmft.soak;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.cluster.Pair;
import vmft.replica.ReplicaStatus;

/** Samples a pair and its guest's console during a soak. Confined to one thread. */
final class SoakMonitor {
  private final Pair pair;
  private final long startNanos = System.nanoTime();
  final Memory primaryMemory = new Memory();
  final Memory backupMemory = new Memory();
  final Console console = new Console();
  private ReplicaStatus primary;
  private ReplicaStatus backup;
  private long maxLagNanos;

  private long lineNanos = startNanos;
  private long lineLogBytes;
  private long lineMaxLagNanos;

  SoakMonitor(Pair pair) {
    this.pair = pair;
  }

  /** Takes a sample; call it often, because peaks between two samples are missed. */
  void sample() throws IOException {
    primaryMemory.read(pair.primary().pid());
    backupMemory.read(pair.backup().pid());
    primary = pair.primary().status().orElse(primary);
    backup = pair.backup().status().orElse(backup);
    if (primary != null) {
      lineMaxLagNanos = Math.max(lineMaxLagNanos, primary.pace().lagNanos());
      maxLagNanos = Math.max(maxLagNanos, primary.pace().lagNanos());
    }
    console.read(pair.console("primary"));
  }

  /** One line about the time since the last one. */
  String line() {
    long now = System.nanoTime();
    double rate = (logBytes() - lineLogBytes) * 1e9 / Math.max(1, now - lineNanos);
    String line =
        String.format(
            Locale.ROOT,
            "%6.1f min  %s  round %d, %,d M instructions, log %.0f kB/s, lag <= %d ms, %d digests"
                + " equal, %d + %d MiB",
            (now - startNanos) / 60e9,
            pair.isProtected() ? "PROTECTED" : "NOT PROTECTED",
            console.rounds,
            instructions() / 1_000_000,
            rate / 1e3,
            lineMaxLagNanos / 1_000_000,
            digests(),
            primaryMemory.residentMib,
            backupMemory.residentMib);
    lineNanos = now;
    lineLogBytes = logBytes();
    lineMaxLagNanos = 0;
    return line;
  }

  long instructions() {
    return primary == null ? 0 : primary.count();
  }

  long logBytes() {
    return primary == null ? 0 : primary.log().logBytes();
  }

  /** Digests that the backup compared and found equal. */
  long digests() {
    return backup == null ? 0 : backup.log().digestsCompared();
  }

  double seconds() {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  double maxLagMillis() {
    return maxLagNanos / 1e6;
  }

  /** A process's share of physical memory. */
  static final class Memory {
    private static final Pattern RESIDENT = Pattern.compile("VmRSS:\\s+(\\d+) kB");
    private static final Pattern PEAK = Pattern.compile("VmHWM:\\s+(\\d+) kB");

    long residentMib;
    long peakMib;

    void read(long pid) {
      try {
        parse(Files.readString(Path.of("/proc/" + pid + "/status")));
      } catch (IOException e) {
        // The process has ended; the last values remain.
      }
    }

    /** Reads /proc/PID/status, see proc(5). A zombie has no values. */
    void parse(String status) {
      Matcher resident = RESIDENT.matcher(status);
      Matcher peak = PEAK.matcher(status);
      if (resident.find() && peak.find()) {
        residentMib = (Long.parseLong(resident.group(1)) + 1023) >> 10;
        peakMib = (Long.parseLong(peak.group(1)) + 1023) >> 10;
      }
    }
  }

  /** What the workload {@code mixed} prints on the guest's console. */
  static final class Console {
    private static final Pattern ROUND = Pattern.compile("mixed: round (\\d+) checksum");

    /** Printed by the guest's init when the workload found no error. */
    private static final String SUCCESS = "vmft: ended with 0";

    int rounds;
    boolean inOrder = true;
    boolean succeeded;
    private long position;
    private String partialLine = "";

    void read(Path file) throws IOException {
      if (Files.exists(file)) {
        try (InputStream in = Files.newInputStream(file)) {
          in.skipNBytes(position);
          byte[] bytes = in.readAllBytes();
          position += bytes.length;
          add(new String(bytes, ISO_8859_1));
        }
      }
    }

    void add(String text) {
      String all = partialLine + text;
      int end = all.lastIndexOf('\n') + 1;
      String lines = all.substring(0, end);
      partialLine = all.substring(end);
      Matcher round = ROUND.matcher(lines);
      while (round.find()) {
        int number = Integer.parseInt(round.group(1));
        inOrder &= number == rounds + 1;
        rounds = number;
      }
      succeeded |= lines.contains(SUCCESS);
    }
  }
}
