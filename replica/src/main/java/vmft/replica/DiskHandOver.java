package vmft.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import vmft.core.Term;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.RemoteDisk.Use;
import vmft.protocol.LiveProtocol;
import vmft.replay.ReplayableMachine;

/**
 * The remote disk when a machine comes to this host or leaves it. A shared disk is opened before
 * the guest starts, and flushed before the backup continues. A machine leaves a sick disk without
 * seeing its failures.
 */
final class DiskHandOver {
  private final ReplayableMachine machine;
  private final ReplicaPorts ports;
  private final LiveProtocol protocol;
  private final Consumer<DiskAnswer> guest;
  private final HandOverFlush flush = new HandOverFlush();

  /** The term in which the shared disk is still to be opened; otherwise null. */
  private Term termToOpen;

  private boolean opening;

  /** Failures of a sick disk. The guest never sees them if the backup takes over. */
  private final List<DiskAnswer> withheld = new ArrayList<>();

  DiskHandOver(
      ReplayableMachine machine,
      ReplicaPorts ports,
      LiveProtocol protocol,
      Consumer<DiskAnswer> guest) {
    this.machine = machine;
    this.ports = ports;
    this.protocol = protocol;
    this.guest = guest;
  }

  private boolean isShared() {
    return machine.hasRemoteDisk() && machine.diskUse() != Use.SEPARATE;
  }

  void openLater(Term term) {
    termToOpen = isShared() ? term : null;
  }

  /** A machine that its backup refuses must not take the disk from the one that has it. */
  void openOncePaired() {
    if (termToOpen != null && protocol.state().isLive()) {
      opening = true;
      ports.openDisk(termToOpen);
      termToOpen = null;
    }
  }

  /** A machine from a snapshot may have outstanding requests; a new one has none. */
  void onOpened(LiveDisk disk) {
    if (opening && machine.diskRequestsMade() > 0) {
      var _ = disk.takeOver();
    }
    opening = false;
  }

  boolean isOpen() {
    return termToOpen == null && !opening;
  }

  void onAnswer(DiskAnswer answer) {
    if (flush.takes(answer)) {
      return;
    }
    if (!answer.ok() && ports.diskSick()) {
      withheld.add(answer);
    } else {
      guest.accept(answer);
    }
  }

  /** See {@link HandOverFlush#adjust}. */
  DiskAnswer adjust(DiskAnswer answer, DiskRequest request) {
    return flush.adjust(answer, request);
  }

  void flushForBackup() {
    boolean flushed = flush.isDone(protocol.guestRests() && isShared() && isOpen(), ports::submit);
    // A disk that is not open yet would refuse the backup.
    protocol.onDiskFlushed(isOpen() && (flushed || protocol.hasLostDisk()));
  }

  boolean isSick() {
    return ports.diskSick() || !withheld.isEmpty();
  }

  /**
   * Follows the protocol's decision whether the machine stays with this host's disk. If it stays,
   * each failed request gets a second attempt: a backup that could not take over may have written
   * the block that a repair needs.
   */
  void stayOrLeave(LiveDisk disk) {
    if (!withheld.isEmpty() && !protocol.isLeavingDisk()) {
      List<DiskAnswer> failures = List.copyOf(withheld);
      withheld.clear();
      for (DiskAnswer failure : failures) {
        if (!disk.retry(failure.request())) {
          guest.accept(failure);
        }
      }
    }
    if (opening && protocol.hasLostDisk()) {
      // The guest has not started, so the backup can start it where the disk is.
      protocol.onDiskLost("only the backup reaches the disk");
    }
  }
}
