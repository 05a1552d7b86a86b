package vmft.amd64.jit.isa;

import com.github.icedland.iced.x86.Mnemonic;
import vmft.amd64.Bits;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Fault;
import vmft.amd64.jit.memory.Mmu;

/**
 * Loads and checks selectors and their descriptors. A transfer through a call gate raises #GP. So
 * does one to code that is not 64-bit code, unless it leads to a {@link Trampoline}.
 */
final class Segments {
  private static final int IN_LDT = 4;

  private final Operands operands;
  private final Cpu cpu;
  private final Mmu mmu;

  Segments(Operands operands) {
    this.operands = operands;
    this.cpu = operands.cpu;
    this.mmu = operands.mmu;
  }

  static boolean isNull(int selector) {
    return (selector & ~3) == 0;
  }

  private static void require(boolean holds, int selector) {
    Fault.require(holds, Fault.PROTECTION, selector & ~3);
  }

  private boolean exists(int selector, int bytes) {
    long limit = (selector & IN_LDT) == 0 ? cpu.get(Reg.GDT_LIMIT) : cpu.get(Reg.LDT_LIMIT);
    return !isNull(selector) && (selector & ~7) + bytes - 1 <= limit;
  }

  private long addressOf(int selector) {
    return cpu.get((selector & IN_LDT) == 0 ? Reg.GDT_BASE : Reg.LDT_BASE) + (selector & ~7);
  }

  private Descriptor descriptor(int selector) {
    require(exists(selector, Long.BYTES), selector);
    return new Descriptor(mmu.readSystem(addressOf(selector), Long.BYTES));
  }

  /**
   * Checks that a descriptor is present, and sets its accessed bit. These are the last steps before
   * it is loaded.
   */
  private void use(int selector, Descriptor descriptor, int ifAbsent) {
    Fault.require(descriptor.isPresent(), ifAbsent, selector & ~3);
    if ((descriptor.bits() & Descriptor.ACCESSED) == 0) {
      mmu.writeSystem(addressOf(selector) + 5, 1, (descriptor.bits() | Descriptor.ACCESSED) >> 40);
    }
  }

  /** Loads a segment register other than CS. */
  void load(Reg segment, int selector) {
    long base = 0;
    if (segment == Reg.SS) {
      checkStack(selector, cpu.ring());
    } else if (!isNull(selector)) {
      Descriptor descriptor = descriptor(selector);
      require(descriptor.isReadable() && descriptor.isVisible(cpu.ring(), selector), selector);
      use(selector, descriptor, Fault.NOT_PRESENT);
      base = descriptor.base();
    }
    cpu.set(segment, selector);
    if (segment == Reg.FS || segment == Reg.GS) {
      cpu.set(segment == Reg.FS ? Reg.FS_BASE : Reg.GS_BASE, base);
    }
  }

  void checkStack(int selector, int ring) {
    require((selector & 3) == ring, selector);
    if (!isNull(selector) || ring == 3) {
      Descriptor descriptor = descriptor(selector);
      require(descriptor.isWritable() && descriptor.ring() == ring, selector);
      use(selector, descriptor, Fault.STACK);
    }
  }

  /** Checks the code that is about to run in a ring. */
  void checkCode(int selector, int ring) {
    Descriptor descriptor = descriptor(selector);
    require(
        descriptor.isCode()
            && (descriptor.isConforming() ? descriptor.ring() <= ring : descriptor.ring() == ring),
        selector);
    use(selector, descriptor, Fault.NOT_PRESENT);
    require(descriptor.is64BitCode(), selector);
  }

  /** Whether a selector leads from the kernel to its own 32-bit code. */
  boolean is32BitCode(int selector) {
    if (cpu.ring() != 0 || (selector & 3) != 0) {
      return false;
    }
    Descriptor descriptor = descriptor(selector);
    return descriptor.is32BitCode() && descriptor.isPresent() && descriptor.ring() == 0;
  }

  /** Checks the code of a gate. Returns the ring in which it will run. */
  int ringOfHandler(int selector) {
    Descriptor descriptor = descriptor(selector);
    require(descriptor.is64BitCode() && descriptor.ring() <= cpu.ring(), selector);
    use(selector, descriptor, Fault.NOT_PRESENT);
    return descriptor.isConforming() ? cpu.ring() : descriptor.ring();
  }

  /** Executes {@code lldt} or {@code ltr}. In {@link Reg}, base and limit follow the selector. */
  void loadSystem(Reg segment, int selector) {
    long base = 0;
    long limit = 0;
    if (segment == Reg.TR || !isNull(selector)) {
      require((selector & IN_LDT) == 0 && exists(selector, 2 * Long.BYTES), selector);
      Descriptor descriptor = descriptor(selector);
      require(descriptor.type() == (segment == Reg.TR ? Descriptor.TSS : Descriptor.LDT), selector);
      Fault.require(descriptor.isPresent(), Fault.NOT_PRESENT, selector & ~3);
      base =
          descriptor.base() | mmu.readSystem(addressOf(selector) + Long.BYTES, Integer.BYTES) << 32;
      require(PageEntry.isCanonical(base), selector);
      limit = descriptor.limit();
      if (segment == Reg.TR) {
        mmu.writeSystem(addressOf(selector) + 5, 1, descriptor.bits() >> 40 | Descriptor.BUSY);
      }
    }
    cpu.set(segment, selector);
    cpu.set(segment.plus(1), base);
    cpu.set(segment.plus(2), limit);
  }

  /** Executes {@code lar}, {@code lsl}, {@code verr} or {@code verw}. */
  void inspect(Op op) {
    int selector = (int) operands.get(op, op.instruction.getOpCount() - 1) & 0xffff;
    Descriptor found =
        new Descriptor(exists(selector, Long.BYTES) ? descriptor(selector).bits() : 0);
    boolean hasLimit =
        !found.isSystem()
            || found.type() == Descriptor.LDT
            || (found.type() & ~Descriptor.BUSY) == Descriptor.TSS;
    boolean succeeds =
        found.isVisible(cpu.ring(), selector)
            && switch (op.mnemonic) {
              case Mnemonic.VERR -> found.isReadable();
              case Mnemonic.VERW -> found.isWritable();
              case Mnemonic.LSL -> hasLimit;
              default -> hasLimit || found.type() == Descriptor.CALL_GATE;
            };
    if (succeeds && op.instruction.getOpCount() == 2) {
      operands.set(
          op, 0, op.mnemonic == Mnemonic.LSL ? found.limit() : found.bits() >> 32 & 0xff_ff00);
    }
    cpu.replace(Reg.RFLAGS, Bits.ZF, succeeds ? -1 : 0);
  }
}
