package vmft.amd64.jit.isa;

import static com.github.icedland.iced.x86.Mnemonic.*;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import vmft.amd64.Amd64State;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Cpu;

/**
 * The results of an x87 instruction that processors approximate in different ways. The host still
 * executes the instruction, for its special cases and for the stack. These results then replace the
 * host's.
 *
 * @param results from st0 on, after the instruction
 */
record Transcendental(List<Real> results) {
  private static final int BIAS = 16_383;
  private static final int MAX_EXPONENT = 0x7fff;
  private static final int OVERFLOW = 8;
  private static final int INEXACT = 0x20;
  private static final int ROUNDING_SHIFT = 10;
  private static final int NEAREST = 0;
  private static final int DOWN = 1;
  private static final int UP = 2;

  /**
   * The amount by which the exponent is brought back into its range for the handler of an unmasked
   * overflow or underflow (Intel SDM 1, "Numeric Underflow Exception").
   */
  private static final int WRAP = 3 << 13;

  /**
   * The number of bits beyond the significand that count for rounding. Those after them are noise
   * of the series.
   */
  private static final int GUARD_BITS = 24;

  static final Real PI =
      new Real(
          new BigInteger("c90fdaa22168c234c4c6628b80dc1cd129024e088a67cc74020bbea63b139b22", 16),
          -254);
  static final Real LN2 = new Real(new BigInteger("b17217f7d1cf79abc9e3b39803f2f6af", 16), -128);

  static boolean isOne(int mnemonic) {
    return switch (mnemonic) {
      case FYL2X, FYL2XP1, FPATAN, FPTAN, FSINCOS, F2XM1, FSIN, FCOS -> true;
      default -> false;
    };
  }

  /**
   * Computes the results for the hart's present operands. Returns empty for other instructions, and
   * for operands whose results the manuals define.
   */
  static Optional<Transcendental> of(int mnemonic, Cpu cpu) {
    boolean isBinary = mnemonic == FYL2X || mnemonic == FYL2XP1 || mnemonic == FPATAN;
    boolean pushes = mnemonic == FPTAN || mnemonic == FSINCOS;
    if (!isOne(mnemonic)) {
      return Optional.empty();
    }
    Real x = ordinary(cpu, 0);
    Real y = isBinary ? ordinary(cpu, 1) : Real.ONE;
    if (x == null || y == null || pushes && isFilled(cpu, -1)) {
      return Optional.empty();
    }
    List<Real> results =
        Estimates.of(mnemonic, x, y).map(List::of).orElseGet(() -> bySeries(mnemonic, x, y));
    return results.isEmpty() ? Optional.empty() : Optional.of(new Transcendental(results));
  }

  /** Returns the results for st0 and st1, or none where the manuals define them. */
  static List<Real> bySeries(int mnemonic, Real x, Real y) {
    boolean isAngle = x.magnitude() <= 63;
    return switch (mnemonic) {
      case F2XM1 ->
          List.of(x.abs().minus(Real.ONE).signum() > 0 ? x : exponentialLessOne(x.times(LN2)));
      case FYL2X ->
          x.signum() < 0 || x.minus(Real.ONE).signum() == 0 ? List.of() : List.of(y.times(log2(x)));
      case FYL2XP1 -> List.of(x.plus(Real.ONE).signum() <= 0 ? x : y.times(log2OfOnePlus(x)));
      case FPATAN -> List.of(angle(x, y));
      case FSIN -> isAngle ? List.of(sine(x, 0)) : List.of();
      case FCOS -> isAngle ? List.of(sine(x, 1)) : List.of();
      case FSINCOS -> isAngle ? List.of(sine(x, 1), sine(x, 0)) : List.of();
      default -> isAngle ? List.of(Real.ONE, sine(x, 0).over(sine(x, 1))) : List.of();
    };
  }

  private static boolean isFilled(Cpu cpu, int place) {
    return cpu.has(Reg.FTW, 1L << ((cpu.get(Reg.FSW) >> 11) + place & 7));
  }

  /**
   * Returns the value of a register of the stack, or null unless it holds a finite number other
   * than 0.
   */
  private static Real ordinary(Cpu cpu, int place) {
    long significand = cpu.word(Amd64State.X87 + 2 * place);
    int high = (int) cpu.word(Amd64State.X87 + 2 * place + 1);
    int exponent = high & MAX_EXPONENT;
    if (!isFilled(cpu, place)
        || exponent == MAX_EXPONENT
        || significand == 0
        || exponent != 0 && significand > 0) {
      return null;
    }
    byte[] digits = ByteBuffer.allocate(Long.BYTES).putLong(significand).array();
    Real value = new Real(new BigInteger(1, digits), Math.max(exponent, 1) - BIAS - 63);
    return (high & 0x8000) != 0 ? value.negate() : value;
  }

  // Series

  /** Sums a series in which each term follows from the one before and from its own index. */
  private static Real sum(Real first, BiFunction<Real, Integer, Real> next) {
    Real sum = first;
    Real term = first;
    for (int n = 1;
        term.signum() != 0 && term.magnitude() > sum.magnitude() - Real.SERIES_BITS;
        n++) {
      term = next.apply(term, n);
      sum = sum.plus(term);
    }
    return sum;
  }

