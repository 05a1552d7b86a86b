package vmft.store;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import vmft.store.Catalog.CheckpointName;

/**
 * Bounds the space of a store, and the time to restore it.
 *
 * @param keep how far back the machine can be replayed
 * @param maxBytes the store keeps less of the past instead of growing beyond this
 * @param spareBytes and instead of leaving the disk with less than this
 * @param fileBytes a larger log file is continued in a new one, as is one that is a minute old
 * @param minChangesBytes checkpoints with changes are followed by a full one once they are larger
 *     than this, and than half of the last full one; see {@link CheckpointSize}
 * @param maxChanges or once there are so many
 */
public record StoreLimits(
    Duration keep,
    long maxBytes,
    long spareBytes,
    long fileBytes,
    long minChangesBytes,
    int maxChanges) {

  public static StoreLimits of(Duration keep, long memoryBytes) {
    return new StoreLimits(
        keep, 4 * memoryBytes + (1L << 30), memoryBytes + (256L << 20), 32 << 20, 32 << 20, 500);
  }

  /**
   * The files that can go. What a recovery needs always stays.
   *
   * @param millis wall clock now, since 1970 UTC
   */
  List<String> outdated(
      Catalog catalog, ToLongFunction<String> sizes, long freeBytes, long millis) {
    Map<String, Long> all = new TreeMap<>();
    Stream.concat(catalog.checkpoints().stream(), catalog.logs().stream())
        .map(Object::toString)
        .forEach(name -> all.put(name, sizes.applyAsLong(name)));
    long room = Math.min(maxBytes, sum(all.keySet(), all) + freeBytes - spareBytes);
    List<CheckpointName> starts = catalog.starts();
    if (!starts.contains(catalog.newest())) {
      throw new StoreException("files of it have been deleted");
    }
    int first = 0;
    while (first + 1 < starts.size()
        && (starts.get(first + 1).millis() <= millis - keep.toMillis()
            || keep.isZero()
            || sum(catalog.neededFrom(starts.get(first)), all) > room)) {
      first++;
    }
    catalog.neededFrom(starts.get(first)).forEach(all::remove);
    return List.copyOf(all.keySet());
  }

  private static long sum(Collection<String> names, Map<String, Long> sizes) {
    return names.stream().mapToLong(sizes::get).sum();
  }
}
