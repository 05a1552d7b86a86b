package vmft.riscv64.jit.isa;

import java.math.BigDecimal;
import java.math.BigInteger;
import vmft.riscv64.jit.memory.Hart;

/**
 * Floating-point instructions with exact IEEE 754 results and flags in every rounding mode. The
 * host computes the nearest result. Comparing it with the exact value yields the flags, and the
 * neighbour that another rounding mode selects.
 */
public final class FloatingPoint {
  /** Upper half of a register that holds a single. */
  public static final long BOX = -1L << 32;

  /** The upper bits of a register that holds a half. */
  public static final long HALF_BOX = -1L << 16;

  static final int INEXACT = 1;
  static final int UNDERFLOW = 2;
  static final int OVERFLOW = 4;
  private static final int DIVIDE_BY_ZERO = 8;
  static final int INVALID = 16;

  public static final long NAN = 0x7ff8_0000_0000_0000L;
  public static final int SINGLE_NAN = 0x7fc0_0000;

  static final int TO_ZERO = 1;
  static final int DOWN = 2;
  static final int UP = 3;
  private static final int NEAREST_AWAY = 4;
  private static final int DYNAMIC = 7;

  private static final BigDecimal HALF = new BigDecimal("0.5");

  private enum Operation {
    ADD,
    SUBTRACT,
    MULTIPLY,
    DIVIDE,
    SQUARE_ROOT,
    FUSED,
    CONVERT
  }

  private static final Operation[] BY_FUNCTION = {
    Operation.ADD, Operation.SUBTRACT, Operation.MULTIPLY, Operation.DIVIDE
  };

  /** An operation with its operands; unused ones are 0. */
  private record Exact(Operation operation, double x, double y, double z) {

    /** The sign of the exact result minus {@code m}. */
    int compareTo(BigDecimal m) {
      return switch (operation) {
        case ADD -> big(x).add(big(y)).compareTo(m);
        case SUBTRACT -> big(x).subtract(big(y)).compareTo(m);
        case MULTIPLY -> big(x).multiply(big(y)).compareTo(m);
        case DIVIDE -> Integer.signum(big(x).compareTo(m.multiply(big(y)))) * sign(y);
        case SQUARE_ROOT -> big(x).compareTo(m.multiply(m));
        case FUSED -> big(x).multiply(big(y)).add(big(z)).compareTo(m);
        case CONVERT -> big(x).compareTo(m);
      };
    }

    double nearest() {
      return switch (operation) {
        case ADD -> x + y;
        case SUBTRACT -> x - y;
        case MULTIPLY -> x * y;
        case DIVIDE -> x / y;
        case SQUARE_ROOT -> Math.sqrt(x);
        case FUSED -> Math.fma(x, y, z);
        case CONVERT -> x;
      };
    }

    /** The nearest single. Only the fused operation would round twice by way of a double. */
    float nearestSingle() {
      return operation == Operation.FUSED
          ? Math.fma((float) x, (float) y, (float) z)
          : (float) nearest();
    }

    /**
     * The sign of the exact result minus the nearest double, without big numbers where possible.
     */
    int compareToNearest(double r) {
      boolean safe = Math.abs(r) > 1e-200 && Math.abs(r) < 1e300 && Math.abs(x) > 1e-200;
      return switch (operation) {
        case ADD -> compareSum(x, y, r);
        case SUBTRACT -> compareSum(x, -y, r);
        case MULTIPLY -> safe ? sign(Math.fma(x, y, -r)) : compareTo(big(r));
        case DIVIDE -> safe ? -sign(Math.fma(r, y, -x)) * sign(y) : compareTo(big(r));
        case SQUARE_ROOT -> safe ? -sign(Math.fma(r, r, -x)) : compareTo(big(r));
        default -> compareTo(big(r));
      };
    }

    private int compareSum(double a, double b, double r) {
      if (Math.abs(r) > 1e300 || Math.abs(a) > 1e300 || Math.abs(b) > 1e300) {
        return compareTo(big(r));
      }
      return sign(roundingError(a, b, r));
    }

