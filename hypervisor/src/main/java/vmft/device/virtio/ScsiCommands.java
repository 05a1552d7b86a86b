package vmft.device.virtio;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static vmft.device.disk.DiskConfig.SECTOR_BYTES;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.IntFunction;
import vmft.device.disk.DiskRequest.Operation;
import vmft.device.disk.Drive;

/**
 * What the commands to one SCSI target mean (SPC-3 and SBC-3). Its logical units are disks with
 * QEMU's names, so that a system finds them where it has found those.
 *
 * @param drives by their numbers as logical units
 */
record ScsiCommands(List<Drive> drives) {
  /** The meaning of a command. */
  sealed interface Action {}

  /** The command succeeds at once, with this data. */
  @SuppressWarnings("ArrayRecordComponent") // never changed
  record Reply(byte[] data) implements Action {}

  /**
   * The command needs the disk. Its sectors lie on the drive, which allows the operation.
   *
   * @param isForced whether a write has to be durable when it is answered
   */
  record Access(Drive drive, Operation operation, long sector, long sectors, boolean isForced)
      implements Action {}

  /** The command fails with this sense key and additional code. */
  enum Failure implements Action {
    UNKNOWN_COMMAND(0x05, 0x20),
    OUT_OF_RANGE(0x05, 0x21),
    WRONG_FIELD(0x05, 0x24),
    NO_SUCH_UNIT(0x05, 0x25),
    WRONG_PARAMETER(0x05, 0x26),
    WRITE_PROTECTED(0x07, 0x27),
    /** "Internal target failure", which Linux does not take for a bad sector. */
    DISK_FAILED(0x04, 0x44);

    private final int key;
    private final int code;

    Failure(int key, int code) {
      this.key = key;
      this.code = code;
    }

    byte[] sense() {
      return ScsiCommands.sense(key, code);
    }
  }

  private static final int TEST_UNIT_READY = 0x00;
  private static final int REQUEST_SENSE = 0x03;
  private static final int READ_6 = 0x08;
  private static final int WRITE_6 = 0x0a;
  private static final int INQUIRY = 0x12;
  private static final int MODE_SENSE_6 = 0x1a;
  private static final int START_STOP = 0x1b;
  private static final int ALLOW_REMOVAL = 0x1e;
  private static final int READ_CAPACITY_10 = 0x25;
  private static final int READ_10 = 0x28;
  private static final int WRITE_10 = 0x2a;
  private static final int SYNCHRONIZE_10 = 0x35;
  private static final int WRITE_SAME_10 = 0x41;
  private static final int UNMAP = 0x42;
  private static final int MODE_SENSE_10 = 0x5a;
  private static final int READ_16 = 0x88;
  private static final int WRITE_16 = 0x8a;
  private static final int SYNCHRONIZE_16 = 0x91;
  private static final int WRITE_SAME_16 = 0x93;
  private static final int SERVICE_ACTION_IN = 0x9e;
  private static final int REPORT_LUNS = 0xa0;

  private static final int READ_CAPACITY_16 = 0x10;

  /** A bit of a command's second byte: force unit access, or for WRITE SAME: unmap. */
  private static final int FORCE = 1 << 3;

  // Pages of vital product data
  private static final int PAGES = 0x00;
  private static final int SERIAL = 0x80;
  private static final int DESIGNATORS = 0x83;
  private static final int LIMITS = 0xb0;
  private static final int CHARACTERISTICS = 0xb1;
  private static final int PROVISIONING = 0xb2;

  private static final int CACHING_PAGE = 0x08;
  private static final int ALL_MODE_PAGES = 0x3f;

  private static final int UNMAP_BYTES = 24;
  private static final Reply DONE = new Reply(new byte[0]);

