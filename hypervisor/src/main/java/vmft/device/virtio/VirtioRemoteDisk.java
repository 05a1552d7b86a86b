package vmft.device.virtio;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.core.Checksum;
import vmft.device.StateWriter;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.device.disk.RemoteDisk;
import vmft.device.disk.RemoteDisk.Use;
import vmft.device.virtio.Virtqueue.Buffer;
import vmft.device.virtio.Virtqueue.Chain;
import vmft.engine.GuestMemory;
import vmft.log.LogEntry.OutputKind;

/**
 * A disk outside the machine. Its answers arrive as recorded events. The device remembers which
 * requests are outstanding, so that the backup can repeat them when it takes over.
 *
 * <p>The device copies data to be written when the request starts, and copies data that was read
 * when the event arrives. Both replicas therefore see the same bytes, whatever the guest does to
 * its buffers in between (paper §3.4).
 */
public final class VirtioRemoteDisk extends VirtioBlock {
  private static final long FEATURE_DISCARD = 1L << 13;
  private static final long FEATURE_WRITE_ZEROES = 1L << 14;

  // Limits on the host memory that a guest can occupy. One request may exceed the second.
  private static final int MAX_OUTSTANDING = 128;
  private static final long MAX_OUTSTANDING_BYTES = 16 << 20;

  // struct virtio_blk_discard_write_zeroes
  private static final int RANGE_BYTES = 16;
  private static final int RANGE_SECTORS_OFFSET = 8;
  private static final int RANGE_FLAGS_OFFSET = 12;
  private static final int UNMAP = 1;

  private final RemoteDisk disk;
  private final OutputSink outputs;
  private final Map<Long, Pending> outstanding = new LinkedHashMap<>();
  private final Numbers numbers;

  /** Where this disk begins in the one outside. */
  private final long base;

  /** Numbers the requests of all disks of a machine. */
  static final class Numbers {
    long next;
  }

  /** Caches {@link #outstanding()}, which the replica calls often; null after a change. */
  private List<DiskRequest> listed;

  /**
   * @param outputs takes the requests that change a shared disk
   */
  public VirtioRemoteDisk(Slot slot, RemoteDisk disk, OutputSink outputs) {
    this(slot, disk, outputs, new Numbers(), 0);
  }

  VirtioRemoteDisk(Slot slot, RemoteDisk disk, OutputSink outputs, Numbers numbers, long base) {
    super(
        slot,
        disk,
        "vmft-" + disk.identity(),
        disk.writable() ? FEATURE_DISCARD | FEATURE_WRITE_ZEROES : 0);
    this.disk = disk;
    this.outputs = outputs;
    this.numbers = numbers;
    this.base = base;
  }

  /** Requests made since power-on, which is also the number of the next one. */
  public long requestsMade() {
    return numbers.next;
  }

  /** Requests without an answer, oldest first. */
  public List<DiskRequest> outstanding() {
    if (listed == null) {
      List<DiskRequest> all = new ArrayList<>(outstanding.size());
      for (Pending pending : outstanding.values()) {
        all.add(outside(pending.sent()));
      }
      listed = Collections.unmodifiableList(all);
    }
    return listed;
  }

  private DiskRequest outside(DiskRequest own) {
    return base == 0 || own.operation() == Operation.FLUSH
        ? own
        : new DiskRequest(
            own.number(), own.operation(), base + own.offset(), own.length(), own.data());
  }

  boolean awaits(long number) {
    return outstanding.containsKey(number);
  }

  /**
   * Copies part of the data of an outstanding read to the guest.
   *
   * @throws IllegalStateException if no such read is outstanding
   */
  public void receiveData(long number, int offset, byte[] bytes) {
    Pending read = pending(number);
    if (read.sent().operation() != Operation.READ
        || offset < 0
        || offset > read.sent().length() - bytes.length) {
      throw new IllegalStateException(
          String.format(
              "disk data: expected part of a read, found bytes %d to %d for %s",
              offset, offset + (long) bytes.length, read.sent()));
    }
    if (working() && !read.abandoned()) {
      read.request().chain().write(memory, read.start() + offset, bytes);
    }
  }

  /**
   * Completes a request. The next part of a large transfer follows at once.
   *
   * @param ok false for an I/O error
   * @throws IllegalStateException if no such request is outstanding
   */
  public void complete(long number, boolean ok) {
    Pending done = pending(number);
    outstanding.remove(number);
    listed = null;
    perform(() -> {
      if (working()) {
        if (!done.abandoned()) {
          Optional<Outcome> outcome = ok ? goOn(done) : Optional.of(Outcome.FAILED);
          outcome.ifPresent(known -> finish(done.request(), known));
        }
        serve(queue(0)); // requests may have been waiting for this one
      }
    });
  }

