package vmft.riscv64.jit.isa;

/**
 * The results of Zbkb, Zbc, Zkne and Zknd. Two registers hold a state of AES, two columns each, and
 * an instruction computes the lower half of the next state. The steps are those of FIPS 197.
 */
public final class Cryptography {
  /**
   * The number that stands for no round of the key schedule. The instruction then only substitutes,
   * as keys of 256 bits need it.
   */
  public static final int PLAIN_ROUND = 10;

  private static final int[] MIX = {2, 3, 1, 1};
  private static final int[] INVERSE_MIX = {14, 11, 13, 9};
  private static final int[] BOX = new int[256];
  private static final int[] INVERSE_BOX = new int[256];

  static {
    BOX[0] = 0x63;
    // The powers of 3 are all other bytes, and 0xf6 is its reciprocal.
    for (int n = 0, power = 1, reciprocal = 1; n < 255; n++) {
      int spread = (int) carryless(reciprocal, 0x1f);
      BOX[power] = (spread ^ spread >> 8 ^ 0x63) & 0xff;
      INVERSE_BOX[BOX[power]] = power;
      power = times(power, 3);
      reciprocal = times(reciprocal, 0xf6);
    }
  }

  private Cryptography() {}

  static long compute(Instruction i, long a, long b) {
    return switch (i.op()) {
      case PACK -> pack(a, b);
      case PACKH -> a & 0xff | (b & 0xff) << 8;
      case PACKW -> (int) (a & 0xffff | b << 16);
      case BREV8 -> Long.reverseBytes(Long.reverse(a));
      case CLMUL -> carryless(a, b);
      case CLMULR -> carrylessReversed(a, b);
      case CLMULH -> carrylessReversed(a, b) >>> 1;
      case AES64ES -> substitute(shiftRows(a, b, 1), BOX);
      case AES64ESM -> mixColumns(substitute(shiftRows(a, b, 1), BOX), MIX);
      case AES64DS -> substitute(shiftRows(a, b, -1), INVERSE_BOX);
      case AES64DSM -> mixColumns(substitute(shiftRows(a, b, -1), INVERSE_BOX), INVERSE_MIX);
      case AES64IM -> mixColumns(a, INVERSE_MIX);
      case AES64KS1I -> {
        int word = (int) substitute(a >>> 32, BOX);
        word = round(i) == PLAIN_ROUND ? word : Integer.rotateRight(word, 8) ^ roundConstant(i);
        yield pack(word, word);
      }
      case AES64KS2 -> pack(a >>> 32 ^ b, a >>> 32 ^ b ^ b >>> 32);
      default -> throw new IllegalArgumentException("not cryptography: " + i);
    };
  }

  /** Returns the round of an {@code aes64ks1i}. */
  public static int round(Instruction i) {
    return i.imm() & 15;
  }

  public static int roundConstant(Instruction i) {
    return times(1, 1 << round(i));
  }

  private static long pack(long low, long high) {
    return low & 0xffff_ffffL | high << 32;
  }

  /** The lower half of the product. */
  private static long carryless(long a, long b) {
    long product = 0;
    for (int bit = 0; bit < Long.SIZE; bit++) {
      product ^= a << bit & -(b >>> bit & 1);
    }
    return product;
  }

  /** Bits 63 to 126 of the product. */
  private static long carrylessReversed(long a, long b) {
    return Long.reverse(carryless(Long.reverse(a), Long.reverse(b)));
  }

  /** Multiplies a byte in the field of AES. */
  private static int times(int value, int factor) {
    int product = 0;
    for (; factor != 0; factor >>= 1) {
      product ^= value * (factor & 1);
      value = value << 1 ^ (value >> 7) * 0x11b;
    }
    return product;
  }

  private static int byteAt(long word, int index) {
    return (int) (word >>> 8 * index) & 0xff;
  }

  private static long shiftRows(long low, long high, int direction) {
    long result = 0;
    for (int at = 0; at < Long.BYTES; at++) {
      int from = at + 4 * direction * (at & 3) & 15;
      result |= (long) byteAt(from < Long.BYTES ? low : high, from & 7) << 8 * at;
    }
    return result;
  }

  private static long substitute(long bytes, int[] box) {
    long result = 0;
    for (int at = 0; at < Long.BYTES; at++) {
      result |= (long) box[byteAt(bytes, at)] << 8 * at;
    }
    return result;
  }

  private static long mixColumns(long columns, int[] factors) {
    long result = 0;
    for (int at = 0; at < Long.BYTES; at++) {
      for (int k = 0; k < factors.length; k++) {
        result ^= (long) times(byteAt(columns, at & 4 | at + k & 3), factors[k]) << 8 * at;
      }
    }
    return result;
  }
}
