package vmft.library;

import vmft.api.MachineException;
import vmft.api.Replay;
import vmft.log.LogEntry.OutputKind;
import vmft.machine.Machine;
import vmft.playback.OfflineReplay;
import vmft.replay.Output;
import vmft.trace.TraceReader;

/** A replay for a Java program. */
final class TraceReplay extends View implements Replay {
  /** Most instructions without a look at the thread's interrupt status. */
  private static final long STRETCH = 10_000_000;

  private final TraceReader trace;
  private final AutoCloseable disk;
  private final OfflineReplay replay;
  private final Console console = new Console();
  private boolean ended;

  /** What has ended the replay, or null. */
  private MachineException failure;

  /** All arguments are closed with this. The disk may be null. */
  TraceReplay(Machine machine, TraceReader trace, AutoCloseable disk) {
    super(machine);
    this.trace = trace;
    this.disk = disk;
    replay = new OfflineReplay(machine, trace).onOutput(this::take);
  }

  private void take(Output output) {
    if (output.kind() == OutputKind.CONSOLE) {
      console.add(output.data());
    }
  }

  @Override
  public boolean runTo(long count) {
    while (count() < count && !ended) {
      Failures.requireNoInterrupt();
      if (failure != null) {
        throw new MachineException(failure.reason(), failure.getMessage(), failure.getCause());
      }
      try {
        ended = !Failures.translating(() -> replay.turn(Math.min(count, count() + STRETCH)));
      } catch (MachineException e) {
        failure = e;
        throw e;
      }
    }
    return count() >= count;
  }

  @Override
  public void runToEnd() {
    runTo(Long.MAX_VALUE);
  }

  @Override
  public String console() {
    return console.text();
  }

  @Override
  public void close() {
    if (!isClosed()) {
      free(trace, disk);
    }
  }
}
