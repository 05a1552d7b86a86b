package vmft.sim.fleet;

import static vmft.sim.EventQueue.MILLISECOND;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.channel.ReplicaId;
import vmft.control.ReplicaRequest.Kind;
import vmft.host.loops.Promise;
import vmft.host.loops.ReplicaLifecycle;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Copy;
import vmft.host.records.Progress;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;
import vmft.protocol.TermHolder;
import vmft.replica.Durability;
import vmft.replica.ReplicaStatus;
import vmft.sim.Violation;
import vmft.store.StoreException;
import vmft.tas.TestAndSet.Verdict;

/**
 * An abstract replica of docs/internals/PROTOCOL.md: states, terms and claims. Its machine is a
 * counter of acknowledged writes, in memory and on its disk. It stands for machines without a
 * store, whose real replicas run in {@link vmft.sim.Simulation}.
 */
@SuppressWarnings("ReferenceEquality") // identity is meant
final class ModelReplica extends SimReplica {
  static final Duration RENEWAL = Duration.ofSeconds(5);

  private Promise<Verdict> renewal = Promise.of(Verdict.WON);
  private long renewedAt;

  /** The backup that is joining this live replica; null if none is. */
  private SimReplica newcomer;

  /** The other backup of this one's term; null if it knows none. */
  private SimReplica sibling;

  /** Whom the last claim of this replica has named; null for nobody. */
  private SimReplica heir;

  ModelReplica(ReplicaProcess process, ReplicaLifecycle lifecycle) {
    super(process, lifecycle);
  }

  @Override
  public void follow(Optional<Copy> overwritten) throws IOException {
    open(overwritten);
  }

  @Override
  public Optional<String> start(Optional<Copy> copy, Optional<String> savedBy) throws IOException {
    open(copy);
    if (savedBy.isPresent()) {
      var _ = resume(savedBy.get());
    }
    return Optional.empty();
  }

  @Override
  public void recover(Optional<Copy> copy) {
    throw new Violation("only a durable machine is recovered", truth.name);
  }

  @Override
  public boolean fallBack(StoreException damage) {
    return false;
  }

  @Override
  void goLive() {
    begin(ReplicaState.UNPROTECTED);
  }

  void begin(ReplicaState first) {
    renewedAt = world.now();
    become(first);
    tick();
  }

  /** Whether a live replica and its backup hear each other; one of them is this replica. */
  private boolean isPairedWith(SimReplica other) {
    ModelReplica live = other == primary ? (ModelReplica) primary : this;
    SimReplica backup = live == this ? other : this;
    boolean isFed =
        live.backups.contains(backup) && (!live.state.isClaiming() || live.heir == backup);
    return (isFed || live.newcomer == backup)
        && backup.primary == live
        && follows(backup)
        && other.answers(node);
  }

  private static boolean follows(SimReplica replica) {
    return replica.state == ReplicaState.JOINING || replica.state == ReplicaState.BACKUP;
  }

  /** Returns a backup other than this one, or null if there is none. */
  private SimReplica backupBesides(SimReplica one) {
    return backups.stream().filter(it -> it != one).findFirst().orElse(null);
  }

  private void tellMembers() {
    Stream.concat(backups.stream(), Stream.ofNullable(newcomer))
        .filter(this::isPairedWith)
        .forEach(backup -> {
          ((ModelReplica) backup).sibling = backupBesides(backup);
          if (backup.term != term) {
            backup.term = term;
            backup.become(backup.state);
          }
        });
  }

  private void tick() {
    if (state.isFinal()) {
      return;
    }
    watchPartners();
    if (hasSickVolume(this)
        && status().isProtected()
        && partners().stream().anyMatch(it -> isPairedWith(it) && !hasSickVolume(it))) {
      crashed = true; // a sick disk is a failed host
      finish(ReplicaState.HALTED);
      return;
    }
    if (state.isLive()) {
      tellMembers();
      if (withBackups().stream().noneMatch(ModelReplica::hasSickVolume)) {
        acknowledge();
      }
      renew();
    }
    process.after(world.random.between(300, 1200) * MILLISECOND, this::tick);
  }

  private static boolean hasSickVolume(SimReplica replica) {
    return replica.hasSickDisk() && replica.blueprint.storage() == Storage.COPIES;
  }

