package vmft.machine;

import java.util.BitSet;
import java.util.SortedMap;
import vmft.engine.MemorySnapshot;

/**
 * The whole state of a machine at one instruction count, in memory. Checkpoints of one machine
 * share the pages and disk blocks that have not changed between them.
 *
 * @param outputs number of outputs that the machine has produced at this count
 * @param registers and device states
 * @param pages content of RAM by page number; never modified
 * @param changed numbers of the pages that may have changed since the checkpoint before this one
 * @param blocks what the guest has written to its image disk, by block number; never modified
 * @param disk identifies the blocks
 */
@SuppressWarnings("ReferenceEquality") // identity is meant
public record MachineCheckpoint(
    long count,
    int outputs,
    byte[] registers,
    byte[][] pages,
    BitSet changed,
    SortedMap<Long, byte[]> blocks,
    long disk) {
  private static final int REFERENCE_BYTES = 4;

  /**
   * Memory that this does not share with the checkpoint before.
   *
   * @param previous null if there is none
   */
  public long bytesBeyond(MachineCheckpoint previous) {
    long own = previous != null && previous.disk == disk ? 0 : blocks.size();
    for (int i = changed.nextSetBit(0); i >= 0; i = changed.nextSetBit(i + 1)) {
      own += previous == null || previous.pages[i] != pages[i] ? 1 : 0;
    }
    return own * MemorySnapshot.PAGE_BYTES + (long) pages.length * REFERENCE_BYTES;
  }

  /**
   * Returns this checkpoint as it is once the one before it has been dropped: it inherits that
   * one's changed pages.
   */
  public MachineCheckpoint without(MachineCheckpoint previous) {
    BitSet both = (BitSet) previous.changed.clone();
    both.or(changed);
    return new MachineCheckpoint(count, outputs, registers, pages, both, blocks, disk);
  }

  /**
   * Returns this checkpoint as the start of a log, which begins after the outputs at this count.
   */
  public MachineCheckpoint asStart() {
    return new MachineCheckpoint(count, 0, registers, pages, changed, blocks, disk);
  }
}
