package vmft.sim.fleet;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import vmft.host.loops.MachineFiles;
import vmft.host.loops.MachineFiles.Item;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.HostDisk;
import vmft.host.records.Inventory;
import vmft.host.records.KeptCopy;
import vmft.host.records.Progress;
import vmft.host.records.Setting;
import vmft.sim.GuestRun;
import vmft.sim.Report;
import vmft.sim.SimFiles;
import vmft.sim.SimVolume;
import vmft.sim.Violation;
import vmft.store.StoreEnd;
import vmft.store.StoreException;

/** The files that a simulated host keeps of one machine. */
@SuppressWarnings("ReferenceEquality") // identity is meant
final class Folder implements MachineFiles {
  static final String LOCKED = "only the holder of the lock changes a replica's files";

  /** The writes to one disk that clients have been told of. A disk that is given up ends it. */
  static final class Ledger {
    long acknowledged;

    /** The hosts that have got the last write. */
    final Set<String> hosts = new HashSet<>();
  }

  /** A copy of a volume, or a shared disk. */
  static final class Disk {
    static final long TORN = -1;

    Ledger ledger = new Ledger();

    /** The number of the last write. */
    long content;

    /** What its files say. */
    Progress progress = Progress.NONE;

    /** What it takes on its host's disk. */
    long bytes = Equipment.VOLUME_BYTES;

    boolean synced = true;
    boolean markedIncomplete;

    /** Whether the page cache has a write that the disk has lost. See {@link LyingCache}. */
    boolean cacheLies;

    /** Whether a join has skipped that write. */
    boolean lacksSkippedWrite;

    /** The id of the store or saved memory that fits it. */
    String memory = "";

    /** What a durable machine has written; null before one has opened it. */
    SimVolume blocks;

    Disk copy() {
      Disk copy = new Disk();
      copy.ledger = ledger;
      copy.content = synced ? content : TORN;
      copy.progress = progress;
      copy.bytes = bytes;
      copy.markedIncomplete = markedIncomplete;
      copy.memory = memory;
      copy.blocks = blocks == null ? null : blocks.copy();
      return copy;
    }

    /** A join or a fetch has copied the blocks that differ. */
    void onLevelled(Bugs bugs) {
      lacksSkippedWrite = cacheLies && !bugs.joinsReadTheDisk();
      synced = true;
    }

    boolean hasAllOf(Ledger writes) {
      return ledger == writes && content >= writes.acknowledged;
    }
  }

  /**
   * A file with the memory of a replica.
   *
   * @param image null unless the machine is durable
   */
  record Saved(long memory, DurableReplica.Image image) {}

  /** The folder of a store, and the run of the guest that it belongs to. */
  record Stored(SimFiles files, GuestRun run) {}

  /** The files of one {@link Blueprint#life}, each by id and the newest last. */
  static final class Life {
    final Map<String, Disk> copies = new LinkedHashMap<>();
    final Map<String, Stored> stores = new LinkedHashMap<>();
    final Map<String, Saved> saved = new LinkedHashMap<>();
    final Set<String> guests = new HashSet<>();

    /** The guest that ran when the next one arrived; null if none has arrived. */
    String replacedGuest;

    /** Written, but not committed; null if there is none. */
    Saved unfinished;

    /** The machine's blueprint, or null until a replica or a command has remembered it. */
    Blueprint blueprint;

    long recordedTerm;

    Life copy() {
      Life copy = new Life();
      copies.forEach((id, disk) -> copy.copies.put(id, disk.copy()));
      stores.forEach((id, it) -> copy.stores.put(id, new Stored(it.files().copy(), it.run())));
      copy.saved.putAll(saved);
      copy.guests.addAll(guests);
      copy.replacedGuest = replacedGuest;
      copy.blueprint = blueprint;
      copy.recordedTerm = recordedTerm;
      return copy;
    }

    Map<String, ?> of(Item item) {
      return switch (item) {
        case COPY -> copies;
        case STORE -> stores;
        case SAVED -> saved;
      };
    }
  }

  final Node node;
  final Map<String, Life> lives = new TreeMap<>();

  /** The last process that has taken the lock; null after it has released that. */
  Task owner;

  private final World world;
  private final Truth truth;
  private boolean exists;
  private boolean hasLog;
  private Optional<Blueprint> remembered = Optional.empty();

  Folder(World world, Node node, Truth truth) {
    this.world = world;
    this.node = node;
    this.truth = truth;
  }

  /** What a backup of the host has. */
  Folder copy(World into) {
    return copy(into, node);
  }

  Folder copy(World into, Node on) {
    Folder copy = new Folder(into, on, into.truth(truth.name));
    lives.forEach((name, life) -> copy.lives.put(name, life.copy()));
    copy.exists = exists;
    copy.hasLog = hasLog;
    copy.remembered = remembered;
    return copy;
  }

