package vmft.amd64.jit.codegen;

import vmft.amd64.jit.codegen.CodeCache.Entry;

/**
 * One translated block: the position of its code, its entries, and the guest's bytes from which it
 * was made.
 */
final class Block {
  /** The position of each entry, indexed by {@link Entry}. It is 0 until that entry is needed. */
  final int[] entries = new int[Entry.values().length];

  /** The offset of the block's first instruction in its page. */
  final int offset;

  /**
   * The position at which all entries meet. A jump replaces the code there when the block is
   * dropped.
   */
  final int start;

  /**
   * Whether the flags at the block's start may be read. If not, it makes no difference whether they
   * arrive saved or unsaved.
   */
  final boolean needsFlags;

  // These say whether some code reaches the start with saved flags, and with unsaved flags.
  boolean getsSavedFlags;
  boolean getsUnsavedFlags;

  // The code depends on this range of offsets in the page. The end is exclusive.
  int from;
  int to;

  Block(int offset, int end, int start, boolean needsFlags) {
    this.offset = offset;
    this.start = start;
    this.needsFlags = needsFlags;
    from = offset;
    to = end;
  }
}
