package vmft.device.virtio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.groups.Tuple.tuple;
import static vmft.device.virtio.FakeDriver.NEXT;
import static vmft.device.virtio.FakeDriver.RAM;
import static vmft.device.virtio.FakeDriver.WRITE;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import vmft.device.RoundTrip;
import vmft.device.StateWriter;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.device.disk.Drives;
import vmft.device.disk.RemoteDisk;
import vmft.device.disk.RemoteDisk.Use;
import vmft.device.virtio.VirtioDevice.Slot;
import vmft.log.LogEntry.OutputKind;

/** A block device whose disk lies outside the machine. */
class VirtioRemoteDiskTest {
  private static final int SECTOR = 512;
  private static final int SECTORS = 128;

  /**
   * The address of the header of the request in descriptors 0 to 2. The request in 3 to 5 uses
   * addresses {@link #SECOND} higher.
   */
  private static final long HEADER = RAM + 0x8000;

  private static final long STATUS = RAM + 0x8400;
  private static final long DATA = RAM + 0x9000;
  private static final long SECOND = 0x4000;
  private static final int OK = 0;
  private static final int IO_ERROR = 1;
  private static final int UNSUPPORTED = 2;
  private static final int UNTOUCHED = 0xee;

  private FakeDriver driver = new FakeDriver();
  private final List<DiskRequest> outputs = new ArrayList<>();
  private boolean line;
  private VirtioRemoteDisk block;

  @BeforeEach
  void plugIn() {
    block = newBlock(true);
    driver.features = VirtioBlock.FEATURE_FLUSH;
    driver.drive(block);
    driver.start(1);
  }

  private VirtioRemoteDisk newBlock(boolean writable) {
    return newBlock(SECTORS * SECTOR, writable);
  }

  private VirtioRemoteDisk newBlock(int bytes, boolean writable) {
    return RemoteDevices.block(
        new Slot(high -> line = high, driver.dma, false),
        new RemoteDisk(Use.SHARED, bytes, writable, "test"),
        this::produce);
  }

  private void produce(OutputKind kind, byte[] data) {
    assertThat(kind).isEqualTo(OutputKind.DISK);
    outputs.add(DiskRequest.parse(data));
  }

  @Test
  void refusesForgedStateWhoseRequestWasNeverMade() {
    byte[] idle = RoundTrip.save(block);
    ask(0, VirtioBlock.IN, 3, SECTOR);
    ByteBuffer forged = ByteBuffer.wrap(RoundTrip.save(block));
    forged.putLong(idle.length - Long.BYTES - Integer.BYTES, 0); // the number of requests made
    VirtioRemoteDisk fresh = newBlock(true);
    assertThatThrownBy(() -> fresh.restore(forged)).hasMessageContaining("impossible number: 0");
  }

  @Test
  void secondDiskLiesBehindTheFirstAndEndsWhereItDoes() {
    Drives parts = Drives.parse("part:4096ro part:2048rw");
    RemoteDisk whole = new RemoteDisk(Use.SHARED, 12 * SECTOR, true, "test", parts);
    driver = new FakeDriver();
    RemoteDisks disks =
        new RemoteDisks(
            whole,
            (_, _, create) ->
                block = (VirtioRemoteDisk) create.apply(new Slot(high -> {}, driver.dma, false)),
            this::produce);
    driver.drive(block);
    driver.start(1);

    ask(0, VirtioBlock.OUT, 3, SECTOR);
    ask(3, VirtioBlock.OUT, 4, SECTOR);

    assertThat(outputs).singleElement().extracting(DiskRequest::offset).isEqualTo(11L * SECTOR);
    assertThat(disks.outstanding())
        .singleElement()
        .extracting(DiskRequest::offset)
        .isEqualTo(11L * SECTOR);
    assertThat(status(SECOND)).isEqualTo(IO_ERROR);
    assertThat(DiskConfig.parse(whole.canonicalText())).isEqualTo(whole);
  }

  @Test
  void readWaitsForDataAndProducesNoOutput() {
    ask(0, VirtioBlock.IN, 3, 2 * SECTOR);
    assertThat(outputs).isEmpty();
    assertThat(driver.usedIndex(0)).isZero();
    DiskRequest asked = block.requests.outstanding().get(0);
    assertThat(asked.operation()).isEqualTo(Operation.READ);
    assertThat(asked.offset()).isEqualTo(3 * SECTOR);
    assertThat(asked.length()).isEqualTo(2 * SECTOR);
    block.requests.receiveData(0, 0, filled(SECTOR, 7));
    assertThat(line).as("interrupt with half of the data").isFalse();
    block.requests.receiveData(0, SECTOR, filled(SECTOR, 8));
    block.requests.complete(0, true);
    assertThat(dataInRam(0, 2 * SECTOR)).startsWith(7).endsWith(8);
    assertThat(status(0)).isEqualTo(OK);
    assertThat(driver.usedLength(0, 0)).isEqualTo(2 * SECTOR + 1);
    assertThat(line).isTrue();
    assertThat(block.requests.outstanding()).isEmpty();
  }

