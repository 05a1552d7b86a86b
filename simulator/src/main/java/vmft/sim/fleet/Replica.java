package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.fleet.Blueprint;
import vmft.fleet.Copy;
import vmft.fleet.Holder;
import vmft.fleet.Records.Reliance;
import vmft.fleet.Records.Write;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;
import vmft.sim.fleet.Agent.End;
import vmft.sim.fleet.Folder.Disk;
import vmft.sim.fleet.Folder.Ledger;
import vmft.tas.TestAndSet.Verdict;

/**
 * An abstract replica of docs/PROTOCOL.md: states, terms and claims. Its machine is a counter of
 * acknowledged writes, in memory and on its disk.
 */
final class Replica {
  static final long RENEWAL = 5 * SECOND;

  final Agent agent;
  final Node node;
  final Truth truth;
  final Sight sight;
  final Blueprint blueprint;
  final Holder holder;
  final HostAndPort address;
  final String claimant;
  final Steward steward;

  /** Its copy or the shared disk; null without one. */
  final Disk disk;

  ReplicaState state = ReplicaState.PAIRING;
  long term;
  long memory;

  /** The writes that it continues; null without a disk. */
  Ledger ledger;

  /** The other replica of its term; null if there is none. */
  Replica partner;

  boolean crashed;

  private final World world;
  private long renewedAt;
  private boolean renewing;

  Replica(Agent agent, Sight sight, Optional<Copy> copy, Disk own, boolean boots) {
    this.agent = agent;
    this.world = agent.world;
    this.node = agent.node;
    this.truth = agent.truth;
    this.sight = sight;
    this.blueprint = sight.blueprint();
    this.disk = blueprint.sharedDisk().map(truth::sharedDisk).orElse(own);
    this.ledger = disk == null ? null : disk.ledger;
    this.holder = Holder.running("r" + world.nextNumber(), node.name, copy, boots);
    this.address = world.listen(this);
    this.claimant = holder.text() + " " + address;
    this.steward = new Steward(this);
  }

  boolean isAlive() {
    return agent.alive && !state.isFinal();
  }

  boolean answers(Node from) {
    return agent.replica == this && agent.runs() && from.reaches(node);
  }

  /** Whether the machine could go on from its memory. */
  boolean hasMachine() {
    return isAlive() && state != ReplicaState.PAIRING && state != ReplicaState.JOINING;
  }

  /** Whether the two hear each other. */
  boolean isPaired() {
    return partner != null
        && partner.partner == this
        && partner.answers(node)
        && !partner.state.isClaiming();
  }

  ReplicaStatus status() {
    boolean primary = state == ReplicaState.PRIMARY;
    boolean weak = primary && !(world.arbiter.answers(node) && world.arbiter.answers(partner.node));
    return new ReplicaStatus(
        state,
        "simulated",
        null,
        primary || state == ReplicaState.BACKUP,
        0,
        null,
        null,
        null,
        truth.name,
        term,
        false,
        null,
        weak ? "a replica does not reach the arbiter" : null,
        ReplicaStatus.Tolerance.NONE);
  }

  void run(ReplicaState first) {
    agent.replica = this;
    renewedAt = world.now();
    become(first);
    tick();
  }

  private void become(ReplicaState next) {
    state = next;
    world.tell(agent, holder.replica(), "is", next, "in term", term);
  }

  private void tick() {
    if (state.isFinal()) {
      return;
    }
    if (partner != null && !state.isClaiming() && !isPaired()) {
      onPartnerLost();
    }
    if (state.isLive()) {
      write();
      renew();
    }
    if (!state.isFinal()) {
      steward.tick();
      agent.afterMillis(300, 1200, this::tick);
    }
  }

  private void onPartnerLost() {
    switch (state) {
      case JOINING -> end(End.HALTED);
      case BACKUP -> claimNextTerm(ReplicaState.CLAIMING_TO_TAKE_OVER);
      case ADDING_BACKUP -> {
        partner = null;
        become(ReplicaState.UNPROTECTED);
      }
      default -> claimNextTerm(ReplicaState.CLAIMING_TO_STAY_LIVE);
    }
  }

