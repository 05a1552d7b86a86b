package vmft.amd64.jit.codegen;

import vmft.amd64.jit.codegen.CodeCache.Entry;

/** The code of one block, and the ways into it. */
final class Block {
  /** By {@link Entry}: its position; 0 until it is needed. */
  final int[] entries = new int[Entry.values().length];

  final int offset;

  /** The position at which all entries meet. A jump may replace the code there. */
  final int start;

  /** Whether it needs the flags that it starts with. If not, they may arrive in either place. */
  final boolean needsFlags;

  // How flags arrive at the start
  boolean getsSavedFlags;
  boolean getsUnsavedFlags;

  // The bytes of the page on which the code depends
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
