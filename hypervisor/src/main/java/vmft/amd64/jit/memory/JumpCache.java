package vmft.amd64.jit.memory;

import vmft.engine.jit.platform.NativeMemory;

/**
 * The tables that lead an indirect jump to its code. An entry is only a guess, because the code
 * checks its own address. So all contexts of a mode share one cache, and hundreds of processes of a
 * server need no more room in the host's caches than one. Constants are offsets in it.
 */
public final class JumpCache {
  /**
   * The first table. It is indexed by a hash of the target, and holds the address of code that
   * checks whether it is the target's.
   */
  public static final int JUMPS = 0;

  public static final int JUMP_BITS = 15;
  public static final int HASH = 0x9e3779b1;

  /**
   * The second table, which finds code whatever its virtual address is. A target's place is its
   * offset plus its entry in {@link Context#RECENT_CODE}. The table is indexed by a hash of that
   * place, and holds the place and the address of its code.
   */
  public static final int PLACES = JUMPS + (Long.BYTES << JUMP_BITS);

  public static final int PLACE_BITS = 14;

  private final NativeMemory memory = NativeMemory.huge(NativeMemory.HUGE_PAGE);

  /** Returns the value for {@link Context#JUMP_CACHE} in the context with this base. */
  long wordsFrom(long base) {
    return (memory.address() - base) / Long.BYTES;
  }

  public void remember(long target, CodePage page, long hostCode) {
    memory.bytes().putLong(JUMPS + hash((int) target, JUMP_BITS) * Long.BYTES, hostCode);
    int place = page.number * Context.PAGE | (int) target & Context.PAGE - 1;
    int entry = PLACES + hash(place, PLACE_BITS) * 2 * Long.BYTES;
    memory.bytes().putLong(entry, place).putLong(entry + Long.BYTES, hostCode);
  }

  private static int hash(int value, int bits) {
    return value * HASH >>> Integer.SIZE - bits;
  }

  /**
   * Empties both tables.
   *
   * @param miss the address of the code that handles a jump to an unknown target
   */
  void clear(long miss) {
    for (int i = 0; i < 1 << JUMP_BITS; i++) {
      memory.bytes().putLong(JUMPS + i * Long.BYTES, miss);
    }
    for (int i = 0; i < 1 << PLACE_BITS; i++) {
      memory.bytes().putLong(PLACES + i * 2 * Long.BYTES, -1);
    }
  }

  void free() {
    memory.free();
  }
}
