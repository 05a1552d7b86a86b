package vmft.playback;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import vmft.log.LogPosition;
import vmft.machine.Machine;
import vmft.store.TraceCheckpoints;
import vmft.trace.TraceBlock;
import vmft.trace.TraceReader;

/**
 * Replays of a trace start at its beginning and at its {@linkplain TraceCheckpoints checkpoints}.
 */
public final class TraceStarts implements Starts {
  private final TraceReader trace;
  private final TraceCheckpoints saved;
  private final Supplier<Machine> first;
  private final Supplier<Machine> blank;
  private final List<Long> counts = new ArrayList<>();

  /** Positions of the first entries to replay. */
  private final List<LogPosition> positions = new ArrayList<>();

  /**
   * @param trace must stay open
   * @param first creates the machine with which the trace starts
   * @param blank creates an equal machine without its state
   */
  public TraceStarts(TraceReader trace, Supplier<Machine> first, Supplier<Machine> blank)
      throws IOException {
    this.trace = trace;
    this.saved = TraceCheckpoints.of(trace);
    this.first = first;
    this.blank = blank;
    counts.add(0L);
    positions.add(LogPosition.START);
    List<TraceBlock> blocks = trace.blocks();
    LogPosition end = blocks.isEmpty() ? LogPosition.START : blocks.getLast().end();
    for (TraceCheckpoints.Saved each : saved.all()) {
      if (end.isAtLeast(each.next())) { // a killed process leaves a trace without its last second
        counts.add(each.at().count());
        positions.add(each.next());
      }
    }
  }

  @Override
  public List<Long> counts() {
    return Collections.unmodifiableList(counts);
  }

  @Override
  public OfflineReplay replay(int number) throws IOException {
    return replay(number, counts.size());
  }

  /**
   * Starts a replay as {@link #replay(int)} does, but ends it where another replay would start.
   *
   * @param end number of that start; the number of starts for the end of the trace
   */
  public OfflineReplay replay(int number, int end) throws IOException {
    Machine machine = machine(number);
    if (machine.count() == 0) {
      machine.powerOn(trace.header().identity().powerOnEpochNanos());
    }
    LogPosition last = end < positions.size() ? positions.get(end) : Recording.END;
    return OfflineReplay.follow(machine, Recording.of(trace, last), positions.get(number));
  }

  /** The state at a start, with memory. */
  public String digest(int number) throws IOException {
    try (Machine machine = machine(number)) {
      return machine.digest(true).toString();
    }
  }

  private Machine machine(int number) throws IOException {
    if (number == 0) {
      return first.get();
    }
    Machine machine = blank.get();
    try {
      saved.restore(number - 1, machine);
      return machine;
    } catch (IOException | RuntimeException e) {
      machine.close();
      throw e;
    }
  }
}
