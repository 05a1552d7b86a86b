package vmft.engine.jit.memory;

import vmft.engine.LargeBuffer;
import vmft.engine.jit.platform.NativeMemory;

/**
 * The RAM from which snapshots read the pages that have not changed. A reset would have to copy all
 * of those before it clears them, which takes seconds. So it leaves the old RAM to the snapshots,
 * and the last of them frees it. Thread-safe.
 */
final class Original {
  private LargeBuffer bytes;
  private int readers;

  /** The memory that the machine has left behind, or null while it still uses this RAM. */
  private NativeMemory.Large leftBehind;

  Original(LargeBuffer bytes) {
    this.bytes = bytes;
  }

  synchronized void addReader() {
    readers++;
  }

  synchronized void get(long offset, byte[] into, int at, int length) {
    bytes.get(offset, into, at, length);
  }

  /** Returns whether readers have got the machine's memory, which then has only zeros. */
  synchronized boolean take(NativeMemory.Large memory) {
    leftBehind = readers == 0 ? null : memory.moveAway().orElse(null);
    if (leftBehind != null) {
      bytes = leftBehind.bytes();
    }
    return leftBehind != null;
  }

  synchronized void removeReader() {
    if (--readers == 0 && leftBehind != null) {
      leftBehind.free();
    }
  }
}
