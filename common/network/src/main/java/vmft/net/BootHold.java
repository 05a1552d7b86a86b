package vmft.net;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.LongSupplier;
import vmft.packet.EthernetFrame;
import vmft.packet.TcpFrame;
import vmft.packet.TcpSegment;

/**
 * Lets new clients wait while a guest boots. Its kernel has a network before its services listen,
 * and would refuse them, so this drops those refusals. It also repeats a client's SYN and its first
 * data until the guest takes them. A cold server's queue overflows when all waiting clients come at
 * once, and by then they wait for 8 s and more between two attempts. Thread-safe.
 */
public final class BootHold {
  /** About as long as a Linux client repeats its SYN. */
  public static final Duration LIMIT = Duration.ofMinutes(2);

  /** The interval between two calls of {@link #takeRepetitions}. */
  public static final Duration TICK = Duration.ofMillis(200);

  /**
   * The time for an answer at a port that listens. Two answers to one SYN can reset its connection.
   */
  static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(1);

  private static final int MAX_WAITING = 4096;

  /** The frames of one tick, once their port listens. Small servers queue no more. */
  private static final int BURST = 8;

  /** A scan must not keep the guest from booting. */
  private static final int MAX_PER_TICK = 4 * BURST;

  /** The largest frame that is kept. */
  private static final int MAX_FRAME_BYTES = 4096;

  private static final int SEQUENCE_OFFSET = 4;
  private static final int ACKNOWLEDGED_OFFSET = 8;
  private static final int FLAGS = TcpSegment.SYN | TcpSegment.RST | Segment.ACK;

  /** The ports of a connection. If two clients have the same, one misses its repetitions. */
  private record Ends(int port, int clientPort) {}

  /** A frame, and when the guest has last got it. */
  private record Sent(byte[] frame, boolean isSyn, long nanos) {}

  private final LongSupplier nanos;

  /** The frames that the guest has not answered, in the order of their turns. */
  private final SequencedMap<Ends, Sent> waiting = new LinkedHashMap<>();

  /** The number of the client's first byte, where the guest has answered only its SYN. */
  private final SequencedMap<Ends, Integer> opening = new LinkedHashMap<>();

  private final Set<Integer> listening = new HashSet<>();
  private volatile long end;

  public BootHold(LongSupplier nanos) {
    this.nanos = nanos;
    end = nanos.getAsLong();
  }

  /** The guest boots, or its services are about to end for that. */
  public synchronized void begin() {
    end = nanos.getAsLong() + LIMIT.toNanos();
    listening.clear();
  }

  public boolean holds() {
    return nanos.getAsLong() - end < 0;
  }

  /** Learns from a frame for the guest. */
  public void toGuest(byte[] frame) {
    if (holds()) {
      TcpFrame.parse(frame).ifPresent(this::keep);
    }
  }

  private synchronized void keep(TcpFrame frame) {
    Ends ends = new Ends(portAt(frame, 2), portAt(frame, 0));
    boolean isFirstData =
        flagsOf(frame) == Segment.ACK
            && frame.payloadBytes() > 0
            && Objects.equals(opening.get(ends), intAt(frame, SEQUENCE_OFFSET));
    if ((flagsOf(frame) == TcpSegment.SYN || isFirstData)
        && frame.bytes().length <= MAX_FRAME_BYTES
        && waiting.size() < MAX_WAITING) {
      waiting.put(ends, new Sent(frame.bytes().clone(), !isFirstData, nanos.getAsLong()));
    }
  }

  /**
   * Whether a frame of the guest must not leave. Only the reset that answers a SYN has the sequence
   * number 0 (RFC 9293, 3.10.7.1), so clients from before the boot get theirs.
   */
  public boolean drops(byte[] frame) {
    if (!holds()) {
      return false;
    }
    Optional<TcpFrame> tcp = TcpFrame.parse(frame);
    if (tcp.isEmpty()) {
      return isUnreachable(frame);
    }
    if ((flagsOf(tcp.get()) & TcpSegment.RST) != 0 && intAt(tcp.get(), SEQUENCE_OFFSET) == 0) {
      return true;
    }
    onAnswer(tcp.get());
    return false;
  }

  private synchronized void onAnswer(TcpFrame answer) {
    Ends ends = new Ends(portAt(answer, 0), portAt(answer, 2));
    if (flagsOf(answer) != (TcpSegment.SYN | Segment.ACK)) {
      opening.remove(ends);
      waiting.remove(ends);
      return;
    }
    listening.add(ends.port);
    // The guest repeats this answer while its queue has no room for the connection.
    waiting.computeIfPresent(ends, (_, sent) -> sent.isSyn ? null : sent);
    opening.put(ends, intAt(answer, ACKNOWLEDGED_OFFSET));
    if (opening.size() > MAX_WAITING) {
      opening.pollFirstEntry();
    }
  }

  /** The frames that the guest should get again now: one for a port until it listens, then more. */
  public synchronized List<byte[]> takeRepetitions() {
    if (!holds()) {
      waiting.clear();
      opening.clear();
    }
    long now = nanos.getAsLong();
    List<byte[]> frames = new ArrayList<>();
    Map<Integer, Integer> counts = new HashMap<>();
    for (Ends ends : List.copyOf(waiting.keySet())) {
      boolean listens = listening.contains(ends.port);
      Sent last = waiting.get(ends);
      if (frames.size() < MAX_PER_TICK
          && (!listens || now - last.nanos >= ANSWER_TIMEOUT.toNanos())
          && counts.merge(ends.port, 1, Integer::sum) <= (listens ? BURST : 1)) {
        frames.add(last.frame.clone());
        if (listens) {
          waiting.putLast(ends, new Sent(last.frame, last.isSyn, now));
        }
      }
    }
    return frames;
  }

  /** Whether it is an ICMP error by which the guest, as a router, misses a container for TCP. */
  private static boolean isUnreachable(byte[] frame) {
    ByteBuffer ip =
        ByteBuffer.wrap(frame).position(Math.min(frame.length, EthernetFrame.HEADER_BYTES)).slice();
    if (Flow.isIpv4(frame)) { // ICMP, network or host unreachable, about TCP
      return ip.remaining() >= 48
          && ip.get(9) == 1
          && (ip.getShort(20) == 0x0300 || ip.getShort(20) == 0x0301)
          && ip.get(37) == 6;
    }
    // ICMPv6, no route or address unreachable, about TCP
    return ip.remaining() >= 88
        && ip.get(0) >> 4 == 6
        && ip.get(6) == 58
        && (ip.getShort(40) == 0x0100 || ip.getShort(40) == 0x0103)
        && ip.get(54) == 6;
  }

  private static int flagsOf(TcpFrame tcp) {
    return tcp.bytes()[tcp.transport() + TcpFrame.FLAGS_OFFSET] & FLAGS;
  }

  private static int portAt(TcpFrame tcp, int offset) {
    return ByteBuffer.wrap(tcp.bytes()).getChar(tcp.transport() + offset);
  }

  private static int intAt(TcpFrame tcp, int offset) {
    return ByteBuffer.wrap(tcp.bytes()).getInt(tcp.transport() + offset);
  }
}
