package vmft.host.loops;

import java.util.Optional;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;

/**
 * Records in a replica's volume which store or saved memory belongs to it. {@code vmft recover}
 * needs that, because it has no arbiter to ask, and a guest that continues with another volume
 * corrupts it.
 */
final class VolumeLabel {
  private final EventLoop loop;
  private final MachineFiles files;
  private final Blueprint blueprint;
  private final Optional<Copy> copy;

  private Promise<Void> writing = Promise.done();

  /** What the last write has failed to write; empty if it has succeeded. */
  private Optional<String> failed = Optional.empty();

  /**
   * @param copy empty if the machine has no volume
   */
  VolumeLabel(EventLoop loop, MachineFiles files, Blueprint blueprint, Optional<Copy> copy) {
    this.loop = loop;
    this.files = files;
    this.blueprint = blueprint;
    this.copy = copy;
  }

  /**
   * Takes effect after all earlier calls. It never fails, because a machine runs on with a sick
   * disk.
   *
   * @param memory its id; empty if none fits
   */
  Promise<Void> set(String memory) {
    if (copy.isPresent()) {
      writing =
          writing
              .then(done -> loop.run(() -> files.setMemoryOf(blueprint, copy.get().id(), memory)))
              .handle(
                  done -> onWritten(Optional.empty()), failure -> onWritten(Optional.of(memory)));
    }
    return writing;
  }

  private Promise<Void> onWritten(Optional<String> missing) {
    failed = missing;
    return Promise.done();
  }

  /** Repeats a write that has failed. */
  void retry() {
    if (!writing.isPending() && failed.isPresent()) {
      var _ = set(failed.get());
    }
  }

  boolean isWritten() {
    return !writing.isPending() && failed.isEmpty();
  }

  /** Completes once the file no longer changes. */
  Promise<Void> written() {
    return writing;
  }
}
