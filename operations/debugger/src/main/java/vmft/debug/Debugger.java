package vmft.debug;

import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import vmft.api.MachineView;
import vmft.debug.BackwardSearch.Hit;
import vmft.debug.Playhead.Step;
import vmft.engine.DebugStops;
import vmft.engine.Watchpoint;
import vmft.library.View;
import vmft.log.Invariants;
import vmft.log.LogEntry.Edit;
import vmft.machine.Machine;
import vmft.machine.MachineCheckpoint;
import vmft.playback.GuestTimes;
import vmft.playback.Moment;
import vmft.playback.Recording;
import vmft.playback.Starts;

/**
 * Moves through the history of a machine, instruction by instruction, forwards and backwards.
 *
 * <p>As on RISC-V hardware, a watchpoint stops the guest before the access, in the direction of the
 * movement. The next movement in that direction passes it.
 */
public final class Debugger implements AutoCloseable {
  /** Instructions until the copy returns to an exact state. */
  private static final long MAX_DRIFT = 1 << 26;

  /** How far a running guest is followed until the debugger looks whether it is interrupted. */
  private static final long STRETCH = 1 << 22;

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
   * @param hart to which the reason applies
   * @param watched null unless that is the reason
   */
  public record Stop(Reason reason, int hart, Watchpoint watched) {}

  private final Machine machine;
  private final History history;
  private final Playhead head;
  private BooleanSupplier interrupted = () -> false;

  /** How the copy has come to its position; null if it has been changed there. */
  private Stop lastStop;

  private boolean cameForwards;

  /**
   * Starts where a recording does.
   *
   * @param machine of the recording, in any state; closed with this
   * @param memoryLimit for checkpoints, in bytes
   */
  public Debugger(Starts starts, Machine machine, Recording recording, long memoryLimit)
      throws IOException {
    this(new Timeline(starts, recording, memoryLimit), machine);
  }

  Debugger(History history, Machine copy) throws IOException {
    this.machine = copy;
    this.history = history;
    this.head = new Playhead(copy, history, () -> interrupted.getAsBoolean());
    arrive(stop(Reason.START_OF_RECORDING), true);
  }

  /** Returns a view of the machine's registers and memory. */
  public MachineView view() {
    return new View(machine);
  }

  /** The copy, only to look at. */
  Machine machine() {
    return machine;
  }

  boolean isLive() {
    return history.isLive();
  }

  public Position position() {
    return head.position();
  }

  /** Says where the guest stands. */
  public String when() throws IOException {
    String difference = head.difference().isEmpty() ? "" : "; " + head.difference();
    long ticks = Math.max(machine.guestTicks(), GuestTimes.ticksAt(history.log(), machine.count()));
    return Moment.text(machine.count(), ticks) + difference;
  }

  /**
   * @param condition asked often while the guest moves; ends the movement
   */
  public void interruptWhen(BooleanSupplier condition) {
    interrupted = condition;
  }

  /** Changes the machine here. What has followed is forgotten. */
  void change(List<Edit> edits) throws IOException, RefusedChange {
    long pc = machine.hart().pc();
    head.change(edits);
    history.resting(machine);
    lastStop = machine.hart().pc() == pc ? lastStop : null;
  }

  private Stop stop(Reason reason) {
    return new Stop(reason, machine.running(), null);
  }

  private Stop noFurther() {
    return stop(head.isRunning() ? Reason.INTERRUPTED : Reason.END_OF_RECORDING);
  }

  private Stop arrive(Stop stop, boolean forwards) throws IOException {
    head.applyEdits();
    history.resting(machine);
    lastStop = stop;
    cameForwards = forwards;
    return stop;
  }

  /** Whether the user knows already that the next step in this direction touches a watchpoint. */
  private boolean isAnnounced(boolean forwards) {
    return lastStop != null && lastStop.reason() == Reason.WATCHPOINT && cameForwards == forwards;
  }

  // ---- To a moment -----------------------------------------------------------------------------

  /** Runs to the moment, or as far as the recording goes. */
  public Stop goTo(Moment moment) throws IOException {
    return goTo(moment.in(history.log()));
  }

