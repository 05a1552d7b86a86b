package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.R12;
import static vmft.engine.jit.platform.X86Assembler.R13;
import static vmft.engine.jit.platform.X86Assembler.R14;
import static vmft.engine.jit.platform.X86Assembler.R8;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RCX;
import static vmft.engine.jit.platform.X86Assembler.RDI;
import static vmft.engine.jit.platform.X86Assembler.RSI;
import static vmft.engine.jit.platform.X86Assembler.RSP;
import static vmft.engine.jit.platform.X86Assembler.STORE;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import vmft.amd64.jit.isa.InstructionSet.Kind;
import vmft.amd64.jit.isa.Op;

/**
 * Encodes an instruction of the guest anew, so that the host can execute it. The new instruction
 * names the host's registers instead of the guest's, and the memory operand that {@link MemoryCode}
 * has checked. It loses all optional prefixes, even {@code lock}, because only one thread runs the
 * guest.
 */
final class HostCode {
  /**
   * The host's registers that an instruction may borrow. Four are enough, because it names at most
   * three registers and a base.
   */
  private static final int[] LENDERS = {R14, R13, R12, RDI};

  private final BlockWriter block;
  private final Emitter e;

  // These are sets of the guest's registers, with a bit for each number: those that the present
  // instruction names, needs the old value of, writes, and borrows the home of.
  private int named;
  private int needed;
  private int written;
  private int lent;

  /**
   * The host's register that stands for each named register of the guest in the present
   * instruction.
   */
  private final int[] hosts = new int[16];

  private boolean usesRax;
  private boolean usesRsi;

  HostCode(BlockWriter block) {
    this.block = block;
    this.e = block.e;
  }

  /**
   * Returns a copy of the instruction without optional prefixes, and with this memory operand. Its
   * register operands are still the guest's.
   */
  static Instruction plain(Op op, Address address) {
    Instruction plain = op.instruction.copy();
    plain.setLockPrefix(false);
    plain.setRepePrefix(false);
    plain.setRepnePrefix(false);
    plain.setXacquirePrefix(false);
    plain.setXreleasePrefix(false);
    plain.setSegmentPrefix(Register.NONE);
    plain.setCode(withAnyAddress(plain.getCode()));
    if (op.memory != Op.NONE) {
      plain.setMemoryBase(Register.RAX + address.base());
      plain.setMemoryIndex(
          address.index() == Emitter.NONE ? Register.NONE : Register.RAX + address.index());
      plain.setMemoryIndexScale(1);
      plain.setMemoryDisplacement64(address.displacement());
      plain.setMemoryDisplSize(
          address.displacement() == 0 ? 0 : 1); // the encoder takes more if it has to
    }
    return plain;
  }

  /**
   * Replaces a form of {@code mov} that takes only an absolute address by the form that takes any
   * memory operand.
   */
  private static int withAnyAddress(int code) {
    return switch (code) {
      case Code.MOV_AL_MOFFS8 -> Code.MOV_R8_RM8;
      case Code.MOV_AX_MOFFS16 -> Code.MOV_R16_RM16;
      case Code.MOV_EAX_MOFFS32 -> Code.MOV_R32_RM32;
      case Code.MOV_RAX_MOFFS64 -> Code.MOV_R64_RM64;
      case Code.MOV_MOFFS8_AL -> Code.MOV_RM8_R8;
      case Code.MOV_MOFFS16_AX -> Code.MOV_RM16_R16;
      case Code.MOV_MOFFS32_EAX -> Code.MOV_RM32_R32;
      case Code.MOV_MOFFS64_RAX -> Code.MOV_RM64_R64;
      default -> code;
    };
  }

  private static boolean isGeneral(Instruction instruction, int operand) {
    return instruction.getOpKind(operand) == OpKind.REGISTER
        && Register.isGPR(instruction.getOpRegister(operand));
  }

  private static boolean isHighByte(int register) {
    return register >= Register.AH && register <= Register.BH;
  }

  /**
   * Whether the instruction may have a short encoding that can name only the accumulator. The
   * guest's rax then has to be in the host's rax.
   */
  private static boolean needsAccumulator(Op op) {
    return switch (op.mnemonic) {
      case Mnemonic.ADC,
          Mnemonic.ADD,
          Mnemonic.AND,
          Mnemonic.CMP,
          Mnemonic.OR,
          Mnemonic.SBB,
          Mnemonic.SUB,
          Mnemonic.TEST,
          Mnemonic.XOR ->
          switch (op.instruction.getOp1Kind()) {
            case OpKind.IMMEDIATE8,
                OpKind.IMMEDIATE16,
                OpKind.IMMEDIATE32,
                OpKind.IMMEDIATE32TO64 ->
                true;
            default -> false;
          };
      default -> op.mnemonic == Mnemonic.XCHG;
    };
  }

