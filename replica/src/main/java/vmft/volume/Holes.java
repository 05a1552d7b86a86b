package vmft.volume;

import java.io.IOException;
import java.util.List;
import vmft.nbd.store.BlockStore.Extent;

/** Copies skip holes without reading them, so a hole must be checked like a block. */
final class Holes {
  private Holes() {}

  /** An extent of the image. It stays a hole only as far as the table expects zeros. */
  static List<Extent> confirmed(Layout layout, ChecksumTable table, long offset, Extent found)
      throws IOException {
    if (!found.hole()) {
      return List.of(found);
    }
    long end = offset + found.length();
    long block = offset / layout.blockBytes();
    while (block * layout.blockBytes() < end) {
      int region = layout.regionOf(block);
      if (table.summary(region).matches(BlockChecksum.ZEROS)) {
        block = layout.firstBlock(region + 1);
        continue;
      }
      Checksums page = table.page(region);
      while (layout.regionOf(block) == region
          && block * layout.blockBytes() < end
          && page.get(layout.indexOf(block)).matches(BlockChecksum.ZEROS)) {
        block++;
      }
      break; // one page is enough for one call
    }
    long zeros = Math.min(end, block * layout.blockBytes()) - offset;
    long restOfRegion = layout.regionBytes() - offset % layout.regionBytes();
    return List.of(
        zeros > 0
            ? new Extent(zeros, true)
            : new Extent(Math.min(found.length(), restOfRegion), false));
  }
}
