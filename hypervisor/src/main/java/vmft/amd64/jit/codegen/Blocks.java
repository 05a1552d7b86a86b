package vmft.amd64.jit.codegen;

import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import vmft.amd64.jit.memory.CodePage;

/** The blocks of one page, and what the engine has learnt about its code. */
final class Blocks {
  /** The offsets at which blocks start. */
  final BitSet starts = new BitSet();

  /** The offsets of the instructions that use the TLB, because they keep faulting in windows. */
  final BitSet avoided = new BitSet();

  /**
   * Whether some code relies on bytes outside its own block, so that any change drops the whole
   * page. The causes are a loop, an instruction across two pages, and jumps that pass inexact flags
   * to a block that ignores them.
   */
  boolean isEntangled;

  // These arrays hold the blocks, sorted by key. An offset can have one block for saved flags and
  // another for unsaved flags. A map would give the garbage collector three objects for each block.
  private char[] keys = new char[8];
  private Block[] byKey = new Block[keys.length];
  private int size;

  /** How often a run has stopped at each offset, which shows the heads of hot loops. */
  private final Map<Integer, Integer> samples = new HashMap<>();

  /**
   * How often the instruction at each offset has faulted in a window although no page could be
   * mapped for it.
   */
  private final Map<Integer, Integer> faults = new HashMap<>();

  static int key(int offset, boolean saved) {
    return 2 * offset + (saved ? 0 : 1);
  }

  Block get(int offset, boolean saved) {
    int index = Arrays.binarySearch(keys, 0, size, (char) key(offset, saved));
    return index < 0 ? null : byKey[index];
  }

  void add(Block block, boolean saved) {
    starts.set(block.offset);
    put(key(block.offset, saved), block);
  }

  private void put(int key, Block block) {
    int index = Arrays.binarySearch(keys, 0, size, (char) key);
    if (index < 0) {
      index = ~index;
      if (size == keys.length) {
        keys = Arrays.copyOf(keys, 2 * size);
        byKey = Arrays.copyOf(byKey, 2 * size);
      }
      System.arraycopy(keys, index, keys, index + 1, size - index);
      System.arraycopy(byKey, index, byKey, index + 1, size++ - index);
      keys[index] = (char) key;
    }
    byKey[index] = block;
  }

  private Stream<Block> all() {
    return Arrays.stream(byKey, 0, size).filter(Objects::nonNull);
  }

  /** Registers a block for the other kind of flags too, unless that kind has a block of its own. */
  void share(Block block, boolean saved) {
    if (get(block.offset, saved) == null) {
      add(block, saved);
    }
  }

  /** Returns the blocks that depend on any of these bytes. */
  List<Block> covering(int offset, int length) {
    return all()
        .filter(block -> block.from < offset + length && offset < block.to)
        .distinct()
        .toList();
  }

  void remove(Block block) {
    for (boolean saved : List.of(true, false)) {
      if (block.equals(get(block.offset, saved))) {
        put(key(block.offset, saved), null);
      }
    }
  }

  /** Recomputes {@link #starts} and the page's translated bytes from the blocks that are left. */
  void update(CodePage page) {
    page.translated.clear();
    starts.clear();
    for (Block block : all().toList()) {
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
