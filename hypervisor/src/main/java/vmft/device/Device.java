package vmft.device;

import java.nio.ByteBuffer;
import java.util.OptionalLong;
import vmft.log.LogEntry.OutputKind;

/**
 * A device behind a window of physical addresses.
 *
 * <p>The guest accesses registers while it runs, often where the hart cannot stop. An access may
 * therefore only change registers. DMA and outputs wait for {@link #service}, which runs while the
 * hart is stopped, at the same count on both replicas. Events from outside also arrive only while
 * the hart is stopped.
 */
public interface Device {

  /**
   * @param offset into the window, any alignment
   * @param size 1, 2 or 4 bytes
   * @return the value, zero-extended; 0 where no register of this size exists
   */
  long read(int offset, int size);

  /**
   * Reads a register for a debugger, without changing anything. Returns empty where that is
   * impossible.
   */
  default OptionalLong peek(int offset, int size) {
    return OptionalLong.empty();
  }

  /**
   * @param offset into the window, any alignment
   * @param size 1, 2 or 4 bytes
   * @param value zero-extended; ignored where no register of this size exists
   */
  void write(int offset, int size, long value);

  /** Whether the hart must stop soon to let {@link #service} run. */
  default boolean needsService() {
    return false;
  }

  /** Does the work that register accesses have requested. */
  default void service() {}

  /** Restores the power-on state, except for persistent content such as disk blocks. */
  void reset();

  /**
   * Writes all state except persistent content. Only after {@link #service}, when no work is
   * pending.
   */
  void save(StateWriter out);

  /**
   * Restores what {@link #save} wrote.
   *
   * @throws RuntimeException if the bytes, which may come from a hostile file, are no valid state
   */
  void restore(ByteBuffer in);

  /** Writes what state digests compare, with checksums in place of bulk data. */
  default void fingerprint(StateWriter out) {
    save(out);
  }

  /** A wire to the interrupt controller. */
  @FunctionalInterface
  interface InterruptLine {
    /** Sets the current level. Devices call this on every update, even if nothing changed. */
    void set(boolean high);
  }

  /** Takes the outputs that a device produces. */
  @FunctionalInterface
  interface OutputSink {
    /**
     * @param data must not change afterwards
     */
    void produce(OutputKind kind, byte[] data);
  }

  /** A device that receives console input. */
  interface ConsoleInput {
    /** Whether the device has room for another byte. */
    boolean acceptsInput();

    /**
     * @param value 0 to 255
     * @throws IllegalStateException if the device has no room
     */
    void receive(int value);
  }

  /** The next value of a saved state; 0 if a version without it has saved the state. */
  static long getLongIfSaved(ByteBuffer in) {
    return in.hasRemaining() ? in.getLong() : 0;
  }

  /** The low or high word of a 64-bit register that the guest accesses in two halves. */
  static long word(long register, boolean high) {
    return high ? register >>> 32 : register & 0xffff_ffffL;
  }

  /** The register with one of its words replaced. */
  static long withWord(long register, boolean high, long word) {
    return high ? register & 0xffff_ffffL | word << 32 : register & ~0xffff_ffffL | word;
  }
}
