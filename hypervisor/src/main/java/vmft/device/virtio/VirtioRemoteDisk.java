package vmft.device.virtio;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import vmft.device.StateWriter;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.DiskRequest.Operation;
import vmft.device.disk.Drive;
import vmft.device.disk.RemoteDisk;
import vmft.device.virtio.Virtqueue.Chain;

/** A block device whose disk is outside the machine; see {@link RemoteRequests}. */
final class VirtioRemoteDisk extends VirtioBlock
    implements RemoteRequests.Front<VirtioBlock.Request> {
  private static final long FEATURE_DISCARD = 1L << 13;
  private static final long FEATURE_WRITE_ZEROES = 1L << 14;

  // struct virtio_blk_discard_write_zeroes
  private static final int RANGE_BYTES = 16;
  private static final int RANGE_SECTORS_OFFSET = 8;
  private static final int RANGE_FLAGS_OFFSET = 12;
  private static final int UNMAP = 1;

  final RemoteRequests<Request> requests;
  private final Drive drive;

  VirtioRemoteDisk(Slot slot, Drive drive, RemoteRequests.Outside outside) {
    super(
        slot,
        new RemoteDisk(outside.disk.use(), drive.bytes(), drive.writable(), drive.name()),
        outside.disk.serialOf(drive),
        drive.writable() ? FEATURE_DISCARD | (canZero(drive) ? FEATURE_WRITE_ZEROES : 0) : 0);
    this.drive = drive;
    this.requests = new RemoteRequests<>(this, this, List.of(drive), outside);
  }

  /** Zeros take one request, which cannot reach from one range into the next. */
  private static boolean canZero(Drive drive) {
    return drive.ranges().size() == 1;
  }

  @Override
  void serve(Virtqueue queue) throws MalformedQueueException {
    serveEach(
        queue,
        chain -> {
          if (!requests.acceptsRequest()) {
            return false; // the next completion serves it
          }
          Request request = parse(chain);
          queue.take();
          begin(request);
          return true;
        });
  }

  private void begin(Request request) {
    switch (request.type()) {
      case GET_ID -> finish(request, identify(request));
      case IN -> requests.transfer(request, drive, Operation.READ, 0);
      case OUT -> requests.transfer(request, drive, Operation.WRITE, 0);
      case FLUSH -> requests.flush(request, drive);
      case DISCARD, WRITE_ZEROES -> changeRange(request);
      default -> finish(request, Outcome.UNSUPPORTED);
    }
  }

  private void changeRange(Request request) {
    if (!drive.writable() || request.readableBytes() != RANGE_BYTES) {
      finish(request, Outcome.FAILED);
      return;
    }
    ByteBuffer range = ByteBuffer.wrap(request.data(memory, 0)).order(ByteOrder.LITTLE_ENDIAN);
    long sector = range.getLong(0);
    long sectors = Integer.toUnsignedLong(range.getInt(RANGE_SECTORS_OFFSET));
    int flags = range.getInt(RANGE_FLAGS_OFFSET);
    boolean zeroes = request.type() == WRITE_ZEROES;
    if ((flags & ~(zeroes ? UNMAP : 0)) != 0 || zeroes && !canZero(drive)) {
      finish(request, Outcome.UNSUPPORTED); // §5.2.6.2
    } else if (sectors > MAX_RANGE_SECTORS
        || !drive.contains(sector, sectors * DiskConfig.SECTOR_BYTES)) {
      finish(request, Outcome.FAILED);
    } else {
      Operation zeroing =
          flags == UNMAP ? Operation.WRITE_ZEROES_AND_UNMAP : Operation.WRITE_ZEROES;
      requests.change(request, drive, zeroes ? zeroing : Operation.DISCARD, sector, (int) sectors);
    }
  }

  @Override
  public int dataOffset(Operation operation) {
    return operation == Operation.READ ? 0 : Request.HEADER_BYTES;
  }

  /** A driver that never flushes may rely on writes once they are complete (§5.2.6.2). */
  @Override
  public boolean needsFlush(Request request) {
    return !accepted(FEATURE_FLUSH);
  }

  @Override
  public void onDone(Request request, boolean ok) {
    long filled = request.type() == IN ? request.dataBytes() : 0;
    finish(request, ok ? new Outcome(Status.OK, filled) : Outcome.FAILED);
  }

  @Override
  public void serveWaiting() throws MalformedQueueException {
    serve(queue(0));
  }

  @Override
  public Request restoreJob(ByteBuffer in) {
    int type = in.getInt();
    long sector = in.getLong();
    return new Request(Chain.restore(in), type, sector);
  }

  @Override
  public void reset() {
    super.reset();
    requests.abandon();
  }

  @Override
  public void fingerprint(StateWriter out) {
    super.save(out);
    requests.save(out, false);
  }

  @Override
  public void save(StateWriter out) {
    super.save(out);
    requests.save(out, true);
  }

  @Override
  public void restore(ByteBuffer in) {
    super.restore(in);
    requests.restore(in);
  }
}
