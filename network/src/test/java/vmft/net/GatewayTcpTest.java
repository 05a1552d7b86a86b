package vmft.net;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static vmft.net.Segment.ACK;
import static vmft.packet.TcpSegment.FIN;
import static vmft.packet.TcpSegment.RST;
import static vmft.packet.TcpSegment.SYN;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import vmft.net.Segment.Header;
import vmft.net.Segment.Route;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;
import vmft.packet.TcpSegment;

/** The tests play both passt and the guest. Their sequence numbers count from each SYN. */
class GatewayTcpTest {
  private static final MacAddress GUEST = MacAddress.parse("52:54:00:12:34:56");
  private static final Route ROUTE =
      new Route(GatewayPort.GATEWAY.bits(), 40_000, GatewayPort.GUEST.bits(), 80);

  // Both wrap around within a few bytes.
  private static final int PASST_START = Integer.MAX_VALUE - 2;
  private static final int GUEST_START = -3;

  private static final int WINDOW = 1000;

  private final List<byte[]> toGuest = new ArrayList<>();
  private final List<byte[]> toPasst = new ArrayList<>();
  private final GatewayTcp tcp = new GatewayTcp(toGuest::add, toPasst::add);
  private long now = -5_000_000;

  private record Seen(int flags, int sequence, int acknowledged, int window, String data) {}

  @Test
  void acknowledgesSynAckOnlyAfterPasstHasReadIt() {
    passt(SYN, 0, 0, WINDOW, "");
    guest(SYN | ACK, 0, 1, WINDOW, "");
    guest(SYN | ACK, 0, 1, WINDOW, "");
    toPasst.remove(1); // passt's answer to the barrier gets lost
    pass(10);
    tcp.repeat(now);
    assertThat(guestGets()).isEmpty();
    answerBarriers();
    assertThat(passtGets()).containsExactly(new Seen(SYN | ACK, 0, 1, WINDOW, ""));
    assertThat(guestGets()).containsExactly(new Seen(ACK, 1, 1, WINDOW, ""));
    guest(SYN | ACK, 0, 1, WINDOW, "");
    assertThat(guestGets()).containsExactly(new Seen(ACK, 1, 1, WINDOW, ""));
  }

  @Test
  void repeatsSynUntilGuestAnswers() {
    passt(SYN, 0, 0, WINDOW, "");
    pass(3);
    assertThat(guestGets()).hasSize(3).containsOnly(new Seen(SYN, 0, 0, WINDOW, ""));
    guest(SYN | ACK, 0, 1, WINDOW, "");
    answerBarriers();
    guestGets();
    pass(60);
    assertThat(guestGets()).isEmpty();
  }

  @Test
  void refusesConnectionsUntilTheGuestHasBooted() {
    pass(3);
    tcp.fromPasst(
        Segment.encode(
            GatewayPort.MAC, GUEST, ROUTE, new Header(SYN, PASST_START, 0, WINDOW), new byte[0]),
        now);
    assertThat(guestGets()).isEmpty();
    assertThat(passtGets()).containsExactly(new Seen(RST | ACK, -GUEST_START, 1, 0, ""));

    tcp.fromGuest(ArpPacket.gratuitous(GUEST, GatewayPort.GUEST), now);
    toPasst.clear();
    pass(60);
    passt(SYN, 0, 0, WINDOW, "");
    assertThat(passtGets()).isEmpty();
  }

  @Test
  void synFromBeforeTheGuestWasHeardIsRepeatedToItsAddress() {
    Header syn = new Header(SYN, PASST_START, GUEST_START, WINDOW);
    tcp.fromPasst(
        Segment.encode(GatewayPort.MAC, MacAddress.BROADCAST, ROUTE, syn, new byte[0]), now);
    toGuest.clear();

    tcp.fromGuest(ArpPacket.gratuitous(GUEST, GatewayPort.GUEST), now);
    pass(1);

    assertThat(toGuest).map(EthernetFrame::destinationOf).containsExactly(GUEST);
    assertThat(guestGets()).containsExactly(new Seen(SYN, 0, 0, WINDOW, ""));
  }

  @Test
  void answersRepeatedSynInsteadOfPasst() {
    guest(SYN, 0, 0, WINDOW, "");
    passt(SYN | ACK, 0, 1, WINDOW, "");
    guest(SYN, 0, 0, WINDOW, "");
    assertThat(guestGets()).containsExactly(new Seen(SYN | ACK, 0, 1, WINDOW, ""));
    assertThat(passtGets()).hasSize(1);
  }

