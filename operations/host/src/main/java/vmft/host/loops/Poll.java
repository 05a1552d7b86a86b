package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import vmft.core.TimeLimit;
import vmft.host.records.Fleet;

/** One wait of a command, for the steps of {@link Promise#repeat}. */
public final class Poll {
  private static final Duration PERIOD = Duration.ofMillis(250);

  private static final Duration MAJORITY = TimeLimit.ofMinutes(2);

  private final EventLoop loop;
  private final Notes notes;
  private long began;

  Poll(LoopContext context) {
    loop = context.loop();
    notes = context.notes();
    began = loop.now();
  }

  static <T> Promise<Optional<T>> done(T result) {
    return Promise.of(Optional.of(result));
  }

  /** The operator reads the reason if it lasts. */
  <T> Promise<Optional<T>> again(String reason, Object... values) {
    notes.onceItLasts(reason.formatted(values));
    return again();
  }

  <T> Promise<Optional<T>> again() {
    return loop.delay(PERIOD).map(over -> Optional.empty());
  }

  boolean hasLasted(Duration time) {
    return loop.since(began).compareTo(time) >= 0;
  }

  void restart() {
    began = loop.now();
  }

  /** Reads the fleet, and outlasts an election at the arbiter, which does not undo a command. */
  public static Promise<Fleet> readAfterCommand(LoopContext context) {
    return read(context, Optional.of("The hosts have the command, and carry it out then"));
  }

  /**
   * Reads the fleet once the arbiter has a majority.
   *
   * @param patient whether to wait without a limit
   */
  public static Promise<Fleet> readBeforeCommand(LoopContext context, boolean patient) {
    return read(context, patient ? Optional.empty() : Optional.of("Nothing has changed"));
  }

  /**
   * @param whenLate ends the error after too long a wait; empty if no wait is too long
   */
  private static Promise<Fleet> read(LoopContext context, Optional<String> whenLate) {
    Poll poll = new Poll(context);
    return Promise.repeat(
        () -> context.cluster().read().handle(Poll::done, e -> poll.awaitMajority(e, whenLate)));
  }

  private Promise<Optional<Fleet>> awaitMajority(Exception e, Optional<String> whenLate) {
    if (!(e instanceof IOException)) {
      return Promise.failed(e);
    }
    return whenLate.isPresent() && hasLasted(MAJORITY)
        ? Promise.failed(new IOException(e.getMessage() + ". " + whenLate.get(), e))
        : again("WAITING: %s", e.getMessage());
  }
}
