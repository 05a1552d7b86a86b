package vmft.machine;

import java.nio.ByteBuffer;
import vmft.device.StateWriter;
import vmft.engine.CpuEngine;
import vmft.log.Invariants;

/**
 * Takes the {@link MachineCheckpoint}s of a {@link Machine} for a debugger, and returns to them.
 */
final class Checkpoints {
  private final Board<?> board;
  private final Devices devices;
  private final Harts<?> harts;
  private final CpuEngine<?> engine;
  private final Runner runner;
  private final Products products;
  private final Edits edits;
  private final ChangedRam changedRam;

  Checkpoints(
      Board<?> board, Runner runner, Products products, Edits edits, ChangedRam changedRam) {
    this.board = board;
    this.runner = runner;
    this.products = products;
    this.edits = edits;
    this.changedRam = changedRam;
    devices = board.devices();
    harts = board.harts();
    engine = harts.engine;
  }

  MachineCheckpoint take(MachineCheckpoint previous) {
    Invariants.check(
        !runner.observed() && !runner.poweredOff() && products.outputsWaiting() == 0,
        "checkpoint: expected a machine between two runs, found observed=%s off=%s outputs=%d",
        runner.observed(),
        runner.poweredOff(),
        products.outputsWaiting());
    StateWriter state = new StateWriter();
    harts.save(state);
    runner.saveForCheckpoint(state);
    state.putLong(engine.lastClock());
    edits.save(state);
    products.save(state);
    MachineState.of(harts, devices.save()).save(state);
    byte[][] pages = changedRam.save();
    long disk = devices.diskVersion();
    boolean sameDisk = previous != null && previous.disk() == disk;
    return new MachineCheckpoint(
        engine.count(),
        products.outputsAt(engine.count()),
        state.toBytes(),
        pages,
        changedRam.takeChanged(),
        sameDisk ? previous.blocks() : devices.diskBlocks(previous),
        disk);
  }

  void returnTo(MachineCheckpoint checkpoint) {
    changedRam.restore(checkpoint.pages());
    devices.restoreDisk(checkpoint);
    ByteBuffer in = ByteBuffer.wrap(checkpoint.registers());
    harts.restore(in);
    runner.restoreFromCheckpoint(in);
    engine.restoreLastClock(in.getLong());
    edits.restore(in);
    board.reset();
    products.restore(checkpoint, in);
    MachineState.restore(board, in, true);
  }
}
