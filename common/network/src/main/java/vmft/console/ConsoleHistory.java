package vmft.console;

import java.util.Arrays;

/**
 * The most recent console output, addressed by offset since power-on. Thread-safe; lock the object
 * to make several calls see the same state.
 */
public final class ConsoleHistory {
  /** Some thousand lines, enough for a kernel's boot messages. */
  public static final int CAPACITY = 256 << 10;

  private final byte[] ring = new byte[CAPACITY];
  private long end;

  /** Offset of the first byte that was ever stored. */
  private long first;

  /** Continues the output of a machine that has written this many bytes elsewhere. */
  public synchronized void continueAt(long offset) {
    first = offset;
    end = offset;
  }

  public synchronized void append(byte[] bytes) {
    int skipped = Math.max(0, bytes.length - CAPACITY);
    end += skipped;
    for (int from = skipped; from < bytes.length; ) {
      int at = (int) (end % CAPACITY);
      int count = Math.min(bytes.length - from, CAPACITY - at);
      System.arraycopy(bytes, from, ring, at, count);
      from += count;
      end += count;
    }
    notifyAll();
  }

  /** Waits until there is output after an offset. */
  public synchronized void awaitAfter(long offset) throws InterruptedException {
    while (end <= offset) {
      wait();
    }
  }

  /** Offset of the oldest byte still stored. */
  public synchronized long start() {
    return Math.max(first, end - CAPACITY);
  }

  /** Offset after the newest byte. */
  public synchronized long end() {
    return end;
  }

  /**
   * Reads up to {@code most} bytes; may return fewer, and none only at the end.
   *
   * @param from between {@link #start} and {@link #end}
   */
  public synchronized byte[] read(long from, int most) {
    if (from < start() || from > end) {
      throw new IllegalArgumentException(
          "console history: expected " + start() + ".." + end + ", found " + from);
    }
    int at = (int) (from % CAPACITY);
    int count = (int) Math.min(Math.min(most, end - from), CAPACITY - at);
    return Arrays.copyOfRange(ring, at, at + count);
  }

  /** Everything that is stored. */
  public synchronized byte[] readAll() {
    byte[] all = new byte[(int) (end - start())];
    for (int done = 0; done < all.length; ) {
      byte[] part = read(start() + done, all.length - done);
      System.arraycopy(part, 0, all, done, part.length);
      done += part.length;
    }
    return all;
  }
}
