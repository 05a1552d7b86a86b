package vmft.amd64.jit.isa;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import com.github.icedland.iced.x86.dec.CodeReader;
import com.github.icedland.iced.x86.dec.Decoder;
import java.util.EnumMap;
import java.util.Map;
import vmft.amd64.Bits;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Fault;
import vmft.amd64.jit.memory.Mmu;

/**
 * One visit of a kernel to 32-bit mode. Linux goes there for a few instructions when it unpacks
 * itself, when it starts a further hart before version 6.9, and when it reboots through a BIOS.
 *
 * <p>The whole visit counts as a part of the far jump that begins it, so no hart ever stands in
 * 32-bit mode. Such code is mapped to its physical address, because it turns paging off. Code that
 * does more than Linux's trampolines makes the jump raise #GP, and changes no register.
 */
final class Trampoline {
  private static final int MAX_INSTRUCTIONS = 256;
  private static final int EFER = 0xc000_0080;
  private static final int LONG_MODE_ENABLED = 1 << 8;
  private static final long WORD = 0xffff_ffffL;

  private final Cpu cpu;
  private final Mmu mmu;
  private final Segments segments;
  private final SystemRegisters system;

  /** The registers that the visit has written so far. */
  private final Map<Reg, Long> written = new EnumMap<>(Reg.class);

  private Instruction now;
  private long next;
  private boolean zero;
  private boolean carry;

  Trampoline(Operands operands, Segments segments, SystemRegisters system) {
    this.cpu = operands.cpu;
    this.mmu = operands.mmu;
    this.segments = segments;
    this.system = system;
  }

  /**
   * Runs 32-bit code until it jumps to 64-bit code, and leaves that address in rip.
   *
   * @return false if the code gives up long mode instead, as on the way to a BIOS
   */
  boolean visit(int code, long target, long stack) {
    Decoder decoder =
        new Decoder(
            32,
            new CodeReader() {
              @Override
              public int readByte() {
                return (int) mmu.readSystem(next++ & WORD, 1);
              }
            });
    written.clear();
    written.put(Reg.RSP, stack);
    jumpFar(code, target);
    for (int left = MAX_INSTRUCTIONS; segments.is32BitCode((int) get(Reg.CS)); left--) {
      Fault.require(left > 0);
      decoder.setIP(next);
      now = decoder.decode();
      execute();
      if ((get(Reg.EFER) & LONG_MODE_ENABLED) == 0) {
        return false;
      }
    }
    segments.checkCode((int) get(Reg.CS), 0);
    written.put(Reg.RIP, next);
    written.replaceAll(system::accepted);
    written.forEach(cpu::set);
    return true;
  }

  private void execute() {
    switch (now.getMnemonic()) {
      case Mnemonic.MOV -> store(operand(1));
      case Mnemonic.LEA -> store(address());
      case Mnemonic.ADD -> store(result(operand(0) + operand(1)));
      case Mnemonic.AND -> store(result(operand(0) & operand(1)));
      case Mnemonic.OR -> store(result(operand(0) | operand(1)));
      case Mnemonic.XOR -> store(result(operand(0) ^ operand(1)));
      case Mnemonic.CMP -> result(operand(0) - operand(1));
      case Mnemonic.TEST -> result(operand(0) & operand(1));
      case Mnemonic.BT -> testBit();
      case Mnemonic.BTS -> store(operand(0) | testBit());
      case Mnemonic.BTR -> store(operand(0) & ~testBit());
      case Mnemonic.JE -> jumpIf(zero);
      case Mnemonic.JNE -> jumpIf(!zero);
      case Mnemonic.JB -> jumpIf(carry);
      case Mnemonic.JAE -> jumpIf(!carry);
      case Mnemonic.JMP -> jump();
      case Mnemonic.PUSH -> push(operand(0));
      case Mnemonic.POP -> store(pop());
      case Mnemonic.RETF -> returnFar();
      case Mnemonic.RDMSR, Mnemonic.WRMSR -> accessEfer();
      case Mnemonic.LGDT -> {} // Linux's next table has the same code segment
      default -> Fault.require(false);
    }
  }

