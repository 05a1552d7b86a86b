package vmft.host.loops;

import java.io.IOException;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.KeptCopy;
import vmft.host.records.Progress;

/** Another host's files of a machine that does not run. */
public interface Original {
  /** Whether the memory is in a file. Otherwise it is in the store, if there is any. */
  boolean hasSavedMemory();

  /** Returns the progress of that host's volume or store. */
  Progress progress(Item item);

  /**
   * Copies the files and the guest to this host, durably. Blocks.
   *
   * @param own their ids here. The volume has been recycled, and the others do not exist yet.
   * @throws IOException with one line, also if the files have changed meanwhile
   */
  void copyTo(KeptCopy own) throws IOException;
}
