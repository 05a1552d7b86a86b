package vmft.net;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.LongSupplier;
import vmft.packet.EthernetFrame;
import vmft.packet.TcpFrame;
import vmft.packet.TcpSegment;

/**
 * Lets new clients wait while a guest boots. Its kernel has a network before its services listen,
 * and would refuse them, so this drops those refusals. It also repeats the clients' SYNs, because
 * they themselves soon wait for 8 s and more between two. Thread-safe.
 */
public final class BootHold {
  /** About as long as a Linux client repeats its SYN. */
  public static final Duration LIMIT = Duration.ofMinutes(2);

  /** The interval between two calls of {@link #takeRepetitions}. */
  public static final Duration TICK = Duration.ofMillis(200);

  private static final int MAX_WAITING = 4096;

  /** The SYNs of one tick, once their port listens. Small servers queue no more. */
  private static final int BURST = 8;

  /** A scan must not keep the guest from booting. */
  private static final int MAX_PER_TICK = 4 * BURST;

  private static final int SEQUENCE_OFFSET = 4;
  private static final int ACKNOWLEDGED_OFFSET = 8;
  private static final int FLAGS = TcpSegment.SYN | TcpSegment.RST | Segment.ACK;

  /** A client's attempt to connect. */
  private record Attempt(int port, int clientPort, int sequence) {}

  private final LongSupplier nanos;
  private final SequencedMap<Attempt, byte[]> waiting = new LinkedHashMap<>();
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
      TcpFrame.parse(frame).filter(it -> flagsOf(it) == TcpSegment.SYN).ifPresent(this::keep);
    }
  }

  private synchronized void keep(TcpFrame syn) {
    if (waiting.size() < MAX_WAITING) {
      waiting.put(
          new Attempt(portAt(syn, 2), portAt(syn, 0), intAt(syn, SEQUENCE_OFFSET)),
          syn.bytes().clone());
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
    int flags = flagsOf(tcp.get());
    if (flags == (TcpSegment.SYN | Segment.ACK)) {
      onAccepted(tcp.get());
    }
    return (flags & TcpSegment.RST) != 0 && intAt(tcp.get(), SEQUENCE_OFFSET) == 0;
  }

  private synchronized void onAccepted(TcpFrame answer) {
    int port = portAt(answer, 0);
    listening.add(port);
    waiting.remove(new Attempt(port, portAt(answer, 2), intAt(answer, ACKNOWLEDGED_OFFSET) - 1));
  }

  /** The SYNs that the guest should get again now: one for a port until it listens, then more. */
  public synchronized List<byte[]> takeRepetitions() {
    if (!holds()) {
      waiting.clear();
    }
    List<byte[]> frames = new ArrayList<>();
    Map<Integer, Integer> counts = new HashMap<>();
    for (Attempt attempt : List.copyOf(waiting.keySet())) {
      boolean listens = listening.contains(attempt.port);
      if (frames.size() < MAX_PER_TICK
          && counts.merge(attempt.port, 1, Integer::sum) <= (listens ? BURST : 1)) {
        // After this repetition, a client that is still unanswered relies on its own.
        frames.add((listens ? waiting.remove(attempt) : waiting.get(attempt)).clone());
      }
    }
    return frames;
  }

  /** Whether it is an ICMP error by which the guest, as a router, misses a container for TCP. */
  private static boolean isUnreachable(byte[] frame) {
    ByteBuffer ip =
        ByteBuffer.wrap(frame).position(Math.min(frame.length, EthernetFrame.HEADER_BYTES)).slice();
    if (Flow.isIpv4(frame)) { // ICMP, host unreachable, about TCP
      return ip.remaining() >= 48 && ip.get(9) == 1 && ip.getShort(20) == 0x0301 && ip.get(37) == 6;
    }
    // ICMPv6, address unreachable, about TCP
    return ip.remaining() >= 88
        && ip.get(0) >> 4 == 6
        && ip.get(6) == 58
        && ip.getShort(40) == 0x0103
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
