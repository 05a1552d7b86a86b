package vmft.replica.runtime;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import vmft.replay.InputQueue;
import vmft.replica.Input;

/**
 * Receives frames from the switch and deposits them with the replica. The cable is plugged in
 * before the replica starts, so the first frames wait here. While too many wait, frames are
 * dropped, as at a busy network card.
 */
public final class NetworkInput implements Consumer<byte[]> {
  /** Bytes, at most as many as the replica's own input queue keeps. */
  private final AtomicInteger waiting = new AtomicInteger();

  private final List<ReplicaAgent.Deposit> early = new ArrayList<>();
  private Consumer<ReplicaAgent.Deposit> replica = early::add;
  private final Predicate<byte[]> isKeptOut;

  public NetworkInput() {
    this(frame -> false);
  }

  /**
   * @param isKeptOut whether a frame has to wait, or is one that only this host may send; see
   *     {@link #fromHost}
   */
  public NetworkInput(Predicate<byte[]> isKeptOut) {
    this.isKeptOut = isKeptOut;
  }

  synchronized void connect(Consumer<ReplicaAgent.Deposit> deposits) {
    replica = deposits;
    early.forEach(deposits);
    early.clear();
  }

  @Override
  public void accept(byte[] frame) {
    if (!isKeptOut.test(frame)) {
      fromHost(frame);
    }
  }

  /** Takes a frame that does not come from the network. */
  public synchronized void fromHost(byte[] frame) {
    if (waiting.get() >= InputQueue.MAX_FRAME_BYTES) {
      return;
    }
    waiting.addAndGet(InputQueue.roomFor(frame));
    replica.accept((to, now) -> {
      waiting.addAndGet(-InputQueue.roomFor(frame));
      to.onInput(new Input.Frame(frame));
    });
  }
}
