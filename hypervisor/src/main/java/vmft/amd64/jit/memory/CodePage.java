package vmft.amd64.jit.memory;

import java.util.BitSet;

/**
 * A page of RAM that has generated code for one mode. The code is independent of the page's virtual
 * address, so all processes share it: each {@link Context} has that address under the page's
 * number.
 */
public final class CodePage {
  /** Is not used again until all code is dropped, so jumps to dropped code fail their check. */
  public final int number;

  public final long physical;

  /** See {@link Context#codeMode}. */
  public final int mode;

  /** The bytes from which code has been generated. */
  public final BitSet translated = new BitSet();

  /** The same page of RAM in another mode, or null. */
  final CodePage other;

  /** Stores near its code since the last translation. */
  int stores;

  CodePage(int number, long physical, int mode, CodePage other) {
    this.number = number;
    this.physical = physical;
    this.mode = mode;
    this.other = other;
  }

  public boolean usesWindows() {
    return (mode & Context.WINDOWS) != 0;
  }

  /** A change of these bytes will drop code. */
  public void markTranslated(int offset, int length) {
    stores = 0;
    translated.set(offset, offset + length);
  }
}
