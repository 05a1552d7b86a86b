package vmft.disk;

import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.device.disk.DiskRequest;

/**
 * Why a disk fails the guest's requests. A fault lasts until the same operation succeeds, because a
 * full disk still answers reads. Thread-safe.
 */
final class FailedRequests {
  private final Map<DiskRequest.Operation, String> faults =
      new EnumMap<>(DiskRequest.Operation.class);

  private final String consequence;
  private volatile Consumer<String> operator = line -> {};

  /** The last fault that the operator was told. Each one may concern many requests. */
  private String reported = "";

  /**
   * @param consequence of a fault, for the operator
   */
  FailedRequests(String consequence) {
    this.consequence = consequence;
  }

  /** Sets the listener that receives one line for each fault. */
  void reportTo(Consumer<String> to) {
    operator = to;
  }

  synchronized void onSuccess(DiskRequest request) {
    faults.remove(kind(request));
  }

  synchronized void onFailure(DiskRequest request, String why) {
    faults.put(kind(request), why);
    report(why);
  }

  synchronized void report(String why) {
    if (!why.equals(reported)) {
      reported = why;
      operator.accept("disk: " + why + "; " + consequence);
    }
  }

  /** One line; empty if the disk works. */
  synchronized Optional<String> current() {
    return faults.values().stream().findFirst();
  }

  private static DiskRequest.Operation kind(DiskRequest request) {
    return request.operation().changesDisk() ? DiskRequest.Operation.WRITE : request.operation();
  }
}
