package vmft.net;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/** A bounded map that forgets the least recently used entry. Not thread-safe. */
public final class LruTable {
  private LruTable() {}

  public static <K, V> Map<K, V> of(int capacity) {
    return of(capacity, forgotten -> {});
  }

  /**
   * @param forgotten receives each value that makes room; must not use the map
   */
  public static <K, V> Map<K, V> of(int capacity, Consumer<V> forgotten) {
    return new LinkedHashMap<>(16, 0.75f, true) {
      @Override
      protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
        if (size() > capacity) {
          forgotten.accept(eldest.getValue());
        }
        return size() > capacity;
      }
    };
  }
}
