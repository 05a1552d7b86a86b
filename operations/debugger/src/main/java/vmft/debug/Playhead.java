package vmft.debug;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import vmft.engine.DebugStops;
import vmft.engine.Watchpoint;
import vmft.log.LogEntry.Edit;
import vmft.machine.Machine;
import vmft.machine.MachineCheckpoint;
import vmft.playback.OfflineReplay;
import vmft.replay.DivergenceException;

/**
 * The copy of a machine that a debugger looks at, and its way through the {@link History}. Going
 * back means returning to a checkpoint and replaying.
 *
 * <p>The copy sets a few accessed bits in page tables earlier than the recorded machine, until it
 * returns to a checkpoint of the history.
 */
final class Playhead {
  /** Checkpoints near the present position, so that further steps back are short. */
  private static final int MAX_NEAR = 32;

  /** Each near checkpoint is so many times closer to the position than the one before. */
  private static final int APPROACH = 4;

  /**
   * One instruction, or the entry to one trap handler.
   *
   * @param watched that it has touched, or null
   */
  record Step(Position from, int hart, Watchpoint watched) {}

  private final Machine machine;
  private final History history;
  private final BooleanSupplier interrupted;
  private final NavigableMap<Long, MachineCheckpoint> near = new TreeMap<>();
  private MachineCheckpoint last; // taken or returned to
  private OfflineReplay replay;
  private DebugStops stops; // that the machine has
  private boolean running = true; // whether the log goes on
  private String difference = ""; // from the log, if that has ended the replay
  private Watchpoint touched; // since the last stop

  /**
   * @param interrupted whether the user does not want to wait for a running guest any longer
   */
  Playhead(Machine machine, History history, BooleanSupplier interrupted) throws IOException {
    this.machine = machine;
    this.history = history;
    this.interrupted = interrupted;
    returnTo(history.before(history.start()));
  }

  Position position() {
    return new Position(machine.count(), machine.trapsTaken());
  }

  /** Whether the log may go on. */
  boolean isRunning() {
    return running;
  }

  /** How the copy differs from the log; empty if it does not. */
  String difference() {
    return difference;
  }

  /** Instructions since the last checkpoint. */
  long drift() {
    return machine.count() - last.count();
  }

  /** The watchpoint that has been touched since the last call, or null. */
  Watchpoint takeWatched() {
    Watchpoint taken = touched;
    touched = null;
    return taken;
  }

  /**
   * @param watching only its watchpoints count
   * @return null if the log has ended, or the user does not want to wait for the guest
   */
  Step step(DebugStops watching) throws IOException {
    stopAt(watching.stepping());
    Position before = position();
    boolean waits = true;
    while (running && waits && position().equals(before)) {
      turn(Long.MAX_VALUE);
      waits = !replay.starved() || !interrupted.getAsBoolean();
    }
    return position().equals(before) ? null : new Step(before, machine.ranLast(), takeWatched());
  }

  /**
   * Runs to a stop of the debugger, or to the first possible stop at this count or later, or as far
   * as the guest has been recorded.
   *
   * @return false if the log has ended
   */
  boolean run(DebugStops until, long count) throws IOException {
    stopAt(until);
    boolean stopped = false;
    while (running && !stopped && machine.count() < count) {
      turn(count);
      stopped = machine.observed() || touched != null || replay.starved();
    }
    return running;
  }

  /**
   * Runs to this count, and returns the last position before {@code end} that a hart has reached by
   * itself; null if it has not run.
   */
  Position lastRunOf(int hart, Position end) throws IOException {
    Position found = null;
    stopAt(DebugStops.NONE);
    while (running && machine.count() < end.count() - machine.longestBlock()) {
      long before = machine.count();
      turn(end.count() - machine.longestBlock());
      found = machine.count() > before && machine.ranLast() == hart ? position() : found;
    }
    Step step;
    while (position().isBefore(end) && (step = step(DebugStops.NONE)) != null) {
      found = step.hart() == hart ? position() : found;
    }
    return found;
  }