  private void watchPartners() {
    if (newcomer != null && !isPairedWith(newcomer)) {
      newcomer = null;
      become(state == ReplicaState.ADDING_BACKUP ? ReplicaState.UNPROTECTED : state);
    }
    Optional<SimReplica> lost = partners().stream().filter(it -> !isPairedWith(it)).findFirst();
    if (lost.isPresent()) {
      switch (state) {
        case JOINING -> finish(ReplicaState.HALTED);
        case BACKUP -> claimNextTerm(sibling);
        case PRIMARY, HANDING_OVER -> claimNextTerm(backupBesides(lost.get()));
        default -> {}
      }
    }
  }

  private void renew() {
    if (renewal.isPending() || process.since(renewedAt).compareTo(RENEWAL) < 0) {
      return;
    }
    renewedAt = world.now();
    long renewed = term;
    renewal = claim(term, idOf(heir), RENEWAL);
    renewal.listen(
        verdict -> {
          if (verdict == Verdict.LOST && term == renewed && state.isLive()) {
            finish(ReplicaState.HALTED);
          }
        },
        process::fail);
  }

  private static ReplicaId idOf(SimReplica replica) {
    return replica == null ? ReplicaId.NONE : replica.peer().id();
  }

  private void claimNextTerm(SimReplica kept) {
    heir = kept;
    sibling = null;
    become(
        primary == null ? ReplicaState.CLAIMING_TO_STAY_LIVE : ReplicaState.CLAIMING_TO_TAKE_OVER);
    askForNextTerm();
  }

  private void askForNextTerm() {
    claim(term + 1, idOf(heir), Duration.ofSeconds(1)).listen(this::onVerdict, process::fail);
  }

  private void onVerdict(Verdict verdict) {
    if (state.isFinal()) {
      return;
    }
    switch (verdict) {
      case UNKNOWN -> askForNextTerm();
      case LOST -> {
        if (primary == null || world.onlyPairs) {
          finish(ReplicaState.HALTED);
        } else {
          readHolder().listen(this::onHolder, process::fail);
        }
      }
      case WON -> {
        term++;
        if (primary == null || heir == null) {
          serve();
        } else {
          become(ReplicaState.AWAITING_HEIR);
          after(3000, () -> claimNextTerm(null));
        }
      }
    }
  }

  private void serve() {
    primary = null;
    backups = Stream.ofNullable(heir).toList();
    ReplicaState alone = newcomer == null ? ReplicaState.UNPROTECTED : ReplicaState.ADDING_BACKUP;
    become(heir == null ? alone : ReplicaState.PRIMARY);
    tellMembers();
  }

  private void onHolder(Optional<TermHolder> found) {
    if (state.isFinal()) {
      return;
    }
    if (found.isEmpty()) {
      askForNextTerm();
    } else if (found.get().term() <= term || !found.get().heir().equals(idOf(this))) {
      finish(ReplicaState.HALTED);
    } else {
      term = found.get().term();
      become(ReplicaState.REJOINING);
      after(
          world.random.between(1, 500),
          () -> rejoin((ModelReplica) truth.replicas.get(found.get().replica().id().text())));
    }
  }

  private void rejoin(ModelReplica winner) {
    if (winner.state == ReplicaState.AWAITING_HEIR && winner.answers(node)) {
      primary = winner;
      become(ReplicaState.BACKUP);
      winner.serve();
    } else {
      claimNextTerm(null);
    }
  }

  /** Takes a step later, if the replica is still in its present state. */
  private void after(long millis, Runnable step) {
    ReplicaState present = state;
    process.after(
        millis * MILLISECOND,
        () -> {
          if (state == present) {
            step.run();
          }
        });
  }

  @Override
  boolean join(SimReplica live) {
    boolean second =
        joinsAsSecond()
            && live.state == ReplicaState.PRIMARY
            && live.status().roster().hasRoomForSecond();
    if (live != primary
        || !(second || live.state == ReplicaState.UNPROTECTED)
        || !live.blueprint.equals(blueprint)) {
      return false;
    }
    pairWith(live);
    ((ModelReplica) live).newcomer = this;
    live.become(second ? ReplicaState.PRIMARY : ReplicaState.ADDING_BACKUP);
    begin(ReplicaState.JOINING);
    after(world.random.between(100, 4000), this::finishJoin);
    return true;
  }

