package vmft.net.address;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.net.address.NeighbourMessage.Kind;
import vmft.net.address.NeighbourMessage.Signature;
import vmft.packet.EthernetFrame;
import vmft.packet.InternetChecksum;
import vmft.packet.MacAddress;
import vmft.testing.HostileInput;

class SharedCardTest {
  private static final MacAddress GUEST = new MacAddress(0x50);
  private static final MacAddress HOST = new MacAddress(1);
  private static final MacAddress OTHER = new MacAddress(2);
  private static final IpAddress OWN = ip("192.0.2.50");
  private static final IpAddress OF_HOST = ip("192.0.2.1");
  private static final IpAddress CLIENT = ip("192.0.2.9");

  private final List<byte[]> network = new ArrayList<>();
  private final List<byte[]> guest = new ArrayList<>();
  private final List<byte[]> host = new ArrayList<>();
  private final SharedCard card =
      new SharedCard(
          GUEST, List.of(OWN), new SharedCard.Host(HOST, Set.of(OF_HOST)), new Recorder(), 0);

  private final class Recorder implements SharedCard.Wires {
    @Override
    public boolean toNetwork(byte[] frame) {
      return network.add(frame);
    }

    @Override
    public void toGuest(byte[] frame) {
      guest.add(frame);
    }

    @Override
    public boolean toHost(IpAddress destination, byte[] packet) {
      return host.add(packet);
    }

    @Override
    public void directHostTo(IpAddress address) {}

    @Override
    public SharedCard.Load load() {
      return new SharedCard.Load(0, 1);
    }
  }

  @Test
  void backupIsSilentAndDeaf() {
    card.onTick(500);
    card.fromNetwork(announcement(OWN, null), 500);
    card.fromNetwork(datagram(CLIENT, OWN), 500);

    assertThat(network).isEmpty();
    assertThat(guest).isEmpty();
  }

  @Test
  void guestSendsOnlyFromItsAddressAndTheHostsMac() {
    goLive();
    card.fromGuest(datagram(CLIENT, OF_HOST), 0);
    card.fromGuest(datagram(OF_HOST, CLIENT), 0);
    card.fromGuest(datagram(OWN, CLIENT), 0);

    assertThat(network).extracting(EthernetFrame::sourceOf).containsExactly(HOST);
    assertThat(host).isEmpty();
  }

  @Test
  void thawedReplicaListensBeforeItClaimsTheAddress() {
    goLive();
    for (long now = 60_000; now < 62_500; now += SharedCard.TICK_MILLIS) {
      assertThat(card.fromGuest(announcement(OWN, null), now)).isFalse();
      card.onTick(now);
    }
    assertThat(network).isEmpty();
    assertThat(card.fromGuest(announcement(OWN, null), 62_500)).isTrue();
  }

  @Test
  void yieldsToALaterTerm() {
    goLive();
    card.fromNetwork(announcement(OWN, new Signature(GUEST, 6)), 100);
    card.fromGuest(datagram(OWN, CLIENT), 200);
    card.onTick(500);

    assertThat(network).isEmpty();
  }

  @Test
  void takesTheAddressBackFromAnEarlierTerm() {
    goLive();
    card.fromNetwork(announcement(OWN, new Signature(GUEST, 4)), 100);

    assertThat(network).hasSize(1);
    assertThat(card.rival(100)).isEmpty();
  }

  @Test
  void anotherMachineIsARivalWhateverItsTerm() {
    goLive();
    card.fromNetwork(announcement(OWN, new Signature(OTHER, 99)), 100);
    card.fromNetwork(announcement(OWN, new Signature(OTHER, 99)), 101);

    assertThat(network).hasSize(1);
    assertThat(card.rival(200)).contains(new SharedCard.Rival(OWN, OTHER));
    assertThat(card.rival(60_000)).isEmpty();
  }

  @Test
  void repeatedAnnouncementsWakeTheGuestOnce() {
    goLive();
    card.fromNetwork(announcement(CLIENT, null), 0);
    card.fromNetwork(announcement(CLIENT, null), 1000);

    assertThat(guest).hasSize(1);
  }

