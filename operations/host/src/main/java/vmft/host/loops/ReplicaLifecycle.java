package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.host.decisions.NextStep;
import vmft.host.decisions.NextStep.Join;
import vmft.host.decisions.NextStep.Recover;
import vmft.host.decisions.NextStep.Start;
import vmft.host.decisions.Retention;
import vmft.host.decisions.Transition;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.Blueprint;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Copy;
import vmft.host.records.Fork;
import vmft.host.records.Holder;
import vmft.host.records.MachineRecord;
import vmft.host.records.Obstacle;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Records.Write;
import vmft.host.records.Room;
import vmft.host.records.StoreRecord;
import vmft.host.records.StoreRecord.State;
import vmft.log.Invariants;
import vmft.protocol.ReplicaState;
import vmft.run.Clearance;
import vmft.run.ReplicaEnd;
import vmft.store.StoreException;
import vmft.tas.TestAndSet.Verdict;

/**
 * One replica, from its first claim to its last. A {@link MachineController.Runner} calls {@link
 * #load}, then {@link #claimStart} unless the replica joins, then {@link #onStarted}.
 */
public final class ReplicaLifecycle {
  /** A host that shuts down must not wait for a majority; its next start records the rest. */
  private static final Duration LAST_CLAIM = TimeLimit.ofSeconds(5);

  /** Creates the machine of a replica with its disk and its store. Every method blocks. */
  public interface Loader {
    /** Gets the machine's settings and guest from its live replica, and checks that they fit. */
    void fetch(HostAndPort live) throws IOException;

    /**
     * Creates a machine that will receive the state of that replica.
     *
     * @param overwritten exists only after the clearance
     */
    void follow(Optional<Copy> overwritten, Clearance clearance) throws IOException;

    /**
     * Creates a machine that boots or resumes, and writes its first checkpoint if it is durable.
     *
     * @param savedBy the replica whose memory it resumes
     * @return why its store has failed
     */
    Optional<String> start(Optional<Copy> copy, Optional<String> savedBy) throws IOException;

    /**
     * @throws StoreException if the store is unusable
     */
    void recover(Optional<Copy> copy) throws IOException;

    /** Gives up the store's newest checkpoint, and returns whether an earlier one can be tried. */
    boolean fallBack(StoreException damage);
  }

  private final LoopContext context;
  private final ClusterClient cluster;
  private final MachineFiles files;
  private final Observation seen;
  private final NextStep step;
  private final BooleanSupplier shuttingDown;
  private final Blueprint blueprint;
  private final String id;
  private final Optional<Copy> store;
  private Optional<Copy> copy = Optional.empty();

  /** What {@link #load} has found wrong with the store, for the arbiter. */
  private Optional<StoreRecord> storeFault = Optional.empty();

  /** The disposal of the folder's old files, or null until the folder is ready for the replica. */
  private Disposal disposal;

  /** The volume's label, or null until the replica is loaded. */
  private VolumeLabel label;

  /** The replica's controller, or null until the replica runs. */
  private ReplicaController controller;

  public ReplicaLifecycle(
      LoopContext context,
      MachineFiles files,
      Observation seen,
      NextStep step,
      BooleanSupplier shuttingDown) {
    Invariants.check(step.runsReplica(), "expected a step with a replica: step=%s", step);
    this.context = context;
    this.cluster = context.cluster();
    this.files = files;
    this.seen = seen;
    this.step = step;
    this.shuttingDown = shuttingDown;
    this.blueprint = seen.blueprint();
    this.id = cluster.newId();
    this.store =
        Optional.of(step instanceof Recover recover ? recover.store() : new Copy(files.host(), id))
            .filter(it -> blueprint.isDurable());
  }

  /** What the replica's start was decided from. */
  public Observation seen() {
    return seen;
  }

  public String id() {
    return id;
  }

  public NextStep step() {
    return step;
  }

  /** Returns the replica's store, or empty unless the machine is durable. */
  public Optional<Copy> store() {
    return store;
  }

