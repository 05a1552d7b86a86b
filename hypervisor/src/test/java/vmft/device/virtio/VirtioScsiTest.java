package vmft.device.virtio;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static vmft.device.virtio.FakeDriver.NEXT;
import static vmft.device.virtio.FakeDriver.RAM;
import static vmft.device.virtio.FakeDriver.WRITE;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.device.StateWriter;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.device.disk.Drive;
import vmft.device.disk.Drives;
import vmft.device.disk.RemoteDisk;
import vmft.device.virtio.VirtioDevice.Slot;

/** Unit 0 has been enlarged, so its sectors 8 to 15 lie behind unit 1, which is read-only. */
class VirtioScsiTest {
  private static final int SECTOR = 512;
  private static final int COMMANDS = 2;
  private static final long REQUEST = RAM + 0x8000;
  private static final long RESPONSE = RAM + 0x9000;
  private static final long DATA = RAM + 0x1_0000;

  private static final Drives DRIVES =
      Drives.parse(
          "scsi0:4096rw,scsi,id=drive-scsi0 scsi1:2048ro,scsi,serial=abc,id=abc,wwn=5000c50015ea71ac scsi0:4096rw");

  private static final RemoteDisk DISK =
      new RemoteDisk(RemoteDisk.Use.SHARED, DRIVES.bytes(), true, "test", DRIVES);

  private final FakeDriver driver = new FakeDriver();
  private final List<DiskRequest> outputs = new ArrayList<>();
  private VirtioScsi scsi;

  @BeforeEach
  void plugIn() {
    scsi = create();
    driver.drive(scsi);
    driver.start(3);
  }

  private VirtioScsi create() {
    return RemoteDevices.scsi(
        new Slot(_ -> {}, driver.dma, false),
        DISK,
        (_, data) -> outputs.add(DiskRequest.parse(data)));
  }

  private void send(int unit, String cdb, byte[] data, int room) {
    send(unit, HexFormat.of().parseHex(cdb.replace(" ", "")), data, room);
  }

  private void send(int unit, byte[] cdb, byte[] data, int room) {
    byte[] request =
        ByteBuffer.allocate(VirtioScsi.REQUEST_BYTES + data.length)
            .putInt(0x0100_4000 | unit)
            .put(19, cdb)
            .put(VirtioScsi.REQUEST_BYTES, data)
            .array();
    driver.memory.write(REQUEST - data.length, request, 0, request.length);
    driver.descriptor(COMMANDS, 0, REQUEST - data.length, request.length, NEXT, 1);
    driver.descriptor(COMMANDS, 1, RESPONSE, VirtioScsi.RESPONSE_BYTES, WRITE | NEXT, 2);
    driver.descriptor(COMMANDS, 2, DATA, room, WRITE, 0);
    driver.makeAvailable(COMMANDS, 0);
    driver.kick(COMMANDS);
  }

  private byte[] bytes(long address, int length) {
    byte[] bytes = new byte[length];
    driver.memory.read(address, bytes, 0, length);
    return bytes;
  }

  /** The status and the response of the last command, and its sense key and code if it has any. */
  private String result() {
    byte[] all = bytes(RESPONSE, VirtioScsi.RESPONSE_BYTES);
    return "%d %d".formatted(all[10], all[11])
        + (all[0] == 0 ? "" : " %x/%x".formatted(all[14], all[24]));
  }

  private String reply() {
    int residual = driver.memory.getInt(RESPONSE + 4);
    return HexFormat.of().formatHex(bytes(DATA, 255 - residual));
  }

  private DiskRequest answer() {
    DiskRequest request = scsi.requests.outstanding().getFirst();
    if (request.operation() == Operation.READ) {
      byte[] data = new byte[request.length()];
      data[0] = (byte) (request.offset() / SECTOR);
      scsi.requests.receiveData(request.number(), 0, data);
    }
    scsi.requests.complete(request.number(), true);
    return request;
  }

  @Test
  void disksHaveTheNamesOfQemu() {
    send(0, "12 00 00 00ff", new byte[0], 255);
    assertThat(new String(bytes(DATA + 8, 24), US_ASCII)).isEqualTo("QEMU    QEMU HARDDISK   ");
    send(0, "12 01 83 00ff", new byte[0], 255);
    assertThat(reply())
        .isEqualTo("0083000f0200000b" + HexFormat.of().formatHex("drive-scsi0".getBytes(US_ASCII)));
  }

  @ParameterizedTest
  @CsvSource({
    "1, 12 01 80 00ff, 00800003616263",
    "1, 12 01 83 00ff, 0083001302000003616263010300085000c50015ea71ac",
    "0, 12 01 00 00ff, 000000050083b0b1b2",
    "0, 12 01 00 0003, 000000",
    "0, 25, 0000000f00000200",
    "1, 1a 00 08 00 07, 17008000081204",
    "7, a0 00 00 000000 000000ff, 000000100000000000000000000000000001000000000000",
  })
  void replies(int unit, String cdb, String expected) {
    send(unit, cdb, new byte[0], 255);
    assertThat(result() + " " + reply()).isEqualTo("0 0 " + expected);
  }

