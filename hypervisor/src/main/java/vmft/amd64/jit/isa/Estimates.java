package vmft.amd64.jit.isa;

import static com.github.icedland.iced.x86.Mnemonic.F2XM1;
import static com.github.icedland.iced.x86.Mnemonic.FPATAN;
import static com.github.icedland.iced.x86.Mnemonic.FYL2X;
import static com.github.icedland.iced.x86.Mnemonic.FYL2XP1;
import static vmft.amd64.jit.isa.DoubleDouble.ONE;

import java.util.Optional;

/**
 * A shortcut for the {@link Transcendental} instructions that C libraries use. An estimate counts
 * only if it is too far from a boundary of rounding for its error to matter (Ziv, 1991), so the
 * guest gets the same result either way.
 */
final class Estimates {
  /**
   * The largest binary exponent of an operand, in either direction. It keeps all intermediate
   * results normal.
   */
  private static final int MAX_MAGNITUDE = 200;

  /**
   * The number of correct bits that an estimate has beyond the 64 of a register and one for its
   * rounding.
   */
  private static final int SPARE_BITS = 20;

  /** The precision of a series: it ends where its terms fall this many bits below its first. */
  private static final int SERIES_BITS = 100;

  private static final int EXPONENTIAL_TERMS = 27;

  private static final DoubleDouble PI = DoubleDouble.of(Transcendental.PI);
  private static final DoubleDouble LN2 = DoubleDouble.of(Transcendental.LN2);

  /** The coefficients 1 / (n + 1)! of the exponential series, indexed by n. */
  private static final DoubleDouble[] OF_FACTORIALS = new DoubleDouble[SERIES_BITS];

  /** The coefficients 1 / (2n + 1) of {@link #oddSeries}, indexed by n. */
  private static final DoubleDouble[] OF_ODD_NUMBERS = new DoubleDouble[SERIES_BITS];

  static {
    for (int n = 0; n < SERIES_BITS; n++) {
      OF_FACTORIALS[n] = n == 0 ? ONE : OF_FACTORIALS[n - 1].over(DoubleDouble.of(n + 1));
      OF_ODD_NUMBERS[n] = ONE.over(DoubleDouble.of(2 * n + 1));
    }
  }

  private Estimates() {}

  /**
   * Returns a number that rounds as the instruction's exact result does, or empty if no estimate is
   * safe.
   */
  static Optional<Real> of(int mnemonic, Real st0, Real st1) {
    if (Math.max(Math.abs(st0.magnitude()), Math.abs(st1.magnitude())) > MAX_MAGNITUDE) {
      return Optional.empty();
    }
    DoubleDouble x = DoubleDouble.of(st0);
    DoubleDouble y = DoubleDouble.of(st1);
    DoubleDouble estimate =
        switch (mnemonic) {
          case F2XM1 -> Math.abs(x.high()) < 1 ? exponentialLessOne(x.times(LN2)) : null;
          case FYL2X -> x.high() > 0 ? y.times(log2(x)) : null;
          case FYL2XP1 -> Math.abs(x.high()) < 0.5 ? y.times(log2OfOnePlus(x)) : null;
          case FPATAN -> angle(x, y);
          default -> null;
        };
    return Optional.ofNullable(estimate)
        .filter(it -> it.high() != 0)
        .map(DoubleDouble::toReal)
        .filter(Estimates::roundsSafely);
  }

  private static boolean roundsSafely(Real value) {
    int all = (1 << SPARE_BITS) - 1;
    int spare = value.in(value.magnitude() - Long.SIZE - 1 - SPARE_BITS).intValue() & all;
    return spare != 0 && spare != all;
  }

  private static DoubleDouble polynomial(DoubleDouble[] coefficients, int terms, DoubleDouble x) {
    DoubleDouble sum = coefficients[terms - 1];
    for (int n = terms - 2; n >= 0; n--) {
      sum = sum.times(x).plus(coefficients[n]);
    }
    return sum;
  }

  private static DoubleDouble exponentialLessOne(DoubleDouble x) {
    return x.times(polynomial(OF_FACTORIALS, EXPONENTIAL_TERMS, x));
  }

  /**
   * The sum of {@code x * square^n / (2n + 1)}.
   *
   * @param square at most a quarter
   */
  private static DoubleDouble oddSeries(DoubleDouble x, DoubleDouble square) {
    int bitsEach = Math.max(2, -Math.getExponent(square.high()) - 1);
    return x.times(polynomial(OF_ODD_NUMBERS, SERIES_BITS / bitsEach + 1, square));
  }

  private static DoubleDouble log2(DoubleDouble x) {
    int power = Math.getExponent(x.high() * 1.5); // leaves 2/3 to 4/3
    DoubleDouble rest = x.times(DoubleDouble.of(Math.scalb(1.0, -power))).minus(ONE);
    return DoubleDouble.of(power).plus(log2OfOnePlus(rest));
  }

  private static DoubleDouble log2OfOnePlus(DoubleDouble x) {
    DoubleDouble z = x.over(x.plus(DoubleDouble.of(2)));
    return oddSeries(z.plus(z), z.times(z)).over(LN2);
  }

  private static DoubleDouble angle(DoubleDouble x, DoubleDouble y) {
    DoubleDouble slope = y.over(x);
    DoubleDouble angle = arctangent(slope.high() < 0 ? slope.negate() : slope);
    angle = x.high() < 0 ? PI.minus(angle) : angle;
    return y.high() < 0 ? angle.negate() : angle;
  }

  private static DoubleDouble arctangent(DoubleDouble t) {
    if (t.high() > 2) {
      return PI.times(DoubleDouble.of(0.5)).minus(arctangent(ONE.over(t)));
    }
    boolean isNearOne = t.high() >= 0.5;
    DoubleDouble z = isNearOne ? t.minus(ONE).over(t.plus(ONE)) : t;
    DoubleDouble angle = oddSeries(z, z.times(z).negate());
    return isNearOne ? angle.plus(PI.times(DoubleDouble.of(0.25))) : angle;
  }
}
