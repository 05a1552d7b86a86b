package vmft.sim;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import vmft.channel.Message.Batch;
import vmft.log.EntryCodec;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputKind;
import vmft.log.MalformedDataException;
import vmft.replay.Output;
import vmft.sim.Report.Figure;

/**
 * Checks the output rule (paper §2.2), and that the outputs of both replicas form one history
 * without gaps. An output may be released again after a takeover, but must be identical.
 */
final class OutputChecker {
  private record Released(SimGuest.Stamp stamp, byte[] data) {}

  private final List<Released> history = new ArrayList<>();

  /** Index of each replica's next output. */
  private final Map<Role, Long> next = new EnumMap<>(Role.class);

  private long entriesReceived;

  /** Outputs that the live replica had the entries of when it took over. */
  private long inherited;

  private final EventLog log;

  OutputChecker(EventLog log) {
    this.log = log;
  }

  static SimGuest.Stamp stampOf(Output output) {
    return output.kind() == OutputKind.CONSOLE
        ? SimGuest.Stamp.get(ByteBuffer.wrap(output.data()))
        : SimClient.ReplyFrame.parse(output.data()).orElseThrow().stamp();
  }

  static List<LogEntry> unpack(Batch batch) {
    try {
      return EntryCodec.unpack(batch.entries(), batch.entryCount());
    } catch (MalformedDataException e) {
      throw new Violation("batches are well-formed", e.getMessage());
    }
  }

  /** A new backup gets a state that includes every output so far. */
  void snapshotTaken() {
    entriesReceived = history.size();
  }

  /** A new replica starts on this host. */
  void replaced(Role role) {
    next.remove(role);
  }

  /** The backup has received the log entry of the next output. */
  void entryReceived() {
    entriesReceived++;
  }

  void takenOver() {
    inherited = entriesReceived;
  }

  /**
   * An old primary has released an output, because it does not know of the takeover yet. Its
   * successor must be bound by that output.
   */
  void releasedLate(Role role, Output output) {
    log.count(Figure.LATE);
    Violation.unless(
        stampOf(output).index() < inherited,
        "at most one replica is live",
        () ->
            "%s released output %d, but its successor had received only %d outputs"
                .formatted(role, stampOf(output).index(), inherited));
    released(role, output, false);
  }

  /**
   * @param isProtected whether the output must wait for the backup
   */
  void released(Role role, Output output, boolean isProtected) {
    SimGuest.Stamp stamp = stampOf(output);
    Violation.unless(
        !isProtected || stamp.index() < entriesReceived,
        "no output is released before the backup has its log entry",
        () ->
            "output %d was released, the backup has the entries of %d outputs"
                .formatted(stamp.index(), entriesReceived));
    long expected = next.getOrDefault(role, stamp.index());
    Violation.unless(
        stamp.index() == expected,
        "a replica releases outputs in order",
        () -> role + ": expected output " + expected + ", found " + stamp.index());
    next.put(role, stamp.index() + 1);
    if (stamp.index() < history.size()) {
      log.count(Figure.REPEATS);
      Violation.unless(
          Arrays.equals(history.get((int) stamp.index()).data(), output.data()),
          "a repeated output is identical",
          () -> role + ": output " + stamp.index() + " differs from the one released before");
    } else {
      checkNew(role, stamp);
      log.count(Figure.OUTPUTS);
      history.add(new Released(stamp, output.data()));
    }
  }

  private void checkNew(Role role, SimGuest.Stamp stamp) {
    Violation.unless(
        stamp.index() == history.size(),
        "no output is lost",
        () -> role + ": expected output " + history.size() + ", found " + stamp.index());
    long previous = history.isEmpty() ? 0 : history.getLast().stamp().state();
    Violation.unless(
        stamp.previous() == previous,
        "outputs continue the history that clients have seen",
        () -> role + ": output " + stamp.index() + " belongs to another history");
  }
}
