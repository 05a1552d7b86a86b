package vmft.amd64.jit.isa;

import com.github.icedland.iced.x86.Mnemonic;
import vmft.amd64.Amd64Bus;
import vmft.amd64.Bits;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Fault;
import vmft.amd64.jit.memory.Mmu;

/** Transfers of control between segments and rings: exceptions, interrupts, and their returns. */
final class Transfers {
  private static final int GATE_BYTES = 16;

  // Offsets in the task state segment
  private static final int RING_STACKS = 4;
  private static final int INTERRUPT_STACKS = 36;

  private static final int IN_IDT = 2;
  private static final int EXTERNAL = 1;

  private final Operands operands;
  private final Cpu cpu;
  private final Mmu mmu;
  private final Segments segments;
  private final Trampoline trampoline;
  private final Amd64Bus bus;

  Transfers(Operands operands, Segments segments, Wiring wiring) {
    bus = wiring.bus();
    trampoline =
        new Trampoline(
            operands, segments, new SystemRegisters(operands.cpu, wiring.apic(), wiring.clock()));
    this.operands = operands;
    this.cpu = operands.cpu;
    this.mmu = operands.mmu;
    this.segments = segments;
  }

  /**
   * Enters the handler of an exception, or that of a fault on the way there (Intel SDM 3A, "Double
   * Fault Exception"). Returns false after a triple fault.
   */
  boolean raise(Fault first) {
    for (Fault fault = first; ; ) {
      if (fault.vector == Fault.PAGE) {
        cpu.set(Reg.CR2, fault.address);
      }
      boolean restarts = fault.vector != Fault.DEBUG && fault.vector != Fault.DOUBLE;
      try {
        enter(fault.vector, false, restarts ? Bits.RF : 0, fault.hasCode() ? fault.code : -1);
        return true;
      } catch (Fault second) {
        if (fault.vector == Fault.DOUBLE) {
          return false;
        }
        if (second.vector == Fault.PAGE) {
          cpu.set(Reg.CR2, second.address);
        }
        boolean isDouble =
            fault.vector == Fault.PAGE || isContributory(fault) && isContributory(second);
        fault = isDouble ? new Fault(Fault.DOUBLE) : external(second);
      }
    }
  }

  private static boolean isContributory(Fault fault) {
    return fault.vector == Fault.DIVIDE
        || fault.vector >= Fault.INVALID_TSS && fault.vector <= Fault.PROTECTION;
  }

  private static Fault external(Fault fault) {
    return fault.vector == Fault.PAGE ? fault : new Fault(fault.vector, fault.code | EXTERNAL, 0);
  }

  /** Enters the handler of an interrupt. Returns false after a triple fault. */
  boolean interrupt(int vector) {
    try {
      enter(vector, false, 0, -1);
      return true;
    } catch (Fault fault) {
      return raise(external(fault));
    }
  }

  /**
   * Enters a handler for {@code int} and its kin. The handler returns to the next instruction.
   *
   * @param checksRing whether the gate has to be open for the present ring
   */
  void call(int vector, boolean checksRing) {
    long pc = cpu.get(Reg.RIP);
    cpu.set(Reg.RIP, operands.next);
    try {
      enter(vector, checksRing, 0, -1);
      operands.next = cpu.get(Reg.RIP);
    } finally {
      cpu.set(Reg.RIP, pc);
    }
  }

