package vmft.volume;

import java.util.BitSet;
import vmft.core.ByteRange;

/**
 * How a volume is divided, and where its table keeps each checksum.
 *
 * <ul>
 *   <li>A <i>block</i> has one checksum. A short last block counts as if zeros followed it.
 *   <li>A <i>region</i> has as many blocks as a <i>page</i> of the table has checksums. The
 *       checksum of that page is the region's <i>summary</i>.
 *   <li>A <i>group</i> has as many regions as a page has summaries.
 *   <li>A <i>zone</i> has as few regions as let the header have a bit for each zone.
 * </ul>
 *
 * <p>The table has two headers. Then, for each group, it has the page of its summaries and the
 * pages of its regions. So a volume can grow without moving any page.
 *
 * @param bytes of the volume
 * @param blockBytes also those of a page; only the simulator has smaller ones
 */
public record Layout(long bytes, int blockBytes, int maxZones) {
  public static final int BLOCK_BYTES = 4096;

  public static final int REGION_BYTES = BLOCK_BYTES / BlockChecksum.BYTES * BLOCK_BYTES;

  /** The headers lie in different sectors of any disk. */
  static final int HEADER_DISTANCE = 4096;

  public static final int HEADERS_END = 2 * HEADER_DISTANCE;

  public static Layout of(long bytes) {
    return new Layout(bytes, BLOCK_BYTES, TableHeader.MAX_ZONES);
  }

  Layout resized(long otherBytes) {
    return new Layout(otherBytes, blockBytes, maxZones);
  }

  int perPage() {
    return blockBytes / BlockChecksum.BYTES;
  }

  public int regionBytes() {
    return perPage() * blockBytes;
  }

  long blocks() {
    return (bytes + blockBytes - 1) / blockBytes;
  }

  public int regions() {
    return (int) ((bytes + regionBytes() - 1) / regionBytes());
  }

  int groups() {
    return (regions() + perPage() - 1) / perPage();
  }

  int regionOf(long block) {
    return (int) (block / perPage());
  }

  /** The place of a block's checksum in its page, or of a region's summary in its. */
  int indexOf(long blockOrRegion) {
    return (int) (blockOrRegion % perPage());
  }

  long firstBlock(int region) {
    return (long) region * perPage();
  }

  int blocksIn(int region) {
    return (int) Math.min(perPage(), blocks() - firstBlock(region));
  }

  public ByteRange rangeOf(int region) {
    long start = (long) region * regionBytes();
    return new ByteRange(start, Math.min(bytes, start + regionBytes()));
  }

  private int regionsInZone() {
    return (regions() + maxZones - 1) / maxZones;
  }

  int zones() {
    return zoneOf(regions() - 1) + 1;
  }

  int zoneOf(int region) {
    return region / regionsInZone();
  }

  BitSet zonesOf(BitSet regions) {
    BitSet zones = new BitSet();
    regions.stream().forEach(region -> zones.set(zoneOf(region)));
    return zones;
  }

  BitSet regionsOf(BitSet zones) {
    BitSet regions = new BitSet();
    zones.stream().forEach(it -> regions.set(it * regionsInZone(), (it + 1) * regionsInZone()));
    return regions.get(0, regions());
  }

  long summariesAt(int group) {
    return HEADERS_END + (long) group * (perPage() + 1) * blockBytes;
  }

  long pageAt(int region) {
    return summariesAt(region / perPage()) + (1L + indexOf(region)) * blockBytes;
  }

  public long tableBytes() {
    return pageAt(regions() - 1) + blockBytes;
  }
}
