package vmft.host.volume;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.util.concurrent.TimeUnit;

/** How fast a scrub reads. */
public enum Pace {
  /** The pace of the daily scrub, which guests do not notice. */
  SLOW(8 << 20),

  /** Damage seldom comes alone, so a find makes the rest urgent. */
  URGENT(128 << 20),

  /** An operator waits. */
  FULL(Long.MAX_VALUE);

  private final long bytesPerSecond;

  Pace(long bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Waits after so many bytes have been read. */
  void after(long bytes) throws InterruptedIOException {
    try {
      TimeUnit.NANOSECONDS.sleep(TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  /**
   * Returns a stream that reads a file at this pace. It pauses after each read, so the reader
   * should have a large buffer.
   */
  public InputStream limit(InputStream file) {
    return new FilterInputStream(file) {
      @Override
      public int read(byte[] into, int at, int length) throws IOException {
        int count = super.read(into, at, length);
        after(Math.max(0, count));
        return count;
      }
    };
  }
}
