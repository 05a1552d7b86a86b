package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import vmft.channel.HostAndPort;
import vmft.control.ControlSocket.Request.Kind;
import vmft.host.decisions.Duty;
import vmft.host.decisions.Duty.Departure;
import vmft.host.decisions.Retention;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.BackupRecord;
import vmft.host.records.Blueprint;
import vmft.host.records.Copies;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Fleet;
import vmft.host.records.Holder;
import vmft.host.records.HostRecord;
import vmft.host.records.KnownCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.ProgressRecord;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Records.Write;
import vmft.log.Invariants;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;
import vmft.tas.TestAndSet.Verdict;

/**
 * The control loop of a running replica. It keeps the replica's records at the arbiter, and carries
 * out its {@link Duty}. Neither waits for the other, so a machine can be saved without a majority.
 */
final class ReplicaController {
  /** How long one request to the arbiter or to a replica may take. */
  static final Duration ANSWER = Duration.ofSeconds(5);

  /** As often as a live replica repeats its claim. */
  private static final Duration RENEWAL = Duration.ofSeconds(5);

  /** The supervisor says at once when there is news, so this is only a fallback. */
  private static final Duration READ = Duration.ofSeconds(15);

  /** A host that departs depends on what the others do. */
  private static final Duration DEPARTING_READ = Duration.ofSeconds(1);

  /** Files that go back by less than this are noticed only beside the other copy. */
  private static final Duration REPORT = Duration.ofMinutes(1);

  /** Between two turns while something is under way. */
  private static final Duration TICK = Duration.ofMillis(100);

  private static final Duration RETRY = Duration.ofSeconds(1);

  /** Each attempt pauses the guest. */
  private static final Duration SAVE_RETRY = Duration.ofSeconds(5);

  /**
   * Stands for the copy of a machine without one, whose saved memory an arbiter may forget, too.
   */
  static final String ONLY_MEMORY = "memory";

  private final Context context;
  private final EventLoop loop;
  private final ClusterClient cluster;
  private final MachineFiles files;
  private final Disposal disposal;
  private final VolumeLabel label;
  private final String name;
  private final Blueprint blueprint;
  private final Holder self;
  private final Optional<Copy> copy;
  private final LocalReplica replica;
  private final Optional<StoreController> store;
  private final BooleanSupplier shuttingDown;
  private final Notes notes;

  // At most one of each is under way.
  private Promise<Void> recording = Promise.done();
  private Promise<Void> acting = Promise.done();
  private Promise<Void> changingFiles = Promise.done();

  /** Pending while nothing is under way. */
  private Promise<Void> rest = Promise.done();

  private Fleet fleet;

  /** The last one with this replica's blueprint that the arbiter had. */
  private Description description;

