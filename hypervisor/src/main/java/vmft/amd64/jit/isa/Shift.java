package vmft.amd64.jit.isa;

import com.github.icedland.iced.x86.Mnemonic;
import vmft.amd64.Bits;

/**
 * The kinds of shifts and rotations, which differ in the flags that their count leaves undefined
 * (Intel SDM 2, "SAL/SAR/SHL/SHR" and "RCL/RCR/ROL/ROR").
 */
public enum Shift {
  LOGICAL,
  ARITHMETIC,
  ROTATION;

  /** Returns the kind of an instruction, or null if it is neither a shift nor a rotation. */
  public static Shift of(int mnemonic) {
    return switch (mnemonic) {
      case Mnemonic.SAL, Mnemonic.SHL, Mnemonic.SHR, Mnemonic.SHLD, Mnemonic.SHRD -> LOGICAL;
      case Mnemonic.SAR -> ARITHMETIC;
      case Mnemonic.ROL, Mnemonic.ROR, Mnemonic.RCL, Mnemonic.RCR -> ROTATION;
      default -> null;
    };
  }

  private static int masked(int size, int count) {
    return count & (size == Long.BYTES ? 63 : 31);
  }

  /**
   * Returns the flags that a shift by this count changes.
   *
   * @param size the operand's size in bytes
   */
  int written(int size, int count) {
    return masked(size, count) == 0 ? 0 : this == ROTATION ? Bits.CF | Bits.OF : Bits.STATUS;
  }

  /** Returns the flags that a shift by this count leaves undefined. */
  public int undefined(int size, int count) {
    int bits = masked(size, count);
    int undefined =
        Bits.AF | (bits > 1 ? Bits.OF : 0) | (this == LOGICAL && bits >= 8 * size ? Bits.CF : 0);
    return undefined & written(size, count);
  }
}
