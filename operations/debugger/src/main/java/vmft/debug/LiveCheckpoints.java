package vmft.debug;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import vmft.machine.MachineCheckpoint;

/**
 * Exact checkpoints of a running machine. The older they are, the further apart. The machine's
 * thread adds them, and gdb's thread reads them.
 */
final class LiveCheckpoints {
  private static final int MAX_CHECKPOINTS = 200;

  private final long memoryLimit;
  private final List<MachineCheckpoint> all = new ArrayList<>();

  /** What all but the first one hold of their own. */
  private long bytes;

  /**
   * @param memoryLimit in bytes, besides the first and the last checkpoint
   */
  LiveCheckpoints(MachineCheckpoint first, long memoryLimit) {
    this.memoryLimit = memoryLimit;
    all.add(first);
  }

  synchronized void add(MachineCheckpoint next) {
    all.add(next);
    bytes += ownBytes(all.size() - 1);
    while (all.size() > (bytes > memoryLimit ? 2 : MAX_CHECKPOINTS)) {
      int dropped =
          IntStream.range(1, all.size() - 1)
              .boxed()
              .min(Comparator.comparingDouble(this::worth))
              .orElseThrow();
      bytes -= ownBytes(dropped) + ownBytes(dropped + 1);
      all.set(dropped, all.get(dropped + 1).without(all.get(dropped)));
      all.remove(dropped + 1);
      bytes += ownBytes(dropped);
    }
  }

  private long ownBytes(int index) {
    return all.get(index).bytesBeyond(all.get(index - 1));
  }

  /** The gap that a checkpoint would leave, for its age. */
  private double worth(int index) {
    double gap = (double) (all.get(index + 1).count() - all.get(index - 1).count());
    return gap / (double) (last().count() - all.get(index).count());
  }

  synchronized MachineCheckpoint first() {
    return all.get(0);
  }

  synchronized MachineCheckpoint last() {
    return all.getLast();
  }

  /** The last one at this count or before, or else the first one. */
  synchronized MachineCheckpoint before(long count) {
    return all.get(Math.max(0, indexAfter(count) - 1));
  }

  /** The next one behind this count, or null. */
  synchronized MachineCheckpoint after(long count) {
    int index = indexAfter(count);
    return index < all.size() ? all.get(index) : null;
  }

  private int indexAfter(long count) {
    int index = all.size();
    while (index > 0 && all.get(index - 1).count() > count) {
      index--;
    }
    return index;
  }

  /** Drops those behind this count. */
  synchronized void cut(long count) {
    while (last().count() > count) {
      bytes -= ownBytes(all.size() - 1);
      all.removeLast();
    }
  }

  /** Drops the first one, if another one lies before this count. */
  synchronized boolean forgetFirst(long needed) {
    if (all.size() < 2 || all.get(1).count() >= needed) {
      return false;
    }
    bytes -= ownBytes(1);
    all.remove(0);
    return true;
  }
}
