package vmft.replica;

import static vmft.replica.Replica.stored;

import java.util.function.Consumer;
import vmft.engine.GuestClock;
import vmft.log.LogEntry;
import vmft.log.MachineIdentity;
import vmft.net.AddressObserver;
import vmft.protocol.LiveProtocol;
import vmft.protocol.ProtocolSettings;
import vmft.replay.DigestSchedule;
import vmft.replay.ReplayableMachine;
import vmft.replica.Replica.Milestones;
import vmft.snapshot.Checkpoint;

/**
 * Creates the live replica of a machine that starts on this host instead of being taken over.
 *
 * @param from where a machine stands that has been restored from a snapshot; null to power it on
 * @param trace receives every log entry, in order, on the replica's thread
 */
public record LiveStart(ReplayableMachine machine, Checkpoint from, Consumer<LogEntry> trace) {
  public static LiveStart powerOn(ReplayableMachine machine, Consumer<LogEntry> trace) {
    return new LiveStart(machine, null, trace);
  }

  /**
   * Starts the machine without a backup.
   *
   * @param epochNanos wall clock at power-on, in nanoseconds since 1970 UTC
   * @param now guest time starts or continues here
   */
  public LiveReplica unprotected(
      long epochNanos, DigestSchedule digests, ReplicaPorts ports, long now) {
    GuestClock clock = startMachine(epochNanos, now);
    GuardedMachine guarded = new GuardedMachine(machine);
    Milestones milestones = new Milestones(guarded, ports);
    LiveProtocol protocol = LiveProtocol.unprotected(clock, stored(trace, ports), milestones);
    return new LiveReplica(
        guarded, ports, milestones, protocol, clock, digests, past(guarded, ports));
  }

  /**
   * Starts a machine that this replica has won the right to run; see {@link LiveProtocol#elected}.
   */
  public LiveReplica elected(
      boolean protectedFirst,
      MachineIdentity identity,
      String servers,
      ProtocolSettings settings,
      ReplicaPorts ports,
      long now) {
    GuestClock clock = startMachine(identity.powerOnEpochNanos(), now);
    GuardedMachine guarded = new GuardedMachine(machine);
    Milestones milestones = new Milestones(guarded, ports);
    LiveProtocol protocol =
        LiveProtocol.elected(
            protectedFirst, identity, servers, settings, clock, stored(trace, ports), milestones);
    LiveReplica live =
        new LiveReplica(
            guarded, ports, milestones, protocol, clock, DigestSchedule.OFF, past(guarded, ports));
    live.diskHandOver.openLater(identity.term());
    if (from != null) {
      live.announceConfiguredAddress(now);
    }
    return live;
  }

  private GuestClock startMachine(long epochNanos, long now) {
    if (from == null) {
      machine.powerOn(epochNanos);
      return new GuestClock(0, now);
    }
    GuestClock clock = new GuestClock(from.guestTicks(), now);
    clock.resume(from.guestTicks(), from.count());
    return clock;
  }

  private LiveReplica.Past past(GuardedMachine guarded, ReplicaPorts ports) {
    long consoleTaken = from == null ? 0 : from.consoleTaken();
    return new LiveReplica.Past(
        LiveDisk.of(guarded, ports), new LoggedFrames(), new AddressObserver(), consoleTaken);
  }
}
