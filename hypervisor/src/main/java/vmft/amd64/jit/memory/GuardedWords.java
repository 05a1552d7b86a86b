package vmft.amd64.jit.memory;

import vmft.engine.jit.memory.Ram;
import vmft.engine.jit.platform.NativeMemory;

/**
 * A bitmap with one bit for each eight bytes of RAM. A bit is set if a translation or code may have
 * been derived from those bytes. A kernel mostly stores to entries of its page tables that no walk
 * has used, and the bitmap lets generated code do that without Java.
 */
final class GuardedWords {
  private static final int SHIFT = Context.GUARDS_SHIFT;

  private final NativeMemory bits;
  private final long ramAddress;

  GuardedWords(Ram ram) {
    bits = NativeMemory.data((int) (ram.size >> SHIFT));
    ramAddress = ram.address;
  }

  /** Returns the value for {@link Context#GUARDS}. */
  long origin() {
    return bits.address() - (ramAddress >> SHIFT);
  }

  void set(long physical, boolean isGuarded) {
    int at = (int) (physical >> SHIFT);
    int bit = 1 << (physical / Long.BYTES & 7);
    int old = bits.bytes().get(at);
    bits.bytes().put(at, (byte) (isGuarded ? old | bit : old & ~bit));
  }

  void setPage(int page, boolean isGuarded) {
    int bytes = Context.PAGE >> SHIFT;
    for (int at = page * bytes; at < (page + 1) * bytes; at += Long.BYTES) {
      bits.bytes().putLong(at, isGuarded ? -1 : 0);
    }
  }

  void free() {
    bits.free();
  }
}