  /** Returns the replica that runs in this folder, or null. */
  SimReplica replica() {
    return isLocked() && owner instanceof ReplicaProcess process ? process.replica : null;
  }

  /** Returns the files of the blueprint's life, or an empty life if there are none. */
  Life life(Blueprint blueprint) {
    awaitDisk();
    Life life = lives.get(blueprint.life());
    return life == null ? new Life() : life;
  }

  private void awaitDisk() {
    if (world.inJob && node.disk(world.now()) == HostDisk.State.HANGS) {
      throw new Node.Hang();
    }
  }

  /** Precedes a change that needs no room. */
  void requireWritable() throws IOException {
    awaitDisk();
    if (node.disk(world.now()) == HostDisk.State.FAILS) {
      throw new IOException("Input/output error");
    }
  }

  /** Precedes a change that needs room. */
  private Life grow(String life) throws IOException {
    requireWritable();
    if (node.disk(world.now()) == HostDisk.State.FULL) {
      throw new IOException("No space left on device");
    }
    return change(life);
  }

  /** Precedes every change. A command takes no lock, because it writes only what is new. */
  Life change(String life) {
    Violation.unless(
        world.running == owner || world.running instanceof CommandProcess,
        LOCKED,
        () -> "%s changes those of %s".formatted(world.running, truth.name));
    awaitDisk();
    node.onDiskAccess();
    exists = true;
    return lives.computeIfAbsent(life, it -> new Life());
  }

  void addGuest(Blueprint blueprint) throws IOException {
    if (!life(blueprint).guests.contains(guestOf(blueprint))) {
      grow(blueprint.life()).guests.add(guestOf(blueprint));
    }
  }

  static String guestOf(Blueprint blueprint) {
    return blueprint.settings().get(Setting.GUEST);
  }

  Copy addCopy(Blueprint blueprint, Disk disk) throws IOException {
    Copy copy = new Copy(node.name, "c" + world.nextNumber());
    grow(blueprint.life()).copies.put(copy.id(), disk);
    return copy;
  }

  void startLog() throws IOException {
    requireWritable();
    exists = true;
    hasLog = true;
  }

  boolean startsWithHost() {
    return hasLog && remembered.filter(it -> !life(it).stores.isEmpty()).isPresent();
  }

  Stream<Disk> disks() {
    return lives.values().stream().flatMap(life -> life.copies.values().stream());
  }

  Stream<SimFiles> stores() {
    return lives.values().stream()
        .flatMap(life -> life.stores.values().stream())
        .map(Stored::files);
  }

  boolean hasMemory(Set<String> ids) {
    return lives.values().stream()
        .anyMatch(life ->
            ids.stream().anyMatch(id -> life.saved.containsKey(id) || life.stores.containsKey(id)));
  }