    /** Compares as {@link #compareToNearest} does, for operands that are singles. */
    int compareToSingle(float r) {
      return switch (operation) {
        case ADD -> compareSingleSum(x, y, r);
        case SUBTRACT -> compareSingleSum(x, -y, r);
        case FUSED -> compareSingleSum(x * y, z, r);
        case MULTIPLY -> Double.compare(x * y, r == 0 ? 0.0 * x * y : r);
        case DIVIDE -> x == 0 ? 0 : sign(x - (double) r * y) * sign(y);
        case SQUARE_ROOT -> sign(x - (double) r * r);
        case CONVERT -> sign(x - r);
      };
    }

    private static int compareSingleSum(double a, double b, float r) {
      double sum = a + b;
      int coarse = sign(sum - r);
      return coarse != 0 ? coarse : sign(roundingError(a, b, sum));
    }

    /** The exact sum minus the rounded one (Knuth's TwoSum). */
    private static double roundingError(double a, double b, double sum) {
      double part = sum - a;
      return a - (sum - part) + (b - part);
    }
  }

  private final Hart hart;
  private final Csrs csrs;
  private final FloatExtensions extra;

  public FloatingPoint(Hart hart, Csrs csrs) {
    this.hart = hart;
    this.csrs = csrs;
    extra = new FloatExtensions(hart, csrs);
  }

  private static BigDecimal big(double v) {
    return new BigDecimal(v);
  }

  private static int sign(double v) {
    return v > 0 ? 1 : v < 0 ? -1 : 0;
  }

  static double toDouble(long bits) {
    return Double.longBitsToDouble(bits);
  }

  /** The single in a register; NaN unless it is boxed. */
  private static int unbox(long bits) {
    return (bits & BOX) == BOX ? (int) bits : SINGLE_NAN;
  }

  private static float toSingle(long bits) {
    return Float.intBitsToFloat(unbox(bits));
  }

  private static long box(int bits) {
    return BOX | bits & 0xffff_ffffL;
  }

  static long box(float v) {
    return box(Float.isNaN(v) ? SINGLE_NAN : Float.floatToRawIntBits(v));
  }

  static long bits(double v) {
    return Double.isNaN(v) ? NAN : Double.doubleToRawLongBits(v);
  }

  static boolean signals(boolean wide, long bits) {
    if (wide) {
      return (bits & Long.MAX_VALUE) > 0x7ff0_0000_0000_0000L && (bits & 1L << 51) == 0;
    }
    int single = unbox(bits);
    return (single & Integer.MAX_VALUE) > 0x7f80_0000 && (single & 1 << 22) == 0;
  }

  static double value(boolean wide, long bits) {
    return wide ? toDouble(bits) : toSingle(bits);
  }

  private int mode(int field) {
    return field == DYNAMIC ? csrs.roundingMode() : field;
  }

  /** Returns false if the instruction is illegal. */
  public boolean execute(Instruction i) {
    int w = i.imm();
    boolean wide = (w >>> 25 & 3) == 1;
    int field = w >>> 12 & 7;
    int mode = mode(field);
    boolean rounds = field != 5 && field != 6 && mode <= NEAREST_AWAY;
    if (csrs.hasExtensions() && (w & 127) == 0x53 && extra.execute(i, mode, rounds)) {
      return true;
    }
    if ((w >>> 25 & 3) > 1) {
      return false;
    }
    long a = hart.f(i.rs1());
    long b = hart.f(i.rs2());
    if ((w & 127) != 0x53) {
      if (rounds) {
        hart.setF(i.rd(), fused(w & 127, wide, a, b, hart.f(w >>> 27), mode));
      }
      return rounds;
    }
    int function = w >>> 27;
    int rs2 = i.rs2();
    boolean legal =
        switch (function) {
          case 0, 1, 2, 3 -> rounds;
          case 4, 20 -> field < 3;
          case 5 -> field < 2;
          case 8 -> rounds && rs2 == (wide ? 0 : 1);
          case 11 -> rounds && rs2 == 0;
          case 24, 26 -> rounds && rs2 < 4;
          case 28 -> field < 2 && rs2 == 0;
          case 30 -> field == 0 && rs2 == 0;
          default -> false;
        };
    if (!legal) {
      return false;
    }
    switch (function) {
      case 0, 1, 2, 3 -> hart.setF(i.rd(), compute(BY_FUNCTION[function], wide, a, b, 0, mode));
      case 4 -> hart.setF(i.rd(), injectSign(field, wide, a, b));
      case 5 -> hart.setF(i.rd(), extreme(field == 0, wide, a, b));
      case 8 -> hart.setF(i.rd(), wide ? widen(a) : narrow(toDouble(a), a, mode));
      case 11 ->
          hart.setF(i.rd(), compute(Operation.SQUARE_ROOT, wide, a, wide ? 0 : BOX, 0, mode));
      case 20 -> hart.setX(i.rd(), compare(field, wide, a, b) ? 1 : 0);
      case 24 -> hart.setX(i.rd(), toInteger(value(wide, a), rs2, mode));
      case 26 -> hart.setF(i.rd(), fromInteger(hart.x(i.rs1()), rs2, wide, mode));
      case 28 -> hart.setX(i.rd(), field == 0 ? wide ? a : (int) a : classify(wide, a));
      default -> hart.setF(i.rd(), wide ? hart.x(i.rs1()) : box((int) hart.x(i.rs1())));
    }
    return true;
  }

