package vmft.device.virtio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.device.StateWriter;
import vmft.device.virtio.VirtioDevice.Slot;
import vmft.packet.LargeFrame;

class VirtioNetTest {
  private static final int RECEIVE = 0;
  private static final int TRANSMIT = 1;
  private static final int HEADER = 12;
  private static final long BUFFER = RAM + 0x8000;

  /** CSUM, GUEST_CSUM, GUEST_TSO4, GUEST_TSO6, HOST_TSO4, HOST_TSO6, MRG_RXBUF */
  private static final long OFFLOADS = 0x9983;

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
  void start() {
    driver.drive(net);
    driver.start(2);
  }

  @Test
  void dropsFramesThatNoNetworkCarries() {
    driver.descriptor(1, 0, RAM + 0x8000, 12 + 65_536, 0, 0);
    driver.makeAvailable(1, 0);
    driver.kick(1);
    assertThat(sent).isEmpty();
    assertThat(driver.usedIndex(1)).isEqualTo(1);
    assertThat(driver.needsReset()).isFalse();
  }

  /** All descriptors may name the same 64 KiB. */
  @Test
  void sendsSomeMegabytesAtOneStopAndTheRestLater() {
    driver.negotiate();
    driver.register(VirtioDevice.QUEUE_SELECT, 1);
    driver.register(VirtioDevice.QUEUE_SIZE, 1024);
    driver.setAddress(VirtioDevice.QUEUE_DESCRIPTORS, RAM + 0x40000);
    driver.setAddress(VirtioDevice.QUEUE_DRIVER, RAM + 0x50000);
    driver.setAddress(VirtioDevice.QUEUE_DEVICE, RAM + 0x60000);
    driver.register(VirtioDevice.QUEUE_READY, 1);
    driver.memory.putLong(RAM + 0x40000, RAM + 0x8000);
    driver.memory.putInt(RAM + 0x40008, 12 + 65_535);
    driver.memory.putShort(RAM + 0x50002, 1024);
    driver.register(VirtioDevice.QUEUE_NOTIFY, 1);
    net.service();
    assertThat(sent).hasSize(64);
    while (net.hasPostponed()) {
      int before = sent.size();
      net.servicePostponed();
      assertThat(sent.size() - before).isBetween(1, 64);
    }
    assertThat(sent).hasSize(1024);
  }

  @Test
  void producesFrameWithoutHeaderAtNextStop() {
    byte[] frame = frame(60, 7);
    driver.memory.write(BUFFER + HEADER, frame, 0, frame.length);
    driver.descriptor(TRANSMIT, 3, BUFFER, HEADER + frame.length, 0, 0);
    driver.makeAvailable(TRANSMIT, 3);
    driver.register(VirtioDevice.QUEUE_NOTIFY, TRANSMIT);
    assertThat(sent).isEmpty();
    assertThat(net.needsService()).isTrue();

    net.service();
    assertThat(sent).containsExactly(frame);
    assertThat(driver.usedIndex(TRANSMIT)).isEqualTo(1);
    assertThat(driver.usedHead(TRANSMIT, 0)).isEqualTo(3);
    assertThat(line).isTrue();
  }

  /** A replica may follow the log of that release. */
  @Test
  void cardFromAReleaseWithoutPollingPollsOnlyAfterItsReset() {
    StateWriter out = new StateWriter();
    net.save(out);
    byte[] state = out.toBytes();
    net.restore(ByteBuffer.wrap(state, 0, state.length - Long.BYTES));
    assertThat(nextPollAfterAFrame()).isEqualTo(Long.MAX_VALUE);

    driver.setAvailableIndex(TRANSMIT, 0);
    driver.start(2);
    assertThat(nextPollAfterAFrame()).isEqualTo(1 + TransmitPolling.DISTANCE);
  }

  private long nextPollAfterAFrame() {
    driver.descriptor(TRANSMIT, 0, BUFFER, 100, 0, 0);
    driver.makeAvailable(TRANSMIT, 0);
    driver.kick(TRANSMIT);
    net.poll(1, false);
    return net.pollsAt();
  }

