package vmft.sim;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static vmft.sim.EventQueue.MICROSECOND;
import static vmft.sim.EventQueue.MILLISECOND;

import java.util.HashMap;
import java.util.Map;
import vmft.replica.Watchdog;

/**
 * The health of a simulated guest that has a supervisor. It falls ill at planned ticks of its
 * timer, so both replicas do alike. A reset cures it, and is a violation unless the guest is dead.
 * The model keeps the counters, as if they were on a disk.
 */
final class Illness {
  /** A second of the watchdog is one tick of the guest. */
  static final Watchdog.Scale SCALE = new Watchdog.Scale(10 * MILLISECOND, 5 * MICROSECOND);

  /** The client to which reports go. */
  static final int SUPERVISOR = -1;

  private static final int TICKS_PER_REPORT = 5;
  private static final int LAST_TICK = 200;

  /** The instructions that a slow guest needs between two reports: two thirds of the limit. */
  private static final int SLOW_INSTRUCTIONS = 80_000;

  /** The least ticks without an answer after which a guest may count as dead. */
  private static final int MIN_SILENT_TICKS = 20;

  private static final byte[] PANIC =
      "\r\n---[ end Kernel panic - not syncing: simulated ]---\r\n".getBytes(US_ASCII);

  enum State {
    HEALTHY,
    /** The guest has been reset, and has not run since. */
    BOOTING,
    /** The guest waits for its disk, and then computes, without a report or an answer. */
    SLOW,
    /** A program has printed the last line of a panic, and then is slow. */
    PRETENDS,
    /** The guest's supervisor hangs, but the guest answers clients. */
    UNSUPERVISED,
    HUNG,
    PANICKED,
    /** The guest's next block cannot retire an instruction. */
    DOOMED,
    CRASHED
  }

  private final Map<Long, State> plan;
  private State state = State.HEALTHY;
  private long ticks;
  private long answeredAt;
  private long slowUntil;

  Illness(Map<Long, State> plan) {
    this.plan = plan;
  }

  /** Returns the state that begins at each tick. */
  static Map<Long, State> draw(SimRandom random) {
    Map<Long, State> plan = new HashMap<>();
    int first = State.SLOW.ordinal();
    for (int i = 1 + random.below(4); i > 0; i--) {
      State state = State.values()[first + random.below(State.values().length - first)];
      // One tick after a report: late ticks must not add much to a slow guest's silence.
      plan.put(random.between(0, LAST_TICK / TICKS_PER_REPORT) * TICKS_PER_REPORT + 1, state);
    }
    return plan;
  }

  State state() {
    return state;
  }

  boolean servesClients() {
    return state == State.HEALTHY || state == State.UNSUPERVISED;
  }

  boolean spins() {
    return state == State.SLOW || state == State.PRETENDS || state == State.PANICKED;
  }

  void onAnswer() {
    answeredAt = ticks;
  }

  void onTick(SimGuest guest, SimMachine machine) {
    ticks++;
    if (state != State.HEALTHY) {
      return;
    }
    state = plan.getOrDefault(ticks, State.HEALTHY);
    slowUntil = machine.count() + SLOW_INSTRUCTIONS;
    if (state == State.PANICKED || state == State.PRETENDS) {
      guest.print(machine, PANIC);
    } else if (state == State.HEALTHY && ticks % TICKS_PER_REPORT == 0) {
      guest.report(machine);
    }
  }

  /** Returns whether the guest does its usual background work. */
  boolean onIdle(SimGuest guest, SimMachine machine) {
    if (state == State.HEALTHY) {
      return true;
    }
    boolean isSlow = state == State.SLOW || state == State.PRETENDS;
    if (state == State.BOOTING) {
      guest.print(machine);
      state = State.HEALTHY;
    } else if (isSlow && machine.count() >= slowUntil) {
      guest.report(machine);
      state = State.HEALTHY;
    } else if (isSlow ? !machine.diskRequests().isEmpty() : !spins()) {
      machine.waitForInterrupt();
    }
    return false;
  }

  void onReset() {
    boolean isAlive =
        switch (state) {
          case HEALTHY, SLOW, PRETENDS -> true;
          case UNSUPERVISED -> ticks - answeredAt < MIN_SILENT_TICKS;
          case BOOTING, HUNG, PANICKED, DOOMED, CRASHED -> false;
        };
    Violation.unless(!isAlive, "no living guest is reset", () -> "it was " + state);
    state = State.BOOTING;
  }
}
