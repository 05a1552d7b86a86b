package vmft.volume;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.ToLongBiFunction;
import java.util.stream.IntStream;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;

/** The summaries of all regions, in memory. Groups of empty regions take no room. */
final class Summaries {
  /** Odd, so that no bit of a summary is lost in the root. */
  private static final long SPREAD = 0x9e3779b97f4a7c15L;

  private final Layout layout;
  private final NavigableMap<Integer, Checksums> groups = new TreeMap<>();

  Summaries(Layout layout) {
    this.layout = layout;
  }

  /** A page that cannot be read counts as zeros, and the {@link #root} then differs. */
  void load(BlockStore table, int groupsInTable) {
    for (int group = 0; group < groupsInTable; group++) {
      Checksums page = read(table, group, Reading.CACHED);
      if (!FileStore.isZero(ByteBuffer.wrap(page.toBytes()))) {
        groups.put(group, page);
      }
    }
  }

  private Checksums read(BlockStore table, int group, Reading reading) {
    Checksums page = new Checksums(layout.perPage());
    try {
      reading.read(table, layout.summariesAt(group), ByteBuffer.wrap(page.toBytes()));
      return page;
    } catch (IOException e) {
      return new Checksums(layout.perPage());
    }
  }

  /**
   * Writes a group again if the disk has other summaries than the memory, and returns whether it
   * had.
   *
   * @param changing regions whose summaries may differ
   */
  boolean repair(int group, BlockStore table, IntPredicate changing) throws IOException {
    Checksums found = read(table, group, Reading.UNCACHED);
    int first = group * layout.perPage();
    boolean damaged =
        IntStream.range(first, Math.min(layout.regions(), first + layout.perPage()))
            .anyMatch(it -> !changing.test(it) && !found.get(it - first).equals(get(it)));
    if (damaged) {
      Checksums right = groups.getOrDefault(group, new Checksums(layout.perPage()));
      table.write(layout.summariesAt(group), ByteBuffer.wrap(right.toBytes()));
    }
    return damaged;
  }

  BlockChecksum get(int region) {
    Checksums group = groups.get(region / layout.perPage());
    return group == null ? BlockChecksum.ZEROS : group.get(layout.indexOf(region));
  }

  void set(int region, BlockChecksum summary) {
    if (!summary.equals(get(region))) {
      groups
          .computeIfAbsent(region / layout.perPage(), it -> new Checksums(layout.perPage()))
          .set(layout.indexOf(region), summary);
    }
  }

  /** Writes the summary of a region, without a flush. */
  void save(int region, BlockStore table) throws IOException {
    Checksums one = new Checksums(1);
    one.set(0, get(region));
    long at = layout.summariesAt(region / layout.perPage());
    table.write(
        at + (long) layout.indexOf(region) * BlockChecksum.BYTES, ByteBuffer.wrap(one.toBytes()));
  }

  /** Depends on each summary and its place, except in these regions. */
  long root(BitSet without) {
    return sum((region, summary) ->
        without.get(region) ? 0 : (summary.high() * SPREAD + summary.low()) * (2L * region + 1));
  }

  long regionsWithData(BitSet without) {
    return sum(
        (region, summary) -> without.get(region) || summary.equals(BlockChecksum.ZEROS) ? 0 : 1);
  }

  private long sum(ToLongBiFunction<Integer, BlockChecksum> term) {
    long sum = 0;
    for (var group : groups.entrySet()) {
      int first = group.getKey() * layout.perPage();
      for (int index = 0; index < Math.min(layout.perPage(), layout.regions() - first); index++) {
        sum += term.applyAsLong(first + index, group.getValue().get(index));
      }
    }
    return sum;
  }
}