  @Test
  void frameMaySpanSeveralBuffers() {
    byte[] frame = frame(100, 8);
    byte[] packet = new byte[HEADER + frame.length];
    System.arraycopy(frame, 0, packet, HEADER, frame.length);
    driver.memory.write(BUFFER, packet, 0, packet.length);
    driver.descriptor(TRANSMIT, 0, BUFFER, 5, NEXT, 1);
    driver.descriptor(TRANSMIT, 1, BUFFER + 5, 20, NEXT, 2);
    driver.descriptor(TRANSMIT, 2, BUFFER + 25, packet.length - 25, 0, 0);
    driver.makeAvailable(TRANSMIT, 0);
    driver.kick(TRANSMIT);
    assertThat(sent).containsExactly(frame);
  }

  @Test
  void dropsPacketWithoutEthernetHeader() {
    driver.descriptor(TRANSMIT, 0, BUFFER, HEADER + 13, 0, 0);
    driver.makeAvailable(TRANSMIT, 0);
    driver.kick(TRANSMIT);
    assertThat(sent).isEmpty();
    assertThat(driver.usedIndex(TRANSMIT)).isEqualTo(1);
    assertThat(driver.needsReset()).isFalse();
  }

  @Test
  void respectsSuppressedInterrupts() {
    driver.suppressInterrupts(TRANSMIT);
    driver.descriptor(TRANSMIT, 0, BUFFER, 100, 0, 0);
    driver.makeAvailable(TRANSMIT, 0);
    driver.kick(TRANSMIT);
    assertThat(sent).hasSize(1);
    assertThat(line).isFalse();
  }

  @Test
  void acknowledgingInterruptLowersLine() {
    driver.descriptor(TRANSMIT, 0, BUFFER, 100, 0, 0);
    driver.makeAvailable(TRANSMIT, 0);
    driver.kick(TRANSMIT);
    assertThat(driver.register(VirtioDevice.INTERRUPT_STATUS)).isEqualTo(1);
    driver.register(VirtioDevice.INTERRUPT_ACKNOWLEDGE, 1);
    assertThat(driver.register(VirtioDevice.INTERRUPT_STATUS)).isZero();
    assertThat(line).isFalse();
  }

  @Test
  void acceptsFrameOnlyWithReceiveBuffer() {
    assertThat(net.acceptsFrame()).isFalse();
    assertThatThrownBy(() -> net.receive(frame(60, 1), 0))
        .isInstanceOf(IllegalStateException.class);
    offerReceiveBuffer(0, 1526);
    assertThat(net.acceptsFrame()).isTrue();
    net.receive(frame(60, 1), 0);
    assertThat(net.acceptsFrame()).isFalse();
  }

  @Test
  void receivedFrameFollowsHeaderAndRaisesInterrupt() {
    byte[] frame = frame(77, 9);
    offerReceiveBuffer(5, 1526);
    net.receive(frame, 0);
    byte[] packet = new byte[HEADER + frame.length];
    driver.memory.read(BUFFER, packet, 0, packet.length);
    assertThat(Arrays.copyOf(packet, HEADER)).containsExactly(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0);
    assertThat(Arrays.copyOfRange(packet, HEADER, packet.length)).isEqualTo(frame);
    assertThat(driver.usedHead(RECEIVE, 0)).isEqualTo(5);
    assertThat(driver.usedLength(RECEIVE, 0)).isEqualTo(packet.length);
    assertThat(line).isTrue();
  }

  @Test
  void reportsEveryByteOfDma() {
    offerReceiveBuffer(0, 1526);
    net.receive(frame(60, 1), 0);
    int usedRing = 4 + 4 + 2;
    assertThat(driver.bytesReportedWritten).isEqualTo(HEADER + 60 + usedRing);
  }

  @Test
  void dropsFrameLargerThanBufferAndKeepsBuffer() {
    offerReceiveBuffer(0, 64);
    net.receive(frame(60, 1), 0);
    assertThat(driver.usedIndex(RECEIVE)).isZero();
    assertThat(net.acceptsFrame()).isTrue();
    assertThat(notes)
        .containsExactly(
            "dropped a frame for the guest (1 so far): expected receive buffers for 72 bytes, found 64");
    assertThat(driver.needsReset()).isFalse();
    assertThat(line).isFalse();
  }

