package vmft.machine;

import java.nio.ByteBuffer;
import vmft.device.StateWriter;
import vmft.engine.CpuEngine;
import vmft.log.Invariants;
import vmft.log.MalformedDataException;
import vmft.replay.MachineSnapshot;
import vmft.snapshot.DecodedPart;
import vmft.snapshot.SnapshotWriter;

/**
 * Takes and restores the snapshots of a {@link Machine}, with which it moves to another replica or
 * to a file.
 */
final class Snapshots {
  private final Board<?> board;
  private final Devices devices;
  private final Harts<?> harts;
  private final CpuEngine<?> engine;
  private final Runner runner;
  private final Products products;
  private final Restorer restorer;

  /** Whether the machine was created with its guest in RAM. */
  private final boolean boots;

  private int snapshotsTaken;
  private boolean restored;

  Snapshots(Board<?> board, Runner runner, Products products, boolean boots) {
    this.board = board;
    this.runner = runner;
    this.products = products;
    this.boots = boots;
    devices = board.devices();
    harts = board.harts();
    engine = harts.engine;
    restorer = new Restorer(engine.memory(), devices, this::restoreRegisters);
  }

  /** Whether RAM holds a guest, from the machine's creation or from a snapshot. */
  boolean hasGuest() {
    return boots || restored;
  }

  MachineSnapshot take(int since) {
    Invariants.check(
        products.outputsWaiting() == 0,
        "snapshot: expected no outputs, found outputs=%d",
        products.outputsWaiting());
    StateWriter state = new StateWriter();
    harts.save(state);
    runner.saveForSnapshot(state);
    MachineState.of(harts, devices.save()).save(state);
    snapshotsTaken++;
    return new SnapshotWriter(
        engine.snapshotMemory(since),
        devices.diskSnapshot(since),
        state.toBytes(),
        snapshotsTaken,
        since > 0);
  }

  /** Decodes one part of a snapshot. Any thread may call this. */
  DecodedPart decode(byte[] part) throws MalformedDataException {
    return restorer.decode(part);
  }

  /** Restores one part of a snapshot. Returns whether it was the last. */
  boolean restore(DecodedPart part) throws MalformedDataException {
    if (!restorer.isWithinSnapshot()) {
      Invariants.check(
          restored ? runner.atCheckpoint() : engine.count() == 0,
          "restore: expected a machine that has not run, found count=%d",
          engine.count());
      if (!restored && boots) {
        runner.clearMemory();
      }
    }
    restored = restorer.accept(part);
    return restored;
  }

  private void restoreRegisters(ByteBuffer in) {
    harts.restore(in);
    runner.restoreFromSnapshot(in);
    MachineState.restore(board, in, false);
    runner.onSnapshotRestored();
  }
}
