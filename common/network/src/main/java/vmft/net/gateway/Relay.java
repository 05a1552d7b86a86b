package vmft.net.gateway;

import vmft.linux.Errno;
import vmft.net.gateway.NativeSocket.Option;

/**
 * Joins two TCP connections, so that each end sees the other's data, half-close and reset. It holds
 * no data: bytes leave one socket only after the other has taken them.
 */
final class Relay {
  /** A reset waits so long for a receiver that takes none of the data before it. */
  private static final long RESET_PATIENCE_MILLIS = 2_000;

  private static final long RESET_POLL_MILLIS = 10;

  private final Poller poller;
  private final End one;
  private final End other;
  private final Runnable onEnd;
  private boolean resetting;
  private long copiedBytes;

  private static final class End {
    final NativeSocket socket;

    /** All that this end has sent has been copied. */
    boolean drained;

    /** Its data waits for room in the other socket. */
    boolean blocked;

    /** Whether a read that does not fill the buffer may leave something behind. */
    boolean marked;

    /** Why its connection has failed, or 0. A socket reports that once, and then looks closed. */
    int errno;

    End(NativeSocket socket) {
      this.socket = socket;
    }

    void fail(int reported) {
      errno = errno == 0 ? reported : errno;
    }
  }

  /**
   * Sets the options that a relay needs. Closing then resets the connection, so that a stream never
   * looks complete when this process dies.
   */
  static NativeSocket prepare(NativeSocket socket) {
    return socket
        .set(Option.TCP_NODELAY, 1)
        .set(Option.SO_KEEPALIVE, 1)
        .set(Option.SO_LINGER, 1, 0);
  }

  /**
   * @param onEnd must close both sockets
   */
  Relay(Poller poller, NativeSocket one, NativeSocket other, Runnable onEnd) {
    this.poller = poller;
    this.one = new End(one);
    this.other = new End(other);
    this.onEnd = onEnd;
  }

  void start() {
    int events = Poller.READABLE | Poller.MARKED | Poller.WRITABLE | Poller.ON_CHANGE;
    one.socket.watch(events, ready -> onReady(one, other, ready));
    other.socket.watch(events, ready -> onReady(other, one, ready));
  }

  private void onReady(End end, End opposite, int events) {
    if ((events & Poller.FAILED) != 0) {
      end.fail(end.socket.takeError());
    }
    end.marked |= (events & Poller.MARKED) != 0;
    if (!end.blocked && events != Poller.WRITABLE) {
      copy(end, opposite);
    }
    if (opposite.blocked && (events & Poller.WRITABLE) != 0) {
      copy(opposite, end);
    }
    if (end.errno == 0 && opposite.errno == 0) {
      if (end.drained && opposite.drained) {
        end.socket.set(Option.SO_LINGER, 0, 0);
        opposite.socket.set(Option.SO_LINGER, 0, 0);
        onEnd.run();
      }
    } else if (!resetting) {
      resetting = true;
      resetAfterData(Long.MIN_VALUE, 0);
    }
  }

  /** Ends soon: the guest's socket gets data or room only between calls. */
  private void copy(End from, End to) {
    from.blocked = false;
    while (!from.drained && to.errno == 0) {
      int available = from.socket.peek();
      if (available == -Errno.EAGAIN) {
        return;
      }
      if (available <= 0) {
        from.drained = true;
        from.fail(-available);
        if (from.errno == 0 || from.errno == Errno.EPIPE) { // EPIPE: the reset has followed a FIN
          to.socket.shutdownOutput();
        }
        return;
      }
      int taken = to.socket.sendPeeked(available);
      if (taken == -Errno.EAGAIN) {
        from.blocked = true;
        return;
      }
      if (taken < 0) {
        to.fail(-taken);
      } else {
        from.socket.discard(taken);
        copiedBytes += taken;
      }
      if (taken == available
          && taken < MessageBuffer.DATA_BYTES
          && !from.marked
          && from.errno == 0) {
        return; // whatever arrives now causes an event
      }
    }
  }

  /** Servers often explain an error and then reset. The explanation must arrive first. */
  private void resetAfterData(long deliveredBefore, long deadlineMillis) {
    End failed = one.errno != 0 ? one : other;
    End receiver = one.errno != 0 ? other : one;
    if (!receiver.socket.isOpen()) {
      return;
    }
    copy(failed, receiver);
    int underWay = receiver.socket.unacknowledgedBytes();
    long delivered = copiedBytes - underWay;
    long now = Poller.nowMillis();
    long deadline = delivered > deliveredBefore ? now + RESET_PATIENCE_MILLIS : deadlineMillis;
    if (receiver.errno != 0 || (failed.drained && underWay == 0) || now >= deadline) {
      onEnd.run();
    } else {
      poller.after(RESET_POLL_MILLIS, () -> resetAfterData(delivered, deadline));
    }
  }
}
