package vmft.debug;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import vmft.machine.Machine;
import vmft.machine.MachineCheckpoint;
import vmft.playback.OfflineReplay;
import vmft.replay.DivergenceException;

/**
 * A part of a recording that is replayed once, as it was, and keeps checkpoints on the way. No
 * debugger touches this machine, so every checkpoint is exact.
 */
final class Stretch implements AutoCloseable {
  /** Instructions between two checkpoints of a short recording: some 10 ms. */
  private static final long FIRST_INTERVAL = 1 << 22;

  /** The most intervals between two checkpoints on the way to a distant goal. */
  private static final int MAX_STRIDE = 8;

  private static final int MAX_CHECKPOINTS = 400;

  private final OfflineReplay replay;
  private final long end;
  private final long memoryLimit;
  private final NavigableMap<Long, MachineCheckpoint> checkpoints = new TreeMap<>();
  private long interval = FIRST_INTERVAL;
  private long bytes;
  private long known;
  private boolean complete;

  /**
   * @param replay stands where this starts; closed with this
   * @param end count at which the next stretch starts
   * @param memoryLimit for all checkpoints, in bytes
   */
  Stretch(OfflineReplay replay, long end, long memoryLimit) {
    this.replay = replay;
    this.end = end;
    this.memoryLimit = memoryLimit;
    keep(null);
  }

  private Machine machine() {
    return replay.machine();
  }

  private void keep(MachineCheckpoint previous) {
    MachineCheckpoint next = machine().checkpoint(previous);
    known = next.count();
    checkpoints.put(next.count(), next);
    bytes += next.bytesBeyond(previous);
    while (checkpoints.size() > (bytes > memoryLimit ? 2 : MAX_CHECKPOINTS)) {
      thinOut();
    }
  }

  /** Drops every second checkpoint, but not the newest: the next one has only the changes since. */
  private void thinOut() {
    interval *= 2;
    List<MachineCheckpoint> all = new ArrayList<>(checkpoints.values());
    checkpoints.clear();
    bytes = 0;
    MachineCheckpoint previous = null;
    for (int i = 0; i < all.size(); i += i == 0 && all.size() % 2 == 0 ? 1 : 2) {
      MachineCheckpoint kept = i < 2 ? all.get(i) : all.get(i).without(all.get(i - 1));
      checkpoints.put(kept.count(), kept);
      bytes += kept.bytesBeyond(previous);
      previous = kept;
    }
  }

  /**
   * Replays up to the next checkpoint, or as far as the guest has been recorded.
   *
   * @param goal the count at which the debugger wants to look
   * @return false if all of it has been replayed
   */
  boolean advance(long goal) throws IOException {
    if (complete) {
      return false;
    }
    MachineCheckpoint last = checkpoints.lastEntry().getValue();
    long stride = Math.min(Math.max(interval, (goal - last.count()) / 4), MAX_STRIDE * interval);
    long target = Math.min(last.count() + stride, end);
    try {
      complete = !runTo(replay, target);
    } catch (DivergenceException e) {
      complete = true; // the debugger's own machine will say why
    }
    known = machine().count();
    if (!complete && !machine().poweredOff() && known >= target) {
      keep(last);
    }
    complete |= known >= end;
    if (complete) {
      close();
    }
    return true;
  }

  /**
   * Runs to a point that its count names; between a trap and its handler, it does not.
   *
   * @return false if the recording has ended
   */
  static boolean runTo(OfflineReplay replay, long count) throws IOException {
    boolean more = replay.runTo(count);
    while (more && replay.machine().trapsTaken() > 0) {
      more = replay.runTo(replay.machine().count() + 1);
    }
    return more;
  }

  /** Count up to which this has been replayed. */
  long known() {
    return known;
  }

  long start() {
    return checkpoints.firstKey();
  }

  /** Memory of the checkpoints. */
  long bytes() {
    return bytes;
  }

  /** The last checkpoint at this count or before. */
  MachineCheckpoint before(long count) {
    return checkpoints.floorEntry(count).getValue();
  }

  /** The next checkpoint behind this count, or null. */
  MachineCheckpoint after(long count) {
    Map.Entry<Long, MachineCheckpoint> next = checkpoints.higherEntry(count);
    return next == null ? null : next.getValue();
  }

  @Override
  public void close() {
    replay.close();
  }
}
