package vmft.sim.volume;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import vmft.sim.FaultyFile;
import vmft.sim.SimRandom;
import vmft.volume.CheckedImage;
import vmft.volume.ImageCopy;
import vmft.volume.Layout;
import vmft.volume.OtherCopies;
import vmft.volume.Revision;

/** One host's files of the volume, and what the checks know about them. */
final class SimCopy implements CheckedImage.Observer, ImageCopy.Keeper {
  static final int SECTOR = 16;
  static final int BLOCK = 4 * SECTOR;

  /** The process has ended in the middle of a request. */
  static final class Killed extends RuntimeException {
    final transient SimCopy copy;

    Killed(SimCopy copy) {
      super(null, null, false, false);
      this.copy = copy;
    }
  }

  final String name;

  /** See {@link FaultyFile#losePower}. */
  private static final int LOST_PERCENT = 40;

  final FaultyFile image;
  final FaultyFile table;
  private final Layout layout;
  private final SimRandom random;
  private final VolumeBug bug;

  /** The open volume, or null while no replica runs here. */
  CheckedImage checked;

  boolean hasPower = true;

  /** The process is killed at this access of its files; negative for never. */
  int accessesLeft = -1;

  /** What the guest has written here, as far as the copy is current. */
  byte[] written;

  /** What the guest had written before each of its writes since the last flush of the image. */
  private final List<byte[]> unflushed = new ArrayList<>();

  /** The blocks that joins have kept. */
  final List<byte[]> replaced = new ArrayList<>();

  /** The number of coolings since the last change. No zone is hot after two. */
  int coolings;

  /** Whether the last process was killed while zones may have been hot. */
  boolean endedHot = true;

  /** Whether it has joined a copy while neither had some block. */
  boolean inheritedDamage;

  int imageFaults;
  int tableFaults;
  int opensSinceTableFault;

  /** Repairs and damage that the image has reported. */
  int reports;

  private Revision revision = Revision.FRESH;
  private Revision durableRevision = Revision.FRESH;
  private boolean lostRevision;

  SimCopy(String name, Layout layout, SimRandom random, VolumeBug bug) {
    this.name = name;
    this.layout = layout;
    this.random = random;
    this.bug = bug;
    image = new FaultyFile((int) layout.bytes(), at -> SECTOR, random, this::beforeAccess);
    table =
        new FaultyFile(
            (int) layout.tableBytes(),
            at -> at < Layout.HEADERS_END ? 512 : SECTOR,
            random,
            this::beforeAccess);
    image.onFlush = unflushed::clear;
    table.syncs = bug != VolumeBug.TABLE_NOT_SYNCED;
    image.bypassesCache = bug != VolumeBug.CACHE_TRUSTED;
    table.bypassesCache = image.bypassesCache;
    written = new byte[(int) layout.bytes()];
  }

  private void beforeAccess() {
    if (accessesLeft >= 0 && accessesLeft-- == 0) {
      throw new Killed(this);
    }
  }

  /** The replica ends over that failure. What it had not flushed may be gone. */
  void failNextFlush(FaultyFile file) {
    file.onFailedFlush =
        () -> {
          if (file == image) {
            forgetUnflushed();
          }
          throw new Killed(this);
        };
  }

  void open(OtherCopies others) throws IOException {
    hasPower = true;
    coolings = 0;
    endedHot = true;
    opensSinceTableFault += tableFaults;
    Revision last = bug == VolumeBug.CHECKSUMS_FORGOTTEN ? Revision.FRESH : revision;
    checked =
        CheckedImage.open(
            new CheckedImage.Parts(layout, image, table, others, this), last, random::nextLong);
    durableRevision = revision;
  }

  boolean hasTableFromThePast() {
    return revision.isLaterThan(table);
  }

  void hashAll() throws IOException {
    while (checked.hashNext()) {}
  }

  void cool() throws IOException {
    hashAll();
    checked.cool();
    coolings++;
    durableRevision = revision;
  }

  void close() throws IOException {
    hashAll();
    checked.close();
    checked = null;
    endedHot = false;
    durableRevision = revision;
  }

  void kill() {
    endedHot = checked == null ? endedHot : coolings < 2;
    checked = null;
    accessesLeft = -1;
  }

  /** A write that was not flushed may be gone, and its sector then has some earlier value. */
  void losePower() {
    kill();
    hasPower = false;
    image.losePower(LOST_PERCENT);
    table.losePower(LOST_PERCENT);
    forgetUnflushed();
    if (!revision.equals(durableRevision) && random.chance(50)) {
      revision = durableRevision;
      lostRevision = true;
    }
  }

  private void forgetUnflushed() {
    unflushed.forEach(this::acceptWhereFound);
    unflushed.clear();
  }

  void onWritten(int offset, byte[] data) {
    unflushed.add(written.clone());
    System.arraycopy(data, 0, written, offset, data.length);
  }

  /**
   * The process has ended within a write, which has reached only some of its sectors.
   *
   * @param before the image
   */
  void onInterrupted(int offset, byte[] data, byte[] before) {
    for (int at = offset; at < offset + data.length; at += SECTOR) {
      byte[] sector = Arrays.copyOfRange(data, at - offset, at - offset + SECTOR);
      if (!image.has(before, at, at + SECTOR) && Arrays.equals(image.copy(at, SECTOR), sector)) {
        onWritten(at, sector);
      }
    }
  }

  private void acceptWhereFound(byte[] volume) {
    for (int at = 0; at < volume.length; at += SECTOR) {
      if (image.has(volume, at, at + SECTOR)) {
        System.arraycopy(volume, at, written, at, SECTOR);
      }
    }
  }

  /** Whether faults have struck both the checksums and something that could replace them. */
  boolean mayHaveLostChecksums() {
    return hasHadTwoFaultsOfChecksums()
        || (tableFaults > 0 && (imageFaults > 0 || inheritedDamage));
  }

  /** A power cut that loses the latest revision counts as one, once the table has had a fault. */
  boolean hasHadTwoFaultsOfChecksums() {
    return tableFaults > 1 || (tableFaults == 1 && lostRevision);
  }

  /** Whether the image has a block as a volume has it. */
  boolean has(byte[] volume, int block) {
    return image.has(volume, block * BLOCK, Math.min(volume.length, (block + 1) * BLOCK));
  }

  @Override
  public void onDurable(Revision latest) {
    if (bug != VolumeBug.REVISION_FORGOTTEN || revision.equals(Revision.FRESH)) {
      revision = latest;
    }
  }

  @Override
  public void onRepaired(long offset) {
    reports++;
  }

  @Override
  public void onTableRepaired() {
    reports++;
  }

  @Override
  public void onDamage(long offset) {
    reports++;
  }

  @Override
  public void keep(long offset, ByteBuffer block) {
    if (bug != VolumeBug.DISPUTED_BLOCKS_DROPPED) {
      byte[] content = new byte[block.remaining()];
      block.duplicate().get(content);
      replaced.add(content);
    }
  }

  @Override
  public void flush() {}

  @Override
  public String toString() {
    return name;
  }
}
