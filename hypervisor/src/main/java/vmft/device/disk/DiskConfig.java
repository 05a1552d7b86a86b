package vmft.device.disk;

/** Which disk a machine has. Both replicas must agree on it. */
public sealed interface DiskConfig permits ImageDisk, RemoteDisk {
  int SECTOR_BYTES = 512;

  /** Size in bytes, a positive multiple of {@link #SECTOR_BYTES}. */
  long bytes();

  boolean writable();

  /** One line that {@link #parse} accepts. */
  String canonicalText();

  default long sectors() {
    return bytes() / SECTOR_BYTES;
  }

  /** Whether {@code length} bytes from a sector on lie on the disk. Safe for any arguments. */
  default boolean contains(long sector, long length) {
    return contains(bytes(), sector, length);
  }

  /** The same, for any disk of this size. */
  static boolean contains(long bytes, long sector, long length) {
    long sectors = bytes / SECTOR_BYTES;
    return sector >= 0
        && sector <= sectors
        && length >= 0
        && length <= (sectors - sector) * SECTOR_BYTES;
  }

  /**
   * @throws IllegalArgumentException if the text describes no disk
   */
  static DiskConfig parse(String canonicalText) {
    return canonicalText.startsWith(RemoteDisk.PREFIX)
        ? RemoteDisk.parse(canonicalText)
        : ImageDisk.parse(canonicalText);
  }
}