  /**
   * Pushes a frame, and enters the handler of a vector (Intel SDM 3A, "Exception and Interrupt
   * Handling in 64-bit Mode").
   *
   * @param code the error code, or negative for none
   */
  private void enter(int vector, boolean checksRing, int addedFlags, int code) {
    int gateCode = vector << 3 | IN_IDT;
    Fault.require(
        (vector + 1L) * GATE_BYTES - 1 <= cpu.get(Reg.IDT_LIMIT), Fault.PROTECTION, gateCode);
    long at = cpu.get(Reg.IDT_BASE) + (long) vector * GATE_BYTES;
    Descriptor gate = new Descriptor(mmu.readSystem(at, Long.BYTES));
    long target =
        gate.bits() & 0xffff
            | gate.bits() >>> 48 << 16
            | mmu.readSystem(at + 8, Integer.BYTES) << 32;
    boolean isGate =
        gate.type() == Descriptor.INTERRUPT_GATE || gate.type() == Descriptor.TRAP_GATE;
    Fault.require(isGate && (!checksRing || cpu.ring() <= gate.ring()), Fault.PROTECTION, gateCode);
    Fault.require(gate.isPresent(), Fault.NOT_PRESENT, gateCode);
    int selector = (int) (gate.bits() >> 16) & 0xffff;
    int ring = segments.ringOfHandler(selector);
    Fault.require(PageEntry.isCanonical(target));

    long stack = stackOfHandler(ring, (int) (gate.bits() >> 32) & 7) & -16;
    long[] frame = {
      cpu.get(Reg.SS),
      cpu.get(Reg.RSP),
      cpu.get(Reg.RFLAGS) | addedFlags,
      cpu.get(Reg.CS),
      cpu.get(Reg.RIP),
      code
    };
    for (int i = 0; i < (code < 0 ? frame.length - 1 : frame.length); i++) {
      stack -= Long.BYTES;
      Fault.require(PageEntry.isCanonical(stack), Fault.STACK, 0);
      if (ring == 3) {
        mmu.write(stack, Long.BYTES, frame[i]);
      } else {
        mmu.writeSystem(stack, Long.BYTES, frame[i]);
      }
    }
    if (ring != cpu.ring()) {
      cpu.set(Reg.SS, ring);
    }
    cpu.set(Reg.RSP, stack);
    cpu.set(Reg.CS, selector & ~3 | ring);
    cpu.set(Reg.RIP, target);
    cpu.set(Reg.SHADOW, 0);
    cpu.replace(
        Reg.RFLAGS,
        Bits.TF | Bits.NT | Bits.RF | (gate.type() == Descriptor.INTERRUPT_GATE ? Bits.IF : 0),
        0);
  }

  /**
   * Returns the stack pointer for a handler that runs in a ring.
   *
   * @param ownStack the gate's entry in the table of interrupt stacks; 0 for none
   */
  private long stackOfHandler(int ring, int ownStack) {
    if (ownStack == 0 && ring == cpu.ring()) {
      return cpu.get(Reg.RSP);
    }
    int field =
        ownStack == 0
            ? RING_STACKS + Long.BYTES * ring
            : INTERRUPT_STACKS + Long.BYTES * (ownStack - 1);
    Fault.require(
        field + 7 <= cpu.get(Reg.TR_LIMIT), Fault.INVALID_TSS, (int) cpu.get(Reg.TR) & ~3);
    return mmu.readSystem(cpu.get(Reg.TR_BASE) + field, Long.BYTES);
  }

  /**
   * Executes {@code iret}.
   *
   * @param size the size of the frame's elements in bytes
   */
  void returnFromInterrupt(int size) {
    Fault.require(!operands.flag(Bits.NT));
    long target = operands.peek(0, size);
    int code = (int) operands.peek(1, size) & 0xffff;
    long flags = operands.peek(2, size);
    long pointer = operands.peek(3, size);
    int stack = (int) operands.peek(4, size) & 0xffff;
    checkReturn(code, target);
    segments.checkStack(stack, code & 3);
    setFlags(flags, size, Bits.FLAGS);
    cpu.set(Reg.NMI_BLOCKED, 0);
    arrive(code, target, stack, pointer);
  }

  /**
   * Copies the bits {@code some} from a value to RFLAGS, except those that the present ring may not
   * change.
   */
  void setFlags(long flags, int size, int some) {
    int kept = (cpu.ring() == 0 ? 0 : Bits.IOPL) | (operands.hasIoPrivilege() ? 0 : Bits.IF);
    cpu.replace(Reg.RFLAGS, some & ~kept & Operands.mask(size), flags);
  }

  private void checkReturn(int code, long target) {
    Fault.require((code & 3) >= cpu.ring(), Fault.PROTECTION, code & ~3);
    segments.checkCode(code, code & 3);
    Fault.require(PageEntry.isCanonical(target));
  }

