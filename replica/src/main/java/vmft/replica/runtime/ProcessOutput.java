package vmft.replica.runtime;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import java.io.IOException;
import java.nio.file.Path;

/** The standard output and error of this process, including what the JVM itself prints. */
public final class ProcessOutput {
  private static final NativeLibrary C = NativeLibrary.getInstance("c");
  private static final int WRITE_CREATE_APPEND = 02101;
  private static final int PERMISSIONS = 0666;

  private ProcessOutput() {}

  /** Sends both to the end of a file from now on. */
  public static void appendTo(Path file) throws IOException {
    int opened = call("open", file.toString(), WRITE_CREATE_APPEND, PERMISSIONS);
    if (opened < 0 || call("dup2", opened, 1) < 0 || call("dup2", opened, 2) < 0) {
      throw new IOException("cannot write to %s: error %d".formatted(file, Native.getLastError()));
    }
    call("close", opened);
  }

  private static int call(String function, Object... arguments) {
    return C.getFunction(function).invokeInt(arguments);
  }
}
