package vmft.machine;

import vmft.device.disk.DiskSnapshot;
import vmft.engine.GuestMemory;
import vmft.engine.MemorySnapshot;
import vmft.log.MalformedDataException;
import vmft.replay.MachineSnapshot;
import vmft.snapshot.SnapshotReader;
import vmft.snapshot.SnapshotWriter;

/** The registers of harts and devices in a snapshot, for tests that forge them. */
final class SavedState {
  private SavedState() {}

  /**
   * @param machine at a checkpoint
   */
  static byte[] of(Machine machine) throws MalformedDataException {
    byte[][] found = new byte[1][];
    SnapshotReader reader =
        new SnapshotReader(
            new SnapshotReader.Target() {
              @Override
              public void restorePage(long number, byte[] data, int at) {}

              @Override
              public void restoreDiskBlock(long number, byte[] content) {}

              @Override
              public void restoreState(byte[] state) {
                found[0] = state;
              }
            });
    try (MachineSnapshot snapshot = machine.snapshot()) {
      while (found[0] == null) {
        reader.accept(snapshot.nextPart());
      }
    }
    return found[0];
  }

  /** A snapshot with valid checksums. */
  static MachineSnapshot snapshot(byte[] state, GuestMemory memory) {
    return new SnapshotWriter(MemorySnapshot.copyOf(memory), DiskSnapshot.EMPTY, state, 1, false);
  }
}
