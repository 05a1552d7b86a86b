package vmft.riscv64.jit.isa;

import static vmft.riscv64.jit.isa.FloatingPoint.HALF_BOX;
import static vmft.riscv64.jit.isa.FloatingPoint.INEXACT;
import static vmft.riscv64.jit.isa.FloatingPoint.INVALID;
import static vmft.riscv64.jit.isa.FloatingPoint.bits;
import static vmft.riscv64.jit.isa.FloatingPoint.box;
import static vmft.riscv64.jit.isa.FloatingPoint.roundToInteger;
import static vmft.riscv64.jit.isa.FloatingPoint.signals;
import static vmft.riscv64.jit.isa.FloatingPoint.value;

import vmft.riscv64.jit.memory.Hart;

/** Zfhmin, which moves and converts half-precision numbers, and Zfa. */
final class FloatExtensions {
  private static final int HALF = 2; // a format
  private static final int HALF_NAN = 0x7e00;
  private static final int HALF_INFINITY = 0x7c00;
  private static final int LEAST_HALF_EXPONENT = -14; // of normal numbers
  private static final int HALF_FRACTION_BITS = 10;

  /** What FLI loads, after -1 and the least normal number. */
  private static final double[] CONSTANTS = {
    0x1p-16,
    0x1p-15,
    0x1p-8,
    0x1p-7,
    0.0625,
    0.125,
    0.25,
    0.3125,
    0.375,
    0.4375,
    0.5,
    0.625,
    0.75,
    0.875,
    1,
    1.25,
    1.5,
    1.75,
    2,
    2.5,
    3,
    4,
    8,
    16,
    128,
    256,
    0x1p15,
    0x1p16,
    Double.POSITIVE_INFINITY,
    Double.NaN
  };

  private final Hart hart;
  private final Csrs csrs;

  FloatExtensions(Hart hart, Csrs csrs) {
    this.hart = hart;
    this.csrs = csrs;
  }

  /**
   * Returns false if the instruction belongs to neither extension.
   *
   * @param mode the rounding mode
   * @param rounds whether it exists
   */
  boolean execute(Instruction i, int mode, boolean rounds) {
    int format = i.imm() >>> 25 & 3;
    int function = i.imm() >>> 27;
    int field = i.imm() >>> 12 & 7;
    if (format == HALF) {
      return half(i, function, field, mode, rounds);
    }
    boolean wide = format == 1;
    long a = hart.f(i.rs1());
    long b = hart.f(i.rs2());
    int rs2 = i.rs2();
    if (format > HALF) {
      return false;
    } else if (function == 5 && (field == 2 || field == 3)) {
      hart.setF(i.rd(), extreme(field == 2, wide, a, b));
    } else if (function == 8 && rs2 == 2 && rounds) {
      hart.setF(i.rd(), fromHalf(wide, a));
    } else if (function == 8 && (rs2 == 4 || rs2 == 5) && rounds) {
      hart.setF(i.rd(), round(wide, a, mode, rs2 == 5));
    } else if (function == 20 && (field == 4 || field == 5)) {
      hart.setX(i.rd(), compareQuietly(field == 5, wide, a, b) ? 1 : 0);
    } else if (function == 24 && rs2 == 8 && field == FloatingPoint.TO_ZERO && wide) {
      hart.setX(i.rd(), toIntegerModulo(value(true, a)));
    } else if (function == 30 && rs2 == 1 && field == 0) {
      hart.setF(i.rd(), constant(i.rs1(), wide));
    } else {
      return false;
    }
    return true;
  }

  private static long result(boolean wide, double v) {
    return wide ? bits(v) : box((float) v);
  }

  private void invalidIf(boolean condition) {
    if (condition) {
      csrs.raiseFloatFlags(INVALID);
    }
  }

  // Zfhmin

  private boolean half(Instruction i, int function, int field, int mode, boolean rounds) {
    if (function == 8 && i.rs2() < 2 && rounds) {
      boolean wide = i.rs2() == 1;
      long a = hart.f(i.rs1());
      invalidIf(signals(wide, a));
      hart.setF(i.rd(), HALF_BOX | toHalf(value(wide, a), mode));
    } else if (function == 28 && i.rs2() == 0 && field == 0) {
      hart.setX(i.rd(), (short) hart.f(i.rs1()));
    } else if (function == 30 && i.rs2() == 0 && field == 0) {
      hart.setF(i.rd(), HALF_BOX | hart.x(i.rs1()) & 0xffff);
    } else {
      return false;
    }
    return true;
  }

