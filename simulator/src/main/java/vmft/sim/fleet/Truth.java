package vmft.sim.fleet;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.host.decisions.UpRequest;
import vmft.host.records.Blueprint;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Holder;
import vmft.host.records.MachineRecord;
import vmft.protocol.ReplicaState;
import vmft.sim.Report.Figure;
import vmft.sim.Violation;
import vmft.sim.fleet.Folder.Disk;
import vmft.sim.fleet.Folder.Ledger;

/**
 * What has really happened to one machine, and the checks of its data. It learns of claims at the
 * moment when they win, and looks at processes and files, never at what the records say.
 */
final class Truth {
  static final String OLD_COPY = "no start from an old copy";
  static final String OVERWRITTEN = "no data is given up unless the operator names it";
  static final String LAST_COPY =
      "the last copy of confirmed data is destroyed only by a command that names it";
  static final String FURTHER = "no start from an older copy while a further one answers";
  static final String RESTART = "no restart while a replica could continue";
  static final String ORDERLY = "an orderly stop loses no memory";

  /** A host that has been well for this long has had time to speak up: two renewals. */
  private static final long TIME_TO_SPEAK = 2 * ModelReplica.RENEWAL.toNanos();

  final String name;

  /** The last one that has won; null before the first. */
  Description description;

  /** Events that may have taken the last files: wiped hosts, and boots that were cut short. */
  int mishaps;

  /** By id, also those that have ended. */
  final Map<String, SimReplica> replicas = new HashMap<>();

  private final World world;
  private final Map<String, Disk> sharedDisks = new HashMap<>();

  /** Of the volume; null without one. */
  private Ledger ledger;

  /** Of volumes that a start has left behind, because their hosts were silent. */
  private final List<Ledger> abandoned = new ArrayList<>();

  /** The same for memories; each is the ids of the files that have it. */
  private final List<Set<String>> abandonedMemories = new ArrayList<>();

  /** The store that each fetched one stems from, until a replica continues the machine. */
  private final Map<String, String> originals = new HashMap<>();

  private final Set<String> removedLives = new HashSet<>();

  /** Whether the arbiter has lost its data, and no replica or boot has won a term since. */
  private boolean forgotten;

  /** The winner of the newest term; null if that is no replica. */
  private SimReplica holder;

  /** The last write that a client was told of in this run of the guest. */
  private long memory;

  /** The command whose boot is the newest term; null if there is none. */
  private Task booter;

  private boolean saveRecorded;

  /** Whether an operator has chosen the files that start next. */
  boolean chosen;

  /** Whether an operator has ever chosen files; they may include a store that is not complete. */
  boolean wasChosen;

  Truth(World world, String name) {
    this.world = world;
    this.name = name;
  }

  Disk sharedDisk(String address) {
    return sharedDisks.computeIfAbsent(address, it -> new Disk());
  }

  boolean exists() {
    return description != null && description.wanted() != Description.Wanted.REMOVED;
  }

  private void require(boolean holds, String invariant, Object... found) {
    if (!holds) {
      throw new Violation(
          invariant,
          name + ": " + Stream.of(found).map(String::valueOf).collect(Collectors.joining(" ")));
    }
  }

  /** A claim has won the next term. */
  void onTerm(Task writer, Holder claim) {
    if (claim instanceof Holder.Boot) {
      if (writer instanceof CommandProcess command) {
        onBootAsked(command, !claim.copies().isEmpty());
      } else {
        checkEndOfRun(writer.node, false);
        hold(null);
      }
    } else if (claim instanceof Holder.Saved) {
      saveRecorded = true;
    } else if (claim instanceof Holder.Running running) {
      SimReplica replica = replicas.get(claim.replica());
      if (replica.term == 0) {
        onStart(replica, running.booted());
      } else {
        onTakeover(replica);
      }
    } else {
      hold(null);
    }
  }

  boolean isHeldBy(SimReplica replica) {
    return replica == holder;
  }

  // ---- replicas --------------------------------------------------------------------------------

