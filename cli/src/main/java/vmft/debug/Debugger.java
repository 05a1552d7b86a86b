package vmft.debug;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import vmft.api.MachineView;
import vmft.engine.AddressRange;
import vmft.engine.DebugStops;
import vmft.library.View;
import vmft.log.Invariants;
import vmft.machine.Machine;
import vmft.machine.MachineCheckpoint;
import vmft.playback.Moment;
import vmft.playback.OfflineReplay;
import vmft.playback.Recording;
import vmft.playback.Starts;
import vmft.replay.DivergenceException;

/**
 * Moves through a recording, instruction by instruction, forwards and backwards. Going back means
 * returning to a checkpoint and replaying.
 *
 * <p>The machine that it shows is a copy. It follows the recording, but sets a few accessed bits in
 * page tables earlier than the recorded one, until the next checkpoint of the {@link Timeline}.
 */
public final class Debugger implements AutoCloseable {
  /** No two possible stops of an engine are further apart. */
  private static final long LONGEST_BLOCK = 2048;

  /** Checkpoints near the present position, so that further steps back are short. */
  private static final int MAX_NEAR = 32;

  /** Instructions until the copy returns to an exact state. */
  private static final long MAX_DRIFT = 1 << 26;

  /** How far a running guest is followed until the debugger looks whether it is interrupted. */
  private static final long STRETCH = 1 << 22;

  /** Stops in a stretch of the recording that cost less than a second pass. */
  private static final int FEW = 1000;

  /** Each near checkpoint is so many times closer to the position than the one before. */
  private static final int APPROACH = 4;

  private static final int PAGE_BYTES = 4096;

  /** Why the guest stands still. */
  public enum Reason {
    STEPPED,
    BREAKPOINT,
    WATCHPOINT,
    START_OF_RECORDING,
    END_OF_RECORDING,
    INTERRUPTED
  }

  /**
   * @param watched the range that was accessed; null unless that is the reason
   */
  public record Stop(Reason reason, AddressRange watched) {
    private static Stop of(Reason reason) {
      return new Stop(reason, null);
    }
  }

  private final Machine machine;
  private final Recording recording;
  private final Timeline timeline;
  private final NavigableMap<Long, MachineCheckpoint> near = new TreeMap<>();
  private MachineCheckpoint last; // taken or returned to
  private OfflineReplay replay;
  private DebugStops stops = DebugStops.NONE;
  private boolean running = true; // whether the log goes on
  private String difference = ""; // from the log, if that has ended the replay
  private AddressRange touched; // watched, and accessed since the last stop
  private BooleanSupplier interrupted = () -> false;

  /**
   * Starts where the recording does.
   *
   * @param machine of the recording, in any state; closed with this
   * @param memoryLimit for checkpoints, in bytes
   */
  public Debugger(Starts starts, Machine machine, Recording recording, long memoryLimit)
      throws IOException {
    this.machine = machine;
    this.recording = recording;
    timeline = new Timeline(starts, memoryLimit);
    returnTo(timeline.before(timeline.start()));
  }

  /** To look at registers and memory. */
  public MachineView view() {
    return new View(machine);
  }

  /** For tests, which compare all of its state. */
  Machine machine() {
    return machine;
  }

  public Position position() {
    return new Position(machine.count(), machine.trapsTaken());
  }

  /** Says where the guest stands. */
  public String when() {
    return Moment.text(machine.count(), machine.guestTicks()) + difference;
  }

  /**
   * @param condition asked often while the guest moves; ends the movement
   */
  public void interruptWhen(BooleanSupplier condition) {
    interrupted = condition;
  }

  // ---- Movements -------------------------------------------------------------------------------

  /** Executes one instruction, or enters one trap handler. */
  public Stop step() throws IOException {
    return stepWith(DebugStops.STEP) ? Stop.of(Reason.STEPPED) : noFurther();
  }

  private Stop noFurther() {
    return Stop.of(running ? Reason.INTERRUPTED : Reason.END_OF_RECORDING);
  }

  /** Returns to the instruction before. */
  public Stop stepBack() throws IOException {
    return goBefore(position()) ? Stop.of(Reason.STEPPED) : Stop.of(Reason.START_OF_RECORDING);
  }

  /** Runs to the moment, or as far as the recording goes. */
  public Stop goTo(Moment moment) throws IOException {
    return goTo(moment.in(recording));
  }

