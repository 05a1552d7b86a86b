package vmft.cli.disk;

import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.device.disk.Drive;
import vmft.device.disk.Drives;

/** The names by which a system will find its block devices in vmft, as udev makes them. */
final class GuestDevices {
  /** What a name leads to. */
  enum Answer {
    FOUND,
    MISSING,
    /** It may be in a device that the loader cannot open. */
    UNKNOWN
  }

  private static final String BY = "/dev/disk/by-";
  private static final Pattern TAG =
      Pattern.compile("(UUID|LABEL|PARTUUID|PARTLABEL|ID)=\"?(.*?)\"?");
  private static final Pattern ESCAPE = Pattern.compile("\\\\(x\\p{XDigit}{2}|[0-3][0-7]{2})");

  /** The names of hardware and partitions. The system may put other devices together itself. */
  private static final Pattern HARDWARE =
      Pattern.compile(
          "/dev/([shv]d[a-z]|xvd|nvme|mmcblk|sr\\d|cdrom|dvd|fd\\d|disk/by-(part|id/(?!dm-|md-|lvm-)|path/(?!ip-)))[^/]*(/[^/]*)?");

  private final Set<String> names = new HashSet<>();

  /** How the names of the logical volumes of each group begin. */
  private final Set<String> groups = new HashSet<>();

  /** Whether a device has content that the loader cannot look into. */
  private boolean hidesSome;

  GuestDevices(LoaderReport report, Drives drives) {
    for (List<String> device : report.fields("device", 1)) {
      names.add(device.getFirst());
      for (String field : device) {
        String value = unescaped(field.replaceFirst("^\\w+=", ""));
        switch (field.replaceFirst("=.*", "")) {
          case "UUID" -> names.add(BY + "uuid/" + value);
          case "LABEL_ENC" -> names.add(BY + "label/" + value);
          case "PART_ENTRY_UUID" -> names.add(BY + "partuuid/" + value);
          case "PART_ENTRY_NAME" -> names.add(BY + "partlabel/" + value);
          case "TYPE" ->
              hidesSome |=
                  value.matches(
                      "crypto_LUKS|linux_raid_member|bcache|zfs_member|drbd|stratis|vdo|DM_integrity");
          default -> {}
        }
      }
      drives.all().forEach(it -> addIds(device.getFirst(), "/dev/" + drives.deviceOf(it), it));
    }
    for (List<String> volume : report.fields("logical", 3)) {
      groups.add(volume.get(0).replaceFirst("[^/]*$", ""));
      groups.add(volume.get(1).replaceFirst("(?<=[^-]-)(?!-).*", ""));
      groups.remove("");
      if (!volume.get(2).matches(".{8}p.*")) { // all its disks are there
        names.addAll(volume.subList(0, 2));
        hidesSome |= !volume.get(2).matches(".{4}a.*"); // such as a thin one
      }
    }
  }

  private void addIds(String device, String disk, Drive drive) {
    if (!device.matches(Pattern.quote(disk) + "\\d*")) {
      return;
    }
    String part = device.equals(disk) ? "" : "-part" + device.substring(disk.length());
    Drive.Labels labels = drive.labels();
    List<String> ids =
        drive.bus() == Drive.Bus.VIRTIO
            ? List.of("virtio-" + labels.serial())
            : List.of(
                "scsi-0QEMU_QEMU_HARDDISK_" + labels.id(),
                "scsi-SQEMU_QEMU_HARDDISK_" + labels.serial(),
                "scsi-3" + labels.wwn(),
                "wwn-0x" + labels.wwn());
    ids.forEach(it -> names.add(BY + "id/" + it + part));
  }

  /**
   * Looks for a device as {@code fstab} names it. What is no block device, such as {@code tmpfs} or
   * a server's folder, counts as found.
   */
  Answer find(String source) {
    Matcher tag = TAG.matcher(source);
    String name =
        unescaped(
            tag.matches()
                ? BY + tag.group(1).toLowerCase(Locale.ROOT) + "/" + tag.group(2)
                : source);
    if (!name.startsWith("/dev/") || names.stream().anyMatch(name::equalsIgnoreCase)) {
      return Answer.FOUND;
    }
    boolean isCertain =
        (HARDWARE.matcher(name).matches() && !name.contains("PARTNROFF"))
            || groups.stream().anyMatch(name::startsWith)
            || (!hidesSome && name.matches(BY + "(uuid|label)/.*"));
    return isCertain ? Answer.MISSING : Answer.UNKNOWN;
  }

  /** udev writes a blank as {@code \x20}, and fstab as {@code \040}. */
  private static String unescaped(String text) {
    return ESCAPE
        .matcher(text)
        .replaceAll(it -> {
          String code = it.group(1);
          int value =
              code.startsWith("x")
                  ? HexFormat.fromHexDigits(code, 1, 3)
                  : Integer.parseInt(code, 8);
          return Matcher.quoteReplacement(Character.toString(value));
        });
  }
}
