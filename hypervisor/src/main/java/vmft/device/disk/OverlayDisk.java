package vmft.device.disk;

import java.util.Arrays;
import java.util.List;
import vmft.core.Checksum;
import vmft.device.StateWriter;
import vmft.device.disk.DiskImage.Extent;

/**
 * The content of an {@link ImageDisk}: an immutable image, overlaid in memory with the blocks that
 * the guest has written. Each write updates a digest of those blocks, so comparing two disks costs
 * the same however much has been written.
 */
public final class OverlayDisk {
  /**
   * The size of a block. It is small enough to waste little memory, and file systems write whole
   * blocks of this size.
   */
  public static final int BLOCK_BYTES = 4096;

  private final DiskImage image;
  private final ImageDisk config;

  private final WrittenBlocks written = new WrittenBlocks();

  /** The block that is being written. */
  private final byte[] block = new byte[BLOCK_BYTES];

  private long digest;

  /**
   * @throws IllegalArgumentException if the sizes of image and configuration differ
   */
  public OverlayDisk(DiskImage image, ImageDisk config) {
    this.image = image;
    this.config = config;
    if (image.bytes() != config.bytes()) {
      throw new IllegalArgumentException(
          "disk image: expected " + config.bytes() + " bytes, found " + image.bytes());
    }
  }

  public ImageDisk config() {
    return config;
  }

  /** Adds the parts of the image that {@link #read} or {@link #write} will need. */
  public void addExtents(List<Extent> extents, long sector, int length, boolean write) {
    long start = sector * DiskConfig.SECTOR_BYTES;
    if (!write) {
      extents.add(new Extent(start, length));
      return;
    }
    forEachPart(
        start,
        length,
        (index, at, from, count) -> {
          if (count < BLOCK_BYTES && !written.contains(index)) {
            extents.add(new Extent(index * BLOCK_BYTES, imageBytes(index)));
          }
        });
  }

  /** See {@link DiskImage#prepare}. */
  public boolean prepare(List<Extent> extents) {
    return extents.isEmpty() || image.prepare(extents);
  }

  /** Reads bytes from a sector on; the range lies {@linkplain DiskConfig#contains on the disk}. */
  public byte[] read(long sector, int length) {
    byte[] data = new byte[length];
    long start = sector * DiskConfig.SECTOR_BYTES;
    image.read(start, data, length);
    if (written.size() > 0) {
      forEachPart(
          start, length, (index, at, from, count) -> written.read(index, at, data, from, count));
    }
    return data;
  }

  /**
   * Writes bytes from a sector on; the range lies {@linkplain DiskConfig#contains on the disk}.
   *
   * @return false if the disk is read-only or its limit reached; it is unchanged then
   */
  public boolean write(long sector, byte[] data) {
    long start = sector * DiskConfig.SECTOR_BYTES;
    if (!config.writable() || !hasRoomFor(start, data.length)) {
      return false;
    }
    forEachPart(
        start,
        data.length,
        (index, at, from, count) -> {
          if (written.read(index, 0, block, 0, BLOCK_BYTES)) {
            digest -= digest(index, block);
          } else if (count < BLOCK_BYTES) {
            Arrays.fill(block, (byte) 0);
            image.read(index * BLOCK_BYTES, block, imageBytes(index));
          }
          System.arraycopy(data, from, block, at, count);
          written.put(index, block);
          digest += digest(index, block);
        });
    return true;
  }

  private boolean hasRoomFor(long start, int length) {
    long blocks = written.size();
    for (long index = start / BLOCK_BYTES; index * BLOCK_BYTES < start + length; index++) {
      blocks += written.contains(index) ? 0 : 1;
    }
    return blocks * BLOCK_BYTES <= (long) config.limitMiB() << 20;
  }

  /** The image may end within its last block. */
  private int imageBytes(long index) {
    return (int) Math.min(BLOCK_BYTES, image.bytes() - index * BLOCK_BYTES);
  }

  /** The part of a transfer that lies in one block. */
  private interface Part {
    void copy(long index, int at, int from, int count);
  }

  private static void forEachPart(long start, int length, Part part) {
    for (int done = 0; done < length; ) {
      int at = (int) ((start + done) % BLOCK_BYTES);
      int count = Math.min(length - done, BLOCK_BYTES - at);
      part.copy((start + done) / BLOCK_BYTES, at, done, count);
      done += count;
    }
  }

  private static long digest(long index, byte[] block) {
    return digest(index, Checksum.of(block));
  }

  /**
   * Digest of one block and its position, for a sum over all blocks. CRCs are linear, so changes to
   * several blocks could cancel out in a plain sum. The finalizer of MurmurHash3 prevents that.
   */
  public static long digest(long index, int crc) {
    return mix(mix(index + 1) ^ Integer.toUnsignedLong(crc));
  }

  private static long mix(long value) {
    long mixed = (value ^ value >>> 33) * 0xff51_afd7_ed55_8ccdL;
    mixed = (mixed ^ mixed >>> 33) * 0xc4ce_b9fe_1a85_ec53L;
    return mixed ^ mixed >>> 33;
  }

  /** Writes the digest of the written blocks. */
  public void fingerprint(StateWriter out) {
    out.putInt(written.size()).putLong(digest);
  }

  /** Digest of the written blocks. */
  public long digest() {
    return digest;
  }

  /** Forgets what the guest has written. */
  public void clear() {
    written.clear();
    digest = 0;
  }

  /**
   * The blocks that the guest has written so far. The caller closes the snapshot.
   *
   * @param since number of an earlier snapshot, counted from 1: leaves out what has not changed
   *     since; 0 for all
   */
  public DiskSnapshot snapshot(int since) {
    return written.snapshot(since);
  }

  /**
   * Restores a block of a {@link #snapshot}.
   *
   * @throws IllegalArgumentException if the guest cannot have written this block
   */
  public void restoreBlock(long index, byte[] content) {
    boolean exists = index >= 0 && index <= (config.bytes() - 1) / BLOCK_BYTES;
    if (!exists || !write(index * BLOCK_BYTES / DiskConfig.SECTOR_BYTES, content)) {
      throw new IllegalArgumentException("disk: the guest cannot have written block " + index);
    }
  }
}
