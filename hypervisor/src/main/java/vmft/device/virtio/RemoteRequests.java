package vmft.device.virtio;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import vmft.core.Checksum;
import vmft.device.Device.OutputSink;
import vmft.device.StateWriter;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.device.disk.Drive;
import vmft.device.disk.RemoteDisk;
import vmft.device.virtio.Virtqueue.Chain;
import vmft.log.LogEntry.OutputKind;

/**
 * The requests of one device to the disk outside the machine. Their answers arrive as recorded
 * events. The outstanding ones are part of the state, so that a backup can repeat them when it
 * takes over.
 *
 * <p>Data to be written is copied when a request starts, and data that was read when the event
 * arrives. Both replicas therefore see the same bytes, whatever the guest does to its buffers in
 * between (paper §3.4).
 */
final class RemoteRequests<J extends RemoteRequests.Job> {
  // Limits on the host memory that a guest can occupy. One request may exceed the second.
  static final int MAX_OUTSTANDING = 128;
  private static final long MAX_OUTSTANDING_BYTES = 16 << 20;

  /** What a driver has asked for. A large transfer takes several requests. */
  interface Job {
    Chain chain();

    /** Where a transfer begins on its disk. */
    long sector();

    /** The length of a transfer. */
    long dataBytes();

    void save(StateWriter out);
  }

  /** What differs between the kinds of devices. */
  interface Front<J> {
    /**
     * Where the data begins among the readable bytes of a write, or the writable ones of a read.
     */
    int dataOffset(Operation operation);

    /** Whether a change has to be durable before the driver learns of it. */
    boolean needsFlush(J job);

    /** Answers the driver. */
    void onDone(J job, boolean ok);

    /** Takes the jobs that have been waiting for an answer. */
    void serveWaiting() throws MalformedQueueException;

    J restoreJob(ByteBuffer in);
  }

  /** The disk outside, which all devices of a machine share. */
  static final class Outside {
    final RemoteDisk disk;

    /** Takes the requests that change a shared disk. */
    private final OutputSink outputs;

    /** The number of the next request. */
    long next;

    Outside(RemoteDisk disk, OutputSink outputs) {
      this.disk = disk;
      this.outputs = outputs;
    }
  }

  /**
   * An outstanding request.
   *
   * @param job where the answer goes; null if the driver has reset the device since
   * @param sent with its offset on the drive
   */
  private record Pending<J extends Job>(J job, Drive drive, DiskRequest sent) {
    boolean abandoned() {
      return job == null;
    }

    /** Host memory in use until the request is done, including the data of a read. */
    long memoryBytes() {
      return sent.operation() == Operation.READ ? sent.length() : sent.data().length;
    }

    boolean isTransfer() {
      return sent.operation() == Operation.READ || sent.operation() == Operation.WRITE;
    }

    /** Where this part of a transfer starts in the job's data. */
    long start() {
      return sent.offset() - job.sector() * DiskConfig.SECTOR_BYTES;
    }

    long end() {
      return start() + sent.length();
    }

    /** The request as the disk outside gets it. */
    DiskRequest outside() {
      long offset = sent.operation() == Operation.FLUSH ? 0 : drive.from(sent.offset()).start();
      return new DiskRequest(sent.number(), sent.operation(), offset, sent.length(), sent.data());
    }
  }

  private final VirtioDevice device;
  private final Front<J> front;
  private final List<Drive> drives;
  private final Outside outside;
  private final Map<Long, Pending<J>> outstanding = new LinkedHashMap<>();

  /** Caches {@link #outstanding()}, which the replica calls often; null after a change. */
  private List<DiskRequest> listed;

  RemoteRequests(VirtioDevice device, Front<J> front, List<Drive> drives, Outside outside) {
    this.device = device;
    this.front = front;
    this.drives = drives;
    this.outside = outside;
  }

