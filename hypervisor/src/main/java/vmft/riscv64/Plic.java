package vmft.riscv64;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import vmft.device.Device;
import vmft.device.StateWriter;

/**
 * The platform-level interrupt controller. It has 95 sources, and two contexts for each hart:
 * machine mode and supervisor mode.
 *
 * <p>A device that raises its line makes the source pending, and only a claim clears that: a
 * request cannot be retracted. As in QEMU's {@code sifive_plic}, only the next update by the device
 * makes the source pending again. A strictly level-triggered gateway would re-raise on completion,
 * and drivers written for QEMU's UART transmit interrupt would loop.
 */
@SuppressWarnings("ReferenceEquality") // identity is meant
public final class Plic implements Device {
  /** Sources are numbered from 1 to this. */
  public static final int SOURCES = 95;

  private static final int WORDS = 3;
  private static final int[] CONTEXT_INTERRUPTS = {RiscvEngine.MEIP, RiscvEngine.SEIP};
  private static final int PRIORITY_MASK = 7;

  private static final int PRIORITY = 0x0000;
  private static final int PENDING = 0x1000;
  private static final int ENABLE = 0x2000;
  private static final int ENABLE_STRIDE = 0x80;
  private static final int CONTEXT = 0x20_0000;
  private static final int CONTEXT_STRIDE = 0x1000;
  private static final int THRESHOLD = 0;
  private static final int CLAIM = 4;

  private final int[] priority = new int[SOURCES + 1];
  private final int[] pending = new int[WORDS];
  private final int[] claimed = new int[WORDS];
  private final int[][] enabled;
  private final int[] threshold;

  public Plic(int harts) {
    int contexts = CONTEXT_INTERRUPTS.length * harts;
    enabled = new int[contexts][WORDS];
    threshold = new int[contexts];
  }

  /** The wire from a source, 1 to {@link #SOURCES}. */
  public InterruptLine line(int source) {
    if (source < 1 || source > SOURCES) {
      throw new IllegalArgumentException(
          "interrupt source: expected 1.." + SOURCES + ", found " + source);
    }
    return high -> {
      if (high) {
        put(pending, source, true);
      }
    };
  }

  /** Interrupt lines into a hart, as bits of {@code mip}. */
  public int interrupts(int hart) {
    int interrupts = 0;
    for (int mode = 0; mode < CONTEXT_INTERRUPTS.length; mode++) {
      if (best(hart * CONTEXT_INTERRUPTS.length + mode) != 0) {
        interrupts |= CONTEXT_INTERRUPTS[mode];
      }
    }
    return interrupts;
  }

  /** The source that a claim would return: highest priority, then lowest number; 0 for none. */
  private int best(int context) {
    int best = 0;
    int bestPriority = threshold[context];
    for (int word = 0; word < WORDS; word++) {
      int candidates = pending[word] & ~claimed[word] & enabled[context][word];
      for (; candidates != 0; candidates &= candidates - 1) {
        int source = word * 32 + Integer.numberOfTrailingZeros(candidates);
        if (priority[source] > bestPriority) {
          best = source;
          bestPriority = priority[source];
        }
      }
    }
    return best;
  }

  @Override
  public long read(int offset, int size) {
    if (size != 4 || (offset & 3) != 0) {
      return 0;
    }
    if (offset >= CONTEXT) {
      return readContext((offset - CONTEXT) / CONTEXT_STRIDE, offset % CONTEXT_STRIDE);
    }
    return Integer.toUnsignedLong(readShared(offset));
  }

  /** The register for claims shows what a claim would return. */
  @Override
  public OptionalLong peek(int offset, int size) {
    int context = (offset - CONTEXT) / CONTEXT_STRIDE;
    boolean claims =
        offset >= CONTEXT && offset % CONTEXT_STRIDE == CLAIM && context < enabled.length;
    return OptionalLong.of(claims ? best(context) : read(offset, size));
  }

  private int readShared(int offset) {
    if (isPriority(offset)) {
      return priority[offset / 4];
    }
    if (isWord(offset - PENDING)) {
      return pending[(offset - PENDING) / 4];
    }
    int context = (offset - ENABLE) / ENABLE_STRIDE;
    return isEnable(offset) ? enabled[context][offset % ENABLE_STRIDE / 4] : 0;
  }

  private int readContext(int context, int register) {
    if (context >= enabled.length) {
      return 0;
    }
    return switch (register) {
      case THRESHOLD -> threshold[context];
      case CLAIM -> claim(context);
      default -> 0;
    };
  }

  private int claim(int context) {
    int source = best(context);
    if (source != 0) {
      put(pending, source, false);
      put(claimed, source, true);
    }
    return source;
  }

  @Override
  public void write(int offset, int size, long value) {
    if (size != 4 || (offset & 3) != 0) {
      return;
    }
    if (offset >= CONTEXT) {
      writeContext((offset - CONTEXT) / CONTEXT_STRIDE, offset % CONTEXT_STRIDE, (int) value);
    } else if (isPriority(offset)) {
      priority[offset / 4] = (int) value & PRIORITY_MASK;
    } else if (isEnable(offset)) {
      int word = offset % ENABLE_STRIDE / 4;
      enabled[(offset - ENABLE) / ENABLE_STRIDE][word] = (int) value & (word == 0 ? ~1 : ~0);
    }
  }

  private void writeContext(int context, int register, int value) {
    if (context >= enabled.length) {
      return;
    }
    if (register == THRESHOLD) {
      threshold[context] = value & PRIORITY_MASK;
    } else if (register == CLAIM && value > 0 && value <= SOURCES) {
      put(claimed, value, false);
    }
  }

  private static boolean isPriority(int offset) {
    return offset > PRIORITY && offset <= PRIORITY + 4 * SOURCES;
  }

  private boolean isEnable(int offset) {
    int relative = offset - ENABLE;
    return relative >= 0
        && relative < enabled.length * ENABLE_STRIDE
        && isWord(relative % ENABLE_STRIDE);
  }

  private static boolean isWord(int offset) {
    return offset >= 0 && offset < 4 * WORDS;
  }

  private static void put(int[] bits, int source, boolean value) {
    int bit = 1 << source % 32;
    if (value) {
      bits[source / 32] |= bit;
    } else {
      bits[source / 32] &= ~bit;
    }
  }

  private List<int[]> state() {
    List<int[]> state = new ArrayList<>(List.of(priority, pending, claimed, threshold));
    state.addAll(List.of(enabled));
    return state;
  }

  @Override
  public void reset() {
    for (int[] words : state()) {
      Arrays.fill(words, 0);
    }
  }

  @Override
  public void save(StateWriter out) {
    for (int[] words : state()) {
      Arrays.stream(words).forEach(out::putInt);
    }
  }

  @Override
  public void restore(ByteBuffer in) {
    for (int[] words : state()) {
      int mask = words == priority || words == threshold ? PRIORITY_MASK : -1;
      Arrays.setAll(words, i -> in.getInt() & mask);
    }
  }
}
