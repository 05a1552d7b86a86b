package vmft.sim.fleet;

import static vmft.sim.EventQueue.MILLISECOND;
import static vmft.sim.EventQueue.SECOND;

import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.fleet.Blueprint.Storage;
import vmft.fleet.Copy;
import vmft.fleet.Here;
import vmft.fleet.Holder;
import vmft.fleet.MachineRecord;
import vmft.fleet.NextStep;
import vmft.fleet.NextStep.Reason;
import vmft.fleet.Records.Reliance;
import vmft.fleet.Records.Write;
import vmft.fleet.Watch;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;
import vmft.sim.fleet.Folder.Disk;
import vmft.tas.TestAndSet.Verdict;

/** The process of a replica: mirrors {@link vmft.up.Agent} and {@code ManagedReplica}. */
final class Agent extends Task {
  private static final long LAST_CLAIM = 5 * SECOND;

  final Truth truth;
  final Folder folder;

  /** Null while it has none. */
  Replica replica;

  boolean shuttingDown;
  boolean failed;

  private final boolean invited;
  private final Watch watch = new Watch();
  private Reason told;

  Agent(World world, Node node, String machine, boolean invited) {
    super(world, node);
    this.truth = world.truth(machine);
    this.folder = node.folder(machine);
    this.invited = invited;
  }

  /**
   * @param invited whether an operator has typed {@code vmft up}
   */
  static Agent launch(World world, Node node, String machine, boolean invited) {
    Agent agent = new Agent(world, node, machine, invited);
    agent.afterMillis(invited ? 1 : 300, 1500, agent::lock);
    return agent;
  }

  @Override
  void kill() {
    failed = true;
    if (replica != null) {
      replica.crashed = true;
    }
    exit();
  }

  @Override
  void terminate() {
    shuttingDown = true;
  }

  private void lock() {
    if (shuttingDown || (folder.isLocked() && !invited)) {
      exit();
    } else if (folder.isLocked()) {
      after(SECOND, this::lock);
    } else {
      folder.owner = this;
      look();
    }
  }

  private void look() {
    if (shuttingDown) {
      exit();
    } else {
      Sight.take(this, watch, truth.name, this::step, this::fail);
    }
  }

  private void fail() {
    if (invited) {
      after(SECOND, this::look);
    } else {
      failed = true;
      exit();
    }
  }

  private void step(Sight sight) {
    Here here = folder.here(sight.blueprint());
    NextStep step = world.decisions.nextStep(sight, here, invited, shuttingDown);
    Reason reason = step instanceof NextStep.Wait wait ? wait.reason() : null;
    if (reason == null || reason != told) {
      world.tell(this, step);
    }
    told = reason;
    if (step instanceof NextStep.Start start) {
      afterMillis(10, 1500, () -> start(sight, start));
    } else if (step instanceof NextStep.Join join) {
      afterMillis(10, 500, () -> join(sight, join.live()));
    } else {
      takeIdleStep(this, folder, sight.machine(), step, () -> afterIdle(sight, step, reason));
    }
  }

  static void takeIdleStep(
      Task task, Folder folder, MachineRecord machine, NextStep step, Runnable then) {
    Truth truth = task.world.truth(machine.name());
    folder.deleteRemoved(machine.description().orElseThrow());
    truth.afterDeletion(folder);
    if (step instanceof NextStep.RecordSaved) {
      Arbiter arbiter = task.world.arbiter;
      Write saved =
          arbiter.records.claim(machine, machine.holder().saved().text(), Reliance.NOTHING);
      arbiter.claim(task, saved, Arbiter.TIMEOUT, truth::onSaveRecorded, verdict -> then.run());
    } else {
      then.run();
    }
  }

