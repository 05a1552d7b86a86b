package vmft.amd64.jit.isa;

import com.github.icedland.iced.x86.EncodingKind;
import com.github.icedland.iced.x86.Mnemonic;
import vmft.amd64.Bits;
import vmft.amd64.LocalApic;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Access;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Fault;
import vmft.amd64.jit.memory.Mmu;

/** Executes one instruction of one hart at a time, and enters its handlers. */
public final class Interpreter {
  private final Cpu cpu;
  private final Mmu mmu;
  private final LocalApic apic;
  private final Operands operands;
  private final Transfers transfers;
  private final DataPath path;
  private final Vectors vectors;
  public final X87 x87;
  private final SaveArea saveArea;
  private final Strings strings;
  private final BasicInstructions basic;
  private final SystemInstructions system;
  private final DebugRegisters debug;

  public Interpreter(Cpu cpu, Mmu mmu, Host host, Wiring wiring) {
    this.cpu = cpu;
    this.mmu = mmu;
    apic = wiring.apic();
    operands = new Operands(cpu, mmu);
    Segments segments = new Segments(operands);
    IoPorts ports = new IoPorts(operands, wiring.bus());
    transfers = new Transfers(operands, segments, wiring);
    path = new DataPath(operands, host);
    vectors = new Vectors(operands, path);
    x87 = new X87(operands, path, vectors);
    saveArea = new SaveArea(operands);
    strings = new Strings(operands, ports);
    basic = new BasicInstructions(operands, segments, transfers);
    system = new SystemInstructions(operands, segments, transfers, ports, wiring);
    debug = new DebugRegisters(cpu);
  }

  /** Replaces the hart's registers, and brings them into the form that a processor would show. */
  public void load(long[] words) {
    cpu.load(words);
    X87.normalize(cpu);
  }

  /** Whether the hart is in a state that generated code does not handle. */
  public boolean isRequired() {
    int ring = cpu.ring();
    return cpu.has(Reg.RFLAGS, Bits.TF | Bits.RF)
        || (cpu.get(Reg.SHADOW) | cpu.get(Reg.DELAYED_TRAP)) != 0
        || debug.breakOnFetch()
        || ring == 1
        || ring == 2
        || operands.checksAlignment();
  }

  // Interrupts and exceptions. The methods that enter a handler return false after a triple fault.

  /** Whether an interrupt is pending that the hart allows. */
  public boolean isInterrupted() {
    return takesNmi() || apic.pending() != LocalApic.NONE && operands.flag(Bits.IF);
  }

  private boolean takesNmi() {
    return apic.hasNmi() && cpu.get(Reg.NMI_BLOCKED) == 0;
  }

  /**
   * Enters the handler of the pending interrupt. The hart must be {@link #isInterrupted
   * interrupted}.
   */
  public boolean takeInterrupt() {
    if (takesNmi()) {
      apic.acknowledgeNmi();
      cpu.set(Reg.NMI_BLOCKED, 1);
      return transfers.interrupt(Fault.NMI);
    }
    return transfers.interrupt(apic.acknowledge());
  }

  public boolean raise(Fault fault) {
    cpu.set(Reg.DELAYED_TRAP, 0);
    return transfers.raise(fault);
  }

  /** Raises the fault of a breakpoint in the guest's debug registers, before the next fetch. */
  public void checkBreakpoints() {
    if (debug.areEnabled() && !operands.flag(Bits.RF)) {
      debug.takeHits();
      debug.accessed(cpu.get(Reg.RIP), 1, Access.FETCH);
      int hits = debug.takeHits();
      if (hits != 0) {
        throw debug.report(hits);
      }
    }
  }

  /**
   * Executes the instruction at rip.
   *
   * @return a debug trap that follows it, or null
   * @throws Fault if the instruction has not retired
   */
  public Fault execute(Op op) {
    long pc = cpu.get(Reg.RIP);
    boolean steps = operands.flag(Bits.TF);
    boolean wasShadowed = cpu.get(Reg.SHADOW) != 0;
    cpu.set(Reg.SHADOW, 0);
    cpu.replace(Reg.RFLAGS, Bits.RF, 0);
    debug.takeHits();
    mmu.listen(debug.areEnabled() ? debug : null);
    operands.next = pc + op.length;
    dispatch(op);
    cpu.set(Reg.RIP, operands.next);
    if (wasShadowed) {
      cpu.set(Reg.SHADOW, 0); // otherwise a guest could put interrupts off forever
    }
    if (!debug.areEnabled()) {
      cpu.replace(Reg.RFLAGS, Bits.RF, 0); // without a breakpoint, RF would only cost a step
    } else if (operands.next == pc && op.instruction.isStringInstruction()) {
      cpu.replace(Reg.RFLAGS, Bits.RF, -1); // a breakpoint applies to the first part only
    } else if (op.mnemonic == Mnemonic.MOV && cpu.get(Reg.SHADOW) != 0) {
      cpu.replace(Reg.RFLAGS, Bits.RF, -1); // a breakpoint is ignored after mov ss
    }
    return trapAfter(op, steps);
  }

  /** Executes {@code rdtsc} or {@code rdtscp} for generated code, without changing rip. */
  public void readTime(int mnemonic) {
    system.readTime(mnemonic);
  }

  private Fault trapAfter(Op op, boolean stepped) {
    boolean steps =
        switch (op.mnemonic) {
          case Mnemonic.SYSCALL, Mnemonic.SYSRETQ -> operands.flag(Bits.TF);
          case Mnemonic.INT, Mnemonic.INT1, Mnemonic.INT3 -> false;
          default -> stepped;
        };
    long bits = debug.takeHits() | cpu.get(Reg.DELAYED_TRAP) | (steps ? DebugRegisters.STEPPED : 0);
    if (bits == 0) {
      return null;
    }
    boolean isDelayed = op.mnemonic == Mnemonic.MOV && cpu.get(Reg.SHADOW) != 0;
    cpu.set(Reg.DELAYED_TRAP, isDelayed ? bits & ~DebugRegisters.STEPPED : 0);
    Fault trap = isDelayed ? null : debug.report(bits);
    return op.mnemonic == Mnemonic.INT1 ? null : trap; // it has entered that handler already
  }

  private void dispatch(Op op) {
    switch (op.kind) {
      case NOTHING -> {}
      case INTEGER -> {
        if (op.mnemonic
            == Mnemonic.MOV) { // page tables and devices get these, so they are frequent
          operands.set(op, 0, operands.get(op, 1));
        } else {
          path.execute(op);
        }
      }
      case VECTOR -> {
        if (!vectors.execute(op)) {
          path.requireVectors(op);
          path.execute(op);
        }
      }
      case X87 -> x87.compute(op);
      case INTERPRETED -> interpret(op);
    }
  }

  private void interpret(Op op) {
    if (op.instruction.isStringInstruction()) {
      strings.execute(op);
      return;
    }
    Fault.requireDefined(
        op.instruction.getEncoding() <= EncodingKind.VEX
            && (basic.execute(op)
                || system.execute(op)
                || saveArea.execute(op)
                || x87.control(op)
                || vectors.execute(op)));
  }
}
