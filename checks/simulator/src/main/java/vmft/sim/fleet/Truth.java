package vmft.sim.fleet;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.host.records.Blueprint;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Holder;
import vmft.mail.ServicesReport;
import vmft.protocol.ReplicaState;
import vmft.sim.Report.Figure;
import vmft.sim.Violation;
import vmft.sim.Waiver;
import vmft.sim.fleet.Folder.Disk;
import vmft.sim.fleet.Folder.Ledger;

/**
 * What has really happened to one machine, and the checks of its data. It watches processes and
 * files, and sees each claim at the moment when it wins. It calls no decision of vmft.
 */
@SuppressWarnings("ReferenceEquality") // identity is meant
final class Truth {
  static final String OLD_COPY = "no start from an old copy";
  static final String OVERWRITTEN = "no data is given up unless the operator names it";
  static final String LAST_COPY =
      "the last copy of confirmed data is destroyed only by a command that names it";
  static final String FURTHER = "no start from an older copy while a further one answers";
  static final String RESTART = "no restart while a replica could continue";
  static final String REMOVED = "a machine that is removed confirms no write";
  static final String ORDERLY = "an orderly stop loses no memory";

  /** A host that has been well for this long has had time to speak up: two renewals. */
  private static final long TIME_TO_SPEAK = 2 * ModelReplica.RENEWAL.toNanos();

  final String name;

  /** The last one that has won; null before the first. */
  Description description;

  final ConfirmedData data;

  /** All replicas of the machine by their id, including those that have ended. */
  final Map<String, SimReplica> replicas = new HashMap<>();

  private final World world;
  private final Map<String, Disk> sharedDisks = new HashMap<>();

  /** Whether the arbiter has lost its data, and no replica or boot has won a term since. */
  private boolean forgotten;

  /** The winner of the newest term; null if that is no replica. */
  SimReplica holder;

  /** The last holder that was shut down before it had heard that it had taken over. */
  private SimReplica endedWithoutVerdict;

  /** The backup that its claim has named; null for none. */
  private SimReplica heir;

  /** How often a replica has begun from files, rather than from the memory of another one. */
  int starts;

  /** The last write that a client was told of in this run of the guest. */
  private long memory;

  private boolean saveRecorded;

  /** The last event that may have taken files since the machine was protected; null for none. */
  private Waiver setback;

  /** What the guest reports of its last update. */
  Optional<ServicesReport.Version> release = Optional.empty();

  /** Whether an operator has chosen the files that start next. */
  boolean chosen;

  /** Whether an operator has ever chosen files; they may include a store that is not complete. */
  boolean wasChosen;

  Truth(World world, String name) {
    this.world = world;
    this.name = name;
    this.data = new ConfirmedData(world, this);
  }

  Disk sharedDisk(String address) {
    return sharedDisks.computeIfAbsent(address, it -> new Disk());
  }

  boolean exists() {
    return description != null && description.wanted() != Description.Wanted.REMOVED;
  }

  void require(boolean holds, String invariant, Object... found) {
    if (!holds) {
      throw new Violation(
          invariant,
          name + ": " + Stream.of(found).map(String::valueOf).collect(Collectors.joining(" ")));
    }
  }

  /** A claim has won the next term. */
  void onTerm(Task writer, Holder claim) {
    switch (claim) {
      case Holder.Boot _ -> {
        if (writer instanceof CommandProcess command) {
          onBootAsked(command, !claim.copies().isEmpty());
        } else {
          checkEndOfRun(writer.node, false);
          hold(null);
        }
      }
      case Holder.Saved _ -> saveRecorded = true;
      case Holder.Running running -> {
        SimReplica replica = replicas.get(claim.replica());
        if (replica.term == 0) {
          starts++;
          onStart(replica, running.booted());
        } else {
          onTakeover(replica);
          // At a new arbiter, a replaced primary may name a backup that has gone on without it.
          heir =
              Optional.ofNullable(replicas.get(running.heir()))
                  .filter(it -> it.term <= replica.term)
                  .orElse(null);
        }
      }
      case Holder.Off _ -> hold(null);
    }
  }

  /** Whether a replica has won the newest term at the present arbiter. */
  boolean holdsTerm(SimReplica replica) {
    return replica == holder && !forgotten && !saveRecorded;
  }

  /** Why the hosts may lack files through no fault of vmft. */
  Optional<Waiver> setback() {
    return Optional.ofNullable(setback);
  }

  boolean isHeldBy(SimReplica replica) {
    return replica == holder;
  }

  // ---- replicas --------------------------------------------------------------------------------

