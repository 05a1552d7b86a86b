package vmft.riscv64.jit.isa;

import vmft.engine.AnswerQueue;
import vmft.riscv64.jit.memory.AddressSpaces;
import vmft.riscv64.jit.memory.Hart;
import vmft.riscv64.jit.memory.Mstatus;
import vmft.riscv64.jit.memory.Privilege;

/**
 * Executes single instructions. The reference for generated code, and the way for everything that
 * it leaves out.
 */
public final class Interpreter {

  /** What follows an instruction. */
  public enum Next {
    /** The instruction at the new pc, unless an interrupt is due. */
    INSTRUCTION,
    /**
     * The instruction at the new pc comes next, unless an interrupt is due or the run has to stop
     * there.
     */
    MAY_STOP,
    /** A trap, unless the run has to stop before it. */
    TRAP,
    /** The guest waits for an interrupt. */
    WAIT,
    /** The guest waits for another hart. */
    PAUSE,
    FIRMWARE_CALL,
    HOST_CALL,
    /** The run cannot continue: the log holds no answer, and the instruction has not retired. */
    DIVERGED,
    /** The instruction at the present pc, unless a debugger wants to look first. */
    OBSERVED
  }

  public static final int ECALL = 0x00000073;
  private static final int EBREAK = 0x00100073;
  private static final int BEFORE_HOST_CALL = 0x01f01013; // slli zero, zero, 31
  private static final int BEHIND_HOST_CALL = 0x40705013; // srai zero, zero, 7
  public static final int SRET = 0x10200073;
  private static final int MRET = 0x30200073;
  private static final int WFI = 0x10500073;
  private static final int PAUSE = 0x0100000f;
  private static final int WRS_NTO = 0x00d00073;
  private static final int WRS_STO = 0x01d00073;
  private static final int SFENCE_W_INVAL = 0x18000073;
  private static final int SFENCE_INVAL_IR = 0x18100073;
  private static final int SFENCE_VMA = 9; // the upper 7 bits
  private static final int SINVAL_VMA = 11;
  private static final int LOAD_RESERVED = 2;
  private static final int STORE_CONDITIONAL = 3;
  private static final long UNSIGNED = Long.MIN_VALUE; // flips the order
  private static final long LOW_WORD = 0xffff_ffffL;

  public static final int CACHE_BLOCK_BYTES = 64;

  // The immediate operands of cache block instructions
  static final int INVALIDATE_BLOCK = 0;
  public static final int ZERO_BLOCK = 4;

  private final Hart hart;
  private final Csrs csrs;
  private final AddressSpaces spaces;
  private final Mmu mmu;
  private final Traps traps;
  private final AnswerQueue answers;
  private final FloatingPoint floats;

  public Interpreter(
      Hart hart, Csrs csrs, AddressSpaces spaces, Mmu mmu, Traps traps, AnswerQueue answers) {
    this.hart = hart;
    this.csrs = csrs;
    this.spaces = spaces;
    this.mmu = mmu;
    this.traps = traps;
    this.answers = answers;
    floats = new FloatingPoint(hart, csrs);
  }

  /**
   * Executes the instruction at the pc.
   *
   * @throws Trap if it raises an exception; nothing has changed then
   */
  public Next execute(Instruction i) {
    long pc = hart.pc();
    long target = pc + i.length();
    Next next = Next.INSTRUCTION;
    require(!i.isFloat() || csrs.floatIsOn(), i);
    switch (i.op()) {
      case LB, LH, LW, LD, LBU, LHU, LWU, FLW, FLH -> load(i);
      case SB, SH, SW, SD, FSH ->
          mmu.store(hart.x(i.rs1()) + i.imm(), i.op().accessSize(), hart.x(i.rs2()));
      case BEQ, BNE, BLT, BGE, BLTU, BGEU -> {
        if (taken(i, hart.x(i.rs1()), hart.x(i.rs2()))) {
          target = pc + i.imm();
        }
      }
      case JAL -> {
        hart.setX(i.rd(), target);
        target = pc + i.imm();
        next = Next.MAY_STOP;
      }
      case JALR -> {
        long to = hart.x(i.rs1()) + i.imm() & ~1L;
        hart.setX(i.rd(), target);
        target = to;
        next = Next.MAY_STOP;
      }
      case ATOMIC -> atomic(i);
      case CACHE_BLOCK -> cacheBlock(i);
      case FLOAT -> {
        if (!floats.execute(i)) {
          throw Trap.illegal(i.word());
        }
      }
      case SYSTEM -> {
        return system(i, target);
      }
      case ILLEGAL -> throw Trap.illegal(i.word());
      case AUIPC -> hart.setX(i.rd(), pc + i.imm());
      case NOP -> {}
      default -> hart.setX(i.rd(), compute(i, hart.x(i.rs1()), hart.x(i.rs2())));
    }
    if (i.changesFloat()) {
      csrs.markFloatDirty();
    }
    retire(target);
    return next;
  }

