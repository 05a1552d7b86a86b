package vmft.host.loops;

import java.io.IOException;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import vmft.core.Program;
import vmft.host.decisions.NextStep;
import vmft.host.decisions.Retention;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.CopyReports;
import vmft.host.records.Description;
import vmft.host.records.Fork;
import vmft.host.records.KeptCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.Progress;
import vmft.log.Invariants;
import vmft.run.Clearance;

/**
 * The only class that deletes or overwrites a host's volumes, stores and saved memories. A copy may
 * go for three reasons:
 *
 * <ol>
 *   <li>The machine has a newer copy; {@link Retention} decides that.
 *   <li>An operator has removed the machine, or has named the copy.
 *   <li>No guest has written to the copy.
 * </ol>
 *
 * <p>Only the hosts of a {@link vmft.local.LocalMachine} go as a whole, with their folders, when
 * that machine is temporary or removed.
 *
 * <p>An instance knows which files are older than the machine's; {@link #setAsideUnlessOlder} has
 * moved all others out of reach. Every method blocks.
 */
public final class Disposal {
  private static final Progress UNKNOWN = new Progress(Long.MAX_VALUE, 0);

  private final MachineFiles files;
  private final Blueprint blueprint;

  /** The files that have nothing that the current copies lack. */
  private final Map<Item, List<String>> older;

  /** The ids of the files that a replica starts from. */
  private final Set<String> used;

  private Clearance pending = Clearance.NONE;

  private Disposal(
      MachineFiles files, Blueprint blueprint, Map<Item, List<String>> older, Set<String> used) {
    this.files = files;
    this.blueprint = blueprint;
    this.older = older;
    this.used = used;
  }

  // ---- the proof is a newer copy ---------------------------------------------------------------

  /**
   * Precedes every replica. The caller holds the lock of the folder.
   *
   * @param used ids of the files that the replica starts from
   */
  static Disposal setAsideUnlessOlder(
      LoopContext context, MachineFiles files, Observation seen, Set<String> used)
      throws IOException {
    return setAsideUnlessOlder(context, files, seen, used, Optional.empty());
  }

  /**
   * Sets copies aside before this host fetches one, unless they are older. No guest changes the
   * volumes meanwhile, so their progress can be compared.
   *
   * @param original the progress of the volume that it fetches
   */
  static Disposal setAsideUnlessOlder(
      LoopContext context, MachineFiles files, Observation seen, Progress original)
      throws IOException {
    Optional<String> reason = Optional.empty();
    // An up takes no lock, and may just have created the first copy of a boot.
    Set<String> seeds = new HashSet<>();
    for (String id : files.list(seen.blueprint(), Item.COPY)) {
      Progress has = files.progress(seen.blueprint(), Item.COPY, id);
      if (seen.blueprint().volume().isPresent() && original.isBehind(has)) {
        reason = Optional.of("it is newer than the copy of the stopped machine");
      } else if (has.equals(Progress.NONE)
          && !files.isIncomplete(seen.blueprint(), new Copy(files.host(), id))) {
        seeds.add(id);
      }
    }
    return setAsideUnlessOlder(context, files, seen, seeds, reason);
  }

  private static Disposal setAsideUnlessOlder(
      LoopContext context,
      MachineFiles files,
      Observation seen,
      Set<String> used,
      Optional<String> doubt)
      throws IOException {
    Blueprint blueprint = seen.blueprint();
    Retention retention = new Retention(seen.machine(), files.host());
    CopyReports reports = seen.machine().reports();
    Optional<Copy> forked = retention.fork().map(Fork::left);
    Progress left = Progress.NONE;
    Map<Item, List<String>> older = new EnumMap<>(Item.class);
    Map<Item, List<String>> doubtful = new EnumMap<>(Item.class);
    for (Item item : Item.values()) {
      older.put(
          item, files.list(blueprint, item).stream().filter(id -> !used.contains(id)).toList());
      // A store that has lapsed no longer fits its volume, so nothing could start from it.
      List<String> ids =
          older.get(item).stream()
              .filter(id -> item != Item.STORE || !reports.hasLapsed(new Copy(files.host(), id)))
              .toList();
      doubtful.put(item, ids);
      if (item != Item.SAVED && forked.filter(it -> ids.contains(it.id())).isPresent()) {
        left = files.progress(blueprint, item, forked.get().id());
        // A store that cannot be read proves nothing about the volume beside it.
        left = item == Item.STORE && left.equals(Progress.NONE) ? UNKNOWN : left;
      }
    }
    Optional<String> reason =
        context
            .decisions()
            .reasonToKeep(retention, files.recordedTerm(blueprint), left)
            .or(() -> doubt);
    if (reason.isPresent()) {
      setAside(context, files, seen, doubtful, reason.get());
      older.replaceAll(
          (item, ids) -> ids.stream().filter(id -> !doubtful.get(item).contains(id)).toList());
    }
    return new Disposal(files, blueprint, older, used);
  }