  private void arrive(int code, long target, long stack, long pointer) {
    cpu.set(Reg.CS, code);
    cpu.set(Reg.SS, stack);
    cpu.set(Reg.RSP, pointer);
    operands.next = target;
  }

  /**
   * Executes a far {@code ret}.
   *
   * @param arguments the number of further bytes that it removes from the stack
   */
  void returnFar(int size, int arguments) {
    long target = operands.peek(0, size);
    int code = (int) operands.peek(1, size) & 0xffff;
    long pointer = cpu.get(Reg.RSP) + 2L * size + arguments;
    if (segments.is32BitCode(code)) {
      visit32BitCode(code, target, pointer);
      return;
    }
    checkReturn(code, target);
    if ((code & 3) == cpu.ring()) {
      arrive(code, target, cpu.get(Reg.SS), pointer);
      return;
    }
    int stack = (int) operands.readStack(pointer + size, size) & 0xffff;
    segments.checkStack(stack, code & 3);
    arrive(code, target, stack, operands.readStack(pointer, size) + arguments);
  }

  /** Executes a far {@code jmp} or {@code call}. */
  void jumpFar(Op op) {
    int size = op.size - 2;
    long target = operands.read(operands.address(op), size);
    int code = (int) operands.read(operands.address(op) + size, 2);
    if (op.mnemonic == Mnemonic.JMP && segments.is32BitCode(code)) {
      visit32BitCode(code, target, cpu.get(Reg.RSP));
      return;
    }
    Fault.require((code & 3) <= cpu.ring(), Fault.PROTECTION, code & ~3);
    segments.checkCode(code, cpu.ring());
    Fault.require(PageEntry.isCanonical(target));
    long pointer = cpu.get(Reg.RSP);
    if (op.mnemonic == Mnemonic.CALL) {
      pointer =
          operands.pushAt(operands.pushAt(pointer, size, cpu.get(Reg.CS)), size, operands.next);
    }
    arrive(code & ~3 | cpu.ring(), target, cpu.get(Reg.SS), pointer);
  }

  /**
   * Runs the 32-bit code at a far target in the {@link Trampoline}. If that code leaves long mode,
   * the kernel stays at its jump until the machine is reset.
   */
  private void visit32BitCode(int code, long target, long stack) {
    try {
      if (!trampoline.visit(code, target, stack)) {
        bus.enterBios();
      }
    } catch (Fault e) {
      segments.checkCode(code, 0); // raises #GP, as for any other code of 32 bits
    }
    operands.next = cpu.get(Reg.RIP);
  }

  void systemCall() {
    Fault.requireDefined(cpu.has(Reg.EFER, Bits.EFER_SCE));
    int code = (int) (cpu.get(Reg.STAR) >> 32) & 0xffff;
    cpu.set(Reg.RCX, operands.next);
    cpu.set(Reg.R11, cpu.get(Reg.RFLAGS));
    cpu.replace(Reg.RFLAGS, cpu.get(Reg.FMASK) & Bits.FLAGS, 0);
    arrive(code & ~3, cpu.get(Reg.LSTAR), code + 8 & 0xffff, cpu.get(Reg.RSP));
  }

  /**
   * Executes {@code sysret}.
   *
   * @param to64BitCode false for the form that would leave 64-bit mode, which raises #GP here
   */
  void systemReturn(boolean to64BitCode) {
    Fault.requireDefined(cpu.has(Reg.EFER, Bits.EFER_SCE));
    Fault.require(cpu.ring() == 0 && to64BitCode && PageEntry.isCanonical(cpu.get(Reg.RCX)));
    int base = (int) (cpu.get(Reg.STAR) >>> 48);
    cpu.set(Reg.RFLAGS, cpu.get(Reg.R11) & Bits.FLAGS & ~Bits.RF | Bits.ALWAYS_SET);
    arrive(base + 16 & 0xffff | 3, cpu.get(Reg.RCX), base + 8 & 0xffff | 3, cpu.get(Reg.RSP));
  }
}