  /**
   * @param cdb the command, padded to at least 16 bytes
   * @param data returns the first bytes that came with it; fewer if it has fewer
   */
  Action meaningOf(int unit, ByteBuffer cdb, IntFunction<byte[]> data) {
    int command = cdb.get(0) & 0xff;
    if (command == REPORT_LUNS) {
      ByteBuffer list = ByteBuffer.allocate(8 + 8 * drives.size()).putInt(8 * drives.size());
      for (int each = 0; each < drives.size(); each++) {
        list.put(8 + 8 * each + 1, (byte) each);
      }
      return reply(list, unsigned(cdb.getInt(6)));
    }
    if (unit >= drives.size()) {
      int noDevice = 0x7f;
      return command == INQUIRY && cdb.get(1) == 0
          ? reply(product().put(0, (byte) noDevice), cdb.getChar(3))
          : Failure.NO_SUCH_UNIT;
    }
    Drive drive = drives.get(unit);
    long lastSector = drive.bytes() / SECTOR_BYTES - 1;
    return switch (command) {
      case TEST_UNIT_READY, START_STOP, ALLOW_REMOVAL -> DONE;
      case REQUEST_SENSE -> reply(ByteBuffer.wrap(sense(0, 0)), cdb.get(4) & 0xff);
      case INQUIRY -> inquiry(drive, cdb);
      case MODE_SENSE_6, MODE_SENSE_10 -> modes(drive, cdb, command == MODE_SENSE_10);
      case READ_CAPACITY_10 -> {
        int shown = (int) Math.min(lastSector, unsigned(-1));
        yield new Reply(ByteBuffer.allocate(8).putInt(shown).putInt(SECTOR_BYTES).array());
      }
      case SERVICE_ACTION_IN -> {
        ByteBuffer capacity = ByteBuffer.allocate(32).putLong(lastSector).putInt(SECTOR_BYTES);
        capacity.put(14, (byte) (drive.writable() ? 0x80 : 0)); // it takes UNMAP
        yield (cdb.get(1) & 0x1f) == READ_CAPACITY_16
            ? reply(capacity, unsigned(cdb.getInt(10)))
            : Failure.WRONG_FIELD;
      }
      case READ_6, READ_10, READ_16 -> access(drive, Operation.READ, cdb);
      case WRITE_6, WRITE_10, WRITE_16 -> access(drive, Operation.WRITE, cdb);
      case SYNCHRONIZE_10, SYNCHRONIZE_16 -> new Access(drive, Operation.FLUSH, 0, 0, false);
      case WRITE_SAME_10, WRITE_SAME_16 -> writeSame(drive, cdb, data.apply(SECTOR_BYTES));
      case UNMAP -> cdb.getChar(7) == 0 ? DONE : unmap(drive, data.apply(UNMAP_BYTES));
      default -> Failure.UNKNOWN_COMMAND;
    };
  }

  /** The first three bits of a command tell its length, and so where its fields are. */
  private static Action access(Drive drive, Operation operation, ByteBuffer cdb) {
    boolean isForced = (cdb.get(1) & FORCE) != 0;
    return switch ((cdb.get(0) & 0xff) >> 5) {
      case 0 ->
          access(drive, operation, cdb.getInt(0) & 0x1f_ffff, (cdb.get(4) - 1 & 0xff) + 1, false);
      case 1, 2 -> access(drive, operation, unsigned(cdb.getInt(2)), cdb.getChar(7), isForced);
      default -> access(drive, operation, cdb.getLong(2), unsigned(cdb.getInt(10)), isForced);
    };
  }

  private static Action access(
      Drive drive, Operation operation, long sector, long sectors, boolean isForced) {
    if (operation.changesDisk() && !drive.writable()) {
      return Failure.WRITE_PROTECTED;
    }
    return drive.contains(sector, sectors * SECTOR_BYTES)
        ? new Access(drive, operation, sector, sectors, isForced)
        : Failure.OUT_OF_RANGE;
  }

  /** Takes only zeros, within one range of the drive. Linux writes the others by itself. */
  private static Action writeSame(Drive drive, ByteBuffer cdb, byte[] sector) {
    Operation zeroing =
        (cdb.get(1) & FORCE) == 0 ? Operation.WRITE_ZEROES : Operation.WRITE_ZEROES_AND_UNMAP;
    Action action = access(drive, zeroing, cdb);
    if (!(action instanceof Access asked)) {
      return action;
    }
    return asked.sectors > 0
            && asked.sectors <= VirtioBlock.MAX_RANGE_SECTORS
            && asked.sectors * SECTOR_BYTES <= drive.from(asked.sector * SECTOR_BYTES).bytes()
            && Arrays.equals(sector, new byte[SECTOR_BYTES])
        ? new Access(drive, zeroing, asked.sector, asked.sectors, false)
        : Failure.WRONG_FIELD;
  }

