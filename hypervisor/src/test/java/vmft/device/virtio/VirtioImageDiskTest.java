package vmft.device.virtio;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static vmft.device.virtio.FakeDriver.NEXT;
import static vmft.device.virtio.FakeDriver.RAM;
import static vmft.device.virtio.FakeDriver.WRITE;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import vmft.device.RoundTrip;
import vmft.device.disk.ImageDisk;
import vmft.device.disk.MemoryDisk;
import vmft.device.disk.OverlayDisk;
import vmft.device.virtio.VirtioDevice.Slot;

class VirtioImageDiskTest {
  private static final int SECTOR = 512;
  private static final long HEADER = RAM + 0x8000;
  private static final long STATUS = RAM + 0x8400;
  private static final long DATA = RAM + 0x9000;
  private static final int OK = 0;
  private static final int IO_ERROR = 1;
  private static final int UNSUPPORTED = 2;
  private static final int UNTOUCHED = 0xee;

  private FakeDriver driver = new FakeDriver();
  private final MemoryDisk image = new MemoryDisk(64 << 10);
  private boolean line;
  private VirtioBlock block;

  @BeforeEach
  void plugInWritableDisk() {
    block =
        new VirtioImageDisk(new Slot(high -> line = high, driver.dma, false), image.copyOnWrite());
    driver.drive(block);
    driver.start(1);
  }

  private void plugInReadOnlyDisk() {
    block = new VirtioImageDisk(new Slot(high -> line = high, driver.dma, false), image.readOnly());
    driver.drive(block);
    driver.start(1);
  }

  @Test
  void reportsCapacityAndLimits() {
    assertThat(driver.register(VirtioDevice.DEVICE_ID)).isEqualTo(2);
    assertThat(driver.register(VirtioDevice.CONFIG)).isEqualTo(128);
    assertThat(driver.register(VirtioDevice.CONFIG + 4)).isZero();
    assertThat(driver.register(VirtioDevice.CONFIG + 12)).as("seg_max").isEqualTo(126);
    assertThat(driver.register(VirtioDevice.CONFIG + 20)).as("blk_size").isEqualTo(512);
    assertThat(driver.register(VirtioDevice.CONFIG + 24)).isZero();
    assertThat(driver.register(VirtioDevice.DEVICE_FEATURES))
        .isEqualTo(1 << 2 | 1 << 6 | 1 << 9 | 1 << 28);
  }

  @Test
  void readReturnsImageContent() {
    assertThat(transfer(VirtioBlock.IN, 3, 2 * SECTOR)).isEqualTo(OK);
    assertThat(dataInRam(2 * SECTOR)).isEqualTo(ofImage(3 * SECTOR, 5 * SECTOR));
    assertThat(driver.usedLength(0, 0)).isEqualTo(2 * SECTOR + 1);
    assertThat(line).isTrue();
  }

  @Test
  void readsBackWritesWithoutChangingImage() {
    byte[] before = image.content().clone();
    byte[] data = new byte[SECTOR];
    Arrays.fill(data, (byte) 0x5a);
    driver.memory.write(DATA, data, 0, data.length);
    assertThat(transfer(VirtioBlock.OUT, 9, SECTOR)).isEqualTo(OK);
    assertThat(driver.usedLength(0, 0)).isEqualTo(1);
    assertThat(transfer(VirtioBlock.IN, 9, SECTOR)).isEqualTo(OK);
    assertThat(dataInRam(SECTOR)).isEqualTo(data);
    assertThat(image.content()).isEqualTo(before);
  }

  @Test
  void bufferBoundariesDoNotMatter() {
    header(VirtioBlock.IN, 1);
    driver.descriptor(0, 0, HEADER, 7, NEXT, 1);
    driver.descriptor(0, 1, HEADER + 7, 9, NEXT, 2);
    driver.descriptor(0, 2, DATA, 100, NEXT | WRITE, 3);
    driver.descriptor(0, 3, DATA + 100, SECTOR + 1 - 100, WRITE, 0);
    submit();
    assertThat(dataInRam(SECTOR)).isEqualTo(ofImage(SECTOR, 2 * SECTOR));
    assertThat(driver.memory.getByte(DATA + SECTOR)).as("status").isEqualTo(OK);
  }

