package vmft.volume;

import java.io.IOException;

/** A request needs a block that is damaged, and that no other copy has provided. */
public final class DamageException extends IOException {
  private final boolean everywhere;

  DamageException(long offset, boolean everywhere) {
    super("the volume's block at byte %d is damaged, and no other copy has it".formatted(offset));
    this.everywhere = everywhere;
  }

  /** Whether the other current copy lacks that block, too, so that a takeover would not help. */
  public boolean isEverywhere() {
    return everywhere;
  }
}