  /**
   * Writes the instruction, between code that loads the registers that have no suitable home and
   * code that stores them back. Only the instruction itself changes the flags.
   *
   * @param address the checked address of its memory operand, if it has one
   * @return the registers that may have changed
   */
  Changed write(Op op, Address address) {
    if (op.addressesBit()) { // MemoryCode has put the bit's number into rax
      Instruction plain = plain(op, address);
      plain.setOp1Register(name(RAX, op.size));
      e.encode(plain);
      return Changed.HOST_RSI;
    }
    if (op.mnemonic == Mnemonic.MOV && writeMove(op, address)) {
      return op.memory == 0
          ? Changed.NOTHING
          : Changed.guest(Emitter.number(op.instruction.getOp0Register()));
    }
    assign(op, address.base());
    boolean isAdded = address.base() == RAX && usesRax;
    if (isAdded) {
      e.addToDelta(RAX);
    }
    Instruction plain = plain(op, isAdded ? Address.IN_RSI : address);
    for (int i = 0; i < plain.getOpCount(); i++) {
      if (isGeneral(plain, i) && !isHighByte(plain.getOpRegister(i))) {
        int register = plain.getOpRegister(i);
        plain.setOpRegister(i, name(hosts[Emitter.number(register)], Register.getSize(register)));
      }
    }
    e.moveHomes(STORE, lent);
    for (int rest = needed; rest != 0; rest &= rest - 1) {
      e.loadGuest(hosts[first(rest)], first(rest));
    }
    if (op.memory != Op.NONE) {
      block.mayFault(lent);
    }
    e.encode(plain);
    for (int rest = written & ~(1 << RSP); rest != 0; rest &= rest - 1) {
      e.storeGuest(first(rest), hosts[first(rest)]);
    }
    if ((written >> RSP & 1) != 0) {
      e.storeGuest(RSP, hosts[RSP]);
    }
    e.moveHomes(MOV, lent);
    // The comparisons of strings of SSE4.2 set ecx without naming it.
    return usesRsi || op.impliesRax()
        ? Changed.HOST_RSI
        : new Changed(written | lent | (op.kind == Kind.VECTOR ? 1 << RCX : 0), false);
  }

  /**
   * Writes a {@code mov} of 32 or 64 bits without iced's slow encoder, because every third
   * instruction is one. Returns false, with nothing written, for other forms.
   */
  private boolean writeMove(Op op, Address address) {
    Instruction i = op.instruction;
    int code = i.getCode();
    boolean wide = code == Code.MOV_R64_RM64 || code == Code.MOV_RM64_R64;
    if (!wide && code != Code.MOV_R32_RM32 && code != Code.MOV_RM32_R32) {
      return false;
    }
    if (op.memory == 0) {
      int from = Emitter.number(i.getOp1Register());
      boolean fits = e.home(from) != Emitter.NONE || address.base() != RAX;
      if (fits) {
        block.access(STORE, wide, e.valueOf(from, RAX), address);
      }
      return fits;
    }
    int to = Emitter.number(i.getOp0Register());
    int host = e.home(to) == Emitter.NONE ? RAX : e.home(to);
    if (op.memory == 1) {
      block.access(MOV, wide, host, address);
    } else if (wide) {
      host = e.valueOf(Emitter.number(i.getOp1Register()), host);
    } else {
      e.loadLowHalf(host, Emitter.number(i.getOp1Register()));
    }
    e.storeGuest(to, host);
    return true;
  }

  private static int first(int set) {
    return Integer.numberOfTrailingZeros(set);
  }

  /**
   * Chooses a host's register for each general register that the instruction uses, and fills the
   * sets above. A register stays in its home if the encoding allows. The others get rax, then rsi
   * unless that holds the address, and then borrowed homes. An instruction that names one of ah to
   * bh cannot name r8 and above (Intel SDM 1, "General-Purpose Registers in 64-Bit Mode").
   *
   * @param base the host's base register of the memory operand, which must not be borrowed
   */
  private void assign(Op op, int base) {
    Instruction i = op.instruction;
    named = op.impliesRax() ? 1 << RAX : 0;
    needed = named;
    written = named;
    lent = 0;
    boolean needsRax = named != 0 || needsAccumulator(op);
    boolean lacksPrefix = op.namesHighByte;
    for (int operand = 0; operand < i.getOpCount(); operand++) {
      if (isGeneral(i, operand)) {
        int register = i.getOpRegister(operand);
        int guest = 1 << Emitter.number(register);
        named |= guest;
        needed |= op.overwrites(operand) && op.sizeOf(operand) >= Integer.BYTES ? 0 : guest;
        written |= op.writes(operand) ? guest : 0;
      }
    }
    usesRax = false;
    usesRsi = false;
    for (int rest = named; rest != 0; rest &= rest - 1) { // rax comes first
      int guest = first(rest);
      int home = e.home(guest);
      if (home != Emitter.NONE && !(lacksPrefix && home >= R8) && !(needsRax && guest == RAX)) {
        hosts[guest] = home;
      } else if (!usesRax) {
        hosts[guest] = RAX;
        usesRax = true;
      } else if (!usesRsi && op.memory == Op.NONE) {
        hosts[guest] = RSI;
        usesRsi = true;
      } else {
        hosts[guest] = borrow(base);
      }
    }
  }

  /**
   * Returns the home of a register that the instruction does not use, and adds that register to
   * {@link #lent}.
   */
  private int borrow(int base) {
    for (int host : LENDERS) {
      for (int guest = 0; guest < hosts.length && host != base; guest++) {
        if (e.home(guest) == host && ((named | lent) >> guest & 1) == 0) {
          lent |= 1 << guest;
          return host;
        }
      }
    }
    throw new IllegalStateException("engine: an instruction has too many registers");
  }

  /** Returns iced's name for the low {@code size} bytes of a host's register. */
  static int name(int host, int size) {
    return host
        + switch (size) {
          case 1 -> host < RSP ? Register.AL : Register.SPL - RSP;
          case 2 -> Register.AX;
          case 4 -> Register.EAX;
          default -> Register.RAX;
        };
  }
}