  /** Runs to the first point with this count, or as far as the recording goes. */
  public Stop goTo(long count) throws IOException {
    if (!explore(count)) {
      return Stop.of(Reason.INTERRUPTED);
    }
    long target = Math.max(count, timeline.start());
    return seek(Position.at(target)) ? Stop.of(Reason.STEPPED) : Stop.of(Reason.END_OF_RECORDING);
  }

  /** Returns false if the user does not want to wait for it. */
  private boolean explore(long count) throws IOException {
    boolean more = true;
    while (more && !timeline.knows(count)) {
      if (interrupted.getAsBoolean()) {
        return false;
      }
      more = timeline.advance(count);
    }
    return true;
  }

  /** Runs on until one of these stops applies, but executes at least one instruction. */
  public Stop resume(DebugStops until) throws IOException {
    if (!stepWith(stepping(until))) {
      return noFurther();
    }
    AddressRange watched = takeWatched();
    while (watched == null) {
      if (interrupted.getAsBoolean()) {
        return Stop.of(Reason.INTERRUPTED);
      }
      MachineCheckpoint next = timeline.after(machine.count());
      if (next == null) {
        timeline.advance(machine.count());
        next = timeline.after(machine.count());
      }
      stopAt(until);
      boolean more = run(next == null ? machine.count() + STRETCH : next.count());
      watched = takeWatched();
      if (watched == null && machine.observed()) {
        return Stop.of(Reason.BREAKPOINT);
      }
      if (watched == null && !more) {
        return Stop.of(Reason.END_OF_RECORDING);
      }
      boolean drifts = machine.count() - last.count() > MAX_DRIFT;
      if (watched == null && next != null && machine.count() == next.count() && drifts) {
        returnTo(next);
      }
    }
    return new Stop(Reason.WATCHPOINT, watched);
  }

  /** Goes back to the last point before the present one at which one of these stops applies. */
  public Stop resumeBack(DebugStops until) throws IOException {
    Position end = position();
    MachineCheckpoint from = timeline.before(end.count());
    while (true) {
      if (Position.at(from.count()).isBefore(end) && mayStop(from, until)) {
        Hit hit = lastHit(from, end, until);
        if (hit != null) {
          boolean found = hit.watched == null ? seek(hit.at) : goBefore(hit.at);
          Invariants.check(found, "expected a point before %s", hit);
          return new Stop(hit.watched == null ? Reason.BREAKPOINT : Reason.WATCHPOINT, hit.watched);
        }
      }
      end = Position.at(from.count());
      boolean first = from.count() == timeline.start();
      if (first || interrupted.getAsBoolean() || !explore(from.count() - 1)) {
        seek(end);
        return Stop.of(first ? Reason.START_OF_RECORDING : Reason.INTERRUPTED);
      }
      from = timeline.before(from.count() - 1);
    }
  }

  /**
   * Whether a stop may apply between a checkpoint and the next one. Pages that nobody has written
   * to need no replay.
   */
  private boolean mayStop(MachineCheckpoint from, DebugStops until) throws IOException {
    MachineCheckpoint next = timeline.after(from.count());
    if (!until.breakpoints().isEmpty() || !until.read().isEmpty() || next == null) {
      return true;
    }
    BitSet changed = next.changed();
    for (AddressRange range : until.written()) {
      long offset = range.base() - machine.memory().base();
      int last = (int) ((offset + range.length() - 1) / PAGE_BYTES);
      int touched = changed.nextSetBit((int) (offset / PAGE_BYTES));
      if (touched >= 0 && touched <= last) {
        return true;
      }
    }
    return false;
  }

  /**
   * @param at a breakpoint, or the point behind an access to watched memory
   */
  private record Hit(Position at, AddressRange watched) {
    private static final Hit MANY = new Hit(null, null);
  }

  /** The last stop that applies behind a checkpoint and before a position. */
  private Hit lastHit(MachineCheckpoint from, Position end, DebugStops until) throws IOException {
    Hit only = scan(from, end, until, FEW);
    if (!Hit.MANY.equals(only)) {
      return only;
    }
    // A breakpoint may be hit a million times. So search short stretches first, from the end on.
    seek(end); // leaves near checkpoints on the way
    List<MachineCheckpoint> starts =
        new ArrayList<>(near.subMap(from.count(), false, end.count(), false).values());
    starts.add(0, from);
    Hit hit = null;
    Position next = end;
    for (int i = starts.size() - 1; i >= 0 && hit == null; i--) {
      hit = scan(starts.get(i), next, until, Integer.MAX_VALUE);
      next = Position.at(starts.get(i).count());
    }
    return hit;
  }