  private long get(Reg register) {
    return written.getOrDefault(register, cpu.get(register));
  }

  private static Reg named(int register) {
    if (Register.isSegmentRegister(register)) {
      return SystemInstructions.segment(register);
    }
    return switch (register) {
      case Register.CR0 -> Reg.CR0;
      case Register.CR3 -> Reg.CR3;
      case Register.CR4 -> Reg.CR4;
      default -> {
        Fault.require(Register.isGPR32(register) || Register.isGPR16(register));
        yield Reg.RAX.plus(Register.getFullRegister(register) - Register.RAX);
      }
    };
  }

  private long address() {
    Fault.require(now.getMemoryIndex() == Register.NONE);
    long base = now.getMemoryBase() == Register.NONE ? 0 : get(named(now.getMemoryBase()));
    return base + now.getMemoryDisplacement64() & WORD;
  }

  private long operand(int index) {
    long value =
        switch (now.getOpKind(index)) {
          case OpKind.REGISTER -> get(named(now.getOpRegister(index)));
          case OpKind.MEMORY -> mmu.readSystem(address(), Integer.BYTES);
          default -> now.getImmediate(index);
        };
    return value & WORD;
  }

  /** Writes the first operand. Linux's trampolines store only to their stack. */
  private void store(long value) {
    Fault.require(now.getOp0Kind() == OpKind.REGISTER);
    int register = now.getOp0Register();
    boolean isShort = Register.getSize(register) == Short.BYTES;
    Reg target = named(register);
    Fault.require(target != Reg.CS);
    written.put(target, isShort ? get(target) & ~0xffffL | value & 0xffff : value & WORD);
  }

  /**
   * Sets the flags for a 32-bit result that has been computed with 64 bits, and returns that
   * result.
   */
  private long result(long value) {
    zero = (value & WORD) == 0;
    carry = (value & ~WORD) != 0;
    return value;
  }

  /** Copies the bit that the instruction tests to the carry flag, and returns its mask. */
  private long testBit() {
    long bit = 1L << (operand(1) & Integer.SIZE - 1);
    carry = (operand(0) & bit) != 0;
    return bit;
  }

  private void jumpIf(boolean condition) {
    next = condition ? now.getNearBranchTarget() & WORD : next;
  }

  private void jump() {
    if (now.getCode() == Code.JMP_PTR1632) {
      jumpFar(now.getFarBranchSelector(), now.getFarBranch32());
    } else {
      Fault.require(now.isJmpShortOrNear());
      jumpIf(true);
    }
  }

  private void returnFar() {
    long target = pop();
    jumpFar((int) pop(), target);
  }

  private void jumpFar(int code, long target) {
    Fault.require((code & 3) == 0);
    written.put(Reg.CS, code & 0xffffL);
    next = target & WORD;
  }

  private void push(long value) {
    written.put(Reg.RSP, get(Reg.RSP) - Integer.BYTES & WORD);
    mmu.writeSystem(get(Reg.RSP), Integer.BYTES, value);
  }

  private long pop() {
    long top = get(Reg.RSP) & WORD;
    written.put(Reg.RSP, top + Integer.BYTES & WORD);
    return mmu.readSystem(top, Integer.BYTES);
  }

  private void accessEfer() {
    Fault.require((int) get(Reg.RCX) == EFER);
    if (now.getMnemonic() == Mnemonic.WRMSR) {
      written.put(Reg.EFER, get(Reg.RAX) & WORD);
    } else {
      boolean pages = (get(Reg.CR0) & Bits.CR0_PG) != 0;
      long active = pages ? 0 : Bits.EFER_LONG_MODE & ~LONG_MODE_ENABLED;
      written.put(Reg.RAX, get(Reg.EFER) & ~active);
      written.put(Reg.RDX, 0L);
    }
  }
}