  void onAcknowledged(SimReplica live, long write, boolean withBackup) {
    memory = live == holder ? write : memory;
    // A start and a removal can both win. The replica then ends as soon as it reads that.
    boolean removed = !exists() || !live.blueprint.life().equals(life());
    if (removed && live.ledger == ledger && description != null) {
      ledger = null;
    }
    if (live.ledger != null) {
      live.ledger.acknowledged = write;
      live.ledger.hosts.clear();
      live.ledger.hosts.add(live.node.name);
      if (withBackup) {
        live.ledger.hosts.add(live.partner.node.name);
      }
    }
  }

  void onProtected(SimReplica backup) {
    if (backup.ledger != null) {
      backup.ledger.hosts.add(backup.node.name);
    }
    mishaps = backup.partner == holder ? 0 : mishaps;
  }

  void onFetched(String store, String copy) {
    originals.put(copy, originals.getOrDefault(store, store));
    abandonedMemories.stream().filter(it -> it.contains(store)).forEach(it -> it.add(copy));
  }

  void onFetched(Node node, Disk disk) {
    if (ledger != null && !ledger.hosts.isEmpty() && disk.hasAllOf(ledger)) {
      ledger.hosts.add(node.name);
    }
  }

  private void onStart(SimReplica replica, boolean boots) {
    if (replica.decidedAt < world.foundedAt) {
      continueOtherHistory(replica);
    } else if (chosen && replica.blueprint.life().equals(life())) {
      chosen = false;
      continueOtherHistory(replica);
    } else if (boots) {
      checkEndOfRun(replica.node, false);
    } else if (replica instanceof DurableReplica durable) {
      boolean sameRun = !(holder instanceof DurableReplica last) || last.run == durable.run;
      require(holder != null && sameRun, OLD_COPY, replica.node, "continues an earlier run");
      world.log.count(Figure.RECOVERIES);
      if (!durable.run.isCompleteIn(durable.machine)) {
        require(replica.node.wasRestored, OLD_COPY, replica.node, "lacks outputs that have left");
        checkNoFurtherCopyAnswers(replica, it -> true);
        durable.run.rewind();
      } else if (replica.node.wasRestored && !durable.run.isRewound()) {
        onWritesReplayed(replica.disk);
      }
    } else {
      require(replica.memory == memory, OLD_COPY, replica.node, "resumes old memory");
    }
    if (exists() && replica.blueprint.life().equals(life())) {
      checkDisk(replica);
    }
    hold(replica);
  }

  /** An operator has chosen the replica's files, or a new arbiter cannot know of newer ones. */
  private void continueOtherHistory(SimReplica replica) {
    abandonMemory();
    Set<String> sources = replica.memoryIds();
    sources.add(replica.lifecycle.seen().machine().holder().replica());
    replica.lifecycle.store().ifPresent(it -> sources.add(it.id()));
    abandonedMemories.removeIf(it -> !Collections.disjoint(it, sources));
    startLedger(replica);
    if (replica instanceof DurableReplica durable) {
      durable.run.rewind();
    }
  }

  /**
   * A store may be backed up with the log of an output that leaves only later. Its replay repeats
   * the writes, and the guest checks their blocks.
   */
  private void onWritesReplayed(Disk disk) {
    if (disk != null && disk.ledger == ledger && disk.content != Disk.TORN) {
      disk.content = Math.max(disk.content, ledger.acknowledged);
    }
  }

  private void abandonMemory() {
    abandonedMemories.add(memoryOnDisks());
  }

  private void checkDisk(SimReplica replica) {
    Blueprint wanted = description.blueprint();
    if (wanted.storage() == Storage.COPIES) {
      if (replica.node.wasRestored && ledger != null && !replica.disk.hasAllOf(ledger)) {
        // Only copies that count as current are compared; see "Why a restart is safe".
        checkNoFurtherCopyAnswers(
            replica,
            node ->
                world.folder(node, name).life(wanted).copies.values().stream()
                    .anyMatch(it -> it.hasAllOf(ledger)));
        List<Copy> compared = replica.lifecycle.seen().machine().currentCopies();
        if (world.nodes.stream()
            .filter(this::hasCurrentCopy)
            .noneMatch(node -> compared.stream().anyMatch(it -> it.host().equals(node.name)))) {
          ledger = null;
        }
        startLedger(replica);
      }
      require(
          replica.disk != null && ledger != null && replica.disk.hasAllOf(ledger),
          OLD_COPY,
          replica.node,
          "starts without the last acknowledged write");
    } else if (wanted.storage() == Storage.SHARED) {
      Disk shared = sharedDisk(wanted.sharedDisk().orElseThrow());
      require(replica.disk == shared, OLD_COPY, replica.node, "starts from a former shared disk");
    }
  }

