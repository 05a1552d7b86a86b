package vmft.volume;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import vmft.core.ByteRange;
import vmft.nbd.store.BlockStore;

/**
 * A raw image that returns only what was written to it. A block that does not have its checksum is
 * fetched from the {@link OtherCopies} and written again; if none has it, the request fails.
 *
 * <p>Thread-safe. One lock keeps blocks and checksums together. No thread holds it for more than
 * one region, while it waits for another host, or while it flushes the image. Searches for holes
 * also run without it, because ZFS answers them only after a sync of its pool.
 */
public final class CheckedImage implements BlockStore {
  /** Learns what happens to the image. Calls may hold its lock, so they must be short. */
  public interface Observer {
    Observer NONE = new Observer() {};

    /** The next {@link #open} expects at least this revision. */
    default void onDurable(Revision revision) throws IOException {}

    default void onRepaired(long offset) {}

    default void onTableRepaired() {}

    /** No other copy has provided this damaged block. */
    default void onDamage(long offset) {}
  }

  /**
   * @param table has the size that the layout gives. If it is read-only, nothing is written, and
   *     repairs reach only the reader
   */
  public record Parts(
      Layout layout, BlockStore image, BlockStore table, OtherCopies others, Observer observer) {}

  /** Something that needs the lock. */
  @FunctionalInterface
  interface Step<T> {
    T run() throws IOException;
  }

  /** The most repairs of one block for one write. A disk may lose the write that repairs it. */
  private static final int MAX_REPAIRS = 3;

  private final Parts parts;
  private final Layout layout;
  private final ImageFile image;
  private final ChecksumTable table;

  /** Fair, so that the guest overtakes a scrub. */
  private final ReentrantLock lock = new ReentrantLock(true);

  private final Object cooling = new Object();

  /** The blocks that are known to be damaged, by region. */
  private final NavigableMap<Integer, BitSet> damage = new TreeMap<>();

  private final AtomicLong damagedBlocks = new AtomicLong();
  private boolean hadTable;
  private volatile boolean closed;

  private CheckedImage(Parts parts) {
    this.parts = parts;
    this.layout = parts.layout;
    this.image = new ImageFile(parts.image, layout);
    this.table = new ChecksumTable(image, parts.table, parts.observer);
  }

  /**
   * Opens an image, and begins a new table unless the present one describes it.
   *
   * @param last the last revision that the observer has learned
   * @param random gives a new table its key, and then its first revision
   */
  public static CheckedImage open(Parts parts, Revision last, LongSupplier random)
      throws IOException {
    CheckedImage opened = new CheckedImage(parts);
    if (!opened.readOnly()) {
      parts.table.dropCache();
    }
    opened.hadTable = opened.table.load(last);
    if (!opened.readOnly() && (!opened.hadTable || opened.hasUnhashedRegions())) {
      parts.image.dropCache();
    }
    if (!opened.hadTable) {
      opened.table.restart(
          random.getAsLong(), Revision.first(random.getAsLong()), !last.equals(Revision.FRESH));
    }
    return opened;
  }

  /** Whether the image had its checksums before it was opened. */
  public boolean hadTable() {
    return hadTable;
  }

  /** Whether some regions wait for their checksums, as after a power cut. */
  public boolean hasUnhashedRegions() throws IOException {
    return locked(() -> table.unhashedRegion() >= 0);
  }

  public Layout layout() {
    return layout;
  }

  /**
   * Returns the number of damaged blocks that have been found and not repaired. It never blocks.
   */
  public long damagedBlocks() {
    return damagedBlocks.get();
  }

  public List<Integer> damagedRegions() throws IOException {
    return locked(() -> List.copyOf(damage.keySet()));
  }

  /** Roughly what a copy to a blank image would take. */
  public long usedBytes() throws IOException {
    return locked(table::usedBytes);
  }

  <T> T locked(Step<T> step) throws IOException {
    lock.lock();
    try {
      if (closed) {
        throw new IOException("the volume is closed");
      }
      return step.run();
    } finally {
      lock.unlock();
    }
  }

