package vmft.amd64.jit.isa;

import static com.github.icedland.iced.x86.Mnemonic.*;

import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import vmft.amd64.Bits;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Access;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Fault;

/**
 * Interprets the instructions for kernels, and those that show the state of the system to programs.
 */
final class SystemInstructions {
  private final Operands operands;
  private final Cpu cpu;
  private final Segments segments;
  private final Transfers transfers;
  private final IoPorts ports;
  private final SystemRegisters registers;
  private final Wiring wiring;

  SystemInstructions(
      Operands operands, Segments segments, Transfers transfers, IoPorts ports, Wiring wiring) {
    this.operands = operands;
    this.cpu = operands.cpu;
    this.segments = segments;
    this.transfers = transfers;
    this.ports = ports;
    this.wiring = wiring;
    registers = new SystemRegisters(cpu, wiring.apic(), wiring.clock());
  }

  /** Returns the register for iced's name of a segment. */
  static Reg segment(int register) {
    return Reg.ES.plus(register - Register.ES);
  }

  /** Executes an instruction of this class. Returns false for any other. */
  boolean execute(Op op) {
    switch (op.mnemonic) {
      case MOV -> move(op);
      case SYSCALL -> transfers.systemCall();
      case SYSRET, SYSRETQ -> transfers.systemReturn(op.mnemonic == SYSRETQ);
      case IRET -> transfers.returnFromInterrupt(Short.BYTES);
      case IRETD -> transfers.returnFromInterrupt(Integer.BYTES);
      case IRETQ -> transfers.returnFromInterrupt(Long.BYTES);
      case RETF -> returnFar(op);
      case INT -> transfers.call((int) operands.get(op, 0) & 0xff, true);
      case INT3 -> transfers.call(Fault.BREAKPOINT, true);
      case INT1 -> transfers.call(Fault.DEBUG, false);
      case CLI, STI -> setInterruptFlag(op.mnemonic == STI);
      case IN, OUT -> usePort(op);
      case CPUID -> identify();
      case RDTSC, RDTSCP -> readTime(op.mnemonic);
      case RDPID -> operands.set(op, 0, cpu.get(Reg.TSC_AUX));
      case RDPMC -> Fault.require(false);
      case RDFSBASE, RDGSBASE -> operands.set(op, 0, cpu.get(base(op.mnemonic == RDFSBASE)));
      case WRFSBASE, WRGSBASE ->
          registers.store(base(op.mnemonic == WRFSBASE), operands.get(op, 0));
      case XGETBV -> operands.setPair(cpu.get(extendedControl()));
      case CLFLUSH -> operands.mmu.probe(operands.address(op), 1, Access.READ);
      case LAR, LSL, VERR, VERW -> segments.inspect(op);
      case LFS, LGS, LSS -> loadPointer(op);
      case SGDT, SIDT -> storeTable(op, op.mnemonic == SGDT ? Reg.GDT_BASE : Reg.IDT_BASE);
      case SLDT -> operands.set(op, 0, cpu.get(Reg.LDT));
      case STR -> operands.set(op, 0, cpu.get(Reg.TR));
      case SMSW -> operands.set(op, 0, cpu.get(Reg.CR0));
      default -> {
        return executeInKernel(op);
      }
    }
    return true;
  }

  private boolean executeInKernel(Op op) {
    Runnable action =
        switch (op.mnemonic) {
          case RDMSR -> () -> operands.setPair(registers.readMsr((int) cpu.get(Reg.RCX)));
          case WRMSR -> () -> registers.writeMsr((int) cpu.get(Reg.RCX), operands.pair());
          case SWAPGS -> this::swapGs;
          case LGDT, LIDT -> () -> loadTable(op, op.mnemonic == LGDT ? Reg.GDT_BASE : Reg.IDT_BASE);
          case LLDT, LTR ->
              () ->
                  segments.loadSystem(
                      op.mnemonic == LTR ? Reg.TR : Reg.LDT, (int) operands.get(op, 0) & 0xffff);
          case CLTS -> () -> cpu.replace(Reg.CR0, Bits.CR0_TS, 0);
          case LMSW ->
              () ->
                  cpu.replace(
                      Reg.CR0, Bits.CR0_MP | Bits.CR0_EM | Bits.CR0_TS, operands.get(op, 0));
          case XSETBV -> this::enableComponents;
          case HLT, INVLPG, INVD, WBINVD, WBNOINVD -> () -> {}; // the guest can see no cache
          default -> null;
        };
    if (action != null) {
      operands.requireKernel();
      action.run();
    }
    return action != null;
  }

