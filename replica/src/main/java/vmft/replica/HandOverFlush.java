package vmft.replica;

import java.util.function.Consumer;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;

/**
 * The flush of a shared disk before the backup continues the machine. The disk's client repeats
 * completed writes that a server without power has lost, but the backup's client does not know
 * them.
 */
final class HandOverFlush {
  /** Number of the last flush. It is negative, unlike those of the guest. */
  private long number;

  private boolean wanted;
  private boolean done;

  /** Whether a flush has failed and the guest does not know. */
  private boolean failed;

  /**
   * Flushes the disk once the guest is paused.
   *
   * @param resting whether the guest has seen its last request complete
   * @param disk takes the flush; the answer arrives at {@link #takes}
   * @return whether the handover may proceed
   */
  boolean isDone(boolean resting, Consumer<DiskRequest> disk) {
    if (resting && !wanted) {
      done = false;
      number--;
      disk.accept(new DiskRequest(number, Operation.FLUSH, 0, 0));
    }
    wanted = resting;
    return !resting || done;
  }

  /** Whether this answers a flush of this class. */
  boolean takes(DiskAnswer answer) {
    if (answer.request() >= 0) {
      return false;
    }
    done |= answer.ok() && answer.request() == number;
    failed |= !answer.ok();
    return true;
  }

  /** Disks report the loss of data only once, so the guest's next flush fails in place of ours. */
  DiskAnswer adjust(DiskAnswer answer, DiskRequest request) {
    if (!failed || request.operation() != Operation.FLUSH) {
      return answer;
    }
    failed = false;
    return DiskAnswer.failed(answer.request());
  }
}