  @Test
  void headerAndDataMayShareBuffer() {
    header(VirtioBlock.OUT, 2);
    driver.descriptor(0, 0, HEADER, 16 + SECTOR, NEXT, 1);
    driver.descriptor(0, 1, STATUS, 1, WRITE, 0);
    submit();
    assertThat(status()).isEqualTo(OK);
    byte[] written = new byte[SECTOR];
    driver.memory.read(HEADER + 16, written, 0, SECTOR);
    transfer(VirtioBlock.IN, 2, SECTOR);
    assertThat(dataInRam(SECTOR)).isEqualTo(written);
  }

  @Test
  void transferBeyondEndOfDiskFailsWithoutEffect() {
    assertThat(transfer(VirtioBlock.IN, 127, 2 * SECTOR)).isEqualTo(IO_ERROR);
    assertThat(dataInRam(2)).containsOnly((byte) UNTOUCHED);
    assertThat(driver.usedLength(0, 0)).isZero();
    assertThat(transfer(VirtioBlock.OUT, 128, SECTOR)).isEqualTo(IO_ERROR);
    assertThat(transfer(VirtioBlock.IN, -1, SECTOR)).isEqualTo(IO_ERROR);
    assertThat(transfer(VirtioBlock.IN, Long.MAX_VALUE, SECTOR)).isEqualTo(IO_ERROR);
    assertThat(driver.needsReset()).isFalse();
  }

  /** U-Boot reads a whole kernel with one request. */
  @Test
  void transfersMayBeLargerThanLinuxMakesThem() {
    int length = 17 << 20;
    MemoryDisk large = new MemoryDisk(length);
    ImageDisk config = new ImageDisk(ImageDisk.Mode.COPY_ON_WRITE, length, 32, MemoryDisk.SHA256);
    driver = new FakeDriver(length + (1 << 20));
    block =
        new VirtioImageDisk(
            new Slot(high -> line = high, driver.dma, false), new OverlayDisk(large, config));
    driver.drive(block);
    driver.start(1);
    assertThat(transfer(VirtioBlock.IN, 0, length)).isEqualTo(OK);
    assertThat(driver.usedLength(0, 0)).isEqualTo(length + 1);
    assertThat(Arrays.equals(dataInRam(length), large.content())).isTrue();

    byte[] data = dataInRam(length);
    data[length - 1] ^= 1;
    driver.memory.write(DATA, data, 0, length);
    assertThat(transfer(VirtioBlock.OUT, 0, length)).isEqualTo(OK);
    assertThat(transfer(VirtioBlock.IN, 0, length)).isEqualTo(OK);
    assertThat(Arrays.equals(dataInRam(length), data)).isTrue();
  }

  /** The second request would arrive in the middle of the first one's work. */
  @Test
  void readThatMakesMoreRequestsAvailableIsTheLastOfItsStop() {
    long availableRing = RAM + 0x400;
    int offset = 5 * SECTOR;
    image.content()[offset + 2] = 8; // the available index
    image.content()[offset + 3] = 0;
    header(VirtioBlock.IN, 5);
    driver.descriptor(0, 0, HEADER, 16, NEXT, 1);
    driver.descriptor(0, 1, availableRing, SECTOR, NEXT | WRITE, 2);
    driver.descriptor(0, 2, STATUS, 1, WRITE, 0);
    submit();
    assertThat(driver.availableIndex(0)).isEqualTo(8);
    assertThat(driver.usedIndex(0)).isEqualTo(1);
  }