  void onAcknowledged(SimReplica live, long write) {
    memory = live == holder ? write : memory;
    boolean removed = !exists() || !live.blueprint.life().equals(life());
    if (removed && data.ledger != null && live.ledger == data.ledger && description != null) {
      require(
          world.waives(Waiver.CHOSEN_COPY, exists() && chosen)
              || world.waives(Waiver.NEW_ARBITER, live.decidedAt < world.foundedAt),
          REMOVED,
          live.node,
          "confirms a write");
      data.ledger = null;
    }
    if (live.ledger != null) {
      live.ledger.acknowledged = write;
      live.ledger.hosts.clear();
      live.withBackups().forEach(it -> live.ledger.hosts.add(it.node.name));
    }
  }

  void onProtected(SimReplica backup) {
    if (backup.ledger != null) {
      backup.ledger.hosts.add(backup.node.name);
    }
    setback = backup.primary == holder ? null : setback;
  }

  private void onStart(SimReplica replica, boolean boots) {
    if (world.waives(Waiver.NEW_ARBITER, replica.decidedAt < world.foundedAt)) {
      continueOtherHistory(replica);
    } else if (chosen && replica.blueprint.life().equals(life())) {
      world.log.count(Waiver.CHOSEN_COPY);
      chosen = false;
      continueOtherHistory(replica);
    } else if (boots) {
      checkEndOfRun(replica.node, false);
    } else if (replica instanceof DurableReplica durable) {
      boolean sameRun = !(holder instanceof DurableReplica last) || last.run == durable.run;
      require(holder != null && sameRun, OLD_COPY, replica.node, "continues an earlier run");
      world.log.count(Figure.RECOVERIES);
      if (!durable.run.isCompleteIn(durable.machine)) {
        require(
            world.waives(Waiver.RESTORED_COPY, replica.node.wasRestored),
            OLD_COPY,
            replica.node,
            "lacks outputs that have left");
        checkNoFurtherCopyAnswers(replica, it -> true);
        durable.run.rewind();
      } else if (replica.node.wasRestored && !durable.run.isRewound()) {
        data.onWritesReplayed(replica.disk);
      }
    } else {
      require(replica.memory == memory, OLD_COPY, replica.node, "resumes old memory");
      String resumed = replica.claimsAtStart().holder().replica();
      data.abandonedMemories.removeIf(it -> it.contains(resumed));
    }
    if (exists() && replica.blueprint.life().equals(life())) {
      checkDisk(replica);
    }
    hold(replica);
  }

  /** An operator has chosen the replica's files, or a new arbiter cannot know of newer ones. */
  private void continueOtherHistory(SimReplica replica) {
    data.abandonMemory();
    Set<String> sources = replica.memoryIds();
    sources.add(replica.claimsAtStart().holder().replica());
    replica.lifecycle.store().ifPresent(it -> sources.add(it.id()));
    data.abandonedMemories.removeIf(it -> !Collections.disjoint(it, sources));
    data.startLedger(replica);
    if (replica instanceof DurableReplica durable) {
      durable.run.rewind();
    }
  }

  private void checkDisk(SimReplica replica) {
    Blueprint wanted = description.blueprint();
    if (wanted.storage() == Storage.COPIES) {
      if (replica.node.wasRestored && data.ledger != null && !replica.disk.hasAllOf(data.ledger)) {
        world.log.count(Waiver.RESTORED_COPY);
        checkNoFurtherCopyAnswers(
            replica,
            node ->
                world.folder(node, name).life(wanted).copies.values().stream()
                    .anyMatch(it -> it.hasAllOf(data.ledger)));
        List<Copy> compared = replica.claimsAtStart().volumes();
        List<Node> further = world.nodes.stream().filter(data::hasCurrentCopy).toList();
        if (further.stream().allMatch(it -> Copy.on(it.name, compared).isEmpty())) {
          world.waives(Waiver.UNRECORDED_COPY, !further.isEmpty());
          data.ledger = null;
        }
        data.startLedger(replica);
      }
      require(
          replica.disk != null && data.ledger != null && replica.disk.hasAllOf(data.ledger),
          OLD_COPY,
          replica.node,
          "starts without the last acknowledged write");
    } else if (wanted.storage() == Storage.SHARED) {
      Disk shared = sharedDisk(wanted.sharedDisk().orElseThrow());
      require(replica.disk == shared, OLD_COPY, replica.node, "starts from a former shared disk");
    }
  }

