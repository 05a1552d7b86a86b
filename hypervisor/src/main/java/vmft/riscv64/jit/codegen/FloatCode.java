package vmft.riscv64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.*;

import vmft.engine.jit.platform.X86Assembler;
import vmft.riscv64.jit.isa.FloatingPoint;
import vmft.riscv64.jit.isa.Instruction;
import vmft.riscv64.jit.memory.Hart;

/**
 * Floating-point instructions. x86 accrues the same exception flags, and rounds as {@code frm} says
 * because MXCSR holds the same mode. Results that are NaN become RISC-V's only one.
 *
 * <p>The interpreter does what is rare: rounding to the nearest value away from zero, operands that
 * are not boxed, and conversions out of range.
 */
final class FloatCode {
  private static final int LOAD = 0x10;
  private static final int SAVE = 0x11;
  private static final int FROM_INTEGER = 0x2a;
  private static final int TRUNCATE = 0x2c;
  private static final int TO_INTEGER = 0x2d;
  private static final int COMPARE_QUIET = 0x2e;
  private static final int COMPARE = 0x2f;
  private static final int SQUARE_ROOT = 0x51;
  private static final int MULTIPLY = 0x59;
  private static final int CHANGE_FORMAT = 0x5a;
  private static final int SUBTRACT = 0x5c;
  private static final int LEAST = 0x5d;
  private static final int DIVIDE = 0x5e;
  private static final int GREATEST = 0x5f;
  private static final int ADD_FLOAT = 0x58;
  private static final int AND_BITS = 0x0f54;
  private static final int OR_BITS = 0x0f56;

  // Rounding modes of RISC-V
  private static final int TO_ZERO = 1;
  private static final int UP = 3;
  private static final int DYNAMIC = 7;

  private final BlockBuilder b;
  private final X86Assembler x;
  private final RoundingCode rounding;
  private boolean wide; // double instead of single precision

  private int roundsIn; // the mode that the present instruction names

  FloatCode(BlockBuilder b, RoundingCode rounding) {
    this.rounding = rounding;
    this.b = b;
    this.x = b.x;
  }

  private static int f(int register) {
    return Stubs.home(Hart.F + register);
  }

  /** Returns false for what the interpreter has to do. */
  boolean generate(Instruction i) {
    roundsIn = DYNAMIC;
    boolean generated = operation(i);
    if (roundsIn != DYNAMIC) {
      rounding.restore(roundsIn);
    }
    return generated;
  }

  private boolean operation(Instruction i) {
    int w = i.imm();
    int rd = i.rd();
    int rs1 = i.rs1();
    int rs2 = i.rs2();
    int mode = w >>> 12 & 7;
    int format = w >>> 25 & 3;
    wide = format == 1;
    if (format > 1) {
      return false;
    }
    if ((w & 127) != 0x53) {
      return round(mode) && fused(w, rd, rs1, rs2);
    }
    return switch (w >>> 27) {
      case 0 -> round(mode) && arithmetic(ADD_FLOAT, rd, rs1, rs2);
      case 1 -> round(mode) && arithmetic(SUBTRACT, rd, rs1, rs2);
      case 2 -> round(mode) && arithmetic(MULTIPLY, rd, rs1, rs2);
      case 3 -> round(mode) && arithmetic(DIVIDE, rd, rs1, rs2);
      case 4 -> mode < 3 && injectSign(mode, rd, rs1, rs2);
      case 5 -> mode < 2 && extreme(mode == 0, rd, rs1, rs2);
      case 8 ->
          rs2 == (wide ? 0 : 1)
              && (wide ? mode < 5 || mode == DYNAMIC : round(mode))
              && changeFormat(rd, rs1);
      case 11 -> rs2 == 0 && round(mode) && squareRoot(rd, rs1);
      case 20 -> mode < 3 && compare(mode, rd, rs1, rs2);
      case 24 -> rs2 < 4 && toInteger(rs2, mode, rd, rs1);
      case 26 -> rs2 < 4 && round(mode) && fromInteger(rs2, rd, rs1);
      case 28 -> mode == 0 && rs2 == 0 && moveToInteger(rd, rs1);
      case 30 -> mode == 0 && rs2 == 0 && moveFromInteger(rd, rs1);
      default -> false;
    };
  }

  /** Gives MXCSR the rounding mode of the instruction. Returns false if x86 lacks it. */
  private boolean round(int mode) {
    if (mode != DYNAMIC && mode <= UP) {
      rounding.override(mode);
      roundsIn = mode;
    }
    return mode == DYNAMIC || mode <= UP;
  }

  // Operands and results

  /** Checks that a register holds a value of the present format. */
  private void checkBox(int register) {
    if (!wide) {
      x.memoryImmediate(CMP_I, false, RBP, f(register) + 4, -1);
      b.interpretIf(NOT_EQUAL);
    }
  }

