package vmft.api;

/**
 * A device of your own, with memory-mapped registers, an interrupt and access to RAM.
 *
 * <p>A device must be deterministic: it may depend only on the calls of these methods, and {@link
 * #save} must return all of its state. It must not read a clock, a file or random numbers, and your
 * program must not change it while it belongs to a machine. Traces do not contain its answers,
 * because a replay computes them again.
 *
 * <p>The machine calls a device on the thread that runs the guest. If a method throws, the machine
 * stops permanently with a {@link MachineException}. A device must not call its machine: that
 * throws {@link IllegalStateException}.
 *
 * <p>One object serves one machine. A second machine refuses it, even after the first is closed.
 *
 * @see MachineBuilder#device
 */
public interface Device {
  /**
   * Answers a load. The machine splits an access of 8 bytes, low word first.
   *
   * @param offset into the device's window of 64 KiB, at any alignment
   * @param size 1, 2 or 4 bytes
   * @return the value in the low {@code size} bytes
   */
  int read(int offset, int size);

  /**
   * Takes a store. The machine splits an access of 8 bytes, low word first.
   *
   * @param offset into the device's window of 64 KiB, at any alignment
   * @param size 1, 2 or 4 bytes
   * @param value in the low {@code size} bytes; the others are zero
   */
  void write(int offset, int size, int value);

  /**
   * Asks for a call of {@link #work}. The machine checks this after each load and store.
   *
   * @return whether the device needs to access RAM
   */
  default boolean hasWork() {
    return false;
  }

  /**
   * Accesses RAM. The machine calls this where the guest can stop next, usually within a few
   * instructions. The guest may access more registers until then.
   *
   * @param memory valid only during this call, and on its thread
   */
  default void work(Memory.Writable memory) {}

  /**
   * Tells the level of the interrupt line. The machine checks this after each load, store and
   * {@link #work}. The guest gets one interrupt each time the level rises.
   *
   * @return whether the line is high
   */
  default boolean interrupt() {
    return false;
  }

  /**
   * Returns the device's state, without changing it. The machine calls this often while it records.
   *
   * @return at most 1 MiB; equal states give equal bytes
   */
  byte[] save();

  /**
   * Returns to a state. At a reset, that is the state in which the machine got the device.
   *
   * @param state from {@link #save}, perhaps through a damaged file; throw if it is not valid, and
   *     the file is refused as {@link MachineException.Reason#BAD_INPUT}
   */
  void restore(byte[] state);
}