  @Test
  void ringIndexesWrapAfterSixteenBits() {
    driver.descriptor(TRANSMIT, 0, BUFFER, HEADER + 14, 0, 0);
    for (int i = 0; i < 66_000; i++) {
      driver.makeAvailable(TRANSMIT, 0);
      driver.kick(TRANSMIT);
    }
    assertThat(sent).hasSize(66_000);
    assertThat(driver.usedIndex(TRANSMIT)).isEqualTo(66_000 & 0xffff);
  }

  @Test
  void driverNeedNotNotifyAgainOfWhatItQueuedBeforeDriverOk() {
    driver.negotiate();
    driver.setUp(TRANSMIT);
    driver.descriptor(TRANSMIT, 0, BUFFER, 100, 0, 0);
    driver.makeAvailable(TRANSMIT, 0);
    driver.register(VirtioDevice.STATUS, 0x0f);
    net.service();
    assertThat(sent).hasSize(1);
  }

  @Test
  void largeFrameSpansReceiveBuffers() {
    startWith(OFFLOADS);
    byte[] large = tcp(5_000);
    assertThat(net.largeFrameRoom()).isZero();
    for (int i = 0; i < 6; i++) {
      driver.descriptor(RECEIVE, i, BUFFER + 0x1000L * i, 1536, WRITE, 0);
      driver.makeAvailable(RECEIVE, i);
    }
    assertThat(net.largeFrameRoom()).isEqualTo(6 * 1536 - HEADER);

    net.receive(large, 1448);
    assertThat(driver.usedIndex(RECEIVE)).isEqualTo(4);
    byte[] found = new byte[4 * 1536];
    for (int i = 0; i < 4; i++) {
      driver.memory.read(BUFFER + 0x1000L * i, found, i * 1536, 1536);
    }
    // needs a checksum, IPv4, headers of 54 bytes, segments of 1448, sum from 34 into 34 + 16
    assertThat(Arrays.copyOf(found, HEADER))
        .containsExactly(1, 1, 54, 0, 1448 & 0xff, 1448 >> 8, 34, 0, 16, 0, 4, 0);
    assertThat(Arrays.copyOfRange(found, HEADER, HEADER + large.length)).isEqualTo(large);
  }

  @Test
  void jumboFrameNeedsMoreBuffersUnlessQueueIsFull() {
    startWith(OFFLOADS);
    for (int i = 0; i < FakeDriver.QUEUE_SIZE; i++) {
      offerReceiveBuffer(i, 2048);
      assertThat(net.needsMoreBuffers(9000)).as("%d buffers", i + 1).isEqualTo(i + 1 < 5);
      assertThat(net.needsMoreBuffers(60_000)).isEqualTo(i + 1 < FakeDriver.QUEUE_SIZE);
    }
  }

  @Test
  void moreBuffersDoNotHelpDriverThatCannotMergeThem() {
    offerReceiveBuffer(0, 2048);
    assertThat(net.needsMoreBuffers(9000)).isFalse();
  }

  /** Linux's smallest segments have 36 bytes with timestamps, and 8 with all options. */
  @ParameterizedTest
  @ValueSource(ints = {8, 36})
  void smallSegmentsAreCut(int size) {
    startWith(OFFLOADS);
    send(header(1, 1, size, 34, 16), tcp(size * 1800));
    List<byte[]> segments = new ArrayList<>();
    LargeFrame.parse(sent.get(0)).sendTo(segments::add);
    assertThat(segments).hasSize(1800);
  }

  @Test
  void manySegmentsAreWorkForSeveralStops() {
    startWith(OFFLOADS);
    send(header(1, 1, 8, 34, 16), tcp(65_000));
    driver.makeAvailable(TRANSMIT, 0);
    driver.makeAvailable(TRANSMIT, 0);
    driver.register(VirtioDevice.QUEUE_NOTIFY, TRANSMIT);
    net.service();
    assertThat(sent).hasSize(2);
    net.servicePostponed();
    assertThat(sent).hasSize(3);
  }