  /** A client is told of a write once both replicas have it. */
  private void write() {
    long number = world.nextNumber();
    boolean both = state == ReplicaState.PRIMARY;
    store(number);
    if (both) {
      partner.store(number);
    }
    truth.onAcknowledged(this, number, both);
  }

  private void store(long number) {
    memory = number;
    if (disk != null) {
      disk.content = number;
    }
  }

  private Write claimOf(long number) {
    return world.arbiter.records.claim(sight.machine(), number, claimant, Reliance.NOTHING);
  }

  private void renew() {
    if (renewing || world.now() - renewedAt < RENEWAL) {
      return;
    }
    renewing = true;
    renewedAt = world.now();
    long renewed = term;
    world.arbiter.claim(
        agent,
        claimOf(term),
        RENEWAL,
        verdict -> {
          renewing = false;
          if (verdict == Verdict.LOST && term == renewed && state.isLive()) {
            end(End.HALTED);
          }
        });
  }

  private void claimNextTerm(ReplicaState claiming) {
    become(claiming);
    askForNextTerm();
  }

  private void askForNextTerm() {
    world.arbiter.claim(
        agent,
        claimOf(term + 1),
        SECOND,
        () -> truth.onTakeover(this),
        verdict -> {
          if (state.isFinal()) {
            return;
          }
          switch (verdict) {
            case UNKNOWN -> askForNextTerm();
            case LOST -> end(End.HALTED);
            case WON -> {
              term++;
              partner = null;
              become(ReplicaState.UNPROTECTED);
            }
          }
        });
  }

  /**
   * @return false if the live replica turns it away
   */
  boolean join(Replica live) {
    if (live.state != ReplicaState.UNPROTECTED || (live.disk == null) != (disk == null)) {
      return false;
    }
    pairWith(live);
    live.become(ReplicaState.ADDING_BACKUP);
    if (!holder.copies().isEmpty()) {
      disk.content = Disk.TORN;
      disk.synced = false;
      truth.afterDeletion(agent.folder);
    }
    run(ReplicaState.JOINING);
    agent.afterMillis(100, 4000, this::finishJoin);
    return true;
  }

  void pairWith(Replica live) {
    partner = live;
    live.partner = this;
    term = live.term;
    ledger = live.ledger;
  }

  private void finishJoin() {
    if (state != ReplicaState.JOINING || !isPaired()) {
      if (state == ReplicaState.JOINING) {
        end(End.HALTED);
      }
      return;
    }
    memory = partner.memory;
    if (!holder.copies().isEmpty()) {
      disk.ledger = partner.disk.ledger;
      disk.content = partner.disk.content;
      disk.synced = true;
    }
    become(ReplicaState.BACKUP);
    partner.become(ReplicaState.PRIMARY);
    truth.onProtected(this);
  }

  /** Like every planned change, it is refused unless the arbiter answers. */
  void handOver() {
    if (state == ReplicaState.PRIMARY && isPaired() && world.arbiter.answers(partner.node)) {
      become(ReplicaState.HANDING_OVER);
      partner.claimNextTerm(ReplicaState.CLAIMING_TO_TAKE_OVER);
    }
  }

  void dropBackup() {
    if (state == ReplicaState.PRIMARY && world.arbiter.answers(node)) {
      claimNextTerm(ReplicaState.CLAIMING_TO_STAY_LIVE);
    }
  }

  /** The guest switches its machine off. */
  void powerOff() {
    if (state == ReplicaState.PRIMARY && isPaired()) {
      partner.end(End.POWERED_OFF);
      end(End.POWERED_OFF);
    } else if (state.isUnprotected()) {
      end(End.POWERED_OFF);
    }
  }

  void end(End how) {
    boolean wasLive = state.isLive();
    state = how == End.POWERED_OFF ? ReplicaState.POWERED_OFF : ReplicaState.HALTED;
    world.tell(agent, holder.replica(), "ends:", how);
    agent.onEnd(this, how, wasLive);
  }
}
