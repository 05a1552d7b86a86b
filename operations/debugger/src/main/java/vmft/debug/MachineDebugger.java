package vmft.debug;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import vmft.core.Daemon;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.machine.Machine;
import vmft.protocol.ReplicaState;
import vmft.replay.DigestSchedule;
import vmft.replay.Output;
import vmft.replica.Input;
import vmft.replica.LiveReplica;
import vmft.replica.Tether;
import vmft.replica.runtime.RunningReplica;
import vmft.setup.Engine;

/**
 * Lets one gdb after the other debug a running machine. gdb sees a copy, which follows the
 * machine's log, so its breakpoints never disturb the guest, and it can go back to where it has
 * connected.
 */
public final class MachineDebugger implements Tether {
  /** The schedule of digests for a machine that no copy follows closely. */
  public static final DigestSchedule DIGESTS = DigestSchedule.every(1 << 25);

  private final GdbListener listener;
  private final Consumer<String> notes;

  /** The {@link GdbTether} of the present gdb. Replaced on the replica's thread. */
  private volatile Tether present;

  /** The tie to the present gdb, or null without one. */
  private volatile GdbTether tether;

  /** The server for the present gdb, or null unless gdb has its copy. */
  private volatile GdbServer server;

  /** The copy, which may outlast a gdb; null for none. Only for gdb's thread. */
  private Debugger standing;

  private volatile boolean cutShort;

  /**
   * @param held whether the guest must not start before gdb lets it
   */
  public MachineDebugger(int port, boolean held, Consumer<String> notes) {
    this.listener = TraceDebugger.listen(port);
    this.present = held ? new Stopped() : Tether.NONE;
    this.notes = notes;
  }

  private static final class Stopped implements Tether {
    private boolean poweringOff;

    @Override
    public boolean holdsGuest() {
      return !poweringOff;
    }

    @Override
    public void onPowerOff() {
      poweringOff = true;
    }
  }

  public int port() {
    return listener.port();
  }

  /** Whether gdb looks at the machine. */
  public boolean looks() {
    return tether != null;
  }

  /** Receives each log entry, on the replica's thread. */
  public void record(LogEntry entry) {
    GdbTether attached = tether;
    if (attached != null) {
      attached.log.add(entry);
    }
  }

  @Override
  public void onClock(long count, long ticks) {
    GdbTether attached = tether;
    if (attached != null) {
      attached.log.onClock(count, ticks);
    }
  }

  /** See {@link GdbServer#monitorIfResting}. */
  Optional<String> monitor(String command) {
    return Optional.ofNullable(server).flatMap(it -> it.monitorIfResting(command));
  }

  @Override
  public boolean holdsGuest() {
    return present.holdsGuest();
  }

  @Override
  public boolean keepsMachine() {
    return present.keepsMachine();
  }

  @Override
  public boolean takes(Output output) {
    return present.takes(output);
  }

  @Override
  public void afterTurn(LiveReplica replica) {
    present.afterTurn(replica);
  }

  @Override
  public void onJoin() {
    present.onJoin();
  }

  @Override
  public void onPowerOff() {
    cutShort |= tether != null && tether.isAheadOfCopy();
    present.onPowerOff();
  }

  /** Whether the machine was switched off before gdb had seen what the guest did last. */
  public boolean wasCutShort() {
    return cutShort;
  }

  /**
   * Waits for gdb on a thread of its own, as long as the machine runs.
   *
   * @param engine that runs the machine
   * @param dropFromTrace takes so many entries from the end of the machine's trace
   */
  public void serve(
      RunningReplica replica, Machine machine, Engine engine, IntConsumer dropFromTrace) {
    Daemon.start("gdb", () -> run(new ReplicaThread(replica), machine, engine, dropFromTrace));
    notes.accept(
        "gdb can look at the machine: gdb-multiarch -ex 'target remote :%d'  # for symbols, add the guest's ELF file"
            .formatted(listener.port()));
  }

  private void run(
      ReplicaThread replica, Machine machine, Engine engine, IntConsumer dropFromTrace) {
    try (listener) {
      while (!replica.hasEnded()) {
        try (GdbListener.Connection gdb = listener.accept()) {
          if (standing != null && tether.hasOverflowed()) { // a backup has joined meanwhile
            detach(replica);
          }
          if (standing != null) {
            serveOne(gdb, replica, () -> standing);
            continue;
          }
          GdbTether attached = replica.call(live -> attach(live, machine, dropFromTrace));
          if (attached != null) {
            LiveHistory history = new LiveHistory(replica, attached, notes);
            serveOne(gdb, replica, () -> openCopy(gdb, history, machine, engine));
          }
        }
      }
    } catch (IOException | RuntimeException e) {
      if (!replica.hasEnded()) {
        notes.accept("gdb has lost the machine: " + e.getMessage());
      }
    } finally {
      detach(replica);
    }
  }

  /** Returns null if the machine has ended. */
  private GdbTether attach(LiveReplica live, Machine machine, IntConsumer dropFromTrace) {
    if (!machine.poweredOff()) {
      tether =
          new GdbTether(
              live.debugging(), machine, dropFromTrace, Runtime.getRuntime().maxMemory() / 3);
      present = tether;
    }
    return tether;
  }

  /** A grader only continues the guest, and may never need the copy, which would delay the boot. */
  private Debugger openCopy(
      GdbListener.Connection gdb, History history, Machine machine, Engine engine)
      throws IOException {
    if (gdb.beginsWithContinue()) {
      var _ = history.runFreely(gdb::isInterruptPending); // the server answers that packet
    }

    standing = new Debugger(history, machine.blank(engine.forDebugger().factory()));
    return standing;
  }

  private void serveOne(GdbListener.Connection gdb, ReplicaThread replica, GdbListener.Opener copy)
      throws IOException {
    if (!gdb.serve(copy, notes, it -> server = it)) {
      replica.replica().input(new Input.Operator(Command.POWER_OFF));
    } else if (server != null
        && server.hasLeftGuestStanding()
        && replica.call(live -> live.state() == ReplicaState.UNPROTECTED)) {
      notes.accept("gdb has left without 'detach', so the machine stands until the next one comes");
      return;
    }
    detach(replica);
  }

  private void detach(ReplicaThread replica) {
    server = null;
    try {
      replica.call(live -> {
        if (tether != null) {
          tether.letGo();
        }
        tether = null;
        present = Tether.NONE;
        return null;
      }); // also waits for a command of the monitor
    } catch (IOException e) {
      // the machine has ended
    }
    if (standing != null) {
      standing.close();
      standing = null;
    }
  }
}
