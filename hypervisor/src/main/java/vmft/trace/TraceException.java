package vmft.trace;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import vmft.core.FileProblem;

/** A trace file cannot be read or written. The message is one line that names the file. */
public final class TraceException extends IOException {
  TraceException(Path file, String problem) {
    super("trace " + file + ": " + problem);
  }

  public static TraceException unwritable(Path file, IOException cause) {
    return new TraceException(file, "cannot be written: " + reason(cause));
  }

  /** Describes an I/O error without repeating the file name. */
  public static String reason(IOException e) {
    return e instanceof NoSuchFileException ? "no such file or folder" : FileProblem.of(e);
  }
}
