package vmft.packet;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.testing.HostileInput;

class LargeFrameTest {
  private static final int MSS = 1448;
  private static final int ROOM = LargeFrame.MAX_JOINED_BYTES;

  private final byte[] data = new byte[60_000];

  {
    new Random(1).nextBytes(data);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void segmentsAreValidFramesWithAllData(boolean ipv6) {
    ByteArrayOutputStream received = new ByteArrayOutputStream();
    List<byte[]> segments = segments(ipv6);
    assertThat(segments).hasSize(42);
    for (byte[] segment : segments) {
      TcpFrame tcp = TcpFrame.parse(segment).orElseThrow();
      assertThat(tcp.end()).isEqualTo(segment.length);
      assertThat(tcp.isPlainData()).as("checksums").isTrue();
      assertThat(ByteBuffer.wrap(segment).getInt(tcp.transport() + 4)).isEqualTo(received.size());
      received.write(segment, tcp.payload(), tcp.payloadBytes());
      boolean last = received.size() == data.length;
      assertThat((segment[tcp.transport() + 13] & 8) != 0).as("PSH").isEqualTo(last);
    }
    assertThat(received.toByteArray()).isEqualTo(data);
  }

  /** A guest must find what the sender's card would have got, whatever the network did with it. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void segmentsThatContinueEachOtherAreJoined(boolean ipv6) {
    Queue<byte[]> frames = new ArrayDeque<>(segments(ipv6));
    LargeFrame joined = LargeFrame.takeFrom(frames, ROOM);
    assertThat(frames).isEmpty();
    assertThat(joined.segmentBytes()).isEqualTo(MSS);
    TcpFrame tcp = TcpFrame.parse(joined.frame()).orElseThrow();
    assertThat(Arrays.copyOfRange(joined.frame(), tcp.payload(), tcp.end())).isEqualTo(data);
    LargeFrame copy = LargeFrame.parse(joined.toBytes());
    assertThat(copy.segments().toList()).containsExactlyElementsOf(segments(ipv6));
  }

  @Test
  void onlyFramesThatContinueEachOtherMayBeJoined() {
    List<byte[]> segments = segments(false);

    assertThat(LargeFrame.mayJoin(new ArrayDeque<>(segments))).isTrue();
    assertThat(LargeFrame.mayJoin(new ArrayDeque<>(segments.subList(0, 1)))).isFalse();
    assertThat(LargeFrame.mayJoin(new ArrayDeque<>(List.of(segments.get(0), segments.get(2)))))
        .isFalse();
  }

  @Test
  void onlyAsMuchIsJoinedAsGuestHasRoomFor() {
    Queue<byte[]> frames = new ArrayDeque<>(segments(false));
    assertThat(LargeFrame.takeFrom(frames, 5_000).frame()).hasSize(14 + 20 + 32 + 3 * MSS);
    assertThat(frames).hasSize(39);
    assertThat(LargeFrame.takeFrom(frames, 0).segmentBytes()).isZero();
    assertThat(frames).hasSize(38);
  }

  /** Some differ from what continues the first, the others are damaged. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void framesThatDifferStayAlone(boolean ipv6) {
    List<byte[]> two = segments(ipv6).subList(0, 2);
    for (int at = 0; at < two.get(1).length; at++) {
      byte[] changed = two.get(1).clone();
      changed[at] ^= 1;
      Queue<byte[]> frames = new ArrayDeque<>(List.of(two.get(0), changed));
      LargeFrame first = LargeFrame.takeFrom(frames, ROOM);
      assertThat(first.frame()).as("byte %d", at).isSameAs(two.get(0));
      assertThat(LargeFrame.takeFrom(frames, ROOM).frame()).isSameAs(changed);
    }
  }

  @Test
  void shorterFrameIsTheLast() {
    Queue<byte[]> frames = new ArrayDeque<>(segments(false).subList(40, 42));
    byte[] repeated = frames.peek();
    frames.add(repeated);
    assertThat(LargeFrame.takeFrom(frames, ROOM).segmentBytes()).isEqualTo(MSS);
    assertThat(frames).containsExactly(repeated);
  }

  @Test
  void hostileFramesAreCutAndJoinedWithoutErrors() {
    Random random = new Random(1);
    byte[][] frames = new byte[12][];
    Arrays.setAll(frames, i -> new RandomStream(random).frame(0, 100, RandomStream.ACK, 0));
    HostileInput.from(frames)
        .refusedWith(IllegalArgumentException.class)
        .feedTo(frame -> {
          LargeFrame.takeFrom(new ArrayDeque<>(List.of(frame, frame.clone())), ROOM);
          new LargeFrame(frame, 48).segments().forEach(segment -> {});
        });
  }

  private List<byte[]> segments(boolean ipv6) {
    return new LargeFrame(frame(ipv6, data.length), MSS).segments().toList();
  }

  /**
   * Returns a frame as a guest with offloads hands it over: its lengths are right, and its
   * checksums are missing.
   */
  private byte[] frame(boolean ipv6, int length) {
    int tcpBytes = 32 + length;
    ByteBuffer out = ByteBuffer.allocate(14 + (ipv6 ? 40 : 20) + tcpBytes);
    out.putLong(0x5254_0012_3456_5254L).putInt(0x0012_3457);
    if (ipv6) {
      out.putShort((short) 0x86dd).putInt(0x6000_0000).putShort((short) tcpBytes);
      out.putShort((short) 0x0640).putLong(1).putLong(2).putLong(3).putLong(4);
    } else {
      out.putShort((short) 0x0800).putShort((short) 0x4500).putShort((short) (20 + tcpBytes));
      out.putInt(0x1234_4000).putInt(0x4006_0000).putInt(0x0a00_020f).putInt(0x0a00_0202);
    }
    out.putInt(0x1234_5678).putInt(0).putInt(99).putInt(0x8018_1000).putInt(0);
    out.putInt(0x0101_080a).putLong(0x1122_3344_5566_7788L).put(data, 0, length);
    return out.array();
  }
}
