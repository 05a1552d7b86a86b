package vmft.machine;

import java.util.BitSet;
import vmft.engine.CpuEngine;

/**
 * Tracks the pages of RAM that have changed. The engine reports each change only once, so this
 * passes it on both to the checksums and to the copy for checkpoints.
 */
final class ChangedRam {
  private final CpuEngine<?> engine;
  private final PageChecksums checksums;
  private final CheckpointMemory copy;

  /** The pages whose checksums are out of date. */
  private final BitSet unsummed = new BitSet();

  ChangedRam(CpuEngine<?> engine) {
    this.engine = engine;
    checksums = new PageChecksums(engine.memory());
    copy = new CheckpointMemory(engine.memory());
  }

  /** Notes that RAM is full of zeros again. */
  void clear() {
    checksums.clear();
    unsummed.clear();
    copy.clear();
  }

  /** Brings the checksums up to date, and returns them. The next call changes the same object. */
  PageChecksums checksums() {
    collect();
    checksums.update(unsummed);
    unsummed.clear();
    return checksums;
  }

  /** Returns the most bytes that {@link #save} would copy now. */
  long bytesToSave() {
    collect();
    return copy.changedBytes();
  }

  /** Returns the present content of RAM, by page number. */
  byte[][] save() {
    collect();
    return copy.save();
  }

  /** Returns the pages that may have changed between the last {@link #save} and the one before. */
  BitSet takeChanged() {
    return copy.takeChanged();
  }

  /** Gives RAM a content that {@link #save} has returned. */
  void restore(byte[][] pages) {
    collect();
    copy.restore(pages);
    collect();
    copy.takeChanged();
  }

  private void collect() {
    BitSet changed = engine.takeChangedPages();
    unsummed.or(changed);
    copy.changed(changed);
  }
}
