package vmft.explore;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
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

  // The longest turn of a hart in a run, in instructions. Others are shorter by any factor, so some
  // harts stand still while others get far.
  private static final double MIN_LONGEST = 100;
  private static final double MAX_LONGEST = 1_000_000;

  /** No turn is shorter than this part of the run so far, or a guest that hangs would take long. */
  private static final int SHORTEST_PART = 10_000;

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
  private final int harts;
  private final long start;
  private final double longestTurn;
  private final boolean choosesTurns;
  private int hart;
  private long turnEnd;

  /** A run in which interrupts and turns of harts come when the seed wants them to. */
  static Run disturbed(Machine machine, Goal goal, long seed) {
    return new Run(machine, goal, new Random(seed), true);
  }

  static Run undisturbed(Machine machine, Goal goal) {
    return new Run(machine, goal, new Random(0), false);
  }

  /**
   * @param machine at its start; answers live from now on
   */
  private Run(Machine machine, Goal goal, Random random, boolean disturbed) {
    this.machine = machine;
    this.goal = goal;
    this.random = random;
    clock = new ChosenClock(machine.guestTicks(), machine.count(), random, disturbed);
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
    harts = machine.harts().size();
    start = machine.count();
    longestTurn = between(MIN_LONGEST, MAX_LONGEST);
    choosesTurns = disturbed && harts > 1;
    turnEnd = choosesTurns ? start : Long.MAX_VALUE;
  }

  /** All orders of magnitude are equally likely. */
  private double between(double min, double max) {
    return min * Math.pow(max / min, random.nextDouble());
  }

  private void command(Command command, long bound) {
    inputs.addCommand(command);
    loop.turn(0, bound);
  }

  /** Goes on to any instruction, because engines stop only behind jumps and the like. */
  private void leavePossibleStop() {
    int steps = random.nextInt((int) between(1, MAX_STEPS + 1));
    for (int i = 0; i < steps && !machine.poweredOff() && !machine.waiting(); i++) {
      command(Command.STEP, machine.count() + 1);
    }
  }

  private void chooseTurn() {
    for (int i = random.nextInt(harts - 1); i >= 0; i--) {
      command(Command.NEXT_HART, machine.count());
    }
    hart = machine.running();
    long shortest = (machine.count() - start) / SHORTEST_PART;
    turnEnd = machine.count() + shortest + (long) between(1, longestTurn);
  }

  /** The machine ends turns, too. This continues the chosen one, unless its hart waits. */
  private void continueTurn() {
    for (int i = 0; i < harts && machine.running() != hart; i++) {
      command(Command.NEXT_HART, machine.count());
    }
    hart = machine.running();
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
      long deadline = machine.timerDeadline();
      if (machine.count() >= turnEnd || deadline >= 0 && clock.isJumpDue()) {
        leavePossibleStop();
      }
      long next = deadline < 0 ? Long.MAX_VALUE : clock.steer(deadline);
      if (machine.count() >= turnEnd) {
        chooseTurn();
      }
      if (choosesTurns) {
        continueTurn();
        next = Math.min(next, Math.min(turnEnd, machine.turnEnd()));
      }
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
      if (turn == RunLoop.Turn.IDLE) {
        deadline = machine.timerDeadline();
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