  // Arithmetic

  private long fused(int opcode, boolean wide, long a, long b, long c, int mode) {
    long sign = wide ? 1L << 63 : 1L << 31;
    boolean negateProduct = opcode == 0x4b || opcode == 0x4f;
    boolean negateAddend = opcode == 0x47 || opcode == 0x4f;
    long x = wide ? a : box(unbox(a));
    long z = wide ? c : box(unbox(c));
    return compute(
        Operation.FUSED, wide, negateProduct ? x ^ sign : x, b, negateAddend ? z ^ sign : z, mode);
  }

  private long compute(Operation operation, boolean wide, long a, long b, long c, int mode) {
    long third = operation == Operation.FUSED || wide ? c : BOX;
    Exact exact = new Exact(operation, value(wide, a), value(wide, b), value(wide, third));
    double r = wide ? exact.nearest() : exact.nearestSingle();
    double x = exact.x;
    double y = exact.y;
    double z = exact.z;
    if (Double.isNaN(r)) {
      boolean quiet = Double.isNaN(x) || Double.isNaN(y) || Double.isNaN(z);
      boolean invalidProduct =
          operation == Operation.FUSED
              && Double.isNaN(x * y)
              && !Double.isNaN(x)
              && !Double.isNaN(y);
      if (!quiet
          || invalidProduct
          || signals(wide, a)
          || signals(wide, b)
          || signals(wide, third)) {
        csrs.raiseFloatFlags(INVALID);
      }
      return wide ? NAN : box(SINGLE_NAN);
    }
    if (Double.isInfinite(x) || Double.isInfinite(y) || Double.isInfinite(z)) {
      return wide ? bits(r) : box((float) r);
    }
    if (operation == Operation.DIVIDE && y == 0) {
      csrs.raiseFloatFlags(DIVIDE_BY_ZERO);
      return wide ? bits(r) : box((float) r);
    }
    int side =
        Double.isInfinite(r)
            ? 0
            : wide ? exact.compareToNearest(r) : exact.compareToSingle((float) r);
    double rounded = round(exact, r, side, mode, wide);
    return wide ? bits(rounded) : box((float) rounded);
  }

