package vmft.host.loops;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import vmft.core.VmftException;
import vmft.host.records.Blueprint;
import vmft.host.records.Copies;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Inventory;
import vmft.host.records.KeptCopy;
import vmft.host.records.Progress;
import vmft.host.records.Room;

/**
 * The files that one host keeps of one machine. Methods that throw {@link IOException} block, so
 * controllers call them in a job.
 */
public interface MachineFiles {
  /** What a folder can hold several of. Each one has an id. */
  enum Item {
    /** A copy of the machine's disk. */
    COPY,
    STORE,
    /** The memory of a stopped machine. Its id is that of the replica that saved it. */
    SAVED
  }

  /** The right of one process to use the folder. It ends with the process at the latest. */
  interface Lock extends AutoCloseable {
    @Override
    void close() throws IOException;
  }

  String host();

  /** The folder's path, for messages. */
  String location();

  String location(Blueprint blueprint, Item item, String id);

  boolean exists() throws IOException;

  boolean isLocked() throws IOException;

  /** Creates the folder if it is missing. Empty if another process has the lock. */
  Optional<? extends Lock> lock() throws IOException;

  /**
   * @param ownDisk address of this host's separate disk, if the operator has named it
   */
  Inventory inventory(Blueprint blueprint, Optional<String> ownDisk) throws IOException;

  /** Returns ids, the newest first. */
  List<String> list(Blueprint blueprint, Item item) throws IOException;

  /** Returns the free space of the host's disk. */
  long freeBytes() throws IOException;

  /** What an item takes on the disk. */
  long occupiedBytes(Blueprint blueprint, Item item, String id) throws IOException;

  /** Makes durable what it returns. {@link Progress#NONE} if the item is missing or unreadable. */
  Progress progress(Blueprint blueprint, Item item, String id) throws IOException;

  /** The last term that the arbiter is known to have heard of from this host; 0 for none. */
  long recordedTerm(Blueprint blueprint) throws IOException;

  void setRecordedTerm(Blueprint blueprint, long term) throws IOException;

  /** The blueprint of each life that has a folder here. */
  List<Blueprint> lives() throws IOException;

  /**
   * Gives files to another life, durably. That life gets the guest, too.
   *
   * @param to a new life
   * @param moved their ids, by kind
   */
  void move(Blueprint from, Blueprint to, Map<Item, List<String>> moved) throws IOException;

  /** The blueprint of the last replica, in case the arbiter loses its data. */
  Optional<Blueprint> remembered() throws IOException;

  void remember(Blueprint blueprint) throws IOException;

  /**
   * Gives a copy a new id, durably, so that it can be overwritten. It is incomplete until it is
   * marked complete. Only {@link Disposal} calls this.
   *
   * @param old empty to begin a blank one
   */
  void recycleCopy(Blueprint blueprint, Optional<String> old, String id) throws IOException;

  /** Whether a copy may be a mixture of two states of the disk, or is cut short. */
  boolean isIncomplete(Blueprint blueprint, Copy copy) throws IOException;

  void markComplete(Blueprint blueprint, Copy copy) throws IOException;

  /**
   * The id of the store or saved memory that fits a volume; "" if none does. The result is empty
   * for a volume of an older release.
   */
  Optional<String> memoryOf(Blueprint blueprint, String copy) throws IOException;

  /** Durable. After a failure, the volume names no memory if its disk allows even that. */
  void setMemoryOf(Blueprint blueprint, String copy, String memory) throws IOException;

  /** Turns the memory that a replica has written into an {@link Item#SAVED}, durably. */
  void commitSave(Blueprint blueprint, String replica) throws IOException;

  /** Deletes an item. Only {@link Disposal} calls this and the next method. */
  void delete(Blueprint blueprint, Item item, String id) throws IOException;

  /** Deletes everything of one {@link Blueprint#life}, and forgets its blueprint. */
  void deleteLife(String life) throws IOException;

