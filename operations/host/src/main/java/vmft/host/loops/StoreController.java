package vmft.host.loops;

import java.time.Duration;
import java.util.function.Function;
import vmft.control.Registry;
import vmft.host.records.Copy;
import vmft.host.records.MachineRecord;
import vmft.host.records.StoreRecord;
import vmft.host.records.StoreRecord.State;
import vmft.replica.Durability;
import vmft.replica.Durability.Stage;
import vmft.tas.TestAndSet.Verdict;

/** Tells the arbiter when the store of a running replica fails, and when it is kept again. */
final class StoreController {
  /** A record that an earlier process has sent for the same store may arrive late. */
  private static final Duration CHECK = Duration.ofMinutes(1);

  /**
   * The timeout for writing the volume's label. A disk that exceeds it counts as hung, and then the
   * volume does not change either.
   */
  private static final Duration LABEL_TIMEOUT = Duration.ofSeconds(1);

  private final LoopContext context;
  private final ClusterClient cluster;
  private final String name;
  private final Copy store;
  private final String location;
  private final LocalReplica replica;
  private final VolumeLabel label;
  private Promise<Void> recording = Promise.done();
  private boolean recordedAsKept;
  private boolean labelled;
  private long checkedAt;
  private boolean stopped;

  StoreController(
      LoopContext context,
      MachineFiles files,
      VolumeLabel label,
      Observation seen,
      Copy store,
      LocalReplica replica) {
    this.context = context;
    this.cluster = context.cluster();
    this.name = seen.machine().name();
    this.store = store;
    this.location = files.location(seen.blueprint(), MachineFiles.Item.STORE, store.id());
    this.replica = replica;
    this.label = label;
    this.recordedAsKept = seen.machine().faultOf(store).isEmpty();
    this.checkedAt = context.loop().now();
  }

  /** Whether a recovery would use the store. */
  boolean isCurrent() {
    return recordedAsKept && replica.storeReport().stage() == Stage.KEPT;
  }

  boolean isSettled() {
    return isCurrent() && labelled && !recording.isPending();
  }

  /** Repeats a request that has failed. The replica itself warns of a missing majority. */
  void tick() {
    if (recording.isPending()) {
      return;
    }
    Durability.Report report = replica.storeReport();
    if (report.stage() == Stage.KEPT && !labelled) {
      labelled = true;
      var _ = label.set(store.id());
    }
    if (report.stage() == Stage.FAILED) {
      recordedAsKept = false;
      recording = unlabel().then(done -> withRecord(machine -> lapse(machine, report.fault())));
    } else if (report.stage() == Stage.KEPT
        && (!recordedAsKept || context.loop().since(checkedAt).compareTo(CHECK) >= 0)) {
      checkedAt = context.loop().now();
      recording = withRecord(this::keep);
    }
  }

  /**
   * Removes the store's name from the volume's label, because the volume is about to change without
   * the store.
   */
  private Promise<Void> unlabel() {
    labelled = false;
    Promise<Void> over = context.loop().delay(LABEL_TIMEOUT);
    label.set("").listen(over::complete, over::fail);
    return over;
  }

  void stop() {
    stopped = true;
  }

  private Promise<Void> withRecord(Function<MachineRecord, Promise<Void>> step) {
    return cluster.read(name).then(it -> stopped ? Promise.done() : step.apply(it.machine(name)));
  }

  /**
   * Records that the store has lapsed. It always writes a new version, because an older one that
   * says "kept" may still be on its way.
   */
  private Promise<Void> lapse(MachineRecord machine, String why) {
    return write(cluster, name, machine.nextRecord(store, State.LAPSED, why))
        .then(won -> {
          if (!won || stopped) {
            return Promise.done();
          }
          context.note(
              "WARNING: the store of %s in %s has failed: %s. The machine runs on without it.",
              name, location, why);
          return replica.onStoreLapsed();
        });
  }

  private Promise<Void> keep(MachineRecord machine) {
    recordedAsKept = machine.faultOf(store).isEmpty();
    if (recordedAsKept) {
      return Promise.done();
    }
    return write(cluster, name, machine.nextRecord(store, State.KEPT, ""))
        .map(won -> {
          recordedAsKept = won;
          if (won) {
            context.note("This host keeps a store of %s again.", name);
          }
          return null;
        });
  }

  /** Returns whether the arbiter is known to have the record. */
  static Promise<Boolean> write(ClusterClient cluster, String machine, StoreRecord next) {
    return cluster
        .attempt(cluster.records().store(machine, next), ReplicaController.ANSWER)
        .map(verdict -> verdict == Verdict.WON);
  }

  /**
   * Repeats the record of a lapse to an arbiter that has lost its data. Fails unless it is there.
   */
  Promise<Void> remind(MachineRecord machine) {
    String fault = replica.storeReport().fault();
    if (fault == null || machine.faultOf(store).isPresent()) {
      return Promise.done();
    }
    recordedAsKept = false;
    return write(cluster, name, machine.nextRecord(store, State.LAPSED, fault))
        .then(won -> won ? Promise.done() : Promise.failed(Registry.noMajority()));
  }
}
