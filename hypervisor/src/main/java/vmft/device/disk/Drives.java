package vmft.device.disk;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.device.disk.Drive.Bus;
import vmft.device.disk.Drive.Labels;
import vmft.device.disk.Drive.Range;

/**
 * How a {@link RemoteDisk} is divided into the disks of its guest. Replicas, stores and copies know
 * only the whole, so they have all disks at one moment. Methods throw {@link
 * IllegalArgumentException} with a message for the user.
 *
 * @param all in the order in which the guest finds those of a bus
 */
public record Drives(List<Drive> all) {
  public static final Drives NONE = new Drives(List.of());
  public static final int MAX = 32;

  private static final int MAX_RANGES = 256;
  private static final long MAX_BYTES = 1L << 56;

  private static final Pattern WORD =
      Pattern.compile(
          "([a-z][a-z0-9]{0,15}):(\\d{1,18})(r[wo])(,scsi)?(?:,serial=([^,]+))?(?:,id=([^,]+))?(?:,wwn=([^,]+))?");

  public Drives {
    all = List.copyOf(all);
    if (all.size() > MAX || all.stream().mapToInt(it -> it.ranges().size()).sum() > MAX_RANGES) {
      throw new IllegalArgumentException(
          "disks: expected at most %d, in at most %d ranges".formatted(MAX, MAX_RANGES));
    }
  }

  public long bytes() {
    return all.stream().mapToLong(Drive::bytes).sum();
  }

  /** Whether an image of this size has all these disks, perhaps before an enlargement. */
  public boolean canBe(long imageBytes) {
    return all.isEmpty() || imageBytes > all.getLast().ranges().getFirst().start();
  }

  public List<Drive> on(Bus bus) {
    return all.stream().filter(it -> it.bus() == bus).toList();
  }

  public Optional<Drive> named(String name) {
    return all.stream().filter(it -> it.name().equals(name)).findFirst();
  }

  /** Returns Linux's name for one of these disks, such as {@code sdb}. */
  public String deviceOf(Drive drive) {
    int number = on(drive.bus()).indexOf(drive);
    int letters = 'z' - 'a' + 1;
    return (drive.bus() == Bus.SCSI ? "sd" : "vd")
        + (number < letters ? "" : "a")
        + (char) ('a' + number % letters);
  }

  public Drives readOnly() {
    return new Drives(
        all.stream()
            .map(it -> new Drive(it.name(), it.bus(), false, it.labels(), it.ranges()))
            .toList());
  }

  /** Returns these disks with one more, behind them. */
  public Drives plus(String name, Bus bus, boolean writable, Labels labels, long bytes) {
    List<Drive> more = new ArrayList<>(all);
    more.add(new Drive(name, bus, writable, labels, List.of(next(name, bytes))));
    return new Drives(more);
  }

  private Range next(String name, long bytes) {
    if (bytes <= 0 || bytes > MAX_BYTES || bytes % DiskConfig.SECTOR_BYTES != 0) {
      throw new IllegalArgumentException(
          "disk %s: expected a size that is a multiple of 512 bytes, found %d"
              .formatted(name, bytes));
    }
    return new Range(bytes(), bytes);
  }

  /** Returns these disks, of which one has grown to this size. All data stays in its place. */
  public Drives enlarged(String name, long bytes) {
    Drive old =
        named(name)
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "expected one of the disks %s, found '%s'"
                        .formatted(
                            String.join(", ", all.stream().map(Drive::name).toList()), name)));
    if (bytes == old.bytes()) {
      return this;
    } else if (bytes < old.bytes()) {
      throw new IllegalArgumentException(
          "the disk %s has %d MiB, and can only grow".formatted(name, old.bytes() >> 20));
    }
    List<Range> ranges = new ArrayList<>(old.ranges());
    Range more = next(name, bytes - old.bytes());
    Range last = ranges.getLast();
    if (last.start() + last.bytes() == more.start()) {
      ranges.set(ranges.size() - 1, new Range(last.start(), last.bytes() + more.bytes()));
    } else {
      ranges.add(more);
    }
    Drive grown = new Drive(name, old.bus(), old.writable(), old.labels(), ranges);
    return new Drives(all.stream().map(it -> it.equals(old) ? grown : it).toList());
  }

  /** Returns a word for each range, in the order of the whole. */
  public String text() {
    SortedMap<Long, String> words = new TreeMap<>();
    for (Drive drive : all) {
      String details =
          (drive.bus() == Bus.SCSI ? ",scsi" : "")
              + detail("serial", drive.labels().serial())
              + detail("id", drive.labels().id())
              + detail("wwn", drive.labels().wwn());
      for (Range range : drive.ranges()) {
        words.put(
            range.start(),
            drive.name() + ":" + range.bytes() + (drive.writable() ? "rw" : "ro") + details);
        details = "";
      }
    }
    return String.join(" ", words.values());
  }

  private static String detail(String key, String value) {
    return value.isEmpty() ? "" : "," + key + "=" + value;
  }

  /** Parses what {@link #text} has returned. */
  public static Drives parse(String text) {
    Drives drives = NONE;
    for (String word : text.isEmpty() ? new String[0] : text.split(" ", -1)) {
      Matcher part = WORD.matcher(word);
      if (!part.matches()) {
        throw new IllegalArgumentException("disks: expected NAME:BYTESrw, found '" + word + "'");
      }
      String name = part.group(1);
      long bytes = Long.parseLong(part.group(2));
      Optional<Drive> begun = drives.named(name).filter(_ -> !name.equals(Drive.UNNAMED));
      drives =
          begun.isPresent()
              ? drives.enlarged(name, begun.get().bytes() + bytes)
              : drives.plus(
                  name,
                  part.group(4) == null ? Bus.VIRTIO : Bus.SCSI,
                  part.group(3).equals("rw"),
                  new Labels(
                      orEmpty(part.group(5)), orEmpty(part.group(6)), orEmpty(part.group(7))),
                  bytes);
    }
    return drives;
  }

  private static String orEmpty(String group) {
    return group == null ? "" : group;
  }
}
