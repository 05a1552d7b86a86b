package vmft.amd64.jit.codegen;

import java.nio.ByteBuffer;

/** An observer that sees all generated code before it runs, and can verify it. */
public interface CodeListener {
  CodeListener NONE = (code, start, end, usesWindows) -> {};

  /**
   * Reports new code. The first call reports the stubs. Jumps in the code get other targets later,
   * and the next code may replace a jump at its end.
   *
   * @param usesWindows whether the code runs only in contexts with windows
   */
  void written(ByteBuffer code, int start, int end, boolean usesWindows);

  /** Reports that a jump is about to replace the five bytes at a position. */
  default void redirecting(int position) {}

  /** Reports that all code except the stubs is about to be dropped. */
  default void clearing(ByteBuffer code) {}
}
