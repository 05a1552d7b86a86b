package vmft.device.virtio;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.device.virtio.FakeDriver.INDIRECT;
import static vmft.device.virtio.FakeDriver.NEXT;
import static vmft.device.virtio.FakeDriver.QUEUE_SIZE;
import static vmft.device.virtio.FakeDriver.RAM;
import static vmft.device.virtio.FakeDriver.RAM_BYTES;
import static vmft.device.virtio.FakeDriver.WRITE;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import vmft.device.RoundTrip;
import vmft.device.virtio.VirtioDevice.Slot;

/** Rings that violate the specification, by mistake or on purpose. */
class MalformedQueueTest {
  private static final int TRANSMIT = 1;
  private static final long BUFFER = RAM + 0x8000;
  private static final int CONFIGURATION_CHANGE = 2;

  private final FakeDriver driver = new FakeDriver();
  private final List<byte[]> sent = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private boolean line;
  private final VirtioNet net =
      new VirtioNet(
          new Slot(high -> line = high, driver.dma, false, note -> notes.add(note.text())),
          (kind, data) -> sent.add(data),
          new byte[6]);

  @BeforeEach
  void plugIn() {
    driver.drive(net);
  }

  static Stream<Arguments> brokenRequests() {
    return Stream.of(
        broken("a head beyond the table", d -> d.makeAvailable(TRANSMIT, QUEUE_SIZE)),
        broken("a next beyond the table", d -> offer(d, BUFFER, 80, NEXT, 0xffff)),
        broken("a chain that is a loop", d -> offer(d, BUFFER, 80, NEXT, 0)),
        broken("a buffer of no bytes", d -> offer(d, BUFFER, 0, 0, 0)),
        broken("a buffer below RAM", d -> offer(d, RAM - 1, 80, 0, 0)),
        broken("a buffer across the end of RAM", d -> offer(d, RAM + RAM_BYTES - 79, 80, 0, 0)),
        broken("a buffer of 4 GiB", d -> offer(d, BUFFER, 0xffff_ffffL, 0, 0)),
        broken("a buffer at the end of addresses", d -> offer(d, -40, 80, 0, 0)),
        broken("a negative address", d -> offer(d, Long.MIN_VALUE, 80, 0, 0)),
        broken("an indirect descriptor", d -> offer(d, BUFFER, 80, INDIRECT, 0)),
        broken("an indirect table of a fraction", d -> offerIndirect(d, BUFFER, 24, 0, 0)),
        broken("an indirect table of no entries", d -> offerIndirect(d, BUFFER, 0, 0, 0)),
        broken("a huge indirect table", d -> offerIndirect(d, BUFFER, 1025 * 16, 0, 0)),
        broken("an indirect table outside RAM", d -> offerIndirect(d, RAM - 16, 16, 0, 0)),
        broken("an indirect table with a successor", d -> offerIndirect(d, BUFFER, 16, NEXT, 0)),
        broken("an indirect table in another", d -> offerIndirect(d, BUFFER, 16, 0, INDIRECT)),
        broken("an indirect table that is a loop", d -> offerIndirect(d, BUFFER, 16, 0, NEXT)),
        broken(
            "an indirect table that is the queue's own",
            d -> offerIndirect(d, RAM + 0x1000, 16, 0, 0)),
        broken("a packet shorter than its header", d -> offer(d, BUFFER, 11, 0, 0)),
        broken("a writable packet", d -> offer(d, BUFFER, 80, WRITE, 0)),
        broken("a readable buffer behind a writable one", MalformedQueueTest::offerMixed),
        broken("more requests than entries", d -> d.setAvailableIndex(TRANSMIT, QUEUE_SIZE + 1)),
        broken("an index that went backwards", d -> d.setAvailableIndex(TRANSMIT, -1)));
  }

  private static Arguments broken(String what, Consumer<FakeDriver> request) {
    return Arguments.of(what, request);
  }

  private static void offer(FakeDriver driver, long address, long length, int flags, int next) {
    driver.descriptor(TRANSMIT, 0, address, length, flags, next);
    driver.makeAvailable(TRANSMIT, 0);
  }

  /** The first entry of the table names 80 bytes. */
  private static void offerIndirect(
      FakeDriver driver, long table, long length, int flags, int flagsOfEntry) {
    driver.features = FakeDriver.INDIRECT_DESCRIPTORS;
    driver.start(2);
    driver.memory.putLong(BUFFER, BUFFER + 0x1000);
    driver.memory.putInt(BUFFER + 8, 80);
    driver.memory.putShort(BUFFER + 12, flagsOfEntry);
    offer(driver, table, length, INDIRECT | flags, 0);
  }

  @Test
  void indirectTableEndsChain() {
    offerIndirect(driver, BUFFER, 16, 0, 0);
    driver.descriptor(TRANSMIT, 1, BUFFER + 0x2000, 10, NEXT, 0);
    driver.makeAvailable(TRANSMIT, 1);
    driver.kick(TRANSMIT);
    assertThat(driver.needsReset()).isFalse();
    assertThat(sent).extracting(frame -> frame.length).containsExactly(80 - 12, 90 - 12);
  }

