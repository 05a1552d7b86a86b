package vmft.net;

import static vmft.net.Segment.ACK;
import static vmft.net.Segment.isAfter;
import static vmft.packet.TcpSegment.FIN;
import static vmft.packet.TcpSegment.RST;
import static vmft.packet.TcpSegment.SYN;

import java.util.Arrays;
import vmft.net.Segment.Header;

/**
 * Adds to one TCP connection of passt what passt leaves out, because it expects a cable that loses
 * nothing and a guest that never pauses:
 *
 * <ul>
 *   <li>passt sends an acknowledgement or a window update once, and ignores the guest's
 *       retransmissions and probes. This class answers them. It also acknowledges the guest's
 *       SYN-ACK, which passt of Debian 12 does only together with data.
 *   <li>passt sends SYN, SYN-ACK, FIN and RST once. This class repeats them.
 *   <li>passt accepts a FIN although data before it is missing, and passt of Debian 12 resets a
 *       connection whose SYN is repeated. This class drops both.
 *   <li>passt resets a connection after 16 s without progress, even if the guest's window is merely
 *       closed. So this class acknowledges one byte every few seconds in the guest's name. It keeps
 *       these bytes and delivers them itself.
 *   <li>passt of Debian 12 keeps its retransmission timer running after the handshake, until the
 *       peer's first byte is acknowledged. So it resets a connection to a silent peer after 24 s.
 *       This class {@linkplain #restartTimer restarts that timer}.
 * </ul>
 *
 * <p>It acknowledges to the guest only what passt has acknowledged. Times are milliseconds of a
 * monotonic clock.
 */
final class GatewayConnection {
  /** TCP's initial retransmission timeout. It needs no back-off: one small frame loads nothing. */
  static final long REPEAT_MILLIS = 1_000;

  /** passt retransmits every 2 s, seven times. So every second retransmission gives up a byte. */
  static final long STALL_MILLIS = 3_000;

  /** Lasts for more than three hours. Then passt resets the connection. */
  static final int MAX_KEPT_BYTES = 4096;

  /** The timer first expires after 10 s. Most peers have sent something long before. */
  private static final long SILENT_MILLIS = 4_000;

  /** A new primary repeats many frames at once, and as many answers would look like a loss. */
  private static final long ANSWER_MILLIS = 50;

  /** Every IPv4 host accepts segments of this size. */
  private static final int SEGMENT_BYTES = 536;

  private static final byte[] NO_DATA = {};

  /** Carries the segments that this class makes or passes on. */
  interface Cable {
    void toGuest(Header header, byte[] data);

    void toGuest(Segment segment);

    void toPasst(Header header);

    void toPasst(Segment segment);

    void afterPasstHasRead(Runnable action);
  }

  private final Cable cable;

  // passt's stream, in ascending order: guestAcknowledged, passtReleased, passtEnd.
  private Segment passtSyn;
  private int guestAcknowledged;
  private int guestWindow;

  /** passt holds nothing before this, because the guest or this class has acknowledged it. */
  private int passtReleased;

  private int passtEnd;
  private boolean passtClosed;

  /** The data from {@link #guestAcknowledged} to {@link #passtReleased}. */
  private byte[] kept = NO_DATA;

  // The guest's stream, in ascending order: passtAcknowledged, guestEnd.
  private Integer guestStart; // null until its SYN
  private int passtAcknowledged;
  private int passtWindow;

  /** passt has been sent everything before this, without a gap. */
  private int guestEnd;

  private boolean guestClosed;

  /**
   * Meanwhile nothing may follow the guest's SYN-ACK, so the guest must not hear its
   * acknowledgement: passt of Debian 12 loops forever if it reads both in one batch.
   */
  private boolean synAckUnread;

  private boolean resetByPasst;
  private boolean resetByGuest;
  private long passtWaitsSince;
  private long repeatAt;
  private long answerAt = Long.MIN_VALUE;

  GatewayConnection(Cable cable) {
    this.cable = cable;
  }

  /** Whether a SYN belongs to this connection, not to a new one with the same ports. */
  boolean beganWith(Segment syn) {
    boolean openedByGuest = passtSyn == null || passtSyn.has(ACK);
    return syn.sequence() == (openedByGuest ? guestStart : passtSyn.sequence());
  }

