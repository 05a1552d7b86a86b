package vmft.amd64.jit.isa;

import java.math.BigInteger;

/**
 * The sum of two doubles, which has about 104 significant bits (Dekker, 1971). Java's arithmetic is
 * the same on every host.
 */
record DoubleDouble(double high, double low) {
  static final DoubleDouble ONE = of(1);

  private static final int DIGITS = 53;

  static DoubleDouble of(double value) {
    return new DoubleDouble(value, 0);
  }

  /** Converts a value, which must lie well within the range of doubles. */
  static DoubleDouble of(Real value) {
    int unit = value.magnitude() - 2 * DIGITS;
    BigInteger digits = value.in(unit);
    return sum(
        Math.scalb((double) digits.shiftRight(DIGITS).longValue(), unit + DIGITS),
        Math.scalb((double) (digits.longValue() & (1L << DIGITS) - 1), unit));
  }

  Real toReal() {
    int unit = Math.getExponent(high) - DIGITS;
    BigInteger digits = BigInteger.valueOf((long) Math.scalb(high, -unit)).shiftLeft(DIGITS);
    return new Real(
        digits.add(BigInteger.valueOf((long) Math.scalb(low, DIGITS - unit))), unit - DIGITS);
  }

  /** Returns the exact sum of two doubles. */
  private static DoubleDouble sum(double a, double b) {
    double sum = a + b;
    double ofB = sum - a;
    return new DoubleDouble(sum, (a - (sum - ofB)) + (b - ofB));
  }

  DoubleDouble negate() {
    return new DoubleDouble(-high, -low);
  }

  DoubleDouble plus(DoubleDouble other) {
    DoubleDouble highs = sum(high, other.high);
    return sum(highs.high, highs.low + (low + other.low));
  }

  DoubleDouble minus(DoubleDouble other) {
    return plus(other.negate());
  }

  DoubleDouble times(DoubleDouble other) {
    double product = high * other.high;
    return sum(
        product, Math.fma(high, other.high, -product) + (high * other.low + low * other.high));
  }

  DoubleDouble over(DoubleDouble other) {
    double quotient = high / other.high;
    return sum(quotient, minus(other.times(of(quotient))).high / other.high);
  }
}
