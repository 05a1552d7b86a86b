package vmft.host.loops;

import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import vmft.channel.HostAndPort;
import vmft.control.ReplicaRequest;
import vmft.control.ReplicaRequest.Kind;
import vmft.core.TimeLimit;
import vmft.host.decisions.Duty;
import vmft.host.decisions.Duty.Departure;
import vmft.host.decisions.Relief;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Holder;
import vmft.host.records.HostRecord;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;

/**
 * The control loop of a running replica. It keeps the {@link ReplicaRecords}, and carries out its
 * {@link Duty}. Neither waits for the other, so a machine can be saved without a majority.
 */
final class ReplicaController {
  /** How long one request to the arbiter or to a replica may take. */
  static final Duration ANSWER = TimeLimit.ofSeconds(5);

  /** The interval between two turns while something is under way. */
  private static final Duration TICK = Duration.ofMillis(100);

  /** A backup that waits for its replacement asks the primary each time. */
  private static final Duration RELIEF_POLL = Duration.ofMillis(300);

  /** Each attempt pauses the guest. */
  private static final Duration SAVE_RETRY = Duration.ofSeconds(5);

  private final LoopContext context;
  private final EventLoop loop;
  private final ClusterClient cluster;
  private final ReplicaRecords records;
  private final ReliefController relief;
  private final VolumeLabel label;
  private final String name;
  private final Blueprint blueprint;

  private final LocalReplica replica;
  private final Optional<StoreController> store;
  private final BooleanSupplier shuttingDown;
  private final Notes notes;

  /** Pending while a duty is being carried out. */
  private Promise<Void> acting = Promise.done();

  /** The long pause of a settled replica between two turns. Any change completes it early. */
  private Promise<Void> pause = Promise.done();

  private ReplicaState state;
  private long stateSince;
  private long shuttingDownSince;
  private boolean wasLive;
  private boolean savesInStore;
  private boolean endedReplica;
  private boolean stopped;

  /**
   * @param self what the replica says in its claims
   */
  ReplicaController(
      LoopContext context,
      MachineFiles files,
      Disposal disposal,
      VolumeLabel label,
      Observation seen,
      Holder self,
      LocalReplica replica,
      BooleanSupplier shuttingDown) {
    this.context = context;
    this.loop = context.loop();
    this.cluster = context.cluster();

    this.label = label;
    this.name = seen.machine().name();
    this.blueprint = seen.blueprint();

    this.replica = replica;
    this.store =
        Optional.of(new Copy(self.host(), self.store()))
            .filter(it -> blueprint.isDurable())
            .map(it -> new StoreController(context, files, label, seen, it, replica));
    this.shuttingDown = shuttingDown;
    this.notes = context.notes();
    this.records = new ReplicaRecords(context, files, disposal, seen, self, replica, store);
    this.relief = new ReliefController(context, name);
    this.shuttingDownSince = loop.now();
  }

  /** Takes one turn, and schedules the next one. */
  void tick() {
    if (stopped) {
      return;
    }
    ReplicaStatus status = replica.status();
    wasLive |= status.state().isLive();
    records.tick(status, departure() != Departure.NONE || relief.isUnderWay());
    label.retry();
    store.ifPresent(StoreController::tick);
    if (!acting.isPending() && !endedReplica && !replica.isSaved()) {
      acting = carryOut(duty(status.state()));
    }
    if (isSettled(status)) {
      Duration idle = records.idleTime(status.state()).minus(TICK);
      pause = loop.delay(idle.isNegative() ? Duration.ZERO : idle);
    }
    // A takeover that has ended the pause needs the processors first.
    pause.listen(over -> loop.after(TICK, this::tick), never -> {});
  }

  /** Whether only time or {@link #onChange} can bring new work. */
  private boolean isSettled(ReplicaStatus status) {
    return (status.state() == ReplicaState.PRIMARY || status.state() == ReplicaState.BACKUP)
        && records.areSettledIn(status.term())
        && departure() == Departure.NONE
        && !acting.isPending()
        && !relief.isUnderWay()
        && label.isWritten()
        && store.stream().allMatch(StoreController::isSettled);
  }

  void onChange() {
    pause.complete(null);
  }

  void onNews() {
    records.onNews();
    onChange();
  }

  /** The replica has ended. Completes once this controller changes no file any more. */
  Promise<Void> stop() {
    stopped = true;
    store.ifPresent(StoreController::stop);
    return records.stop();
  }

  boolean hasSaved() {
    return replica.isSaved();
  }

  /** Whether the last attempt to save the machine has used its store instead of a file. */
  boolean savesInStore() {
    return savesInStore;
  }