  /** Returns the table of checksums, which only a {@linkplain #locked step} may use. */
  ChecksumTable table() {
    return table;
  }

  ImageFile unchecked() {
    return image;
  }

  @Override
  public long bytes() {
    return layout.bytes();
  }

  @Override
  public boolean readOnly() {
    return table.isReadOnly();
  }

  @Override
  public boolean mayStall() {
    return false;
  }

  /** A hole where the table expects data is damage, so it counts as data. */
  @Override
  public List<Extent> extents(long offset, long length) throws IOException {
    Extent found = parts.image.extents(offset, length).get(0);
    return locked(() -> Holes.confirmed(layout, table, offset, found));
  }

  // ---- reading ---------------------------------------------------------------------------------

  @Override
  public void read(long offset, ByteBuffer into) throws IOException {
    for (ByteRange piece : pieces(offset, into.remaining())) {
      Blocks blocks = blocksFor(piece, into);
      readRepairing(blocks);
      blocks.requireIntact();
      deliver(blocks, piece, into);
    }
  }

  @Override
  public boolean readAtOnce(long offset, ByteBuffer into) throws IOException {
    if (!lock.tryLock()) {
      return false;
    }
    try {
      List<ByteRange> pieces = pieces(offset, into.remaining());
      if (!hasPages(pieces) || !parts.image.isCached(offset, into.remaining())) {
        return false;
      }
      int start = into.position();
      for (ByteRange piece : pieces) {
        Blocks blocks = blocksFor(piece, into);
        if (!verify(blocks)) {
          into.position(start);
          return false;
        }
        deliver(blocks, piece, into);
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Whether the table is open, and has the checksums of these pieces in memory. */
  private boolean hasPages(List<ByteRange> pieces) {
    for (ByteRange piece : pieces) {
      if (!table.isInMemory(regionOf(piece))) {
        return false;
      }
    }
    return !closed;
  }

  /** Each piece is a part of one block, or whole blocks of one region. */
  private List<ByteRange> pieces(long offset, long length) {
    List<ByteRange> pieces = new ArrayList<>();
    long end = offset + length;
    int size = layout.blockBytes();
    for (long at = offset; at < end; at = pieces.getLast().end()) {
      boolean partial = at % size != 0 || end - at < size;
      long limit =
          partial
              ? (at / size + 1) * size
              : Math.min(end - end % size, (at / layout.regionBytes() + 1) * layout.regionBytes());
      pieces.add(new ByteRange(at, Math.min(end, limit)));
    }
    return pieces;
  }

  private int regionOf(ByteRange piece) {
    return (int) (piece.offset() / layout.regionBytes());
  }

  /** Whether a change of the piece keeps some of a block's bytes. */
  private boolean isPartial(ByteRange piece) {
    return piece.offset() % layout.blockBytes() != 0
        || (piece.end() % layout.blockBytes() != 0 && piece.end() < layout.bytes());
  }

  /**
   * Returns the blocks for a piece of a request. They use the caller's buffer if that is possible.
   */
  private Blocks blocksFor(ByteRange piece, ByteBuffer buffer) {
    long first = piece.offset() / layout.blockBytes();
    return isInPlace(piece, buffer)
        ? new Blocks(layout, first, buffer.slice(buffer.position(), (int) piece.length()))
        : new Blocks(layout, first, (int) Math.max(1, piece.length() / layout.blockBytes()));
  }

  private boolean isInPlace(ByteRange piece, ByteBuffer buffer) {
    return buffer != null && buffer.hasArray() && piece.length() >= layout.blockBytes();
  }

  private void deliver(Blocks blocks, ByteRange piece, ByteBuffer into) {
    int length = (int) piece.length();
    if (!isInPlace(piece, into)) {
      into.put(into.position(), blocks.data, (int) (piece.offset() - blocks.offsetOf(0)), length);
    }
    into.position(into.position() + length);
  }

  /** Reads blocks, and repairs what the other copies allow. */
  void readRepairing(Blocks blocks) throws IOException {
    if (locked(() -> verify(blocks))) {
      return;
    }
    int region = layout.regionOf(blocks.first);
    List<Blocks> offers = new ArrayList<>();
    List<IOException> failures = new ArrayList<>();
    boolean heardAll =
        parts.others.offer(
            layout.rangeOf(region),
            content -> {
              Blocks offer = new Blocks(layout, layout.firstBlock(region), layout.blocksIn(region));
              offer.data.put(0, content, 0, Math.min(content.length, offer.data.limit()));
              offers.add(offer);
              try {
                return locked(() -> repair(blocks, offers));
              } catch (IOException e) {
                return failures.add(e);
              }
            });
    if (!failures.isEmpty()) {
      throw failures.get(0);
    }
    if (!blocks.damaged.isEmpty()) {
      // The guest may have overwritten them meanwhile.
      var _ = locked(() -> repair(blocks, offers) || noteDamage(blocks));
      // A backup that lags may be about to write them.
      blocks.damagedEverywhere = heardAll && !locked(() -> table.isChanging(region));
    }
  }

  /** Reads blocks, and returns whether all are intact. */
  private boolean verify(Blocks blocks) throws IOException {
    blocks.damaged.clear();
    blocks.failure = null;
    image.read(blocks);
    return compare(blocks);
  }

  /** Returns whether blocks that have been read have their present checksums. */
  private boolean compare(Blocks blocks) throws IOException {
    int region = layout.regionOf(blocks.first);
    blocks.expected = table.page(region).copy(layout.indexOf(blocks.first), blocks.count);
    for (int index = 0; index < blocks.count; index++) {
      if (!table.hash().of(blocks.data, index).matches(blocks.expected.get(index))) {
        blocks.damaged.set(index);
      } else if (!blocks.damaged.get(index)) {
        setDamaged(blocks.first + index, false);
      }
    }
    return blocks.damaged.isEmpty();
  }

  /** Reads blocks again, and returns whether the offers have made all of them intact. */
  private boolean repair(Blocks blocks, List<Blocks> offers) throws IOException {
    offers.forEach(offer -> table.offer(layout.regionOf(blocks.first), offer.data));
    var _ = verify(blocks);
    for (int index : blocks.damaged.stream().toArray()) {
      int place = layout.indexOf(blocks.first + index);
      BlockChecksum expected = blocks.expected.get(index);
      ByteBuffer intact =
          expected.matches(BlockChecksum.ZEROS)
              ? ByteBuffer.allocate(layout.blockBytes())
              : offers.stream()
                  .map(offer -> offer.block(place))
                  .filter(it -> table.hash().of(it, 0).matches(expected))
                  .findFirst()
                  .orElse(null);
      if (intact != null) {
        blocks.block(index).put(intact.duplicate());
        blocks.damaged.clear(index);
        if (!readOnly()) {
          image.write(blocks.first + index, intact);
          setDamaged(blocks.first + index, false);
        }
        parts.observer.onRepaired(blocks.offsetOf(index));
      }
    }
    return blocks.damaged.isEmpty();
  }

  private boolean noteDamage(Blocks blocks) {
    blocks.damaged.stream().forEach(index -> setDamaged(blocks.first + index, true));
    return false;
  }

  private void setDamaged(long block, boolean damaged) {
    if (!damaged && damage.isEmpty()) {
      return;
    }
    BitSet blocks = damage.computeIfAbsent(layout.regionOf(block), it -> new BitSet());
    if (blocks.get(layout.indexOf(block)) != damaged) {
      blocks.set(layout.indexOf(block), damaged);
      damagedBlocks.addAndGet(damaged ? 1 : -1);
      if (damaged) {
        parts.observer.onDamage(block * layout.blockBytes());
      }
    }
    damage.remove(layout.regionOf(block), new BitSet());
  }

  /** How many regions from this one on should have only zeros. It reads nothing. */
  public int blankRegions(int first, int most) throws IOException {
    return locked(() -> {
      int count = 0;
      while (count < Math.min(most, layout.regions() - first)
          && table.summary(first + count).matches(BlockChecksum.ZEROS)) {
        count++;
      }
      return count;
    });
  }

  /** How many of these regions, from the first one on, lie in a hole. That may take seconds. */
  public int holes(int first, int count) throws IOException {
    return image.holes(first, count);
  }

  /** Whether a region is a hole, as it should be. */
  private boolean isEmpty(int region) throws IOException {
    return blankRegions(region, 1) == 1 && image.isHole(region);
  }

  /**
   * Verifies a region and its page as the disk has them, and repairs what it can.
   *
   * @return how many of its blocks stay damaged
   */
  public int scrub(int region) throws IOException {
    Blocks blocks = new Blocks(layout, layout.firstBlock(region), layout.blocksIn(region));
    blocks.reading = Reading.UNCACHED;
    // The guest does not wait for this read. If it writes meanwhile, the region is read again.
    image.read(blocks);
    boolean intact =
        locked(() -> {
          table.scrubPage(region);
          return compare(blocks);
        });
    if (!intact) {
      readRepairing(blocks);
      if (!readOnly()) {
        parts.image.flush(); // a repair counts only on the disk
      }
    }
    return blocks.damaged.cardinality();
  }

  /** Repairs the table's headers and summaries from memory. Only a start would read them. */
  public void scrubTable() throws IOException {
    if (readOnly()) {
      return;
    }
    boolean repaired = locked(table::scrubHeaders);
    for (int group = 0; group < layout.groups(); group++) {
      int number = group;
      repaired |= locked(() -> table.scrubSummaries(number));
    }
    if (repaired) {
      parts.table.flush();
      parts.observer.onTableRepaired();
    }
  }

  // ---- changing --------------------------------------------------------------------------------

  @Override
  public void write(long offset, ByteBuffer from) throws IOException {
    write(pieces(offset, from.remaining()), from);
  }

  private void write(List<ByteRange> pieces, ByteBuffer from) throws IOException {
    for (ByteRange piece : pieces) {
      ByteBuffer data = from.slice(from.position(), (int) piece.length());
      change(piece, data, () -> parts.image.write(piece.offset(), data.duplicate()));
      from.position(from.position() + data.limit());
    }
  }

  @Override
  public boolean writeAtOnce(long offset, ByteBuffer from) throws IOException {
    if (!lock.tryLock()) {
      return false;
    }
    try {
      List<ByteRange> pieces = pieces(offset, from.remaining());
      if (!hasPages(pieces) || !parts.image.isCached(offset, from.remaining())) {
        return false;
      }
      for (ByteRange piece : pieces) {
        if (!table.isHot(regionOf(piece))
            || (isPartial(piece) && !verify(blocksFor(piece, null)))) {
          return false;
        }
      }
      write(pieces, from);
      return true;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void writeZeroes(long offset, long length, boolean mayTrim) throws IOException {
    for (ByteRange piece : pieces(offset, length)) {
      // A guest trims all its free space at once, and most of that has never been used.
      if (!mayTrim || !isEmpty(regionOf(piece))) {
        change(piece, null, () -> parts.image.writeZeroes(piece.offset(), piece.length(), mayTrim));
      }
    }
  }

  /** A checksum needs a defined content, so the range reads as zeros. */
  @Override
  public void trim(long offset, long length) throws IOException {
    writeZeroes(offset, length, true);
  }

  /** Changes the image's file. */
  @FunctionalInterface
  private interface Change {
    void run() throws IOException;
  }

  /**
   * @param data null for zeros
   */
  private void change(ByteRange piece, ByteBuffer data, Change change) throws IOException {
    for (int repairs = 0; !locked(() -> tryChange(piece, data, change)); repairs++) {
      Blocks rest = blocksFor(piece, null);
      if (repairs == MAX_REPAIRS) {
        throw new DamageException(rest.offsetOf(0), false);
      }
      readRepairing(rest);
      // The other replica changes that block, too, so it may be intact there with a new checksum.
      rest.damagedEverywhere = false;
      rest.requireIntact();
    }
  }

  /** Returns false if the change would keep bytes of a damaged block. */
  private boolean tryChange(ByteRange piece, ByteBuffer data, Change change) throws IOException {
    Blocks blocks = blocksFor(piece, data);
    if (isPartial(piece) && !verify(blocks)) {
      return false;
    }
    if (!isInPlace(piece, data)) {
      int length = (int) piece.length();
      int at = (int) (piece.offset() - blocks.offsetOf(0));
      blocks.data.put(at, data == null ? ByteBuffer.allocate(length) : data, 0, length);
    }
    Checksums page = table.beforeChange(regionOf(piece));
    try {
      change.run();
    } catch (IOException e) {
      afterFailedChange(blocks, page);
      throw e;
    }
    for (int index = 0; index < blocks.count; index++) {
      page.set(layout.indexOf(blocks.first + index), table.hash().of(blocks.data, index));
      setDamaged(blocks.first + index, false);
    }
    return true;
  }

  /**
   * Updates the checksums after a failed write. On a full disk, some of the blocks have their new
   * content, and the others their old one.
   */
  private void afterFailedChange(Blocks wanted, Checksums page) {
    Blocks found = new Blocks(layout, wanted.first, wanted.count);
    image.read(found);
    for (int index = 0; index < found.count; index++) {
      if (!found.damaged.get(index) && found.block(index).equals(wanted.block(index))) {
        page.set(layout.indexOf(found.first + index), table.hash().of(found.data, index));
      }
    }
  }

  /** Makes a block count as damaged until it has this checksum. Its content stays. */
  void expect(long block, BlockChecksum checksum) throws IOException {
    locked(() -> {
      table.beforeChange(layout.regionOf(block)).set(layout.indexOf(block), checksum);
      setDamaged(block, true);
      return null;
    });
  }

  /** Hashes all blocks again with another key, as they are. */
  void useKey(long key) throws IOException {
    synchronized (cooling) {
      locked(() -> {
        if (key != table.hash().key()) {
          table.restart(key, table.revision(), false);
          damage.clear();
          damagedBlocks.set(0);
        }
        return null;
      });
    }
  }

  @Override
  public void flush() throws IOException {
    parts.image.flush();
  }

  // ---- upkeep ----------------------------------------------------------------------------------

  /** Gives one region its checksums, and returns false if all have theirs. */
  public boolean hashNext() throws IOException {
    return locked(() -> {
      int region = table.unhashedRegion();
      return region >= 0 && table.page(region) != null;
    });
  }

  /**
   * Makes the checksums durable that have not changed since the last call. The time between two
   * calls is how long a zone stays hot at least.
   */
  public void cool() throws IOException {
    cool(false);
  }

  private void cool(boolean all) throws IOException {
    synchronized (cooling) {
      BitSet idle = locked(() -> table.beginCooling(all));
      if (idle.isEmpty()) {
        return;
      }
      parts.image.flush();
      parts.table.flush();
      long revision =
          locked(() -> {
            table.endCooling(idle);
            return table.revision();
          });
      parts.table.flush();
      parts.observer.onDurable(new Revision(revision));
    }
  }

  /** Makes all completed writes durable. Hot zones stay hot if the table cannot be written. */
  @Override
  public void close() throws IOException {
    try (Closeable first = parts.image;
        Closeable second = parts.table) {
      try {
        if (!readOnly() && !closed) {
          parts.image.flush();
          coolAll();
        }
      } finally {
        markClosed();
      }
    }
  }

  private void markClosed() {
    lock.lock();
    try {
      closed = true;
    } finally {
      lock.unlock();
    }
  }

  private void coolAll() {
    try {
      cool(true);
    } catch (IOException e) {
      // the next start hashes those zones
    }
  }
}
