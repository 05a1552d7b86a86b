package vmft.replica.runtime;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import vmft.replay.InputQueue;
import vmft.replica.Input;

/**
 * Receives frames from the switch and deposits them with the replica. Frames that arrive before the
 * replica starts, or while too many wait, are dropped, like frames at a busy network card.
 */
public final class NetworkInput implements Consumer<byte[]> {
  /** Bytes, at most as many as the replica's own input queue keeps. */
  private final AtomicInteger waiting = new AtomicInteger();

  private volatile ReplicaAgent agent;

  void connect(ReplicaAgent replica) {
    agent = replica;
  }

  @Override
  public void accept(byte[] frame) {
    ReplicaAgent replica = agent;
    if (replica == null || waiting.get() >= InputQueue.MAX_FRAME_BYTES) {
      return;
    }
    waiting.addAndGet(InputQueue.roomFor(frame));
    replica.deposit(
        (to, now) -> {
          waiting.addAndGet(-InputQueue.roomFor(frame));
          to.onInput(new Input.Frame(frame));
        });
  }
}
