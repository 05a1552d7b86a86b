package vmft.sim.fleet;

import static vmft.sim.EventQueue.MICROSECOND;
import static vmft.sim.EventQueue.MILLISECOND;
import static vmft.sim.EventQueue.SECOND;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import vmft.channel.ReplicaId;
import vmft.control.ReplicaRequest.Kind;
import vmft.core.Term;
import vmft.device.disk.DiskRequest;
import vmft.host.loops.Promise;
import vmft.host.loops.ReplicaLifecycle;
import vmft.host.records.Copy;
import vmft.host.records.HostDisk;
import vmft.log.LogEntry;
import vmft.log.MachineIdentity;
import vmft.log.MalformedDataException;
import vmft.protocol.HaltCause;
import vmft.protocol.Objection;
import vmft.protocol.ReplicaState;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.replica.Durability;
import vmft.replica.Durability.Stage;
import vmft.replica.FollowerReplica;
import vmft.replica.Input;
import vmft.replica.LiveReplica;
import vmft.replica.LiveStart;
import vmft.replica.Replica;
import vmft.replica.ReplicaStatus;
import vmft.sim.GuestRun;
import vmft.sim.Report.Figure;
import vmft.sim.SimFiles;
import vmft.sim.SimMachine;
import vmft.sim.SimRandom;
import vmft.sim.SimVolume;
import vmft.sim.StoreBug;
import vmft.sim.Stream;
import vmft.sim.Violation;
import vmft.sim.Waiver;
import vmft.sim.fleet.Folder.Stored;
import vmft.snapshot.Checkpoint;
import vmft.store.Recovery;
import vmft.store.Store;
import vmft.store.StoreException;

/**
 * A replica of a durable machine. Protocol, store and recovery are the real ones; this class stands
 * for their threads.
 */
@SuppressWarnings("ReferenceEquality") // identity is meant
final class DurableReplica extends SimReplica {
  /**
   * The release that simulated replicas report. It is not the build's, whose length would move the
   * places where a power cut tears a file.
   */
  private static final String RELEASE = "0.0.0-sim+" + "0".repeat(40);

  private static final long NANOS_PER_INSTRUCTION = 5 * MICROSECOND;
  private static final String ARBITER = "simulated";
  private static final MachineIdentity IDENTITY =
      new MachineIdentity(
          new Term("simulated", 1), "simulated", "board=simulated-1", "simulated 1", 0);

  /** The content of a file with the machine's memory. */
  record Image(GuestRun run, Checkpoint at, List<byte[]> parts) {}

  final Durability durability;

  /** The last replica that has opened each channel to this one. */
  final Map<String, SimReplica> joined = new HashMap<>();

  GuestRun run;
  SimMachine machine;

  private final SimRandom random;
  final DurablePorts ports;
  private final List<Stream> workers = new ArrayList<>();
  private final Deque<ObjLongConsumer<Replica>> inbox = new ArrayDeque<>();
  private final String storeId;
  SimFiles files;
  private Store.Parts parts;

  /** Where the machine stands when it starts. */
  private Checkpoint origin = new Checkpoint(0, 0, 0);

  /** The real replica, or null until this one has won its first term or has asked to join. */
  private Replica replica;

  private boolean savedInStore;
  private boolean copied;
  private Durability.Stage storeStage;
  private long turnCount;
  private long busyUntil;
  private long wakeAt = Long.MAX_VALUE;

  /** Whether the last turn has had a shared run, so that the next one probably has one, too. */
  private boolean hasShared;

  /** Something that another thread can apply during a shared run. */
  private record Urgent(ObjLongConsumer<Replica> arrival) implements ObjLongConsumer<Replica> {
    @Override
    public void accept(Replica to, long now) {
      arrival.accept(to, now);
    }
  }

  DurableReplica(ReplicaProcess process, ReplicaLifecycle lifecycle) {
    super(process, lifecycle);
    random = world.random.fork();
    storeId = lifecycle.store().orElseThrow().id();
    durability = new Durability(() -> heard(Store.create(parts)), world.durables.timing());
    ports = new DurablePorts(this, random.fork());
  }

  // ---- loading ---------------------------------------------------------------------------------

  @Override
  public void follow(Optional<Copy> overwritten) throws IOException {
    if (!(primary instanceof DurableReplica live)) {
      throw new IOException("the machine has just been replaced by one without a store");
    }
    openVolume(overwritten);
    create(newStore(live.run));
  }