  @Test
  void largeRequestsTakeSeveralStopsAndSurviveSnapshotsInBetween() {
    int length = 20 << 20;
    MemoryDisk large = new MemoryDisk(length);
    ImageDisk config = new ImageDisk(ImageDisk.Mode.READ_ONLY, length, 0, MemoryDisk.SHA256);
    driver = new FakeDriver(length + (1 << 20));
    Slot slot = new Slot(high -> line = high, driver.dma, false);
    block = new VirtioImageDisk(slot, new OverlayDisk(large, config));
    driver.drive(block);
    driver.start(1);
    header(VirtioBlock.IN, 0);
    driver.descriptor(0, 0, HEADER, 16, NEXT, 1);
    driver.descriptor(0, 1, DATA, length, NEXT | WRITE, 2);
    driver.descriptor(0, 2, STATUS, 1, WRITE, 0);
    driver.makeAvailable(0, 0);
    driver.register(VirtioDevice.QUEUE_NOTIFY, 0);
    block.service();
    int stops = 0;
    while (block.hasPostponed()) {
      assertThat(driver.usedIndex(0)).isZero();
      VirtioBlock restored = new VirtioImageDisk(slot, new OverlayDisk(large, config));
      restored.restore(ByteBuffer.wrap(RoundTrip.save(block)));
      block = restored;
      long before = driver.bytesReportedWritten;
      block.servicePostponed();
      assertThat(driver.bytesReportedWritten - before).isBetween(1L, 9L << 20);
      stops++;
    }
    assertThat(stops).isEqualTo(3);
    assertThat(status()).isEqualTo(OK);
    assertThat(Arrays.equals(dataInRam(length), large.content())).isTrue();
  }

  @Test
  void olderSnapshotsRestore() {
    byte[] now = RoundTrip.save(block);
    ByteBuffer older = ByteBuffer.wrap(now, 0, now.length - Long.BYTES);
    VirtioBlock restored =
        new VirtioImageDisk(new Slot(high -> {}, driver.dma, false), image.copyOnWrite());
    restored.restore(older);
    assertThat(older.hasRemaining()).isFalse();
    assertThat(RoundTrip.save(restored)).isEqualTo(now);
  }

  @Test
  void requestTypesOfOldDriversWork() {
    int barrier = 1 << 31;
    assertThat(withoutData(5)).as("FLUSH_OUT").isEqualTo(OK);
    assertThat(transfer(VirtioBlock.OUT | barrier, 0, SECTOR)).isEqualTo(OK);
  }

  @Test
  void readsBeforeDriverHasFinishedItsSetup() {
    driver.negotiate();
    driver.setAvailableIndex(0, 0);
    driver.setUp(0);
    assertThat(transfer(VirtioBlock.IN, 0, SECTOR)).isEqualTo(OK);
  }

  @Test
  void partialSectorFails() {
    assertThat(transfer(VirtioBlock.IN, 0, SECTOR - 1)).isEqualTo(IO_ERROR);
    assertThat(transfer(VirtioBlock.OUT, 0, SECTOR + 1)).isEqualTo(IO_ERROR);
  }

  @Test
  void readOnlyDiskRejectsWrites() {
    plugInReadOnlyDisk();
    assertThat(driver.register(VirtioDevice.DEVICE_FEATURES) & 1 << 5).isNotZero();
    assertThat(transfer(VirtioBlock.OUT, 0, SECTOR)).isEqualTo(IO_ERROR);
    assertThat(transfer(VirtioBlock.IN, 0, SECTOR)).isEqualTo(OK);
    assertThat(dataInRam(SECTOR)).isEqualTo(ofImage(0, SECTOR));
  }

  @Test
  void flushCompletesImmediately() {
    assertThat(withoutData(VirtioBlock.FLUSH)).isEqualTo(OK);
    assertThat(driver.usedLength(0, 0)).isEqualTo(1);
  }

  @Test
  void unknownRequestIsUnsupported() {
    assertThat(withoutData(11)).as("discard").isEqualTo(UNSUPPORTED);
    assertThat(withoutData(-1)).isEqualTo(UNSUPPORTED);
  }