  private boolean hasNews = true;
  private long readAt;
  private long renewedAt;
  private long copyRecordedIn;
  private long reportedIn;
  private long reportedAt;
  private boolean tidy;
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
      Context context,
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
    this.files = files;
    this.disposal = disposal;
    this.label = label;
    this.name = seen.machine().name();
    this.blueprint = seen.blueprint();
    this.self = self;
    this.copy = self.copies().stream().findFirst();
    this.replica = replica;
    this.store =
        Optional.of(new Copy(self.host(), self.store()))
            .filter(it -> blueprint.isDurable())
            .map(it -> new StoreController(context, files, label, seen, it, replica));
    this.shuttingDown = shuttingDown;
    this.notes = context.notes();
    this.fleet = seen.fleet();
    this.description = seen.description();
    this.readAt = loop.now();
    this.renewedAt = readAt - RENEWAL.toNanos();
    this.shuttingDownSince = readAt;
  }

  /** Takes one turn, and schedules the next one. */
  void tick() {
    if (stopped) {
      return;
    }
    ReplicaStatus status = replica.status();
    wasLive |= status.state().isLive();
    if (!recording.isPending()) {
      recording = keepRecords(status);
    }
    label.retry();
    store.ifPresent(StoreController::tick);
    if (!acting.isPending() && !endedReplica && !replica.isSaved()) {
      acting = carryOut(duty(status.state()));
    }
    if (isSettled(status)) {
      Duration used = status.state() == ReplicaState.BACKUP ? loop.since(renewedAt) : Duration.ZERO;
      rest = loop.delay(Collections.max(List.of(Duration.ZERO, RENEWAL.minus(used).minus(TICK))));
    }
    // A takeover that has ended the rest needs the processors first.
    rest.listen(over -> loop.after(TICK, this::tick), never -> {});
  }

  /** Whether only time or {@link #onChange} can bring new work. */
  private boolean isSettled(ReplicaStatus status) {
    return (status.state() == ReplicaState.PRIMARY || status.state() == ReplicaState.BACKUP)
        && reportedIn == status.term()
        && !hasNews
        && departure() == Departure.NONE
        && !recording.isPending()
        && !acting.isPending()
        && label.isWritten()
        && store.stream().allMatch(StoreController::isSettled);
  }

  void onChange() {
    rest.complete(null);
  }

  void onNews() {
    hasNews = true;
    onChange();
  }

  /** The replica has ended. Completes once this controller changes no file any more. */
  Promise<Void> stop() {
    stopped = true;
    store.ifPresent(StoreController::stop);
    return changingFiles.recover(failure -> Promise.done());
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

  // ---- records ---------------------------------------------------------------------------------

  private Promise<Void> keepRecords(ReplicaStatus status) {
    boolean follows = status.state() == ReplicaState.BACKUP;
    boolean couldTakeOver = follows && replica.hasCurrentDisk();
    boolean newCopy =
        copy.isPresent()
            && (couldTakeOver || status.state().isLive())
            && status.term() > copyRecordedIn;
    boolean renews = couldTakeOver && loop.since(renewedAt).compareTo(RENEWAL) >= 0;
    Duration period = departure() == Departure.NONE ? READ : DEPARTING_READ;
    // A new term may have been won at a new arbiter, which lacks the description.
    boolean reads =
        hasNews
            || (status.state().isLive() && status.term() > reportedIn)
            || loop.since(readAt).compareTo(period) >= 0;
    boolean reports =
        (couldTakeOver || status.state().isLive())
            && (status.term() > reportedIn || loop.since(reportedAt).compareTo(REPORT) >= 0);
    return when(newCopy, () -> changeFiles(() -> markCurrent(status.term())))
        .then(done -> when(renews, () -> recordBackup(status.term())))
        .then(done -> when(newCopy, () -> recordCopy(status.term())))
        .then(done -> when(reads, this::read))
        .then(done -> when(!tidy && (follows || status.state().isLive()), this::deleteOutdated))
        .then(done -> when(reports, () -> reportProgress(status.term())))
        .recover(
            failure -> {
              hasNews = true; // the replica itself warns of a missing majority
              return loop.delay(RETRY);
            });
  }

  private Promise<Void> when(boolean due, Supplier<Promise<Void>> step) {
    return due && !stopped ? step.get() : Promise.done();
  }

  private Promise<Void> changeFiles(EventLoop.Action change) {
    Invariants.check(!stopped, "an ended replica changes no files: id=%s", self.replica());
    changingFiles = loop.run(change);
    return changingFiles;
  }

  private void markCurrent(long term) throws IOException {
    replica.markDisk(term);
    files.markComplete(blueprint, copy.orElseThrow());
    try {
      if (files.recordedTerm(blueprint) == 0) {
        files.setRecordedTerm(blueprint, Retention.UNREPORTED);
      }
    } catch (IOException e) {
      // The machine runs on with a sick disk, and the first report tries again.
    }
  }

  /** Lets the arbiter tell later whether the files have gone back to an earlier state. */
  private Promise<Void> reportProgress(long term) {
    return cluster
        .read(name)
        .map(latest -> latest.machine(name))
        .then(
            machine -> {
              Copies copies = machine.copies();
              Optional<Copy> own =
                  copy.isEmpty() && store.isEmpty()
                      ? Optional.of(new Copy(files.host(), ONLY_MEMORY))
                      : copies.on(files.host());
              boolean counts =
                  own.isPresent()
                      && machine.term() == term
                      && machine
                          .described()
                          .filter(it -> it.blueprint().life().equals(blueprint.life()))
                          .isPresent();
              reportedAt = loop.now();
              if (!counts) {
                reportedIn = term;
                return Promise.done();
              }
              Item item = copies.areStores() ? Item.STORE : Item.COPY;
              return loop.call(() -> files.progress(blueprint, item, own.get().id()))
                  .then(
                      has ->
                          when(
                              true, () -> report(machine.nextReport(own.get(), has, false), term)));
            });
  }

  private Promise<Void> report(Optional<ProgressRecord> news, long term) {
    return news.map(it -> cluster.write(cluster.records().progress(name, it)))
        .orElseGet(() -> Promise.of(true))
        .then(
            won ->
                when(
                    won && term > reportedIn,
                    () -> {
                      reportedIn = term;
                      return changeFiles(() -> files.setRecordedTerm(blueprint, term));
                    }));
  }

  private Promise<Void> recordBackup(long term) {
    long began = loop.now();
    BackupRecord backup =
        new BackupRecord(files.host(), Optional.of(replica.address()), copy, self.store());
    return write(cluster.records().backup(name, term, backup), () -> renewedAt = began);
  }

  private Promise<Void> recordCopy(long term) {
    KnownCopy known = new KnownCopy(copy.orElseThrow(), blueprint.life(), term);
    return write(cluster.records().copy(name, known), () -> copyRecordedIn = term);
  }

  private Promise<Void> write(Write record, Runnable onVerdict) {
    return cluster
        .attempt(record, ANSWER)
        .map(
            verdict -> {
              if (verdict != Verdict.UNKNOWN) {
                onVerdict.run();
              }
              return null;
            });
  }

  private Promise<Void> read() {
    hasNews = false;
    readAt = loop.now();
    return cluster
        .read(name)
        .then(
            latest -> {
              fleet = latest;
              return loop.run(() -> replica.useGateways(latest));
            })
        // No host recovers a machine without a description, so the lapse comes first.
        .then(done -> when(store.isPresent(), () -> store.get().remind(fleet.machine(name))))
        .then(done -> when(true, this::keepDescription));
  }

  private Promise<Void> keepDescription() {
    MachineRecord machine = fleet.machine(name);
    description =
        machine.description().filter(it -> it.blueprint().equals(blueprint)).orElse(description);
    Optional<Description> next =
        Duty.descriptionToRestore(machine, description, self.replica())
            .filter(it -> replica.status().state().isLive());
    if (next.isEmpty()) {
      return Promise.done();
    }
    Reliance reliance = machine.description().isEmpty() ? Reliance.NOTHING : Reliance.DESCRIPTION;
    return cluster
        .store(description.blueprint())
        .then(done -> cluster.write(cluster.records().describe(machine, next.get(), reliance)))
        .map(won -> null);
  }

  /** A replica runs here, so saved memory and other stores, copies and guests are out of date. */
  private Promise<Void> deleteOutdated() {
    tidy = true;
    return changeFiles(
        () -> {
          disposal.onReplicaRuns();
          replica.pruneGuests();
        });
  }

  // ---- duties ----------------------------------------------------------------------------------

  private Departure departure() {
    if (shuttingDown.getAsBoolean()) {
      return Departure.SHUTTING_DOWN;
    }
    Optional<HostRecord> host = fleet.host(files.host());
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
    return context.decisions().duty(fleet, fleet.machine(name), own);
  }

  private Promise<Void> carryOut(Duty duty) {
    if (duty == Duty.CONTINUE) {
      notes.clear();
      return Promise.done();
    }
    Promise<Void> action =
        switch (duty) {
          case HAND_OVER -> change(Kind.FAILOVER);
          case DROP_BACKUP -> change(Kind.DROP_BACKUP);
          case ASK_TO_BE_DROPPED -> askToBeDropped();
          case SAVE -> save();
          case END, CONTINUE -> end();
        };
    return action.then(done -> loop.delay(TICK));
  }

  /** A claim may never be answered. The next duty then follows from the replica's state. */
  private Promise<Void> change(Kind kind) {
    Promise<Void> over = loop.delay(ANSWER);
    replica
        .change(kind)
        .listen(
            obstacle -> {
              obstacle.ifPresent(
                  it ->
                      notes.onceItLasts(
                          "WAITING: %s cannot leave this host yet: %s".formatted(name, it)));
              over.complete(null);
            },
            over::fail);
    return over;
  }

  /** A backup whose disk hangs may not know that it has a successor, which must stay. */
  private Promise<Void> askToBeDropped() {
    Optional<HostAndPort> live = fleet.machine(name).holder().address();
    if (live.isEmpty()) {
      return Promise.done();
    }
    return cluster
        .status(live.get(), ANSWER)
        .then(
            report ->
                report.status().term() > replica.status().term() || stopped
                    ? Promise.of(report)
                    : cluster.order(live.get(), name, Kind.DROP_BACKUP, ANSWER))
        .handle(
            report -> Promise.done(),
            e -> {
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