  /** Reads LEFT again, because a device may have requested a stop meanwhile. */
  private void retire(long target) {
    hart.set(Hart.LEFT, hart.get(Hart.LEFT) - 1);
    hart.set(Hart.PC, target);
  }

  private void load(Instruction i) {
    hart.setX(i.rd(), loaded(i, mmu.load(hart.x(i.rs1()) + i.imm(), i.op().accessSize())));
  }

  /** What a load makes of the zero-extended bytes. */
  public static long loaded(Instruction i, long value) {
    return switch (i.op()) {
      case LB -> (byte) value;
      case LH -> (short) value;
      case LW -> (int) value;
      case FLH -> value | FloatingPoint.HALF_BOX;
      case FLW -> value | FloatingPoint.BOX;
      default -> value;
    };
  }

  public static boolean taken(Instruction i, long a, long b) {
    return switch (i.op()) {
      case BEQ -> a == b;
      case BNE -> a != b;
      case BLT -> a < b;
      case BGE -> a >= b;
      case BLTU -> a + UNSIGNED < b + UNSIGNED;
      default -> a + UNSIGNED >= b + UNSIGNED;
    };
  }

  /** The result of an integer operation. */
  public static long compute(Instruction i, long a, long b) {
    int imm = i.imm();
    return switch (i.op()) {
      case LUI -> imm;
      case ADDI -> a + imm;
      case SLTI -> a < imm ? 1 : 0;
      case SLTIU -> a + UNSIGNED < imm + UNSIGNED ? 1 : 0;
      case XORI -> a ^ imm;
      case ORI -> a | imm;
      case ANDI -> a & imm;
      case SLLI -> a << imm;
      case SRLI -> a >>> imm;
      case SRAI -> a >> imm;
      case ADDIW -> (int) a + imm;
      case SLLIW -> (int) a << imm;
      case SRLIW -> (int) a >>> imm;
      case SRAIW -> (int) a >> imm;
      case ADD -> a + b;
      case SUB -> a - b;
      case SLL -> a << b;
      case SLT -> a < b ? 1 : 0;
      case SLTU -> a + UNSIGNED < b + UNSIGNED ? 1 : 0;
      case XOR -> a ^ b;
      case SRL -> a >>> b;
      case SRA -> a >> b;
      case OR -> a | b;
      case AND -> a & b;
      case ADDW -> (int) a + (int) b;
      case SUBW -> (int) a - (int) b;
      case SLLW -> (int) a << (int) b;
      case SRLW -> (int) a >>> (int) b;
      case SRAW -> (int) a >> (int) b;
      case MUL -> a * b;
      case MULH -> Math.multiplyHigh(a, b);
      case MULHSU -> Math.multiplyHigh(a, b) + (b >> 63 & a);
      case MULHU -> Math.multiplyHigh(a, b) + (a >> 63 & b) + (b >> 63 & a);
      case DIV -> b == 0 ? -1 : a / b;
      case DIVU -> b == 0 ? -1 : Long.divideUnsigned(a, b);
      case REM -> b == 0 ? a : a % b;
      case REMU -> b == 0 ? a : Long.remainderUnsigned(a, b);
      case MULW -> (int) (a * b);
      case DIVW -> (int) b == 0 ? -1 : (int) a / (int) b;
      case DIVUW -> (int) b == 0 ? -1 : Integer.divideUnsigned((int) a, (int) b);
      case REMW -> (int) b == 0 ? (int) a : (int) a % (int) b;
      case REMUW -> (int) b == 0 ? (int) a : Integer.remainderUnsigned((int) a, (int) b);
      default -> i.op().isCryptography() ? Cryptography.compute(i, a, b) : computeBits(i, a, b);
    };
  }

