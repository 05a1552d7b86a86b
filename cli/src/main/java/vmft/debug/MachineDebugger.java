package vmft.debug;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import vmft.core.Daemon;
import vmft.core.Version;
import vmft.event.EventSink;
import vmft.image.GuestFiles;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogPosition;
import vmft.log.MalformedDataException;
import vmft.machine.Machine;
import vmft.playback.OfflineReplay;
import vmft.playback.Recording;
import vmft.playback.Starts;
import vmft.playback.TracedMachine;
import vmft.protocol.Objection;
import vmft.replay.MachineSnapshot;
import vmft.replica.Input;
import vmft.replica.runtime.RunningReplica;
import vmft.run.PreparedMachine;
import vmft.setup.Engine;
import vmft.trace.TraceHeader;
import vmft.trace.TraceHeader.Role;

/**
 * Lets gdb look at a running machine. gdb sees a copy, which joins the machine like a backup and
 * follows its log. So nothing that gdb does changes the guest, and it can go back to where it came.
 * A machine without a backup stands still when gdb does.
 */
public final class MachineDebugger {
  private final GdbListener listener;
  private final EventSink events;

  /** What the machine does while gdb looks at it; null without gdb. */
  private volatile GrowingLog log;

  /** Whether the guest must not start before gdb lets it. */
  private volatile boolean held;

  public MachineDebugger(int port, boolean held, EventSink events) {
    this.listener = TraceDebugger.listen(port);
    this.held = held;
    this.events = events;
  }

  public int port() {
    return listener.port();
  }

  /** Whether gdb looks at the machine. */
  public boolean looks() {
    return log != null;
  }

  /** Receives each log entry, on the replica's thread. */
  public void record(LogEntry entry) {
    GrowingLog present = log;
    if (present != null) {
      present.add(entry);
    }
  }

  /** Whether a machine without a backup must stand still. */
  public boolean holds() {
    GrowingLog present = log;
    return present == null ? held : !present.wantsMore();
  }

  /** Waits for gdb on a thread of its own, as long as this process runs. */
  public void serve(RunningReplica replica, PreparedMachine prepared) {
    Daemon.start("gdb", () -> run(replica, prepared));
    events.note(
        "gdb can look at the machine: gdb-multiarch KERNEL -ex 'target remote :%d'"
            .formatted(listener.port()));
  }

  private void run(RunningReplica replica, PreparedMachine prepared) {
    try {
      TraceHeader header =
          new TraceHeader(
              Version.ofTheBuild(),
              prepared.self(),
              Role.UNPROTECTED,
              System.currentTimeMillis(),
              prepared.guestFiles());
      TracedMachine copies =
          TracedMachine.of(Path.of("the running machine"), header, GuestFiles.NONE);
      while (serveOne(replica, copies)) {
        // until gdb ends the machine
      }
      replica.input(new Input.Operator(Command.POWER_OFF));
    } catch (IOException | RuntimeException e) {
      events.note("gdb has lost the machine: " + e.getMessage());
    } finally {
      held = false;
    }
  }

  private boolean serveOne(RunningReplica replica, TracedMachine copies) throws IOException {
    GrowingLog next =
        new GrowingLog(
            Runtime.getRuntime().maxMemory() / 8,
            () -> {
              var unused = replica.observe(0, (at, snapshot) -> snapshot.close());
            });
    try (GdbListener.Connection gdb = listener.accept();
        Debugger debugger = follow(replica, copies, next)) {
      return gdb.serve(debugger, events::note);
    } finally {
      held = false;
      log = null;
    }
  }

  private Debugger follow(RunningReplica replica, TracedMachine copies, GrowingLog next)
      throws IOException {
    Machine recorded = copies.blank(Engine.JIT);
    CompletableFuture<MachineSnapshot> state = new CompletableFuture<>();
    var unused =
        replica
            .observe(
                0,
                (at, snapshot) -> {
                  log = next;
                  state.complete(snapshot);
                })
            .thenAccept(
                obstacle -> obstacle.map(Objection::text).ifPresent(why -> fail(state, why)));
    try (MachineSnapshot snapshot = state.get()) {
      boolean complete = false;
      while (!complete) {
        complete = recorded.restore(snapshot.nextPart());
      }
    } catch (InterruptedException | ExecutionException | MalformedDataException e) {
      recorded.close();
      throw new IOException(e.getMessage(), e);
    }
    return new Debugger(
        new FromSnapshot(recorded, next),
        copies.blank(Engine.JIT),
        next,
        Runtime.getRuntime().maxMemory() / 4);
  }

  /**
   * The only start of a machine's log.
   *
   * @param machine as it was there
   */
  private record FromSnapshot(Machine machine, Recording log) implements Starts {
    @Override
    public List<Long> counts() {
      return List.of(0L);
    }

    @Override
    public OfflineReplay replay(int number) throws IOException {
      return OfflineReplay.follow(machine, log, LogPosition.START);
    }
  }

  private static void fail(CompletableFuture<?> state, String why) {
    state.completeExceptionally(new IOException(why));
  }
}
