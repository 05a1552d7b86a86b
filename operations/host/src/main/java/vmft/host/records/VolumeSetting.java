package vmft.host.records;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.core.VmftException;

/**
 * A disk that is a file on the host of each replica.
 *
 * @param path where the guest mounts it; {@value #ROOT} for a disk that the guest boots from
 */
public record VolumeSetting(String path, long bytes) {
  public static final String ROOT = "/";

  /**
   * The path of a volume that only gives a size. In a machine with services, it appears in no
   * container.
   */
  public static final String ONLY_SIZE = "/volume";

  private static final Pattern FORM =
      Pattern.compile("(/[\\w./-]{0,200}):([1-9]\\d{0,17})([KMGT]?)", Pattern.CASE_INSENSITIVE);
  private static final String UNITS = "KMGT";
  private static final long MIN_BYTES = 8L << 20; // the smallest ext4 with a journal
  private static final long MAX_BYTES = 16L << 40;
  private static final int SECTOR_BYTES = 512;

  /**
   * @throws IllegalArgumentException with one line for the operator
   */
  public static VolumeSetting parse(String text) {
    Matcher parts = FORM.matcher(text);
    if (parts.matches()) {
      String unit = parts.group(3).toUpperCase(Locale.ROOT);
      int shift = unit.isEmpty() ? 0 : 10 * (UNITS.indexOf(unit) + 1);
      long number = Long.parseLong(parts.group(2));
      long bytes = number << shift;
      if (number <= MAX_BYTES >> shift && bytes >= MIN_BYTES && bytes % SECTOR_BYTES == 0) {
        return new VolumeSetting(parts.group(1), bytes);
      }
    }
    throw new IllegalArgumentException(
        "expected PATH:SIZE with a size from 8M to 16T, such as /data:2G, found '" + text + "'");
  }

  /**
   * Refuses a setting that would hide the data that a single service keeps under this path.
   *
   * @throws VmftException with what to type instead
   */
  public void requireSameFolder(VolumeSetting next, String machine) {
    if (!path.equals(ONLY_SIZE)
        && !path.replaceFirst("/$", "").equals(next.path.replaceFirst("/$", ""))) {
      throw VmftException.badInput(
          "%s keeps its data in %s, and would no longer find it; write --volume %s",
          machine, path, new VolumeSetting(path, next.bytes));
    }
  }

  public boolean isRoot() {
    return path.equals(ROOT);
  }

  @Override
  public String toString() {
    int unit = Math.min(Long.numberOfTrailingZeros(bytes) / 10, UNITS.length());
    return path + ":" + (bytes >> (10 * unit)) + (unit == 0 ? "" : UNITS.charAt(unit - 1));
  }
}
