package vmft.replica;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.device.disk.DiskRequest;

/** Submits disk requests in parallel, except that a request waits for earlier conflicting ones. */
final class RequestOrder {
  private final Consumer<DiskRequest> disk;

  /** Outstanding requests, oldest first, and whether each has been submitted. */
  private final Map<DiskRequest, Boolean> outstanding = new LinkedHashMap<>();

  RequestOrder(Consumer<DiskRequest> disk) {
    this.disk = disk;
  }

  void add(DiskRequest request) {
    outstanding.put(request, false);
    submitReady();
  }

  Optional<DiskRequest> find(long number) {
    return outstanding.keySet().stream().filter(it -> it.number() == number).findFirst();
  }

  void onDone(long number) {
    outstanding.keySet().removeIf(request -> request.number() == number);
    submitReady();
  }

  private void submitReady() {
    for (Map.Entry<DiskRequest, Boolean> entry : outstanding.entrySet()) {
      if (!entry.getValue() && isReady(entry.getKey())) {
        entry.setValue(true);
        disk.accept(entry.getKey());
      }
    }
  }

  private boolean isReady(DiskRequest request) {
    for (DiskRequest earlier : outstanding.keySet()) {
      if (earlier.number() >= request.number()) {
        return true;
      }
      if (conflict(earlier, request)) {
        return false;
      }
    }
    return true;
  }

  /** Whether two requests concern the same bytes and at least one changes them. */
  private static boolean conflict(DiskRequest one, DiskRequest other) {
    return (one.operation().changesDisk() || other.operation().changesDisk())
        && one.overlaps(other);
  }
}