  /** A restored host can know of a further copy only from that copy's host. */
  private void checkNoFurtherCopyAnswers(SimReplica replica, Predicate<Node> isFurther) {
    List<Copy> recorded = replica.claimsAtStart().storesOrVolumes();
    for (Node node : world.nodes) {
      if (node != replica.node
          && Copy.on(node.name, recorded).isPresent()
          && isFurther.test(node)) {
        boolean excused =
            world.waives(Waiver.SILENT_HOST, node.wellSince + TIME_TO_SPEAK > replica.decidedAt)
                || world.waives(Waiver.FILES_LOST, node.wasWiped)
                || world.waives(
                    Waiver.DAMAGED_STORE,
                    isDamaged(node)
                        || node.syncFailedAt > Math.max(0, replica.decidedAt - TIME_TO_SPEAK));
        require(excused, FURTHER, replica.node, "starts instead of", node);
      }
    }
  }

  boolean isDamaged(Node node) {
    return world.folder(node, name).stores().anyMatch(it -> it.damaged);
  }

  private void onTakeover(SimReplica replica) {
    boolean isStale =
        replica.memory < memory
            || (replica != holder
                && replica != heir
                && replica.partners().stream().noneMatch(it -> it == holder)
                && (holder != null || !replica.partners().isEmpty()));
    if (replica.decidedAt < world.foundedAt && isStale) {
      world.log.count(Waiver.NEW_ARBITER);
      continueOtherHistory(replica);
      hold(replica);
    } else if (replica.decidedAt < world.foundedAt
        && holder != null
        && holder.term > replica.term
        && replica instanceof DurableReplica durable) {
      world.log.count(Waiver.NEW_ARBITER);
      durable.run.rewind(); // the given-up primary has released its held outputs as it won
    }
    require(replica.memory >= memory, OLD_COPY, replica.node, "continues with old memory");
    hold(replica);
  }

  private void hold(SimReplica replica) {
    forgotten = false;
    data.originals.clear();
    holder = replica;
    heir = null;
    memory = replica == null ? 0 : replica.memory;
    saveRecorded = false;
  }

  /** The replicas from whose memory the machine could go on. */
  List<SimReplica> survivors() {
    return world.replicas(name).stream()
        .filter(it -> it.hasMachine() && members().contains(it))
        .toList();
  }

  /** The holder and the backups of the newest term, dead or alive. */
  List<SimReplica> members() {
    return holder == null
        ? List.of()
        : Stream.concat(holder.withBackups().stream(), Stream.ofNullable(heir)).toList();
  }

  /** Whether the holder has saved the memory, and its host still has that. */
  boolean isSaved() {
    return holder != null
        && holder.isSaved()
        && world.nodes.contains(holder.node)
        && holder.hasMemoryOnDisk();
  }

  /** Whether the saved memory is in its place, together with the volume that it needs. */
  boolean canResume() {
    return isSaved()
        && holder.saved != null
        && holder.blueprint.life().equals(life())
        && (holder.blueprint.storage() != Storage.COPIES
            || (data.ledger != null && data.hasCurrentCopy(holder.node)));
  }

  /** A replica ends because its host shuts down or drains. */
  void onOrderlyEnd(SimReplica replica) {
    boolean struck =
        Stream.concat(replica.partners().stream(), members().stream()).anyMatch(it -> it.crashed);
    // Its partner saves the machine, or has done so. Only a failure can take that file.
    boolean saving =
        holder != null && holder != replica && (holder.process.isAlive() || holder.isSaved());

    boolean claims = replica.state == ReplicaState.CLAIMING_TO_TAKE_OVER;
    if (claims && replica == holder) {
      endedWithoutVerdict = replica;
    }
    // Its heir may end a moment later, and has heard no more.
    boolean missesVerdict = claims && holder != null && holder == endedWithoutVerdict;
    boolean couldSave = replica.node.sickUntil <= replica.decidedAt && !missesVerdict;
    if (exists() && !saving && replica.blueprint.life().equals(life())) {
      require(
          !survivors().equals(List.of(replica))
              || replica.hasMemoryOnDisk()
              || world.waives(Waiver.CANNOT_SAVE, !couldSave || struck),
          ORDERLY,
          replica.node,
          "ends the last replica as",
          replica.state);
    }
  }

  private String life() {
    return description.blueprint().life();
  }

  /** The guest is about to boot anew, or the machine to be removed. */
  private void checkEndOfRun(Node by, boolean discardsMemory) {
    if (!exists() || holder == null || !holder.blueprint.life().equals(life())) {
      return;
    }
    for (SimReplica replica : survivors()) {
      require(isExcusedAsSilent(replica.node), RESTART, by, "ends the run on", replica.node);
    }
    require(
        discardsMemory || !isSaved() || (!saveRecorded && isExcusedAsSilent(holder.node)),
        ORDERLY,
        by,
        "gives up the memory that is saved on",
        holder.node);
  }