  private void afterIdle(Sight sight, NextStep step, Reason reason) {
    if (reason == null) {
      after(MILLISECOND, step instanceof NextStep.CleanUp ? this::exit : this::look);
    } else if ((!invited && !step.isPending())
        || (reason == Reason.OFF && sight.machine().holder().phase() == Holder.Phase.OFF)) {
      exit();
    } else {
      if (sight.holder().filter(ReplicaStatus::isProtected).isPresent()) {
        folder.life(sight.blueprint()).guests.add(Folder.guestOf(sight.blueprint()));
      }
      after(SECOND, this::look);
    }
  }

  private void start(Sight sight, NextStep.Start start) {
    Folder.Life life = folder.life(sight.blueprint());
    Disk disk = start.copy().map(copy -> life.copies.get(copy.id())).orElse(null);
    Folder.Saved saved = start.resumes() ? life.saved : null;
    if ((start.copy().isPresent() && disk == null) || (start.resumes() && saved == null)) {
      fail();
      return;
    }
    Replica starting = new Replica(this, sight, start.copy(), disk, !start.resumes());
    starting.term = sight.machine().term() + 1;
    starting.memory = saved == null ? 0 : saved.memory();
    world.arbiter.claim(
        this,
        world.arbiter.records.claim(sight.machine(), starting.claimant, start.reliance()),
        Arbiter.FOR_EVER,
        () -> truth.onStart(starting, start.resumes()),
        verdict -> {
          if (verdict == Verdict.WON) {
            starting.run(ReplicaState.UNPROTECTED);
          } else {
            starting.state = ReplicaState.HALTED;
            fail();
          }
        });
  }

  private void join(Sight sight, HostAndPort live) {
    if (world.replicaAt(node, live, truth.name).isEmpty()) {
      fail();
      return;
    }
    Folder.Life life = folder.life(sight.blueprint());
    life.guests.add(Folder.guestOf(sight.blueprint()));
    Optional<Copy> copy = Optional.empty();
    Disk disk = null;
    if (sight.blueprint().storage() == Storage.COPIES) {
      disk =
          life.copies.keySet().stream()
              .reduce((older, newer) -> newer)
              .map(life.copies::remove)
              .orElseGet(Disk::new);
      copy = Optional.of(new Copy(node.name, "c" + world.nextNumber()));
      life.copies.put(copy.get().id(), disk);
    }
    Replica joining = new Replica(this, sight, copy, disk, false);
    afterMillis(
        10,
        500,
        () -> {
          if (!world.replicaAt(node, live, truth.name).map(joining::join).orElse(false)) {
            joining.state = ReplicaState.HALTED;
            fail();
          }
        });
  }

  /** How a replica has ended. */
  enum End {
    HALTED,
    DUTY,
    SAVED,
    POWERED_OFF
  }

  void onEnd(Replica ended, End end, boolean wasLive) {
    replica = null;
    Runnable next = invited && end != End.POWERED_OFF ? this::look : this::exit;
    MachineRecord last = ended.sight.machine().claimed(ended.term, ended.holder);
    if (end == End.SAVED) {
      afterMillis(
          10,
          300,
          () -> {
            Folder.Saved file = new Folder.Saved(ended.holder.replica(), ended.memory);
            folder.life(ended.blueprint).saved = file;
            truth.onSaved(ended, file);
            claim(last, ended.holder.saved(), LAST_CLAIM, truth::onSaveRecorded, next);
          });
    } else if (end == End.POWERED_OFF && (ended.holder.copies().isEmpty() || wasLive)) {
      claim(last, Holder.off(ended.holder.copies()), Arbiter.TIMEOUT, truth::onOff, next);
    } else {
      after(MILLISECOND, next);
    }
  }

  private void claim(MachineRecord last, Holder next, long time, Runnable effect, Runnable then) {
    Write write = world.arbiter.records.claim(last, next.text(), Reliance.NOTHING);
    world.arbiter.claim(this, write, time, effect, verdict -> then.run());
  }

  @Override
  public String toString() {
    return truth.name + "@" + node;
  }
}
