package vmft.service.image;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A checksum of each file and each subtree of a folder. With those of two releases, {@code
 * guest-images/runtime/programs/merge.c} opens only what differs.
 */
public final class FileSums {
  /** Follows the folder's name in that of the table. */
  public static final String SUFFIX = ".vmft-sums";

  private final SortedMap<Long, Long> byPath = new TreeMap<>();

  /**
   * Counts an entry for itself and for the folders around it.
   *
   * @param path inside the folder, with a leading slash
   * @param digest of the entry's path, rights and content
   */
  public void add(String path, byte[] digest) {
    long sum = ByteBuffer.wrap(digest).getLong();
    for (int end = path.length(); end > 0; end = path.lastIndexOf('/', end - 1)) {
      byPath.merge(hash(path.substring(0, end)), sum, Long::sum);
    }
  }

  /** FNV-1a. Two paths with one hash share a sum, which then changes with either. */
  private static long hash(String path) {
    long hash = 0xcbf29ce484222325L;
    for (byte each : path.getBytes(UTF_8)) {
      hash = (hash ^ Byte.toUnsignedInt(each)) * 0x100000001b3L;
    }
    return hash;
  }

  /** Returns pairs of a path's hash and its sum, in the signed order of the hashes. */
  public byte[] table() {
    ByteBuffer table =
        ByteBuffer.allocate(2 * Long.BYTES * byPath.size()).order(ByteOrder.LITTLE_ENDIAN);
    byPath.forEach((path, sum) -> table.putLong(path).putLong(sum));
    return table.array();
  }
}