  @Test
  void joinedDatagramsAreSplit() {
    Offloads.undo(joined(), 1500, guest::add);

    assertThat(guest).extracting(it -> it.length - 42).containsExactly(40, 40, 20);
    for (byte[] frame : guest) {
      assertThat(InternetChecksum.of(InternetChecksum.sum(frame, 14, 34))).isZero();
      assertThat(
              InternetChecksum.of(
                  Frames.pseudoHeaderSum(frame, 17, 34)
                      + InternetChecksum.sum(frame, 34, frame.length)))
          .isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({"1000, 1500, 1", "4000, 1500, 3", "4200, 1400, 4", "0, 1500, 1"})
  void segmentsThatHyperVHasJoinedAreCutAndGetChecksums(int bytes, int mtu, int segments) {
    Offloads.undo(verified(bytes), mtu, guest::add);

    assertThat(guest).hasSize(segments);
    int sequence = 0;
    for (byte[] frame : guest) {
      assertThat(frame.length).isLessThanOrEqualTo(14 + mtu);
      assertThat(ByteBuffer.wrap(frame).getInt(38)).isEqualTo(sequence);
      sequence += frame.length - 54;
      assertThat(
              InternetChecksum.of(
                  Frames.pseudoHeaderSum(frame, 6, 34)
                      + InternetChecksum.sum(frame, 34, frame.length)))
          .isZero();
    }
    assertThat(sequence).isEqualTo(bytes);
  }

  @Test
  void wrongChecksumStaysWrongUnlessTheCardHasVerifiedIt() {
    byte[] received = verified(100);
    received[0] = 0;
    Offloads.undo(received, 1500, guest::add);

    assertThat(guest).containsExactly(Arrays.copyOfRange(received, 10, received.length));
  }

  /** A TCP segment with a wrong checksum, which the card calls valid, and without a size. */
  private static byte[] verified(int bytes) {
    ByteBuffer packet = ByteBuffer.allocate(40 + bytes).put((byte) 0x45);
    packet.putShort(2, (short) (40 + bytes)).put(9, (byte) 6);
    packet.put(12, CLIENT.toBytes()).put(16, OWN.toBytes()).putShort(32, (short) 0x5010);
    byte[] frame = new EthernetFrame(HOST, OTHER, EthernetFrame.IPV4, packet.array()).encode();
    return ByteBuffer.allocate(10 + frame.length).put((byte) 2).put(10, frame).array();
  }

  @Test
  void survivesHostileFrames() {
    HostileInput.from(
            joined(),
            verified(100),
            datagram(OWN, OF_HOST),
            announcement(OWN, new Signature(GUEST, 1)),
            announcement(ip("2001:db8::1"), null))
        .feedTo(frame -> {
          goLive();
          Offloads.undo(frame, 1500, it -> card.fromNetwork(it, 0));
          card.fromGuest(frame, 0);
          card.fromNetwork(frame.clone(), 0);
        });
  }

  private void goLive() {
    card.onTerm(5, 0);
    network.clear();
  }

  private static byte[] announcement(IpAddress address, Signature signature) {
    return new NeighbourMessage(
            Kind.ANNOUNCEMENT, OTHER, address, address, Optional.ofNullable(signature))
        .toFrame(MacAddress.BROADCAST);
  }

  /** With 100 bytes of data. */
  private static byte[] datagram(IpAddress from, IpAddress to) {
    ByteBuffer packet =
        ByteBuffer.allocate(128).put((byte) 0x45).put(12, from.toBytes()).put(16, to.toBytes());
    return new EthernetFrame(OTHER, GUEST, EthernetFrame.IPV4, packet.array()).encode();
  }

  private static byte[] joined() {
    return ByteBuffer.allocate(152)
        .order(ByteOrder.nativeOrder())
        .put(new byte[] {1, 5, 0, 0})
        .putShort((short) 40)
        .putShort((short) 34)
        .putShort((short) 6)
        .put(datagram(CLIENT, OWN))
        .array();
  }

  private static IpAddress ip(String text) {
    return IpAddress.parse(text).orElseThrow();
  }
}