  @Test
  void writeIsOutputWithDataCopiedAtStart() {
    driver.memory.write(DATA, filled(SECTOR, 5), 0, SECTOR);
    ask(0, VirtioBlock.OUT, 9, SECTOR);
    driver.memory.write(DATA, filled(SECTOR, 6), 0, SECTOR);
    assertThat(outputs).hasSize(1);
    assertThat(outputs.get(0).operation()).isEqualTo(Operation.WRITE);
    assertThat(outputs.get(0).offset()).isEqualTo(9 * SECTOR);
    assertThat(outputs.get(0).data()).containsOnly(5);
    assertThat(status(0)).isEqualTo(UNTOUCHED);
    block.requests.complete(0, true);
    assertThat(status(0)).isEqualTo(OK);
    assertThat(driver.usedLength(0, 0)).isEqualTo(1);
  }

  @Test
  void writeOfDriverWithoutFlushIsDurableWhenItCompletes() {
    driver.features = 0;
    driver.start(1);
    ask(0, VirtioBlock.OUT, 9, SECTOR);
    block.requests.complete(0, true);
    assertThat(status(0)).isEqualTo(UNTOUCHED);
    assertThat(block.requests.outstanding())
        .extracting(DiskRequest::operation)
        .containsExactly(Operation.FLUSH);
    block.requests.complete(1, true);
    assertThat(status(0)).isEqualTo(OK);
    assertThat(driver.usedLength(0, 0)).isEqualTo(1);
  }

  @Test
  void largeTransfersHappenInParts() {
    int part = 8 << 20;
    int length = 2 * part + SECTOR;
    driver = new FakeDriver(length + (1 << 20));
    driver.features = VirtioBlock.FEATURE_FLUSH;
    block = newBlock(length, true);
    driver.drive(block);
    driver.start(1);

    ask(0, VirtioBlock.IN, 0, length);
    for (int number = 0; number < 3; number++) {
      assertThat(driver.usedIndex(0)).isZero();
      DiskRequest asked = block.requests.outstanding().get(0);
      assertThat(asked.offset()).isEqualTo((long) number * part);
      assertThat(asked.length()).isEqualTo(number == 2 ? SECTOR : part);
      block.requests.receiveData(number, 0, filled(asked.length(), number + 1));
      block.requests.complete(number, true);
    }
    byte[] data = dataInRam(0, length);
    assertThat(List.of(data[0], data[part - 1], data[part], data[2 * part - 1], data[2 * part]))
        .containsExactly((byte) 1, (byte) 1, (byte) 2, (byte) 2, (byte) 3);
    assertThat(status(0)).isEqualTo(OK);
    assertThat(driver.usedLength(0, 0)).isEqualTo(length + 1);

    ask(0, VirtioBlock.OUT, 0, length);
    block.requests.complete(3, true);
    assertThat(outputs).extracting(DiskRequest::offset).containsExactly(0L, (long) part);
    assertThat(outputs.get(1).data()[0]).isEqualTo((byte) 2);
    block.requests.complete(4, false);
    assertThat(status(0)).as("a part has failed").isEqualTo(IO_ERROR);
    assertThat(block.requests.outstanding()).isEmpty();

    ask(0, VirtioBlock.IN, 0, length);
    block.requests.complete(5, true);
    RoundTrip.check(block, newBlock(length, true), 0x100, 4);
  }

  @Test
  void completesRequestsOutOfOrder() {
    ask(0, VirtioBlock.IN, 0, SECTOR);
    ask(3, VirtioBlock.FLUSH, 0, 0);
    assertThat(block.requests.outstanding())
        .extracting(DiskRequest::number)
        .containsExactly(0L, 1L);
    block.requests.complete(1, true);
    assertThat(driver.usedHead(0, 0)).isEqualTo(3);
    assertThat(block.requests.outstanding()).extracting(DiskRequest::number).containsExactly(0L);
    block.requests.complete(0, false);
    assertThat(driver.usedHead(0, 1)).isZero();
    assertThat(status(0)).isEqualTo(IO_ERROR);
    assertThat(dataInRam(0, SECTOR)).containsOnly(UNTOUCHED);
    assertThat(block.requests.outstanding()).isEmpty();
  }

