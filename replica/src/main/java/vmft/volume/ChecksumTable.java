package vmft.volume;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import vmft.log.Invariants;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;

/**
 * The checksums of an image, in a file beside it. Not thread-safe.
 *
 * <p>A block and its checksum cannot reach the disk together. So the header lists the <i>hot</i>
 * zones, durably and before their first change. Only there do blocks, pages and summaries change. A
 * zone that nothing has changed for a while is made durable, and then leaves the list. After a
 * power cut, the regions of the hot zones are <i>unhashed</i>, and get their checksums from the
 * image as the disk has it. A failed flush leaves its zones hot, so the same holds after that.
 *
 * <p>The table checks itself: each page has its summary, and the summaries have a root in the
 * header.
 */
final class ChecksumTable {
  /** The most pages in the cache. They cover 2 GiB, in 8 MiB of memory. */
  private static final int MAX_PAGES = 2048;

  /** A guest that needs many syncs of the header gets up to 2^6 zones with each. */
  private static final int MAX_HEATED_SHIFT = 6;

  private final ImageFile image;
  private final Layout layout;
  private final BlockStore file;
  private final CheckedImage.Observer observer;

  /** The cached checksums of each region, the least recently used first. */
  private final Map<Integer, Checksums> pages = new LinkedHashMap<>(16, 0.75f, true);

  /** Regions whose pages have changed since they were written. */
  private final BitSet unsaved = new BitSet();

  /** Regions whose pages are damaged, so that only their summaries are known. */
  private final BitSet unreadable = new BitSet();

  /** Zones that have changed since the last {@link #beginCooling}. */
  private final BitSet touched = new BitSet();

  private BlockHash hash;
  private Summaries summaries;
  private BitSet hot;
  private BitSet unhashed;
  private boolean unproven;

  /** Regions that were holes when this process gave an unproven image its checksums. */
  private BitSet unprovenHoles = new BitSet();

  private long revision;

  /** The header that the file should have; null if its write has failed. */
  private TableHeader written;

  /** The number of heatings since the last {@link #beginCooling}. */
  private int heatings;

  /**
   * @param file has the size that the layout gives, unless it is read-only
   */
  ChecksumTable(ImageFile image, BlockStore file, CheckedImage.Observer observer) {
    this.image = image;
    this.layout = image.layout();
    this.file = file;
    this.observer = observer;
  }

  // ---- opening ---------------------------------------------------------------------------------

  /** Returns false if the file is damaged, or does not describe the image as it is now. */
  boolean load(Revision last) throws IOException {
    TableHeader header =
        TableHeader.read(file)
            .filter(it -> last.allows(it.revision()) && it.bytes() <= layout.bytes())
            .orElse(null);
    if (header == null) {
      return false;
    }
    Layout before = layout.resized(header.bytes());
    hash = new BlockHash(header.key(), layout.blockBytes());
    revision = header.revision();
    unproven = header.unproven();
    unhashed = before.regionsOf(header.hot());
    hot = layout.zonesOf(unhashed);
    summaries = new Summaries(layout);
    summaries.load(file, before.groups());
    if (summaries.root(unhashed) != header.root() && !rebuildSummaries(header.root())) {
      return false;
    }
    if (!isReadOnly()) {
      commitHeader(hot); // a process that was killed may not have synced the last one
    }
    return true;
  }

  private boolean rebuildSummaries(long root) throws IOException {
    BitSet wrong = new BitSet();
    for (int region = 0; region < layout.regions(); region++) {
      BlockChecksum summary =
          readPage(region, Reading.CACHED).map(hash::summaryOf).orElse(summaries.get(region));
      wrong.set(region, !summary.equals(summaries.get(region)));
      summaries.set(region, summary);
    }
    if (summaries.root(unhashed) != root) {
      return false;
    }
    if (!isReadOnly()) {
      for (int region : wrong.stream().toArray()) {
        summaries.save(region, file);
      }
    }
    observer.onTableRepaired();
    return true;
  }

  /**
   * Gives up all checksums. The regions get new ones from the image.
   *
   * @param first the revision before the new header's
   * @param doubtful whether the image may be damaged
   */
  void restart(long key, long first, boolean doubtful) throws IOException {
    hash = new BlockHash(key, layout.blockBytes());
    revision = first;
    unproven = doubtful;
    summaries = new Summaries(layout);
    pages.clear();
    unsaved.clear();
    unreadable.clear();
    unhashed = image.regionsWithData();
    hot = layout.zonesOf(unhashed);
    unprovenHoles = new BitSet();
    unprovenHoles.set(0, doubtful ? layout.regions() : 0);
    unprovenHoles.andNot(unhashed);
    if (!isReadOnly()) {
      image.file().flush(); // its holes must stay holes
      // An old header must not outlive the pages that it describes.
      file.write(0, ByteBuffer.allocate(Layout.HEADERS_END));
      file.flush();
      file.writeZeroes(Layout.HEADERS_END, layout.tableBytes() - Layout.HEADERS_END, true);
      file.flush();
      commitHeader(hot);
    }
  }

