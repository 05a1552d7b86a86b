package vmft.riscv64.jit.isa;

import java.util.Locale;
import vmft.riscv64.jit.memory.Hart;

/**
 * A decoded instruction. Interpreter and code generator share it, so each encoding is checked in
 * one place.
 *
 * @param op what it does
 * @param rd destination register; {@link Hart#F} and up are floating-point registers
 * @param rs1 first source, or 0
 * @param rs2 second source, or 0
 * @param imm immediate operand; for {@link Op#ATOMIC}, {@link Op#FLOAT} and {@link Op#SYSTEM} the
 *     instruction word
 * @param length in bytes
 * @param word as found in memory
 */
public record Instruction(Op op, int rd, int rs1, int rs2, int imm, int length, int word) {

  /** Operations. The names are those of the instructions; {@code I} marks an immediate operand. */
  public enum Op {
    NOP,
    LUI,
    AUIPC,
    ADDI,
    SLTI,
    SLTIU,
    XORI,
    ORI,
    ANDI,
    SLLI,
    SRLI,
    SRAI,
    ADDIW,
    SLLIW,
    SRLIW,
    SRAIW,
    ADD,
    SUB,
    SLL,
    SLT,
    SLTU,
    XOR,
    SRL,
    SRA,
    OR,
    AND,
    ADDW,
    SUBW,
    SLLW,
    SRLW,
    SRAW,
    MUL,
    MULH,
    MULHSU,
    MULHU,
    DIV,
    DIVU,
    REM,
    REMU,
    MULW,
    DIVW,
    DIVUW,
    REMW,
    REMUW,

    // Zba; the distance of the shift is the immediate operand.
    /** {@code sh1add} to {@code sh3add}. */
    SH_ADD,
    /** {@code add.uw}, and {@code sh1add.uw} to {@code sh3add.uw}. */
    SH_ADD_UW,
    SLLI_UW,

    // Zbb
    ANDN,
    ORN,
    XNOR,
    CLZ,
    CTZ,
    CPOP,
    CLZW,
    CTZW,
    CPOPW,
    SEXT_B,
    SEXT_H,
    ZEXT_H,
    MIN,
    MINU,
    MAX,
    MAXU,
    ROL,
    ROR,
    RORI,
    ROLW,
    RORW,
    RORIW,
    ORC_B,
    REV8,

    // Zbs
    BCLR,
    BCLRI,
    BEXT,
    BEXTI,
    BINV,
    BINVI,
    BSET,
    BSETI,

    // Zbkb beyond Zbb, Zbc, Zkne and Zknd; see Cryptography
    PACK,
    PACKH,
    PACKW,
    BREV8,
    CLMUL,
    CLMULR,
    CLMULH,
    AES64ES,
    AES64ESM,
    AES64DS,
    AES64DSM,
    AES64IM,
    AES64KS1I,
    AES64KS2,
    // Zicond
    CZERO_EQZ,
    CZERO_NEZ,

    // Zfhmin
    FLH,
    FSH,

    /** Zicbom and Zicboz. The immediate operand tells what happens to the block. */
    CACHE_BLOCK,
    LB,
    LH,
    LW,
    LD,
    LBU,
    LHU,
    LWU,
    FLW,
    SB,
    SH,
    SW,
    SD,
    BEQ,
    BNE,
    BLT,
    BGE,
    BLTU,
    BGEU,
    JAL,
    JALR,
    ATOMIC,
    FLOAT,
    SYSTEM,
    ILLEGAL;

    /** Bytes that a load or store accesses; 0 for other operations. */
    public int accessSize() {
      return switch (this) {
        case LB, LBU, SB -> 1;
        case LH, LHU, FLH, SH, FSH -> 2;
        case LW, LWU, FLW, SW -> 4;
        case LD, SD -> 8;
        default -> 0;
      };
    }

    public boolean isStore() {
      return this == SB || this == SH || this == SW || this == SD || this == FSH;
    }

