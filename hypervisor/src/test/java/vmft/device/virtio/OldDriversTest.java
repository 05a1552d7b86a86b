package vmft.device.virtio;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.device.RoundTrip;
import vmft.device.virtio.VirtioDevice.Slot;

/** Drivers that QEMU accepts although they do not follow virtio 1.0. */
class OldDriversTest {
  private static final int MAC = 1 << 5;
  private static final int TRANSMIT = 1;
  private static final int HEADER = 10;
  private static final long QUEUE = FakeDriver.RAM + 0x10000;
  private static final long BUFFER = FakeDriver.RAM + 0x20000;
  private static final int PAGE = 4096;

  private final FakeDriver driver = new FakeDriver();
  private final List<byte[]> sent = new ArrayList<>();

  private VirtioNet plugIn(boolean legacy) {
    VirtioNet net = newCard(legacy);
    driver.drive(net);
    return net;
  }

  private VirtioNet newCard(boolean legacy) {
    return new VirtioNet(
        new Slot(high -> {}, driver.dma, legacy), (kind, data) -> sent.add(data), new byte[6]);
  }

  /** xv6 does this, because it writes only the lower half of the features. */
  @Test
  void driverMayLeaveOutVersionOne() {
    VirtioNet net = plugIn(false);
    driver.register(VirtioDevice.STATUS, 3);
    driver.register(VirtioDevice.DRIVER_FEATURES, MAC);
    driver.register(VirtioDevice.STATUS, 0x0b);
    assertThat(driver.register(VirtioDevice.STATUS)).isEqualTo(0x0b);
    driver.setUp(0);
    driver.setUp(TRANSMIT);
    driver.register(VirtioDevice.STATUS, 0x0f);

    driver.descriptor(TRANSMIT, 0, BUFFER, HEADER + 60, 0, 0);
    driver.makeAvailable(TRANSMIT, 0);
    driver.kick(TRANSMIT);
    assertThat(sent.get(0)).as("frame after a header without num_buffers").hasSize(60);

    driver.descriptor(0, 0, BUFFER, 100, FakeDriver.WRITE, 0);
    driver.makeAvailable(0, 0);
    net.receive(new byte[] {7, 8, 9}, 0);
    assertThat(driver.usedLength(0, 0)).isEqualTo(HEADER + 3);
    assertThat(driver.memory.getByte(BUFFER + HEADER)).isEqualTo(7);
  }

  @Test
  void driverMaySkipFeatures() {
    plugIn(false);
    driver.setUp(TRANSMIT);
    driver.register(VirtioDevice.STATUS, 7);
    driver.descriptor(TRANSMIT, 0, BUFFER, HEADER + 60, 0, 0);
    driver.makeAvailable(TRANSMIT, 0);
    driver.kick(TRANSMIT);
    assertThat(sent).hasSize(1);
  }

  @Test
  void legacyTransportFindsQueueByPageNumber() {
    VirtioNet net = plugIn(true);
    assertThat(driver.register(VirtioDevice.VERSION)).isEqualTo(1);
    driver.register(VirtioDevice.DEVICE_FEATURES_SELECT, 1);
    assertThat(driver.register(VirtioDevice.DEVICE_FEATURES)).as("no VERSION_1").isZero();

    driver.register(VirtioDevice.LEGACY_PAGE_SIZE, PAGE);
    driver.register(VirtioDevice.STATUS, 0); // Linux and U-Boot reset the device only now
    driver.register(VirtioDevice.QUEUE_SELECT, TRANSMIT);
    assertThat(driver.register(VirtioDevice.LEGACY_QUEUE_PAGE)).isZero();
    driver.register(VirtioDevice.QUEUE_SIZE, 8);
    driver.register(VirtioDevice.LEGACY_QUEUE_ALIGNMENT, PAGE);
    driver.register(VirtioDevice.LEGACY_QUEUE_PAGE, QUEUE / PAGE);
    assertThat(driver.register(VirtioDevice.LEGACY_QUEUE_PAGE)).isEqualTo(QUEUE / PAGE);
    driver.register(VirtioDevice.STATUS, 7);

    driver.memory.putLong(QUEUE, BUFFER);
    driver.memory.putInt(QUEUE + 8, HEADER + 60);
    driver.memory.putShort(QUEUE + 8 * 16 + 2, 1); // available index
    driver.kick(TRANSMIT);
    assertThat(sent).hasSize(1);
    assertThat(driver.memory.getShort(QUEUE + PAGE + 2)).as("used index").isEqualTo(1);
    RoundTrip.check(net, newCard(true), 0x200, 7);

    driver.register(VirtioDevice.LEGACY_QUEUE_PAGE, 0);
    assertThat(driver.register(VirtioDevice.LEGACY_QUEUE_PAGE)).as("stopped").isZero();
    assertThat(driver.needsReset()).isFalse();
  }

