package vmft.fuzz.amd64;

import java.util.Arrays;
import java.util.SplittableRandom;
import vmft.amd64.Amd64State;
import vmft.amd64.Bits;
import vmft.amd64.Reg;

/** Seeded numbers that favour the edges of integers and of floating-point formats. */
final class RandomValues {
  private static final int[] FLOATS = {
    0,
    1,
    0x007f_ffff,
    0x0080_0000,
    0x3f00_0000,
    0x3f80_0000,
    0x4f00_0000,
    0x5f00_0000,
    0x7f7f_ffff,
    0x7f80_0000,
    0x7fa0_0001,
    0x7fc0_0002,
    0x0010_0000,
    0x3ff0_0000,
    0x41e0_0000,
    0x7fef_ffff,
    0x7ff0_0000,
    0x7ff4_0000,
    0x7ff8_0000
  };

  private static final long[] SIGNIFICANDS = {
    0, 0x1234, Long.MIN_VALUE, Long.MIN_VALUE, 0xc000_0000_0000_0001L, 0x8000_0000_0000_0002L
  };

  private final SplittableRandom random;

  RandomValues(long seed) {
    random = new SplittableRandom(seed);
  }

  int below(int end) {
    return random.nextInt(end);
  }

  boolean oneIn(int cases) {
    return below(cases) == 0;
  }

  int of(int... choices) {
    return choices[below(choices.length)];
  }

  long bits() {
    return random.nextLong();
  }

  long word() {
    return switch (below(8)) {
      case 0 -> below(70) - 3;
      case 1 -> (oneIn(2) ? 1L : -1L) * (1L << of(7, 8, 15, 16, 31, 32, 63)) - below(2);
      case 2 -> bits() >> below(Long.SIZE);
      case 3 -> (long) half() << 32;
      case 4, 5 -> (long) half() << 32 | Integer.toUnsignedLong(half());
      default -> bits();
    };
  }

  /** A float, or the upper half of a double. */
  private int half() {
    return below(2) << 31 | (oneIn(2) ? of(FLOATS) : 0x3f00_0000 + below(1 << 25));
  }

  int mxcsr() {
    int usuallyMasked = 0x1900; // SBCL and Free Pascal unmask the other three
    return oneIn(4)
        ? below(1 << 16) | (oneIn(2) ? usuallyMasked : 0)
        : Bits.MXCSR_MASKS | (oneIn(2) ? 0 : below(1 << 16));
  }

  /** Random registers of a program. No exception of x87 is pending. */
  Amd64State registers() {
    long[] words = Amd64State.initial(0).words();
    Arrays.setAll(words, i -> i <= Reg.R15.ordinal() || i >= Amd64State.X87 ? word() : words[i]);
    for (int at = Amd64State.X87; at < Amd64State.VECTORS; at += 2) {
      int exponent = oneIn(4) ? of(0, 1, 0x7ffe, 0x7fff, below(0x8000)) : 0x3ff8 + below(of(9, 80));
      words[at] |= exponent == 0 || oneIn(30) ? 0 : Long.MIN_VALUE;
      if (oneIn(4)) { // zero, denormal, one, infinity, and both kinds of NaN
        int special = below(6);
        words[at] = SIGNIFICANDS[special];
        exponent = special < 2 ? 0 : special == 2 ? 0x3fff : 0x7fff;
      }
      words[at + 1] = (long) below(2) << 15 | exponent;
    }
    int control = (oneIn(2) ? 0x300 : below(16) << 8) | 0x40 | (oneIn(6) ? below(64) : 0x3f);
    int top = below(8);
    return new Amd64State(0, words)
        .with(Reg.RFLAGS, Bits.ALWAYS_SET | Bits.IF | bits() & Bits.STATUS)
        .with(Reg.MXCSR, mxcsr())
        .with(Reg.FCW, control)
        .with(Reg.FSW, top << 11 | bits() & (0x4700 | control & 0x3f))
        .with(Reg.FTW, oneIn(8) ? below(256) : 0x3f3f << top >> 8 & 0xff);
  }
}