    /** Whether generated code always executes it, without the interpreter and without a jump. */
    public boolean neverStops() {
      return ordinal() <= MULHU.ordinal() && this != MULHSU || this == MULW;
    }

    /** Whether {@link Interpreter#compute} has its result. */
    public boolean isArithmetic() {
      return this != NOP && this != AUIPC && ordinal() <= CZERO_NEZ.ordinal();
    }

    /** Whether it reads only the lower halves of its operands, and extends a result of 32 bits. */
    public boolean isWord() {
      return switch (this) {
        case ADDIW, SLLIW, SRLIW, SRAIW, ADDW, SUBW, SLLW, SRLW, SRAW, MULW -> true;
        default -> false;
      };
    }

    /** Whether it exists only in extensions beyond RV64GC. */
    public boolean isExtension() {
      return ordinal() >= SH_ADD.ordinal() && ordinal() <= CACHE_BLOCK.ordinal();
    }

    /** Whether it belongs to those extensions that a hart has only on demand. */
    public boolean isCryptography() {
      return ordinal() >= PACK.ordinal() && ordinal() <= AES64KS2.ordinal();
    }

    public boolean isBranch() {
      return ordinal() >= BEQ.ordinal() && ordinal() <= BGEU.ordinal();
    }
  }

  // Zawrs: WRS.NTO and WRS.STO
  private static final int WAIT_FOR_STORE = 0x00d0_0073;
  private static final int WAIT_SHORTLY = 0x01d0_0073;

  private static final Op[] ARITHMETIC = {
    Op.ADD, Op.SLL, Op.SLT, Op.SLTU, Op.XOR, Op.SRL, Op.OR, Op.AND
  };
  private static final Op[] MULTIPLY = {
    Op.MUL, Op.MULH, Op.MULHSU, Op.MULHU, Op.DIV, Op.DIVU, Op.REM, Op.REMU
  };
  private static final Op[] INVERTED = {
    Op.SUB, Op.ILLEGAL, Op.ILLEGAL, Op.ILLEGAL, Op.XNOR, Op.SRA, Op.ORN, Op.ANDN
  };
  private static final Op[] CARRYLESS_AND_EXTREMES = {
    Op.ILLEGAL, Op.CLMUL, Op.CLMULR, Op.CLMULH, Op.MIN, Op.MINU, Op.MAX, Op.MAXU
  };
  private static final Op[] MULTIPLY_WORD = {
    Op.MULW, Op.ILLEGAL, Op.ILLEGAL, Op.ILLEGAL, Op.DIVW, Op.DIVUW, Op.REMW, Op.REMUW
  };
  private static final Op[] IMMEDIATE = {
    Op.ADDI, Op.SLLI, Op.SLTI, Op.SLTIU, Op.XORI, Op.SRLI, Op.ORI, Op.ANDI
  };
  private static final Op[] UNARY = {Op.CLZ, Op.CTZ, Op.CPOP, Op.ILLEGAL, Op.SEXT_B, Op.SEXT_H};
  private static final Op[] UNARY_WORD = {Op.CLZW, Op.CTZW, Op.CPOPW};
  private static final Op[] LOADS = {
    Op.LB, Op.LH, Op.LW, Op.LD, Op.LBU, Op.LHU, Op.LWU, Op.ILLEGAL
  };
  private static final Op[] STORES = {Op.SB, Op.SH, Op.SW, Op.SD};
  private static final Op[] FLOAT_LOADS = {Op.ILLEGAL, Op.FLH, Op.FLW, Op.LD};
  private static final Op[] FLOAT_STORES = {Op.ILLEGAL, Op.FSH, Op.SW, Op.SD};
  private static final Op[] BRANCHES = {
    Op.BEQ, Op.BNE, Op.ILLEGAL, Op.ILLEGAL, Op.BLT, Op.BGE, Op.BLTU, Op.BGEU
  };

  public boolean reads(int register) {
    return rs1 == register || rs2 == register;
  }

  /** Returns the {@link Op#accessSize}, which this also knows for atomics. */
  public int accessSize() {
    return op == Op.ATOMIC ? 1 << (word >>> 12 & 7) : op.accessSize();
  }