  /** Runs to the first point with this count, or as far as the recording goes. */
  public Stop goTo(long count) throws IOException {
    long target = Math.max(count, history.start());
    if (!explore(target)) {
      return stop(Reason.INTERRUPTED);
    }
    return arrive(head.seek(Position.at(target)) ? stop(Reason.STEPPED) : noFurther(), true);
  }

  /** Returns false if the user does not want to wait for it. */
  private boolean explore(long count) throws IOException {
    boolean more = true;
    while (more && !history.knows(count)) {
      if (interrupted.getAsBoolean()) {
        return false;
      }
      more = history.advance(count);
    }
    return true;
  }

  // ---- Forwards --------------------------------------------------------------------------------

  /** Executes one instruction, or enters one trap handler, on whichever hart has its turn. */
  public Stop step() throws IOException {
    Step step = head.step(DebugStops.NONE);
    return arrive(step == null ? noFurther() : new Stop(Reason.STEPPED, step.hart(), null), true);
  }

  /**
   * Lets one hart make a step. The others have their turns meanwhile.
   *
   * @param harts at whose stops this ends sooner
   */
  public Stop step(int hart, DebugStops until, IntPredicate harts) throws IOException {
    Stop stop = null;
    for (boolean passes = isAnnounced(true); stop == null; passes = false) {
      Step step = head.step(until);
      if (step == null) {
        stop = noFurther();
      } else if (step.watched() != null && !passes && harts.test(step.hart())) {
        stop = before(step);
      } else if (step.hart() == hart) {
        stop = new Stop(Reason.STEPPED, hart, null);
      } else if (machine.running() != hart && isAtBreakpoint(until, harts)) {
        stop = stop(Reason.BREAKPOINT);
      } else if (interrupted.getAsBoolean()) {
        stop = stop(Reason.INTERRUPTED);
      }
    }
    return arrive(stop, true);
  }

  private boolean isAtBreakpoint(DebugStops until, IntPredicate harts) {
    return !until.breakpoints().isEmpty()
        && harts.test(machine.running())
        && machine.isReady(machine.running())
        && until.breakpoints().contains(machine.hart().pc());
  }

  private Stop before(Step access) throws IOException {
    head.seek(access.from());
    return new Stop(Reason.WATCHPOINT, access.hart(), access.watched());
  }

  /**
   * Runs on until one of these stops applies. It does not stop again for the same breakpoint.
   *
   * @param harts to which the stops apply
   */
  public Stop resume(DebugStops until, IntPredicate harts) throws IOException {
    OptionalLong reached =
        until.equals(DebugStops.NONE) ? history.runFreely(interrupted) : OptionalLong.empty();
    if (reached.isPresent()) {
      head.seek(Position.at(reached.getAsLong()));
      if (!history.hasEnded()) {
        return arrive(stop(Reason.INTERRUPTED), true);
      }
    }
    boolean known = lastStop != null && lastStop.hart() == machine.running();
    Stop stop = !known && isAtBreakpoint(until, harts) ? stop(Reason.BREAKPOINT) : null;
    for (boolean passes = isAnnounced(true); stop == null; passes = false) {
      Step step = head.step(until);
      if (step == null) {
        stop = noFurther();
      } else if (step.watched() != null && !passes && harts.test(step.hart())) {
        stop = before(step);
      } else {
        stop = runToStop(until, harts);
      }
    }
    return arrive(stop, true);
  }

