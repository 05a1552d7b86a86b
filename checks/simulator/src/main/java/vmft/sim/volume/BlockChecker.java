package vmft.sim.volume;

import static vmft.sim.volume.SimCopy.BLOCK;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import vmft.sim.EventLog;
import vmft.sim.Violation;
import vmft.sim.Waiver;

/**
 * Checks that, while one intact copy of a block exists, the guest never reads another value, and
 * that copy is never overwritten. The checks know what the guest has written, what the files have,
 * and which faults have struck. They read no checksum.
 */
final class BlockChecker {
  /** A broken promise has an excuse. What the guest should read is unknown from then on. */
  static final class Waived extends RuntimeException {
    Waived() {
      super(null, null, false, false);
    }
  }

  private final List<SimCopy> copies;
  private final EventLog log;

  /** Blocks that were damaged when a copy gave them new checksums after a crash. */
  private final BitSet hashedDamaged = new BitSet();

  BlockChecker(List<SimCopy> copies, EventLog log) {
    this.copies = copies;
    this.log = log;
  }

  private static int blocks(SimCopy copy) {
    return (copy.written.length + BLOCK - 1) / BLOCK;
  }

  /** A machine starts from this copy, whose hot zones get their checksums from the image. */
  void onStart(SimCopy copy) {
    for (int block = 0; copy.endedHot && block < blocks(copy); block++) {
      if (!copy.has(copy.written, block)) {
        hashedDamaged.set(block);
      }
    }
  }

  void onJoined(SimCopy backup) {
    for (int block = 0; block < blocks(backup); block++) {
      backup.inheritedDamage |= holders(backup, block) == 0;
    }
  }

  void onRead(SimCopy reader, int offset, byte[] found) {
    for (int at = offset; at < offset + found.length; at++) {
      if (found[at - offset] != reader.written[at]) {
        fail(
            at / BLOCK,
            "the guest reads only what it has written",
            reader + " has delivered another value of block " + at / BLOCK);
      }
    }
  }

  /** A request has failed, and the guest sees that. */
  void onError(SimCopy live, int offset, int length) {
    int blamed = offset / BLOCK;
    for (int block = offset / BLOCK; block * BLOCK < offset + length; block++) {
      int number = block;
      if (copies.stream().noneMatch(it -> it.hasPower && it.has(live.written, number))) {
        return;
      }
      blamed = hashedDamaged.get(block) ? block : blamed;
    }
    fail(
        blamed,
        "the guest gets an error only if no copy has the block",
        "%s has failed %d bytes at %d".formatted(live, length, offset));
  }

  /** The blocks that some host has as the guest has written them. Zeros need no copy. */
  BitSet intact(SimCopy live) {
    BitSet intact = new BitSet();
    for (int block = 0; block < blocks(live); block++) {
      intact.set(block, holders(live, block) > 0 || isKept(live, block));
    }
    return intact;
  }

  private int holders(SimCopy live, int block) {
    int holders = 0;
    for (SimCopy copy : copies) {
      holders += copy.has(live.written, block) ? 1 : 0;
    }
    return holders;
  }

  private boolean isKept(SimCopy live, int block) {
    byte[] value = Arrays.copyOfRange(live.written, block * BLOCK, (block + 1) * BLOCK);
    return Arrays.equals(value, new byte[BLOCK])
        || copies.stream()
            .flatMap(it -> it.replaced.stream())
            .anyMatch(it -> Arrays.equals(it, value));
  }

  /** A repair or a join has written to the files. */
  void onCopied(SimCopy live, BitSet before) {
    before.andNot(intact(live));
    int block = before.nextSetBit(0);
    if (block >= 0) {
      boolean twice = copies.stream().anyMatch(SimCopy::hasHadTwoFaultsOfChecksums);
      // Only the process that has given an image its checksums knows which holes are unproven.
      boolean hole =
          live.has(new byte[live.written.length], block) && live.opensSinceTableFault > 1;
      excuse(hashedDamaged.get(block), twice || hole);
      throw new Violation(
          "the last intact copy of a block is never overwritten", "block " + block + " is gone");
    }
  }

  /** All faults have ended, and both copies have been scrubbed. */
  void onScrubbed(SimCopy live) {
    for (int block = 0; block < blocks(live); block++) {
      if (holders(live, block) == 1) {
        fail(
            block,
            "a scrub repairs every block that one copy has",
            "block " + block + " is intact on only one host");
      }
    }
  }

  /** Kills and power cuts are no damage. */
  void checkReports() {
    boolean faultless = copies.stream().allMatch(it -> it.imageFaults + it.tableFaults == 0);
    for (SimCopy copy : copies) {
      Violation.unless(
          !faultless || (copy.reports == 0 && copy.replaced.isEmpty()),
          "damage is reported only where there is some",
          () -> copy + " has reported damage");
    }
  }

  private void fail(int block, String invariant, String found) {
    excuse(hashedDamaged.get(block), copies.stream().anyMatch(SimCopy::mayHaveLostChecksums));
    throw new Violation(invariant, found);
  }

  private void excuse(boolean hot, boolean lostChecksums) {
    if (hot || lostChecksums) {
      log.count(hot ? Waiver.HOT_ZONE : Waiver.LOST_CHECKSUMS);
      throw new Waived();
    }
  }
}