  /** Requests without an answer, oldest first. */
  List<DiskRequest> outstanding() {
    if (listed == null) {
      List<DiskRequest> all = new ArrayList<>(outstanding.size());
      for (Pending<J> pending : outstanding.values()) {
        all.add(pending.outside());
      }
      listed = Collections.unmodifiableList(all);
    }
    return listed;
  }

  boolean awaits(long number) {
    return outstanding.containsKey(number);
  }

  /**
   * Whether the disk takes another request. After a reset, new requests wait until all old ones are
   * done. Otherwise an old write could overwrite a newer one (§2.4.2 allows a reset to take time).
   */
  boolean acceptsRequest() {
    if (outstanding.isEmpty()) {
      return true;
    }
    return !outstanding.values().iterator().next().abandoned()
        && outstanding.size() < MAX_OUTSTANDING
        && outstanding.values().stream().mapToLong(Pending::memoryBytes).sum()
            < MAX_OUTSTANDING_BYTES;
  }

  /** Sends the part of a read or write that starts at an offset into its data. */
  void transfer(J job, Drive drive, Operation operation, long start) {
    long bytes = job.dataBytes();
    if (operation == Operation.WRITE && !drive.writable()
        || bytes % DiskConfig.SECTOR_BYTES != 0
        || bytes > device.memory.size()
        || !drive.contains(job.sector(), bytes)) {
      front.onDone(job, false);
    } else if (bytes == 0) {
      front.onDone(job, true); // NBD servers reject empty requests
    } else {
      long offset = job.sector() * DiskConfig.SECTOR_BYTES + start;
      long most = Math.min(VirtioBlock.Request.MAX_PART_BYTES, drive.from(offset).bytes());
      int length = (int) Math.min(most, bytes - start);
      byte[] data =
          operation == Operation.WRITE
              ? job.chain().read(device.memory, front.dataOffset(operation) + start, length)
              : new byte[0];
      send(job, drive, new DiskRequest(outside.next++, operation, offset, length, data));
    }
  }

  /**
   * Discards sectors of a writable drive, or zeroes them. Only a discard may reach from one of its
   * ranges into the next, and the rest of it then stays as it is.
   */
  void change(J job, Drive drive, Operation operation, long sector, int sectors) {
    if (sectors == 0) {
      front.onDone(job, true);
      return;
    }
    long offset = sector * DiskConfig.SECTOR_BYTES;
    long length = Math.min((long) sectors * DiskConfig.SECTOR_BYTES, drive.from(offset).bytes());
    send(job, drive, new DiskRequest(outside.next++, operation, offset, (int) length));
  }

  void flush(J job, Drive drive) {
    send(job, drive, new DiskRequest(outside.next++, Operation.FLUSH, 0, 0));
  }

  private void send(J job, Drive drive, DiskRequest request) {
    Pending<J> pending = new Pending<>(job, drive, request);
    outstanding.put(request.number(), pending);
    listed = null;
    if (request.operation().changesDisk() && outside.disk.use() != RemoteDisk.Use.SEPARATE) {
      outside.outputs.produce(OutputKind.DISK, pending.outside().toBytes());
    }
  }

  /**
   * Copies part of the data of an outstanding read to the guest.
   *
   * @throws IllegalStateException if no such read is outstanding
   */
  void receiveData(long number, int offset, byte[] bytes) {
    Pending<J> read = pending(number);
    if (read.sent.operation() != Operation.READ
        || offset < 0
        || offset > read.sent.length() - bytes.length) {
      throw new IllegalStateException(
          String.format(
              "disk data: expected part of a read, found bytes %d to %d for %s",
              offset, offset + (long) bytes.length, read.sent));
    }
    if (device.working() && !read.abandoned()) {
      long at = front.dataOffset(Operation.READ) + read.start() + offset;
      read.job.chain().write(device.memory, at, bytes);
    }
  }

