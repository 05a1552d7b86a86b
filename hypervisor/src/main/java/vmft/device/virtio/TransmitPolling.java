package vmft.device.virtio;

import java.nio.ByteBuffer;
import vmft.device.Device;
import vmft.device.StateWriter;

/**
 * Collects the frames of a guest that sends many. Each notification costs a stop, an interrupt, a
 * batch of the log, and system calls all the way to the client. So after a frame the card asks the
 * driver for no more notifications, and polls the queue until it finds it empty.
 *
 * <p>The first frame never waits, and no frame waits for a guest that is idle. Polls depend only on
 * the guest, so both replicas produce the same outputs at the same counts.
 *
 * <p>A machine from an earlier release polls only after its guest has reset the card.
 */
final class TransmitPolling {
  /** Instructions between two polls: some tenths of a millisecond, or ten answers of Redis. */
  static final long DISTANCE = 200_000;

  private static final long NEVER = Long.MAX_VALUE;

  /**
   * The value that turns polling off, in a machine from a release without it, until the card is
   * reset. This replica may be following the log of that release, and has to produce the same
   * outputs.
   */
  private static final long DISABLED = 0;

  private final Virtqueue queue;
  private final Runnable transmit;
  private long pollsAt = NEVER;

  /** Whether the driver has notified frames at this stop, so not part of the state. */
  private boolean notified;

  /**
   * @param transmit serves the queue
   */
  TransmitPolling(Virtqueue queue, Runnable transmit) {
    this.queue = queue;
    this.transmit = transmit;
  }

  /** The driver has notified the queue, which has not been served yet. */
  void onNotified() {
    notified = queue.hasAvailable();
  }

  /** See {@link VirtioNet#pollsAt}. */
  long pollsAt() {
    return pollsAt == DISABLED ? NEVER : pollsAt;
  }

  /** See {@link VirtioNet#poll}. */
  void poll(long count, boolean guestIsIdle) {
    boolean begins = notified && pollsAt == NEVER;
    boolean due = pollsAt() != NEVER && (count >= pollsAt || guestIsIdle);
    notified = false;
    if (begins || due) {
      boolean continues = !guestIsIdle && (begins || queue.hasAvailable());
      if (due) {
        transmit.run();
      }
      pollsAt = continues ? count + DISTANCE : NEVER;
      queue.suppressNotifications(continues);
    }
  }

  void reset() {
    pollsAt = NEVER;
    notified = false;
  }

  void save(StateWriter out) {
    out.putLong(pollsAt);
  }

  void restore(ByteBuffer in) {
    pollsAt = Device.getLongIfSaved(in);
    notified = false;
    if (pollsAt < 0) {
      throw new IllegalArgumentException("next poll: expected a count, found " + pollsAt);
    }
  }
}