  private void finishJoin() {
    ModelReplica live = (ModelReplica) primary;
    if (!isPairedWith(live) || hasSickVolume(this)) {
      finish(ReplicaState.HALTED);
    } else if (!live.state.isLive()) {
      after(500, this::finishJoin);
    } else {
      live.newcomer = null;
      live.backups = Stream.concat(live.backups.stream(), Stream.of(this)).toList();
      live.partner = address().toString();
      become(ReplicaState.BACKUP);
      live.become(ReplicaState.PRIMARY);
      live.tellMembers();
      onCopied();
    }
  }

  @Override
  void powerOff() {
    if (state.isLive() && backups.stream().allMatch(this::isPairedWith)) {
      for (SimReplica backup : backups) {
        if (disk != null && !hasSickVolume(backup)) { // it replays the log to its end
          backup.disk.progress = new Progress(backup.disk.progress.term(), disk.progress.count());
        }
        backup.finish(ReplicaState.POWERED_OFF);
      }
      finish(ReplicaState.POWERED_OFF);
    }
  }

  @Override
  public void depose(long of, String why) {
    if (state == ReplicaState.BACKUP && term == of && isFit(this)) {
      claimNextTerm(sibling);
    }
  }

  @Override
  void dismiss(ReplicaId id) {
    SimReplica leaving = truth.replicas.get(id.text());
    if (state == ReplicaState.PRIMARY
        && backups.size() > 1
        && backups.contains(leaving)
        && world.arbiter.answers(node)) {
      claimNextTerm(backupBesides(leaving));
    }
  }

  /** Makes a planned change. Like a real one, it is refused unless the arbiter answers. */
  @Override
  public Promise<Optional<String>> change(Kind kind) {
    if (state != ReplicaState.PRIMARY) {
      return Promise.of(Optional.of("the machine has no backup"));
    }
    Optional<SimReplica> successor =
        backups.stream().filter(it -> isPairedWith(it) && isFit(it)).findFirst();
    if (kind == Kind.FAILOVER && successor.isPresent()) {
      tellMembers();
      become(ReplicaState.HANDING_OVER);
      ((ModelReplica) successor.get()).claimNextTerm(backupBesides(successor.get()));
    } else if (kind == Kind.DROP_BACKUP && world.arbiter.answers(node)) {
      claimNextTerm(null);
    }
    return Promise.of(Optional.empty());
  }

  @Override
  public Promise<Boolean> save(boolean inStore) {
    boolean may = state.isUnprotected() || state == ReplicaState.CLAIMING_TO_STAY_LIVE || isWeak();
    if (may && writeMemory(null)) {
      finish(ReplicaState.HALTED);
    }
    return Promise.of(state.isFinal());
  }

  private boolean isWeak() {
    return state == ReplicaState.PRIMARY
        && !(world.arbiter.answers(node) && backups.stream().anyMatch(this::isFit));
  }

  private boolean isFit(SimReplica backup) {
    return world.arbiter.answers(backup.node);
  }

  /**
   * Returns a backup's entry in the roster. Only a host that is not slow itself can tell that
   * another one is.
   */
  private Roster.Entry entryOf(SimReplica backup) {
    Roster.Pace pace = backup.node.stalledUntil > 0 ? Roster.Pace.SLOW : Roster.Pace.PROMPT;
    return new Roster.Entry(
        backup.lifecycle.id(),
        backup.node.name,
        isFit(backup),
        node.stalledUntil > 0 ? Roster.Pace.UNCLEAR : pace);
  }

  @Override
  public ReplicaStatus status() {
    return new ReplicaStatus(
        state,
        "simulated",
        null,
        state == ReplicaState.PRIMARY || state == ReplicaState.BACKUP,
        0,
        null,
        null,
        null,
        null,
        truth.name,
        term,
        false,
        null,
        isWeak() ? "a replica does not reach the arbiter" : null,
        ReplicaStatus.Tolerance.NONE,
        world.onlyPairs
            ? Roster.UNKNOWN
            : new Roster(
                lifecycle.id(),
                idOf(sibling).text(),
                backups.stream().map(this::entryOf).toList(),
                newcomer != null,
                Roster.Second.POSSIBLE,
                "",
                ""));
  }

  @Override
  public boolean hasCurrentDisk() {
    return hasMachine();
  }

  @Override
  public Durability.Report storeReport() {
    return null;
  }

  @Override
  public Promise<Void> onStoreLapsed() {
    throw new Violation("only a durable machine has a store", truth.name);
  }
}