  /** Whether nothing remains to be repeated, unless a takeover loses the last frames. */
  boolean hasEnded() {
    return resetByPasst || resetByGuest || (passtHasClosed() && guestAcknowledged == passtEnd);
  }

  /** Then passt has forgotten the connection, and may answer a segment with a reset. */
  private boolean passtHasClosed() {
    return passtClosed && passtReleased == passtEnd && guestClosed && passtAcknowledged == guestEnd;
  }

  private boolean isEstablished() {
    return passtSyn != null && guestStart != null && guestAcknowledged != passtSyn.sequence();
  }

  // ---- from passt ------------------------------------------------------------------------------

  void fromPasst(Segment segment, long now) {
    cable.toGuest(segment);
    if (segment.has(RST)) {
      resetByPasst = true;
    } else if (segment.has(SYN)) {
      onPasstSyn(segment, now);
    } else if (isEstablished()) {
      // passt of Debian 12 omits the flag ACK from some window updates, but not the number.
      if (!isAfter(passtAcknowledged, segment.acknowledged())) {
        passtAcknowledged = segment.acknowledged();
        passtWindow = segment.window();
        guestEnd = later(guestEnd, passtAcknowledged);
      }
      onPasstData(segment, now);
    }
  }

  private void onPasstSyn(Segment syn, long now) {
    if (passtSyn == null) {
      passtSyn = syn;
      guestAcknowledged = syn.sequence();
      passtReleased = syn.sequence();
      passtEnd = syn.end();
      passtWaitsSince = now;
      passtWindow = syn.window() >> syn.windowScale();
      repeatAt = now + REPEAT_MILLIS;
    }
  }

  private void onPasstData(Segment segment, long now) {
    if (!passtClosed && isAfter(segment.end(), passtEnd)) {
      if (passtReleased == passtEnd && guestWindow > 0) {
        passtWaitsSince = now;
      }
      passtEnd = segment.end();
      passtClosed = segment.has(FIN);
    }
    if (now - passtWaitsSince >= STALL_MILLIS && kept.length < MAX_KEPT_BYTES) {
      segment.byteAt(passtReleased).ifPresent(next -> keep(next, now));
    }
    keepFin(now);
  }

  private void keep(byte next, long now) {
    kept = Arrays.copyOf(kept, kept.length + 1);
    kept[kept.length - 1] = next;
    release(passtReleased + 1, now);
    acknowledgeToPasst();
  }

  /** Does not wait for a stall: at its first timeout, passt forgets that it has sent the FIN. */
  private void keepFin(long now) {
    if (passtClosed && passtReleased == passtEnd - 1) {
      release(passtEnd, now);
      acknowledgeToPasst();
      repeatAt = now + REPEAT_MILLIS;
    }
  }

  private void release(int end, long now) {
    if (isAfter(end, passtReleased)) {
      passtReleased = end;
      passtWaitsSince = now;
    }
  }

  // ---- from the guest --------------------------------------------------------------------------

  void fromGuest(Segment segment, long now) {
    if (segment.has(RST)) {
      resetByGuest = true;
      cable.toPasst(segment);
    } else if (resetByPasst) {
      if (segment.has(ACK)) {
        cable.toGuest(new Header(RST, segment.acknowledged(), 0, 0), NO_DATA);
      }
    } else if (segment.has(SYN)) {
      onGuestSyn(segment, now);
    } else if (passtSyn == null || guestStart == null || !segment.has(ACK)) {
      cable.toPasst(segment);
    } else {
      onGuestData(segment, now);
    }
  }

  private void onGuestSyn(Segment syn, long now) {
    if (guestStart == null) {
      guestStart = syn.sequence();
      guestEnd = syn.sequence() + 1;
      passtAcknowledged = guestEnd;
      cable.toPasst(syn);
      if (passtSyn != null) {
        onAcknowledgement(syn, now);
        guestWindow = syn.window() >> syn.windowScale();
        synAckUnread = true;
        cable.afterPasstHasRead(() -> onSynAckRead(now));
      }
    }
    repeat(now);
  }

  private void onSynAckRead(long now) {
    synAckUnread = false;
    repeat(now);
  }

