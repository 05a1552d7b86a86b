package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import vmft.host.records.Fleet;

/** One wait of a command, for the steps of {@link Promise#repeat}. */
public final class Poll {
  private static final Duration PERIOD = Duration.ofMillis(250);

  private static final Duration MAJORITY = Duration.ofMinutes(2);

  private final EventLoop loop;
  private final Notes notes;
  private long began;

  Poll(Context context) {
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
  public static Promise<Fleet> readAfterCommand(Context context) {
    Poll poll = new Poll(context);
    return Promise.repeat(() -> context.cluster().read().handle(Poll::done, poll::awaitMajority));
  }

  private Promise<Optional<Fleet>> awaitMajority(Exception e) {
    if (!(e instanceof IOException)) {
      return Promise.failed(e);
    }
    String late = e.getMessage() + ". The hosts have the command, and carry it out then";
    return hasLasted(MAJORITY)
        ? Promise.failed(new IOException(late, e))
        : again("WAITING: %s", e.getMessage());
  }
}
