package vmft.device.disk;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import vmft.device.Words;

/**
 * A disk outside the machine. What it answers is recorded in the log.
 *
 * @param use how the two replicas share the work
 * @param identity distinguishes the disk from others, for users and the pairing handshake; no
 *     blanks
 * @param parts that the guest sees as disks of their own, one after the other; empty for one disk
 */
public record RemoteDisk(Use use, long bytes, boolean writable, String identity, List<Part> parts)
    implements DiskConfig {
  static final String PREFIX = "remote ";

  private static final Pattern TEXT =
      Pattern.compile(
          "remote (\\S+) bytes:(\\d{1,18}) (rw|ro) identity:(\\S+)((?: part:\\d{1,18}r[wo]){0,8})");
  private static final Pattern PART = Pattern.compile(" part:(\\d+)(r[wo])");

  /** One of several disks of a guest. */
  public record Part(long bytes, boolean writable) {}

  public RemoteDisk(Use use, long bytes, boolean writable, String identity) {
    this(use, bytes, writable, identity, List.of());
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
    parts = List.copyOf(parts);
    if (!parts.isEmpty()
        && (parts.stream().mapToLong(Part::bytes).sum() != bytes
            || parts.stream()
                .anyMatch(it -> it.bytes < SECTOR_BYTES || it.bytes % SECTOR_BYTES != 0))) {
      throw new IllegalArgumentException(
          "disks: expected sizes that are multiples of 512 bytes, found "
              + parts.stream().map(Part::bytes).toList());
    }
    if (!identity.matches("\\S+")) {
      throw new IllegalArgumentException("disk: expected a name without blanks, found " + identity);
    }
  }

  /** The disks as the guest sees them. */
  public List<RemoteDisk> forGuest() {
    return parts.isEmpty()
        ? List.of(this)
        : IntStream.range(0, parts.size())
            .mapToObj(i ->
                new RemoteDisk(use, parts.get(i).bytes, parts.get(i).writable, i + "-" + identity))
            .toList();
  }

  @Override
  public String canonicalText() {
    return String.format(
            "%s%s bytes:%d %s identity:%s",
            PREFIX, Words.of(use), bytes, writable ? "rw" : "ro", identity)
        + parts.stream()
            .map(it -> " part:" + it.bytes + (it.writable ? "rw" : "ro"))
            .collect(Collectors.joining());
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
        PART.matcher(match.group(5))
            .results()
            .map(it -> new Part(Long.parseLong(it.group(1)), it.group(2).equals("rw")))
            .toList());
  }
}