  private static void offerMixed(FakeDriver driver) {
    driver.descriptor(TRANSMIT, 0, BUFFER, 80, NEXT | WRITE, 1);
    driver.descriptor(TRANSMIT, 1, BUFFER, 80, 0, 0);
    driver.makeAvailable(TRANSMIT, 0);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("brokenRequests")
  void deviceRequestsResetAndStops(String what, Consumer<FakeDriver> request) {
    driver.start(2);
    request.accept(driver);
    driver.kick(TRANSMIT);
    assertThat(driver.needsReset()).isTrue();
    assertThat(driver.register(VirtioDevice.INTERRUPT_STATUS)).isEqualTo(CONFIGURATION_CHANGE);
    assertThat(line).isTrue();
    assertThat(sent).isEmpty();
    assertThat(driver.usedIndex(TRANSMIT)).isZero();
    assertThat(driver.bytesReportedWritten).isZero();
  }

  @Test
  void servesRequestsBeforeMalformedOne() {
    driver.start(2);
    offer(driver, BUFFER, 80, 0, 0);
    driver.makeAvailable(TRANSMIT, QUEUE_SIZE);
    driver.kick(TRANSMIT);
    assertThat(sent).hasSize(1);
    assertThat(driver.usedIndex(TRANSMIT)).isEqualTo(1);
    assertThat(driver.needsReset()).isTrue();
    assertThat(driver.register(VirtioDevice.INTERRUPT_STATUS)).isEqualTo(3);
  }

  @Test
  void operatorLearnsOnceForEachResetWhyDeviceStopped() {
    driver.start(2);
    offer(driver, BUFFER, 0, 0, 0);
    driver.kick(TRANSMIT);
    driver.kick(TRANSMIT);
    assertThat(notes)
        .containsExactly(
            "virtio network card stopped until the guest resets it: buffer: expected at least one"
                + " byte in RAM, found 0 bytes at 0x80008000");
    driver.negotiate();
    driver.setAddresses(TRANSMIT, QUEUE_SIZE, 0);
    makeReady();
    makeReady();
    assertThat(notes).hasSize(2);
    assertThat(notes.get(1)).contains("stopped", "descriptor table: expected");
  }

  @Test
  void brokenDeviceWorksAgainAfterReset() {
    driver.start(2);
    offer(driver, BUFFER, 0, 0, 0);
    driver.kick(TRANSMIT);
    driver.kick(TRANSMIT);
    driver.register(VirtioDevice.STATUS, 0x0f);
    assertThat(driver.needsReset()).isTrue();
    assertThat(net.acceptsFrame()).isFalse();

    driver.setAvailableIndex(TRANSMIT, 0);
    driver.start(2);
    offer(driver, BUFFER, 80, 0, 0);
    driver.kick(TRANSMIT);
    assertThat(driver.needsReset()).isFalse();
    assertThat(sent).hasSize(1);
  }

  @Test
  void ringsOutsideRamBreakDevice() {
    driver.negotiate();
    driver.setAddresses(TRANSMIT, QUEUE_SIZE, RAM + RAM_BYTES - 0x100);
    makeReady();
    assertThat(driver.register(VirtioDevice.QUEUE_READY)).isZero();
    assertThat(driver.needsReset()).isTrue();
    assertThat(line).as("no interrupt before the driver is ready").isFalse();
  }

  @Test
  void invalidQueueSizeBreaksDevice() {
    for (int size : new int[] {1025, 1 << 16, -1}) {
      driver.negotiate();
      driver.setAddresses(TRANSMIT, size, RAM);
      makeReady();
      assertThat(driver.needsReset()).as("size %d", size).isTrue();
    }
  }

  private void makeReady() {
    driver.register(VirtioDevice.QUEUE_READY, 1);
    net.service();
  }

  @Test
  void readableReceiveBufferBreaksDevice() {
    driver.start(2);
    driver.descriptor(0, 0, BUFFER, 2000, 0, 0);
    driver.makeAvailable(0, 0);
    assertThat(net.acceptsFrame()).isTrue();
    net.receive(new byte[60], 0);
    assertThat(driver.needsReset()).isTrue();
  }

  @Test
  void randomRingsNeverEscapeRamAndTwinsStayEqual() {
    for (long seed = 0; seed < 300; seed++) {
      assertThat(runRandomly(seed)).as("seed %d", seed).isEqualTo(runRandomly(seed));
    }
  }

  private static byte[] runRandomly(long seed) {
    FakeDriver driver = new FakeDriver();
    VirtioNet net =
        new VirtioNet(new Slot(high -> {}, driver.dma, false), (kind, data) -> {}, new byte[6]);
    driver.drive(net);
    driver.start(2);
    Random random = new Random(seed);
    for (int step = 0; step < 40; step++) {
      int queue = random.nextInt(2);
      long address = RAM + random.nextInt(RAM_BYTES) - (random.nextInt(20) == 0 ? RAM_BYTES : 0);
      int length = 1 << random.nextInt(16);
      driver.descriptor(
          queue, random.nextInt(8), address, length, random.nextInt(4), random.nextInt(9));
      driver.makeAvailable(queue, random.nextInt(8));
      driver.kick(queue);
      if (net.acceptsFrame()) {
        net.receive(new byte[14 + random.nextInt(1500)], 0);
      }
      if (driver.needsReset() && random.nextBoolean()) {
        driver.start(2);
      }
    }
    return RoundTrip.save(net);
  }
}
