package vmft.replica.runtime;

import java.io.IOException;
import java.nio.file.Path;
import vmft.linux.Errno;
import vmft.linux.Libc;

/** The standard output and error of this process, including what the JVM itself prints. */
public final class ProcessOutput {
  private static final int WRITE_CREATE_APPEND = 02101;
  private static final int PERMISSIONS = 0666;

  private ProcessOutput() {}

  /** Sends both to the end of a file from now on. */
  public static void appendTo(Path file) throws IOException {
    try {
      int opened = Libc.OPEN.require(file.toString(), WRITE_CREATE_APPEND, PERMISSIONS);
      Libc.DUP2.require(opened, 1);
      Libc.DUP2.require(opened, 2);
      Libc.CLOSE.call(opened);
    } catch (Errno e) {
      throw new IOException("cannot write to %s: %s".formatted(file, e.getMessage()), e);
    }
  }
}
