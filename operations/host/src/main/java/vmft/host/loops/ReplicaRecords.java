package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import vmft.host.decisions.Change;
import vmft.host.decisions.Duty;
import vmft.host.decisions.Retention;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.BackupRecord;
import vmft.host.records.Blueprint;
import vmft.host.records.Copies;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Fleet;
import vmft.host.records.Holder;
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
 * Keeps the records of a running replica at the arbiter, and reads what the others have written.
 */
final class ReplicaRecords {
  /**
   * Stands for the copy of a machine without one, whose saved memory an arbiter may forget, too.
   */
  static final String ONLY_MEMORY = "memory";

  /** The interval at which the records are renewed. A live replica repeats its claim as often. */
  private static final Duration RENEWAL = Duration.ofSeconds(5);

  /** The supervisor says at once when there is news, so this is only a fallback. */
  private static final Duration READ = Duration.ofSeconds(15);

  /** A host that departs depends on what the others do. */
  private static final Duration DEPARTING_READ = Duration.ofSeconds(1);

  /** Files that go back by less than this are noticed only beside the other copy. */
  private static final Duration REPORT = Duration.ofMinutes(1);

  private static final Duration RETRY = Duration.ofSeconds(1);

  private final EventLoop loop;
  private final ClusterClient cluster;
  private final MachineFiles files;
  private final Disposal disposal;
  private final String name;
  private final Blueprint blueprint;
  private final Holder self;
  private final Optional<Copy> copy;
  private final LocalReplica replica;
  private final Optional<StoreController> store;

  private Promise<Void> recording = Promise.done();
  private Promise<Void> changingFiles = Promise.done();
  private Fleet fleet;

  /** The last description with this replica's blueprint that the arbiter had. */
  private Description description;

  private boolean hasNews = true;
  private long readAt;
  private long renewedAt;
  private long reportedAt;
  private long copyRecordedTerm;
  private long reportedTerm;

  /**
   * The last term in which this backup has recorded itself, and that in which it was the second.
   */
  private long backupTerm;

  private long secondInTerm;
  private boolean deletedOutdated;
  private boolean stopped;

  /**
   * @param self what the replica says in its claims
   */
  ReplicaRecords(
      LoopContext context,
      MachineFiles files,
      Disposal disposal,
      Observation seen,
      Holder self,
      LocalReplica replica,
      Optional<StoreController> store) {
    this.loop = context.loop();
    this.cluster = context.cluster();
    this.files = files;
    this.disposal = disposal;
    this.name = seen.machine().name();
    this.blueprint = seen.blueprint();
    this.self = self;
    this.copy = self.copies().stream().findFirst();
    this.replica = replica;
    this.store = store;
    this.fleet = seen.fleet();
    this.description = seen.description();
    this.readAt = loop.now();
    this.renewedAt = readAt - RENEWAL.toNanos();
  }

  /** Returns the last read of the arbiter, which may be long ago. */
  Fleet fleet() {
    return fleet;
  }

  void tick(ReplicaStatus status, boolean departs) {
    if (!recording.isPending()) {
      recording = keepRecords(status, departs ? DEPARTING_READ : READ);
    }
  }

  boolean areSettledIn(long term) {
    return reportedTerm == term && !hasNews && !recording.isPending();
  }

  /** How long settled records need no attention. */
  Duration idleTime(ReplicaState state) {
    boolean updates = fleet.machine(name).described().flatMap(Description::update).isPresent();
    return state == ReplicaState.BACKUP
        ? RENEWAL.minus(loop.since(renewedAt))
        : updates ? RETRY : RENEWAL;
  }

  void onNews() {
    hasNews = true;
  }

  /** Completes once no file changes any more. */
  Promise<Void> stop() {
    stopped = true;
    return changingFiles.recover(failure -> Promise.done());
  }

