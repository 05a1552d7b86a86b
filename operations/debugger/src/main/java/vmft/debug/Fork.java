package vmft.debug;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.Edit;
import vmft.log.LogEntry.EditKind;
import vmft.log.LogEntry.Event;
import vmft.log.LogPosition;
import vmft.machine.Edits;
import vmft.machine.Machine;
import vmft.machine.MachineCheckpoint;
import vmft.playback.OfflineReplay;
import vmft.replay.DivergenceException;
import vmft.replay.Output;

/**
 * Sets a machine back to any count, with a log that leads exactly there. It returns to a checkpoint
 * and replays. That changes the engine's caches, which the guest can see in accessed bits. So the
 * new log drops the caches there, too, and has none of the old digests.
 *
 * @param from the last checkpoint at {@code count} or before
 * @param way the new log from there up to {@code count}
 * @param arrived the events at {@code count}
 */
record Fork(MachineCheckpoint from, long count, List<LogEntry> way, List<Event> arrived) {
  /**
   * @param old the entries that follow {@code from}
   */
  static Fork of(MachineCheckpoint from, List<LogEntry> old, long count) {
    List<LogEntry> kept = new ArrayList<>(old.stream().filter(it -> stays(it, count)).toList());
    // A machine has one exact stop ahead at a time, so the new one is set at the last old one.
    long lastStop =
        kept.stream()
            .filter(Fork::isStop)
            .mapToLong(it -> ((Edit) it).where())
            .max()
            .orElse(from.count());
    if (lastStop < count) {
      int index =
          (int)
              kept.stream()
                  .filter(it ->
                      it.count() < lastStop
                          || it.count() == lastStop && !(it instanceof LogEntry.Answer))
                  .count();
      kept.add(index, Edits.ofStop(lastStop, count));
    }
    kept.add(0, Edits.ofStop(from.count(), from.count()));
    return new Fork(
        from,
        count,
        kept.stream().filter(it -> it.count() < count).toList(),
        kept.stream().filter(it -> it.count() == count).map(Event.class::cast).toList());
  }

  private static boolean stays(LogEntry entry, long count) {
    if (entry.count() > count || isStop(entry) && ((Edit) entry).where() > count) {
      return false;
    }
    if (entry.count() < count) {
      return !(entry instanceof LogEntry.StateDigested);
    }
    return entry instanceof Event
        && !(entry instanceof Control control && control.command() != Command.CHECKPOINT);
  }

  private static boolean isStop(LogEntry entry) {
    return entry instanceof Edit edit && edit.kind() == EditKind.STOP;
  }

  /**
   * Brings a machine to the count, before its events.
   *
   * @return the outputs that it has produced there
   * @throws DivergenceException if the guest has seen that the caches were dropped
   */
  List<Output> replayOn(Machine machine) throws IOException {
    GrowingLog log = new GrowingLog();
    way.forEach(log::add);
    log.add(Edits.ofStop(count, count)); // the horizon; never applied
    log.end();
    machine.returnTo(from);
    OfflineReplay replay = OfflineReplay.follow(machine, log, LogPosition.START);
    replay.runTo(count);
    if (machine.count() != count || machine.poweredOff()) {
      throw new DivergenceException(machine.count(), "expected to stop at count " + count);
    }
    return replay.unloggedOutputs();
  }
}
