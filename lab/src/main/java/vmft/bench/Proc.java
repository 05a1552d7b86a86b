package vmft.bench;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What Linux tells about processes; see proc(5). A process that has ended has nothing to tell. */
public final class Proc {
  private Proc() {}

  /** One of a process's files, or an empty text. */
  public static String read(long pid, String file) {
    return read(Path.of("/proc", Long.toString(pid), file));
  }

  static String read(Path file) {
    try {
      return Files.readString(file, ISO_8859_1);
    } catch (IOException e) {
      return "";
    }
  }

  /** The number in the line "NAME: NUMBER" of such a file, or 0. */
  public static long number(long pid, String file, String name) {
    Matcher line = Pattern.compile("(?m)^" + name + ":\\s+(\\d+)").matcher(read(pid, file));
    return line.find() ? Long.parseLong(line.group(1)) : 0;
  }
}
