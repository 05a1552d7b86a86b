package vmft.packet;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.packet.RandomStream.ACK;
import static vmft.packet.RandomStream.FIN;
import static vmft.packet.RandomStream.PSH;
import static vmft.packet.RandomStream.SYN;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Valid but unusual sequences of frames. Cutting and joining must keep every byte of a stream. */
class FrameSequenceTest {
  private static final int SEEDS = Integer.getInteger("vmft.rounds", 200);
  private static final int[] SEGMENT_SIZES = {1, 2, 7, 8, 36, 47, 536, 1448, 8948, 32_000};

  /** A frame in the queue. Its stream is null if no other frame may join it. */
  private record Sent(
      byte[] frame, RandomStream stream, int from, int length, int flags, int number) {}

  @Test
  void shortIpv4FrameIsFollowedByIpv6() {
    Random random = new Random(1);
    byte[] first = Arrays.copyOf(new RandomStream(random, false, false).frame(0, 1, ACK, 0), 60);
    byte[] second = new RandomStream(random, true, false).frame(0, 0, SYN, 0);
    Queue<byte[]> frames = new ArrayDeque<>(List.of(first, second));
    assertThat(LargeFrame.takeFrom(frames, LargeFrame.MAX_JOINED_BYTES).frame()).isSameAs(first);
    assertThat(frames).containsExactly(second);
  }

  @Test
  void framesOfEveryShapeAreCutAsTheirSenderWouldCutThem() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      RandomStream stream = new RandomStream(random);
      int size = SEGMENT_SIZES[random.nextInt(SEGMENT_SIZES.length)];
      int total = Math.min(RandomStream.LENGTH, size * random.nextInt(50) + random.nextInt(3));
      int flags = ACK | random.nextInt(256) & (PSH | FIN);
      int number = 0xffff - random.nextInt(100);
      List<byte[]> expected = new ArrayList<>();
      for (int from = 0; from == 0 || from < total; from += size) {
        int length = Math.min(size, total - from);
        expected.add(
            stream.frame(from, length, from + length == total ? flags : ACK, number + from / size));
      }
      LargeFrame large = new LargeFrame(stream.frame(0, total, flags, number), size);
      assertThat(large.segments()).as("seed %d", seed).containsExactlyElementsOf(expected);
    }
  }

  @Test
  void mixedStreamsSurviveJoining() {
    int joined = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      Queue<Sent> sent = new ArrayDeque<>(traffic(random));
      Queue<byte[]> frames = new ArrayDeque<>(sent.stream().map(Sent::frame).toList());
      while (!frames.isEmpty()) {
        int room = random.nextBoolean() ? LargeFrame.MAX_JOINED_BYTES : random.nextInt(4000);
        LargeFrame taken = LargeFrame.takeFrom(frames, room);
        List<Sent> parts =
            Stream.generate(sent::remove).limit(sent.size() - frames.size()).toList();
        if (taken.segmentBytes() == 0) {
          assertThat(parts)
              .as("seed %d", seed)
              .singleElement()
              .extracting(Sent::frame)
              .isSameAs(taken.frame());
        } else {
          joined++;
          assertThat(parts).as("seed %d", seed).allMatch(part -> part.stream != null);
          assertThat(taken.frame().length).as("seed %d", seed).isLessThanOrEqualTo(room);
          assertThat(taken.segments())
              .as("seed %d", seed)
              .containsExactlyElementsOf(cutAgain(parts));
        }
      }
    }
    assertThat(joined).isGreaterThan(SEEDS);
  }

  /**
   * Returns the frames of these parts without padding, numbered in a row, and with PSH only in the
   * last.
   */
  private static List<byte[]> cutAgain(List<Sent> parts) {
    int flags = parts.stream().mapToInt(Sent::flags).reduce(0, (a, b) -> a | b);
    List<byte[]> frames = new ArrayList<>();
    for (Sent part : parts) {
      boolean last = frames.size() == parts.size() - 1;
      int number = parts.get(0).number + frames.size();
      frames.add(part.stream.frame(part.from, part.length, last ? flags : ACK, number));
    }
    return frames;
  }

  /** Bursts of some streams, with gaps, repeats, control segments, damage and other protocols. */
  private static List<Sent> traffic(Random random) {
    List<RandomStream> streams =
        Stream.generate(() -> new RandomStream(random)).limit(1 + random.nextInt(4)).toList();
    List<Sent> all = new ArrayList<>();
    for (int burst = 0; burst < 12; burst++) {
      RandomStream stream = streams.get(random.nextInt(streams.size()));
      int size = SEGMENT_SIZES[random.nextInt(SEGMENT_SIZES.length)];
      int from = random.nextInt(100);
      for (int left = 1 + random.nextInt(8);
          left > 0 && from + size < RandomStream.LENGTH;
          left--) {
        int length = random.nextInt(8) == 0 ? random.nextInt(size + 2) : size;
        all.add(segment(random, stream, from, length, all.size()));
        from += random.nextInt(10) == 0 ? random.nextInt(2) * 2 * length : length;
      }
    }
    return all;
  }

  private static Sent segment(
      Random random, RandomStream stream, int from, int length, int number) {
    int oddity = random.nextInt(30);
    int flags = oddity == 0 ? SYN : oddity == 1 ? ACK | FIN : oddity < 6 ? ACK | PSH : ACK;
    byte[] frame = stream.frame(from, length, flags, number);
    switch (oddity) {
      case 6 -> frame[frame.length - 1] ^= 1;
      case 7 -> frame = Arrays.copyOf(frame, random.nextInt(frame.length));
      case 8 -> frame = RandomStream.bytes(random, random.nextInt(100));
      default ->
          frame = Arrays.copyOf(frame, Math.max(frame.length, EthernetFrame.MIN_ENCODED_BYTES));
    }
    boolean alone = oddity < 2 || oddity >= 6 && oddity <= 8;
    return new Sent(frame, alone ? null : stream, from, length, flags, number);
  }
}
