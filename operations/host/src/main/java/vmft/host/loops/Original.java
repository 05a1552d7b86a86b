package vmft.host.loops;

import java.io.IOException;
import java.util.Optional;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.KeptCopy;
import vmft.host.records.Progress;
import vmft.run.Clearance;

/** Another host's files of a machine that does not run. */
public interface Original {
  /** Whether the memory is in a file. Otherwise it is in the store, if there is any. */
  boolean hasSavedMemory();

  /** Returns the progress of that host's volume or store. */
  Progress progress(Item item);

  /**
   * Copies the files and the guest to this host, durably. Blocks.
   *
   * @param own their ids here
   * @param recycled the id of the older volume that {@code clearance} turns into the new one
   * @param clearance runs as late as possible, because the older files are all that is left if the
   *     other host dies
   * @throws IOException with one line, also if the files have changed meanwhile
   */
  void copyTo(KeptCopy own, Optional<String> recycled, Clearance clearance) throws IOException;
}