  /** The result of an operation of Zba, Zbb, Zbs or Zicond. */
  private static long computeBits(Instruction i, long a, long b) {
    int imm = i.imm();
    return switch (i.op()) {
      case SH_ADD -> (a << imm) + b;
      case SH_ADD_UW -> ((a & LOW_WORD) << imm) + b;
      case SLLI_UW -> (a & LOW_WORD) << imm;
      case ANDN -> a & ~b;
      case ORN -> a | ~b;
      case XNOR -> ~(a ^ b);
      case CLZ -> Long.numberOfLeadingZeros(a);
      case CTZ -> Long.numberOfTrailingZeros(a);
      case CPOP -> Long.bitCount(a);
      case CLZW -> Integer.numberOfLeadingZeros((int) a);
      case CTZW -> Integer.numberOfTrailingZeros((int) a);
      case CPOPW -> Integer.bitCount((int) a);
      case SEXT_B -> (byte) a;
      case SEXT_H -> (short) a;
      case ZEXT_H -> a & 0xffff;
      case MIN -> Math.min(a, b);
      case MINU -> a + UNSIGNED < b + UNSIGNED ? a : b;
      case MAX -> Math.max(a, b);
      case MAXU -> a + UNSIGNED > b + UNSIGNED ? a : b;
      case ROL -> Long.rotateLeft(a, (int) b);
      case ROR -> Long.rotateRight(a, (int) b);
      case RORI -> Long.rotateRight(a, imm);
      case ROLW -> Integer.rotateLeft((int) a, (int) b);
      case RORW -> Integer.rotateRight((int) a, (int) b);
      case RORIW -> Integer.rotateRight((int) a, imm);
      case ORC_B -> {
        long any = a | a >>> 4 & 0x0f0f_0f0f_0f0f_0f0fL;
        any |= any >>> 2 & 0x3333_3333_3333_3333L;
        any |= any >>> 1;
        yield (any & 0x0101_0101_0101_0101L) * 0xff;
      }
      case REV8 -> Long.reverseBytes(a);
      case BCLR -> a & ~(1L << b);
      case BCLRI -> a & ~(1L << imm);
      case BEXT -> a >>> b & 1;
      case BEXTI -> a >>> imm & 1;
      case BINV -> a ^ 1L << b;
      case BINVI -> a ^ 1L << imm;
      case BSET -> a | 1L << b;
      case BSETI -> a | 1L << imm;
      case CZERO_EQZ -> b == 0 ? 0 : a;
      case CZERO_NEZ -> b != 0 ? 0 : a;
      default -> throw new IllegalStateException("not an integer operation: " + i);
    };
  }

  /** Memory has no caches in front of it, so only zeroing a block has an effect. */
  private void cacheBlock(Instruction i) {
    require(csrs.allowsCacheBlock(i.imm()), i);
    long address = hart.x(i.rs1()) & -CACHE_BLOCK_BYTES;
    try {
      if (i.imm() == ZERO_BLOCK) {
        mmu.zero(address, CACHE_BLOCK_BYTES);
      } else {
        mmu.checkReachable(address, CACHE_BLOCK_BYTES);
      }
    } catch (Trap trap) {
      throw new Trap(trap.cause, hart.x(i.rs1()));
    }
  }

  private void atomic(Instruction i) {
    int function = i.imm() >>> 27;
    int size = (i.imm() >>> 12 & 7) == 3 ? 8 : 4;
    long address = hart.x(i.rs1());
    long b = hart.x(i.rs2());
    boolean reserve = function == LOAD_RESERVED;
    if (function > 4 && (function & 3) != 0 || reserve && i.rs2() != 0) {
      throw Trap.illegal(i.word());
    }
    if ((address & size - 1) != 0) {
      throw new Trap(reserve ? Trap.MISALIGNED_LOAD : Trap.MISALIGNED_STORE, address);
    }
    if (reserve) {
      long value = extend(mmu.load(address, size), size);
      hart.set(Hart.RESERVATION, address);
      hart.set(Hart.RESERVED_VALUE, value);
      hart.setX(i.rd(), value);
      return;
    }
    if (function == STORE_CONDITIONAL) {
      hart.setX(i.rd(), storeConditional(address, size, b) ? 0 : 1);
      return;
    }
    long physical = mmu.locateAtomic(address, size);
    long old = extend(mmu.read(address, physical, size), size);
    long operand = extend(b, size);
    long result =
        switch (function) {
          case 0 -> old + b;
          case 1 -> b;
          case 4 -> old ^ b;
          case 8 -> old | b;
          case 12 -> old & b;
          case 16 -> Math.min(old, operand);
          case 20 -> Math.max(old, operand);
          case 24 -> old + UNSIGNED < operand + UNSIGNED ? old : operand;
          default -> old + UNSIGNED > operand + UNSIGNED ? old : operand;
        };
    mmu.write(address, physical, size, result);
    hart.setX(i.rd(), old);
  }

