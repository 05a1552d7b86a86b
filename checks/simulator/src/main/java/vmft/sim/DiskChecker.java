package vmft.sim;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.device.disk.RemoteDisk.Use;
import vmft.log.LogEntry.OutputProduced;
import vmft.replay.Output;
import vmft.sim.Report.Figure;
import vmft.sim.SimStorage.BlockContent;

/**
 * Checks who uses the disks and that each guest finds what it must find. Separate disks must also
 * hold the same data whenever both guests have seen the same requests complete.
 */
final class DiskChecker {
  /** How a guest saw a request end, and what its disk contained at that moment. */
  private record Snapshot(
      long request, boolean ok, int dataHash, List<Optional<BlockContent>> blocks) {}

  private final SimWorld world;
  private final Map<Role, SimStorage> storage = new EnumMap<>(Role.class);
  private final Map<Role, DiskModel> models = new EnumMap<>(Role.class);

  /** The checker of each replica's writes. Replicas that share the disk share one. */
  private final Map<Role, WriteChecker> writes = new EnumMap<>(Role.class);

  /** Snapshots of separate disks that the other replica has not reached yet, by completions. */
  private final Map<Role, Map<Long, Snapshot>> snapshots = new EnumMap<>(Role.class);

  /**
   * The number of requests that each guest must have made before its separate disk has to hold what
   * the log implies. A new backup copies newer data than its guest knows.
   */
  private final Map<Role, Long> completeFrom = new EnumMap<>(Role.class);

  /** Concerns only separate disks. */
  private final PromiseChecker promises;

  /** Hosts whose replica has opened its disk. */
  private final Set<Role> users = EnumSet.noneOf(Role.class);

  /** Whether a power failure has coincided with a takeover; see {@link #takenOver}. */
  private boolean doubleFault;

  DiskChecker(SimWorld world) {
    this.world = world;
    promises = new PromiseChecker(world);
    WriteChecker first = new WriteChecker(world, !separate());
    writes.put(Role.PRIMARY, first);
    writes.put(Role.BACKUP, separate() ? new WriteChecker(world, false) : first);
    for (Role role : Role.values()) {
      storage.put(role, world.disk(role).storage());
      models.put(role, new DiskModel(role, storage.get(role), this));
      snapshots.put(role, new HashMap<>());
    }
  }

  private boolean separate() {
    return world.diskUse() == Use.SEPARATE;
  }

  DiskModel model(Role role) {
    return models.get(role);
  }

  private SimMachine machine(Role role) {
    return world.host(role).machine();
  }

  /** Whether the backup reads a shared disk itself instead of receiving the data in the log. */
  boolean backupReads() {
    return world.diskUse() == Use.SHARED_BACKUP_READS;
  }

  /** Whether a power failure has removed data that the backup may need to read. */
  boolean backupLacksData() {
    return storage.get(Role.BACKUP).anyReverted();
  }

  // ---- requests of the replicas ----------------------------------------------------------------

  void entryReceived(OutputProduced entry) {
    writes.get(Role.PRIMARY).entryReceived(entry);
  }

  void requestSent(Role role, DiskRequest request) {
    world.log.add(role + " sends to the disk", request.number(), request);
    boolean readOnly = backupReads() && request.operation() == Operation.READ;
    Violation.unless(
        users.contains(role) || readOnly,
        "a replica uses the disk only after it has opened it",
        () -> role + " sent " + request);
    if (request.operation().changesDisk()) {
      writes.get(role).released(role, request);
    }
  }

  // ---- the servers -----------------------------------------------------------------------------

  void opened(SimDiskConnection user) {
    users.add(user.role());
    writes.get(user.role()).opened(user);
  }

  /** A block is about to be written. */
  void written(SimDiskConnection user, int block, BlockContent content) {
    world.log.add("disk writes", block, () -> "block " + block + ": " + content + ", by " + user);
    writes.get(user.role()).written(user, content);
    if (separate()) {
      promises.written(user.role(), block, content);
    }
  }

  /** A request arrived after the connection has been closed or shut out. */
  void refused(SimDiskConnection user) {
    if (user.shutOut) {
      world.log.count(Figure.REFUSED);
      world.log.add("disk refuses", user.number, user);
    }
  }