  private long fromHalf(boolean wide, long register) {
    int half = (register & HALF_BOX) == HALF_BOX ? (int) register & 0xffff : HALF_NAN;
    int exponent = half >> HALF_FRACTION_BITS & 31;
    int fraction = half & (1 << HALF_FRACTION_BITS) - 1;
    invalidIf(exponent == 31 && fraction != 0 && fraction >> HALF_FRACTION_BITS - 1 == 0);
    double v;
    if (exponent == 31) {
      v = fraction == 0 ? Double.POSITIVE_INFINITY : Double.NaN;
    } else {
      int normal = exponent == 0 ? 0 : 1 << HALF_FRACTION_BITS;
      v = Math.scalb((double) (fraction | normal), Math.max(exponent, 1) - 25);
    }
    return result(wide, (half & 0x8000) != 0 ? -v : v);
  }

  /** The 16 bits of the rounded number. */
  private int toHalf(double v, int mode) {
    if (Double.isNaN(v)) {
      return HALF_NAN;
    }
    int sign = Double.doubleToRawLongBits(v) < 0 ? 0x8000 : 0;
    if (v == 0 || Double.isInfinite(v)) {
      return sign | (v == 0 ? 0 : HALF_INFINITY);
    }
    int exponent = Math.max(Math.getExponent(v), LEAST_HALF_EXPONENT);
    double scaled = Math.scalb(v, HALF_FRACTION_BITS - exponent);
    double rounded = roundToInteger(scaled, mode);
    // The leading one of a normal number adds 1 to its exponent.
    int bits = (exponent - LEAST_HALF_EXPONENT << HALF_FRACTION_BITS) + (int) Math.abs(rounded);
    if (bits >= HALF_INFINITY) {
      csrs.raiseFloatFlags(FloatingPoint.OVERFLOW | INEXACT);
      boolean toZero =
          mode == FloatingPoint.TO_ZERO || mode == (v > 0 ? FloatingPoint.DOWN : FloatingPoint.UP);
      return sign | HALF_INFINITY - (toZero ? 1 : 0);
    }
    if (rounded != scaled) {
      csrs.raiseFloatFlags(isTiny(v, mode) ? FloatingPoint.UNDERFLOW | INEXACT : INEXACT);
    }
    return sign | bits;
  }

  /** Tininess is detected after rounding, as if the exponent had no limit. */
  private static boolean isTiny(double v, int mode) {
    int exponent = Math.getExponent(v);
    double rounded = roundToInteger(Math.scalb(v, HALF_FRACTION_BITS - exponent), mode);
    boolean grows = Math.abs(rounded) == 2 << HALF_FRACTION_BITS;
    return exponent + (grows ? 1 : 0) < LEAST_HALF_EXPONENT;
  }

  // Zfa

  private static long constant(int number, boolean wide) {
    double least = wide ? Double.MIN_NORMAL : Float.MIN_NORMAL;
    return result(wide, number == 0 ? -1 : number == 1 ? least : CONSTANTS[number - 2]);
  }

  /**
   * Returns the minimum or maximum as FMIN and FMAX do, except that any NaN makes the result a NaN.
   */
  private long extreme(boolean least, boolean wide, long a, long b) {
    invalidIf(signals(wide, a) || signals(wide, b));
    double x = value(wide, a);
    double y = value(wide, b);
    return result(wide, least ? Math.min(x, y) : Math.max(x, y));
  }

  private long round(boolean wide, long a, int mode, boolean exact) {
    invalidIf(signals(wide, a));
    double v = value(wide, a);
    double rounded = roundToInteger(v, mode);
    if (exact && rounded != v && !Double.isNaN(v)) {
      csrs.raiseFloatFlags(INEXACT);
    }
    return result(wide, Math.copySign(rounded, v));
  }

  private boolean compareQuietly(boolean less, boolean wide, long a, long b) {
    invalidIf(signals(wide, a) || signals(wide, b));
    double x = value(wide, a);
    double y = value(wide, b);
    return less ? x < y : x <= y;
  }

  /** The lower 32 bits of an integer of any size, sign-extended. */
  private long toIntegerModulo(double v) {
    double rounded = roundToInteger(v, FloatingPoint.TO_ZERO);
    boolean fits = rounded >= Integer.MIN_VALUE && rounded <= Integer.MAX_VALUE;
    if (!fits || rounded != v) {
      csrs.raiseFloatFlags(fits ? INEXACT : INVALID);
    }
    if (Double.isNaN(v) || Double.isInfinite(v)) {
      return 0;
    }
    int shift = Math.getExponent(rounded) - 52;
    long integer = (long) Math.scalb(rounded, -Math.max(shift, 0));
    return shift > 31 ? 0 : (int) (integer << Math.max(shift, 0));
  }
}