  private void stopAt(DebugStops next) {
    if (!next.equals(stops)) {
      machine.stopAt(next);
      stops = next;
    }
  }

  /** A difference from the recording ends it, and gdb can look at what led there. */
  private void turn(long bound) throws IOException {
    try {
      running = replay.turn(bound);
      touched = touched == null ? machine.takeWatched() : touched;
      if (replay.starved() && touched == null) {
        history.awaitMore(machine);
      }
    } catch (DivergenceException e) {
      diverge(e);
    }
  }

  private void diverge(DivergenceException e) {
    difference = e.getMessage();
    running = false;
  }

  /** Lets the copy look as the debugger has left it that has changed the machine here. */
  void applyEdits() throws IOException {
    try {
      if (running) {
        replay.applyEdits();
      }
      machine.takeWatched();
    } catch (DivergenceException e) {
      diverge(e);
    }
  }

  /** Changes the machine here; see {@link History#change}. */
  void change(List<Edit> edits) throws IOException, RefusedChange {
    Position here = position();
    stopAt(DebugStops.NONE);
    try {
      if (history.change(machine, edits)) {
        near.clear();
        returnTo(history.before(here.count()));
        seek(Position.at(here.count()));
      }
    } catch (RefusedChange e) {
      if (!position().equals(here)) {
        returnTo(nearest(here.count()));
        seek(here);
      }
      throw e;
    }
    applyEdits();
  }

  void returnTo(MachineCheckpoint checkpoint) throws IOException {
    replay = OfflineReplay.resume(machine, checkpoint, history.log());
    machine.takeWatched();
    touched = null;
    last = checkpoint;
    running = true;
    difference = "";
  }

  /**
   * Goes to the first point that is not before this one.
   *
   * @return false if the log ends before, or the user does not want to wait for the guest
   */
  boolean seek(Position target) throws IOException {
    MachineCheckpoint start = nearest(target.count());
    if (target.isBefore(position()) || start.count() > machine.count()) {
      returnTo(start);
    }
    long distance = target.count() - machine.count();
    while (distance > machine.longestBlock() && running) {
      boolean far = distance > machine.longestBlock() * APPROACH;
      run(DebugStops.NONE, target.count() - (far ? distance / APPROACH : machine.longestBlock()));
      if (replay.starved() && interrupted.getAsBoolean()) {
        return false;
      }
      if (far && running && !replay.starved()) {
        keepNear();
      }
      distance = target.count() - machine.count();
    }
    while (position().isBefore(target)) {
      if (step(DebugStops.NONE) == null) {
        return false;
      }
    }
    return true;
  }

  private MachineCheckpoint nearest(long count) throws IOException {
    MachineCheckpoint exact = history.before(count);
    Map.Entry<Long, MachineCheckpoint> closer = near.floorEntry(count);
    return closer != null && closer.getKey() > exact.count() ? closer.getValue() : exact;
  }

  /** The near checkpoints between two counts. */
  Collection<MachineCheckpoint> nearBetween(long first, long end) {
    return near.subMap(first, false, end, false).values();
  }

  private void keepNear() {
    if (machine.trapsTaken() == 0 && !machine.poweredOff() && !machine.observed()) {
      last = machine.checkpoint(last);
      near.put(last.count(), last);
      if (near.size() > MAX_NEAR) {
        boolean highIsFarther =
            near.lastKey() - machine.count() > machine.count() - near.firstKey();
        near.remove(highIsFarther ? near.lastKey() : near.firstKey());
      }
    }
  }

  /**
   * Finds the step that leads to a position, and stays behind it.
   *
   * @return null if the history starts there
   */
  Step stepTo(Position end, DebugStops watching) throws IOException {
    seek(Position.at(Math.max(history.start(), end.count() - 1)));
    Step found = null;
    Step next;
    while (position().isBefore(end) && (next = step(watching)) != null) {
      found = next;
    }
    return found;
  }
}