  @Test
  void identifierIsDerivedFromImageDigest() {
    assertThat(transfer(VirtioBlock.GET_ID, 0, 20)).isEqualTo(OK);
    assertThat(new String(dataInRam(20), US_ASCII)).isEqualTo("vmft-abababababababa");
    assertThat(driver.usedLength(0, 0)).isEqualTo(21);
    assertThat(transfer(VirtioBlock.GET_ID, 0, 4)).isEqualTo(OK);
    assertThat(new String(dataInRam(4), US_ASCII)).isEqualTo("vmft");
    assertThat(driver.usedLength(0, 1)).isEqualTo(5);
  }

  @Test
  void requestWithoutHeaderOrStatusBreaksDevice() {
    header(VirtioBlock.FLUSH, 0);
    driver.descriptor(0, 0, HEADER, 16, 0, 0);
    submit();
    assertThat(driver.needsReset()).isTrue();

    driver.setAvailableIndex(0, 0);
    driver.start(1);
    driver.descriptor(0, 0, HEADER, 15, NEXT, 1);
    driver.descriptor(0, 1, STATUS, 1, WRITE, 0);
    submit();
    assertThat(driver.needsReset()).isTrue();
  }

  @Test
  void oversizedRequestFailsWithoutEffect() {
    header(VirtioBlock.IN, 0);
    driver.descriptor(0, 0, HEADER, 16, NEXT, 1);
    for (int i = 1; i < 7; i++) {
      driver.descriptor(0, i, RAM, FakeDriver.RAM_BYTES, NEXT | WRITE, i + 1);
    }
    driver.descriptor(0, 7, STATUS, 1, WRITE, 0);
    long before = driver.bytesReportedWritten;
    submit();
    assertThat(status()).isEqualTo(IO_ERROR);
    assertThat(driver.bytesReportedWritten - before).as("status and used ring").isEqualTo(11);
  }

  @Test
  void writesSurviveReset() {
    driver.memory.putLong(DATA, 0x1234_5678_9abc_def0L);
    transfer(VirtioBlock.OUT, 0, SECTOR);
    block.reset();
    driver.setAvailableIndex(0, 0);
    driver.start(1);
    transfer(VirtioBlock.IN, 0, SECTOR);
    assertThat(driver.memory.getLong(DATA)).isEqualTo(0x1234_5678_9abc_def0L);
  }

  @Test
  void savesAndRestoresState() {
    transfer(VirtioBlock.OUT, 0, SECTOR);
    VirtioBlock fresh =
        new VirtioImageDisk(new Slot(high -> {}, driver.dma, false), image.copyOnWrite());
    RoundTrip.check(block, fresh, 0x200, 9);
  }

  private int transfer(int type, long sector, int length) {
    header(type, sector);
    boolean in = (type & VirtioBlock.OUT) == 0;
    if (in) {
      byte[] untouched = new byte[length];
      Arrays.fill(untouched, (byte) UNTOUCHED);
      driver.memory.write(DATA, untouched, 0, length);
    }
    driver.descriptor(0, 0, HEADER, 16, NEXT, 1);
    driver.descriptor(0, 1, DATA, length, in ? NEXT | WRITE : NEXT, 2);
    driver.descriptor(0, 2, STATUS, 1, WRITE, 0);
    submit();
    return status();
  }

  private int withoutData(int type) {
    header(type, 0);
    driver.descriptor(0, 0, HEADER, 16, NEXT, 1);
    driver.descriptor(0, 1, STATUS, 1, WRITE, 0);
    submit();
    return status();
  }

  private void header(int type, long sector) {
    driver.memory.putInt(HEADER, type);
    driver.memory.putInt(HEADER + 4, 0);
    driver.memory.putLong(HEADER + 8, sector);
    driver.memory.putByte(STATUS, UNTOUCHED);
  }

  private void submit() {
    driver.makeAvailable(0, 0);
    driver.kick(0);
  }

  private int status() {
    return driver.memory.getByte(STATUS);
  }

  private byte[] dataInRam(int length) {
    byte[] data = new byte[length];
    driver.memory.read(DATA, data, 0, length);
    return data;
  }

  private byte[] ofImage(int from, int to) {
    return Arrays.copyOfRange(image.content(), from, to);
  }
}
