package vmft.net;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import vmft.packet.TcpSegment;

/**
 * The TCP connections between one gateway and the guest. Several hosts may be offered a segment
 * (see {@link Routes}), and the kernel of a wrong one would reset the connection. Ports do not tell
 * whose it is, because clients reuse them towards other hosts; sequence numbers do. Not
 * thread-safe.
 */
public final class OwnConnections {
  /** The most that an acknowledgement may lag, in bytes. The gateway's send buffer is smaller. */
  private static final int MAX_IN_FLIGHT = 4 << 20;

  /** The kernel finishes a connection after its socket is closed. Enough for an outage. */
  private static final int MAX_CLOSED = 16_384;

  /**
   * The most frames to repeat, which is half of what the replica queues for the guest. The other
   * connections wait for their timers.
   */
  private static final int MAX_REPEATED = 2048;

  /** What a segment of the guest is to this gateway. */
  public enum Verdict {
    OWN,
    /** An own segment by which the guest asks whether its peer is alive. */
    KEEPALIVE,
    FOREIGN
  }

  private final Map<Flow, Sent> open = new HashMap<>();
  private final Map<Flow, Sent> closed = LruTable.of(MAX_CLOSED);

  /** What the gateway has sent on one connection. */
  private static final class Sent {
    int end;

    /** How many sequence numbers up to {@link #end} the guest may acknowledge; 0 before the SYN. */
    int span;

    int acknowledged;
    int window;

    /** The last segment that the guest must not miss; null once the guest has confirmed it. */
    Segment unconfirmed;
  }

  public void open(Flow flow) {
    closed.remove(flow);
    open.put(flow, new Sent());
  }

  public void close(Flow flow) {
    closed.put(flow, open.remove(flow));
  }

  /** Whether the flow is open, or the kernel still delivers the end of its stream. */
  public boolean isInUse(Flow flow) {
    Sent last = closed.get(flow);
    return open.containsKey(flow)
        || (last != null && last.unconfirmed != null && !last.unconfirmed.has(TcpSegment.RST));
  }

  /** Learns from a segment of the gateway's kernel. */
  public void toGuest(Flow flow, Segment segment) {
    Sent sent = find(flow);
    if (sent == null) {
      return;
    }
    if (segment.has(TcpSegment.SYN)) {
      sent.end = segment.end();
      sent.span = 1;
    } else if (sent.span > 0 && Segment.isAfter(segment.end(), sent.end)) {
      sent.span = (int) Math.min(MAX_IN_FLIGHT, (long) sent.span + (segment.end() - sent.end));
      sent.end = segment.end();
    }
    boolean opensWindow = sent.window == 0 && segment.window() > 0;
    if (segment.end() != segment.sequence() || segment.has(TcpSegment.RST) || opensWindow) {
      sent.unconfirmed = segment;
    }
    sent.acknowledged = segment.acknowledged();
    sent.window = segment.window();
  }

  public Verdict fromGuest(Flow flow, Segment segment) {
    Sent sent = find(flow);
    if (sent == null) {
      return Verdict.FOREIGN;
    }
    if (!segment.has(Segment.ACK)) {
      return Verdict.OWN; // a reset, which the kernel checks and never answers with another
    }
    if (Integer.compareUnsigned(sent.end - segment.acknowledged(), sent.span) >= 0) {
      return Verdict.FOREIGN;
    }
    if (segment.acknowledged() == sent.end) {
      sent.unconfirmed = null;
    }
    boolean probes = segment.dataBytes() == 0 && segment.end() == sent.acknowledged - 1;
    return probes && sent.window > 0 ? Verdict.KEEPALIVE : Verdict.OWN;
  }

  /**
   * The frames to repeat after an outage. TCP has backed off meanwhile, for up to two minutes, and
   * never repeats a reset or a window update.
   */
  public List<byte[]> takeUnconfirmed() {
    List<byte[]> frames = new ArrayList<>();
    for (Map<Flow, Sent> table : List.of(open, closed)) {
      for (Sent sent : table.values()) {
        if (sent.unconfirmed != null && frames.size() < MAX_REPEATED) {
          frames.add(sent.unconfirmed.bytes());
          sent.unconfirmed = null;
        }
      }
    }
    return frames;
  }

  private Sent find(Flow flow) {
    Sent sent = open.get(flow);
    return sent == null ? closed.get(flow) : sent;
  }
}