  /**
   * Adds how far this host's current copy has come, if a start may depend on that.
   *
   * @param trustsReport whether a machine that does not run needs no new look at a reported copy
   */
  default Inventory inventory(Observation seen, Optional<String> ownDisk, boolean trustsReport)
      throws IOException {
    Inventory local = inventory(seen.blueprint(), ownDisk);
    Copies copies = seen.machine().copies();
    Optional<Copy> own = copies.on(host());
    Optional<Copy> disk = local.currentCopy(seen.machine());
    boolean torn = disk.isPresent() && isTorn(seen.blueprint(), disk.get());
    if (torn) {
      local = new Inventory(host(), Set.of(), local.savedBy(), local.hasGuest());
    }
    Optional<Blueprint> next =
        seen.description().next().filter(_ -> seen.description().replacing());
    if (next.isPresent() && inventory(next.get(), ownDisk).hasGuest()) {
      local = local.withNextGuest();
    }
    boolean rests =
        seen.description().wanted() != Description.Wanted.RUNNING || seen.machine().isOff();
    if (own.isEmpty() || seen.holder().isPresent()) {
      return local;
    }
    // A store without its volume must not keep the other host from recovering.
    if (seen.blueprint().storage() == Blueprint.Storage.COPIES
        && local.currentCopy(seen.machine()).isEmpty()) {
      return local.with(Progress.NONE);
    }
    Item item = copies.areStores() ? Item.STORE : Item.COPY;
    if (rests
        && trustsReport
        && !torn
        && copies.reportedBy(host()).isPresent()
        && list(seen.blueprint(), item).contains(own.get().id())) {
      return local;
    }
    return local.with(progress(seen.blueprint(), item, own.get().id()));
  }

  /**
   * Whether a current copy has come back from a backup that was made while it was copied, or only
   * in part.
   */
  default boolean isTorn(Blueprint blueprint, Copy copy) throws IOException {
    return isIncomplete(blueprint, copy)
        && progress(blueprint, Item.COPY, copy.id()).equals(Progress.NONE);
  }

  /** The ids of the volumes from which nothing can start, because their copying was cut short. */
  default List<String> halfCopies(Blueprint blueprint) throws IOException {
    List<String> ids = new ArrayList<>();
    for (String id : list(blueprint, Item.COPY)) {
      if (isTorn(blueprint, new Copy(host(), id))) {
        ids.add(id);
      }
    }
    return ids;
  }

  default Room room(Blueprint blueprint) throws IOException {
    long held = 0;
    for (Item item : Item.values()) {
      for (String id : list(blueprint, item)) {
        held += occupiedBytes(blueprint, item, id);
      }
    }
    return new Room(freeBytes(), held);
  }

  /** What this host has of each life, if that is more than the guest. */
  default List<KeptCopy> keptCopies() throws IOException {
    List<KeptCopy> kept = new ArrayList<>();
    for (Blueprint life : lives()) {
      Optional<String> disk = furthestVolume(life);
      Optional<String> memory = disk.isPresent() ? memoryOf(life, disk.get()) : Optional.empty();
      Predicate<String> fits = id -> memory.map(id::equals).orElse(true);
      KeptCopy copy =
          new KeptCopy(
              life,
              disk,
              list(life, Item.STORE).stream().filter(fits).findFirst(),
              list(life, Item.SAVED).stream().filter(fits).findFirst());
      if (!copy.isEmpty() || !list(life, Item.COPY).isEmpty()) {
        kept.add(copy);
      }
    }
    return kept;
  }

  /** The newest of the complete volumes may be the blank one of a boot that has not come about. */
  private Optional<String> furthestVolume(Blueprint life) throws IOException {
    NavigableMap<Progress, String> complete = new TreeMap<>();
    for (String id : list(life, Item.COPY)) {
      if (!isIncomplete(life, new Copy(host(), id))) {
        complete.putIfAbsent(progress(life, Item.COPY, id), id);
      }
    }
    return Optional.ofNullable(complete.lastEntry()).map(Map.Entry::getValue);
  }

  /**
   * This host's outdated copy, for a boot after the current ones are lost.
   *
   * @throws VmftException if it is incomplete
   */
  default Copy ownCopy(Blueprint blueprint, Inventory local) throws IOException {
    Copy copy = new Copy(host(), local.copies().iterator().next());
    if (isIncomplete(blueprint, copy)) {
      throw VmftException.badInput(
          "this host was still copying the disk, or its files are cut short or partly restored; use another host, or restore the disk from a backup. The copy is in %s. To give it up and boot with an empty disk, add --discard-disk %s",
          location(blueprint, Item.COPY, copy.id()), host());
    }
    return copy;
  }
}