  @Test
  void answersOnlyRetransmissionsThatPasstHasAcknowledged() {
    connect();
    guest(ACK, 1, 1, WINDOW, "line");
    guest(ACK, 1, 1, WINDOW, "line");
    assertThat(guestGets()).isEmpty();
    passt(ACK, 1, 5, WINDOW, "");
    guest(ACK, 1, 1, WINDOW, "line");
    assertThat(guestGets()).containsExactly(new Seen(ACK, 1, 5, WINDOW, ""));
  }

  @Test
  void answersProbeWithLostWindowUpdate() {
    connect();
    passt(ACK, 1, 1, 0, "");
    passt(/* flags= */ 0, 1, 1, 77, "");
    guest(ACK, 0, 1, WINDOW, "");
    assertThat(guestGets()).containsExactly(new Seen(ACK, 1, 1, 77, ""));
  }

  @Test
  void dropsFinAfterGap() {
    connect();
    guest(FIN | ACK, 5, 1, WINDOW, "");
    assertThat(passtGets()).isEmpty();
    guest(ACK, 1, 1, WINDOW, "line");
    guest(FIN | ACK, 5, 1, WINDOW, "");
    assertThat(passtGets()).extracting(Seen::flags).containsExactly(ACK, FIN | ACK);
  }

  @Test
  void repeatsFinUntilGuestAcknowledgesIt() {
    connect();
    passt(FIN | ACK, 1, 1, WINDOW, "");
    assertThat(passtGets()).containsExactly(new Seen(ACK, 1, 2, WINDOW, ""));
    pass(300);
    assertThat(guestGets()).hasSize(300).containsOnly(new Seen(FIN | ACK, 1, 1, WINDOW, ""));
    guest(ACK, 1, 2, WINDOW, "");
    pass(60);
    assertThat(guestGets()).isEmpty();
  }

  @Test
  void newPrimaryGetsLastAcknowledgementOrReset() {
    connect();
    guest(ACK, 1, 1, WINDOW, "line");
    passt(ACK, 1, 5, WINDOW, "");
    tcp.repeat(now);
    assertThat(guestGets()).containsExactly(new Seen(ACK, 1, 5, WINDOW, ""));
    passt(RST, 1, 5, WINDOW, "");
    tcp.repeat(now);
    assertThat(guestGets()).containsExactly(new Seen(RST | ACK, 1, 5, WINDOW, ""));
  }

  @Test
  void closedConnectionCostsNewPrimaryNothingUnlessItRepeatsItsFin() {
    connect();
    passt(FIN | ACK, 1, 1, WINDOW, "");
    guest(FIN | ACK, 1, 2, WINDOW, "");
    passt(ACK, 2, 2, WINDOW, "");
    passtGets();
    tcp.repeat(now);
    assertThat(guestGets()).isEmpty();
    guest(FIN | ACK, 1, 2, WINDOW, "");
    assertThat(guestGets()).containsExactly(new Seen(ACK, 2, 2, WINDOW, ""));
    assertThat(passtGets()).isEmpty();
  }

  @Test
  void passtSeesProgressDuringFiveMinutesOfOutageAndGuestGetsEveryByte() {
    connect();
    String stream = "0123456789".repeat(20);
    int released = 0;
    for (int second = 0, retries = 0; second < 300; second += 2) {
      passt(ACK, 1 + released, 1, WINDOW, stream.substring(released));
      for (Seen answer : passtGets()) {
        released = answer.acknowledged - 1;
        retries = 0;
      }
      assertThat(++retries).as("passt gives up after seven retries").isLessThan(7);
      pass(2);
    }
    guestGets();
    tcp.repeat(now);
    assertThat(guestGets())
        .containsExactly(new Seen(ACK, 1, 1, WINDOW, stream.substring(0, released)));
    guest(ACK, 1, 11, WINDOW, "");
    assertThat(guestGets())
        .containsExactly(new Seen(ACK, 11, 1, WINDOW, stream.substring(10, released)));
    guest(ACK, 1, 1 + released, WINDOW, "");
    pass(60);
    assertThat(guestGets()).isEmpty();
  }

  @Test
  void probesClosedWindowAndOpensItForPasst() {
    connect();
    passt(ACK, 1, 1, WINDOW, "full");
    guest(ACK, 1, 5, 0, "");
    passtGets();
    pass(4);
    assertThat(guestGets()).containsOnly(new Seen(ACK, 4, 1, WINDOW, ""));
    assertThat(passtGets()).containsOnly(new Seen(ACK, 1, 5, 1, ""));
  }

