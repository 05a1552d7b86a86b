package vmft.soak;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Optional;

/** Reads the lines 1, 2, 3 and so on from a connection, and checks every byte. Thread-safe. */
final class NumberedLines {
  private final String name;
  private final int lineBytes;
  private long lines;
  private long bytes;
  private long waitsSince = System.nanoTime();
  private long longestWaitNanos;
  private String failure;

  /**
   * @param lineBytes spaces fill each line to this length
   */
  NumberedLines(String name, int lineBytes) {
    this.name = name;
    this.lineBytes = lineBytes;
  }

  static byte[] line(long number, int lineBytes) {
    String digits = Long.toString(number);
    int spaces = Math.max(0, lineBytes - digits.length() - 1);
    return (digits + " ".repeat(spaces) + "\n").getBytes(US_ASCII);
  }

  /** Reads until the stream ends or differs. */
  void read(InputStream connection) {
    InputStream in = new BufferedInputStream(connection);
    try {
      for (long number = 1; ; number++) {
        byte[] expected = line(number, lineBytes);
        byte[] found = in.readNBytes(expected.length);
        if (!Arrays.equals(found, expected)) {
          throw new IOException(
              "expected line %d, found %s"
                  .formatted(
                      number,
                      found.length < expected.length
                          ? "the end"
                          : "'" + new String(found, US_ASCII).strip() + "'"));
        }
        count(found.length);
      }
    } catch (IOException e) {
      fail(e);
    }
  }

  private synchronized void count(int length) {
    long now = System.nanoTime();
    longestWaitNanos = Math.max(longestWaitNanos, now - waitsSince);
    waitsSince = now;
    lines++;
    bytes += length;
  }

  synchronized void fail(IOException cause) {
    failure = failure == null ? name + ": " + cause.getMessage() : failure;
  }

  /** Begins a new measurement of {@link #longestWaitMillis}. */
  synchronized void restartClock() {
    waitsSince = System.nanoTime();
    longestWaitNanos = 0;
  }

  synchronized long longestWaitMillis() {
    return longestWaitNanos / 1_000_000;
  }

  synchronized long lines() {
    return lines;
  }

  synchronized long bytes() {
    return bytes;
  }

  synchronized Optional<String> failure() {
    return Optional.ofNullable(failure);
  }

  String name() {
    return name;
  }
}
