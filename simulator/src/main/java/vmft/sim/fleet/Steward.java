package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import vmft.fleet.Backup;
import vmft.fleet.Duty;
import vmft.fleet.Duty.Departure;
import vmft.fleet.Fleet;
import vmft.fleet.HostRecord;
import vmft.fleet.KnownCopy;
import vmft.fleet.Records.Write;
import vmft.protocol.ReplicaState;
import vmft.tas.TestAndSet.Verdict;

/** Keeps a replica's records and carries out its {@link Duty}: mirrors {@code vmft.up.Steward}. */
final class Steward {
  private static final long READ = 15 * SECOND;

  boolean hasNews = true;
  long reads;

  private final Replica replica;
  private final Agent agent;
  private final World world;
  private Fleet fleet;
  private boolean draining;
  private boolean asking;
  private boolean tidy;
  private long readAt;
  private long copyKnownIn;
  private long renewedAt = -Replica.RENEWAL;
  private ReplicaState before;
  private long stateSince;
  private long departingSince = -1;

  Steward(Replica replica) {
    this.replica = replica;
    this.agent = replica.agent;
    this.world = agent.world;
    onRead(replica.sight.fleet());
  }

  private void onRead(Fleet read) {
    fleet = read;
    draining = read.host(agent.node.name).filter(HostRecord::isDraining).isPresent();
  }

  void tick() {
    Departure departure = departure();
    if (!asking) {
      keepRecords(departure);
    }
    long now = world.now();
    ReplicaState state = replica.state;
    stateSince = state != before || departure == Departure.NONE ? now : stateSince;
    departingSince =
        departure == Departure.SHUTTING_DOWN && departingSince >= 0 ? departingSince : now;
    before = state;
    Duty.Replica self =
        new Duty.Replica(
            replica.blueprint.life(),
            state,
            departure,
            Duration.ofNanos(now - stateSince),
            Duration.ofNanos(now - departingSince));
    carryOut(world.decisions.duty(fleet, fleet.machine(agent.truth.name), self));
  }

  private Departure departure() {
    if (agent.shuttingDown) {
      return Departure.SHUTTING_DOWN;
    }
    return draining ? Departure.DRAINING : Departure.NONE;
  }

  private void keepRecords(Departure departure) {
    long now = world.now();
    boolean follows = replica.state == ReplicaState.BACKUP;
    if (follows && now - renewedAt >= Replica.RENEWAL) {
      asking = true;
      world.arbiter.claim(
          agent,
          backupRecord(),
          Replica.RENEWAL,
          verdict -> {
            asking = false;
            renewedAt = verdict == Verdict.UNKNOWN ? renewedAt : now;
          });
    } else if ((follows || replica.state.isLive())
        && !replica.holder.copies().isEmpty()
        && replica.term > copyKnownIn) {
      asking = true;
      KnownCopy known =
          new KnownCopy(replica.holder.copies().get(0), replica.blueprint.life(), replica.term);
      world.arbiter.claim(
          agent,
          world.arbiter.records.copy(agent.truth.name, known),
          Replica.RENEWAL,
          verdict -> {
            asking = false;
            copyKnownIn = verdict == Verdict.UNKNOWN ? copyKnownIn : known.term();
          });
    } else if (hasNews || now - readAt >= (departure == Departure.NONE ? READ : SECOND)) {
      asking = true;
      hasNews = false;
      readAt = now;
      reads++;
      world.arbiter.read(
          agent,
          read -> {
            asking = false;
            onRead(read);
            tidy();
          },
          () -> {
            asking = false;
            hasNews = true;
          });
    } else {
      tidy();
    }
  }

  Write backupRecord() {
    Backup backup =
        new Backup(
            agent.node.name,
            Optional.of(replica.address),
            replica.holder.copies().stream().findFirst());
    return world.arbiter.records.backup(agent.truth.name, replica.term, backup);
  }

  /** Deletes saved memory, other copies and other guests. */
  private void tidy() {
    if (!tidy && (replica.state == ReplicaState.BACKUP || replica.state.isLive())) {
      tidy = true;
      Folder.Life life = agent.folder.life(replica.blueprint);
      life.saved = null;
      life.copies.values().removeIf(disk -> disk != replica.disk);
      life.guests.retainAll(Set.of(Folder.guestOf(replica.blueprint)));
      agent.truth.afterDeletion(agent.folder);
    }
  }

  private void carryOut(Duty duty) {
    switch (duty) {
      case CONTINUE -> {}
      case HAND_OVER -> replica.handOver();
      case DROP_BACKUP -> replica.dropBackup();
      case ASK_TO_BE_DROPPED ->
          fleet
              .machine(agent.truth.name)
              .holder()
              .address()
              .flatMap(live -> world.replicaAt(agent.node, live, agent.truth.name))
              .ifPresent(Replica::dropBackup);
      case SAVE -> {
        if (replica.state != ReplicaState.PRIMARY || replica.status().weakness() != null) {
          replica.end(Agent.End.SAVED);
        }
      }
      case END -> {
        agent.truth.onOrderlyEnd(replica);
        replica.end(Agent.End.DUTY);
      }
    }
  }
}