  private static Action unmap(Drive drive, byte[] parameters) {
    ByteBuffer list = ByteBuffer.wrap(parameters);
    return parameters.length < UNMAP_BYTES
            || list.getChar(2) != 16 // one descriptor
            || unsigned(list.getInt(16)) > VirtioBlock.MAX_RANGE_SECTORS
        ? Failure.WRONG_PARAMETER
        : access(drive, Operation.DISCARD, list.getLong(8), list.getInt(16), false);
  }

  private static Action inquiry(Drive drive, ByteBuffer cdb) {
    int page = cdb.get(2) & 0xff;
    if ((cdb.get(1) & 1) == 0) {
      return page == 0 ? reply(product(), cdb.getChar(3)) : Failure.WRONG_FIELD;
    }
    Drive.Labels labels = drive.labels();
    List<Integer> pages =
        labels.serial().isEmpty()
            ? List.of(PAGES, DESIGNATORS, LIMITS, CHARACTERISTICS, PROVISIONING)
            : List.of(PAGES, SERIAL, DESIGNATORS, LIMITS, CHARACTERISTICS, PROVISIONING);
    ByteBuffer out = ByteBuffer.allocate(64).putShort((short) page).position(4);
    switch (pages.contains(page) ? page : -1) {
      case PAGES -> pages.forEach(it -> out.put(it.byteValue()));
      case SERIAL -> out.put(labels.serial().getBytes(US_ASCII));
      case DESIGNATORS -> {
        designate(out, 0x0200, labels.id().getBytes(US_ASCII)); // the vendor's own text
        designate(out, 0x0103, HexFormat.of().parseHex(labels.wwn())); // NAA
      }
      case LIMITS ->
          out.put(4, (byte) 1) // WRITE SAME needs a length
              .putInt(20, VirtioBlock.MAX_RANGE_SECTORS) // of UNMAP
              .putInt(24, 1) // its descriptors
              .putLong(36, VirtioBlock.MAX_RANGE_SECTORS) // of WRITE SAME
              .position(64);
      // A disk that rotates would make Linux read the clock at each request, for its entropy.
      case CHARACTERISTICS -> out.putShort((short) 1).position(64);
      case PROVISIONING -> out.putInt(0x0080_0200); // thin, by UNMAP
      default -> {
        return Failure.WRONG_FIELD;
      }
    }
    return reply(out.putShort(2, (short) (out.position() - 4)).flip(), cdb.getChar(3));
  }

  private static void designate(ByteBuffer page, int kind, byte[] designator) {
    if (designator.length > 0) {
      page.putShort((short) kind).putShort((short) designator.length).put(designator);
    }
  }

  /** The standard data of an inquiry: a disk of SPC-3 that queues commands. */
  private static ByteBuffer product() {
    return ByteBuffer.allocate(36)
        .putLong(0x0000_0512_1f00_0012L)
        .put("QEMU    QEMU HARDDISK   2.5+".getBytes(US_ASCII));
  }

  /** The only page says that writes are cached, so that the guest flushes them. */
  private static Action modes(Drive drive, ByteBuffer cdb, boolean isLong) {
    int page = cdb.get(2) & 0x3f;
    boolean asksChangeable = (cdb.get(2) & 0xc0) == 0x40;
    if (page != CACHING_PAGE && page != ALL_MODE_PAGES) {
      return Failure.WRONG_FIELD;
    }
    int header = isLong ? 8 : 4;
    int last = isLong ? 1 : 0; // byte of the length
    ByteBuffer out = ByteBuffer.allocate(header + 20);
    out.put(last, (byte) (out.capacity() - last - 1));
    out.put(last + 2, (byte) (drive.writable() ? 0 : 0x80));
    out.position(header).put((byte) CACHING_PAGE).put((byte) 18);
    out.put((byte) (asksChangeable ? 0 : 1 << 2));
    return reply(out, isLong ? cdb.getChar(7) : cdb.get(4) & 0xff);
  }

  private static Reply reply(ByteBuffer data, long mostBytes) {
    byte[] bytes = new byte[(int) Math.min(data.limit(), mostBytes)];
    data.get(0, bytes);
    return new Reply(bytes);
  }

  /** Sense data in the fixed format. */
  private static byte[] sense(int key, int code) {
    return ByteBuffer.allocate(18)
        .put(0, (byte) 0x70)
        .put(2, (byte) key)
        .put(7, (byte) 10)
        .put(12, (byte) code)
        .array();
  }

  private static long unsigned(int value) {
    return Integer.toUnsignedLong(value);
  }
}