  /** What {@code vmft copies} shows the operator. */
  List<KeptCopy> kept() {
    try {
      return keptCopies();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void loseUnsynced() {
    for (Disk disk : disks().toList()) {
      disk.content = disk.synced && !disk.lacksSkippedWrite ? disk.content : Disk.TORN;
      disk.cacheLies = false;
      if (disk.blocks != null) {
        disk.blocks.losePower(world.random);
      }
    }
    for (SimFiles store : stores().toList()) {
      if (store.losePower()) {
        world.log.count(Report.Figure.TORN);
      }
    }
  }

  // ---- as controllers see it -------------------------------------------------------------------

  @Override
  public String host() {
    return node.name;
  }

  @Override
  public String location() {
    return truth.name;
  }

  @Override
  public String location(Blueprint blueprint, Item item, String id) {
    return location() + "/" + id;
  }

  @Override
  public boolean exists() {
    awaitDisk();
    return exists;
  }

  @Override
  public boolean isLocked() {
    return owner != null && owner.isAlive();
  }

  @Override
  public Optional<Lock> lock() throws IOException {
    requireWritable();
    if (isLocked() && world.bugs.locksAreExclusive()) {
      return Optional.empty();
    }
    exists = true;
    owner = world.running;
    return Optional.of(() -> owner = null);
  }

  @Override
  public Inventory inventory(Blueprint blueprint, Optional<String> ownDisk) {
    Life life = life(blueprint);
    return new Inventory(
        node.name,
        new TreeSet<>(life.copies.keySet()),
        life.saved.keySet().stream().reduce((older, newer) -> newer),
        life.guests.contains(guestOf(blueprint)));
  }

  @Override
  public List<String> list(Blueprint blueprint, Item item) {
    List<String> ids = new ArrayList<>(life(blueprint).of(item).keySet());
    Collections.reverse(ids);
    return ids;
  }

  @Override
  public Optional<Blueprint> remembered() {
    return remembered;
  }

  @Override
  public void remember(Blueprint blueprint) throws IOException {
    if (!blueprint.equals(life(blueprint).blueprint)
        || !remembered.equals(Optional.of(blueprint))) {
      grow(blueprint.life()).blueprint = blueprint;
      remembered = Optional.of(blueprint);
    }
  }

  @Override
  public Progress progress(Blueprint blueprint, Item item, String id) {
    Life life = life(blueprint);
    if (!life.of(item).containsKey(id)) {
      return Progress.NONE;
    }
    try {
      Progress has =
          item == Item.COPY
              ? life.copies.get(id).progress
              : new Progress(0, StoreEnd.count(life.stores.get(id).files()));
      world.highWater.merge(id, has, BinaryOperator.maxBy(Progress::compareTo));
      return has;
    } catch (StoreException e) {
      return Progress.NONE;
    }
  }

  @Override
  public long freeBytes() {
    return node.equipment.freeBytes();
  }

  @Override
  public long occupiedBytes(Blueprint blueprint, Item item, String id) {
    return item == Item.COPY ? life(blueprint).copies.get(id).bytes : 0;
  }

  @Override
  public long recordedTerm(Blueprint blueprint) {
    return life(blueprint).recordedTerm;
  }

  @Override
  public void setRecordedTerm(Blueprint blueprint, long term) throws IOException {
    grow(blueprint.life()).recordedTerm = term;
  }

  @Override
  public List<Blueprint> lives() {
    return lives.values().stream().map(it -> it.blueprint).filter(Objects::nonNull).toList();
  }

  @Override
  public void move(Blueprint from, Blueprint to, Map<Item, List<String>> moved) throws IOException {
    if (world.running instanceof CommandProcess command && command.recovers) {
      truth.onRecoveryMovesFiles();
    }
    Life old = life(from);
    if (Stream.of(Item.values()).anyMatch(it -> !old.of(it).keySet().containsAll(moved.get(it)))) {
      throw new IOException("another command has moved the files");
    }
    Life next = grow(to.life());
    next.blueprint = to;
    next.guests.addAll(old.guests);
    moved.get(Item.COPY).forEach(id -> next.copies.put(id, old.copies.remove(id)));
    moved.get(Item.STORE).forEach(id -> next.stores.put(id, old.stores.remove(id)));
    moved.get(Item.SAVED).forEach(id -> next.saved.put(id, old.saved.remove(id)));
  }

  @Override
  public void recycleCopy(Blueprint blueprint, Optional<String> old, String id) throws IOException {
    Map<String, Disk> copies = grow(blueprint.life()).copies;
    Disk disk = old.map(copies::get).orElseGet(Disk::new);
    disk.bytes = old.filter(copies::containsKey).isPresent() ? disk.bytes : 0;
    truth.data.destroy(this, () -> old.ifPresent(copies::remove));
    disk.content = Disk.TORN;
    copies.put(id, disk);
    disk.markedIncomplete = true;
    disk.memory = "";
    disk.progress = Progress.NONE;
  }

  @Override
  public boolean isIncomplete(Blueprint blueprint, Copy copy) {
    Disk disk = life(blueprint).copies.get(copy.id());
    return disk != null && disk.markedIncomplete;
  }

  @Override
  public void markComplete(Blueprint blueprint, Copy copy) {
    if (isIncomplete(blueprint, copy)) {
      change(blueprint.life()).copies.get(copy.id()).markedIncomplete = false;
    }
  }

  @Override
  public Optional<String> memoryOf(Blueprint blueprint, String copy) {
    return Optional.ofNullable(life(blueprint).copies.get(copy)).map(it -> it.memory);
  }

  @Override
  public void setMemoryOf(Blueprint blueprint, String copy, String memory) throws IOException {
    Disk disk = life(blueprint).copies.get(copy);
    if (disk != null && !disk.memory.equals(memory)) {
      requireWritable();
      disk.memory = node.disk(world.now()) == HostDisk.State.FULL ? "" : disk.memory;
      grow(blueprint.life()).copies.get(copy).memory = memory;
    }
  }

  @Override
  public void commitSave(Blueprint blueprint, String replica) throws IOException {
    requireWritable();
    Life life = change(blueprint.life());
    if (life.unfinished == null) {
      throw new IOException("no memory was written");
    }
    life.saved.put(replica, life.unfinished);
    life.unfinished = null;
  }

  @Override
  public void delete(Blueprint blueprint, Item item, String id) throws IOException {
    if (life(blueprint).of(item).containsKey(id)) {
      requireWritable();
      truth.data.destroy(this, () -> change(blueprint.life()).of(item).remove(id));
    }
  }

  @Override
  public void deleteLife(String life) throws IOException {
    if (lives.containsKey(life)) {
      requireWritable();
      truth.data.destroy(this, life, () -> lives.remove(life, change(life)));
    }
    remembered = remembered.filter(it -> !it.life().equals(life));
  }
}