  /** Stores do, and all atomics except {@code lr}. */
  public boolean needsWritePermission() {
    return op == Op.ATOMIC ? word >>> 27 != 2 : op.isStore();
  }

  public static int lengthOf(int firstHalf) {
    return (firstHalf & 3) == 3 ? 4 : 2;
  }

  /**
   * Whether it belongs to an extension beyond RV64GC. The extensions of {@link Op#FLOAT} and {@link
   * Op#SYSTEM} are not recognized here.
   */
  boolean isExtension() {
    boolean mayBe = op != Op.SYSTEM && (word & 127) == 0x73; // Zimop and Zawrs
    return op.isExtension() || mayBe || length == 2 && CompressedInstruction.isExtension(word);
  }

  /** Whether the instruction accesses floating-point registers and thus needs them switched on. */
  public boolean isFloat() {
    return op == Op.FLOAT || rd >= Hart.F || rs2 >= Hart.F;
  }

  /** Whether it writes a floating-point register. */
  boolean changesFloat() {
    int function = imm >>> 27;
    boolean toInteger =
        function == 20 || function == 24 || function == 28; // compare, convert, move
    return op == Op.FLOAT ? (imm & 127) != 0x53 || !toInteger : isFloat() && !op.isStore();
  }

  /** The registers that it writes, which comes first, and reads; 0 where there is none. */
  public int[] registers() {
    if (op != Op.FLOAT) {
      return new int[] {rd, rs1, rs2};
    }
    int function = imm >>> 27;
    if ((imm & 127) != 0x53) {
      return new int[] {Hart.F + rd, Hart.F + rs1, Hart.F + rs2, Hart.F + function};
    }
    boolean fromInteger = function == 26 || function == 30;
    boolean hasSecond = function < 6 || function == 20;
    return new int[] {
      changesFloat() ? Hart.F + rd : rd,
      fromInteger ? rs1 : Hart.F + rs1,
      hasSecond ? Hart.F + rs2 : 0
    };
  }

  /** Whether it is a jump or branch back, after which a run may stop if it is taken. */
  public boolean mayStop() {
    return op == Op.JAL || op == Op.JALR || op.isBranch() && imm < length;
  }

  /**
   * @param word the instruction; the upper half is ignored if it is compressed
   */
  public static Instruction decode(int word) {
    if (lengthOf(word) == 2) {
      int half = word & 0xffff;
      return decode(CompressedInstruction.expand(half), 2, half);
    }
    return decode(word, 4, word);
  }

  /**
   * Decodes a word as {@link #decode(int)} does, but instructions of extensions that the hart lacks
   * are illegal.
   */
  public static Instruction decode(int word, boolean extensions, boolean cryptography) {
    Instruction i = decode(word);
    return (extensions || !i.isExtension()) && (cryptography || !i.op.isCryptography())
        ? i
        : new Instruction(Op.ILLEGAL, 0, 0, 0, 0, i.length, i.word);
  }

