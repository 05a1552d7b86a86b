package vmft.net;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import vmft.net.Segment.Route;
import vmft.packet.TcpSegment;

/**
 * Lets a client's next request carry the acknowledgement of the last answer, as the client's own
 * TCP would. passt acknowledges each answer in a frame of its own, which wakes the guest on both
 * replicas.
 *
 * <p>Only connections on which client and guest take turns are affected. On others the guest may be
 * waiting for the acknowledgement, as with Nagle's algorithm. Confined to one thread.
 */
public final class DelayedAcks {
  /** Longer than a busy client needs for its next request. Linux delays for 40 ms. */
  public static final long MAX_DELAY_MILLIS = 2;

  /** So many acknowledgements in a row were followed by data before the first one is delayed. */
  static final int TURNS = 4;

  /** More than a segment is part of a stream, whose sender needs its acknowledgements. */
  private static final int MAX_ANSWER_BYTES = 1460;

  /** More than are busy at once. The least recently used one starts over. */
  private static final int MAX_CONNECTIONS = 4096;

  private final Consumer<byte[]> toGuest;
  private final Runnable startTimer;
  private final Map<Route, Connection> connections = new LinkedHashMap<>(16, 0.75f, true);
  private final Map<Route, byte[]> delayed = new LinkedHashMap<>();
  private boolean timerRuns;

  private static final class Connection {
    int acknowledged;
    int turns;
    boolean lastWasBareAck;
  }

  /**
   * @param toGuest must not call this object
   * @param startTimer calls {@link #onTimer} after {@link #MAX_DELAY_MILLIS}
   */
  public DelayedAcks(Consumer<byte[]> toGuest, Runnable startTimer) {
    this.toGuest = toGuest;
    this.startTimer = startTimer;
  }

  /** Takes any frame for the guest. */
  public void accept(byte[] frame) {
    Segment segment = Segment.parse(frame).orElse(null);
    if (segment == null) {
      toGuest.accept(frame);
    } else if (!segment.has(Segment.ACK)
        || segment.has(TcpSegment.SYN | TcpSegment.FIN | TcpSegment.RST)) {
      connections.remove(segment.route());
      release(segment.route());
      toGuest.accept(frame);
    } else if (segment.dataBytes() > 0) {
      onData(segment, segment.route());
    } else {
      onBareAck(segment, segment.route());
    }
  }

  private void onData(Segment segment, Route route) {
    Connection connection = connectionOf(route);
    if (segment.acknowledged() == connection.acknowledged) {
      delayed.remove(route); // this segment says the same
    }
    release(route);
    toGuest.accept(segment.frame().bytes());
    connection.turns = Math.min(TURNS, connection.turns + (connection.lastWasBareAck ? 1 : 0));
    connection.lastWasBareAck = false;
    connection.acknowledged = segment.acknowledged();
  }

  /** Duplicates and window updates acknowledge nothing new, and are never delayed. */
  private void onBareAck(Segment segment, Route route) {
    Connection connection = connectionOf(route);
    int answerBytes = segment.acknowledged() - connection.acknowledged;
    if (connection.lastWasBareAck || answerBytes <= 0 || answerBytes > MAX_ANSWER_BYTES) {
      connection.turns = 0;
    }
    connection.lastWasBareAck = true;
    connection.acknowledged = segment.acknowledged();
    release(route);
    if (connection.turns < TURNS) {
      toGuest.accept(segment.frame().bytes());
      return;
    }
    delayed.put(route, segment.frame().bytes());
    if (!timerRuns) {
      timerRuns = true;
      startTimer.run();
    }
  }

  /** Sends all delayed acknowledgements. */
  public void onTimer() {
    timerRuns = false;
    delayed.values().forEach(toGuest);
    delayed.clear();
  }

  private void release(Route route) {
    byte[] frame = delayed.remove(route);
    if (frame != null) {
      toGuest.accept(frame);
    }
  }

  private Connection connectionOf(Route route) {
    Connection connection = connections.computeIfAbsent(route, unknown -> new Connection());
    if (connections.size() > MAX_CONNECTIONS) {
      Route oldest = connections.keySet().iterator().next();
      connections.remove(oldest);
      release(oldest);
    }
    return connection;
  }
}