  /** Releases that stored an alignment of 0 have saved it, too. */
  @Test
  void savedAlignmentIsChecked() {
    VirtioNet net = newCard(true);
    ByteBuffer state = ByteBuffer.wrap(RoundTrip.save(net));
    assertThat(state.getLong(36)).as("alignment").isEqualTo(PAGE);
    net.restore(state.putLong(36, 0));
    driver.drive(net);
    driver.register(VirtioDevice.QUEUE_SIZE, 8);
    driver.register(VirtioDevice.LEGACY_QUEUE_PAGE, QUEUE);
    assertThat(driver.register(VirtioDevice.LEGACY_QUEUE_PAGE)).isEqualTo(QUEUE);
  }

  /** QEMU ignores an alignment of 0, and takes an address if there is no page size. */
  @Test
  void legacyDriverMaySetNeitherPageSizeNorAlignment() {
    plugIn(true);
    driver.register(VirtioDevice.QUEUE_SELECT, TRANSMIT);
    driver.register(VirtioDevice.QUEUE_SIZE, 8);
    driver.register(VirtioDevice.LEGACY_QUEUE_ALIGNMENT, 0);
    driver.register(VirtioDevice.LEGACY_QUEUE_PAGE, QUEUE);
    assertThat(driver.register(VirtioDevice.LEGACY_QUEUE_PAGE)).isEqualTo(QUEUE);
    driver.memory.putLong(QUEUE, BUFFER);
    driver.memory.putInt(QUEUE + 8, HEADER + 60);
    driver.memory.putShort(QUEUE + 8 * 16 + 2, 1); // available index
    driver.kick(TRANSMIT);
    assertThat(sent).as("before DRIVER_OK").hasSize(1);
    assertThat(driver.memory.getShort(QUEUE + PAGE + 2)).as("used index").isEqualTo(1);
  }

  /** sDDF and Little Kernel need this. */
  @ParameterizedTest
  @ValueSource(ints = {1, 100, 256, 1024})
  void queuesHaveAnySizeAndAlignment(int size) {
    plugIn(false);
    driver.negotiate();
    long table = QUEUE + 8;
    long available = table + 16L * size + 1;
    long used = available + 4 + 2L * size + 1;
    driver.register(VirtioDevice.QUEUE_SELECT, TRANSMIT);
    driver.register(VirtioDevice.QUEUE_SIZE, size);
    driver.setAddress(VirtioDevice.QUEUE_DESCRIPTORS, table);
    driver.setAddress(VirtioDevice.QUEUE_DRIVER, available);
    driver.setAddress(VirtioDevice.QUEUE_DEVICE, used);
    driver.register(VirtioDevice.QUEUE_READY, 1);
    driver.register(VirtioDevice.STATUS, 0x0f);
    for (int i = 0; i < 1500; i++) {
      int head = i % size;
      driver.memory.putLong(table + 16L * head, BUFFER);
      driver.memory.putInt(table + 16L * head + 8, 12 + 60 + i % 100);
      driver.memory.putShort(available + 4 + 2L * head, head);
      driver.memory.putShort(available + 2, i + 1);
      driver.kick(TRANSMIT);
      assertThat(sent).hasSize(i + 1);
      assertThat(sent.get(i)).hasSize(60 + i % 100);
      assertThat(driver.memory.getInt(used + 4 + 8L * head)).isEqualTo(head);
    }
  }

  @Test
  void modernTransportHasNoLegacyRegisters() {
    plugIn(false);
    driver.register(VirtioDevice.LEGACY_PAGE_SIZE, PAGE);
    driver.register(VirtioDevice.QUEUE_SIZE, 8);
    driver.register(VirtioDevice.LEGACY_QUEUE_PAGE, QUEUE / PAGE);
    assertThat(driver.register(VirtioDevice.QUEUE_READY)).isZero();
    assertThat(driver.register(VirtioDevice.LEGACY_QUEUE_PAGE)).isZero();
  }
}
