package vmft.replica;

import java.util.List;
import vmft.device.disk.DiskRequest;
import vmft.replay.ReplayableMachine;

/**
 * One disk for both replicas, used only by the live one. Changes wait for the output rule. Reads
 * and flushes change nothing that others can see and leave at once.
 */
class SharedDisk extends LiveDisk {
  final ReplayableMachine machine;
  private final ReplicaPorts ports;

  /** Number of the first request that {@link #submitNew} has not seen. */
  private long next;

  /** Requests below this number were submitted at the takeover; their release changes nothing. */
  private long resubmittedEnd;

  SharedDisk(ReplayableMachine machine, ReplicaPorts ports) {
    this.machine = machine;
    this.ports = ports;
  }

  @Override
  void submitNew() {
    for (DiskRequest request : machine.diskRequestsFrom(next)) {
      onNew(request);
    }
    next = machine.diskRequestsMade();
  }

  void onNew(DiskRequest request) {
    if (!request.operation().changesDisk()) {
      ports.submit(request);
    }
  }

  @Override
  void release(DiskRequest request) {
    if (request.number() >= resubmittedEnd) {
      submit(request);
    }
  }

  void submit(DiskRequest change) {
    ports.submit(change);
  }

  @Override
  int takeOver() {
    next = machine.diskRequestsMade();
    resubmittedEnd = next;
    List<DiskRequest> outstanding = machine.diskRequests();
    outstanding.forEach(ports::submit);
    return outstanding.size();
  }
}