  /** Returns null at a stop of another hart. */
  private Stop runToStop(DebugStops until, IntPredicate harts) throws IOException {
    while (!interrupted.getAsBoolean()) {
      history.onProgress(machine);
      MachineCheckpoint next = history.after(machine.count());
      if (next == null && history.advance(machine.count())) {
        next = history.after(machine.count());
      }
      long stretchEnd = machine.count() + STRETCH;
      boolean more =
          head.run(until, next == null ? stretchEnd : Math.min(stretchEnd, next.count()));
      Watchpoint watched = head.takeWatched();
      int hart = machine.ranLast();
      if (watched != null && harts.test(hart)) {
        Step access = head.stepTo(position(), DebugStops.NONE);
        return before(new Step(access == null ? position() : access.from(), hart, watched));
      }
      if (watched == null && machine.observed()) {
        return harts.test(machine.running()) ? stop(Reason.BREAKPOINT) : null;
      }
      if (!more) {
        return stop(Reason.END_OF_RECORDING);
      }
      if (next != null && machine.count() == next.count() && head.drift() > MAX_DRIFT) {
        head.returnTo(next);
      }
    }
    return stop(Reason.INTERRUPTED);
  }

  // ---- Backwards -------------------------------------------------------------------------------

  /** Returns to the step before, of whichever hart. */
  public Stop stepBack() throws IOException {
    return arrive(undo(head.stepTo(position(), DebugStops.NONE)), false);
  }

  private Stop undo(Step step) throws IOException {
    if (step == null) {
      return stop(Reason.START_OF_RECORDING);
    }
    head.seek(step.from());
    return new Stop(Reason.STEPPED, step.hart(), null);
  }

  /** Returns to the last step of one hart. */
  public Stop stepBack(int hart, DebugStops watching) throws IOException {
    Position end = position();
    Step step = head.stepTo(end, watching);
    if (step != null && step.hart() != hart) {
      Stop gaveUp = searchBack(end, (from, to) -> lastRun(hart, from, to));
      if (gaveUp.reason() != Reason.BREAKPOINT) {
        return arrive(gaveUp, false);
      }
      step = head.stepTo(position(), watching);
    }
    boolean watched = step != null && step.watched() != null && !isAnnounced(false);
    return arrive(watched ? new Stop(Reason.WATCHPOINT, hart, step.watched()) : undo(step), false);
  }

  private Hit lastRun(int hart, MachineCheckpoint from, Position end) throws IOException {
    head.returnTo(from);
    Position behind = head.lastRunOf(hart, end);
    return behind == null ? null : new Hit(behind, hart, null);
  }

  /** Goes back to the last point before the present one at which one of these stops applies. */
  public Stop resumeBack(DebugStops until) throws IOException {
    return resumeBack(until, (hart, watched) -> true);
  }

  /**
   * Goes back to the last point before the present one at which a stop applies, but counts only the
   * stops that {@code applies} accepts.
   */
  Stop resumeBack(DebugStops until, BackwardSearch.Applies applies) throws IOException {
    if (isAnnounced(false)
        && stepBack().reason() == Reason.STEPPED
        && isAtBreakpoint(until, hart -> applies.to(hart, null))) {
      return arrive(stop(Reason.BREAKPOINT), false);
    }
    BackwardSearch search = new BackwardSearch(head, machine, until, applies);
    Search within =
        (from, end) ->
            search.mayStopBefore(history.after(from.count())) ? search.lastHit(from, end) : null;
    return arrive(searchBack(position(), within), false);
  }

  @FunctionalInterface
  private interface Search {
    /** The last hit after a checkpoint and up to a position, or null. */
    Hit between(MachineCheckpoint from, Position end) throws IOException;
  }

  private Stop searchBack(Position present, Search search) throws IOException {
    Position end = present;
    MachineCheckpoint from = history.before(end.count());
    while (true) {
      Hit hit = Position.at(from.count()).isBefore(end) ? search.between(from, end) : null;
      if (hit != null) {
        Invariants.check(head.seek(hit.at()), "expected to find again %s", hit);
        Reason reason = hit.watched() == null ? Reason.BREAKPOINT : Reason.WATCHPOINT;
        return new Stop(reason, hit.hart(), hit.watched());
      }
      end = Position.at(from.count());
      boolean first = from.count() <= history.start();
      if (first || interrupted.getAsBoolean() || !explore(from.count() - 1)) {
        head.seek(end);
        return stop(first ? Reason.START_OF_RECORDING : Reason.INTERRUPTED);
      }
      from = history.before(from.count() - 1);
    }
  }

  @Override
  public void close() {
    machine.close();
    history.close();
  }
}
