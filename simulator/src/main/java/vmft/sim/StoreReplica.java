package vmft.sim;

import static vmft.sim.EventQueue.MICROSECOND;
import static vmft.sim.EventQueue.MILLISECOND;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.core.Term;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.RemoteDisk.Use;
import vmft.fleet.Backup;
import vmft.fleet.Copy;
import vmft.fleet.Holder;
import vmft.fleet.StoreRecord;
import vmft.fleet.StoreRecord.State;
import vmft.log.MachineIdentity;
import vmft.protocol.HaltCause;
import vmft.protocol.ReplicaState;
import vmft.replica.Durability;
import vmft.replica.Durability.Stage;
import vmft.replica.FollowerReplica;
import vmft.replica.LiveReplica;
import vmft.replica.Replica;
import vmft.replica.ReplicaStatus;
import vmft.sim.Report.Figure;
import vmft.snapshot.Checkpoint;
import vmft.store.Recovery;
import vmft.store.Store;
import vmft.store.StoredVolume;
import vmft.tas.TestAndSet.Verdict;

/**
 * The process of a durable machine's replica. Replica, store and recovery are the real ones; this
 * class stands for their threads and sockets.
 */
final class StoreReplica {
  private static final long NANOS_PER_INSTRUCTION = 5 * MICROSECOND;
  private static final MachineIdentity IDENTITY =
      new MachineIdentity(
          new Term("simulated", 1), "simulated", "board=simulated-1", "simulated 1", 0);

  final StoreHost host;
  final Holder claim;
  final StorableMachine machine;
  final Durability durability;
  private final StoreSimulation world;
  private final EventQueue time;
  private final SimRandom random;
  private final Copy id;
  private final Store.Parts parts;
  private final StorePorts ports;
  private final Deque<SimHost.Deposit> inbox = new ArrayDeque<>();

  /** Null until it has won its first term, or has asked to join. */
  private Replica replica;

  private boolean dead;
  private long turnCount;
  private long busyUntil;
  private long wakeAt = Long.MAX_VALUE;
  private boolean asksArbiter;
  private boolean recordedAsBackup;
  private boolean recordedAsKept;

  StoreReplica(StoreHost host, Copy id) {
    this.host = host;
    this.id = id;
    world = host.world;
    time = world.time;
    random = host.random.fork();
    claim =
        new Holder(
            Holder.Phase.RUNNING,
            world.newId(),
            host.name,
            Optional.of(new HostAndPort(host.name, 1)),
            copy().stream().toList(),
            0,
            false,
            id.id());
    DiskDevice disk =
        world.hasVolume ? new DiskDevice(Use.SEPARATE, new VolumeChecker(this::onChange)) : null;
    machine =
        new StorableMachine(
            new SimMachine.Parts(
                new SimGuest(false, false), 8, this::now, random.fork(), disk, List.of()));
    parts =
        new Store.Parts(
            host.files,
            Optional.<StoredVolume>of(host.volume).filter(it -> world.hasVolume),
            IDENTITY,
            "",
            world.limits,
            worker(MILLISECOND),
            worker(40 * MILLISECOND),
            worker(400 * MILLISECOND),
            () -> time.now() / MILLISECOND,
            () -> (int) random.nextLong());
    durability = new Durability(() -> heard(Store.create(parts)), world.timing);
    ports = new StorePorts(this, random.fork());
  }

  private Optional<Copy> copy() {
    return Optional.ofNullable(host.copy).map(it -> new Copy(host.name, it));
  }

  private void onChange(DiskRequest request) {
    if (world.bug == StoreBug.VOLUME_AHEAD_OF_LOG && replica != null && replica.state().isLive()) {
      host.volume.answer(request);
    }
  }

  private Store.Worker worker(long longest) {
    Stream jobs = new Stream(time, () -> true);
    return job -> {
      long stall = Math.max(0, host.slowUntil - time.now());
      jobs.send(stall + random.between(50 * MICROSECOND, longest), alive(() -> host.onDisk(job)));
    };
  }

  private Store heard(Store store) {
    store.listen(() -> deposit(Replica::onStore));
    return store;
  }

  /** The action, unless this process has died by then. */
  Runnable alive(Runnable action) {
    return () -> {
      if (!dead) {
        action.run();
      }
    };
  }

  // ---- starting --------------------------------------------------------------------------------

  void boot(long term) {
    Checkpoint start = new Checkpoint(0, 0, 0);
    startOnceWritten(heard(Store.create(parts, machine, start)), term, start);
  }

  private void startOnceWritten(Store store, long term, Checkpoint at) {
    if (store.isIdle()
        && store.failure().isPresent()
        && world.arbiter.read().faultOf(id).isEmpty()) {
      StoreRecord lapsed = world.arbiter.read().nextRecord(id, State.LAPSED, "");
      world.arbiter.record(lapsed, it -> alive(() -> startOnceWritten(store, term, at)).run());
    } else if (store.isIdle()) {
      durability.continueWith(store, false);
      claimAndStart(term, at);
    } else {
      time.after(5 * MILLISECOND, alive(() -> startOnceWritten(store, term, at)));
    }
  }