  /**
   * Returns what the rounding mode selects, and raises flags.
   *
   * @param r the nearest result
   * @param side the sign of the exact result minus r
   */
  private double round(Exact exact, double r, int side, int mode, boolean wide) {
    if (Double.isInfinite(r)) {
      return overflow(exact, r, mode, wide);
    }
    if (side == 0) {
      return r == 0 && mode == DOWN && cancels(exact) ? -0.0 : r;
    }
    double next =
        wide
            ? side > 0 ? Math.nextUp(r) : Math.nextDown(r)
            : side > 0 ? Math.nextUp((float) r) : Math.nextDown((float) r);
    boolean awayFromZero = r == 0 || r > 0 == side > 0;
    boolean move =
        switch (mode) {
          case TO_ZERO -> !awayFromZero;
          case DOWN -> side < 0;
          case UP -> side > 0;
          case NEAREST_AWAY ->
              awayFromZero
                  && !Double.isInfinite(next)
                  && exact.compareTo(big(r).add(big(next)).multiply(HALF)) == 0;
          default -> false;
        };
    double result = move ? next : r;
    boolean tiny = isTiny(exact, result, move != side * result < 0, mode, wide);
    csrs.raiseFloatFlags(
        Double.isInfinite(result) ? OVERFLOW | INEXACT : tiny ? UNDERFLOW | INEXACT : INEXACT);
    return result;
  }

  private double overflow(Exact exact, double r, int mode, boolean wide) {
    boolean toZero = mode == TO_ZERO || mode == DOWN && r > 0 || mode == UP && r < 0;
    BigDecimal end = new BigDecimal(BigInteger.ONE.shiftLeft(wide ? 1024 : 128));
    boolean below = toZero && exact.compareTo(r > 0 ? end : end.negate()) * sign(r) < 0;
    csrs.raiseFloatFlags(below ? INEXACT : OVERFLOW | INEXACT);
    return toZero ? Math.copySign(wide ? Double.MAX_VALUE : Float.MAX_VALUE, r) : r;
  }

  /** Whether a sum of 0 comes from operands of opposite signs, so that rounding down gives -0. */
  private static boolean cancels(Exact exact) {
    double u = exact.operation == Operation.FUSED ? exact.x * exact.y : exact.x;
    double v =
        switch (exact.operation) {
          case ADD -> exact.y;
          case SUBTRACT -> -exact.y;
          case FUSED -> exact.z;
          default -> u;
        };
    boolean zeros = u == 0 && v == 0 && (exact.x == 0 || exact.y == 0);
    return exact.operation != Operation.CONVERT
        && exact.operation != Operation.MULTIPLY
        && exact.operation != Operation.DIVIDE
        && exact.operation != Operation.SQUARE_ROOT
        && (!zeros || Math.copySign(1, u) != Math.copySign(1, v));
  }

  /** Tininess is detected after rounding, as if the exponent had no limit. */
  private static boolean isTiny(Exact exact, double result, boolean grown, int mode, boolean wide) {
    double least = wide ? Double.MIN_NORMAL : Float.MIN_NORMAL;
    if (Math.abs(result) != least || !grown) {
      return Math.abs(result) < least;
    }
    BigDecimal gap = big(wide ? Double.MIN_VALUE : Float.MIN_VALUE).multiply(HALF);
    boolean nearest = mode == 0 || mode == NEAREST_AWAY;
    BigDecimal limit = big(least).subtract(nearest ? gap.multiply(HALF) : gap);
    int over = exact.compareTo(result > 0 ? limit : limit.negate()) * sign(result);
    return over < 0 || over == 0 && !nearest;
  }

  // Conversions

  private long widen(long a) {
    if (signals(false, a)) {
      csrs.raiseFloatFlags(INVALID);
    }
    return bits(toSingle(a));
  }

  /**
   * Rounds a double to a single.
   *
   * @param a its bits
   */
  private long narrow(double v, long a, int mode) {
    if (Double.isNaN(v)) {
      if (signals(true, a)) {
        csrs.raiseFloatFlags(INVALID);
      }
      return box(SINGLE_NAN);
    }
    float r = (float) v;
    if (Double.isInfinite(v)) {
      return box(r);
    }
    int side = Float.isInfinite(r) ? 0 : sign(v - r);
    return box((float) round(new Exact(Operation.CONVERT, v, 0, 0), r, side, mode, false));
  }

  static double roundToInteger(double v, int mode) {
    return switch (mode) {
      case TO_ZERO -> v < 0 ? Math.ceil(v) : Math.floor(v);
      case DOWN -> Math.floor(v);
      case UP -> Math.ceil(v);
      case NEAREST_AWAY -> {
        double down = Math.floor(Math.abs(v));
        yield Math.copySign(Math.abs(v) - down >= 0.5 ? down + 1 : down, v);
      }
      default -> Math.rint(v);
    };
  }

