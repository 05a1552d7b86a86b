package vmft.engine.jit;

import java.util.List;

/** What the following instructions of a block do with a result. */
final class Liveness {
  private Liveness() {}

  /** Whether a register gets a new value before an instruction reads it or the guest could stop. */
  static boolean isOverwritten(int register, List<Instruction> block, int from) {
    for (int i = from; i < block.size() && block.get(i).op().neverStops(); i++) {
      if (block.get(i).reads(register)) {
        return false;
      }
      if (block.get(i).rd() == register) {
        return true;
      }
    }
    return false;
  }

  /** Whether only the lower half of a result is read before a later instruction overwrites it. */
  static boolean isReadAsWord(List<Instruction> block, int index) {
    int register = block.get(index).rd();
    for (int i = index + 1; i < block.size() && block.get(i).op().neverStops(); i++) {
      if (block.get(i).reads(register) && !block.get(i).op().isWord()) {
        return false;
      }
      if (block.get(i).rd() == register) {
        return true;
      }
    }
    return false;
  }
}