  void recover(long term) {
    machine.stopAfter(Integer.MAX_VALUE);
    Recovery recovery = Recovery.of(parts, machine);
    durability.continueWith(heard(recovery.store()), recovery.off());
    claimAndStart(term, recovery.at());
  }

  private void claimAndStart(long term, Checkpoint at) {
    world.arbiter.claim(
        term, claim, verdict -> alive(() -> onFirstVerdict(verdict, term, at)).run());
  }

  private void onFirstVerdict(Verdict verdict, long term, Checkpoint at) {
    switch (verdict) {
      case UNKNOWN -> claimAndStart(term, at);
      case LOST -> host.end(true);
      case WON -> {
        world.onStart(this);
        MachineIdentity identity = IDENTITY.in(new Term(IDENTITY.machine(), term));
        turnCount = machine.count();
        start(
            LiveReplica.electedFrom(
                at,
                machine,
                identity,
                SimArbiter.SERVERS,
                world.settings,
                ports,
                entry -> {},
                now()));
      }
    }
  }

  void join(StoreReplica live) {
    FollowerReplica follower =
        new FollowerReplica(machine, IDENTITY, world.settings, ports, entry -> {});
    ports.connect(live.ports);
    follower.useArbiter(SimArbiter.SERVERS, now());
    follower.join(now());
    start(follower);
  }

  private void start(Replica first) {
    replica = first;
    wakeAt(time.now());
    keepRecords();
  }

  void die(boolean connectionsClose) {
    dead = true;
    ports.disconnect(connectionsClose);
  }

  // ---- the duty cycle --------------------------------------------------------------------------

  /** Within a turn, time advances with the guest. */
  private long now() {
    return Math.max(time.now(), busyUntil) + (replica == null ? 0 : ran() * NANOS_PER_INSTRUCTION);
  }

  private long ran() {
    return machine.count() - turnCount;
  }

  void stopGuestAt(long deadline) {
    long instructions = (deadline - now()) / NANOS_PER_INSTRUCTION;
    machine.stopAfter(Math.max(1, Math.min(instructions, random.between(20, 400))));
  }

  void deposit(SimHost.Deposit deposit) {
    if (replica != null && !dead) {
      inbox.addLast(deposit);
      wakeAt(time.now());
    }
  }

  private void wakeAt(long due) {
    long when = Math.max(due, busyUntil);
    if (when < wakeAt) {
      wakeAt = when;
      time.at(when, alive(() -> cycle(when)));
    }
  }

  private void cycle(long scheduled) {
    if (scheduled != wakeAt) {
      return;
    }
    wakeAt = Long.MAX_VALUE;
    while (!inbox.isEmpty()) {
      inbox.removeFirst().applyTo(replica, time.now());
    }
    turnCount = machine.count(); // a restore takes no time
    long due = replica.turn(time.now());
    replica = replica.successor();
    busyUntil = now() + MICROSECOND;
    turnCount = machine.count();
    if (replica.state().isFinal()) {
      Violation.unless(
          replica.haltCause() != HaltCause.DIVERGED, "replicas never diverge", replica::reason);
      host.end(true);
    } else {
      wakeAt(due);
    }
  }

  boolean answers() {
    return replica != null && (replica.state().isLive() || replica.state().isClaiming());
  }

  ReplicaStatus status() {
    return replica.status(time.now());
  }

  // ---- records ---------------------------------------------------------------------------------

  /** As a real replica does on other threads. */
  private void keepRecords() {
    time.after(random.between(5 * MILLISECOND, 40 * MILLISECOND), alive(this::keepRecords));
    if (!recordedAsBackup && replica.state() == ReplicaState.BACKUP && ports.diskCurrent) {
      recordedAsBackup = true;
      Backup itself = new Backup(host.name, Optional.empty(), copy(), id.id());
      world.arbiter.record(status().term(), itself, it -> recordedAsBackup = it == Verdict.WON);
    }
    Stage stage = durability.report().stage();
    if (asksArbiter || !world.arbiter.answers()) {
      return;
    }
    if (stage == Stage.FAILED) {
      recordedAsKept = false;
      write(State.LAPSED, this::onLapsed);
    } else if (stage == Stage.KEPT && !recordedAsKept) {
      write(State.KEPT, () -> recordedAsKept = true);
    }
  }

  private void onLapsed() {
    world.log.add(host.name + " gives up its store:", 0, durability.report().fault());
    world.log.count(Figure.LAPSES);
    asksArbiter = true;
    deposit(
        (to, now) -> {
          to.onStoreLapsed(now);
          asksArbiter = false;
        });
  }

  private void write(State state, Runnable then) {
    if (state == State.LAPSED && world.bug == StoreBug.LAPSE_NOT_RECORDED) {
      then.run();
      return;
    }
    asksArbiter = true;
    world.arbiter.record(
        world.arbiter.read().nextRecord(id, state, ""),
        verdict -> {
          asksArbiter = false;
          if (verdict == Verdict.WON) {
            then.run();
          }
        });
  }
}