  private static Instruction decode(int w, int length, int word) {
    int rd = w >> 7 & 31;
    int f3 = w >> 12 & 7;
    int rs1 = w >> 15 & 31;
    int rs2 = w >> 20 & 31;
    int f7 = w >>> 25;
    int imm = w >> 20;
    int storeImm = imm & ~31 | rd;
    Op op;
    switch (w & 127) {
      case 0x37:
        return new Instruction(Op.LUI, rd, 0, 0, w & 0xfffff000, length, word);
      case 0x17:
        return new Instruction(Op.AUIPC, rd, 0, 0, w & 0xfffff000, length, word);
      case 0x6f:
        int jump = (w >> 31) << 20 | w & 0xff000 | w >> 9 & 0x800 | w >> 20 & 0x7fe;
        return new Instruction(Op.JAL, rd, 0, 0, jump, length, word);
      case 0x67:
        op = f3 == 0 ? Op.JALR : Op.ILLEGAL;
        return new Instruction(op, rd, rs1, 0, imm, length, word);
      case 0x63:
        int branch = (w >> 31) << 12 | w << 4 & 0x800 | w >> 20 & 0x7e0 | w >> 7 & 0x1e;
        return new Instruction(BRANCHES[f3], 0, rs1, rs2, branch, length, word);
      case 0x03:
        return new Instruction(LOADS[f3], rd, rs1, 0, imm, length, word);
      case 0x07:
        op = choose(FLOAT_LOADS, f3);
        return new Instruction(op, Hart.F + rd, rs1, 0, imm, length, word);
      case 0x23:
        op = f3 < 4 ? STORES[f3] : Op.ILLEGAL;
        return new Instruction(op, 0, rs1, rs2, storeImm, length, word);
      case 0x27:
        op = choose(FLOAT_STORES, f3);
        return new Instruction(op, 0, rs1, Hart.F + rs2, storeImm, length, word);
      case 0x13:
        if (f3 == 1 || f3 == 5) {
          return new Instruction(shift(f3, imm), rd, rs1, 0, imm & 63, length, word);
        }
        return new Instruction(IMMEDIATE[f3], rd, rs1, 0, imm, length, word);
      case 0x1b:
        if (f3 == 0) {
          return new Instruction(Op.ADDIW, rd, rs1, 0, imm, length, word);
        }
        return new Instruction(shiftWord(f3, imm), rd, rs1, 0, imm & 63, length, word);
      case 0x33:
        return new Instruction(register(f3, f7), rd, rs1, rs2, f3 >> 1, length, word);
      case 0x3b:
        return new Instruction(registerWord(f3, f7, rs2), rd, rs1, rs2, f3 >> 1, length, word);
      case 0x0f:
        if (f3 == 2 && rd == 0 && (imm >= 0 && imm <= 2 || imm == 4)) {
          return new Instruction(Op.CACHE_BLOCK, 0, rs1, 0, imm, length, word);
        }
        // Fences order nothing on one hart, and stores to code are always noticed.
        return new Instruction(f3 < 2 ? Op.NOP : Op.ILLEGAL, 0, 0, 0, 0, length, word);
      case 0x2f:
        op = f3 == 2 || f3 == 3 ? Op.ATOMIC : Op.ILLEGAL;
        return new Instruction(op, rd, rs1, rs2, w, length, word);
      case 0x43, 0x47, 0x4b, 0x4f, 0x53:
        return new Instruction(Op.FLOAT, rd, rs1, rs2, w, length, word);
      case 0x73:
        if (isMayBe(w)) {
          return new Instruction(Op.ADDI, rd, 0, 0, 0, length, word);
        }
        if (w == WAIT_FOR_STORE || w == WAIT_SHORTLY) { // may end at any time
          return new Instruction(Op.NOP, 0, 0, 0, 0, length, word);
        }
        return new Instruction(Op.SYSTEM, rd, rs1, rs2, w, length, word);
      default:
        return new Instruction(Op.ILLEGAL, 0, 0, 0, 0, length, word);
    }
  }

  /** An operation of Zimop, which sets a register to 0. */
  private static boolean isMayBe(int w) {
    return (w & 0xb3c0_707f) == 0x81c0_4073 || (w & 0xb200_707f) == 0x8200_4073;
  }

  /** The two operations of a function, or none. */
  private static Op choose(int f3, Op left, Op right) {
    return f3 == 1 ? left : f3 == 5 ? right : Op.ILLEGAL;
  }

  private static Op choose(Op[] from, int index) {
    return index < from.length ? from[index] : Op.ILLEGAL;
  }