  /** A driver that never flushes may rely on writes once they are complete (§5.2.6.2). */
  private Optional<Outcome> goOn(Pending done) {
    if (!done.isLast()) {
      return transfer(done.request(), done.end());
    }
    return done.sent().operation().changesDisk() && !accepted(FEATURE_FLUSH)
        ? send(done.request(), Operation.FLUSH, 0, 0)
        : Optional.of(done.success());
  }

  private Pending pending(long number) {
    Pending found = outstanding.get(number);
    if (found == null) {
      throw new IllegalStateException(
          "disk: expected the number of an outstanding request, found " + number);
    }
    return found;
  }

  /**
   * Whether the disk takes another request. After a reset, new requests wait until all old ones are
   * done. Otherwise an old write could overwrite a newer one (§2.4.2 allows a reset to take time).
   */
  private boolean acceptsRequest() {
    if (outstanding.isEmpty()) {
      return true;
    }
    Pending oldest = outstanding.values().iterator().next();
    return !oldest.abandoned()
        && outstanding.size() < MAX_OUTSTANDING
        && outstanding.values().stream().mapToLong(Pending::memoryBytes).sum()
            < MAX_OUTSTANDING_BYTES;
  }

  @Override
  void serve(Virtqueue queue) throws MalformedQueueException {
    serveEach(
        queue,
        chain -> {
          if (!acceptsRequest()) {
            return false; // the next completion serves it
          }
          Request request = parse(chain);
          queue.take();
          begin(request).ifPresent(known -> finish(request, known));
          return true;
        });
  }

  /** Starts a request. Returns its outcome, or empty if {@link #complete} follows later. */
  private Optional<Outcome> begin(Request request) {
    return switch (request.type()) {
      case GET_ID -> Optional.of(identify(request));
      case IN, OUT -> transfer(request, 0);
      case FLUSH -> send(request, Operation.FLUSH, 0, 0);
      case DISCARD, WRITE_ZEROES -> changeRange(request);
      default -> Optional.of(Outcome.UNSUPPORTED);
    };
  }

  /** Sends the part of a read or write that starts at an offset into its data. */
  private Optional<Outcome> transfer(Request request, long start) {
    boolean write = request.type() == OUT;
    if (write && !disk.writable() || !isTransfer(request)) {
      return Optional.of(Outcome.FAILED);
    }
    long sector = request.sectorAt(start);
    return write
        ? send(
            request, Operation.WRITE, sector, request.partBytes(start), request.data(memory, start))
        : send(request, Operation.READ, sector, request.partBytes(start));
  }

  private Optional<Outcome> changeRange(Request request) {
    if (!disk.writable() || request.readableBytes() != RANGE_BYTES) {
      return Optional.of(Outcome.FAILED);
    }
    ByteBuffer range = ByteBuffer.wrap(request.data(memory, 0)).order(ByteOrder.LITTLE_ENDIAN);
    long sector = range.getLong(0);
    long sectors = Integer.toUnsignedLong(range.getInt(RANGE_SECTORS_OFFSET));
    int flags = range.getInt(RANGE_FLAGS_OFFSET);
    boolean zeroes = request.type() == WRITE_ZEROES;
    if ((flags & ~(zeroes ? UNMAP : 0)) != 0) {
      return Optional.of(Outcome.UNSUPPORTED); // §5.2.6.2
    }
    if (sectors > MAX_RANGE_SECTORS || !disk.contains(sector, sectors * DiskConfig.SECTOR_BYTES)) {
      return Optional.of(Outcome.FAILED);
    }
    Operation operation = Operation.DISCARD;
    if (zeroes) {
      operation = flags == UNMAP ? Operation.WRITE_ZEROES_AND_UNMAP : Operation.WRITE_ZEROES;
    }
    return send(request, operation, sector, (int) sectors * DiskConfig.SECTOR_BYTES);
  }

  private Optional<Outcome> send(
      Request request, Operation operation, long sector, int length, byte... data) {
    if (length == 0 && operation != Operation.FLUSH) {
      return Optional.of(Outcome.DONE); // NBD servers reject empty requests
    }
    long offset = sector * DiskConfig.SECTOR_BYTES;
    DiskRequest sent = new DiskRequest(numbers.next++, operation, offset, length, data);
    outstanding.put(sent.number(), new Pending(request, sent));
    listed = null;
    if (operation.changesDisk() && disk.use() != Use.SEPARATE) {
      outputs.produce(OutputKind.DISK, outside(sent).toBytes());
    }
    return Optional.empty();
  }

  @Override
  public void reset() {
    super.reset();
    outstanding.replaceAll((number, pending) -> new Pending(null, pending.sent()));
  }

  @Override
  public void fingerprint(StateWriter out) {
    save(out, false);
  }