  boolean isReadOnly() {
    return file.readOnly();
  }

  BlockHash hash() {
    return hash;
  }

  long revision() {
    return revision;
  }

  // ---- reading ---------------------------------------------------------------------------------

  /** Reads nothing, so it is {@link BlockChecksum#UNKNOWN} for an unhashed region. */
  BlockChecksum summary(int region) {
    if (unhashed.get(region)) {
      return BlockChecksum.UNKNOWN;
    }
    return unsaved.get(region) ? hash.summaryOf(pages.get(region)) : summaries.get(region);
  }

  /** Regions that are changing count as used. */
  long usedBytes() {
    BitSet changing = (BitSet) unhashed.clone();
    changing.or(unsaved);
    return (summaries.regionsWithData(changing) + changing.cardinality()) * layout.regionBytes();
  }

  /** The first one; -1 if there is none. */
  int unhashedRegion() {
    return unhashed.nextSetBit(0);
  }

  /** Whether {@link #page} needs no storage. */
  boolean isInMemory(int region) {
    return pages.containsKey(region);
  }

  /** The caller changes it only after {@link #beforeChange}, and before the next call. */
  Checksums page(int region) throws IOException {
    return page(region, Reading.CACHED);
  }

  private Checksums page(int region, Reading reading) throws IOException {
    Checksums page = pages.get(region);
    if (page == null) {
      makeRoom();
      page = unhashed.get(region) ? hashRegion(region) : loadPage(region, reading);
      pages.put(region, page);
    }
    return page;
  }

  private Checksums hashRegion(int region) throws IOException {
    Checksums page = new Checksums(layout.perPage());
    if (!image.isHole(region)) {
      Blocks blocks = new Blocks(layout, layout.firstBlock(region), layout.blocksIn(region));
      // A reader only passes the blocks on. Its checksums vouch for nothing on this disk.
      blocks.reading = isReadOnly() ? Reading.CACHED : Reading.UNCACHED;
      image.read(blocks);
      if (blocks.damaged.cardinality() == blocks.count) {
        throw blocks.failure; // the whole disk fails, and may work again
      }
      for (int index = 0; index < blocks.count; index++) {
        BlockChecksum found = hash.of(blocks.data, index).unproven(unproven);
        page.set(index, blocks.damaged.get(index) ? BlockChecksum.UNKNOWN : found);
      }
    }
    if (!isReadOnly()) {
      unhashed.clear(region);
      unsaved.set(region);
    }
    return page;
  }

  private Checksums loadPage(int region, Reading reading) {
    Checksums page = new Checksums(layout.perPage());
    if (!summaries.get(region).equals(BlockChecksum.ZEROS)) {
      page = readPage(region, reading).orElse(page);
    } else if (unprovenHoles.get(region)) {
      for (int index = 0; index < layout.blocksIn(region); index++) {
        page.set(index, BlockChecksum.ZEROS.unproven(true));
      }
    }
    return fits(region, page) ? page : rebuildPage(region, page);
  }

