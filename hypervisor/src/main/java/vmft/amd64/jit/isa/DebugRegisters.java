package vmft.amd64.jit.isa;

import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Access;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Fault;
import vmft.amd64.jit.memory.Mmu;

/** The guest's own breakpoints and watchpoints, in DR0 to DR3 (Intel SDM 3B, "Debug Registers"). */
final class DebugRegisters implements Mmu.Listener {
  /** The bit of DR6 that reports a single step. */
  static final int STEPPED = 1 << 14;

  private static final int ON_FETCH = 0;
  private static final int ON_WRITE = 1;
  private static final int ON_ACCESS = 3;
  private static final int[] LENGTHS = {1, 2, 8, 4};

  private final Cpu cpu;

  /** A bit for each register whose condition has been met. */
  private int hits;

  DebugRegisters(Cpu cpu) {
    this.cpu = cpu;
  }

  boolean areEnabled() {
    return cpu.has(Reg.DR7, 0xff);
  }

  /** Whether an enabled register is a breakpoint, which only the interpreter can notice. */
  boolean breakOnFetch() {
    long control = cpu.get(Reg.DR7);
    for (int i = 0; i < 4 && areEnabled(); i++) {
      if ((control >> 2 * i & 3) != 0 && (control >> 16 + 4 * i & 3) == ON_FETCH) {
        return true;
      }
    }
    return false;
  }

  @Override
  public void accessed(long address, int length, Access type) {
    long control = cpu.get(Reg.DR7);
    for (int i = 0; i < 4; i++) {
      int condition = (int) (control >> 16 + 4 * i) & 3;
      int watched = LENGTHS[(int) (control >> 18 + 4 * i) & 3];
      long start = cpu.get(Reg.DR0.plus(i)) & -watched;
      boolean applies =
          type == Access.FETCH
              ? condition == ON_FETCH
              : condition == ON_ACCESS || condition == ON_WRITE && type == Access.WRITE;
      if ((control >> 2 * i & 3) != 0
          && applies
          && address - start < watched
          && start - address < length) {
        hits |= 1 << i;
      }
    }
  }

  /** Returns the bits for DR6 of the conditions that have been met since the last call. */
  int takeHits() {
    int taken = hits;
    hits = 0;
    return taken;
  }

  /** Returns the exception that reports these bits. */
  Fault report(long bits) {
    cpu.set(Reg.DR6, cpu.get(Reg.DR6) & ~0xfL | bits);
    return new Fault(Fault.DEBUG);
  }
}
