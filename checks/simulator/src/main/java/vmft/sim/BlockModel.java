package vmft.sim;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import vmft.sim.SimStorage.BlockContent;

/**
 * The set of contents that a disk may legally return for one block. Writes in progress may or may
 * not have taken effect, and concurrent writes may end in any order. A flush makes durable what
 * completed before the flush was requested.
 */
final class BlockModel {
  /** The guest discarded the block, so it may contain anything. */
  static final BlockContent ANYTHING = new BlockContent(new SimGuest.Stamp(-1, 0, 0), -1);

  /**
   * A write in progress.
   *
   * @param concurrent contents written by overlapping writes
   */
  private record Write(Set<BlockContent> contents, Set<BlockContent> concurrent) {}

  /** A read in progress. */
  private static final class Read {
    private final Set<BlockContent> legal;
    private boolean overlapsWrite;

    private Read(Set<BlockContent> legal, boolean overlapsWrite) {
      this.legal = legal;
      this.overlapsWrite = overlapsWrite;
    }
  }

  private final Map<Long, Write> writes = new LinkedHashMap<>();
  private final Map<Long, Read> reads = new HashMap<>();

  /** The contents that are possible once a flush has completed, for each flush in progress. */
  private final Map<Long, Set<BlockContent>> flushes = new HashMap<>();

  private Set<BlockContent> possible = new HashSet<>(Set.of(BlockContent.ZEROS));
  private Set<BlockContent> possibleAfterPowerFailure = new HashSet<>(Set.of(BlockContent.ZEROS));

  /**
   * Whether the outcome of all writes is known. It is false after a failed write, which may have
   * taken effect or not.
   */
  private boolean certain = true;

  /** Whether the block has one definite content that does not change at the moment. */
  boolean isStable() {
    return writes.isEmpty() && certain && !possible.contains(ANYTHING);
  }

  boolean allows(BlockContent content) {
    return allows(possible, content);
  }

  boolean allowsAfterPowerFailure(BlockContent content) {
    return allows(possibleAfterPowerFailure, content);
  }

  private static boolean allows(Set<BlockContent> set, BlockContent content) {
    return set.contains(content) || set.contains(ANYTHING);
  }

  /** Accepts that a power failure has reverted the block to this content. */
  void revertTo(BlockContent content) {
    possible.add(content);
    flushes.values().forEach(set -> set.add(content));
    reads.values().forEach(read -> read.legal.add(content));
  }

  /**
   * @param contents what the block may contain after this write
   */
  void startWrite(long request, Set<BlockContent> contents) {
    Set<BlockContent> concurrent = new HashSet<>();
    for (Write other : writes.values()) {
      other.concurrent().addAll(contents);
      concurrent.addAll(other.contents());
    }
    writes.put(request, new Write(contents, concurrent));
    possible.addAll(contents);
    possibleAfterPowerFailure.addAll(contents);
    flushes.values().forEach(set -> set.addAll(contents));
    for (Read read : reads.values()) {
      read.legal.addAll(contents);
      read.overlapsWrite = true;
    }
  }

  void endWrite(long request, boolean ok) {
    Write ended = writes.remove(request);
    certain = ok;
    if (ok) {
      possible = new HashSet<>(ended.contents());
      possible.addAll(ended.concurrent());
    }
  }

  void startRead(long request) {
    reads.put(request, new Read(new HashSet<>(possible), !writes.isEmpty()));
  }

  /**
   * @param found null if the read failed
   * @return whether the disk may return this content
   */
  boolean endRead(long request, BlockContent found) {
    Read ended = reads.remove(request);
    if (found == null) {
      return true;
    }
    boolean legal = allows(ended.legal, found);
    if (certain && !ended.overlapsWrite && !possible.contains(ANYTHING)) {
      possible = new HashSet<>(Set.of(found));
    }
    return legal;
  }

  void startFlush(long request) {
    flushes.put(request, new HashSet<>(possible));
  }

  void endFlush(long request, boolean ok) {
    Set<BlockContent> flushed = flushes.remove(request);
    if (ok) {
      possibleAfterPowerFailure = flushed;
    }
  }

  @Override
  public String toString() {
    return possible.toString();
  }
}
