package vmft.explore;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import vmft.library.LiveMachine;
import vmft.library.Origin;
import vmft.log.LogEntry.Command;
import vmft.machine.Machine;
import vmft.replay.DigestSchedule;
import vmft.replay.RunLoop;

/**
 * One run of a guest, which depends on a seed instead of the host's clock. It is recorded like any
 * other, so a trace of it replays.
 */
final class Run {
  /** Longest stretch without a look at the console, in instructions. */
  private static final long STRETCH = 10_000_000;

  /**
   * A schedule with a digest only at the end of a trace, so that recording adds no stops to a run.
   */
  private static final DigestSchedule LAST_DIGEST = DigestSchedule.every(Long.MAX_VALUE);

  private static final int SHOWN_LINES = 8;
  private static final long NEVER = Long.MAX_VALUE;

  /** Most instructions between two frames. A guest that waits gets the next one at once. */
  private static final double MAX_FRAME_DISTANCE = 1_000_000;

  /** Most instructions between two places where an engine can stop, except in unusual code. */
  private static final int MAX_STEPS = 64;

  private final Machine machine;
  private final Goal goal;

  private final ChosenClock clock;
  private final LiveMachine guest;
  private final Random random;
  private final long start;
  private final Turns turns;
  private final int maxDisturbances;
  private int disturbances;
  private long disturbedAt;
  private long turnEnd;
  private int framesSent;
  private long frameAt;

  /**
   * What decides about a run.
   *
   * @param usualLength see {@link Turns}
   * @param maxDisturbances after so many chosen interrupts, turns and frames, they come as they do
   *     on a quiet host
   */
  record Plan(long seed, Strategy strategy, long usualLength, int maxDisturbances) {
    static final Plan UNDISTURBED = new Plan(0, Strategy.CHAOS, 0, 0);
  }

  /**
   * @param machine at its start; answers live from now on
   */
  Run(Machine machine, Origin origin, Goal goal, Plan plan) {
    this.machine = machine;
    this.goal = goal;
    // The first numbers of Random hardly differ between neighbouring seeds.
    random = new Random(new SplittableRandom(plan.seed).nextLong());
    clock = new ChosenClock(machine.guestTicks(), machine.count(), random);
    guest = new LiveMachine(machine, origin, clock, LAST_DIGEST, null);
    int harts = machine.harts().size();
    start = machine.count();
    turns = new Turns(plan.strategy, harts, plan.usualLength, random);
    maxDisturbances = plan.maxDisturbances;
    turnEnd = harts > 1 ? start : NEVER;
    frameAt = goal.frames().isEmpty() ? NEVER : start;
  }

  /** All orders of magnitude are equally likely. */
  static double between(double min, double max, Random random) {
    return min * Math.pow(max / min, random.nextDouble());
  }

  /** Goes on to any instruction, because engines stop only behind jumps and the like. */
  private void leavePossibleStop() {
    int steps = random.nextInt((int) between(1, MAX_STEPS + 1, random));
    for (int i = 0; i < steps && !machine.poweredOff() && !machine.waiting(); i++) {
      guest.command(Command.STEP, machine.count() + 1);
    }
  }

  /** Lets happen what is due, and returns the count up to which the guest may run. */
  private long steer() {
    boolean jumps = machine.timerDeadline() >= 0 && clock.isJumpDue();
    if (jumps || machine.count() >= Math.min(turnEnd, frameAt)) {
      disturb();
    }
    long deadline = machine.timerDeadline();
    long next = Math.min(frameAt, deadline < 0 ? NEVER : clock.steer(deadline));
    if (turnEnd == NEVER) {
      return next;
    }
    // The machine ends turns, too.
    while (!machine.poweredOff()
        && machine.running() != turns.choose(machine::isReady, machine.running())) {
      guest.command(Command.NEXT_HART, machine.count());
    }
    return Math.min(next, Math.min(turnEnd, machine.turnEnd()));
  }

  private void disturb() {
    if (disturbances == maxDisturbances) {
      clock.stopJumping();
      turnEnd = NEVER;
      frameAt = NEVER;
      return;
    }
    leavePossibleStop();
    disturbances++;
    disturbedAt = machine.count();
    if (disturbedAt >= turnEnd) {
      turnEnd = start + turns.change(machine.running(), disturbedAt - start);
    }
    if (disturbedAt >= frameAt) {
      sendFrame();
    }
  }

  /** Sends the next frame if the guest has room for it, so that none is lost. */
  private void sendFrame() {
    if (machine.acceptsFrame()) {
      guest.sendFrame(goal.frames().get(framesSent++));
    }
    boolean chosen = frameAt != NEVER && framesSent < goal.frames().size();
    frameAt = chosen ? machine.count() + (long) between(1, MAX_FRAME_DISTANCE, random) : NEVER;
  }

