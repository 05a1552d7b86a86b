package vmft.machine;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import vmft.core.Note;
import vmft.device.StateWriter;
import vmft.replay.Output;

/** Collects the outputs of a machine, and its notes for the operator, until they are taken. */
final class Products {
  /**
   * The most notes about broken devices, which a guest can cause any number of times. They are
   * enough to develop a driver. Notes of dropped frames limit themselves.
   */
  private static final int MAX_NOTES = 100;

  private final List<Output> outputs = new ArrayList<>();
  private final List<Note> notes = new ArrayList<>();
  private OutputTotals totals = OutputTotals.NONE;
  private long lastCount = -1;
  private int atLastCount;
  private long notesMade;

  void add(Output output) {
    atLastCount = outputsAt(output.count()) + 1;
    lastCount = output.count();
    totals = totals.plus(output);
    outputs.add(output);
  }

  void add(Note note) {
    if (note.kind() == Note.Kind.FRAME_DROPPED || ++notesMade <= MAX_NOTES) {
      notes.add(note);
    }
  }

  /** Number of outputs that have been produced at the present count. */
  int outputsAt(long count) {
    return lastCount == count ? atLastCount : 0;
  }

  int outputsWaiting() {
    return outputs.size();
  }

  OutputTotals totals() {
    return totals;
  }

  List<Output> takeOutputs() {
    return take(outputs);
  }

  List<Note> takeNotes() {
    return take(notes);
  }

  private static <T> List<T> take(List<T> all) {
    List<T> taken = List.copyOf(all);
    all.clear();
    return taken;
  }

  void save(StateWriter out) {
    out.putLong(totals.consoleBytes()).putLong(totals.others());
  }

  void restore(MachineCheckpoint checkpoint, ByteBuffer in) {
    outputs.clear();
    lastCount = checkpoint.count();
    atLastCount = checkpoint.outputs();
    totals = new OutputTotals(in.getLong(), in.getLong());
  }
}