  /**
   * Converts with saturation.
   *
   * @param type 0 and 1 for 32 bits, signed and unsigned; 2 and 3 for 64 bits
   */
  private long toInteger(double v, int type, int mode) {
    double r = roundToInteger(v, mode);
    double least = type == 0 ? -0x1p31 : type == 2 ? -0x1p63 : 0;
    double end = type == 0 ? 0x1p31 : type == 1 ? 0x1p32 : type == 2 ? 0x1p63 : 0x1p64;
    if (Double.isNaN(v) || r < least || r >= end) {
      csrs.raiseFloatFlags(INVALID);
      boolean greatest = Double.isNaN(v) || v > 0;
      return switch (type) {
        case 0 -> greatest ? Integer.MAX_VALUE : Integer.MIN_VALUE;
        case 2 -> greatest ? Long.MAX_VALUE : Long.MIN_VALUE;
        default -> greatest ? -1 : 0;
      };
    }
    if (r != v) {
      csrs.raiseFloatFlags(INEXACT);
    }
    if (type == 3 && r >= 0x1p63) {
      return (long) (r - 0x1p63) ^ Long.MIN_VALUE;
    }
    return type == 1 ? (int) (long) r : (long) r;
  }

  private long fromInteger(long register, int type, boolean wide, int mode) {
    long v = type == 0 ? (int) register : type == 1 ? register & 0xffff_ffffL : register;
    boolean negative = type != 3 && v < 0;
    if (!wide && (v << 10 >> 10 != v || v < 0 && !negative)) {
      // Fits a double, and rounds to the same single.
      v = v >> 11 << 11 | ((v & 2047) != 0 ? 2048 : 0);
    }
    double high = (negative ? v >> 32 : v >>> 32) * 0x1p32;
    double low = v & 0xffff_ffffL;
    return wide
        ? compute(Operation.ADD, true, bits(high), bits(low), 0, mode)
        : narrow(high + low, 0, mode);
  }

  // Comparisons and bits

  private static long injectSign(int field, boolean wide, long a, long b) {
    long sign = wide ? 1L << 63 : 1L << 31;
    long x = wide ? a : unbox(a);
    long y = wide ? b : unbox(b);
    long from = field == 0 ? y : field == 1 ? ~y : x ^ y;
    long result = x & ~sign | from & sign;
    return wide ? result : box((int) result);
  }

  private long extreme(boolean least, boolean wide, long a, long b) {
    if (signals(wide, a) || signals(wide, b)) {
      csrs.raiseFloatFlags(INVALID);
    }
    double x = value(wide, a);
    double y = value(wide, b);
    double r = Double.isNaN(x) ? y : Double.isNaN(y) ? x : least ? Math.min(x, y) : Math.max(x, y);
    return wide ? bits(r) : box((float) r);
  }

  private boolean compare(int field, boolean wide, long a, long b) {
    double x = value(wide, a);
    double y = value(wide, b);
    if (Double.isNaN(x) || Double.isNaN(y)) {
      if (field != 2 || signals(wide, a) || signals(wide, b)) {
        csrs.raiseFloatFlags(INVALID);
      }
      return false;
    }
    return field == 2 ? x == y : field == 1 ? x < y : x <= y;
  }

  private static long classify(boolean wide, long register) {
    long v = wide ? register : unbox(register);
    int fraction = wide ? 52 : 23;
    int greatest = wide ? 2047 : 255;
    boolean negative = v < 0;
    int exponent = (int) (v >>> fraction) & greatest;
    long mantissa = v & (1L << fraction) - 1;
    if (exponent == greatest) {
      boolean quiet = mantissa >>> fraction - 1 != 0;
      return mantissa == 0 ? negative ? 1 : 1 << 7 : quiet ? 1 << 9 : 1 << 8;
    }
    if (exponent == 0) {
      return mantissa == 0 ? negative ? 1 << 3 : 1 << 4 : negative ? 1 << 2 : 1 << 5;
    }
    return negative ? 1 << 1 : 1 << 6;
  }
}
