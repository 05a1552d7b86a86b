package vmft.device.disk;

import java.util.List;

/**
 * One of the disks that a guest sees in a {@link RemoteDisk}.
 *
 * @param name as the operator knows it, such as {@code scsi1}
 * @param ranges of the whole that it consists of, in order. Each enlargement may add one, so that
 *     no data has to move
 */
public record Drive(String name, Bus bus, boolean writable, Labels labels, List<Range> ranges) {
  /** The name of each disk that is only a file of a command. */
  public static final String UNNAMED = "part";

  /** How a guest reaches a disk. */
  public enum Bus {
    /** A virtio block device of its own, which Linux calls {@code /dev/vda}. */
    VIRTIO,
    /** A unit of the machine's virtio-scsi controller, which Linux calls {@code /dev/sda}. */
    SCSI
  }

  /**
   * What a disk says about itself, and so its names in {@code /dev/disk/by-id}. Each may be empty.
   *
   * @param id the designator of a SCSI disk, such as {@code drive-scsi0}
   * @param wwn 16 hexadecimal digits
   */
  public record Labels(String serial, String id, String wwn) {
    public static final Labels NONE = new Labels("", "", "");

    /** The characters that udev leaves in a name. */
    public static final String CHARACTERS = "\\w#+.:=@-";

    public Labels {
      String text = "[" + CHARACTERS + "]{0,36}";
      if (!serial.matches(text) || !id.matches(text) || !wwn.matches("([0-9a-f]{16})?")) {
        throw new IllegalArgumentException(
            "disk: expected a serial of up to 36 letters and digits, and a WWN of 16 hexadecimal digits");
      }
    }
  }

  /** Bytes of the whole. */
  public record Range(long start, long bytes) {}

  public Drive {
    ranges = List.copyOf(ranges);
  }

  public long bytes() {
    long bytes = 0;
    for (Range range : ranges) { // for each request, so without a stream
      bytes += range.bytes;
    }
    return bytes;
  }

  /** Returns where an offset of this disk lies in the whole, up to the end of its range. */
  public Range from(long offset) {
    long rest = offset;
    for (Range range : ranges) {
      if (rest < range.bytes) {
        return new Range(range.start + rest, range.bytes - rest);
      }
      rest -= range.bytes;
    }
    throw new IllegalArgumentException("%s has no offset %d".formatted(name, offset));
  }

  /** Whether {@code length} bytes from a sector on lie on the disk. Safe for any arguments. */
  public boolean contains(long sector, long length) {
    return DiskConfig.contains(bytes(), sector, length);
  }
}
