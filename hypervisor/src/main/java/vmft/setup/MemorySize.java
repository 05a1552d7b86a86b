package vmft.setup;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Sizes of memory in QEMU's syntax: {@code 256}, {@code 256M} or {@code 1G}. */
public final class MemorySize {
  private static final Pattern SIZE = Pattern.compile("(\\d{1,6})([MmGg]?)");
  private static final int MIB_IN_GIB = 1024;

  private MemorySize() {}

  /**
   * @throws IllegalArgumentException with one line if the text is no size
   */
  public static int parseMiB(String text) {
    Matcher matcher = SIZE.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException(
          "expected a size such as 256, 256M or 1G, found '" + text + "'");
    }
    int number = Integer.parseInt(matcher.group(1));
    return matcher.group(2).equalsIgnoreCase("g") ? number * MIB_IN_GIB : number;
  }
}