  private void onGuestData(Segment segment, long now) {
    boolean inOrder = !isAfter(segment.sequence(), guestEnd);
    if (!passtHasClosed() && (inOrder || !segment.has(FIN))) {
      cable.toPasst(segment);
    }
    if (inOrder) {
      guestEnd = later(guestEnd, segment.end());
      guestClosed |= segment.has(FIN);
    }
    onAcknowledgement(segment, now);
    boolean nothingNew =
        isAfter(passtAcknowledged, segment.sequence())
            && !isAfter(segment.end(), passtAcknowledged);
    if (nothingNew && now >= answerAt) {
      answerAt = now + ANSWER_MILLIS;
      toGuest(ACK, guestAcknowledged, NO_DATA);
    }
  }

  private void onAcknowledgement(Segment segment, long now) {
    int acknowledged = segment.acknowledged();
    int progress = acknowledged - guestAcknowledged;
    if (progress < 0 || progress > passtEnd - guestAcknowledged) {
      return;
    }
    boolean tookOrOpened = progress > 0 || (guestWindow == 0 && segment.window() > 0);
    guestAcknowledged = acknowledged;
    guestWindow = segment.window();
    release(acknowledged, now);
    if (progress > 0) {
      repeatAt = now + REPEAT_MILLIS;
    }
    if (kept.length > 0 && tookOrOpened) {
      kept = Arrays.copyOfRange(kept, Math.min(progress, kept.length), kept.length);
      if (guestAcknowledged != passtReleased) {
        repeat(now);
      } else if (passtReleased != passtEnd) {
        acknowledgeToPasst(); // a duplicate, so passt retransmits the rest at once
      }
    }
    keepFin(now);
  }

  // ---- time ------------------------------------------------------------------------------------

  void tick(long now) {
    if (passtSyn == null || synAckUnread || now < repeatAt) {
      return;
    }
    boolean closedWindow = isEstablished() && guestWindow == 0 && !passtClosed;
    if (!isEstablished() || guestAcknowledged != passtReleased || closedWindow) {
      repeat(now);
    }
    boolean stalled = now - passtWaitsSince >= STALL_MILLIS;
    if (closedWindow && stalled) {
      acknowledgeToPasst(); // opens the window a little, so that there is a byte to keep
    } else if (passtClosed && passtReleased == passtEnd && !stalled && !passtHasClosed()) {
      acknowledgeToPasst(); // only duplicates stop the timer of a passt that forgot its FIN
    }
  }

  /** Whether passt of Debian 12 needs {@link #restartTimer} at every tick. */
  boolean hasSilentPeer(long now) {
    return isEstablished()
        && !synAckUnread
        && passtEnd == passtSyn.end()
        && !guestClosed
        && now - passtWaitsSince >= SILENT_MILLIS;
  }

  /**
   * A duplicate acknowledgement makes passt retransmit. If the window is closed, it restarts its
   * timer instead. Call {@link #acknowledgeToPasst} once passt has handled this.
   */
  void restartTimer() {
    Header closed = new Header(ACK, guestEnd, passtReleased, 0);
    cable.toPasst(closed);
    cable.toPasst(closed);
  }

  /** Sends the guest what it may have missed. */
  void repeat(long now) {
    repeatAt = now + REPEAT_MILLIS;
    // A guest that misses the last acknowledgement retransmits its FIN.
    if (passtSyn == null || synAckUnread || (hasEnded() && !resetByPasst)) {
      return;
    }
    if (resetByPasst) {
      toGuest(RST | ACK, isEstablished() ? guestAcknowledged : passtSyn.end(), NO_DATA);
    } else if (!isEstablished()) {
      cable.toGuest(passtSyn);
    } else if (kept.length > 0) {
      toGuest(ACK, guestAcknowledged, Arrays.copyOf(kept, Math.min(kept.length, SEGMENT_BYTES)));
    } else if (guestAcknowledged != passtReleased) {
      toGuest(FIN | ACK, guestAcknowledged, NO_DATA);
    } else {
      // An old sequence number is a probe: the guest answers with its window.
      toGuest(ACK, guestWindow == 0 ? guestAcknowledged - 1 : guestAcknowledged, NO_DATA);
    }
  }

  private void toGuest(int flags, int sequence, byte[] data) {
    cable.toGuest(new Header(flags, sequence, passtAcknowledged, passtWindow), data);
  }

  /** Also opens the window. */
  void acknowledgeToPasst() {
    cable.toPasst(new Header(ACK, guestEnd, passtReleased, Math.max(1, guestWindow)));
  }

  private static int later(int sequence, int other) {
    return isAfter(sequence, other) ? sequence : other;
  }
}