  @Test
  void discardAndWriteZeroesPassRangeOn() {
    range(VirtioBlock.DISCARD, 4, 8, 0);
    range(VirtioBlock.WRITE_ZEROES, 5, 9, 0);
    range(VirtioBlock.WRITE_ZEROES, 6, 10, 1);
    assertThat(outputs)
        .extracting(DiskRequest::operation, DiskRequest::offset, DiskRequest::length)
        .containsExactly(
            tuple(Operation.DISCARD, 4L * SECTOR, 8 * SECTOR),
            tuple(Operation.WRITE_ZEROES, 5L * SECTOR, 9 * SECTOR),
            tuple(Operation.WRITE_ZEROES_AND_UNMAP, 6L * SECTOR, 10 * SECTOR));
  }

  @Test
  void answersInvalidRangesImmediately() {
    assertThat(range(VirtioBlock.DISCARD, SECTORS - 1, 2, 0)).isEqualTo(IO_ERROR);
    assertThat(range(VirtioBlock.WRITE_ZEROES, -1, 1, 0)).isEqualTo(IO_ERROR);
    assertThat(range(VirtioBlock.WRITE_ZEROES, 0, 0xffff_ffffL, 0)).isEqualTo(IO_ERROR);
    assertThat(range(VirtioBlock.DISCARD, 0, 1, 1)).as("flag of another").isEqualTo(UNSUPPORTED);
    assertThat(range(VirtioBlock.WRITE_ZEROES, 0, 1, 6)).isEqualTo(UNSUPPORTED);
    assertThat(range(VirtioBlock.DISCARD, 1, 0, 0)).as("nothing to do").isEqualTo(OK);
    ask(0, VirtioBlock.OUT, SECTORS, SECTOR);
    assertThat(status(0)).isEqualTo(IO_ERROR);
    assertThat(outputs).isEmpty();
    assertThat(block.requests.outstanding()).isEmpty();
  }

  @Test
  void readOnlyDiskProducesNoOutput() {
    block = newBlock(false);
    driver.drive(block);
    driver.start(1);
    assertThat(driver.register(VirtioDevice.DEVICE_FEATURES))
        .isEqualTo(1 << 2 | 1 << 5 | 1 << 6 | 1 << 9 | 1 << 28);
    ask(0, VirtioBlock.OUT, 0, SECTOR);
    assertThat(status(0)).isEqualTo(IO_ERROR);
    assertThat(outputs).isEmpty();
  }

  @Test
  void newRequestsWaitForThoseFromBeforeReset() {
    ask(0, VirtioBlock.OUT, 1, SECTOR);
    driver.start(1); // resets
    driver.setAvailableIndex(0, 0);
    fillBuffers();
    ask(3, VirtioBlock.OUT, 2, SECTOR);
    assertThat(block.requests.outstanding()).as("the old one alone").hasSize(1);
    block.requests.complete(0, true);
    assertThat(status(0)).as("status of the old one").isEqualTo(UNTOUCHED);
    assertThat(driver.usedIndex(0)).isZero();
    assertThat(block.requests.outstanding()).extracting(DiskRequest::number).containsExactly(1L);
    block.requests.complete(1, true);
    assertThat(driver.usedHead(0, 0)).isEqualTo(3);
    assertThat(status(SECOND)).isEqualTo(OK);
  }

  @Test
  void dropsDataForRequestsFromBeforeReset() {
    ask(0, VirtioBlock.IN, 0, SECTOR);
    block.write(VirtioDevice.STATUS, 4, 0);
    block.requests.receiveData(0, 0, filled(SECTOR, 9));
    block.requests.complete(0, true);
    assertThat(dataInRam(0, SECTOR)).containsOnly(UNTOUCHED);
    assertThat(block.requests.outstanding()).isEmpty();
  }