  private Promise<Void> keepRecords(ReplicaStatus status, Duration period) {
    boolean follows = status.state() == ReplicaState.BACKUP;
    boolean couldTakeOver = follows && replica.hasCurrentDisk();
    boolean newCopy =
        copy.isPresent()
            && (couldTakeOver || status.state().isLive())
            && status.term() > copyRecordedTerm;
    boolean renews =
        couldTakeOver
            && (status.term() > backupTerm || loop.since(renewedAt).compareTo(RENEWAL) >= 0);

    // A new term may have been won at a new arbiter, which lacks the description.
    boolean reads =
        hasNews
            || (status.state().isLive() && status.term() > reportedTerm)
            || loop.since(readAt).compareTo(period) >= 0;
    boolean reports =
        (couldTakeOver || status.state().isLive())
            && (status.term() > reportedTerm || loop.since(reportedAt).compareTo(REPORT) >= 0);
    return when(newCopy, () -> changeFiles(() -> markCurrent(status.term())))
        .then(done -> when(renews, () -> recordBackup(status)))
        .then(done -> when(newCopy, () -> recordCopy(status.term())))
        .then(done -> when(reads, this::read))
        .then(_ -> when(status.state().isLive(), this::followUpdate))
        .then(done ->
            when(!deletedOutdated && (follows || status.state().isLive()), this::deleteOutdated))
        .then(done -> when(reports, () -> reportProgress(status.term())))
        .recover(failure -> {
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
        .then(machine -> {
          Copies copies = machine.copies();
          Optional<Copy> own =
              copy.isEmpty() && store.isEmpty()
                  ? Optional.of(new Copy(files.host(), ONLY_MEMORY))
                  : copies.on(files.host());
          boolean counts =
              own.isPresent()
                  && machine.term() == term
                  && machine.has(it -> it.life().equals(blueprint.life()));
          reportedAt = loop.now();
          if (!counts) {
            reportedTerm = term;
            return Promise.done();
          }
          Item item = copies.areStores() ? Item.STORE : Item.COPY;
          return loop.call(() -> files.progress(blueprint, item, own.get().id()))
              .then(
                  has -> when(true, () -> report(machine.nextReport(own.get(), has, false), term)));
        });
  }

  private Promise<Void> report(Optional<ProgressRecord> news, long term) {
    return news.map(it -> cluster.write(cluster.records().progress(name, it)))
        .orElseGet(() -> Promise.of(true))
        .then(won ->
            when(
                won && term > reportedTerm,
                () -> {
                  reportedTerm = term;
                  return changeFiles(() -> files.setRecordedTerm(blueprint, term));
                }));
  }

  /** The first record of a term is the one that older releases read, so each backup tries that. */
  private Promise<Void> recordBackup(ReplicaStatus status) {
    long began = loop.now();
    long term = status.term();
    BackupRecord backup =
        new BackupRecord(
            files.host(),
            Optional.of(replica.address()),
            copy,
            self.store(),
            status.roster().replica());
    boolean second = secondInTerm == term;
    Write record =
        second
            ? cluster.records().secondBackup(name, term, backup)
            : cluster.records().backup(name, term, backup);
    return cluster
        .attempt(record, ReplicaController.ANSWER)
        .then(verdict -> {
          if (verdict == Verdict.LOST && !second && !status.roster().heir().isEmpty()) {
            secondInTerm = term;
            return recordBackup(status);
          }
          if (verdict != Verdict.UNKNOWN) {
            renewedAt = began;
            backupTerm = term;
          }
          return Promise.done();
        });
  }

  private Promise<Void> recordCopy(long term) {
    KnownCopy known = new KnownCopy(copy.orElseThrow(), blueprint.life(), term);
    return cluster
        .attempt(cluster.records().copy(name, known), ReplicaController.ANSWER)
        .map(verdict -> {
          if (verdict != Verdict.UNKNOWN) {
            copyRecordedTerm = term;
          }
          return null;
        });
  }

  private Promise<Void> read() {
    hasNews = false;
    readAt = loop.now();
    return cluster
        .read(name)
        .then(latest -> {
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
        machine.description().filter(it -> it.blueprint().runsLike(blueprint)).orElse(description);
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

  /** Finishes an update whose command has died. */
  private Promise<Void> followUpdate() {
    MachineRecord machine = fleet.machine(name);
    if (!(replica.release().map(it -> Change.follow(machine, it)).orElse(null)
        instanceof Change.Describe(Description next, Reliance reliance))) {
      return Promise.done();
    }
    hasNews = true;
    return cluster
        .store(next.blueprint())
        .then(_ -> cluster.write(cluster.records().describe(machine, next, reliance)))
        .map(_ -> null);
  }

  /** A replica runs here, so saved memory and other stores, copies and guests are out of date. */
  private Promise<Void> deleteOutdated() {
    deletedOutdated = true;
    return changeFiles(() -> {
      disposal.onReplicaRuns();
      replica.pruneGuests();
    });
  }
}