  private static void setAside(
      LoopContext context,
      MachineFiles files,
      Observation seen,
      Map<Item, List<String>> moved,
      String reason)
      throws IOException {
    Blueprint blueprint = seen.blueprint();
    if (moved.values().stream().anyMatch(it -> !it.isEmpty())) {
      Blueprint own =
          files.lives().stream()
              .filter(it -> it.life().equals(blueprint.life()))
              .findFirst()
              .orElse(blueprint);
      Blueprint aside = own.withLife(context.cluster().newId());
      files.move(own, aside, moved);
      context.note(
          Program.named(
              "WARNING: this host's copy of %s is set aside as %s, because %s. See ./vmft copies"),
          seen.machine().name(),
          aside.life(),
          reason);
    }
    files.setRecordedTerm(blueprint, 0);
  }

  /**
   * Deletes the older files of one kind.
   *
   * @param kept empty to delete all
   */
  void deleteOlder(Item item, String kept) throws IOException {
    for (String id : older.get(item)) {
      if (!id.equals(kept)) {
        files.delete(blueprint, item, id);
      }
    }
  }

  /**
   * Prepares to give up the older stores and saved memories, and to recycle the newest of the older
   * volumes, so that only the blocks that differ are copied.
   *
   * @param next what that volume becomes; empty if the machine has none
   */
  synchronized Clearance makeWayFor(Optional<Copy> next) {
    pending =
        () -> {
          if (next.isPresent()) {
            files.recycleCopy(blueprint, recycled(), next.get().id());
          }
          deleteOlder(Item.STORE, "");
          deleteOlder(Item.SAVED, "");
        };
    return this::makeWay;
  }

  /** The id of the volume that {@link #makeWayFor} recycles. */
  Optional<String> recycled() {
    return older.get(Item.COPY).stream().findFirst();
  }

  private synchronized void makeWay() throws IOException {
    pending.beforeWrite();
    pending = Clearance.NONE;
  }

  /** A replica has won its term or follows the winner, so the memory that it has resumed is old. */
  void onReplicaRuns() throws IOException {
    makeWay();
    for (Item item : Item.values()) {
      deleteOlder(item, "");
    }
    for (String id : files.list(blueprint, Item.SAVED)) {
      if (used.contains(id)) {
        files.delete(blueprint, Item.SAVED, id);
      }
    }
  }

  /** Gives back the room that a failed join or fetch has taken, once {@link Retention} agrees. */
  static void deleteHalfCopy(
      LoopContext context, MachineFiles files, Observation seen, NextStep step) throws IOException {
    Blueprint blueprint = seen.blueprint();
    Retention retention = new Retention(seen.machine(), files.host());
    if (!context.decisions().givesUpHalfCopy(retention, seen, step)) {
      return;
    }
    List<String> volumes = files.halfCopies(blueprint);
    if (volumes.isEmpty()
        || context
            .decisions()
            .reasonToKeep(retention, files.recordedTerm(blueprint), Progress.NONE)
            .isPresent()) {
      return;
    }
    for (String id : volumes) {
      files.delete(blueprint, Item.COPY, id);
    }
    context.note("This host has deleted its unfinished copy of %s.", seen.machine().name());
  }

  // ---- the proof is an operator's command ------------------------------------------------------

  /** Deletes the files of machines that an operator has removed, and of no other. */
  static void deleteRemoved(MachineFiles files, Description description) throws IOException {
    for (String life : description.blueprint().formerLives()) {
      files.deleteLife(life);
    }
    if (description.wanted() == Description.Wanted.REMOVED) {
      files.deleteLife(description.blueprint().life());
    }
  }

  /** Deletes a copy that is set aside, and that an operator has named. */
  public static void deleteNamed(MachineFiles files, KeptCopy copy, MachineRecord machine)
      throws IOException {
    Invariants.check(copy.isSetAside(machine), "the machine uses this copy: id=%s", copy.id());
    files.deleteLife(copy.id());
  }

  // ---- the proof is that no guest has written there --------------------------------------------

  /**
   * Deletes the first copy of a boot that has not come about.
   *
   * @param current the copies that the arbiter names after the boot's claim; none before it
   */
  public static void deleteSeed(
      MachineFiles files, Blueprint blueprint, Copy seed, List<Copy> current) throws IOException {
    if (!current.contains(seed)
        && files.progress(blueprint, Item.COPY, seed.id()).equals(Progress.NONE)) {
      files.delete(blueprint, Item.COPY, seed.id());
    }
  }

  /** Deletes the folder of a life if only the guest is left in it. */
  static void deleteIfEmpty(MachineFiles files, Blueprint life) throws IOException {
    for (Item item : Item.values()) {
      if (!files.list(life, item).isEmpty()) {
        return;
      }
    }
    files.deleteLife(life.life());
  }
}
