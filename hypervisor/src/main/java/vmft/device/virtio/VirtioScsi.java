package vmft.device.virtio;

import static vmft.device.disk.DiskConfig.SECTOR_BYTES;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import vmft.device.StateWriter;
import vmft.device.disk.DiskRequest.Operation;
import vmft.device.disk.Drive;
import vmft.device.virtio.ScsiCommands.Access;
import vmft.device.virtio.ScsiCommands.Failure;
import vmft.device.virtio.ScsiCommands.Reply;
import vmft.device.virtio.Virtqueue.Chain;

/**
 * A SCSI controller (§5.6) with one target, whose disks are outside the machine; see {@link
 * RemoteRequests}. It has no events.
 */
final class VirtioScsi extends VirtioDevice implements RemoteRequests.Front<VirtioScsi.Command> {
  static final int DEVICE = 8;

  // Queues
  private static final int CONTROL = 0;
  private static final int COMMANDS = 2;

  private static final int CDB_AT = 19;
  private static final int CDB_BYTES = 32;
  private static final int SENSE_AT = 12;
  private static final int SENSE_BYTES = 96;
  static final int REQUEST_BYTES = CDB_AT + CDB_BYTES;
  static final int RESPONSE_BYTES = SENSE_AT + SENSE_BYTES;

  // Responses of the controller, and the status of a disk that has failed
  private static final int OK = 0;
  private static final int OVERRUN = 1;
  private static final int BAD_TARGET = 3;
  private static final int CHECK_CONDITION = 2;

  /** The longest response to a request on the control queue. */
  private static final int CONTROL_RESPONSE_BYTES = 5;

  /** {@code struct virtio_scsi_config} (§5.6.4). */
  private static final byte[] CONFIG_SPACE =
      ByteBuffer.allocate(36)
          .order(ByteOrder.LITTLE_ENDIAN)
          .putInt(1) // num_queues
          .putInt(VirtioBlock.MAX_SEGMENTS) // seg_max
          .putInt(0xffff) // max_sectors
          .putInt(RemoteRequests.MAX_OUTSTANDING) // cmd_per_lun
          .putInt(16) // event_info_size
          .putInt(SENSE_BYTES)
          .putInt(CDB_BYTES)
          .putInt(0) // max_channel and max_target
          .putInt(0xff) // max_lun
          .array();

  /**
   * A command that waits for the disk.
   *
   * @param dataBytes what it transfers
   */
  record Command(Chain chain, long sector, long dataBytes, boolean reads, boolean isForced)
      implements RemoteRequests.Job {
    @Override
    public void save(StateWriter out) {
      chain.save(out);
      out.putLong(sector).putLong(dataBytes).putBoolean(reads).putBoolean(isForced);
    }
  }

  final RemoteRequests<Command> requests;
  private final ScsiCommands target;

  VirtioScsi(Slot slot, List<Drive> drives, RemoteRequests.Outside outside) {
    super(DEVICE, 0, slot, COMMANDS + 1);
    this.target = new ScsiCommands(drives);
    this.requests = new RemoteRequests<>(this, this, drives, outside);
  }

  @Override
  int readConfig(int offset) {
    return offset < CONFIG_SPACE.length ? CONFIG_SPACE[offset] & 0xff : 0;
  }

  @Override
  void serve(Virtqueue queue) throws MalformedQueueException {
    serveWaiting();
  }

  /**
   * A request to the disk cannot be taken back. So an abort or a reset is answered when all
   * commands have ended, and new ones wait for that.
   */
  @Override
  public void serveWaiting() throws MalformedQueueException {
    Virtqueue control = queue(CONTROL);
    serveEach(
        control,
        chain -> {
          if (!requests.outstanding().isEmpty()) {
            return false;
          }
          control.take();
          chain.write(memory, 0, new byte[CONTROL_RESPONSE_BYTES]);
          control.putUsed(chain, Math.min(chain.writableBytes(), CONTROL_RESPONSE_BYTES));
          return true;
        });
    boolean isHeld = control.available() > 0;
    serveEach(
        queue(COMMANDS),
        chain -> {
          if (isHeld || !requests.acceptsRequest()) {
            return false; // the next completion serves it
          }
          begin(chain);
          return true;
        });
  }

