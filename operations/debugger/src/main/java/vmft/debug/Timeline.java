package vmft.debug;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import vmft.machine.MachineCheckpoint;
import vmft.playback.OfflineReplay;
import vmft.playback.Recording;
import vmft.playback.Starts;
import vmft.replay.DivergenceException;

/**
 * Exact checkpoints of a recording. It is replayed stretch by stretch, where a debugger looks at
 * it.
 */
final class Timeline implements History {
  /** A start has no checkpoint of its own. The first one comes at the next possible stop. */
  private static final long START_LENGTH = 4096;

  private final Starts starts;
  private final Recording log;
  private final List<Long> counts;
  private final long memoryLimit;
  private final NavigableMap<Integer, Stretch> stretches = new TreeMap<>();
  private final long start;

  /**
   * @param memoryLimit for all checkpoints, in bytes
   */
  Timeline(Starts starts, Recording log, long memoryLimit) throws IOException {
    this.log = log;
    this.starts = starts;
    this.counts = new ArrayList<>(starts.counts());
    this.memoryLimit = memoryLimit;
    start = open(0).start();
  }

  /** Returns null if the recording ends at this start, which is then none. */
  private Stretch open(int number) throws IOException {
    OfflineReplay replay = starts.replay(number);
    if (number > 0 && !leaveStart(replay, counts.get(number))) {
      replay.close();
      counts.subList(number, counts.size()).clear();
      return null;
    }
    long end = number + 1 < counts.size() ? counts.get(number + 1) + 1 : Long.MAX_VALUE;
    Stretch opened = new Stretch(replay, end, memoryLimit / 2);
    stretches.put(number, opened);
    return opened;
  }

  private static boolean leaveStart(OfflineReplay replay, long count) throws IOException {
    try {
      return Stretch.runTo(replay, count + 1) && !replay.machine().poweredOff();
    } catch (DivergenceException e) {
      return false; // the debugger's own machine will say why
    }
  }

  private Stretch at(long count) throws IOException {
    int number = counts.size() - 1;
    while (number > 0 && !contains(number, count)) {
      number--;
    }
    Stretch found = opened(number);
    forgetOthers(number);
    return found;
  }

  private boolean contains(int number, long count) throws IOException {
    Stretch stretch = startOf(number) > count ? null : opened(number);
    return stretch != null && stretch.start() <= count;
  }

  private Stretch opened(int number) throws IOException {
    Stretch known = stretches.get(number);
    return known == null ? open(number) : known;
  }

  private long startOf(int number) {
    Stretch known = stretches.get(number);
    return known == null ? counts.get(number) + START_LENGTH : known.start();
  }

  private void forgetOthers(int present) {
    while (stretches.size() > 1
        && stretches.values().stream().mapToLong(Stretch::bytes).sum() > memoryLimit) {
      int first = stretches.firstKey();
      int last = stretches.lastKey();
      stretches.remove(present - first > last - present ? first : last).close();
    }
  }

  @Override
  public Recording log() {
    return log;
  }

  @Override
  public boolean advance(long count) throws IOException {
    return at(count).advance(count);
  }

  @Override
  public boolean knows(long count) throws IOException {
    return at(count).known() >= count;
  }

  @Override
  public long start() {
    return start;
  }

  @Override
  public MachineCheckpoint before(long count) throws IOException {
    return at(count).before(count);
  }

  @Override
  public MachineCheckpoint after(long count) throws IOException {
    return at(count).after(count);
  }

  @Override
  public void close() {
    stretches.values().forEach(Stretch::close);
  }
}