  @Test
  void guestWithoutOffloadsGetsNoLargeFrame() {
    offerReceiveBuffer(0, 65_536);
    assertThat(net.largeFrameRoom()).isZero();
    assertThatThrownBy(() -> net.receive(tcp(5_000), 1448))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void largeFrameLeavesAsOneOutput() {
    startWith(OFFLOADS);
    send(header(1, 1, 1448, 34, 16), tcp(60_000));
    assertThat(sent).hasSize(1);
    List<byte[]> segments = new ArrayList<>();
    LargeFrame.parse(sent.get(0)).sendTo(segments::add);
    assertThat(segments).hasSize(42);
  }

  @Test
  void missingChecksumIsAdded() {
    startWith(OFFLOADS);
    byte[] frame = new byte[60];
    frame[20] = 0x12;
    frame[21] = 0x34;
    send(header(1, 0, 0, 20, 4), frame);
    assertThat(sent.get(0)[24]).isEqualTo((byte) ~0x12);
    assertThat(sent.get(0)[25]).isEqualTo((byte) ~0x34);
  }

  /** A guest without these features need not clear the header. */
  @Test
  void headerMeansNothingWithoutFeatures() {
    send(header(-1, -1, -1, -1, -1), new byte[60]);
    assertThat(sent).containsExactly(new byte[60]);
  }

  @Test
  void dropsFramesWhoseHeaderMakesNoSense() {
    startWith(OFFLOADS);
    byte[] large = tcp(5_000);
    send(header(1, 0, 0, 4_000, 5_000), large); // a checksum outside the frame
    send(header(1, 0, 0, 0xffff, 0xffff), large);
    send(header(0, 1, 1448, 34, 16), large); // segments without checksums
    send(header(1, 1, 0, 34, 16), large);
    send(header(1, 1, 1, 34, 16), tcp(60_000));
    send(header(1, 4, 1448, 34, 16), large); // IPv6
    send(header(1, 3, 1448, 34, 16), large); // UDP
    send(header(1, 0x81, 1448, 34, 16), large); // congestion notification, which is not offered
    send(header(1, 1, 1448, 34, 16), new byte[5_000]);
    large[14] = 0x4f; // IPv4 options
    large[17] = 60; // and a length that ends before them
    large[16] = 0;
    send(header(1, 1, 1448, 34, 16), large);
    assertThat(sent).isEmpty();
    assertThat(driver.usedIndex(TRANSMIT)).isEqualTo(10);
    assertThat(notes).hasSize(2).last().asString().contains("from the guest (10 so far)");
    assertThat(driver.needsReset()).isFalse();
  }

  private void startWith(long features) {
    driver.features = features;
    driver.start(2);
  }

  private void send(byte[] header, byte[] frame) {
    driver.memory.write(BUFFER, header, 0, header.length);
    driver.memory.write(BUFFER + HEADER, frame, 0, frame.length);
    driver.descriptor(TRANSMIT, 0, BUFFER, HEADER + frame.length, 0, 0);
    driver.makeAvailable(TRANSMIT, 0);
    driver.kick(TRANSMIT);
  }

  private static byte[] header(int flags, int type, int segment, int start, int offset) {
    ByteBuffer header = ByteBuffer.allocate(HEADER).order(ByteOrder.LITTLE_ENDIAN);
    header.put((byte) flags).put((byte) type).putShort((short) 54).putShort((short) segment);
    return header.putShort((short) start).putShort((short) offset).array();
  }

  /** A frame with so many bytes of TCP data. */
  private static byte[] tcp(int bytes) {
    ByteBuffer out = ByteBuffer.allocate(54 + bytes);
    out.putShort(12, (short) 0x0800).put(14, (byte) 0x45).putShort(16, (short) (40 + bytes));
    return out.put(23, (byte) 6).put(46, (byte) 0x50).array();
  }

  private void offerReceiveBuffer(int index, int length) {
    driver.descriptor(RECEIVE, index, BUFFER, length, WRITE, 0);
    driver.makeAvailable(RECEIVE, index);
  }

  private static byte[] frame(int length, int seed) {
    byte[] frame = new byte[length];
    for (int i = 0; i < length; i++) {
      frame[i] = (byte) (i * 31 + seed);
    }
    return frame;
  }
}