  private Optional<Checksums> readPage(int region, Reading reading) {
    Checksums page = new Checksums(layout.perPage());
    try {
      reading.read(file, layout.pageAt(region), ByteBuffer.wrap(page.toBytes()));
      return Optional.of(page);
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private boolean fits(int region, Checksums page) {
    return hash.summaryOf(page).matches(summaries.get(region));
  }

  /** That succeeds if the region's blocks are intact, or all but one of its checksums. */
  private Checksums rebuildPage(int region, Checksums damaged) {
    try {
      Checksums ofImage = hash.pageOf(image.readRegion(region));
      Checksums guess = ofImage;
      for (int index = 0; !fits(region, guess) && index < layout.perPage(); index++) {
        guess = damaged.copy(0, layout.perPage());
        guess.set(index, ofImage.get(index));
      }
      if (fits(region, guess)) {
        return restored(region, guess);
      }
    } catch (IOException e) {
      // another copy may have the region
    }
    Checksums unknown = new Checksums(layout.perPage());
    for (int index = 0; index < layout.blocksIn(region); index++) {
      unknown.set(index, BlockChecksum.UNKNOWN);
    }
    unreadable.set(region);
    return unknown;
  }

  /** Rebuilds a damaged page if another copy has the region that its summary describes. */
  void offer(int region, ByteBuffer blocks) {
    if (unreadable.get(region) && fits(region, hash.pageOf(blocks))) {
      pages.put(region, restored(region, hash.pageOf(blocks)));
    }
  }

  private Checksums restored(int region, Checksums page) {
    unreadable.clear(region);
    try {
      if (!isReadOnly()) {
        file.write(layout.pageAt(region), ByteBuffer.wrap(page.toBytes()));
      }
      observer.onTableRepaired();
    } catch (IOException e) {
      // The page in memory is right, and the next read of the file finds the damage again.
    }
    return page;
  }

  /** A page that cannot be written stays in memory: a full disk must still answer reads. */
  private void makeRoom() {
    if (pages.size() >= MAX_PAGES) {
      int oldest = pages.keySet().iterator().next();
      try {
        save(oldest);
        pages.remove(oldest);
      } catch (IOException e) {
        // cooling reports it
      }
    }
  }

  /** Reads a region's page from the disk, and repairs it, unless the page has changed. */
  void scrubPage(int region) throws IOException {
    if (!unsaved.get(region)) {
      pages.remove(region);
      var _ = page(region, Reading.UNCACHED);
    }
  }

  /** Writes the headers again if they are damaged, and returns whether they were. */
  boolean scrubHeaders() throws IOException {
    boolean damaged = written != null && !written.isIn(file);
    if (damaged) {
      written.write(file);
    }
    return damaged;
  }

  /** Writes the summaries of a group again if they are damaged, and returns whether they were. */
  boolean scrubSummaries(int group) throws IOException {
    return summaries.repair(group, file, this::isHot);
  }

  // ---- changing --------------------------------------------------------------------------------

  /** Whether {@link #beforeChange} needs no sync. */
  boolean isHot(int region) {
    return hot.get(layout.zoneOf(region));
  }

  /** Whether a region has changed since its zone became hot, as far as memory tells. */
  boolean isChanging(int region) {
    return unsaved.get(region);
  }

  /** Precedes each change of a region, and returns its page. */
  Checksums beforeChange(int region) throws IOException {
    Checksums page = page(region);
    int zone = layout.zoneOf(region);
    if (!hot.get(zone)) {
      int count = 1 << Math.min(MAX_HEATED_SHIFT, heatings++ / 2);
      int first = zone / count * count;
      BitSet next = (BitSet) hot.clone();
      next.set(first, Math.min(layout.zones(), first + count));
      commitHeader(next);
    }
    touched.set(zone);
    unsaved.set(region);
    unreadable.clear(region);
    unprovenHoles.clear(region);
    return page;
  }

  private void save(int region) throws IOException {
    if (unsaved.get(region)) {
      Invariants.check(isHot(region), "only hot regions change: region=%d", region);
      ByteBuffer page = ByteBuffer.wrap(pages.get(region).toBytes());
      if (FileStore.isZero(page)) {
        file.writeZeroes(layout.pageAt(region), layout.blockBytes(), true);
      } else {
        file.write(layout.pageAt(region), page);
      }
      summaries.set(region, summary(region));
      summaries.save(region, file);
      unsaved.clear(region);
    }
  }

  /**
   * Writes the pages of the hot zones that have not changed since the last call. The caller flushes
   * image and table, and passes the result to {@link #endCooling}.
   *
   * @param all whether the zones that have changed cool down as well
   */
  BitSet beginCooling(boolean all) throws IOException {
    BitSet idle = (BitSet) hot.clone();
    idle.andNot(layout.zonesOf(unhashed));
    idle.andNot(all ? new BitSet() : touched);
    touched.clear();
    heatings = 0;
    for (int region : List.copyOf(pages.keySet())) {
      if (idle.get(layout.zoneOf(region))) {
        save(region);
      }
    }
    return idle;
  }

  /** Needs no flush, because the header before it lists more zones. */
  void endCooling(BitSet idle) throws IOException {
    idle.andNot(touched);
    hot.andNot(idle);
    unproven &= !unhashed.isEmpty();
    writeHeader(hot);
  }

  private void commitHeader(BitSet next) throws IOException {
    writeHeader(next);
    file.flush();
    hot = next;
    observer.onDurable(new Revision(revision));
  }

  private void writeHeader(BitSet zones) throws IOException {
    long root = summaries.root(layout.regionsOf(zones));
    TableHeader next =
        new TableHeader(
            ++revision, hash.key(), layout.bytes(), root, unproven, (BitSet) zones.clone());
    written = null;
    next.write(file);
    written = next;
  }
}