  @ParameterizedTest
  @CsvSource({
    "0, 28 00 0000000f 00 0002, 2 0 5/21",
    "0, 88 00 ffffffffffffffff 00000001, 2 0 5/21",
    "1, 28 00 00000004 00 0001, 2 0 5/21",
    "1, 2a 00 00000000 00 0001, 2 0 7/27",
    "2, 28 00 00000000 00 0001, 2 0 5/25",
    "0, 12 01 80 00ff, 2 0 5/24",
    "0, 41 00 00000007 00 0002, 2 0 5/24",
    "0, 04, 2 0 5/20",
    "0, 28 00 00000000 00 0003, 0 1",
  })
  void refuses(int unit, String cdb, String expected) {
    send(unit, cdb, new byte[SECTOR], 2 * SECTOR);
    assertThat(result()).isEqualTo(expected);
    assertThat(scsi.requests.outstanding()).isEmpty();
  }

  @Test
  void readContinuesBehindTheOtherDisk() {
    send(0, "28 00 00000007 00 0002", new byte[0], 2 * SECTOR);
    assertThat(List.of(answer().offset(), answer().offset()))
        .containsExactly(7L * SECTOR, 12L * SECTOR);
    assertThat(bytes(DATA + SECTOR, 1)).containsExactly(12);
    assertThat(result()).isEqualTo("0 0");
    assertThat(driver.usedLength(COMMANDS, 0)).isEqualTo(VirtioScsi.RESPONSE_BYTES + 2 * SECTOR);
  }

  @Test
  void forcedWriteIsFlushedBeforeItsAnswerAlsoInAnotherReplica() {
    byte[] data = new byte[2 * SECTOR];
    data[SECTOR] = 9;
    send(0, "2a 08 00000007 00 0002", data, 1);
    StateWriter state = new StateWriter();
    scsi.save(state);
    scsi = create();
    scsi.restore(ByteBuffer.wrap(state.toBytes()));

    assertThat(answer().offset()).isEqualTo(7L * SECTOR);
    assertThat(answer().data()).hasSize(SECTOR).startsWith(9);
    assertThat(driver.usedIndex(COMMANDS)).isZero();
    assertThat(answer().operation()).isEqualTo(Operation.FLUSH);
    assertThat(driver.usedIndex(COMMANDS)).isOne();
    assertThat(outputs).extracting(DiskRequest::offset).containsExactly(7L * SECTOR, 12L * SECTOR);
  }

  @Test
  void abortWaitsForTheDiskAndHoldsNewCommandsBack() {
    send(0, "2a 00 00000000 00 0001", new byte[SECTOR], 1);
    driver.descriptor(0, 0, REQUEST, 24, NEXT, 1);
    driver.descriptor(0, 1, DATA, 1, WRITE, 0);
    driver.makeAvailable(0, 0);
    driver.kick(0);
    send(0, "2a 00 00000001 00 0001", new byte[SECTOR], 1);
    assertThat(driver.usedIndex(0)).isZero();
    assertThat(outputs).hasSize(1);

    var _ = answer();
    assertThat(driver.usedIndex(0)).isOne();
    assertThat(outputs).hasSize(2);
  }

  @Test
  void hostileCommandsReachOnlyTheirOwnDisk() {
    Random random = new Random(1);
    byte[] known = HexFormat.of().parseHex("0003080a121a25282a3541425a888a91939ea0");
    int changes = 0;
    for (int round = 0; round < Integer.getInteger("vmft.rounds", 100_000); round++) {
      byte[] cdb = new byte[16];
      byte[] data = new byte[random.nextBoolean() ? 24 : SECTOR * random.nextInt(5)];
      for (byte[] each : List.of(cdb, data)) {
        for (int left = random.nextInt(4); left > 0 && each.length > 0; left--) {
          each[random.nextInt(Math.min(each.length, 24))] =
              (byte) random.nextInt(random.nextBoolean() ? 17 : 256);
        }
      }
      cdb[0] = known[random.nextInt(known.length)];
      int unit = random.nextInt(3);
      send(unit, cdb, data, 1 + random.nextInt(4 * SECTOR));
      while (!scsi.requests.outstanding().isEmpty()) {
        DiskRequest request = answer();
        Drive drive = DRIVES.all().get(unit);
        changes += request.operation().changesDisk() ? 1 : 0;
        assertThat(drive.writable() || !request.operation().changesDisk()).isTrue();
        assertThat(drive.ranges())
            .anyMatch(it ->
                request.operation() == Operation.FLUSH
                    || (request.offset() >= it.start()
                        && request.offset() + request.length() <= it.start() + it.bytes()));
      }
      assertThat(driver.usedIndex(COMMANDS)).isEqualTo(driver.availableIndex(COMMANDS));
    }
    assertThat(changes).isPositive();
  }
}