  /** Returns {@link Hit#MANY} after so many stops. */
  private Hit scan(MachineCheckpoint from, Position end, DebugStops until, int limit)
      throws IOException {
    returnTo(from);
    int stopped = 0;
    Hit last = null;
    while (running && position().isBefore(end)) {
      if (stopped++ == limit) {
        return Hit.MANY;
      }
      stopAt(until);
      run(end.count());
      last = watched(end, last);
      if (position().isBefore(end) && until.breakpoints().contains(machine.hart().pc())) {
        last = new Hit(position(), null);
      }
      if (position().isBefore(end)) {
        stepWith(stepping(until));
        last = watched(end, last);
      }
    }
    return last;
  }

  private Hit watched(Position end, Hit otherwise) {
    AddressRange range = takeWatched();
    return range != null && !end.isBefore(position()) ? new Hit(position(), range) : otherwise;
  }

  private static DebugStops stepping(DebugStops until) {
    return new DebugStops(true, Set.of(), until.written(), until.read());
  }

  // ---- Steps and runs --------------------------------------------------------------------------

  private void stopAt(DebugStops next) {
    if (!next.equals(stops)) {
      machine.stopAt(next);
      stops = next;
    }
  }

  /** Returns false if the recording has ended, or the user does not want to wait for the guest. */
  private boolean stepWith(DebugStops how) throws IOException {
    stopAt(how);
    Position before = position();
    boolean waits = true;
    while (running && waits && position().equals(before)) {
      running = turn(Long.MAX_VALUE);
      waits = !replay.starved() || !interrupted.getAsBoolean();
    }
    return !position().equals(before);
  }

  /**
   * Runs to a stop of the debugger, or to the first possible stop at this count or later, or as far
   * as the guest has been recorded.
   *
   * @return false if the recording has ended
   */
  private boolean run(long count) throws IOException {
    boolean stopped = false;
    while (running && !stopped && machine.count() < count) {
      running = turn(count);
      stopped = machine.observed() || touched != null || replay.starved();
    }
    return running;
  }

  /** A difference from the recording ends it, and gdb can look at what led there. */
  private boolean turn(long bound) throws IOException {
    try {
      boolean more = replay.turn(bound);
      touched = touched == null ? machine.takeWatched() : touched;
      return more;
    } catch (DivergenceException e) {
      difference = "; " + e.getMessage();
      return false;
    }
  }

  private AddressRange takeWatched() {
    AddressRange taken = touched;
    touched = null;
    return taken;
  }

  private void returnTo(MachineCheckpoint checkpoint) throws IOException {
    replay = OfflineReplay.resume(machine, checkpoint, recording);
    machine.takeWatched();
    touched = null;
    last = checkpoint;
    running = true;
    difference = "";
  }

  /**
   * Goes to the first point that is not before this one.
   *
   * @return false if the recording ends before
   */
  private boolean seek(Position target) throws IOException {
    MachineCheckpoint start = nearest(target.count());
    if (target.isBefore(position()) || start.count() > machine.count()) {
      returnTo(start);
    }
    stopAt(DebugStops.NONE);
    long distance = target.count() - machine.count();
    while (distance > LONGEST_BLOCK * APPROACH && run(target.count() - distance / APPROACH)) {
      keepNear();
      distance = target.count() - machine.count();
    }
    if (distance > LONGEST_BLOCK) {
      run(target.count() - LONGEST_BLOCK);
    }
    while (position().isBefore(target)) {
      if (!stepWith(DebugStops.STEP)) {
        return false;
      }
    }
    return true;
  }

  private MachineCheckpoint nearest(long count) throws IOException {
    MachineCheckpoint exact = timeline.before(count);
    var closer = near.floorEntry(count);
    return closer != null && closer.getKey() > exact.count() ? closer.getValue() : exact;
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

  /** Goes to the last point before this one. Returns false if the recording starts here. */
  private boolean goBefore(Position end) throws IOException {
    seek(Position.at(Math.max(timeline.start(), end.count() - 1)));
    Position before = null;
    while (position().isBefore(end)) {
      before = position();
      stepWith(DebugStops.STEP);
    }
    return before != null && seek(before);
  }

  @Override
  public void close() {
    machine.close();
    timeline.close();
  }
}
