package vmft.store;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import vmft.replay.ReplayableMachine;
import vmft.store.Catalog.CheckpointName;

/**
 * The checkpoints of a store that a machine has restored: the first half of a {@link Recovery}.
 *
 * @param chain oldest first
 * @param sizes one for each
 * @param header of the last one
 */
public record RestoredChain(
    List<CheckpointName> chain, List<CheckpointSize> sizes, SnapshotHeader header) {
  /**
   * Restores the newest checkpoint. It changes no file.
   *
   * @param machine new; discard it after an exception
   * @param wanted asked again and again; false ends with an exception
   * @throws StoreException with one line if the store is damaged
   */
  public static RestoredChain of(
      StoreFiles files, ReplayableMachine machine, BooleanSupplier wanted) {
    Catalog catalog = Catalog.of(files);
    List<CheckpointName> chain = catalog.chainOf(catalog.newest());
    if (chain.isEmpty()) {
      throw new StoreException("a checkpoint before " + catalog.newest() + " is missing");
    }
    SnapshotHeader header = null;
    List<CheckpointSize> sizes = new ArrayList<>();
    for (CheckpointName name : chain) {
      try (CheckpointReader checkpoint = new CheckpointReader(files, name)) {
        header = checkpoint.restore(machine, wanted);
        sizes.add(new CheckpointSize(files.bytes(name.toString()), checkpoint.partsRead()));
      }
    }
    return new RestoredChain(chain, sizes, header);
  }

  CheckpointName last() {
    return chain.getLast();
  }
}