  @Override
  public Optional<String> start(Optional<Copy> copy, Optional<String> savedBy) throws IOException {
    openVolume(copy);
    Image image = savedBy.isPresent() ? resume(savedBy.get()).image() : null;
    create(
        newStore(
            image != null
                ? image.run
                : new GuestRun(world.log, disk == null ? null : disk.blocks)));
    if (image != null) {
      origin = image.at;
      restore(image);
    }
    Store first = heard(Store.create(parts, machine, origin));
    finishWrites();
    durability.continueWith(first, false);
    return first.failure();
  }

  private void restore(Image image) {
    try {
      for (byte[] part : image.parts) {
        var _ = machine.restore(part);
      }
    } catch (MalformedDataException e) {
      throw new Violation("saved memory can be restored", e.getMessage());
    }
  }

  @Override
  public void recover(Optional<Copy> copy) throws IOException {
    openVolume(copy);
    Stored stored = process.folder.life(blueprint).stores.get(storeId);
    if (stored == null) {
      // A recover that is cut short has set it aside.
      Violation.unless(
          world.waives(Waiver.FILES_LOST, node.wasWiped)
              || world.waives(Waiver.CHOSEN_COPY, truth.chosen),
          "no host deletes a store that counts",
          () -> storeId);
      throw new StoreException("the store is missing");
    }
    create(stored);
    machine.stopAfter(Integer.MAX_VALUE);
    Recovery recovery = Recovery.of(parts, machine);
    durability.continueWith(heard(recovery.store()), recovery.off());
    origin = recovery.at();
  }

  @Override
  public boolean fallBack(StoreException damage) {
    if (files == null || refusesWrites() || node.syncFailedAt == world.now()) {
      return files != null && Recovery.fallBack(files);
    }
    Violation.unless(
        world.waives(Waiver.DAMAGED_STORE, files.damaged)
            || world.waives(Waiver.CHOSEN_COPY, truth.wasChosen)
            || world.waives(Waiver.RESTORED_COPY, node.wasRestored),
        "a store that is not damaged can be recovered",
        damage::getMessage);
    world.log.count(Figure.DAMAGE_FOUND);
    return Recovery.fallBack(files);
  }

  private boolean refusesWrites() {
    return node.refusesWrites(world.now());
  }

  private void openVolume(Optional<Copy> copy) throws IOException {
    open(copy);
    if (disk != null && disk.blocks == null) {
      disk.blocks = new SimVolume(node::onDiskAccess, world.bugs.ofStores());
    }
  }

  private Stored newStore(GuestRun of) throws IOException {
    SimFiles empty =
        new SimFiles(random.fork(), node::onDiskAccess, this::refusesWrites, world.bugs.ofStores());
    Stored stored = new Stored(empty, of);
    process.folder.change(blueprint.life()).stores.put(storeId, stored);
    return stored;
  }

  private void create(Stored stored) {
    run = stored.run();
    files = stored.files();
    machine = run.newMachine(this::now, random.fork(), this::onChange);
    parts =
        new Store.Parts(
            files,
            Optional.ofNullable(disk).map(it -> it.blocks),
            RELEASE,
            IDENTITY,
            "",
            world.durables.limits(),
            worker(20 * MILLISECOND),
            worker(SECOND),
            worker(8 * SECOND),
            () -> world.now() / MILLISECOND,
            () -> (int) random.nextLong());
  }

  private void onChange(DiskRequest request) {
    if (world.bugs.ofStores() == StoreBug.VOLUME_AHEAD_OF_LOG && state.isLive()) {
      disk.blocks.answer(request);
    }
  }

  private Store.Worker worker(long longest) {
    Stream jobs =
        new Stream(
            world.queue, () -> process.runs() && node.disk(world.now()) != HostDisk.State.HANGS);
    workers.add(jobs);
    return job -> {
      long stall = Math.max(0, node.slowUntil - world.now());
      jobs.send(stall + random.between(50 * MICROSECOND, longest), whileAlive(job));
    };
  }

  /** Stands for a thread that blocks until the store has written everything. */
  private void finishWrites() {
    while (workers.stream().anyMatch(Stream::flush)) {
      // one job schedules the next
    }
  }

  private Store heard(Store store) {
    store.listen(() -> deliver(Replica::onStore));
    return store;
  }

