package vmft.testing;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Feeds a parser with damaged copies of valid inputs, and with random bytes. The parser may accept
 * or refuse them, but must not fail in any other way, hang, or allocate much memory.
 *
 * <p>Where a checksum would hide the parser behind it, let the parser under test compute it anew.
 */
public final class HostileInput {
  /** Multiplies the number of inputs, for a long search. */
  private static final int EFFORT = Integer.getInteger("vmft.hostileEffort", 1);

  private static final long TIMEOUT_MILLIS = TimeUnit.MINUTES.toMillis(1) * EFFORT;
  private static final int RANDOM_BYTES = 64;

  /** Headers are there. */
  private static final int START_BYTES = 64;

  private static final int SHOWN_BYTES = 4096;
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private final List<byte[]> valid;
  private Class<? extends Exception> refusal = IllegalArgumentException.class;
  private int inputs = 500;
  private long maxBytes = 1 << 20;

  private volatile int seed;
  private volatile byte[] input = {};
  private volatile Throwable fault;

  /** The code under test. */
  @FunctionalInterface
  public interface Parser {
    void parse(byte[] input) throws Exception;
  }

  private HostileInput(List<byte[]> valid) {
    this.valid = valid;
  }

  /** Starts from inputs that the parser accepts. */
  public static HostileInput from(byte[]... valid) {
    return new HostileInput(List.of(valid));
  }

  public static HostileInput from(String... valid) {
    return new HostileInput(
        Stream.of(valid).map(text -> text.getBytes(StandardCharsets.UTF_8)).toList());
  }

  /** How the parser refuses an input, with a message of one line. */
  public HostileInput refusedWith(Class<? extends Exception> type) {
    refusal = type;
    return this;
  }

  public HostileInput inputs(int number) {
    inputs = number;
    return this;
  }

  /** The heap that the parser may use for one input; 1 MiB by default. */
  public HostileInput allocatingAtMost(long bytes) {
    maxBytes = bytes;
    return this;
  }

  /**
   * @throws AssertionError with the input that the parser does not survive
   */
  public void feedTo(Parser parser) {
    Thread thread = new Thread(() -> feedAll(parser), "parser");
    thread.setDaemon(true);
    thread.start();
    try {
      thread.join(TIMEOUT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (thread.isAlive()) {
      fault = new IllegalStateException("the parser hangs");
      fault.setStackTrace(thread.getStackTrace());
    }
    if (fault != null) {
      String hex = HexFormat.of().formatHex(input, 0, Math.min(input.length, SHOWN_BYTES));
      throw new AssertionError(
          String.format("seed=%d bytes=%d input=%s: %s", seed, input.length, hex, fault), fault);
    }
  }

  /** Feeds a parser of text without line ends, as {@link #feedTo} feeds one of bytes. */
  public void feedTextTo(Consumer<String> parser) {
    feedTo(bytes ->
        parser.accept(new String(bytes, StandardCharsets.UTF_8).replaceAll("\\p{Cntrl}", "?")));
  }

  private void feedAll(Parser parser) {
    try {
      for (byte[] accepted : valid) {
        input = accepted;
        parser.parse(accepted.clone());
      }
      for (int next = 1; next <= inputs * EFFORT; next++) {
        seed = next;
        input = next(new Random(next));
        long used = bytesToParse(parser);
        if (used > maxBytes) {
          used = bytesToParse(parser); // without the classes that the first try has loaded
        }
        if (used > maxBytes) {
          throw new IllegalStateException(
              "expected the parser to allocate at most " + maxBytes + " bytes, found " + used);
        }
      }
    } catch (Throwable e) { // an OutOfMemoryError is a fault, too
      fault = e;
    }
  }

  private long bytesToParse(Parser parser) throws Exception {
    byte[] copy = input.clone();
    long before = THREADS.getCurrentThreadAllocatedBytes();
    try {
      parser.parse(copy);
    } catch (Exception e) {
      if (!refusal.isInstance(e) || String.valueOf(e.getMessage()).contains("\n")) {
        throw e;
      }
    }
    return THREADS.getCurrentThreadAllocatedBytes() - before;
  }

  private byte[] next(Random random) {
    if (random.nextInt(16) == 0) {
      return randomBytes(random.nextInt(RANDOM_BYTES), random);
    }
    byte[] bytes = valid.get(random.nextInt(valid.size())).clone();
    for (int damages = random.nextInt(3); damages >= 0; damages--) {
      bytes = damage(bytes, random);
    }
    return bytes;
  }

  private static byte[] damage(byte[] bytes, Random random) {
    if (bytes.length == 0) {
      return randomBytes(1, random);
    }
    int at =
        random.nextInt(random.nextBoolean() ? Math.min(bytes.length, START_BYTES) : bytes.length);
    switch (random.nextInt(8)) {
      case 0 -> {
        return Arrays.copyOf(bytes, at);
      }
      case 1 -> {
        byte[] more = randomBytes(bytes.length + 1 + random.nextInt(RANDOM_BYTES), random);
        System.arraycopy(bytes, 0, more, 0, bytes.length);
        return more;
      }
      case 2 -> {
        int to = random.nextInt(bytes.length);
        System.arraycopy(bytes, at, bytes, to, Math.min(8, bytes.length - Math.max(at, to)));
      }
      case 3, 4 -> bytes[at] ^= (byte) (1 << random.nextInt(8));
      default -> putNumber(bytes, at, random);
    }
    return bytes;
  }

  /** Replaces what may be a number by one at which calculations go wrong. */
  private static void putNumber(byte[] bytes, int at, Random random) {
    int size = Math.min(1 << random.nextInt(4), bytes.length - at);
    long most = -1L >>> 65 - 8 * size;
    long[] values = {
      0, 1, -1, most, ~most, most - 7, bytes.length, bytes.length - at, 1L << random.nextInt(64)
    };
    long value = values[random.nextInt(values.length)] + random.nextInt(3) / 2;
    boolean bigEndian = random.nextBoolean();
    for (int i = 0; i < size; i++) {
      bytes[at + i] = (byte) (value >>> 8 * (bigEndian ? size - 1 - i : i));
    }
  }

  private static byte[] randomBytes(int length, Random random) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }
}