  private static Op shift(int f3, int imm) {
    return switch (imm >> 6) {
      case 0 -> choose(f3, Op.SLLI, Op.SRLI);
      case 0x0a -> choose(f3, Op.BSETI, imm == 0x287 ? Op.ORC_B : Op.ILLEGAL);
      case 0x0c -> choose(f3, keySchedule(imm), Op.ILLEGAL);
      case 0x10 -> choose(f3, Op.ILLEGAL, Op.SRAI);
      case 0x12 -> choose(f3, Op.BCLRI, Op.BEXTI);
      case 0x18 -> choose(f3, choose(UNARY, imm & 63), Op.RORI);
      case 0x1a ->
          choose(f3, Op.BINVI, imm == 0x6b8 ? Op.REV8 : imm == 0x687 ? Op.BREV8 : Op.ILLEGAL);
      default -> Op.ILLEGAL;
    };
  }

  private static Op keySchedule(int imm) {
    boolean hasRound = imm >= 0x310 && imm <= 0x310 + Cryptography.PLAIN_ROUND;
    return imm == 0x300 ? Op.AES64IM : hasRound ? Op.AES64KS1I : Op.ILLEGAL;
  }

  private static Op shiftWord(int f3, int imm) {
    return switch (imm >> 5) {
      case 0 -> choose(f3, Op.SLLIW, Op.SRLIW);
      case 4, 5 -> choose(f3, Op.SLLI_UW, Op.ILLEGAL);
      case 0x20 -> choose(f3, Op.ILLEGAL, Op.SRAIW);
      case 0x30 -> choose(f3, choose(UNARY_WORD, imm & 31), Op.RORIW);
      default -> Op.ILLEGAL;
    };
  }

  private static Op register(int f3, int f7) {
    return switch (f7) {
      case 0 -> ARITHMETIC[f3];
      case 1 -> MULTIPLY[f3];
      case 4 -> f3 == 4 ? Op.PACK : f3 == 7 ? Op.PACKH : Op.ILLEGAL;
      case 5 -> CARRYLESS_AND_EXTREMES[f3];
      case 7 -> f3 == 5 ? Op.CZERO_EQZ : f3 == 7 ? Op.CZERO_NEZ : Op.ILLEGAL;
      case 0x10 -> f3 == 2 || f3 == 4 || f3 == 6 ? Op.SH_ADD : Op.ILLEGAL;
      case 0x14 -> choose(f3, Op.BSET, Op.ILLEGAL);
      case 0x19 -> f3 == 0 ? Op.AES64ES : Op.ILLEGAL;
      case 0x1b -> f3 == 0 ? Op.AES64ESM : Op.ILLEGAL;
      case 0x1d -> f3 == 0 ? Op.AES64DS : Op.ILLEGAL;
      case 0x1f -> f3 == 0 ? Op.AES64DSM : Op.ILLEGAL;
      case 0x20 -> INVERTED[f3];
      case 0x24 -> choose(f3, Op.BCLR, Op.BEXT);
      case 0x30 -> choose(f3, Op.ROL, Op.ROR);
      case 0x34 -> choose(f3, Op.BINV, Op.ILLEGAL);
      case 0x3f -> f3 == 0 ? Op.AES64KS2 : Op.ILLEGAL;
      default -> Op.ILLEGAL;
    };
  }

  private static Op registerWord(int f3, int f7, int rs2) {
    return switch (f7) {
      case 0 -> f3 == 0 ? Op.ADDW : choose(f3, Op.SLLW, Op.SRLW);
      case 1 -> MULTIPLY_WORD[f3];
      case 4 -> f3 == 0 ? Op.SH_ADD_UW : f3 != 4 ? Op.ILLEGAL : rs2 == 0 ? Op.ZEXT_H : Op.PACKW;
      case 0x10 -> f3 == 2 || f3 == 4 || f3 == 6 ? Op.SH_ADD_UW : Op.ILLEGAL;
      case 0x20 -> f3 == 0 ? Op.SUBW : choose(f3, Op.ILLEGAL, Op.SRAW);
      case 0x30 -> choose(f3, Op.ROLW, Op.RORW);
      default -> Op.ILLEGAL;
    };
  }

  /** The operation and the word, e.g. {@code div 02c5c633}. */
  @Override
  public String toString() {
    String format = length == 4 ? "%s %08x" : "%s %04x";
    return String.format(format, op.name().toLowerCase(Locale.ROOT), word);
  }
}