  /**
   * Completes a request. The next part of a large transfer follows at once.
   *
   * @param ok false for an I/O error
   * @throws IllegalStateException if no such request is outstanding
   */
  void complete(long number, boolean ok) {
    Pending<J> done = pending(number);
    outstanding.remove(number);
    listed = null;
    device.perform(() -> {
      if (device.working()) {
        if (!done.abandoned()) {
          goOn(done, ok);
        }
        front.serveWaiting();
      }
    });
  }

  private void goOn(Pending<J> done, boolean ok) {
    if (ok && done.isTransfer() && done.end() != done.job.dataBytes()) {
      transfer(done.job, done.drive, done.sent.operation(), done.end());
    } else if (ok && done.sent.operation().changesDisk() && front.needsFlush(done.job)) {
      flush(done.job, done.drive);
    } else {
      front.onDone(done.job, ok);
    }
  }

  private Pending<J> pending(long number) {
    Pending<J> found = outstanding.get(number);
    if (found == null) {
      throw new IllegalStateException(
          "disk: expected the number of an outstanding request, found " + number);
    }
    return found;
  }

  /** The driver has reset the device, and waits for no answer. */
  void abandon() {
    outstanding.replaceAll((_, pending) -> new Pending<>(null, pending.drive, pending.sent));
  }

  /**
   * @param withData false to write checksums instead
   */
  void save(StateWriter out, boolean withData) {
    out.putLong(outside.next).putInt(outstanding.size());
    for (Pending<J> pending : outstanding.values()) {
      DiskRequest sent = pending.sent;
      if (drives.size() > 1) {
        out.putInt(drives.indexOf(pending.drive));
      }
      out.putLong(sent.number()).putInt(sent.operation().ordinal());
      out.putLong(sent.offset()).putInt(sent.length());
      out.putBoolean(pending.abandoned());
      if (!pending.abandoned()) {
        pending.job.save(out);
      }
      if (withData) {
        out.putInt(sent.data().length).putBytes(sent.data());
      } else {
        out.putInt(Checksum.of(sent.data()));
      }
    }
  }

  void restore(ByteBuffer in) {
    outstanding.clear();
    listed = null;
    outside.next = in.getLong();
    for (int left = in.getInt(); left > 0; left--) {
      Drive drive = drives.get(drives.size() > 1 ? in.getInt() : 0);
      long number = in.getLong();
      Operation operation = Operation.values()[in.getInt()];
      long offset = in.getLong();
      int length = in.getInt();
      J job = in.get() != 0 ? null : front.restoreJob(in);
      byte[] data = new byte[Math.min(in.getInt(), in.remaining())];
      in.get(data);
      Pending<J> pending =
          new Pending<>(job, drive, new DiskRequest(number, operation, offset, length, data));
      check(pending);
      if (number < 0 || number >= outside.next || outstanding.put(number, pending) != null) {
        throw new IllegalArgumentException("disk request of impossible number: " + number);
      }
    }
  }

  /**
   * @throws IllegalArgumentException if the guest cannot have made this request
   */
  private void check(Pending<J> pending) {
    DiskRequest sent = pending.sent;
    boolean onDisk =
        sent.length() <= VirtioBlock.MAX_RANGE_SECTORS * DiskConfig.SECTOR_BYTES
            && sent.offset() >= 0
            && pending.drive.contains(sent.offset() / DiskConfig.SECTOR_BYTES, sent.length())
            && sent.length() <= pending.drive.from(sent.offset()).bytes()
            && sent.data().length == (sent.operation() == Operation.WRITE ? sent.length() : 0);
    boolean inRam = pending.abandoned() || pending.job.chain().liesIn(device.memory);
    boolean asked =
        pending.abandoned()
            || !pending.isTransfer()
            || pending.start() >= 0 && pending.end() <= pending.job.dataBytes();
    if (!onDisk || !inRam || !asked) {
      throw new IllegalArgumentException(
          "disk request outside disk, RAM or what the guest asked for: " + sent);
    }
  }
}
