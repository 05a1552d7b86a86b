package vmft.library;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.List;
import vmft.api.MachineException;
import vmft.api.Replay;
import vmft.log.LogEntry.OutputKind;
import vmft.machine.Machine;
import vmft.playback.OfflineReplay;
import vmft.replay.DivergenceException;
import vmft.replay.Output;
import vmft.trace.TraceEnding;
import vmft.trace.TraceReader;

/** A replay for a Java program. */
final class TraceReplay extends View implements Replay {
  private final TraceReader trace;
  private final AutoCloseable disk;
  private final AutoCloseable reservation;
  private final List<String> devices;
  private final OfflineReplay replay;
  private final Console console = new Console();
  private boolean ended;

  /** What has ended the replay, or null. */
  private MachineException failure;

  /** Machine, trace and disk are closed with this. The disk may be null. */
  TraceReplay(Machine machine, TraceReader trace, AutoCloseable disk, List<String> devices)
      throws IOException {
    super(machine);
    this.trace = trace;
    this.disk = disk;
    this.devices = devices;
    replay = new OfflineReplay(machine, trace).onOutput(this::take);
    reservation = Reservation.forReplay(trace.path());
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
        ended = !Failures.translating(() -> replay.turn(count));
      } catch (MachineException e) {
        failure = e.getCause() instanceof DivergenceException found ? explained(found) : e;
        throw failure;
      }
    }
    if (count() < count && !isComplete()) {
      throw Failures.badInput(
          "trace %s breaks off at count %d: it is cut off or still being recorded, or its machine"
              + " has failed after that count. %s",
          trace.path(), count(), console.lastLines());
    }
    return count() >= count;
  }

  private MachineException explained(DivergenceException found) {
    Console shown = new Console();
    shown.add(console.text().getBytes(UTF_8));
    found
        .output()
        .filter(output -> output.kind() == OutputKind.CONSOLE)
        .ifPresent(output -> shown.add(output.data()));
    String advice =
        devices.isEmpty() ? "" : "; check that the devices " + devices + " act as they did then";
    String message = found.getMessage() + advice + ". " + shown.lastLines();
    return new MachineException(MachineException.Reason.DIVERGED, message, found);
  }

  @Override
  public boolean isComplete() {
    machine();
    return trace.ending().kind() == TraceEnding.Kind.COMPLETE;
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
      free(trace, disk, reservation);
    }
  }
}
