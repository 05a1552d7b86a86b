package vmft.replay;

import java.util.function.Consumer;
import java.util.function.LongFunction;
import vmft.engine.StopReason;
import vmft.log.LogEntry;

/**
 * Runs a machine from stop to stop. Live machines, backups and offline replays share this loop;
 * they differ only in their {@link EventSource} and in where outputs go. It never blocks.
 */
public final class RunLoop {
  private final ReplayableMachine machine;
  private final EventSource events;
  private final EventSource.OutputSink outputs;
  private long consoleTaken;
  private Consumer<LogEntry.Event> listener = event -> {};

  /** The result of a turn. */
  public enum Turn {
    /** The guest ran and may run on at once. */
    RAN,
    /** The guest waits for an interrupt, and there is no event for it. */
    IDLE,
    /** Replay only: the machine stands at the replay horizon. */
    AT_HORIZON,
    /** The machine is switched off. */
    POWERED_OFF,
    /** The guest cannot continue; {@link ReplayableMachine#stopDetail()} says why. */
    DEAD
  }

  public RunLoop(ReplayableMachine machine, EventSource events, EventSource.OutputSink outputs) {
    this(machine, events, outputs, 0);
  }

  /**
   * @param consoleTaken console bytes that the machine has taken since power-on
   */
  public RunLoop(
      ReplayableMachine machine,
      EventSource events,
      EventSource.OutputSink outputs,
      long consoleTaken) {
    this.machine = machine;
    this.events = events;
    this.outputs = outputs;
    this.consoleTaken = consoleTaken;
  }

  /** Sets what happens right after an event has taken effect. */
  public void afterEachEvent(Consumer<LogEntry.Event> action) {
    listener = action;
  }

  /**
   * Applies the events that are due, then runs the guest to its next stop.
   *
   * @param now monotonic nanoseconds
   * @param bound the machine stops at this count at the latest
   * @throws DivergenceException if machine and log disagree
   */
  public Turn turn(long now, long bound) {
    return turn(now, bound, machine::run);
  }

  /**
   * Takes a turn for a caller that acts around each run. The turn of an idle guest has no run.
   *
   * @param runner calls {@link ReplayableMachine#run} with its argument
   */
  public Turn turn(long now, long bound, LongFunction<StopReason> runner) {
    long requests = machine.diskRequestsMade();
    boolean more = applyEvents(now);
    if (machine.poweredOff()) {
      return Turn.POWERED_OFF;
    }
    // The caller submits requests that follow from events. A polling guest would not stop for it.
    if (more || machine.diskRequestsMade() > requests) {
      return Turn.RAN;
    }
    if (machine.waiting()) {
      return Turn.IDLE;
    }
    long limit = Math.min(events.limit(), bound);
    if (limit <= machine.count()) {
      return Turn.AT_HORIZON;
    }
    StopReason reason = runner.apply(limit);
    events.settle(machine, outputs);
    if (reason == StopReason.DEAD && events.revives()) {
      var _ = applyEvents(now); // callers would take a dead machine for the end of the log
      return Turn.RAN;
    }
    return switch (reason) {
      case DIVERGED -> throw new DivergenceException(machine.count(), machine.stopDetail());
      case DEAD -> Turn.DEAD;
      default -> machine.poweredOff() ? Turn.POWERED_OFF : Turn.RAN;
    };
  }

  /**
   * @return whether there are more events to apply before the guest runs
   */
  private boolean applyEvents(long now) {
    for (LogEntry.Event event = events.next(machine, now);
        event != null;
        event = events.next(machine, now)) {
      try {
        machine.apply(event);
        consoleTaken += event instanceof LogEntry.ConsoleInput ? 1 : 0;
      } catch (IllegalStateException e) {
        throw new DivergenceException(machine.count(), event + ": " + e.getMessage());
      }
      listener.accept(event);
    }
    boolean more = events.moreNow(machine);
    events.settle(machine, outputs);
    return more;
  }

  /** The machine has been set back to before it took so many console bytes. */
  public void untakeConsole(int bytes) {
    consoleTaken -= bytes;
  }

  /** Console bytes that the machine has taken since power-on; the same on both replicas. */
  public long consoleTaken() {
    return consoleTaken;
  }
}
