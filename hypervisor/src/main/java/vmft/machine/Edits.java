package vmft.machine;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import vmft.device.StateWriter;
import vmft.engine.CpuEngine;
import vmft.engine.HartState;
import vmft.log.LogEntry.Edit;
import vmft.log.LogEntry.EditKind;

/** Makes and applies the log entries with which a debugger changes a machine. */
public final class Edits {
  private static final int MACHINE_MODE = 3;

  private final Harts harts;
  private final boolean firmwareOutside;

  /** See {@link EditKind#STOP}. */
  private long stopsAt = Long.MAX_VALUE;

  Edits(Harts harts, boolean firmwareOutside) {
    this.harts = harts;
    this.firmwareOutside = firmwareOutside;
  }

  public static Edit ofMemory(long count, long physical, byte[] bytes) {
    return new Edit(count, EditKind.MEMORY, physical, bytes);
  }

  public static Edit ofHart(int hart, HartState state) {
    StateWriter out = new StateWriter();
    MachineState.save(state, out);
    return new Edit(state.count(), EditKind.HART, hart, out.toBytes());
  }

  /**
   * @param later where the machine shall stop; {@code count} for nowhere
   */
  public static Edit ofStop(long count, long later) {
    return new Edit(count, EditKind.STOP, later, new byte[0]);
  }

  /**
   * @throws IllegalStateException with one line if this machine cannot take the edit
   */
  void apply(Edit edit) {
    CpuEngine engine = harts.engine;
    check(edit);
    switch (edit.kind()) {
      case MEMORY -> engine.memory().write(edit.where(), edit.bytes(), 0, edit.bytes().length);
      case HART -> {
        try {
          harts.edit((int) edit.where(), stateIn(edit));
        } catch (IllegalArgumentException e) {
          throw new IllegalStateException(e.getMessage(), e);
        }
      }
      case STOP -> {
        engine.dropCaches();
        stopsAt = edit.where();
      }
    }
  }

  /**
   * @throws IllegalStateException with one line if this machine cannot take the edit
   */
  void check(Edit edit) {
    if (edit.kind() == EditKind.MEMORY
        && !harts.engine.memory().contains(edit.where(), edit.bytes().length)) {
      throw new IllegalStateException(
          "expected an address in RAM, found 0x%x".formatted(edit.where()));
    }
    if (edit.kind() == EditKind.HART) {
      HartState state = stateIn(edit);
      if (edit.where() >= harts.number() || state.count() != edit.count()) {
        throw new IllegalStateException("expected the registers of one of this machine's harts");
      }
      if (firmwareOutside && state.privilege() == MACHINE_MODE) {
        throw new IllegalStateException("machine mode belongs to vmft's firmware; use --bios none");
      }
    }
  }

  private static HartState stateIn(Edit edit) {
    try {
      return MachineState.restoreHart(ByteBuffer.wrap(edit.bytes()));
    } catch (IllegalArgumentException | BufferUnderflowException e) {
      throw new IllegalStateException("expected an even pc, and the mode 0, 1 or 3", e);
    }
  }

  /** The count at which a run has to end; {@link Long#MAX_VALUE} for none. */
  long stopsAt() {
    return stopsAt > harts.engine.count() ? stopsAt : Long.MAX_VALUE;
  }

  void save(StateWriter out) {
    out.putLong(stopsAt());
  }

  void restore(ByteBuffer in) {
    stopsAt = in.getLong();
  }
}