  @Test
  void restartsTimerOfSilentPeerAndHoldsFramesUntilPasstHasSeenThat() {
    connect();
    pass(4);
    guest(ACK, 1, 1, WINDOW, "line");
    byte[] barrier = toPasst.remove(2);
    assertThat(passtGets()).hasSize(2).containsOnly(new Seen(ACK, 1, 1, 0, ""));

    toPasst.add(barrier);
    answerBarriers();
    assertThat(toGuest).isEmpty();
    assertThat(passtGets())
        .containsExactly(new Seen(ACK, 1, 1, WINDOW, "line"), new Seen(ACK, 5, 1, WINDOW, ""));
    passt(ACK, 1, 5, WINDOW, "first");
    pass(1);
    assertThat(toPasst).isEmpty();
  }

  @Test
  void portsCanBeUsedAgain() {
    connect();
    passt(SYN, 500, 0, WINDOW, "");
    guest(SYN | ACK, 700, 501, WINDOW, "");
    answerBarriers();
    assertThat(guestGets()).containsExactly(new Seen(ACK, 501, 701, WINDOW, ""));
  }

  @Test
  void anySequenceOfSegmentsYieldsOnlyValidFrames() {
    Random random = new Random(1);
    int[] flags = {ACK, ACK, ACK, ACK, ACK, ACK, FIN | ACK, SYN, SYN | ACK, RST, SYN | FIN, 0};
    for (int step = 0; step < 100_000; step++) {
      int flag = flags[random.nextInt(flags.length)];
      int sequence = (flag & SYN) == 0 ? random.nextInt(4) : 0;
      String data = "abc".substring(random.nextInt(4));
      switch (random.nextInt(8)) {
        case 0 -> pass(random.nextInt(5));
        case 1 -> tcp.repeat(now);
        case 2, 3, 4 -> passt(flag, sequence, random.nextInt(6), random.nextInt(2), data);
        default -> guest(flag, sequence, random.nextInt(6), random.nextInt(2), data);
      }
      answerBarriers();
      guestGets(); // checks the checksums
      toPasst.removeIf(frame -> Segment.parse(frame).isEmpty()); // ARP
      passtGets();
    }
  }

  private void connect() {
    passt(SYN, 0, 0, WINDOW, "");
    guest(SYN | ACK, 0, 1, WINDOW, "");
    answerBarriers();
    guestGets();
    passtGets();
  }

  private void answerBarriers() {
    for (byte[] frame : List.copyOf(toPasst)) {
      if (Segment.parse(frame).isEmpty()) {
        toPasst.remove(frame);
        ArpPacket question =
            ArpPacket.parse(EthernetFrame.parse(frame).orElseThrow().payload()).orElseThrow();
        tcp.fromPasst(ArpPacket.replyTo(question, GatewayPort.MAC).toFrame(GUEST).encode(), now);
      }
    }
  }

  /** The frame passes unchanged, and the guest misses it. */
  private void passt(int flags, int sequence, int acknowledged, int window, String data) {
    Header header = new Header(flags, PASST_START + sequence, GUEST_START + acknowledged, window);
    byte[] frame = Segment.encode(GatewayPort.MAC, GUEST, ROUTE, header, data.getBytes(US_ASCII));
    tcp.fromPasst(frame, now);
    assertThat(toGuest.remove(frame)).isTrue();
  }

  private void guest(int flags, int sequence, int acknowledged, int window, String data) {
    Header header = new Header(flags, GUEST_START + sequence, PASST_START + acknowledged, window);
    tcp.fromGuest(
        Segment.encode(GUEST, GatewayPort.MAC, ROUTE.reversed(), header, data.getBytes(US_ASCII)),
        now);
  }

  private void pass(int seconds) {
    for (long end = now + seconds * 1000L; now < end; ) {
      now += GatewayTcp.TICK_MILLIS;
      tcp.tick(now);
    }
  }

  private List<Seen> guestGets() {
    return take(toGuest, PASST_START, GUEST_START);
  }

  private List<Seen> passtGets() {
    return take(toPasst, GUEST_START, PASST_START);
  }

  private static List<Seen> take(List<byte[]> frames, int senderStart, int receiverStart) {
    List<Seen> seen = new ArrayList<>();
    for (byte[] frame : frames) {
      Segment segment = Segment.parse(frame).orElseThrow();
      TcpSegment checked =
          EthernetFrame.parse(frame)
              .flatMap(ethernet -> Ipv4Packet.parse(ethernet.payload()))
              .flatMap(TcpSegment::parse)
              .orElseThrow();
      seen.add(
          new Seen(
              checked.flags(),
              checked.sequence() - senderStart,
              segment.acknowledged() - receiverStart,
              segment.window(),
              new String(checked.payload(), US_ASCII)));
    }
    frames.clear();
    return seen;
  }
}
