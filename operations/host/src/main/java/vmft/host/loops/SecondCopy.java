package vmft.host.loops;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import vmft.host.decisions.NextStep.Fetch;
import vmft.host.decisions.Transition;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.BackupRecord;
import vmft.host.records.Copies;
import vmft.host.records.Copy;
import vmft.host.records.Holder;
import vmft.host.records.KeptCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.Progress;
import vmft.host.records.Records.Reliance;
import vmft.run.Clearance;

/**
 * Takes the step {@link Fetch}. The copy counts once it is recorded as the backup of a term, which
 * the arbiter refuses if the machine has been started or changed meanwhile.
 */
record SecondCopy(LoopContext context, MachineFiles files, Observation seen, Fetch step) {

  /** The caller holds the lock of the folder. */
  Promise<Void> fetch() {
    // Before the lock was taken, an operator may have made this host's older copy the current one,
    // or another process of this host may have fetched the copy.
    return context
        .cluster()
        .readAgain(seen.machine().name())
        .then(now ->
            now.term() == seen.machine().term() && now.backup().equals(seen.machine().backup())
                ? fetchOriginal()
                : Promise.done());
  }

  private Promise<Void> fetchOriginal() {
    MachineRecord machine = seen.machine();
    return context
        .cluster()
        .original(step.at(), machine.name(), step.files())
        .then(original -> {
          if (!isAsReported(original)) {
            return Promise.failed(
                new IOException(
                    "the files of %s on %s are not those that it has reported"
                        .formatted(machine.name(), step.host())));
          }
          // A keeper that has lost files first stops counting, and then is a candidate.
          return machine.keepers().contains(files.host())
              ? keepOnlySource().map(next -> null)
              : context
                  .loop()
                  .<BackupRecord>call(() -> copy(original))
                  .then(own -> record(own, original));
        });
  }

  private boolean isAsReported(Original original) {
    Copies copies = seen.machine().copies();
    Item item = copies.areStores() ? Item.STORE : Item.COPY;
    return copies.reportedBy(step.host()).stream().allMatch(original.progress(item)::equals);
  }

  private BackupRecord copy(Original original) throws IOException {
    ClusterClient cluster = context.cluster();
    Disposal disposal =
        Disposal.setAsideUnlessOlder(context, files, seen, original.progress(Item.COPY));
    files.remember(seen.blueprint());
    Optional<String> equal = equalVolume(original);
    KeptCopy own =
        new KeptCopy(
            seen.blueprint(),
            step.files().disk().map(it -> equal.orElse(cluster.newId())),
            step.files()
                .store()
                .filter(it -> !original.hasSavedMemory())
                .map(it -> cluster.newId()),
            step.files().savedBy().filter(it -> original.hasSavedMemory()));
    Optional<Copy> volume = own.disk().map(it -> new Copy(files.host(), it));
    Clearance way = disposal.makeWayFor(volume.filter(_ -> equal.isEmpty()));
    original.copyTo(
        own,
        disposal.recycled().filter(_ -> equal.isEmpty()),
        () -> {
          way.beforeWrite();
          disposal.deleteOlder(Item.COPY, equal.orElse(""));
        });
    if (volume.isPresent()) {
      files.setMemoryOf(
          seen.blueprint(), volume.get().id(), own.store().or(own::savedBy).orElse(""));
      files.markComplete(seen.blueprint(), volume.get());
    }
    return new BackupRecord(files.host(), Optional.empty(), volume, own.store().orElse(""));
  }

  /**
   * The volume of a backup that has followed its guest to the power-off. It differs from the
   * original at most in writes that were never flushed, so it stays usable while it is compared.
   */
  private Optional<String> equalVolume(Original original) throws IOException {
    Progress wanted = original.progress(Item.COPY);
    if (step.files().hasMemory() || wanted.equals(Progress.NONE)) {
      return Optional.empty();
    }
    for (String id : files.list(seen.blueprint(), Item.COPY)) {
      if (files.progress(seen.blueprint(), Item.COPY, id).equals(wanted)
          && !files.isIncomplete(seen.blueprint(), new Copy(files.host(), id))) {
        return Optional.of(id);
      }
    }
    return Optional.empty();
  }

  /** A term has one backup, so replacing a keeper takes a new term. */
  private Promise<Void> record(BackupRecord own, Original original) {
    ClusterClient cluster = context.cluster();
    String name = seen.machine().name();
    Promise<Optional<MachineRecord>> vacant =
        seen.machine().backup().isEmpty()
            ? Promise.of(Optional.of(seen.machine()))
            : keepOnlySource();
    return vacant
        .then(it ->
            it.isEmpty()
                ? Promise.of(false)
                : cluster.write(cluster.records().keeper(it.get(), own)))
        .then(won ->
            won
                ? cluster.read(name).then(it -> report(it.machine(name), original))
                : Promise.done());
  }

  /**
   * Reports the new copy to the arbiter. From then on, its files are set aside if an arbiter
   * forgets them.
   */
  private Promise<Void> report(MachineRecord machine, Original original) {
    if (machine.version() != seen.machine().version()
        || !machine.keepers().contains(files.host())) {
      return Promise.done();
    }
    context.note("This host keeps a copy of %s.", machine.name());
    Copies copies = machine.copies();
    Copy own = copies.on(files.host()).orElse(new Copy(files.host(), ReplicaRecords.ONLY_MEMORY));
    ClusterClient cluster = context.cluster();
    return machine
        .nextReport(own, original.progress(copies.areStores() ? Item.STORE : Item.COPY), true)
        .map(it -> cluster.write(cluster.records().progress(machine.name(), it)))
        .orElseGet(() -> Promise.of(true))
        .then(won ->
            won
                ? context.loop().run(() -> files.setRecordedTerm(seen.blueprint(), machine.term()))
                : Promise.done());
  }

  /** Returns the machine in the next term; empty if that claim has lost. */
  private Promise<Optional<MachineRecord>> keepOnlySource() {
    MachineRecord machine = seen.machine();
    KeptCopy kept = step.files();
    List<Copy> volume = kept.disk().map(it -> new Copy(step.host(), it)).stream().toList();
    Holder next =
        kept.savedBy().isEmpty()
            ? new Holder.Off(List.of(volume.get(0)))
            : new Holder.Saved(kept.savedBy().get(), step.host(), volume, kept.store().orElse(""));
    return context
        .cluster()
        .write(context.claim(Transition.DROP_KEEPER, machine, next, Reliance.DESCRIPTION))
        .map(won -> Optional.of(machine.claimed(machine.term() + 1, next)).filter(it -> won));
  }
}