  private void begin(Chain chain) throws MalformedQueueException {
    if (!isWhole(chain)) {
      throw new MalformedQueueException(
          "SCSI command: expected %d readable and %d writable bytes, found %d and %d",
          REQUEST_BYTES, RESPONSE_BYTES, chain.readableBytes(), chain.writableBytes());
    }
    queue(COMMANDS).take();
    ByteBuffer request = ByteBuffer.wrap(chain.read(memory, 0, REQUEST_BYTES));
    if (request.getShort(0) != 0x0100) { // target 0
      respond(chain, BAD_TARGET, new byte[0], 0, 0);
      return;
    }
    ScsiCommands.Action action =
        target.meaningOf(
            request.getChar(2) & 0x3fff,
            request.slice(CDB_AT, CDB_BYTES),
            most -> chain.read(memory, REQUEST_BYTES, (int) Math.min(most, sentBytes(chain))));
    switch (action) {
      case Failure failure -> respond(chain, OK, failure.sense(), 0, 0);
      case Reply(byte[] data) -> {
        chain.write(memory, RESPONSE_BYTES, data);
        respond(chain, OK, new byte[0], Math.min(data.length, room(chain)), 0);
      }
      case Access access -> begin(chain, access);
    }
  }

  private void begin(Chain chain, Access access) {
    Operation operation = access.operation();
    boolean reads = operation == Operation.READ;
    boolean transfers = reads || operation == Operation.WRITE;
    long bytes = transfers ? access.sectors() * SECTOR_BYTES : sentBytes(chain);
    Command command = new Command(chain, access.sector(), bytes, reads, access.isForced());
    if (bytes > (reads ? room(chain) : sentBytes(chain))) {
      respond(chain, OVERRUN, new byte[0], 0, 0);
    } else if (transfers) {
      requests.transfer(command, access.drive(), operation, 0);
    } else if (operation == Operation.FLUSH) {
      requests.flush(command, access.drive());
    } else {
      requests.change(command, access.drive(), operation, access.sector(), (int) access.sectors());
    }
  }

  private static boolean isWhole(Chain chain) {
    return sentBytes(chain) >= 0 && room(chain) >= 0;
  }

  private static long sentBytes(Chain chain) {
    return chain.readableBytes() - REQUEST_BYTES;
  }

  private static long room(Chain chain) {
    return chain.writableBytes() - RESPONSE_BYTES;
  }

  /**
   * Returns a command to the driver, unless the driver has stopped the queue.
   *
   * @param sense empty unless the disk reports a failure
   * @param filled bytes of data that the driver has got
   * @param taken bytes of its data that were used
   */
  private void respond(Chain chain, int response, byte[] sense, long filled, long taken) {
    if (queue(COMMANDS).ready()) {
      long residual = room(chain) - filled + sentBytes(chain) - taken;
      ByteBuffer out = ByteBuffer.allocate(RESPONSE_BYTES).order(ByteOrder.LITTLE_ENDIAN);
      out.putInt(sense.length).putInt((int) residual);
      out.putShort((short) 0).put((byte) (sense.length == 0 ? 0 : CHECK_CONDITION));
      chain.write(memory, 0, out.put((byte) response).put(sense).array());
      queue(COMMANDS).putUsed(chain, RESPONSE_BYTES + filled);
    }
  }

  @Override
  public int dataOffset(Operation operation) {
    return operation == Operation.READ ? RESPONSE_BYTES : REQUEST_BYTES;
  }

  @Override
  public boolean needsFlush(Command command) {
    return command.isForced;
  }

  @Override
  public void onDone(Command command, boolean ok) {
    long bytes = ok ? command.dataBytes : 0;
    byte[] sense = ok ? new byte[0] : Failure.DISK_FAILED.sense();
    respond(command.chain, OK, sense, command.reads ? bytes : 0, command.reads ? 0 : bytes);
  }

  @Override
  public Command restoreJob(ByteBuffer in) {
    Command command =
        new Command(Chain.restore(in), in.getLong(), in.getLong(), in.get() != 0, in.get() != 0);
    if (!isWhole(command.chain) || command.dataBytes < 0) {
      throw new IllegalArgumentException("SCSI command without room for its response");
    }
    return command;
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
