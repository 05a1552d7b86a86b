package vmft.nbd.server;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import vmft.nbd.BlockDigest;
import vmft.nbd.ExportName;
import vmft.nbd.store.BlockStore;
import vmft.nbd.wire.ChunkPayload.BlockStatus;
import vmft.nbd.wire.ChunkPayload.Extent;

/** The server's metadata contexts ("Metadata querying") and the answers to BLOCK_STATUS. */
final class BlockStatuses {
  /** The contexts that BLOCK_STATUS supports. The id of a context is its position, from 1. */
  private static final List<String> CONTEXTS =
      Stream.concat(Stream.of(Extent.ALLOCATION), BlockDigest.CONTEXTS.stream()).toList();

  /** Bounds the time for one request to some milliseconds. */
  private static final int MAX_DIGESTS = 64;

  private BlockStatuses() {}

  static int id(String context) {
    return CONTEXTS.indexOf(context) + 1;
  }

  /**
   * The contexts that match a list of queries. A query is a name or a namespace such as {@code
   * base:}; no queries match everything. The fence has no content that a client could select, so it
   * shows only by its full name.
   */
  static List<String> list(List<String> queries) {
    Stream<String> found =
        CONTEXTS.stream()
            .filter(context ->
                queries.isEmpty()
                    || queries.stream()
                        .anyMatch(query ->
                            query.endsWith(":")
                                ? context.startsWith(query)
                                : context.equals(query)));
    return Stream.concat(found, queries.stream().filter(ExportName.FENCE_CONTEXT::equals)).toList();
  }

  /** The contexts that a client selects by name. */
  static List<String> select(List<String> names) {
    return CONTEXTS.stream().filter(names::contains).toList();
  }

  /**
   * Describes a range in each selected context. Extents may end before the range does, or with the
   * last block after it.
   *
   * @param single whether to return only the first extent, which then lies within the range
   */
  static List<BlockStatus> of(
      BlockStore store, List<String> contexts, long offset, long length, boolean single)
      throws IOException {
    List<BlockStatus> statuses = new ArrayList<>();
    if (contexts.contains(Extent.ALLOCATION)) {
      List<Extent> extents =
          store.extents(offset, length).stream()
              .map(it -> new Extent(it.length(), it.hole() ? Extent.HOLE | Extent.ZERO : 0))
              .toList();
      statuses.add(status(Extent.ALLOCATION, extents, single));
    }
    List<String> quarters = contexts.stream().filter(BlockDigest.CONTEXTS::contains).toList();
    if (!quarters.isEmpty()) {
      long first = offset - offset % BlockDigest.BLOCK_BYTES;
      List<BlockDigest> digests = digests(store, first, single ? 1 : offset + length - first);
      for (String context : quarters) {
        List<Extent> extents =
            extents(
                digests,
                BlockDigest.CONTEXTS.indexOf(context),
                first,
                offset,
                single ? offset + length : store.bytes());
        statuses.add(status(context, extents, single));
      }
    }
    return statuses;
  }

  private static BlockStatus status(String context, List<Extent> extents, boolean single) {
    return new BlockStatus(id(context), single ? extents.subList(0, 1) : extents);
  }

  /** Computes the digests of all blocks that a range touches, up to a limit. */
  private static List<BlockDigest> digests(BlockStore store, long first, long length)
      throws IOException {
    long blocks = (length + BlockDigest.BLOCK_BYTES - 1) / BlockDigest.BLOCK_BYTES;
    long bytes = Math.min(blocks, MAX_DIGESTS) * BlockDigest.BLOCK_BYTES;
    return store.digests(first, (int) Math.min(bytes, store.bytes() - first));
  }

  /** Builds extents from one quarter of each digest, joining equal neighbors. */
  private static List<Extent> extents(
      List<BlockDigest> digests, int quarter, long first, long offset, long limit) {
    List<Extent> extents = new ArrayList<>();
    long at = offset;
    for (int block = 0; block < digests.size(); block++) {
      long end = Math.min(first + (block + 1L) * BlockDigest.BLOCK_BYTES, limit);
      int status = digests.get(block).quarter(quarter);
      int last = extents.size() - 1;
      if (last >= 0 && extents.get(last).status() == status) {
        extents.set(last, new Extent(extents.get(last).length() + end - at, status));
      } else {
        extents.add(new Extent(end - at, status));
      }
      at = end;
    }
    return extents;
  }
}
