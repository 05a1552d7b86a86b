package vmft.explore;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogPosition;
import vmft.machine.Machine;
import vmft.replay.DigestSchedule;
import vmft.replay.InputQueue;
import vmft.replay.Output;
import vmft.replay.Recorder;
import vmft.replay.RunLoop;

/**
 * One run of a guest, which depends on a seed instead of the host's clock. It is recorded like any
 * other, so a trace of it replays.
 */
final class Run {
  /** Longest stretch without a look at the console, in instructions. */
  private static final long STRETCH = 10_000_000;

  private static final int SHOWN_LINES = 8;
  private static final long NEVER = Long.MAX_VALUE;

  /** Most instructions between two frames. A guest that waits gets the next one at once. */
  private static final double MAX_FRAME_DISTANCE = 1_000_000;

  /** Most instructions between two places where an engine can stop, except in unusual code. */
  private static final int MAX_STEPS = 64;

  private final Machine machine;
  private final Goal goal;
  private final InputQueue inputs = new InputQueue();
  private final ChosenClock clock;
  private final Recorder recorder;
  private final RunLoop loop;
  private final List<LogEntry> entries = new ArrayList<>();
  private final StringBuilder console = new StringBuilder();
  private int searched; // in the console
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
  Run(Machine machine, Goal goal, Plan plan) {
    this.machine = machine;
    this.goal = goal;
    // The first numbers of Random hardly differ between neighbouring seeds.
    random = new Random(new SplittableRandom(plan.seed).nextLong());
    clock = new ChosenClock(machine.guestTicks(), machine.count(), random);
    recorder =
        new Recorder(
            inputs,
            clock,
            length -> {
              byte[] bytes = new byte[length];
              random.nextBytes(bytes);
              return bytes;
            },
            this::append,
            DigestSchedule.OFF,
            machine.count());
    loop = new RunLoop(machine, recorder, (output, entry) -> show(output));
    machine.answerLive(clock);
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

  private void command(Command command, long bound) {
    inputs.addCommand(command);
    loop.turn(0, bound);
  }

  /** Goes on to any instruction, because engines stop only behind jumps and the like. */
  private void leavePossibleStop() {
    int steps = random.nextInt((int) between(1, MAX_STEPS + 1, random));
    for (int i = 0; i < steps && !machine.poweredOff() && !machine.waiting(); i++) {
      command(Command.STEP, machine.count() + 1);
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
      command(Command.NEXT_HART, machine.count());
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

  /** Only to a guest that has room, so that none is lost. */
  private void sendFrame() {
    if (machine.acceptsFrame()) {
      inputs.addFrame(goal.frames().get(framesSent++));
    }
    boolean chosen = frameAt != NEVER && framesSent < goal.frames().size();
    frameAt = chosen ? machine.count() + (long) between(1, MAX_FRAME_DISTANCE, random) : NEVER;
  }

  private LogPosition append(LogEntry entry) {
    entries.add(entry);
    return new LogPosition(entries.size() - 1L);
  }

  private void show(Output output) {
    if (output.kind() == OutputKind.CONSOLE) {
      console.append(new String(output.data(), ISO_8859_1));
    }
  }

  /** Runs until the guest has reached the goal or has ended. */
  End toEnd() {
    inputs.addConsoleBytes(goal.typed().getBytes(ISO_8859_1));
    while (true) {
      long next = steer();
      RunLoop.Turn turn =
          loop.turn(0, Math.max(machine.count() + 1, Math.min(next, machine.count() + STRETCH)));
      boolean found = newlyContains(goal.until());
      boolean done = newlyContains(goal.done());
      searched = console.length();
      if (found) {
        return End.FOUND;
      }
      if (turn == RunLoop.Turn.DEAD) {
        return End.CRASHED;
      }
      if (turn == RunLoop.Turn.POWERED_OFF) {
        return machine.exitCode() == 0 ? End.GOOD : End.CRASHED;
      }
      if (done) {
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
        clock.skipTo(deadline);
      }
    }
  }

  private boolean newlyContains(String text) {
    return !text.isEmpty() && console.indexOf(text, searched - text.length()) >= 0;
  }

  /** The last lines that the guest has printed. */
  List<String> lastLines() {
    List<String> lines = console.toString().lines().toList();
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

  /** The log up to now. Ends with an event, so that a replay reaches this point. */
  List<LogEntry> log() {
    if (machine.poweredOff()) {
      entries.add(new LogEntry.PoweredOff(machine.count()));
    } else {
      entries.add(new Control(machine.count(), Command.CHECKPOINT));
    }
    return entries;
  }
}