  /** Runs until the guest has reached the goal or has ended. */
  End toEnd() {
    guest.type(goal.typed());
    BooleanSupplier found = printed(goal.until());
    BooleanSupplier done = printed(goal.done());
    while (true) {
      long next = steer();
      RunLoop.Turn turn =
          guest.turn(Math.max(machine.count() + 1, Math.min(next, machine.count() + STRETCH)));
      if (found.getAsBoolean()) {
        return End.FOUND;
      }
      if (guest.exitCode().isPresent()) {
        return guest.exitCode().getAsInt() == 0 ? End.GOOD : End.CRASHED;
      }
      if (done.getAsBoolean()) {
        return End.GOOD;
      }
      if (clock.seconds() > goal.maxSeconds()) {
        return End.HANGS;
      }
      boolean framesLeft = framesSent < goal.frames().size();
      if (turn == RunLoop.Turn.IDLE && framesLeft && machine.acceptsFrame()) {
        sendFrame();
      } else if (turn == RunLoop.Turn.IDLE) {
        if (framesSent > 0 && !framesLeft && goal.done().isEmpty()) {
          return End.GOOD; // a server has served them all
        }
        long deadline = machine.timerDeadline();
        if (deadline < 0) {
          return End.HANGS;
        }
        clock.waitUntil(deadline, machine.count());
      }
    }
  }

  private BooleanSupplier printed(String text) {
    return text.isEmpty() ? () -> false : guest.printed(text);
  }

  /** Runs as {@link #toEnd} does, and writes a trace. */
  End recordToEnd(Path trace) {
    guest.record(trace);
    End end = toEnd();
    guest.stopRecording();
    return end;
  }

  /** The last lines that the guest has printed. */
  List<String> lastLines() {
    List<String> lines = guest.console().lines().toList();
    return lines.subList(Math.max(0, lines.size() - SHOWN_LINES), lines.size());
  }

  int disturbances() {
    return disturbances;
  }

  /** The count at the last disturbance. */
  long disturbedAt() {
    return disturbedAt;
  }

  /** Guest time since the start. */
  double seconds() {
    return clock.seconds();
  }

  /** Chooses the hart that runs. Times are instructions since the start of the run. */
  private static final class Turns {
    // The longest turn of a run. Others are shorter by any factor, so some harts stand still while
    // others get far.
    private static final double MIN_LONGEST = 100;
    private static final double MAX_LONGEST = 1_000_000;

    /**
     * No turn is shorter than this part of the run so far, or a guest that hangs would take long.
     */
    private static final int SHORTEST_PART = 10_000;

    /** PCT finds bugs that need one more ordering than it has changes. */
    private static final int MAX_CHANGES = 4;

    /** PCT takes a hart for spinning once it has run for this part of a usual run. */
    private static final int SPINNING_PART = 20;

    private final Strategy strategy;
    private final Random random;
    private final double longest;

    /** The first of these harts that is ready runs. */
    private final List<Integer> priorities = new ArrayList<>();

    private final NavigableSet<Long> changes = new TreeSet<>(List.of(Long.MAX_VALUE));

    /**
     * @param usualLength of a run; only PCT needs it
     */
    Turns(Strategy strategy, int harts, long usualLength, Random random) {
      this.strategy = strategy;
      this.random = random;
      for (int hart = 0; hart < harts; hart++) {
        priorities.add(hart);
      }
      Collections.shuffle(priorities, random);
      if (strategy == Strategy.PCT) {
        longest = Math.max(MIN_LONGEST, (double) usualLength / SPINNING_PART);
        random.longs(1 + random.nextInt(MAX_CHANGES), 0, usualLength + 1).forEach(changes::add);
      } else {
        longest = Run.between(MIN_LONGEST, MAX_LONGEST, random);
      }
    }

    /** Gives the running hart the lowest priority, and returns when to do that again. */
    long change(int running, long now) {
      priorities.remove(Integer.valueOf(running));
      if (strategy == Strategy.CHAOS) {
        Collections.shuffle(priorities, random);
      }
      priorities.add(running);
      double turn = strategy == Strategy.CHAOS ? Run.between(1, longest, random) : longest;
      return Math.min(changes.higher(now), now + now / SHORTEST_PART + (long) turn);
    }

    /** Returns the running hart if none is ready. */
    int choose(IntPredicate ready, int running) {
      for (int hart : priorities) {
        if (ready.test(hart)) {
          return hart;
        }
      }
      return running;
    }
  }
}