  /** A step of this replica's process, unless the replica has ended by then. */
  Runnable whileAlive(Runnable step) {
    return () -> {
      if (isAlive() && world.running == process) {
        step.run();
      } else if (isAlive()) {
        process.take(step);
      }
    };
  }

  // ---- starting and ending ---------------------------------------------------------------------

  @Override
  void goLive() {
    MachineIdentity identity = IDENTITY.in(new Term(IDENTITY.machine(), term));
    turnCount = machine.count();
    copied = true;
    begin(
        new LiveStart(machine, origin, entry -> {})
            .elected(false, identity, ARBITER, world.durables.settings(), ports, now()));
  }

  @Override
  boolean join(SimReplica live) {
    if (live != primary || (live.disk == null) != (disk == null)) {
      return false;
    }
    FollowerReplica follower =
        new FollowerReplica(machine, IDENTITY, world.durables.settings(), ports, entry -> {});
    ports.connect(((DurableReplica) live).ports);
    follower.useArbiter(ARBITER, now());
    follower.introduceAs(peer());
    follower.join(joinsAsSecond(), now());
    begin(follower);
    return true;
  }

  private void begin(Replica first) {
    replica = first;
    replica.introduceAs(peer());
    become(first.state());
    wakeAt(world.now());
    serveClients();
  }

  private void serveClients() {
    process.after(random.between(50 * MILLISECOND, SECOND), whileAlive(this::serveClients));
    byte[] request = run.request(random);
    deposit((to, now) -> to.onInput(new Input.Frame(request)));
    ports.pump();
    workers.forEach(Stream::pump);
  }

  void onOutput(Output output) {
    run.onOutput(node.name, output);
    Consumer<Node> fault = world.onNextOutput;
    if (fault != null) {
      world.onNextOutput = null;
      world.queue.after(0, () -> fault.accept(node));
    }
    // An old primary may release what its successor has released long ago.
    if (state.isUnprotected() || (state == ReplicaState.PRIMARY && truth.isHeldBy(this))) {
      acknowledge();
    }
  }

  @Override
  void close() {
    ports.disconnect(node.powered);
  }

  @Override
  boolean hasMemoryOnDisk() {
    return super.hasMemoryOnDisk()
        || (storeReport().stage() == Stage.KEPT
            && world.folder(node, truth.name).life(blueprint).stores.containsKey(storeId));
  }

  @Override
  Set<String> memoryIds() {
    Set<String> ids = super.memoryIds();
    if (copied && storeReport().stage() == Stage.KEPT) {
      ids.add(storeId);
    }
    return ids;
  }

  // ---- the replica's thread --------------------------------------------------------------------

  /** Returns the replica's time. Within a turn, it advances with the guest. */
  private long now() {
    long ran = replica == null ? 0 : machine.count() - turnCount;
    return Math.max(world.now(), busyUntil) + ran * NANOS_PER_INSTRUCTION;
  }

  void stopGuestAt(long deadline) {
    long instructions = (deadline - now()) / NANOS_PER_INSTRUCTION;
    machine.stopAfter(Math.max(1, Math.min(instructions, random.between(20, 400))));
  }

  void deposit(ObjLongConsumer<Replica> deposit) {
    if (replica != null && isAlive()) {
      inbox.addLast(deposit);
      wakeAt(world.now());
    }
  }

  /** Like {@link #deposit}, for an acknowledgement, a heartbeat or news of the store. */
  void deliver(ObjLongConsumer<Replica> urgent) {
    deposit(new Urgent(urgent));
  }

  /** Does what other threads do while the guest runs. */
  void useSharedRun() {
    hasShared = true;
    while (isAlive() && inbox.peekFirst() instanceof Urgent) {
      inbox.removeFirst().accept(replica, now());
    }
    var _ = replica.duringRun(now());
  }

  private void wakeAt(long due) {
    long when = Math.max(Math.max(due, busyUntil), world.now());
    if (when < wakeAt) {
      wakeAt = when;
      process.after(when - world.now(), () -> turn(when));
    }
  }

  private void turn(long scheduled) {
    if (scheduled != wakeAt) {
      return;
    }
    boolean waitsForRun = hasShared && inbox.stream().allMatch(Urgent.class::isInstance);
    hasShared = false;
    while (isAlive() && !inbox.isEmpty() && !waitsForRun) {
      inbox.removeFirst().accept(replica, Math.max(world.now(), busyUntil));
    }
    if (!isAlive()) {
      return;
    }
    wakeAt = Long.MAX_VALUE;
    turnCount = machine.count(); // a restore takes no time
    long due = replica.turn(world.now());
    replica = replica.successor();
    busyUntil = now() + MICROSECOND;
    turnCount = machine.count();
    observe();
    wakeAt(inbox.isEmpty() ? due : busyUntil);
  }

