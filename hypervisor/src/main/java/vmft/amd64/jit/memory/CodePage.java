package vmft.amd64.jit.memory;

import java.util.BitSet;

/**
 * A page of RAM that has generated code for one mode. The code is independent of the page's virtual
 * address, so all processes share it: each {@link Context} has that address under the page's
 * number.
 */
public final class CodePage {
  /**
   * The page's index in the tables of each context. It is not used again until all code is dropped,
   * so a jump to a dropped page fails its check.
   */
  public final int number;

  public final long physical;

  /** The mode for which the code was generated; see {@link Context#codeMode}. */
  public final int mode;

  /** The offsets of the bytes from which code has been generated. */
  public final BitSet translated = new BitSet();

  /** The code page for the same page of RAM in another mode, or null. */
  final CodePage other;

  /** The number of stores to this page since its last translation. */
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

  /** Notes that code has been generated from these bytes, so that a change to them drops it. */
  public void markTranslated(int offset, int length) {
    stores = 0;
    translated.set(offset, offset + length);
  }
}
