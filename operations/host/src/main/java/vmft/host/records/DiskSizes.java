package vmft.host.records;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.core.VmftException;
import vmft.device.disk.Drive;
import vmft.device.disk.Drives;

/**
 * Enlarges the disks of a machine that has come with a description. {@link Setting#DISK_SIZES} has
 * words such as {@code scsi1=50G}, and {@link Setting#VOLUME} may give the size of an only disk.
 */
public final class DiskSizes {
  private static final Pattern SIZE = Pattern.compile("(\\w+)=(\\d{1,6})([KMGTkmgt])");

  private DiskSizes() {}

  /**
   * Returns the machine with these sizes, and with a volume for all its disks.
   *
   * @throws VmftException if a disk is unknown or would shrink
   */
  public static Blueprint apply(Map<Setting, String> given, Blueprint machine) {
    Drives drives = machine.drives();
    String sizes = given.getOrDefault(Setting.DISK_SIZES, "");
    if (drives.all().isEmpty()) {
      if (!sizes.isEmpty()) {
        throw VmftException.badInput(
            "--disk-size needs a machine with named disks; for its only one, use --volume");
      }
      return machine;
    }
    try {
      if (given.containsKey(Setting.VOLUME)) {
        VolumeSetting volume = VolumeSetting.parse(given.get(Setting.VOLUME));
        List<Drive> own = drives.all().stream().filter(Drive::writable).toList();
        if (own.size() != 1 || !volume.isRoot()) {
          throw VmftException.badInput(
              "--volume: name the disk to enlarge, as in --disk-size %s=50G",
              drives.all().getFirst().name());
        }
        drives = drives.enlarged(own.getFirst().name(), volume.bytes());
      }
      for (String word : sizes.isEmpty() ? new String[0] : sizes.split(" ", -1)) {
        Matcher parts = SIZE.matcher(word);
        if (!parts.matches()) {
          throw new IllegalArgumentException("expected DISK=SIZE, as in scsi1=50G, found " + word);
        }
        int shift = 10 * (1 + "KMGT".indexOf(parts.group(3).toUpperCase(Locale.ROOT)));
        drives = drives.enlarged(parts.group(1), Long.parseLong(parts.group(2)) << shift);
      }
      // Parsing checks the limit of a volume.
      VolumeSetting whole = VolumeSetting.parse(VolumeSetting.ROOT + ":" + drives.bytes());
      return machine
          .with(Setting.DISK_SIZES, null)
          .with(Setting.DRIVES, drives.text())
          .with(Setting.VOLUME, whole.toString());
    } catch (IllegalArgumentException e) {
      throw VmftException.badInput("cannot enlarge a disk: %s", e.getMessage());
    }
  }

  /** Whether a machine with named disks has the size that one of these two settings asks for. */
  public static boolean areMet(Setting setting, String value, Blueprint machine) {
    return (setting == Setting.DISK_SIZES
            || (setting == Setting.VOLUME && machine.get(Setting.DRIVES).isPresent()))
        && apply(Map.of(setting, value), machine).equals(machine);
  }
}
