package vmft.machine;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import vmft.device.StateWriter;
import vmft.engine.CpuEngine;
import vmft.engine.CpuState;
import vmft.engine.StopReason;

/**
 * The harts, which take turns on one engine. All instructions of the machine have one count.
 *
 * <p>Who runs when depends only on the machine's state, and never on where a run was interrupted. A
 * turn ends after some instructions, or when its hart waits. A hart that is alone has no turns.
 *
 * @param <S> the registers of one hart
 */
public final class Harts<S extends CpuState> {
  /** Length of a turn in instructions: some ten microseconds. */
  static final long TURN = 1 << 15;

  private static final long ENDLESS = Long.MAX_VALUE;

  final CpuEngine<S> engine;
  private final Hart[] harts;
  private int current;
  private int ranLast;

  private long turnEnd = ENDLESS;

  private boolean endsRunsWithTurns;

  private static final class Hart {
    /** Whether it waits for an interrupt, which may be pending already. */
    boolean suspended;

    /** Whether it waits for another hart to start it. */
    boolean stopped;
  }

  public Harts(CpuEngine<S> engine, int number) {
    this.engine = engine;
    harts = new Hart[number];
    Arrays.setAll(harts, i -> new Hart());
  }

  public int number() {
    return harts.length;
  }

  /** The hart whose turn it is, and which the engine has selected. */
  public int current() {
    return current;
  }

  /** The hart with which the last run has ended. */
  int ranLast() {
    return ranLast;
  }

  /** The count at which another hart runs; {@link Long#MAX_VALUE} if none is ready. */
  long turnEnd() {
    return turnEnd;
  }

  /** Lets a debugger see every instruction: none follows the end of a turn in the same run. */
  void endRunsWithTurns() {
    endsRunsWithTurns = true;
  }

  /** Runs the harts as {@link CpuEngine#run} does. Several harts may have their turns meanwhile. */
  StopReason run(long limit) {
    StopReason reason = runCurrent(limit);
    while (reason == StopReason.LIMIT
        && engine.count() >= turnEnd
        && engine.count() < limit
        && !endsRunsWithTurns) {
      chooseNext();
      reason = runCurrent(limit);
    }
    return reason;
  }

  /** Runs the present hart as {@link CpuEngine#runExactly} does, within its turn. */
  StopReason runExactly(long limit, long end) {
    long start = engine.count();
    return ended(engine.runExactly(limit, end), start);
  }

  private StopReason runCurrent(long limit) {
    long start = engine.count();
    return ended(engine.run(Math.min(limit, turnEnd)), start);
  }

  private StopReason ended(StopReason reason, long start) {
    ranLast = current;
    if (reason == StopReason.REQUESTED && engine.count() == start) {
      return reason; // a replay lacks this run, so it must not wake the hart
    }
    harts[current].suspended = reason == StopReason.WAIT_FOR_INTERRUPT;
    if (reason == StopReason.PAUSED) {
      turnEnd = engine.count();
      return StopReason.LIMIT;
    }
    return reason;
  }

  /**
   * Ends the present turn if it is over. Required whenever a hart may have become ready. Without
   * such a change, a repeated call has no effect.
   */
  public void chooseNext() {
    if (harts.length == 1) {
      return;
    }
    if (engine.count() >= turnEnd || !isReady(current)) {
      int next = next();
      if (next != current) {
        engine.park();
        engine.select(next);
        current = next;
      }
      turnEnd = ENDLESS;
    }
    if (!isAnotherReady()) {
      turnEnd = ENDLESS;
    } else if (turnEnd == ENDLESS) {
      turnEnd = engine.count() + TURN;
    }
  }

  /** Lets {@link #chooseNext} choose another hart. */
  void endTurn() {
    if (harts.length > 1) { // a single hart would never get another turn
      turnEnd = Math.min(turnEnd, engine.count());
    }
  }

  /**
   * Returns the next hart that is ready. If none is, it returns one that waits, because a device
   * may still have work that it waits for.
   */
  private int next() {
    int waiting = current;
    for (int i = 1; i <= harts.length; i++) {
      int hart = (current + i) % harts.length;
      if (isReady(hart)) {
        return hart;
      }
      waiting = harts[waiting].stopped ? hart : waiting;
    }
    return waiting;
  }