  private boolean isExcusedAsSilent(Node node) {
    return world.waives(Waiver.SILENT_HOST, world.now() - node.wellSince < TIME_TO_SPEAK);
  }

  // ---- operators -------------------------------------------------------------------------------

  /**
   * @param hasCopies whether any copy stays or becomes current
   */
  private void onBootAsked(CommandProcess command, boolean hasCopies) {
    Node by = command.node;
    Disk seed = command.seed;
    if (world.waives(Waiver.NEW_ARBITER, forgotten)) {
      data.abandonMemory();
      data.ledger =
          seed != null && data.ledger != null && seed.hasAllOf(data.ledger) ? null : data.ledger;
      if (seed != null || !hasCopies) { // a replica may have told the new arbiter of its copy
        data.abandonLedger();
      }
    } else {
      checkEndOfRun(by, command.discardsMemory);
    }
    if (command.discardsMemory) {
      data.abandonedMemories.clear();
    }
    for (Node node : world.nodes) {
      data.abandoned.removeIf(
          it -> command.discardedDisks.contains(node.name) && data.hasAllOf(node, it));
    }
    require(seed == null || seed.synced, OLD_COPY, by, "boots from a half-written copy");
    hold(null);
    setback = by.witness ? Waiver.WITNESS : setback; // a witness keeps what it is given to itself
    if (seed == null && hasCopies) {
      return;
    }
    require(
        !data.hasData() || data.ledger.hosts.stream().anyMatch(command.discardedDisks::contains),
        OVERWRITTEN,
        by,
        "gives up the volume");
    chosen &= command.recovers;
    data.ledger = seed == null ? null : new Ledger();
    if (seed != null) {
      seed.ledger = data.ledger;
      seed.content = 0;
    }
  }

  void onDescribed(Task writer, Description next) {
    if (!(writer instanceof CommandProcess command)) {
      description = next;
      if (holder != null && holder.process == writer) {
        keepHistoryOfHolder();
      }
      return;
    }
    if (next.wanted() == Description.Wanted.REMOVED) {
      data.removedLives.add(next.blueprint().life());
    }
    if (command.recovers) {
      checkEndOfRun(command.node, true);
      data.abandonMemory();
      data.abandonLedger();
      chosen = true;
      wasChosen = true;
      setback = Waiver.CHOSEN_COPY;
    }
    if (exists() && next.wanted() == Description.Wanted.REMOVED) {
      require(command.discardsMemory || !data.hasData(), OVERWRITTEN, "remove deletes the volume");
      require(command.discardsMemory || !saveRecorded, ORDERLY, "remove deletes saved memory");
      if (data.ledger != null && !data.ledger.hosts.isEmpty()) {
        data.ledger = null;
      }
    }
    description = next;
  }

  /** The running replica has described its machine again, perhaps over an operator's choice. */
  private void keepHistoryOfHolder() {
    chosen = false;
    data.abandonedMemories.removeIf(it -> !Collections.disjoint(it, holder.memoryIds()));
    if (holder.blueprint.storage() == Storage.COPIES && data.ledger != holder.ledger) {
      data.abandonLedger();
      data.ledger = holder.ledger;
      data.abandoned.remove(data.ledger);
    }
  }

  // ---- a lost majority -------------------------------------------------------------------------

  void onForgotten() {
    description = null;
    forgotten = true;
    saveRecorded = false;
    setback = Waiver.NEW_ARBITER;
  }

  /** Makes this the truth of the given-up hosts, which continue from what they have. */
  void branchFrom(Truth other) {
    description = other.description;
    data.removedLives.addAll(other.data.removedLives);
    wasChosen = true;
    chosen = true;
  }

  /** The given-up hosts bring along what they have confirmed meanwhile. */
  void onMeeting(Truth other) {
    other.data.abandonLedger();
    data.abandoned.addAll(other.data.abandoned);
    data.abandonedMemories.add(other.data.memoryOnDisks());
    other.members().stream()
        .filter(it -> !it.process.hasClaimed)
        .forEach(it -> data.unrecordedStores.addAll(it.memoryIds()));
  }

  /**
   * Notes that {@code vmft recover} moves files. If it ends before its claim, they stay aside until
   * it is repeated.
   */
  void onRecoveryMovesFiles() {
    setback = Waiver.CHOSEN_COPY;
  }

  /** A host has lost its files, or has gone. */
  void afterWipe() {
    setback = Waiver.FILES_LOST;
    data.afterLoss();
  }
}
