package vmft.device.disk;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.device.Words;

/**
 * A disk outside the machine. What it answers is recorded in the log.
 *
 * @param use how the two replicas share the work
 * @param identity distinguishes the disk from others, for users and the pairing handshake; no
 *     blanks
 * @param drives what the guest sees of it; none for one virtio disk
 */
public record RemoteDisk(Use use, long bytes, boolean writable, String identity, Drives drives)
    implements DiskConfig {
  static final String PREFIX = "remote ";

  private static final Pattern TEXT =
      Pattern.compile("remote (\\S+) bytes:(\\d{1,18}) (rw|ro) identity:(\\S+) ?(.*)");

  public RemoteDisk(Use use, long bytes, boolean writable, String identity) {
    this(use, bytes, writable, identity, Drives.NONE);
  }

  /** Which replica reads and writes. */
  public enum Use {
    /** One shared disk. The live replica reads and writes, and sends what it read in the log. */
    SHARED,
    /** One shared disk. Both replicas read it, and the live replica writes (paper §4.2). */
    SHARED_BACKUP_READS,
    /** Each replica reads and writes its own disk (paper §4.1). */
    SEPARATE
  }

  /**
   * @throws IllegalArgumentException with a message for the user
   */
  public RemoteDisk {
    if (bytes < SECTOR_BYTES || bytes % SECTOR_BYTES != 0) {
      throw new IllegalArgumentException(
          "disk: expected a size that is a multiple of 512 bytes, found " + bytes);
    }
    if (!drives.all().isEmpty() && drives.bytes() != bytes) {
      throw new IllegalArgumentException(
          "disks: expected %d bytes in all, found %d".formatted(drives.bytes(), bytes));
    }
    if (!identity.matches("\\S+")) {
      throw new IllegalArgumentException("disk: expected a name without blanks, found " + identity);
    }
  }

  /** Returns this disk, divided for its guest. */
  public RemoteDisk with(Drives parts) {
    return new RemoteDisk(use, bytes, writable, identity, parts);
  }

  /** The disks as the guest sees them. */
  public List<Drive> forGuest() {
    Drives seen =
        drives.all().isEmpty()
            ? drives.plus(Drive.UNNAMED, Drive.Bus.VIRTIO, writable, Drive.Labels.NONE, bytes)
            : drives;
    return seen.all();
  }

  /** What a virtio disk of {@link #forGuest} gives as its serial. */
  public String serialOf(Drive drive) {
    return drive.name().equals(Drive.UNNAMED)
        ? "vmft-" + (drives.all().isEmpty() ? "" : drives.all().indexOf(drive) + "-") + identity
        : drive.labels().serial();
  }

  @Override
  public String canonicalText() {
    return String.format(
            "%s%s bytes:%d %s identity:%s",
            PREFIX, Words.of(use), bytes, writable ? "rw" : "ro", identity)
        + (drives.all().isEmpty() ? "" : " " + drives.text());
  }

  /**
   * @throws IllegalArgumentException if {@link #canonicalText} did not produce the text
   */
  static RemoteDisk parse(String canonicalText) {
    Matcher match = TEXT.matcher(canonicalText);
    if (!match.matches()) {
      throw new IllegalArgumentException(
          "disk: expected use, bytes, rw or ro, and identity, found '" + canonicalText + "'");
    }
    return new RemoteDisk(
        Words.parse("disk", Use.class, match.group(1)),
        Long.parseLong(match.group(2)),
        match.group(3).equals("rw"),
        match.group(4),
        Drives.parse(match.group(5)));
  }
}