  /** Performs a scalar operation on an xmm register and a guest register that has been checked. */
  private void operate(int op, int xmm, int register) {
    int host = b.xmm(register);
    if (host < 0) {
      x.scalar(wide, op, false, xmm, RBP, f(register));
    } else if (op == LOAD) {
      x.moveScalar(xmm, host);
    } else {
      x.scalarRegisters(wide, op, false, xmm, host);
    }
  }

  private void load(int xmm, int register) {
    checkBox(register);
    operate(LOAD, xmm, register);
  }

  /** Compares xmm0 with a guest register that has been checked. */
  private void compare(int op, int register) {
    if (wide) {
      x.bytes(0x66);
    }
    if (b.xmm(register) >= 0) {
      x.registers(0x0f00 | op, false, 0, b.xmm(register));
    } else {
      x.memory(0x0f00 | op, false, 0, RBP, f(register));
    }
  }

  private void loadBits(int to, int register) {
    if (b.xmm(register) >= 0) {
      x.moveFromScalar(to, b.xmm(register));
    } else {
      x.memory(MOV, wide, to, RBP, f(register));
    }
  }

  private void save(int rd) {
    if (b.xmm(rd) >= 0) {
      x.moveScalar(b.xmm(rd), 0);
      return;
    }
    operate(SAVE, 0, rd);
    if (!wide) {
      x.memoryImmediate(OR_I, false, RBP, f(rd) + 4, -1);
    }
  }

  /** Saves xmm0, which may be one of x86's NaNs. */
  private boolean result(int rd) {
    if (wide) {
      x.bytes(0x66);
    }
    x.registers(0x0f00 | COMPARE_QUIET, false, 0, 0);
    int ordered = x.jumpIf(ORDERED);
    x.load(RAX, wide ? FloatingPoint.NAN : FloatingPoint.SINGLE_NAN);
    x.moveToScalar(0, RAX);
    x.bind(ordered);
    save(rd);
    return true;
  }

  // Instructions

  private boolean arithmetic(int op, int rd, int rs1, int rs2) {
    checkBox(rs2);
    load(0, rs1);
    operate(op, 0, rs2);
    return result(rd);
  }

  private boolean squareRoot(int rd, int rs1) {
    checkBox(rs1);
    operate(SQUARE_ROOT, 0, rs1);
    return result(rd);
  }

  /** x86 does not report infinity times zero if the addend is a NaN, so the interpreter does. */
  private boolean fused(int w, int rd, int rs1, int rs2) {
    int op =
        switch (w & 127) {
          case 0x43 -> 0xa9; // a * b + c
          case 0x47 -> 0xab; // a * b - c
          case 0x4b -> 0xad; // -(a * b) + c
          default -> 0xaf; // -(a * b) - c
        };
    int rs3 = w >>> 27;
    checkBox(rs3);
    load(0, rs1);
    load(1, rs2);
    int host = b.xmm(rs3);
    x.bytes(0xc4, host < 8 ? 0xe2 : 0xc2, wide ? 0xf1 : 0x71, op);
    if (host < 0) {
      x.address(0, RBP, f(rs3));
    } else {
      x.bytes(0xc0 | host & 7);
    }
    if (wide) {
      x.bytes(0x66);
    }
    x.registers(0x0f00 | COMPARE_QUIET, false, 0, 0);
    b.interpretIf(UNORDERED);
    save(rd);
    return true;
  }

  private boolean injectSign(int mode, int rd, int rs1, int rs2) {
    int bits = wide ? 64 : 32;
    checkBox(rs1);
    loadBits(RAX, rs1);
    if (rs1 != rs2 || mode != 0) {
      checkBox(rs2);
      loadBits(RCX, rs2);
      if (mode == 1) {
        x.unary(NOT, wide, RCX);
      } else if (mode == 2) {
        x.registers(XOR, wide, RCX, RAX);
      }
      x.shift(SHR, wide, RCX, bits - 1);
      x.shift(SHL, wide, RCX, bits - 1);
      x.shift(SHL, wide, RAX, 1);
      x.shift(SHR, wide, RAX, 1);
      x.registers(OR, wide, RAX, RCX);
    }
    saveBits(RAX, rd);
    return true;
  }

  private void saveBits(int from, int rd) {
    if (b.xmm(rd) >= 0) {
      x.moveToScalar(b.xmm(rd), from);
      return;
    }
    x.memory(STORE, wide, from, RBP, f(rd));
    if (!wide) {
      x.memoryImmediate(OR_I, false, RBP, f(rd) + 4, -1);
    }
  }

