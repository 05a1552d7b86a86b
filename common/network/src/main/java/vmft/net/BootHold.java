package vmft.net;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import vmft.packet.EthernetFrame;
import vmft.packet.TcpFrame;
import vmft.packet.TcpSegment;

/**
 * Lets new clients wait while a guest boots. Its kernel has a network before its services listen,
 * and would refuse them, so this drops those refusals. Each port then lets its clients in through a
 * {@link ClientQueue}. Thread-safe.
 */
public final class BootHold {
  /** About as long as a Linux client repeats its SYN. */
  public static final Duration LIMIT = Duration.ofMinutes(2);

  /** The most clients of all ports whose frames are kept. */
  private static final int MAX_CLIENTS = 4096;

  /**
   * The most ports with a queue, so that a scan cannot keep the guest from booting. The clients of
   * further ports repeat their attempts themselves.
   */
  private static final int MAX_PORTS = 32;

  /** The largest frame that is kept. */
  private static final int MAX_FRAME_BYTES = 4096;

  private static final int SEQUENCE_OFFSET = 4;
  private static final int ACKNOWLEDGED_OFFSET = 8;
  private static final int FLAGS = TcpSegment.SYN | TcpSegment.RST | Segment.ACK;

  private final LongSupplier nanos;
  private final Map<Integer, ClientQueue> ports = new HashMap<>();
  private volatile long end;

  public BootHold(LongSupplier nanos) {
    this.nanos = nanos;
    end = nanos.getAsLong();
  }

  /** The guest boots, or its services are about to end for that. */
  public synchronized void begin() {
    end = nanos.getAsLong() + LIMIT.toNanos();
    ports.values().forEach(ClientQueue::onBoot);
  }

  public boolean holds() {
    return nanos.getAsLong() - end < 0;
  }

  /** Whether a frame for the guest has to wait. {@link #takeDueFrames} then returns it later. */
  public boolean delays(byte[] frame) {
    return holds() && TcpFrame.parse(frame).filter(this::fromClient).isPresent();
  }

  private synchronized boolean fromClient(TcpFrame frame) {
    int port = portAt(frame, 2);
    int client = portAt(frame, 0);
    long now = nanos.getAsLong();
    if (frame.bytes().length > MAX_FRAME_BYTES) {
      return false;
    }
    if (flagsOf(frame) == TcpSegment.SYN) {
      boolean hasRoom =
          (ports.size() < MAX_PORTS || ports.containsKey(port))
              && ports.values().stream().mapToInt(ClientQueue::size).sum() < MAX_CLIENTS;
      return hasRoom
          && ports.computeIfAbsent(port, _ -> new ClientQueue()).delays(client, frame.bytes(), now);
    }
    ClientQueue queue = ports.get(port);
    if (queue != null && flagsOf(frame) == Segment.ACK) {
      queue.onSegment(client, intAt(frame, SEQUENCE_OFFSET), frame, now);
    } else if (queue != null) {
      queue.forget(client);
    }
    return false;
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
    fromGuest(tcp.get());
    return false;
  }

  private synchronized void fromGuest(TcpFrame answer) {
    ClientQueue queue = ports.get(portAt(answer, 0));
    if (queue != null && flagsOf(answer) == (TcpSegment.SYN | Segment.ACK)) {
      queue.onWelcome(portAt(answer, 2), intAt(answer, ACKNOWLEDGED_OFFSET), nanos.getAsLong());
    } else if (queue != null) {
      queue.forget(portAt(answer, 2));
    }
  }

  /** The frames that the guest should get now, for the first time or again. */
  public synchronized List<byte[]> takeDueFrames() {
    if (!holds()) {
      ports.clear();
    }
    long now = nanos.getAsLong();
    return ports.values().stream().flatMap(it -> it.takeDueFrames(now).stream()).toList();
  }

  /** The number of clients whose first attempt still waits here. */
  public synchronized int waitingClients() {
    return holds() ? ports.values().stream().mapToInt(ClientQueue::queued).sum() : 0;
  }

  /** The time until the next call of {@link #takeDueFrames}. */
  public synchronized Duration pause() {
    return ports.values().stream().anyMatch(it -> it.admitsInTurn(nanos.getAsLong()))
        ? ClientQueue.TURN_INTERVAL
        : ClientQueue.RETRY_INTERVAL;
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