  private void move(Op op) {
    int to = op.memory == 0 ? Register.NONE : op.instruction.getOp0Register();
    int from = op.memory == 1 ? Register.NONE : op.instruction.getOp1Register();
    if (Register.isSegmentRegister(to)) {
      segments.load(segment(to), (int) operands.get(op, 1) & 0xffff);
      cpu.set(Reg.SHADOW, to == Register.SS ? 1 : 0);
    } else if (Register.isSegmentRegister(from)) {
      operands.set(op, 0, cpu.get(segment(from)));
    } else {
      operands.requireKernel();
      if (Register.isGPR(to)) {
        operands.set(op, 0, registers.get(from));
      } else {
        registers.set(to, operands.get(op, 1));
      }
    }
  }

  private void returnFar(Op op) {
    int arguments = op.instruction.getOpCount() == 0 ? 0 : op.instruction.getImmediate16() & 0xffff;
    transfers.returnFar((op.instruction.getStackPointerIncrement() - arguments) / 2, arguments);
  }

  private void setInterruptFlag(boolean allows) {
    Fault.require(operands.hasIoPrivilege());
    cpu.set(Reg.SHADOW, allows && !operands.flag(Bits.IF) ? 1 : 0);
    cpu.replace(Reg.RFLAGS, Bits.IF, allows ? -1 : 0);
  }

  private void usePort(Op op) {
    int data = op.mnemonic == IN ? 0 : 1;
    boolean inDx = op.instruction.getOpKind(1 - data) == OpKind.REGISTER;
    int port = (int) operands.get(op, 1 - data) & (inDx ? 0xffff : 0xff);
    ports.requireAllowed(port, op.sizeOf(data));
    if (op.mnemonic == IN) {
      operands.set(op, data, ports.read(port, op.sizeOf(data)));
    } else {
      ports.write(port, op.sizeOf(data), operands.get(op, data));
    }
  }

  private void identify() {
    int[] answer =
        Cpuid.leaf(
            (int) cpu.get(Reg.RAX), (int) cpu.get(Reg.RCX), wiring.hart(), wiring.harts(), cpu);
    Reg[] order = {Reg.RAX, Reg.RBX, Reg.RCX, Reg.RDX};
    for (int i = 0; i < order.length; i++) {
      operands.setRegister(order[i], Integer.BYTES, answer[i]);
    }
  }

  void readTime(int mnemonic) {
    Fault.require(cpu.ring() == 0 || !cpu.has(Reg.CR4, Bits.CR4_TSD));
    operands.setPair(registers.timeStamp());
    if (mnemonic == RDTSCP) {
      cpu.set(Reg.RCX, cpu.get(Reg.TSC_AUX));
    }
  }

  private Reg base(boolean ofFs) {
    Fault.requireDefined(cpu.has(Reg.CR4, Bits.CR4_FSGSBASE));
    return ofFs ? Reg.FS_BASE : Reg.GS_BASE;
  }

  private void swapGs() {
    long base = cpu.get(Reg.GS_BASE);
    cpu.set(Reg.GS_BASE, cpu.get(Reg.KERNEL_GS_BASE));
    cpu.set(Reg.KERNEL_GS_BASE, base);
  }

  private Reg extendedControl() {
    Fault.requireDefined(cpu.has(Reg.CR4, Bits.CR4_OSXSAVE));
    Fault.require((int) cpu.get(Reg.RCX) == 0);
    return Reg.XCR0;
  }

  private void enableComponents() {
    Reg register = extendedControl();
    long value = operands.pair();
    Fault.require(value == 1 || value == 3 || value == Bits.ALL_COMPONENTS);
    cpu.set(register, value);
  }

  private void loadPointer(Op op) {
    long address = operands.address(op);
    long offset = operands.read(address, op.sizeOf(0));
    Reg segment = op.mnemonic == LFS ? Reg.FS : op.mnemonic == LGS ? Reg.GS : Reg.SS;
    segments.load(segment, (int) operands.read(address + op.sizeOf(0), 2));
    operands.set(op, 0, offset);
  }

  /**
   * Executes {@code lgdt} or {@code lidt}. The limit follows the base in {@link Reg}, but precedes
   * it in memory.
   */
  private void loadTable(Op op, Reg base) {
    long limit = operands.mmu.read(operands.address(op), 2);
    long address = operands.mmu.read(operands.address(op) + 2, Long.BYTES);
    Fault.require(PageEntry.isCanonical(address));
    cpu.set(base, address);
    cpu.set(base.plus(1), limit);
  }

  private void storeTable(Op op, Reg base) {
    ByteBuffer bytes = ByteBuffer.allocate(10).order(ByteOrder.LITTLE_ENDIAN);
    bytes.putShort((short) cpu.get(base.plus(1))).putLong(cpu.get(base));
    operands.mmu.write(operands.address(op), bytes.array(), bytes.capacity());
  }
}
