package vmft.replay;

import vmft.log.LogEntry;
import vmft.log.LogPosition;

/**
 * Where a machine's events come from: the {@link Recorder} takes them from the outside world, the
 * {@link Replayer} from the log. Both also settle what the machine did between two stops: the
 * recorder writes it to the log, the replayer compares it with the log.
 */
public interface EventSource {
  /**
   * The next event that takes effect at the machine's present count, or null.
   *
   * @param now monotonic nanoseconds
   */
  LogEntry.Event next(ReplayableMachine machine, long now);

  /**
   * Whether {@link #next} held events back to bound what one stop takes. The machine must then be
   * asked again before it runs.
   */
  default boolean moreNow(ReplayableMachine machine) {
    return false;
  }

  /** Whether the next event resets a guest that has crashed. */
  default boolean revives() {
    return false;
  }

  /** The machine stops as soon as it can at this count or later. */
  long limit();

  /** Accounts for answers given and outputs produced since the last call. */
  void settle(ReplayableMachine machine, OutputSink outputs);

  /** Receives each output with the position of its log entry. */
  @FunctionalInterface
  interface OutputSink {
    void onOutput(Output output, LogPosition entry);
  }
}
