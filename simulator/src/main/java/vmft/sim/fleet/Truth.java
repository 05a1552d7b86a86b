package vmft.sim.fleet;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.fleet.Blueprint;
import vmft.fleet.Blueprint.Storage;
import vmft.fleet.Description;
import vmft.fleet.Wish;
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
  static final String RESTART = "no restart while a replica could continue";
  static final String ORDERLY = "an orderly stop loses no memory";

  /** A host that has been well for this long has had time to speak up: two renewals. */
  private static final long TIME_TO_SPEAK = 2 * Replica.RENEWAL;

  final String name;

  /** The last one that has won; null before the first. */
  Description description;

  /** Events that may have taken the last files: wiped hosts, and boots that were cut short. */
  int mishaps;

  private final World world;
  private final Map<String, Disk> sharedDisks = new HashMap<>();

  /** Of the volume; null without one. */
  private Ledger ledger;

  /** The winner of the newest term; null if that is no replica. */
  private Replica holder;

  /** The last write that a client was told of in this run of the guest. */
  private long memory;

  /** The holder's file; null if it has not saved the machine. */
  private Folder.Saved saved;

  private boolean saveRecorded;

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

  // ---- replicas --------------------------------------------------------------------------------

  void onAcknowledged(Replica live, long write, boolean withBackup) {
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

  void onProtected(Replica backup) {
    if (backup.ledger != null) {
      backup.ledger.hosts.add(backup.node.name);
    }
    mishaps = backup.partner == holder ? 0 : mishaps;
  }

  void onStart(Replica replica, boolean resumes) {
    if (resumes) {
      require(replica.memory == memory, OLD_COPY, replica.node, "resumes old memory");
    } else {
      checkEndOfRun(replica.node, false);
    }
    // A claim that was on its way wins also if its host has lost its files meanwhile.
    boolean wiped =
        !world.nodes.contains(replica.node)
            || replica.node.folders.get(name) != replica.agent.folder;
    if (!wiped && exists() && replica.blueprint.life().equals(description.blueprint().life())) {
      checkDisk(replica);
    }
    hold(replica);
  }

  private void checkDisk(Replica replica) {
    Blueprint wanted = description.blueprint();
    if (wanted.storage() == Storage.COPIES) {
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

  void onTakeover(Replica replica) {
    require(replica.memory >= memory, OLD_COPY, replica.node, "continues with old memory");
    hold(replica);
  }

  private void hold(Replica replica) {
    holder = replica;
    memory = replica == null ? 0 : replica.memory;
    saved = null;
    saveRecorded = false;
  }

  void onSaved(Replica replica, Folder.Saved file) {
    saved = replica == holder ? file : saved;
  }

  void onSaveRecorded() {
    saveRecorded = true;
  }

  void onOff() {
    hold(null);
  }

  /** The replicas from whose memory the machine could go on. */
  List<Replica> survivors() {
    return world.replicas(name).stream()
        .filter(it -> holder != null && it.hasMachine())
        .filter(it -> it == holder || (it.partner == holder && holder.partner == it))
        .filter(it -> it == holder || it.term == holder.term)
        .toList();
  }

  /** Whether the memory is in a file on one of the hosts. */
  boolean isSaved() {
    return saved != null
        && world.nodes.contains(holder.node)
        && saved.equals(holder.node.folder(name).life(holder.blueprint).saved);
  }

  /** A replica ends because its host shuts down or drains. */
  void onOrderlyEnd(Replica replica) {
    boolean struck = replica.partner != null && replica.partner.crashed;
    boolean saving = holder != null && holder != replica && holder.agent.alive && saved == null;
    if (exists() && !struck && !saving && replica.blueprint.life().equals(life())) {
      require(
          !survivors().equals(List.of(replica)) || isSaved(),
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
    for (Replica replica : survivors()) {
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
   * @param seed the new first copy; null if there is none
   * @param hasCopies whether any copy stays or becomes current
   */
  void onBootAsked(Node by, Wish typed, Disk seed, boolean hasCopies) {
    checkEndOfRun(by, typed.discardsMemory());
    hold(null);
    mishaps += by.witness ? 2 : 1; // a witness keeps what it is given to itself
    if (seed == null && hasCopies) {
      return;
    }
    require(
        !hasData() || ledger.hosts.stream().anyMatch(typed.discardedDisks()::contains),
        OVERWRITTEN,
        by,
        "gives up the volume");
    ledger = seed == null ? null : new Ledger();
    if (seed != null) {
      seed.ledger = ledger;
      seed.content = 0;
    }
  }

  void onBootDescribed() {
    mishaps = Math.max(0, mishaps - 1);
  }

  void onDescribed(Description next, Wish typed) {
    if (exists() && next.wanted() == Description.Wanted.REMOVED) {
      require(typed.discardsMemory() || !hasData(), OVERWRITTEN, "remove deletes the volume");
      require(typed.discardsMemory() || !saveRecorded, ORDERLY, "remove deletes saved memory");
      if (ledger != null && !ledger.hosts.isEmpty()) {
        ledger = null;
      }
    }
    description = next;
  }

  // ---- files -----------------------------------------------------------------------------------

  private boolean hasData() {
    return ledger != null && !ledger.hosts.isEmpty() && ledger.acknowledged > 0;
  }

  private boolean hasCurrentCopy(Node node) {
    Folder folder = node.folders.get(name);
    return folder != null && folder.disks().anyMatch(disk -> disk.hasAllOf(ledger));
  }

  /** vmft has deleted or overwritten files. */
  void afterDeletion(Folder folder) {
    require(
        !hasData() || world.nodes.stream().anyMatch(this::hasCurrentCopy),
        OVERWRITTEN,
        folder.node,
        "has destroyed the last current copy");
  }

  /** A host has lost its files, or has been removed. */
  void afterWipe() {
    mishaps++;
    if (saved != null && holder.node.folders.isEmpty()) {
      holder.crashed = true; // the stop was orderly, but then a failure has taken the saved memory
    }
    if (ledger != null && world.nodes.stream().noneMatch(this::hasCurrentCopy)) {
      ledger.acknowledged = Long.MAX_VALUE; // no copy may start
      ledger.hosts.clear();
    }
  }
}