  /** Whether this controller has ended the replica on purpose, without saving the machine. */
  boolean hasEndedReplica() {
    return endedReplica;
  }

  boolean wasLive() {
    return wasLive;
  }

  // ---- duties ----------------------------------------------------------------------------------

  private Departure departure() {
    if (shuttingDown.getAsBoolean()) {
      return Departure.SHUTTING_DOWN;
    }
    Optional<HostRecord> host = records.fleet().host(cluster.self());
    if (host.filter(HostRecord::isDraining).isPresent()) {
      return Departure.DRAINING;
    }
    return blueprint.needsHostDisk() && host.filter(HostRecord::hasSickDisk).isPresent()
        ? Departure.SICK_DISK
        : Departure.NONE;
  }

  private Duty duty(ReplicaState present) {
    Departure departure = departure();
    stateSince = present != state || departure == Departure.NONE ? loop.now() : stateSince;
    shuttingDownSince = departure == Departure.SHUTTING_DOWN ? shuttingDownSince : loop.now();
    state = present;
    Duty.Replica own =
        new Duty.Replica(
            blueprint.life(),
            state,
            departure,
            loop.since(stateSince),
            loop.since(shuttingDownSince));
    return context.decisions().duty(records.fleet(), records.fleet().machine(name), own);
  }

  private Promise<Void> carryOut(Duty duty) {
    if (duty == Duty.CONTINUE) {
      notes.clear();
      return stay(replica.status());
    }
    Promise<Void> action =
        switch (duty) {
          case HAND_OVER -> leave(replica.status(), () -> change(Kind.FAILOVER));
          case DROP_BACKUP -> leave(replica.status(), () -> change(Kind.DROP_BACKUP));
          case ASK_TO_BE_DROPPED -> askToBeDropped();
          case SAVE -> save();
          case END, CONTINUE -> end();
        };
    return action.then(done -> loop.delay(TICK));
  }

  private Promise<Void> stay(ReplicaStatus own) {
    return relief
        .whileStaying(records.fleet(), own)
        .then(step -> {
          if (step == Relief.Plain.TAKE_OVER) {
            replica.depose(own.term(), "the host of its primary has a bad link");
          }
          return step == Relief.Plain.DROP_BACKUP ? change(Kind.DROP_BACKUP) : Promise.done();
        });
  }

  /** Gives up the machine's protection only if that is to stop, or no further backup will come. */
  private Promise<Void> leave(ReplicaStatus live, Supplier<Promise<Void>> change) {
    if (records.fleet().machine(name).isWanted(Wanted.STOPPED)) {
      return change.get();
    }
    return relief
        .beforeLeaving(
            records.fleet(), live, cluster.self(), departure(), loop.since(shuttingDownSince))
        .then(step -> {
          if (step == Relief.Plain.SEEK || step == Relief.Plain.WAIT) {
            stateSince = loop.now(); // the patience of a duty begins after the relief
            return loop.delay(RELIEF_POLL);
          }
          return step == Relief.Plain.PROCEED ? change.get() : Promise.done();
        });
  }

  /** A claim may never be answered. The next duty then follows from the replica's state. */
  private Promise<Void> change(Kind kind) {
    Promise<Void> over = loop.delay(ANSWER);
    replica
        .change(kind)
        .listen(
            obstacle -> {
              obstacle.ifPresent(it ->
                  notes.onceItLasts(
                      "WAITING: %s cannot leave this host yet: %s".formatted(name, it)));
              over.complete(null);
            },
            over::fail);
    return over;
  }

  /** A backup whose disk hangs may not know that it has a successor, which must stay. */
  private Promise<Void> askToBeDropped() {
    Optional<HostAndPort> live = records.fleet().machine(name).holder().address();
    if (live.isEmpty()) {
      return Promise.done();
    }
    ReplicaRequest drop = new ReplicaRequest(Kind.DROP_BACKUP, null);
    return cluster
        .status(live.get(), ANSWER)
        .then(report ->
            report.status().term() > replica.status().term() || stopped
                ? Promise.done()
                : leave(
                    report.status(),
                    () -> cluster.order(live.get(), name, drop, ANSWER).map(after -> null)))
        .recover(e -> {
          notes.onceItLasts(
              "WAITING: the backup of %s cannot leave yet: %s".formatted(name, e.getMessage()));
          return Promise.done();
        });
  }

  private Promise<Void> save() {
    savesInStore = store.filter(StoreController::isCurrent).isPresent();
    return replica
        .save(savesInStore)
        .then(ended -> ended ? Promise.done() : loop.delay(SAVE_RETRY));
  }

  private Promise<Void> end() {
    endedReplica = true;
    replica.end();
    return Promise.done();
  }
}
