package vmft.sim.fleet;

import static vmft.sim.EventQueue.MILLISECOND;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import vmft.control.ReplicaRequest.Kind;
import vmft.host.loops.Promise;
import vmft.host.loops.ReplicaLifecycle;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Copy;
import vmft.host.records.Progress;
import vmft.protocol.ReplicaState;
import vmft.replica.Durability;
import vmft.replica.ReplicaStatus;
import vmft.sim.Violation;
import vmft.store.StoreException;
import vmft.tas.TestAndSet.Verdict;

/**
 * An abstract replica of docs/PROTOCOL.md: states, terms and claims. Its machine is a counter of
 * acknowledged writes, in memory and on its disk. It stands for machines without a store, whose
 * real replicas run in {@link vmft.sim.Simulation}.
 */
final class ModelReplica extends SimReplica {
  static final Duration RENEWAL = Duration.ofSeconds(5);

  private Promise<Verdict> renewal = Promise.of(Verdict.WON);
  private long renewedAt;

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
      var unused = resume(savedBy.get());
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

  /** Whether the two hear each other. */
  private boolean isPaired() {
    return partner != null
        && partner.partner == this
        && partner.answers(node)
        && !partner.state.isClaiming();
  }

  private void tick() {
    if (state.isFinal()) {
      return;
    }
    if (partner != null && !state.isClaiming() && !isPaired()) {
      onPartnerLost();
    }
    if (hasSickVolume(this) && status().isProtected() && isPaired() && !hasSickVolume(partner)) {
      crashed = true; // a sick disk is a failed host
      finish(ReplicaState.HALTED);
      return;
    }
    if (state.isLive()) {
      if (!hasSickVolume(this) && !(state == ReplicaState.PRIMARY && hasSickVolume(partner))) {
        acknowledge();
      }
      renew();
    }
    process.after(world.random.between(300, 1200) * MILLISECOND, this::tick);
  }

  private static boolean hasSickVolume(SimReplica replica) {
    return replica.hasSickDisk() && replica.blueprint.storage() == Storage.COPIES;
  }

  private void onPartnerLost() {
    switch (state) {
      case JOINING -> finish(ReplicaState.HALTED);
      case BACKUP -> claimNextTerm(ReplicaState.CLAIMING_TO_TAKE_OVER);
      case ADDING_BACKUP -> {
        partner = null;
        become(ReplicaState.UNPROTECTED);
      }
      default -> claimNextTerm(ReplicaState.CLAIMING_TO_STAY_LIVE);
    }
  }

  private void renew() {
    if (renewal.isPending() || process.since(renewedAt).compareTo(RENEWAL) < 0) {
      return;
    }
    renewedAt = world.now();
    long renewed = term;
    renewal = claim(term, RENEWAL);
    renewal.listen(
        verdict -> {
          if (verdict == Verdict.LOST && term == renewed && state.isLive()) {
            finish(ReplicaState.HALTED);
          }
        },
        process::fail);
  }

  private void claimNextTerm(ReplicaState claiming) {
    become(claiming);
    askForNextTerm();
  }

  private void askForNextTerm() {
    claim(term + 1, Duration.ofSeconds(1)).listen(this::onVerdict, process::fail);
  }

  private void onVerdict(Verdict verdict) {
    if (state.isFinal()) {
      return;
    }
    switch (verdict) {
      case UNKNOWN -> askForNextTerm();
      case LOST -> finish(ReplicaState.HALTED);
      case WON -> {
        term++;
        partner = null;
        become(ReplicaState.UNPROTECTED);
      }
    }
  }

  @Override
  boolean join(SimReplica live) {
    if (live != partner
        || live.state != ReplicaState.UNPROTECTED
        || !live.blueprint.equals(blueprint)) {
      return false;
    }
    pairWith(live);
    live.become(ReplicaState.ADDING_BACKUP);
    begin(ReplicaState.JOINING);
    process.after(world.random.between(100, 4000) * MILLISECOND, this::finishJoin);
    return true;
  }

  private void finishJoin() {
    if (state == ReplicaState.JOINING && isPaired() && !hasSickVolume(this)) {
      become(ReplicaState.BACKUP);
      partner.become(ReplicaState.PRIMARY);
      onCopied();
    } else if (state == ReplicaState.JOINING) {
      finish(ReplicaState.HALTED);
    }
  }

  @Override
  void powerOff() {
    if (state == ReplicaState.PRIMARY && isPaired()) {
      if (disk != null && !hasSickVolume(partner)) { // the backup replays the log to its end
        partner.disk.progress = new Progress(partner.disk.progress.term(), disk.progress.count());
      }
      partner.finish(ReplicaState.POWERED_OFF);
      finish(ReplicaState.POWERED_OFF);
    } else if (state.isUnprotected()) {
      finish(ReplicaState.POWERED_OFF);
    }
  }

  /** Like every planned change, it is refused unless the arbiter answers. */
  @Override
  public Promise<Optional<String>> change(Kind kind) {
    if (state != ReplicaState.PRIMARY) {
      return Promise.of(Optional.of("the machine has no backup"));
    }
    if (kind == Kind.FAILOVER && isPaired() && world.arbiter.answers(partner.node)) {
      become(ReplicaState.HANDING_OVER);
      ((ModelReplica) partner).claimNextTerm(ReplicaState.CLAIMING_TO_TAKE_OVER);
    } else if (kind == Kind.DROP_BACKUP && world.arbiter.answers(node)) {
      claimNextTerm(ReplicaState.CLAIMING_TO_STAY_LIVE);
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
        && !(world.arbiter.answers(node) && world.arbiter.answers(partner.node));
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
        truth.name,
        term,
        false,
        null,
        isWeak() ? "a replica does not reach the arbiter" : null,
        ReplicaStatus.Tolerance.NONE);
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