  /** Keeps what the checkers know of this replica up to date. */
  private void observe() {
    ReplicaState next = replica.state();
    ReplicaStatus status = status();
    if (next != state
        || (status.term() != term && status.term() > 0)
        || status.roster().backups().size() != backups.size()) {
      term = status.term();
      backups = status.roster().backups().stream().map(it -> joined.get(it.replica())).toList();
      backups.forEach(it -> partner = it.address().toString());
      Violation.unless(
          replica.haltCause() != HaltCause.DIVERGED, "replicas never diverge", replica::reason);
      if (next.isFinal()) {
        finishWrites();
        finish(next);
        return;
      }
      become(next);
    }
    if (replica.storeStage() != storeStage) {
      storeStage = replica.storeStage();
      lifecycle.onChange();
    }
    if (!copied && hasMachine()) {
      copied = true;
      onCopied();
    }
    primary = state.isLive() ? null : primary;
  }

  // ---- what its controllers ask ----------------------------------------------------------------

  @Override
  void powerOff() {
    deposit((to, now) -> to.onInput(new Input.Operator(LogEntry.Control.Command.POWER_OFF)));
  }

  @Override
  public Promise<Optional<String>> change(Kind kind) {
    Promise<Optional<String>> obstacle = new Promise<>();
    Consumer<Optional<Objection>> answer =
        it -> process.after(0, () -> obstacle.complete(it.map(String::valueOf)));
    deposit((to, now) -> {
      if (to instanceof LiveReplica live && kind == Kind.FAILOVER) {
        live.handOver(answer);
      } else if (to instanceof LiveReplica live && live.state() == ReplicaState.PRIMARY) {
        live.dropBackups(answer);
      }
    });
    return obstacle;
  }

  @Override
  public void depose(long of, String why) {
    deposit((to, now) -> to.depose(of, why));
  }

  @Override
  void dismiss(ReplicaId backup) {
    deposit((to, now) -> {
      if (to instanceof LiveReplica live) {
        live.dismiss(backup, objection -> {});
      }
    });
  }

  @Override
  public Promise<Boolean> save(boolean inStore) {
    Promise<Boolean> ended = new Promise<>();
    deposit((to, now) -> {
      if (to instanceof LiveReplica live
          && live.mayShutDown()
          && (inStore ? saveInStore(live, now) : live.save(0, this::saveInFile))) {
        Optional.ofNullable(disk).ifPresent(it -> it.blocks.flush());
        finish(ReplicaState.HALTED);
      }
      process.after(0, () -> ended.complete(!isAlive()));
    });
    return ended;
  }

  private boolean saveInStore(LiveReplica live, long now) {
    Optional<Store> store = live.saveInStore(now);
    finishWrites();
    savedInStore = store.filter(it -> it.failure().isEmpty()).isPresent();
    return savedInStore;
  }

  private boolean saveInFile(Checkpoint at, MachineSnapshot snapshot) {
    List<byte[]> content = new ArrayList<>();
    for (byte[] part = snapshot.nextPart(); part != null; part = snapshot.nextPart()) {
      content.add(part);
    }
    return writeMemory(new Image(run, at, content));
  }

  @Override
  public boolean isSaved() {
    return savedInStore || super.isSaved();
  }

  @Override
  public ReplicaStatus status() {
    return replica.status(Math.max(world.now(), busyUntil));
  }

  @Override
  public boolean hasCurrentDisk() {
    return ports.diskCurrent && isAlive();
  }

  @Override
  public Durability.Report storeReport() {
    Durability.Report report = durability.report();
    if (world.bugs.ofStores() == StoreBug.LAPSE_NOT_RECORDED && report.stage() == Stage.FAILED) {
      deposit(Replica::onStoreLapsed);
      return new Durability.Report(Stage.LAPSED, report.fault());
    }
    return report;
  }

  @Override
  public Promise<Void> onStoreLapsed() {
    world.log.count(Figure.LAPSES);
    Promise<Void> done = new Promise<>();
    deposit((to, now) -> {
      to.onStoreLapsed(now);
      process.after(0, () -> done.complete(null));
    });
    return done;
  }
}
