package vmft.store;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What the names of a store's files say.
 *
 * @param checkpoints oldest first
 * @param replaced changes whose checkpoint exists in full, too
 * @param logs oldest first
 */
public record Catalog(
    List<CheckpointName> checkpoints,
    List<CheckpointName> replaced,
    List<LogName> logs,
    List<SyncMark> marks) {
  private static final String NUMBERS = "(\\d{10})-(\\d{1,18})-";
  private static final Pattern CHECKPOINT =
      Pattern.compile(NUMBERS + "(\\d{1,18})\\.(full|changes)");
  private static final Pattern MARK = Pattern.compile(NUMBERS + "synced");
  private static final Pattern LOG = Pattern.compile(NUMBERS + "([0-9a-f]{8})\\.log");

  /**
   * @param number consecutive from 1
   * @param position of the first log entry after the checkpoint
   * @param millis wall clock since 1970 UTC
   * @param full false if it has only what has changed since the checkpoint before
   */
  public record CheckpointName(long number, long position, long millis, boolean full) {
    CheckpointName as(boolean inFull) {
      return new CheckpointName(number, position, millis, inFull);
    }

    @Override
    public String toString() {
      return prefix(number, position) + millis + (full ? ".full" : ".changes");
    }
  }

  /**
   * @param number consecutive from 1
   * @param position of its first entry
   * @param salt a secret part of its checksums, so that no guest can forge a record in its data
   */
  public record LogName(long number, long position, int salt) {
    @Override
    public String toString() {
      return prefix(number, position) + HexFormat.of().toHexDigits(salt) + ".log";
    }
  }

  /**
   * An empty file that says how much of a log file has been durable. Nothing in that file could
   * tell the loss of its end from a write that a power cut has prevented.
   *
   * @param file number of the log file
   */
  public record SyncMark(long file, long bytes) {
    @Override
    public String toString() {
      return prefix(file, bytes) + "synced";
    }
  }

  /** Returns the start of a file's name. The number has leading zeros, so that names sort by it. */
  private static String prefix(long number, long position) {
    return Long.toString(10_000_000_000L + number).substring(1) + "-" + position + "-";
  }

  public static Catalog of(StoreFiles files) {
    List<CheckpointName> checkpoints = new ArrayList<>();
    List<LogName> logs = new ArrayList<>();
    List<SyncMark> marks = new ArrayList<>();
    for (String name : new TreeSet<>(files.names())) {
      Matcher checkpoint = CHECKPOINT.matcher(name);
      Matcher log = LOG.matcher(name);
      Matcher mark = MARK.matcher(name);
      if (checkpoint.matches()) {
        checkpoints.add(
            new CheckpointName(
                number(checkpoint, 1),
                number(checkpoint, 2),
                number(checkpoint, 3),
                checkpoint.group(4).equals("full")));
      } else if (log.matches()) {
        int salt = Integer.parseUnsignedInt(log.group(3), 16);
        logs.add(new LogName(number(log, 1), number(log, 2), salt));
      } else if (mark.matches()) {
        marks.add(new SyncMark(number(mark, 1), number(mark, 2)));
      }
    }
    Set<CheckpointName> all = Set.copyOf(checkpoints);
    Predicate<CheckpointName> isReplaced = it -> !it.full() && all.contains(it.as(true));
    return new Catalog(
        checkpoints.stream().filter(isReplaced.negate()).toList(),
        checkpoints.stream().filter(isReplaced).toList(),
        List.copyOf(logs),
        List.copyOf(marks));
  }

  private static long number(Matcher name, int group) {
    return Long.parseLong(name.group(group));
  }

  /**
   * @throws StoreException if there is none
   */
  public CheckpointName newest() {
    if (checkpoints.isEmpty()) {
      throw new StoreException("it has no checkpoint");
    }
    return checkpoints.getLast();
  }

  /** What has to be restored to get to a checkpoint, oldest first; empty if a file is missing. */
  public List<CheckpointName> chainOf(CheckpointName last) {
    int end = checkpoints.indexOf(last) + 1;
    int first = end - 1;
    while (!checkpoints.get(first).full()) {
      if (first == 0
          || checkpoints.get(first - 1).number() + 1 != checkpoints.get(first).number()) {
        return List.of();
      }
      first--;
    }
    return checkpoints.subList(first, end);
  }

  /** The files with all that was logged from a position on; empty if the first one is missing. */
  public List<LogName> logsFrom(long position) {
    int first = 0;
    while (first + 1 < logs.size() && logs.get(first + 1).position() < position) {
      first++;
    }
    return logs.isEmpty() || logs.get(first).position() > position
        ? List.of()
        : logs.subList(first, logs.size());
  }

  /** The files that a replay from this checkpoint to the present needs, or that come later. */
  List<String> neededFrom(CheckpointName start) {
    long first = chainOf(start).get(0).number();
    return Stream.concat(
            checkpoints.stream().filter(it -> it.number() >= first),
            logsFrom(start.position()).stream())
        .map(Object::toString)
        .toList();
  }

  /** The checkpoints from which a replay can start, oldest first. */
  public List<CheckpointName> starts() {
    List<CheckpointName> restorable = new ArrayList<>();
    long previous = -1;
    for (CheckpointName next : checkpoints) {
      boolean hasChain = next.full() || next.number() == previous + 1;
      previous = hasChain ? next.number() : -1;
      if (hasChain) {
        restorable.add(next);
      }
    }
    return restorable.stream().filter(it -> !logsFrom(it.position()).isEmpty()).toList();
  }
}
