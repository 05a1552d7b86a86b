package vmft.soak.connections;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/** A range of an endless random pattern, which clients and server both know. */
record Payload(long offset, int size) {
  /** A prime, so that a buffer that is lost or repeated shifts the pattern. */
  private static final int PERIOD = 131_071;

  private static final int CHUNK = 65_536;

  /** One period, and the first chunk of the next. */
  private static final byte[] PATTERN = new byte[PERIOD + CHUNK];

  static {
    new Random(PERIOD).nextBytes(PATTERN);
    System.arraycopy(PATTERN, 0, PATTERN, PERIOD, CHUNK);
  }

  static Payload random(Random random, int size) {
    return new Payload(random.nextInt(PERIOD), size);
  }

  /** What the server must learn first. */
  static Payload pattern() {
    return new Payload(0, PATTERN.length);
  }

  /** The range of the same size that follows. */
  Payload next() {
    return new Payload(offset + size, size);
  }

  List<Payload> chunks() {
    return IntStream.iterate(0, done -> done < size, done -> done + CHUNK)
        .mapToObj(done -> new Payload(offset + done, Math.min(CHUNK, size - done)))
        .toList();
  }

  /** Returns the payload's bytes. The payload must not be longer than one chunk. */
  byte[] bytes() {
    int start = (int) (offset % PERIOD);
    return Arrays.copyOfRange(PATTERN, start, start + size);
  }

  /** Throws unless exactly these bytes have arrived. */
  void verify(byte[] found) throws IOException {
    if (found.length != size) {
      throw new IOException("%d bytes arrived instead of %d".formatted(found.length, size));
    }
    int wrong = Arrays.mismatch(bytes(), found);
    if (wrong >= 0) {
      throw new IOException("byte %d of %d is wrong".formatted(wrong, size));
    }
  }

  /** Returns offset and size, as the server's steps take them. */
  @Override
  public String toString() {
    return offset + " " + size;
  }
}