  void powerFailed() {
    world.log.count(Figure.POWER_FAILURES);
    for (Role role : Role.values()) {
      checkDurable(role);
    }
  }

  // ---- the guests ------------------------------------------------------------------------------

  void requested(Role role, DiskRequest request) {
    promises.requested(role, request);
  }

  void outputReleased(Role role, Output output) {
    if (separate()) {
      promises.released(role, output);
    }
  }

  void becameCurrent(Role role) {
    if (separate()) {
      world.log.add(role, "has a current disk", "");
      promises.becameCurrent(role);
    }
  }

  void completed(Role role, DiskDevice.Completion completion) {
    promises.completed(role, completion, machine(role).count());
    if (role == world.checkers.live()) {
      world.log.count(Figure.DISK_REQUESTS);
    }
    if (completion.ok() && completion.request().operation() == Operation.FLUSH) {
      checkDurable(role);
    }
    if (separate() && isComplete(role)) {
      models.get(role).checkContent();
      if (world.checkers.inLockstep()) {
        compareDisks(role, completion);
      }
    }
  }

  private boolean isComplete(Role role) {
    return machine(role).diskRequestsMade() >= completeFrom.getOrDefault(role, 0L);
  }

  /**
   * A shared disk is ahead of a guest that replays, so its content says nothing about that guest.
   */
  private void checkDurable(Role role) {
    if (writes.get(role).isOpenedBy(role)
        && (separate() ? isComplete(role) : world.checkers.live() == role)) {
      models.get(role).checkDurable();
    }
  }

  /**
   * Notes a takeover, after which the backup's guest must find its data on the disk. If a power
   * failure reverted a shared disk and the primary died before it could repeat the lost writes, two
   * faults have coincided. The guest then finds what it would find after an ordinary power failure.
   * A primary that hands the machine over is no fault.
   */
  void takenOver(Role role, boolean handedOver) {
    if (!separate() && !handedOver) {
      doubleFault |= models.get(role).acceptLostWrites();
    }
    completeFrom.remove(role);
    models.get(role).checkContent();
    checkDurable(role);
  }

  // ---- new backups -----------------------------------------------------------------------------

  /**
   * Whether a guest that replays the whole log finds what the live one has found. It does not after
   * a double fault, which is in no log.
   */
  boolean isReplayable() {
    return !doubleFault;
  }

  void replaced(Role role) {
    users.remove(role);
    promises.replaced(role);
    writes.get(role).replaced(role);
    models.put(role, new DiskModel(role, storage.get(role), this));
    completeFrom.put(role, Long.MAX_VALUE);
    snapshots.values().forEach(Map::clear);
  }

  void snapshotTaken() {
    writes.get(world.checkers.live()).snapshotTaken();
  }

  void protectionBegins() {
    Role live = world.checkers.live();
    writes.get(live).protectionBegins();
    completeFrom.put(live.other(), machine(live).diskRequestsMade());
  }

  private void compareDisks(Role role, DiskDevice.Completion completion) {
    Snapshot mine =
        new Snapshot(
            completion.request().number(),
            completion.ok(),
            Arrays.hashCode(completion.data()),
            models.get(role).stableContent());
    long completed = machine(role).diskRequestsMade() - machine(role).diskRequests().size();
    Snapshot other = snapshots.get(role.other()).remove(completed);
    if (other == null) {
      snapshots.get(role).put(completed, mine);
      return;
    }
    world.log.count(Figure.DISKS_COMPARED);
    Violation.unless(
        mine.request == other.request && mine.ok == other.ok && mine.dataHash == other.dataHash,
        "both guests see requests complete in the same order, with the same data",
        () -> role + ": " + mine + ", the other: " + other);
    for (int i = 0; i < SimStorage.BLOCKS; i++) {
      int block = i;
      Optional<BlockContent> here = mine.blocks.get(i);
      Optional<BlockContent> there = other.blocks.get(i);
      Violation.unless(
          here.isEmpty() || there.isEmpty() || here.equals(there),
          "separate disks hold the same data after the same requests",
          () ->
              "after #%d, block %d: %s has %s, the other %s"
                  .formatted(mine.request, block, role, here, there));
    }
  }
}