  @Override
  public void save(StateWriter out) {
    save(out, true);
  }

  private void save(StateWriter out, boolean withData) {
    super.save(out);
    out.putLong(numbers.next).putInt(outstanding.size());
    outstanding.values().forEach(pending -> pending.save(out, withData));
  }

  @Override
  public void restore(ByteBuffer in) {
    super.restore(in);
    outstanding.clear();
    listed = null;
    numbers.next = in.getLong();
    for (int left = in.getInt(); left > 0; left--) {
      Pending pending = Pending.restore(in);
      pending.check(disk, memory);
      long number = pending.sent().number();
      if (number < 0 || number >= numbers.next || outstanding.put(number, pending) != null) {
        throw new IllegalArgumentException("disk request of impossible number: " + number);
      }
    }
  }

  /**
   * An outstanding request, or part of one.
   *
   * @param request where the answer goes; null if the driver has reset the device since
   * @param sent what the disk was asked to do
   */
  private record Pending(Request request, DiskRequest sent) {

    boolean abandoned() {
      return request == null;
    }

    /** Host memory in use until the request is done, including the data of a read. */
    long memoryBytes() {
      return sent.operation() == Operation.READ ? sent.length() : sent.data().length;
    }

    private boolean isTransfer() {
      return sent.operation() == Operation.READ || sent.operation() == Operation.WRITE;
    }

    /** Where this part of a transfer starts in the request's data. */
    long start() {
      return sent.offset() - request.sector() * DiskConfig.SECTOR_BYTES;
    }

    /** Returns the exclusive end of the part that has been sent. */
    long end() {
      return start() + sent.length();
    }

    boolean isLast() {
      return !isTransfer() || end() == request.dataBytes();
    }

    Outcome success() {
      long filled = sent.operation() == Operation.READ ? request.dataBytes() : 0;
      return new Outcome(Status.OK, filled);
    }

    /**
     * @param withData false to write a checksum instead
     */
    void save(StateWriter out, boolean withData) {
      out.putLong(sent.number()).putInt(sent.operation().ordinal());
      out.putLong(sent.offset()).putInt(sent.length());
      out.putBoolean(abandoned());
      if (!abandoned()) {
        out.putInt(request.type()).putLong(request.sector()).putInt(request.chain().head());
        save(request.chain().readable(), out);
        save(request.chain().writable(), out);
      }
      if (withData) {
        out.putInt(sent.data().length).putBytes(sent.data());
      } else {
        out.putInt(Checksum.of(sent.data()));
      }
    }

    private static void save(List<Buffer> buffers, StateWriter out) {
      out.putInt(buffers.size());
      buffers.forEach(buffer -> out.putLong(buffer.address()).putInt(buffer.length()));
    }

    static Pending restore(ByteBuffer in) {
      long number = in.getLong();
      Operation operation = Operation.values()[in.getInt()];
      long offset = in.getLong();
      int length = in.getInt();
      Request request = in.get() != 0 ? null : restoreRequest(in);
      byte[] data = new byte[Math.min(in.getInt(), in.remaining())];
      in.get(data);
      return new Pending(request, new DiskRequest(number, operation, offset, length, data));
    }

    /**
     * @throws IllegalArgumentException if the guest cannot have made this request
     */
    void check(DiskConfig disk, GuestMemory memory) {
      boolean onDisk =
          sent.length() <= MAX_RANGE_SECTORS * DiskConfig.SECTOR_BYTES
              && disk.contains(sent.offset() / DiskConfig.SECTOR_BYTES, sent.length())
              && sent.data().length == (sent.operation() == Operation.WRITE ? sent.length() : 0);
      boolean inRam =
          abandoned()
              || Stream.of(request.chain().readable(), request.chain().writable())
                  .flatMap(List::stream)
                  .allMatch(buffer -> memory.contains(buffer.address(), buffer.length()));
      boolean asked = abandoned() || !isTransfer() || start() >= 0 && end() <= request.dataBytes();
      if (!onDisk || !inRam || !asked) {
        throw new IllegalArgumentException(
            "disk request outside disk, RAM or what the guest asked for: " + sent);
      }
    }

    private static Request restoreRequest(ByteBuffer in) {
      int type = in.getInt();
      long sector = in.getLong();
      int head = in.getInt();
      List<Buffer> readable = restoreBuffers(in);
      return new Request(new Chain(head, readable, restoreBuffers(in)), type, sector);
    }

    private static List<Buffer> restoreBuffers(ByteBuffer in) {
      List<Buffer> buffers = new ArrayList<>();
      for (int left = in.getInt(); left > 0; left--) {
        buffers.add(new Buffer(in.getLong(), in.getInt()));
      }
      return buffers;
    }
  }
}