  @Test
  void rejectsUnexpectedAnswers() {
    assertThatThrownBy(() -> block.requests.complete(0, true))
        .isInstanceOf(IllegalStateException.class);
    ask(0, VirtioBlock.IN, 0, SECTOR);
    for (int offset : new int[] {-1, 1, SECTOR, Integer.MAX_VALUE, Integer.MIN_VALUE}) {
      assertThatThrownBy(() -> block.requests.receiveData(0, offset, new byte[SECTOR]))
          .as("offset %d", offset)
          .isInstanceOf(IllegalStateException.class);
    }
    block.requests.complete(0, true);
    assertThatThrownBy(() -> block.requests.complete(0, true))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void limitsOutstandingRequests() {
    driver.memory.write(DATA, filled(4 * SECTOR, 1), 0, 4 * SECTOR);
    header(0, VirtioBlock.OUT, 0);
    driver.descriptor(0, 0, HEADER, 16, NEXT, 1);
    driver.descriptor(0, 1, DATA, 4 * SECTOR, NEXT, 2);
    driver.descriptor(0, 2, STATUS, 1, WRITE, 0);
    for (int round = 0; round < 17; round++) {
      for (int i = 0; i < FakeDriver.QUEUE_SIZE; i++) {
        driver.makeAvailable(0, 0);
      }
      driver.kick(0);
    }
    assertThat(block.requests.outstanding()).hasSize(128);
    int served = driver.usedIndex(0);
    block.requests.complete(5, true);
    assertThat(driver.usedIndex(0)).isEqualTo(served + 1);
    assertThat(block.requests.outstanding()).as("one out, one in").hasSize(128);
  }

  @Test
  void savesAndRestoresOutstandingRequests() {
    driver.memory.write(DATA, filled(SECTOR, 5), 0, SECTOR);
    ask(0, VirtioBlock.OUT, 9, SECTOR);
    ask(3, VirtioBlock.IN, 2, SECTOR);
    VirtioBlock other = newBlock(true);
    RoundTrip.check(block, other, 0x100, 4);
  }

  @Test
  void fingerprintCoversDataToWrite() {
    byte[] first = fingerprintWith(1);
    assertThat(fingerprintWith(1)).isEqualTo(first);
    assertThat(fingerprintWith(2)).isNotEqualTo(first);
  }

  private byte[] fingerprintWith(int value) {
    driver.setAvailableIndex(0, 0);
    plugIn();
    driver.memory.write(DATA, filled(SECTOR, value), 0, SECTOR);
    ask(0, VirtioBlock.OUT, 9, SECTOR);
    StateWriter out = new StateWriter();
    block.fingerprint(out);
    return out.toBytes();
  }

  private static byte[] filled(int length, int value) {
    byte[] bytes = new byte[length];
    Arrays.fill(bytes, (byte) value);
    return bytes;
  }

  private void fillBuffers() {
    for (long place : new long[] {0, SECOND}) {
      driver.memory.write(STATUS + place, filled(1, UNTOUCHED), 0, 1);
    }
  }

  /** Submits a request with three descriptors starting at {@code head}, which is 0 or 3. */
  private void ask(int head, int type, long sector, int length) {
    long place = head == 0 ? 0 : SECOND;
    header(place, type, sector);
    boolean writes = type == VirtioBlock.OUT;
    if (!writes && length > 0) {
      driver.memory.write(DATA + place, filled(length, UNTOUCHED), 0, length);
    }
    driver.memory.write(STATUS + place, filled(1, UNTOUCHED), 0, 1);
    driver.descriptor(0, head, HEADER + place, 16, NEXT, length == 0 ? head + 2 : head + 1);
    driver.descriptor(
        0, head + 1, DATA + place, Math.max(1, length), writes ? NEXT : NEXT | WRITE, head + 2);
    driver.descriptor(0, head + 2, STATUS + place, 1, WRITE, 0);
    driver.makeAvailable(0, head);
    driver.kick(0);
  }

  private int range(int type, long sector, long sectors, int flags) {
    ByteBuffer range = ByteBuffer.allocate(16).order(ByteOrder.LITTLE_ENDIAN);
    range.putLong(sector).putInt((int) sectors).putInt(flags);
    driver.memory.write(DATA, range.array(), 0, 16);
    header(0, type, 0);
    driver.memory.write(STATUS, filled(1, UNTOUCHED), 0, 1);
    driver.descriptor(0, 0, HEADER, 16, NEXT, 1);
    driver.descriptor(0, 1, DATA, 16, NEXT, 2);
    driver.descriptor(0, 2, STATUS, 1, WRITE, 0);
    driver.makeAvailable(0, 0);
    driver.kick(0);
    return status(0);
  }

  private void header(long place, int type, long sector) {
    driver.memory.putInt(HEADER + place, type);
    driver.memory.putInt(HEADER + place + 4, 0);
    driver.memory.putLong(HEADER + place + 8, sector);
  }

  private int status(long place) {
    return driver.memory.getByte(STATUS + place);
  }

  private byte[] dataInRam(long place, int length) {
    byte[] data = new byte[length];
    driver.memory.read(DATA + place, data, 0, length);
    return data;
  }
}
