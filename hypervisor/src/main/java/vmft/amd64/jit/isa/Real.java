package vmft.amd64.jit.isa;

import java.math.BigInteger;

/** A number with a long significand, for results that have to be equal on every host. */
record Real(BigInteger significand, int exponent) {
  /**
   * The length of the significand in bits. Reducing an angle of up to 2^63 loses 63 bits, and as
   * many again near a multiple of pi.
   */
  private static final int BITS = 256;

  /** The precision of a series: it ends where its terms fall this many bits below its sum. */
  static final int SERIES_BITS = 100;

  static final Real ONE = of(1);

  Real {
    int excess = Math.max(0, significand.bitLength() - BITS);
    significand = significand.shiftRight(excess);
    exponent += excess;
  }

  static Real of(long value) {
    return new Real(BigInteger.valueOf(value), 0);
  }

  int signum() {
    return significand.signum();
  }

  /** Returns the least n for which the absolute value is below 2^n. */
  int magnitude() {
    return signum() == 0 ? Integer.MIN_VALUE / 2 : significand.abs().bitLength() + exponent;
  }

  Real negate() {
    return new Real(significand.negate(), exponent);
  }

  Real abs() {
    return signum() < 0 ? negate() : this;
  }

  Real timesTwoTo(int power) {
    return new Real(significand, exponent + power);
  }

  Real plus(Real other) {
    int unit = Math.max(magnitude(), other.magnitude()) - BITS;
    return signum() == 0 ? other : new Real(in(unit).add(other.in(unit)), unit);
  }

  /** Returns the value in multiples of {@code 2^unit}, rounded down. */
  BigInteger in(int unit) {
    return significand.shiftLeft(exponent - unit);
  }

  Real minus(Real other) {
    return plus(other.negate());
  }

  Real times(Real other) {
    return new Real(significand.multiply(other.significand), exponent + other.exponent);
  }

  Real over(Real other) {
    int shift = BITS + other.significand.bitLength() - significand.bitLength();
    return new Real(
        significand.shiftLeft(shift).divide(other.significand), exponent - shift - other.exponent);
  }
}