  private static long extend(long value, int size) {
    return size == 8 ? value : (int) value;
  }

  /** Compares the value too, because generated code does not notice stores to the address. */
  private boolean storeConditional(long address, int size, long value) {
    boolean reserved = hart.get(Hart.RESERVATION) == address;
    if (reserved || csrs.hasExtensions()) { // Unicorn checks nothing without a reservation
      long physical = mmu.locateAtomic(address, size);
      reserved &= extend(mmu.read(address, physical, size), size) == hart.get(Hart.RESERVED_VALUE);
      if (reserved) {
        mmu.write(address, physical, size, value);
      }
    }
    hart.set(Hart.RESERVATION, -1);
    return reserved;
  }

  /**
   * Whether a loop with this instruction waits for another hart. They do nothing for a single one.
   */
  public static boolean isPause(int word) {
    return word == PAUSE || word == WRS_NTO || word == WRS_STO;
  }

  private Next system(Instruction i, long target) {
    int privilege = hart.privilege();
    long status = hart.get(Hart.MSTATUS);
    boolean supervisor = privilege == Privilege.SUPERVISOR;
    int word = i.imm();
    if ((word >>> 12 & 7) == 4) {
      throw Trap.illegal(i.word());
    }
    if ((word >>> 12 & 7) != 0) {
      csrs.execute(i);
      if (answers.divergence() != null) {
        return Next.DIVERGED;
      }
      retire(target);
      return Next.INSTRUCTION;
    }
    boolean invalidates = word >>> 25 == SINVAL_VMA && csrs.hasExtensions();
    if ((word >>> 25 == SFENCE_VMA || invalidates) && i.rd() == 0) {
      require(privilege != Privilege.USER && !(supervisor && (status & Mstatus.TVM) != 0), i);
      fence(i);
      retire(target);
      return Next.INSTRUCTION;
    }
    switch (word) {
      case ECALL -> {
        if (!supervisor || !traps.firmwareOutside()) {
          throw new Trap(Trap.ECALL + privilege, 0);
        }
        hart.set(Hart.RESERVATION, -1);
        retire(target);
        return Next.FIRMWARE_CALL;
      }
      case EBREAK -> {
        if (!traps.mayCallHost()
            || i.length() != 4
            || !mmu.liesBetween(hart.pc(), BEFORE_HOST_CALL, BEHIND_HOST_CALL)) {
          throw new Trap(Trap.BREAKPOINT, hart.pc());
        }
        retire(target);
        return Next.HOST_CALL;
      }
      case SRET -> {
        require(privilege != Privilege.USER && !(supervisor && (status & Mstatus.TSR) != 0), i);
        retire(traps.returnFromSupervisor());
        return Next.MAY_STOP;
      }
      case MRET -> {
        require(privilege == Privilege.MACHINE, i);
        retire(traps.returnFromMachine());
        return Next.MAY_STOP;
      }
      case PAUSE, WRS_NTO, WRS_STO -> {
        retire(target);
        return Next.PAUSE;
      }
      case SFENCE_W_INVAL, SFENCE_INVAL_IR -> {
        require(privilege != Privilege.USER && csrs.hasExtensions(), i);
        retire(target); // SINVAL.VMA has done it all
        return Next.INSTRUCTION;
      }
      case WFI -> {
        require(privilege != Privilege.USER && !(supervisor && (status & Mstatus.TW) != 0), i);
        retire(target);
        return csrs.pending() == 0 ? Next.WAIT : Next.INSTRUCTION;
      }
      default -> throw Trap.illegal(i.word());
    }
  }

  private static void require(boolean legal, Instruction i) {
    if (!legal) {
      throw Trap.illegal(i.word());
    }
  }

  private void fence(Instruction i) {
    csrs.forgetReservation();
    long asid = i.rs2() == 0 ? -1 : hart.x(i.rs2()) & 0xffff;
    if (i.rs1() != 0) {
      spaces.fence(hart.x(i.rs1()), asid, csrs.pmp);
    } else {
      spaces.fence(asid, csrs.pmp);
    }
  }
}
