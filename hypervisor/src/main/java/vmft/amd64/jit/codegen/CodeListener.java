package vmft.amd64.jit.codegen;

import java.nio.ByteBuffer;

/** Sees all generated code before it runs, to verify it. */
public interface CodeListener {
  CodeListener NONE = (code, start, end, usesWindows) -> {};

  /**
   * Code has been written. The first call has the stubs. Later, jumps in it get other targets, and
   * the next code may replace a jump at its end.
   *
   * @param usesWindows whether it runs only in contexts with windows
   */
  void written(ByteBuffer code, int start, int end, boolean usesWindows);

  /** A jump is about to replace the five bytes at a position. */
  default void redirecting(int position) {}

  /** All code but the stubs is about to go. */
  default void clearing(ByteBuffer code) {}
}
