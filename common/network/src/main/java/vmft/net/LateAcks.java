package vmft.net;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import vmft.packet.TcpSegment;

/**
 * Holds back the acknowledgement of an answer that has a few segments, so that the next request can
 * carry it. Linux does that only for an answer of one segment. An acknowledgement of its own costs
 * wake-ups, an interrupt and a log entry. Not thread-safe.
 *
 * <p>An answer ends with a short segment. A sender that waits for room in its window has sent a
 * full one last, and gets its acknowledgement at once.
 */
public final class LateAcks {
  /** The longest answer. It takes half of Linux's first window, so that the next one finds room. */
  private static final int MAX_BYTES = 7000;

  /** A full segment has at least so much data, also with options and inside a tunnel. */
  private static final int FULL_BYTES = 1200;

  /** What the guest has sent on a connection since its last acknowledgement. */
  private static final class Answer {
    int bytes;
    int longest;
    int last;
    Segment heldAck;

    boolean isComplete() {
      return longest >= FULL_BYTES && last < longest && bytes <= MAX_BYTES;
    }
  }

  private final Map<Flow, Answer> answers = new HashMap<>();
  private final Consumer<Segment> toGuest;

  public LateAcks(Consumer<Segment> toGuest) {
    this.toGuest = toGuest;
  }

  /** Learns from a segment of the guest. */
  public void fromGuest(Flow flow, Segment segment) {
    int bytes = segment.dataBytes();
    Answer answer =
        bytes >= FULL_BYTES ? answers.computeIfAbsent(flow, it -> new Answer()) : answers.get(flow);
    if (answer != null && bytes > 0) {
      answer.bytes += bytes;
      answer.longest = Math.max(answer.longest, bytes);
      answer.last = bytes;
      if (!answer.isComplete()) {
        release(answer);
      }
    }
  }

  /** Sends a segment to the guest, or holds it until {@link #releaseAll}. */
  public void toGuest(Flow flow, Segment segment) {
    Answer answer = answers.get(flow);
    if (answer != null) {
      boolean isBare = segment.end() == segment.sequence() && !segment.has(TcpSegment.RST);
      if (isBare && answer.heldAck == null && answer.isComplete()) {
        answer.heldAck = segment;
        return;
      }
      answers.remove(flow);
      if (segment.dataBytes() == 0) { // data acknowledges no less
        release(answer);
      }
    }
    toGuest.accept(segment);
  }

  /** Whether {@link #releaseAll} has something to do. */
  public boolean isEmpty() {
    return answers.isEmpty();
  }

  /** Sends what is held, and forgets all connections. */
  public void releaseAll() {
    answers.values().forEach(this::release);
    answers.clear();
  }

  private void release(Answer answer) {
    if (answer.heldAck != null) {
      toGuest.accept(answer.heldAck);
      answer.heldAck = null;
    }
  }
}
