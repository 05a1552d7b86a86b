package vmft.debug;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import vmft.engine.AddressRange;
import vmft.engine.DebugStops;
import vmft.engine.MemorySnapshot;
import vmft.engine.Watchpoint;
import vmft.machine.Machine;
import vmft.machine.MachineCheckpoint;

/** Finds the last stop before a position, by replaying from one checkpoint after the other. */
record BackwardSearch(Playhead head, Machine machine, DebugStops until, Applies applies) {
  /** Stops between two checkpoints that cost less than a second pass. */
  private static final int FEW = 1000;

  /** Decides about a stop while the machine stands there. */
  @FunctionalInterface
  interface Applies {
    /**
     * @param watched null for a breakpoint
     */
    boolean to(int hart, Watchpoint watched);
  }

  /**
   * @param at a breakpoint, or the point behind an access to watched memory
   * @param watched null for a breakpoint
   */
  record Hit(Position at, int hart, Watchpoint watched) {
    private static final Hit MANY = new Hit(null, -1, null);
  }

  /**
   * Whether a stop may apply up to a checkpoint, since the one before. Pages that nobody has
   * written to need no replay.
   *
   * @param next null if there is none
   */
  boolean mayStopBefore(MachineCheckpoint next) {
    return next == null
        || !until.breakpoints().isEmpty()
        || until.watchpoints().stream().anyMatch(it -> mayTouch(it, next.changed()));
  }

  private boolean mayTouch(Watchpoint watchpoint, BitSet changed) {
    AddressRange range = watchpoint.range();
    if (watchpoint.virtual()
        || watchpoint.kind() != Watchpoint.Kind.CHANGE
        || !machine.memory().contains(range.base(), range.length())) {
      return true;
    }
    long offset = range.base() - machine.memory().base();
    int touched = changed.nextSetBit((int) (offset / MemorySnapshot.PAGE_BYTES));
    return touched >= 0 && touched <= (offset + range.length() - 1) / MemorySnapshot.PAGE_BYTES;
  }

  /** The last stop that applies after a checkpoint and before a position, or null. */
  Hit lastHit(MachineCheckpoint from, Position end) throws IOException {
    Hit only = scan(from, end, FEW);
    if (!Hit.MANY.equals(only)) {
      return only;
    }
    // A breakpoint may be hit a million times. So search short stretches first, from the end on.
    head.seek(end); // leaves near checkpoints on the way
    List<MachineCheckpoint> starts = new ArrayList<>(head.nearBetween(from.count(), end.count()));
    starts.add(0, from);
    Hit hit = null;
    Position next = end;
    for (int i = starts.size() - 1; i >= 0 && hit == null; i--) {
      hit = scan(starts.get(i), next, Integer.MAX_VALUE);
      next = Position.at(starts.get(i).count());
    }
    return hit;
  }

  /** Returns {@link Hit#MANY} after so many stops. */
  private Hit scan(MachineCheckpoint from, Position end, int limit) throws IOException {
    head.returnTo(from);
    int stopped = 0;
    Hit last = null;
    while (head.isRunning() && head.position().isBefore(end)) {
      if (stopped++ == limit) {
        return Hit.MANY;
      }
      head.run(until, end.count());
      last = behind(head.takeWatched(), end, last);
      if (head.position().isBefore(end)) {
        if (until.breakpoints().contains(machine.hart().pc())
            && applies.to(machine.running(), null)) {
          last = new Hit(head.position(), machine.running(), null);
        }
        Playhead.Step step = head.step(until);
        last = step == null ? last : behind(step.watched(), end, last);
      }
    }
    return last;
  }

  private Hit behind(Watchpoint watched, Position end, Hit otherwise) {
    return watched != null
            && !end.isBefore(head.position())
            && applies.to(machine.ranLast(), watched)
        ? new Hit(head.position(), machine.ranLast(), watched)
        : otherwise;
  }
}