  /** What the replica says in its claims, once it is loaded. */
  public Holder.Running holder() {
    return Holder.running(id, files.host(), copy, step instanceof Start start && !start.resumes())
        .storedIn(store.map(Copy::id).orElse(""));
  }

  /** Runs the replica until it ends, and tells the arbiter if the machine has ended with it. */
  Promise<ReplicaEnd> runWith(MachineController.Runner runner) {
    return context
        .loop()
        .run(this::prepareFolder)
        .then(done -> runner.run(this))
        .handle(
            end -> stopController().then(done -> finish(end)),
            failure ->
                stopController().then(done -> recordDamage()).then(won -> Promise.failed(failure)));
  }

  // ---- starting --------------------------------------------------------------------------------

  /** Precedes {@link #load}. Blocks. */
  public void prepareFolder() throws IOException {
    disposal = Disposal.setAsideUnlessOlder(context, files, seen, sources());
    files.remember(blueprint);
  }

  /** The ids of the files that the replica starts from. */
  private Set<String> sources() {
    Set<String> ids = new HashSet<>();
    if (step instanceof Start start) {
      start.copy().ifPresent(it -> ids.add(it.id()));
      if (start.resumes()) {
        ids.add(seen.machine().holder().replica());
      }
    } else if (step instanceof Recover recover) {
      recover.copy().ifPresent(it -> ids.add(it.id()));
      ids.add(recover.store().id());
    }
    return ids;
  }

  /** Prepares the folder and the machine. Blocks, so the runner calls it outside the loop. */
  public void load(Loader loader) throws IOException {
    if (step instanceof Join join) {
      loader.fetch(join.live());
      requireRoom();
      if (blueprint.storage() == Storage.COPIES) {
        copy = Optional.of(new Copy(files.host(), cluster.newId()));
      }
      loader.follow(copy, disposal.makeWayFor(copy));
    } else if (step instanceof Start start) {
      copy = start.copy();
      // The newest store stays, because the claim of the process that wrote it may still win.
      String newest = files.list(blueprint, Item.STORE).stream().findFirst().orElse("");
      disposal.deleteOlder(Item.STORE, newest);
      Optional<String> savedBy =
          Optional.of(seen.machine().holder().replica()).filter(it -> start.resumes());
      storeFault = loader.start(copy, savedBy).map(why -> storeRecord(State.LAPSED, why));
    } else {
      copy = ((Recover) step).copy();
      recover(loader);
    }
    label = new VolumeLabel(context.loop(), files, blueprint, copy);
  }

  /** The host's last report may be older than the volume's growth. */
  private void requireRoom() throws IOException {
    long needed = Room.neededBy(blueprint, seen.usedBytes());
    Optional<Obstacle> obstacle = context.decisions().obstacleToJoin(files.room(blueprint), needed);
    if (obstacle.isPresent()) {
      throw new IOException(
          "cannot join %s: %s %s".formatted(name(), files.host(), obstacle.get().text()));
    }
  }

  private void recover(Loader loader) throws IOException {
    try {
      loader.recover(copy);
    } catch (StoreException e) {
      if (!loader.fallBack(e)) {
        storeFault = Optional.of(storeRecord(State.UNUSABLE, e.getMessage()));
        String path = files.location(blueprint, Item.STORE, store.orElseThrow().id());
        throw new VmftException(
            Failure.FAILED,
            "cannot recover %s from %s: %s".formatted(name(), path, e.getMessage()),
            e);
      }
      recover(loader);
    }
  }

  private StoreRecord storeRecord(State state, String why) {
    return seen.machine().nextRecord(store.orElseThrow(), state, why);
  }

  private Promise<Boolean> recordDamage() {
    Optional<String> known = store.flatMap(seen.machine()::faultOf).map(StoreRecord::why);
    return storeFault
        .filter(it -> it.state() == State.UNUSABLE && !known.equals(Optional.of(it.why())))
        .map(it -> StoreController.write(cluster, name(), it))
        .orElseGet(() -> Promise.of(false));
  }

