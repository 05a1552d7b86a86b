package vmft.amd64.jit.codegen;

import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import vmft.amd64.jit.memory.CodePage;

/** The blocks of one page, and what the engine has learnt about its code. */
final class Blocks {
  /** The offsets at which blocks start. */
  final BitSet starts = new BitSet();

  /** The instructions that use the TLB, because windows have failed them. */
  final BitSet avoided = new BitSet();

  /**
   * Whether some code relies on bytes outside its own block, so that any change drops the page: in
   * a loop, in an instruction across two pages, or for flags that nobody reads.
   */
  boolean isEntangled;

  /** An offset can have a block for saved flags, and another one for unsaved flags. */
  private final Map<Integer, Block> byKey = new HashMap<>();

  /** By offset: the slices that have ended there, or the useless faults. */
  private final Map<Integer, Integer> samples = new HashMap<>();

  private final Map<Integer, Integer> faults = new HashMap<>();

  static int key(int offset, boolean saved) {
    return 2 * offset + (saved ? 0 : 1);
  }

  Block get(int offset, boolean saved) {
    return byKey.get(key(offset, saved));
  }

  void add(Block block, boolean saved) {
    starts.set(block.offset);
    byKey.put(key(block.offset, saved), block);
  }

  /** Lets a block take the other kind of flags too, unless that has a block. */
  void share(Block block, boolean saved) {
    byKey.putIfAbsent(key(block.offset, saved), block);
  }

  /** The blocks that depend on any of these bytes. */
  List<Block> covering(int offset, int length) {
    return byKey.values().stream()
        .filter(block -> block.from < offset + length && offset < block.to)
        .distinct()
        .toList();
  }

  void remove(Block block) {
    byKey.remove(key(block.offset, true), block);
    byKey.remove(key(block.offset, false), block);
  }

  /** Makes the page's translated bytes and the starts fit the blocks that are left. */
  void update(CodePage page) {
    page.translated.clear();
    starts.clear();
    for (Block block : byKey.values()) {
      page.translated.set(block.from, block.to);
      starts.set(block.offset);
    }
  }

  int countSample(int offset) {
    return samples.merge(offset, 1, Integer::sum);
  }

  int countFault(int offset) {
    return faults.merge(offset, 1, Integer::sum);
  }
}
