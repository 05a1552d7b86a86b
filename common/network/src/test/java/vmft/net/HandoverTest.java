package vmft.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import vmft.core.Term;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;
import vmft.packet.TcpSegment;

class HandoverTest {
  private static final MacAddress GUEST = new MacAddress(0x5254_0012_3456L);
  private static final MacAddress CLIENT = new MacAddress(0x0200_0000_0001L);
  private static final int PRIMARY = 1;
  private static final int BACKUP = 2;
  private static final int CLIENTS_PORT = 3;
  private static final Term FIRST = new Term("machine", 1);
  private static final Term SECOND = new Term("machine", 2);

  private final SwitchCore core = new SwitchCore();

  @BeforeEach
  void connectPrimary() {
    core.attach(PRIMARY);
    core.attach(BACKUP);
    core.attach(CLIENTS_PORT);
    assertThat(core.show(PRIMARY, FIRST, 0)).isEmpty();
    core.forward(PRIMARY, frame(CLIENT, GUEST, 0), 0);
  }

  @Test
  void newPrimaryGetsRecentFramesNewestFirst() {
    byte[] first = ask(1, 10);
    byte[] second = ask(2, 11);
    assertThat(core.show(BACKUP, SECOND, 100)).containsExactly(second, first);
  }

  @Test
  void newPrimaryGetsFramesSentDuringOutage() {
    byte[] before = ask(1, 10);
    core.detach(PRIMARY);
    byte[] meanwhile = ask(2, 50);
    assertThat(core.show(BACKUP, SECOND, 100)).containsExactly(meanwhile, before);
  }

  @Test
  void deliversStoredFramesOnce() {
    ask(1, 10);
    core.show(BACKUP, SECOND, 100);
    assertThat(core.show(BACKUP, SECOND, 101)).isEmpty();
    core.attach(4);
    assertThat(core.show(4, new Term("machine", 3), 102)).isEmpty();
  }

  @Test
  void survivingPrimaryGetsNoFramesAgain() {
    ask(1, 10);
    assertThat(core.show(PRIMARY, SECOND, 100)).isEmpty();
  }

  @Test
  void oldPrimaryGetsNoFrames() {
    core.show(BACKUP, SECOND, 5);
    ask(1, 10);
    assertThat(core.show(PRIMARY, FIRST, 100)).isEmpty();
  }

  @Test
  void otherMachineGetsNoFrames() {
    ask(1, 10);
    assertThat(core.show(BACKUP, new Term("another", 2), 100)).isEmpty();
  }

  @Test
  void boundsStoredFramesByAgeAndNumber() {
    ask(1, 10);
    core.forward(CLIENTS_PORT, frame(MacAddress.BROADCAST, CLIENT, 2), 20);
    assertThat(core.show(BACKUP, SECOND, 11 + Fence.MAX_AGE_MILLIS)).isEmpty();
    IntStream.range(0, Fence.MAX_FRAMES + 5).forEach(number -> ask(number, 20));
    core.forward(BACKUP, frame(CLIENT, GUEST, 0), 20);
    IntStream.range(0, Fence.MAX_FRAMES + 5).forEach(number -> ask(number, 21));
    core.attach(4);
    assertThat(core.show(4, new Term("machine", 3), 22))
        .hasSize(Fence.MAX_FRAMES)
        .first()
        .isEqualTo(frame(GUEST, CLIENT, Fence.MAX_FRAMES + 4));
  }

  @Test
  void tcpDoesNotAgeWhileMachineIsSilent() {
    byte[] stale = segment(1);
    byte[] missed = segment(2);
    core.forward(CLIENTS_PORT, stale, 10);
    core.forward(CLIENTS_PORT, missed, 9_000);
    core.forward(PRIMARY, frame(CLIENT, GUEST, 0), 10_000);
    ask(1, 10_001);
    assertThat(core.show(BACKUP, SECOND, 300_000)).containsExactly(missed);
  }

  @Test
  void synDoesNotFollowLaterSegmentsOfItsConnection() {
    byte[] data = segment(1000, Segment.ACK, 1);
    byte[] fin = segment(1000, Segment.ACK | TcpSegment.FIN, 2);
    byte[] otherSyn = segment(1001, TcpSegment.SYN, 0);
    for (byte[] frame : List.of(otherSyn, segment(1000, TcpSegment.SYN, 0), data, fin)) {
      core.forward(CLIENTS_PORT, frame, 10);
    }
    assertThat(core.show(BACKUP, SECOND, 100)).containsExactly(fin, data, otherSyn);
  }

  private static byte[] segment(int sequence) {
    return segment(0, Segment.ACK, sequence);
  }

  private static byte[] segment(int port, int flags, int sequence) {
    byte[] header =
        ByteBuffer.allocate(20)
            .putShort(0, (short) port)
            .putInt(4, sequence)
            .putShort(12, (short) (0x5000 | flags))
            .array();
    return new Ipv4Packet(GatewayPort.GATEWAY, GatewayPort.GUEST, Ipv4Packet.TCP, header)
        .toFrame(CLIENT, GUEST)
        .encode();
  }

  private byte[] ask(int number, long atMillis) {
    byte[] frame = frame(GUEST, CLIENT, number);
    core.forward(CLIENTS_PORT, frame, atMillis);
    return frame;
  }

  private static byte[] frame(MacAddress to, MacAddress from, int number) {
    byte[] payload = {(byte) (number >> 8), (byte) number};
    return new EthernetFrame(to, from, EthernetFrame.IPV4, payload).encode();
  }
}