  private static Real exponentialLessOne(Real x) {
    return sum(x, (term, n) -> term.times(x).over(Real.of(n + 1L)));
  }

  /** The sum of {@code x * square^n / (2n + 1)}: an inverse tangent, or a hyperbolic one. */
  private static Real oddSeries(Real x, Real square) {
    return sum(
        x, (term, n) -> term.times(square).times(Real.of(2L * n - 1)).over(Real.of(2L * n + 1)));
  }

  private static Real log2(Real x) {
    int power = x.times(Real.of(3)).magnitude() - 2; // leaves 2/3 to 4/3
    return Real.of(power).plus(log2OfOnePlus(x.timesTwoTo(-power).minus(Real.ONE)));
  }

  private static Real log2OfOnePlus(Real x) {
    if (x.magnitude() >= 0) {
      return log2(x.plus(Real.ONE));
    }
    Real z = x.over(x.plus(Real.of(2)));
    return oddSeries(z, z.times(z)).timesTwoTo(1).over(LN2);
  }

  /** Returns the angle of a point that lies on no axis. */
  private static Real angle(Real x, Real y) {
    Real angle = arctangent(y.over(x).abs());
    angle = x.signum() < 0 ? PI.minus(angle) : angle;
    return y.signum() < 0 ? angle.negate() : angle;
  }

  private static Real arctangent(Real t) {
    if (t.magnitude() > 1) {
      return PI.timesTwoTo(-1).minus(arctangent(Real.ONE.over(t)));
    }
    boolean isNearOne = t.magnitude() >= 0;
    Real z = isNearOne ? t.minus(Real.ONE).over(t.plus(Real.ONE)) : t;
    Real angle = oddSeries(z, z.times(z).negate());
    return isNearOne ? angle.plus(PI.timesTwoTo(-2)) : angle;
  }

  /** Returns the sine of an angle plus a number of right angles. */
  private static Real sine(Real x, int rightAngles) {
    BigInteger nearest = x.over(PI).timesTwoTo(2).in(0).add(BigInteger.ONE).shiftRight(1);
    Real rest = x.minus(new Real(nearest, -1).times(PI));
    int quadrant = nearest.intValue() + rightAngles & 3;
    long odd = 1L - quadrant % 2;
    Real square = rest.times(rest).negate();
    Real value =
        sum(
            odd == 1 ? rest : Real.ONE,
            (term, n) -> term.times(square).over(Real.of((2L * n + odd - 1) * (2L * n + odd))));
    return quadrant < 2 ? value : value.negate();
  }

  // Rounding

  /**
   * Replaces the host's results in the hart's registers, and sets their flags in the status word.
   *
   * @param before the status word before the instruction
   */
  void replaceResults(Cpu cpu, long before) {
    long flags = before & X87.EXCEPTIONS | cpu.get(Reg.FSW) & X87.DENORMAL | INEXACT;
    for (int place = 0; place < results.size(); place++) {
      flags |= round(results.get(place), cpu, Amd64State.X87 + 2 * place);
    }
    cpu.replace(Reg.FSW, X87.EXCEPTIONS | X87.C1, flags);
  }

  /** Stores a result in a register. Returns its bits for the status word. */
  private static int round(Real value, Cpu cpu, int register) {
    int natural = value.magnitude() - 1 + BIAS;
    int beyond = natural < 1 ? X87.UNDERFLOW : natural >= MAX_EXPONENT ? OVERFLOW : 0;
    if ((beyond & ~cpu.get(Reg.FCW)) != 0) {
      return beyond | round(value.timesTwoTo(beyond == OVERFLOW ? -WRAP : WRAP), cpu, register);
    }
    int mode = (int) cpu.get(Reg.FCW) >> ROUNDING_SHIFT & 3;
    boolean isNegative = value.signum() < 0;
    boolean roundsAway = mode == (isNegative ? DOWN : UP);
    int exponent = Math.max(1, natural);
    BigInteger guarded =
        value.abs().in(exponent - BIAS - 63 - GUARD_BITS - 1).add(BigInteger.ONE).shiftRight(1);
    int rest = guarded.intValue() & (1 << GUARD_BITS) - 1;
    int half = 1 << GUARD_BITS - 1;
    boolean up =
        mode == NEAREST
            ? rest > half || rest == half && guarded.testBit(GUARD_BITS)
            : roundsAway && rest != 0;
    BigInteger rounded = guarded.shiftRight(GUARD_BITS).add(up ? BigInteger.ONE : BigInteger.ZERO);
    int carry = Math.max(0, rounded.bitLength() - Long.SIZE);
    long significand = rounded.shiftRight(carry).longValue();
    exponent = significand < 0 ? exponent + carry : 0;
    int flags = exponent == 0 ? X87.UNDERFLOW : 0;
    if (exponent >= MAX_EXPONENT) {
      up = mode == NEAREST || roundsAway;
      significand = up ? Long.MIN_VALUE : -1;
      exponent = up ? MAX_EXPONENT : MAX_EXPONENT - 1;
      flags = OVERFLOW;
    }
    cpu.setWord(register, significand);
    cpu.setWord(register + 1, exponent | (isNegative ? 0x8000 : 0));
    return up ? flags | X87.C1 : flags;
  }
}
