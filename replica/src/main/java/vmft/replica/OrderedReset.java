package vmft.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.protocol.Objection;

/**
 * A reset that operators wait for. Their answer obeys the output rule, because a backup that takes
 * over without the reset's entry continues the old guest.
 */
final class OrderedReset {
  private final List<Consumer<Optional<Objection>>> answers = new ArrayList<>();

  /** The reset's place in the log; null until the machine takes it. */
  private LogPosition position;

  /** Returns whether the machine needs a reset for this order, since none is under way. */
  boolean order(Consumer<Optional<Objection>> answer) {
    answers.add(answer);
    return answers.size() == 1;
  }

  void onRecorded(LogEntry entry, LogPosition at) {
    if (!answers.isEmpty()
        && position == null
        && entry instanceof LogEntry.Control control
        && control.command() == LogEntry.Command.RESET) {
      position = at;
    }
  }

  /**
   * @param isPermanent whether an entry survives a takeover
   */
  void confirmIf(Predicate<LogPosition> isPermanent) {
    if (position != null && isPermanent.test(position)) {
      answers.forEach(it -> it.accept(Optional.empty()));
      answers.clear();
      position = null;
    }
  }
}
