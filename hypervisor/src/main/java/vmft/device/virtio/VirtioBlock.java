package vmft.device.virtio;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import vmft.device.StateWriter;
import vmft.device.disk.DiskConfig;
import vmft.device.virtio.Virtqueue.Chain;
import vmft.engine.GuestMemory;

/** A block device (§5.2). Subclasses carry out the requests, in any order. */
public abstract class VirtioBlock extends VirtioDevice {
  // Request types
  static final int IN = 0;
  static final int OUT = 1;
  static final int FLUSH = 4;
  static final int GET_ID = 8;
  static final int DISCARD = 11;
  static final int WRITE_ZEROES = 13;

  // What drivers from before virtio 1.0 also send
  private static final int FLUSH_OUT = 5;
  private static final int BARRIER = 1 << 31;

  /** Limits one discard or write-zeroes request to 16 MiB. */
  static final int MAX_RANGE_SECTORS = 1 << 15;

  /**
   * The most segments of a request, which is enough for half a megabyte in single pages. Linux sets
   * aside memory for each segment.
   */
  static final int MAX_SEGMENTS = 126;

  private static final int ID_BYTES = 20;

  private static final long FEATURE_SEG_MAX = 1L << 2;
  private static final long FEATURE_READ_ONLY = 1L << 5;
  private static final long FEATURE_BLOCK_SIZE = 1L << 6;
  static final long FEATURE_FLUSH = 1L << 9;

  private final DiskConfig disk;
  private final String id;
  private final byte[] config;

  /**
   * @param id what GET_ID returns; cut off after 20 characters
   * @param features offered beyond those of every block device
   */
  VirtioBlock(Slot slot, DiskConfig disk, String id, long features) {
    super(2, features(disk) | features, slot, 1);
    this.disk = disk;
    this.id = id;
    this.config = config(disk);
  }

  private static long features(DiskConfig disk) {
    long features = FEATURE_SEG_MAX | FEATURE_BLOCK_SIZE | FEATURE_FLUSH;
    return disk.writable() ? features : features | FEATURE_READ_ONLY;
  }

  /** {@code struct virtio_blk_config} (§5.2.4). Drivers ignore fields of features not offered. */
  private static byte[] config(DiskConfig disk) {
    return ByteBuffer.allocate(60)
        .order(ByteOrder.LITTLE_ENDIAN)
        .putLong(0, disk.sectors()) // capacity
        .putInt(12, MAX_SEGMENTS) // seg_max
        .putInt(20, DiskConfig.SECTOR_BYTES) // blk_size
        .putInt(36, MAX_RANGE_SECTORS) // max_discard_sectors
        .putInt(40, 1) // max_discard_seg
        .putInt(44, 1) // discard_sector_alignment
        .putInt(48, MAX_RANGE_SECTORS) // max_write_zeroes_sectors
        .putInt(52, 1) // max_write_zeroes_seg
        .put(56, (byte) 1) // write_zeroes_may_unmap
        .array();
  }

  @Override
  int readConfig(int offset) {
    return offset < config.length ? config[offset] & 0xff : 0;
  }

  final Request parse(Chain chain) throws MalformedQueueException {
    if (chain.readableBytes() < Request.HEADER_BYTES || chain.writableBytes() == 0) {
      throw new MalformedQueueException(
          "block request: expected %d readable bytes and a writable one, found %d and %d",
          Request.HEADER_BYTES, chain.readableBytes(), chain.writableBytes());
    }
    ByteBuffer header = ByteBuffer.wrap(chain.read(memory, 0, Request.HEADER_BYTES));
    header.order(ByteOrder.LITTLE_ENDIAN);
    int type = header.getInt(0) & ~BARRIER;
    return new Request(chain, type == FLUSH_OUT ? FLUSH : type, header.getLong(8));
  }

  final Outcome identify(Request request) {
    int length = (int) Math.min(request.writableBytes(), ID_BYTES);
    return request.answer(memory, Arrays.copyOf(id.getBytes(US_ASCII), length));
  }

  /** Returns a request to the driver, unless the driver has stopped the queue. */
  final void finish(Request request, Outcome outcome) {
    if (!queue(0).ready()) {
      return;
    }
    long room = request.writableBytes();
    request.chain().write(memory, room, new byte[] {(byte) outcome.status().ordinal()});
    // Only bytes written without a gap count (§2.7.8.2), and the status is the last one.
    queue(0).putUsed(request.chain(), outcome.filled() + (outcome.filled() == room ? 1 : 0));
  }

  /** Whether a transfer is acceptable: whole sectors, within the disk, not larger than RAM. */
  final boolean isTransfer(Request request) {
    return request.dataBytes() % DiskConfig.SECTOR_BYTES == 0
        && request.dataBytes() <= memory.size()
        && disk.contains(request.sector(), request.dataBytes());
  }

  /**
   * A request: header, data in one direction, status byte (§5.2.6).
   *
   * @param sector of the first byte; any value is possible
   */
  record Request(Chain chain, int type, long sector) implements RemoteRequests.Job {
    static final int HEADER_BYTES = 16;

    /** Larger transfers are carried out in parts, to limit the host memory for one request. */
    static final int MAX_PART_BYTES = 8 << 20;

    long readableBytes() {
      return chain.readableBytes() - HEADER_BYTES;
    }

    long writableBytes() {
      return chain.writableBytes() - 1;
    }

    /** Bytes to transfer from or to the disk. */
    @Override
    public long dataBytes() {
      return type == IN ? writableBytes() : readableBytes();
    }

    @Override
    public void save(StateWriter out) {
      out.putInt(type).putLong(sector);
      chain.save(out);
    }

    /** The disk sector at an offset into the data. */
    long sectorAt(long offset) {
      return sector + offset / DiskConfig.SECTOR_BYTES;
    }

    /** Length of the part that starts at an offset into the data. */
    int partBytes(long offset) {
      return (int) Math.min(MAX_PART_BYTES, dataBytes() - offset);
    }

    /** A part of the data from the driver. */
    byte[] data(GuestMemory memory, long offset) {
      return chain.read(memory, HEADER_BYTES + offset, partBytes(offset));
    }

    Outcome answer(GuestMemory memory, byte[] data) {
      chain.write(memory, 0, data);
      return new Outcome(Status.OK, data.length);
    }
  }

  /** The results of a request, in the order of the specification's status codes. */
  enum Status {
    OK,
    IO_ERROR,
    UNSUPPORTED
  }

  /**
   * @param filled bytes of data written to the driver's buffers
   */
  record Outcome(Status status, long filled) {
    static final Outcome DONE = new Outcome(Status.OK, 0);
    static final Outcome FAILED = new Outcome(Status.IO_ERROR, 0);
    static final Outcome UNSUPPORTED = new Outcome(Status.UNSUPPORTED, 0);
  }
}