  /** x86 returns its second operand if both are zero. Combining both orders finds the sign. */
  private boolean extreme(boolean least, int rd, int rs1, int rs2) {
    int op = least ? LEAST : GREATEST;
    load(0, rs1);
    load(1, rs2);
    compare(COMPARE_QUIET, rs2);
    b.interpretIf(UNORDERED);
    operate(op, 0, rs2);
    operate(op, 1, rs1);
    x.registers(least ? OR_BITS : AND_BITS, false, 0, 1);
    save(rd);
    return true;
  }

  /**
   * Writes a comparison. Less-than swaps its operands, because "above" is false for unordered ones.
   */
  private boolean compare(int mode, int rd, int rs1, int rs2) {
    boolean equal = mode == 2;
    checkBox(equal ? rs2 : rs1);
    load(0, equal ? rs1 : rs2);
    compare(equal ? COMPARE_QUIET : COMPARE, equal ? rs2 : rs1);
    if (equal) {
      int unordered = x.jumpIf(UNORDERED);
      x.setRax(EQUAL);
      int done = x.jump();
      x.bind(unordered);
      x.load(RAX, 0);
      x.bind(done);
    } else {
      x.setRax(mode == 1 ? ABOVE : ABOVE_EQUAL);
    }
    b.define(rd, RAX);
    return true;
  }

  private boolean moveToInteger(int rd, int rs1) {
    int t = b.target(rd);
    if (wide) {
      loadBits(t, rs1);
    } else {
      x.memory(MOVSXD, t, RBP, f(rs1));
    }
    b.define(rd, t);
    return true;
  }

  private boolean moveFromInteger(int rd, int rs1) {
    saveBits(b.use(rs1, RAX), rd);
    return true;
  }

  // Conversions. Types are 0 and 1 for 32 bits, signed and unsigned; 2 and 3 for 64 bits.

  private boolean changeFormat(int rd, int rs1) {
    wide = !wide;
    checkBox(rs1);
    operate(CHANGE_FORMAT, 0, rs1);
    wide = !wide;
    return result(rd);
  }

  /**
   * x86 returns the least integer for what is out of range. It has no unsigned conversions, so
   * these use the next larger type, if the value is known to fit.
   */
  private boolean toInteger(int type, int mode, int rd, int rs1) {
    boolean unsigned = (type & 1) != 0;
    boolean long64 = type >= 2;
    // With 32 bits, a value out of range would be reported as inexact, too.
    boolean roundsFirst = !unsigned && long64 && mode != TO_ZERO && mode <= UP;
    if (mode != TO_ZERO && !roundsFirst && (unsigned || !round(mode))) {
      return false;
    }
    checkBox(rs1);
    if (unsigned) {
      double end = long64 ? 0x1p63 : 0x1p32;
      loadBits(RAX, rs1);
      x.load(RCX, wide ? Double.doubleToLongBits(end) : Float.floatToIntBits((float) end));
      x.registers(CMP, RAX, RCX); // negative values and NaN are above
      b.interpretIf(ABOVE_EQUAL);
    }
    boolean result64 = unsigned || long64;
    int op = mode == TO_ZERO ? TRUNCATE : TO_INTEGER;
    if (roundsFirst) {
      roundToIntegral(mode, rs1);
      x.scalarRegisters(wide, TRUNCATE, true, RAX, 0);
    } else if (b.xmm(rs1) >= 0) {
      x.scalarRegisters(wide, op, result64, RAX, b.xmm(rs1));
    } else {
      x.scalar(wide, op, result64, RAX, RBP, f(rs1));
    }
    if (!unsigned) {
      x.load(RCX, long64 ? Long.MIN_VALUE : Integer.MIN_VALUE & 0xffff_ffffL);
      x.registers(CMP, long64, RAX, RCX);
      b.interpretIf(EQUAL);
    }
    if (!long64) {
      x.registers(MOVSXD, RAX, RAX);
    }
    b.define(rd, RAX);
    return true;
  }

  /** Leaves the result in xmm0. The instruction names its mode, because to change MXCSR is slow. */
  private void roundToIntegral(int mode, int rs1) {
    operate(LOAD, 0, rs1);
    int hostMode = Math.max(0, mode - 1); // nearest, down, up
    x.bytes(0x66, 0x0f, 0x3a, wide ? 0x0b : 0x0a, 0xc0, hostMode); // roundsd, roundss
  }

  private boolean fromInteger(int type, int rd, int rs1) {
    int s = b.use(rs1, RAX);
    if (type == 1) {
      x.registers(MOV, false, RAX, s);
      s = RAX;
    } else if (type == 3) {
      x.registers(TEST, s, s);
      b.interpretIf(NEGATIVE);
    }
    x.registers(0x0f57, false, 0, 0); // xorps: breaks a dependency
    x.scalarRegisters(wide, FROM_INTEGER, type != 0, 0, s);
    save(rd);
    return true;
  }
}
