package vmft.sim.fleet;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import vmft.host.records.Blueprint.Storage;
import vmft.sim.Waiver;
import vmft.sim.fleet.Folder.Disk;
import vmft.sim.fleet.Folder.Ledger;

/**
 * The writes and memories of one machine that clients were told of, and the check that vmft never
 * destroys their last copy.
 */
final class ConfirmedData {
  /** The confirmed writes of the machine's volume, or null if it has none. */
  Ledger ledger;

  /** The ledgers of volumes that a start has left behind because their hosts were silent. */
  final List<Ledger> abandoned = new ArrayList<>();

  /**
   * The memories that a start has left behind. Each is the set of ids of the files that have it.
   */
  final List<Set<String>> abandonedMemories = new ArrayList<>();

  /** The store that each fetched one stems from, until a replica continues the machine. */
  final Map<String, String> originals = new HashMap<>();

  /** The stores of new backups that were given up before they had recorded anything. */
  final Set<String> unrecordedStores = new HashSet<>();

  final Set<String> removedLives = new HashSet<>();

  private final World world;
  private final Truth truth;

  ConfirmedData(World world, Truth truth) {
    this.world = world;
    this.truth = truth;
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

  /**
   * A store may be backed up with the log of an output that leaves only later. Its replay repeats
   * the writes, and the guest checks their blocks.
   */
  void onWritesReplayed(Disk disk) {
    if (disk != null && disk.ledger == ledger && disk.content != Disk.TORN) {
      disk.content = Math.max(disk.content, ledger.acknowledged);
    }
  }

  void abandonMemory() {
    abandonedMemories.add(memoryOnDisks());
  }

  /** The machine continues without some writes, which must not be destroyed. */
  void startLedger(SimReplica replica) {
    abandonLedger();
    if (replica.blueprint.storage() == Storage.COPIES) {
      truth.require(
          replica.disk.content != Disk.TORN, Truth.OLD_COPY, replica.node, "starts a torn copy");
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

  void abandonLedger() {
    if (hasData()) {
      abandoned.add(ledger);
    }
    ledger = null;
  }

  // ---- files -----------------------------------------------------------------------------------

  boolean hasData() {
    return ledger != null && !ledger.hosts.isEmpty() && ledger.acknowledged > 0;
  }

  boolean hasCurrentCopy(Node node) {
    return hasAllOf(node, ledger);
  }

  boolean hasAllOf(Node node, Ledger writes) {
    Folder folder = node.folders.get(truth.name);
    return folder != null && folder.disks().anyMatch(disk -> disk.hasAllOf(writes));
  }

  private boolean exists(Ledger writes) {
    return world.nodes.stream().anyMatch(it -> hasAllOf(it, writes));
  }

  /** A new backup's volume counts once its replica has marked it. */
  private boolean hasCompleteCopy(Ledger writes) {
    return world.nodes.stream()
        .flatMap(it -> world.folder(it, truth.name).disks())
        .anyMatch(it -> it.hasAllOf(writes) && !it.markedIncomplete);
  }

  /** The ids of the files from which the present run can continue. */
  Set<String> memoryOnDisks() {
    Set<String> ids = new HashSet<>();
    truth.members().forEach(it -> ids.addAll(it.memoryIds()));
    originals.forEach((copy, store) -> {
      if (ids.contains(store)) {
        ids.add(copy);
      }
    });
    return ids;
  }

  private boolean exists(Set<String> memory) {
    return world.nodes.stream()
        .map(it -> it.folders.get(truth.name))
        .anyMatch(it -> it != null && it.hasMemory(memory));
  }

  private boolean hasRecordedCopy(Set<String> memory) {
    return memory.stream().anyMatch(it -> !unrecordedStores.contains(it) && exists(Set.of(it)));
  }

  /** Whether these hosts are the only ones with every confirmed write. */
  boolean losesVolumeWithout(Set<String> hosts) {
    return hasData()
        && hasCompleteCopy(ledger)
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
    List<Ledger> volumes = abandoned.stream().filter(this::exists).toList();
    List<Ledger> marked = volumes.stream().filter(this::hasCompleteCopy).toList();
    List<Set<String>> memories =
        Stream.concat(
                abandonedMemories.stream(),
                Stream.of(memoryOnDisks()).filter(it -> truth.survivors().isEmpty()))
            .filter(this::exists)
            .toList();
    List<Set<String>> recorded = memories.stream().filter(this::hasRecordedCopy).toList();
    deletion.run();
    truth.require(
        !hadVolume || exists(ledger), Truth.LAST_COPY, folder.node, "destroys the current volume");
    truth.require(
        volumes.stream()
            .allMatch(
                it -> exists(it) || world.waives(Waiver.UNRECORDED_COPY, !marked.contains(it))),
        Truth.LAST_COPY,
        folder.node,
        "destroys writes that the machine lacks");
    truth.require(
        memories.stream()
            .allMatch(
                it -> exists(it) || world.waives(Waiver.UNRECORDED_COPY, !recorded.contains(it))),
        Truth.LAST_COPY,
        folder.node,
        "destroys the memory in one of",
        memories);
  }

  void afterLoss() {
    abandoned.removeIf(it -> !mayReturn(it));
    abandonedMemories.removeIf(it -> allFolders().noneMatch(folder -> folder.hasMemory(it)));
    if (ledger != null && !mayReturn(ledger)) {
      ledger.hosts.clear();
    }
  }

  private boolean mayReturn(Ledger writes) {
    return allFolders().flatMap(Folder::disks).anyMatch(it -> it.hasAllOf(writes));
  }

  /** Returns all folders of the machine, including those that are out of reach for a while. */
  private Stream<Folder> allFolders() {
    return Stream.concat(world.nodes.stream(), world.givenUp.stream())
        .flatMap(it -> Stream.of(it.folders, it.unmounted))
        .filter(it -> it != null && it.containsKey(truth.name))
        .map(it -> it.get(truth.name));
  }
}