  /** The machine continues without some writes, which must not be destroyed. */
  private void startLedger(SimReplica replica) {
    abandonLedger();
    if (replica.blueprint.storage() == Storage.COPIES) {
      require(replica.disk.content != Disk.TORN, OLD_COPY, replica.node, "starts a torn copy");
      if (abandoned.stream().anyMatch(replica.disk::hasAllOf)) {
        ledger = replica.ledger;
        abandoned.remove(ledger);
        return;
      }
      ledger = new Ledger();
      replica.disk.ledger = ledger;
      replica.disk.content = 0;
      replica.ledger = ledger;
    }
  }

  private void abandonLedger() {
    if (hasData()) {
      abandoned.add(ledger);
    }
    ledger = null;
  }

  /** A restored host can know of a further copy only from that copy's host. */
  private void checkNoFurtherCopyAnswers(SimReplica replica, Predicate<Node> isFurther) {
    MachineRecord seen = replica.lifecycle.seen().machine();
    for (Copy other : seen.copies().current()) {
      for (Node node : world.nodes) {
        boolean answers = node.wellSince + TIME_TO_SPEAK <= replica.decidedAt && !node.wasWiped;
        require(
            !(node.name.equals(other.host()) && answers && isFurther.test(node)) || isDamaged(node),
            FURTHER,
            replica.node,
            "starts instead of",
            node);
      }
    }
  }

  boolean isDamaged(Node node) {
    return world.folder(node, name).stores().anyMatch(it -> it.damaged);
  }

  private void onTakeover(SimReplica replica) {
    boolean isStale = replica.memory < memory || (replica != holder && replica.partner != holder);
    if (replica.decidedAt < world.foundedAt && isStale) {
      continueOtherHistory(replica);
      hold(replica);
    } else if (replica.decidedAt < world.foundedAt
        && holder != null
        && holder.term > replica.term
        && replica instanceof DurableReplica durable) {
      durable.run.rewind(); // the given-up primary has released its held outputs as it won
    }
    require(replica.memory >= memory, OLD_COPY, replica.node, "continues with old memory");
    hold(replica);
  }

  private void hold(SimReplica replica) {
    forgotten = false;
    originals.clear();
    holder = replica;
    memory = replica == null ? 0 : replica.memory;
    booter = null;
    saveRecorded = false;
  }

