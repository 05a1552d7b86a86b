package vmft.replica;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import vmft.core.ByteRange;

/**
 * Where a disk has changed. To stay within a limit, it also counts the smallest gaps as changed.
 */
final class ChangedRanges {
  private final int limit;

  /** The end of each range, by its offset. */
  private final TreeMap<Long, Long> ends = new TreeMap<>();

  /** Ranges that are at most so many bytes apart are one. */
  private long gap;

  ChangedRanges(int limit) {
    this.limit = limit;
  }

  void add(ByteRange range) {
    join(range);
    while (ends.size() > limit) {
      List<ByteRange> ranges = toList();
      ends.clear();
      gap = 2 * gap + 1;
      ranges.forEach(this::join);
    }
  }

  private void join(ByteRange range) {
    long offset = range.offset();
    long end = range.end();
    Map.Entry<Long, Long> near = ends.floorEntry(end + gap);
    while (near != null && near.getValue() + gap >= offset) {
      offset = Math.min(offset, near.getKey());
      end = Math.max(end, near.getValue());
      ends.remove(near.getKey());
      near = ends.floorEntry(end + gap);
    }
    ends.put(offset, end);
  }

  /** Returns the ranges in the order of their offsets. */
  List<ByteRange> toList() {
    return ends.entrySet().stream().map(it -> new ByteRange(it.getKey(), it.getValue())).toList();
  }
}