  /**
   * Claims the next term, and returns whether it is won. The arbiter checks what the decision to
   * start has relied on.
   *
   * @param claimant the text of {@link #holder} with the replica's address
   */
  public Promise<Boolean> claimStart(String claimant) {
    Invariants.check(!(step instanceof Join), "a new backup claims no term: id=%s", id);
    Transition transition = Transition.RECOVER;
    Reliance reliance = Reliance.DESCRIPTION;
    if (step instanceof Start start) {
      transition = start.resumes() ? Transition.RESUME : Transition.BOOT;
      reliance = start.reliance();
    }
    context.decisions().check(transition, seen.machine(), holder(), reliance);
    Write claim = cluster.records().claim(seen.machine(), claimant, reliance);
    String memory = store.filter(it -> storeFault.isEmpty()).map(Copy::id).orElse("");
    // A fork that loses has been recorded by an earlier attempt.
    Promise<Boolean> forked = Promise.of(true);
    for (Fork fork : new Retention(seen.machine(), files.host()).forksOfStart()) {
      forked = forked.then(won -> cluster.write(cluster.records().fork(name(), fork)));
    }
    // The machine starts without a store that has failed, and no recovery may wait for that one.
    return forked
        .then(won ->
            storeFault
                .map(it -> StoreController.write(cluster, name(), it))
                .orElseGet(() -> Promise.of(true)))
        .then(recorded ->
            recorded
                ? Promise.repeat(() -> verdictOn(claim))
                : Promise.failed(
                    new IOException("the arbiter has not recorded that the store has failed")))
        .then(won -> won ? label.set(memory).map(done -> true) : Promise.of(false));
  }

  /**
   * Attempts a claim, and returns whether it has won. The result is empty while it may still win.
   */
  private Promise<Optional<Boolean>> verdictOn(Write claim) {
    return cluster
        .attempt(claim, Registry.TIMEOUT)
        .map(it -> it == Verdict.UNKNOWN ? Optional.empty() : Optional.of(it == Verdict.WON));
  }

  /** The replica answers questions and takes input. */
  public void onStarted(LocalReplica replica) {
    Invariants.check(controller == null, "a replica starts once: id=%s", id);
    controller =
        new ReplicaController(
            context, files, disposal, label, seen, holder(), replica, shuttingDown);
    controller.tick();
  }

  /** This host's supervisor has seen a change that the replica has to read. */
  public void onNews() {
    if (controller != null) {
      controller.onNews();
    }
  }

  /** The replica's state or term, or the stage of its store has changed, or its host shuts down. */
  public void onChange() {
    if (controller != null) {
      controller.onChange();
    }
  }

  // ---- ending ----------------------------------------------------------------------------------

  private Promise<Void> stopController() {
    return controller == null ? Promise.done() : controller.stop().then(done -> label.written());
  }

  /** The disk is closed by now, so it is durable. */
  private Promise<ReplicaEnd> finish(ReplicaEnd end) {
    if (controller.hasSaved()) {
      return (controller.savesInStore()
              ? Promise.done()
              : label
                  .set(id)
                  .then(done -> context.loop().run(() -> files.commitSave(blueprint, id))))
          .then(done -> {
            context.note("SAVED: %s continues on this host with its next start.", name());
            return claimLast(end, holder().saved(), LAST_CLAIM);
          })
          .map(verdict -> end.asPause());
    }
    if (end.status().state() == ReplicaState.POWERED_OFF
        && (copy.isEmpty() || controller.wasLive())) {
      return claimLast(end, new Holder.Off(copy.stream().toList()), Registry.TIMEOUT)
          .map(it -> end);
    }
    return Promise.of(controller.hasEndedReplica() ? end.asPause() : end);
  }

  private Promise<Verdict> claimLast(ReplicaEnd end, Holder next, Duration timeout) {
    MachineRecord last = seen.machine().claimed(end.status().term(), holder());
    return cluster.attempt(context.claim(Transition.END, last, next, Reliance.NOTHING), timeout);
  }

  private String name() {
    return seen.machine().name();
  }
}