  /** The replicas from whose memory the machine could go on. */
  List<SimReplica> survivors() {
    return world.replicas(name).stream()
        .filter(it -> holder != null && it.hasMachine())
        .filter(it -> it == holder || (it.partner == holder && holder.partner == it))
        .filter(it -> it == holder || it.term == holder.term)
        .toList();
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
            || (ledger != null && hasCurrentCopy(holder.node)));
  }

  /** A replica ends because its host shuts down or drains. */
  void onOrderlyEnd(SimReplica replica) {
    boolean struck = replica.partner != null && replica.partner.crashed;
    // Its partner saves the machine, or has done so. Only a failure can take that file.
    boolean saving =
        holder != null && holder != replica && (holder.process.isAlive() || holder.isSaved());
    // Both limits are under "Why a restart is safe".
    boolean missesVerdict =
        replica == holder && replica.state == ReplicaState.CLAIMING_TO_TAKE_OVER;
    boolean couldSave = replica.node.sickUntil <= replica.decidedAt && !missesVerdict;
    if (exists() && couldSave && !struck && !saving && replica.blueprint.life().equals(life())) {
      require(
          !survivors().equals(List.of(replica)) || replica.hasMemoryOnDisk(),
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
      require(!hadTimeToSpeak(replica.node), RESTART, by, "ends the run on", replica.node);
    }
    require(
        discardsMemory || !isSaved() || !(saveRecorded || hadTimeToSpeak(holder.node)),
        ORDERLY,
        by,
        "gives up the memory that is saved on",
        holder.node);
  }

  private boolean hadTimeToSpeak(Node node) {
    return world.now() - node.wellSince >= TIME_TO_SPEAK;
  }

  // ---- operators -------------------------------------------------------------------------------

  /**
   * @param hasCopies whether any copy stays or becomes current
   */
  private void onBootAsked(CommandProcess command, boolean hasCopies) {
    Node by = command.node;
    UpRequest typed = command.typed;
    Disk seed = command.seed;
    if (forgotten) {
      abandonMemory();
      ledger = seed != null && ledger != null && seed.hasAllOf(ledger) ? null : ledger;
      if (seed != null || !hasCopies) { // a replica may have told the new arbiter of its copy
        abandonLedger();
      }
    } else {
      checkEndOfRun(by, typed.discardsMemory());
    }
    if (typed.discardsMemory()) {
      abandonedMemories.clear();
    }
    for (Node node : world.nodes) {
      abandoned.removeIf(it -> typed.discardedDisks().contains(node.name) && hasAllOf(node, it));
    }
    require(seed == null || seed.synced, OLD_COPY, by, "boots from a half-written copy");
    hold(null);
    booter = command;
    mishaps += by.witness ? 2 : 1; // a witness keeps what it is given to itself
    if (seed == null && hasCopies) {
      return;
    }
    require(
        !hasData() || ledger.hosts.stream().anyMatch(typed.discardedDisks()::contains),
        OVERWRITTEN,
        by,
        "gives up the volume");
    chosen &= command.recovers;
    ledger = seed == null ? null : new Ledger();
    if (seed != null) {
      seed.ledger = ledger;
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
    UpRequest typed = command.typed;
    if (next.wanted() == Description.Wanted.REMOVED) {
      removedLives.add(next.blueprint().life());
    }
    if (command.recovers) {
      checkEndOfRun(command.node, true);
      abandonMemory();
      abandonLedger();
      chosen = true;
      wasChosen = true;
      mishaps += 2; // it may be cut short
    }
    if (command == booter) {
      booter = null;
      mishaps = Math.max(0, mishaps - 1);
    }
    if (exists() && next.wanted() == Description.Wanted.REMOVED) {
      require(typed.discardsMemory() || !hasData(), OVERWRITTEN, "remove deletes the volume");
      require(typed.discardsMemory() || !saveRecorded, ORDERLY, "remove deletes saved memory");
      if (ledger != null && !ledger.hosts.isEmpty()) {
        ledger = null;
      }
    }
    description = next;
  }

  /** The running replica has described its machine again, perhaps over an operator's choice. */
  private void keepHistoryOfHolder() {
    chosen = false;
    abandonedMemories.removeIf(it -> !Collections.disjoint(it, holder.memoryIds()));
    if (holder.blueprint.storage() == Storage.COPIES && ledger != holder.ledger) {
      abandonLedger();
      ledger = holder.ledger;
      abandoned.remove(ledger);
    }
  }

  // ---- a lost majority -------------------------------------------------------------------------

  void onForgotten() {
    description = null;
    forgotten = true;
    saveRecorded = false;
    mishaps += 2;
  }

  /** Makes this the truth of the given-up hosts, which continue from what they have. */
  void branchFrom(Truth other) {
    description = other.description;
    removedLives.addAll(other.removedLives);
    wasChosen = true;
    chosen = true;
  }

  /** The given-up hosts bring along what they have confirmed meanwhile. */
  void onMeeting(Truth other) {
    other.abandonLedger();
    abandoned.addAll(other.abandoned);
    abandonedMemories.add(other.memoryOnDisks());
  }

  // ---- files -----------------------------------------------------------------------------------

  private boolean hasData() {
    return ledger != null && !ledger.hosts.isEmpty() && ledger.acknowledged > 0;
  }

  private boolean hasCurrentCopy(Node node) {
    return hasAllOf(node, ledger);
  }

  private boolean hasAllOf(Node node, Ledger writes) {
    Folder folder = node.folders.get(name);
    return folder != null && folder.disks().anyMatch(disk -> disk.hasAllOf(writes));
  }

  private boolean exists(Ledger writes) {
    return world.nodes.stream().anyMatch(it -> hasAllOf(it, writes));
  }

  /** A new backup's volume counts once its replica has marked it; see "Why a restart is safe". */
  private boolean hasCompleteCopy(Ledger writes) {
    return world.nodes.stream()
        .flatMap(it -> world.folder(it, name).disks())
        .anyMatch(it -> it.hasAllOf(writes) && !it.markedIncomplete);
  }

  /** The ids of the files from which the present run can continue. */
  private Set<String> memoryOnDisks() {
    Set<String> ids = holder == null ? new HashSet<>() : holder.memoryIds();
    SimReplica backup = holder == null ? null : holder.partner;
    if (backup != null && backup.partner == holder && backup.term == holder.term) {
      ids.addAll(backup.memoryIds());
    }
    originals.forEach(
        (copy, store) -> {
          if (ids.contains(store)) {
            ids.add(copy);
          }
        });
    return ids;
  }

  private boolean exists(Set<String> memory) {
    return world.nodes.stream()
        .map(it -> it.folders.get(name))
        .anyMatch(it -> it != null && it.hasMemory(memory));
  }

  /** Whether these hosts are the only ones with every confirmed write. */
  boolean losesVolumeWithout(Set<String> hosts) {
    return hasIntactVolume()
        && world.nodes.stream()
            .filter(this::hasCurrentCopy)
            .allMatch(it -> hosts.contains(it.name));
  }

  /** Whether a host has every write to the volume that a client has been told of. */
  private boolean hasIntactVolume() {
    return hasData() && exists(ledger);
  }

  /** vmft deletes everything of one life. */
  void destroy(Folder folder, String life, Runnable deletion) {
    if (removedLives.contains(life)) {
      deletion.run();
      afterLoss();
    } else {
      destroy(folder, deletion);
    }
  }

  /** vmft deletes or overwrites files. */
  void destroy(Folder folder, Runnable deletion) {
    boolean hadVolume = hasIntactVolume();
    List<Ledger> volumes = abandoned.stream().filter(this::hasCompleteCopy).toList();
    List<Set<String>> memories =
        Stream.concat(
                abandonedMemories.stream(),
                Stream.of(memoryOnDisks()).filter(it -> survivors().isEmpty()))
            .filter(this::exists)
            .toList();
    deletion.run();
    require(!hadVolume || exists(ledger), LAST_COPY, folder.node, "destroys the current volume");
    require(
        volumes.stream().allMatch(this::exists),
        LAST_COPY,
        folder.node,
        "destroys writes that the machine lacks");
    require(
        memories.stream().allMatch(this::exists),
        LAST_COPY,
        folder.node,
        "destroys the memory in one of",
        memories);
  }

  /** A host has lost its files, or has gone. */
  void afterWipe() {
    mishaps++;
    afterLoss();
  }

  private void afterLoss() {
    abandoned.removeIf(it -> !mayReturn(it));
    abandonedMemories.removeIf(it -> allFolders().noneMatch(folder -> folder.hasMemory(it)));
    if (ledger != null && !mayReturn(ledger)) {
      ledger.hosts.clear();
    }
  }

  private boolean mayReturn(Ledger writes) {
    return allFolders().flatMap(Folder::disks).anyMatch(it -> it.hasAllOf(writes));
  }

  /** With those that are out of reach for a while. */
  private Stream<Folder> allFolders() {
    return Stream.concat(world.nodes.stream(), world.givenUp.stream())
        .flatMap(it -> Stream.of(it.folders, it.unmounted))
        .filter(it -> it != null && it.containsKey(name))
        .map(it -> it.get(name));
  }
}