  private boolean isAnotherReady() {
    for (int i = 0; i < harts.length; i++) {
      if (i != current && isReady(i)) {
        return true;
      }
    }
    return false;
  }

  boolean isReady(int hart) {
    return !harts[hart].stopped && (!harts[hart].suspended || interruptPending(hart));
  }

  private boolean interruptPending(int hart) {
    engine.select(hart);
    boolean pending = engine.interruptPending();
    engine.select(current);
    return pending;
  }

  /** Whether no hart has anything to do, unless an interrupt is pending. */
  boolean areSuspended() {
    for (Hart hart : harts) {
      if (!hart.stopped && !hart.suspended) {
        return false;
      }
    }
    return true;
  }

  /** Whether the machine needs an interrupt to continue. */
  public boolean areWaiting() {
    if (!areSuspended()) {
      return false;
    }
    for (int i = 0; i < harts.length; i++) {
      if (isReady(i)) {
        return false;
      }
    }
    return true;
  }

  /** Lets a method of the engine apply to a hart that need not be the present one. */
  public void on(int hart, Runnable action) {
    engine.select(hart);
    action.run();
    engine.select(current);
  }

  // The board calls the following methods.

  /** Lets the present hart wait for an interrupt. */
  public void suspend() {
    harts[current].suspended = true;
  }

  /** Stops the present hart. */
  public void stop() {
    harts[current].stopped = true;
  }

  public boolean isStopped(int hart) {
    return harts[hart].stopped;
  }

  /** Whether the present hart is the only one that has not been stopped. */
  public boolean isLast() {
    return Arrays.stream(harts).filter(hart -> !hart.stopped).count() == 1;
  }

  public void start(int hart, S state) {
    harts[hart].stopped = false;
    harts[hart].suspended = false;
    on(hart, () -> engine.importState(state));
  }

  /** Gives a hart the registers that a debugger has chosen. That ends a wait for an interrupt. */
  public void edit(int hart, S state) {
    on(hart, () -> engine.importState(state));
    harts[hart].suspended = false;
  }

  // Reset, saving and restoring

  /**
   * @param othersStopped whether all but hart 0 wait to be started
   */
  public void reset(boolean othersStopped) {
    for (int i = 0; i < harts.length; i++) {
      harts[i].suspended = false;
      harts[i].stopped = othersStopped && i > 0;
    }
    current = 0;
    turnEnd = ENDLESS;
    engine.select(current);
  }

  /**
   * Gives each hart its state.
   *
   * @param load of the engine, for the hart that is selected
   */
  public void load(List<S> states, Consumer<S> load) {
    for (int i = 0; i < harts.length; i++) {
      engine.select(i);
      load.accept(states.get(i));
    }
    engine.select(current);
  }

  List<S> exportStates() {
    List<S> states = new ArrayList<>();
    for (int i = 0; i < harts.length; i++) {
      engine.select(i);
      states.add(engine.exportState());
    }
    engine.select(current);
    return states;
  }

  /** What {@link #exportStates} leaves out, for digests: nothing if there is one hart. */
  long[] turn() {
    long stopped = 0;
    for (int i = 0; i < harts.length; i++) {
      stopped |= harts[i].stopped ? 1L << i : 0;
    }
    return harts.length == 1 ? new long[0] : new long[] {current, turnEnd, stopped};
  }

  void save(StateWriter out) {
    for (Hart hart : harts) {
      out.putBoolean(hart.suspended);
    }
    for (long value : turn()) {
      out.putLong(value);
    }
  }

  /**
   * Restores what {@link #save} wrote.
   *
   * @throws RuntimeException if it is no valid state
   */
  void restore(ByteBuffer in) {
    for (Hart hart : harts) {
      hart.suspended = in.get() != 0;
    }
    if (harts.length > 1) {
      current = (int) Objects.checkIndex(in.getLong(), harts.length);
      turnEnd = in.getLong();
      long stopped = in.getLong();
      for (int i = 0; i < harts.length; i++) {
        harts[i].stopped = (stopped >>> i & 1) != 0;
      }
    }
    engine.select(current);
  }
}
