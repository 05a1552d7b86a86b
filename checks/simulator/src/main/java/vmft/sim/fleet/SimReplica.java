package vmft.sim.fleet;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.channel.Peer;
import vmft.channel.ReplicaId;
import vmft.control.ReplicaReport;
import vmft.control.ReplicaRequest;
import vmft.host.decisions.NextStep;
import vmft.host.loops.LocalReplica;
import vmft.host.loops.Promise;
import vmft.host.loops.ReplicaLifecycle;
import vmft.host.records.Blueprint;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Copy;
import vmft.host.records.Fleet;
import vmft.host.records.HostDisk;
import vmft.host.records.Progress;
import vmft.host.records.Reach;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Records.Write;
import vmft.host.records.VolumeReport;
import vmft.mail.ServicesReport;
import vmft.protocol.ReplicaState;
import vmft.protocol.TermHolder;
import vmft.run.Clearance;
import vmft.run.ReplicaEnd;
import vmft.sim.fleet.Folder.Disk;
import vmft.sim.fleet.Folder.Ledger;
import vmft.sim.fleet.Folder.Saved;
import vmft.tas.TestAndSet.Verdict;

/** A simulated replica, as its controllers and the checkers see it. */
@SuppressWarnings("ReferenceEquality") // identity is meant
abstract class SimReplica implements LocalReplica, ReplicaLifecycle.Loader {
  final ReplicaProcess process;
  final ReplicaLifecycle lifecycle;
  final World world;
  final Node node;
  final Truth truth;
  final Blueprint blueprint;
  final long decidedAt;

  /** The replica's copy of the volume, or the shared disk; null if the machine has neither. */
  Disk disk;

  /** The writes that it continues; null without a disk. */
  Ledger ledger;

  /** The live replica that it joins or follows; null once it is live itself. */
  SimReplica primary;

  /** The backups for which the replica's outputs wait. */
  List<SimReplica> backups = List.of();

  /** What it has saved; null until it has. */
  Saved saved;

  ReplicaState state = ReplicaState.PAIRING;
  long term;

  /** The number of the last write in its memory. */
  long memory;

  /** Where the last replica that has joined it listens; null if none has. */
  String partner;

  boolean crashed;
  private HostAndPort address;
  private Optional<Copy> overwritten = Optional.empty();
  private Clearance clearance = Clearance.NONE;
  private final Promise<ReplicaEnd> ended = new Promise<>();

  SimReplica(ReplicaProcess process, ReplicaLifecycle lifecycle) {
    this.process = process;
    this.lifecycle = lifecycle;
    this.world = process.world;
    this.node = process.node;
    this.truth = process.truth;
    this.decidedAt = world.now();
    this.blueprint = lifecycle.seen().blueprint();
  }

  /** Opens the files of a backup whose join begins. */
  abstract void follow(Optional<Copy> overwritten) throws IOException;

  /** Takes the first turn, after the replica has won its first term. */
  abstract void goLive();

  /**
   * @return false if the live replica turns it away
   */
  abstract boolean join(SimReplica live);

  abstract void dismiss(ReplicaId backup);

  /** The guest switches its machine off. */
  abstract void powerOff();

  /** The replica has ended, or its process has died. */
  void close() {}

  // ---- from loading to the end -----------------------------------------------------------------

  final Promise<ReplicaEnd> run() {
    return process
        .afterMillis(10, 1500)
        .then(over -> process.run(this::load))
        .then(over -> process.afterMillis(1, 500))
        .then(over -> begin())
        .then(begun -> {
          if (!begun) {
            state = ReplicaState.HALTED;
            close();
            return Promise.failed(new IOException("another host was first"));
          }
          onStarted();
          return ended;
        });
  }

  final void load() throws IOException {
    lifecycle.load(this);
    node.equipment.connect(blueprint);
    address = world.listen(this);
    truth.replicas.put(lifecycle.holder().replica(), this);
  }

  private Promise<Boolean> begin() {
    if (lifecycle.step() instanceof NextStep.Join join) {
      try {
        return Promise.of(joinAt(join.live()));
      } catch (IOException e) {
        return Promise.failed(e);
      }
    }
    return lifecycle
        .claimStart(claimant())
        .map(won -> {
          if (won) {
            term = lifecycle.seen().machine().term() + 1;
            goLive();
          }
          return won;
        });
  }

  private boolean joinAt(HostAndPort live) throws IOException {
    if (world.replicaAt(node, live, truth.name).filter(it -> it == primary).isEmpty()) {
      return false;
    }
    clearance.beforeWrite();
    if (overwritten.isPresent()) {
      node.equipment.fill(find(process.folder.life(blueprint).copies, overwritten.get().id()));
    }
    follow(overwritten);
    return join(primary);
  }

  @Override
  public final void follow(Optional<Copy> copy, Clearance first) {
    overwritten = copy;
    clearance = first;
  }

  final void onStarted() {
    process.replica = this;
    lifecycle.onStarted(this);
  }

  final void become(ReplicaState next) {
    state = next;
    world.tell(process, lifecycle.holder().replica(), "is", next, "in term", term);
    lifecycle.onChange();
  }

  /** Closing the disk takes a moment. */
  final void finish(ReplicaState last) {
    become(last);
    ReplicaEnd end = new ReplicaEnd(status(), 0, false);
    close();
    process.replica = null;
    process.afterMillis(1, 300).listen(over -> ended.complete(end), ended::fail);
  }

  final Promise<Verdict> claim(long number, ReplicaId heir, Duration timeout) {
    Write claim =
        process
            .records()
            .claim(
                lifecycle.seen().machine(),
                number,
                TermHolder.naming(heir, claimant()),
                Reliance.NOTHING);
    return process.attempt(claim, timeout);
  }

  /** Asks the arbiter who holds the machine. The result is empty if no majority answers. */
  final Promise<Optional<TermHolder>> readHolder() {
    return process
        .read(truth.name)
        .map(it -> it.machine(truth.name))
        .map(it -> Optional.of(TermHolder.parse(it.term(), it.holder().text())))
        .recover(failure -> Promise.of(Optional.empty()));
  }

  final Peer peer() {
    return world.onlyPairs ? Peer.UNNAMED : new Peer(new ReplicaId(lifecycle.id()), node.name);
  }

  final boolean joinsAsSecond() {
    return lifecycle.step() instanceof NextStep.Join join && join.second();
  }

  final String claimant() {
    return lifecycle.holder().text() + " " + address;
  }

  // ---- files -----------------------------------------------------------------------------------

  @Override
  public void fetch(HostAndPort live) throws IOException {
    primary = world.replicaAt(node, live, truth.name).orElseThrow(() -> world.silence);
    process.folder.addGuest(blueprint);
  }

  final void open(Optional<Copy> copy) throws IOException {
    disk = blueprint.sharedDisk().map(truth::sharedDisk).orElse(null);
    if (copy.isPresent()) {
      disk = find(process.folder.life(blueprint).copies, copy.get().id());
    }
    ledger = disk == null ? null : disk.ledger;
  }

  final Saved resume(String savedBy) throws IOException {
    Saved file = find(process.folder.life(blueprint).saved, savedBy);
    memory = file.memory();
    return file;
  }

  private static <T> T find(Map<String, T> files, String id) throws IOException {
    return Optional.ofNullable(files.get(id))
        .orElseThrow(() -> new IOException(id + " is missing"));
  }

  /** Returns whether the disk has taken it. */
  final boolean writeMemory(DurableReplica.Image image) {
    if (hasSickDisk()) {
      return false;
    }
    Folder.Life life = process.folder.change(blueprint.life());
    saved = new Saved(memory, image);
    life.unfinished = saved;
    return true;
  }

  final boolean hasSickDisk() {
    return node.disk(world.now()) != HostDisk.State.WORKS;
  }

  /** The ids of its files that have the machine's memory. */
  Set<String> memoryIds() {
    Set<String> ids = new HashSet<>();
    if (saved != null) {
      ids.add(lifecycle.holder().replica());
    }
    return ids;
  }

  /** Whether the machine can continue from this host's files. */
  boolean hasMemoryOnDisk() {
    return saved != null
        && world.folder(node, truth.name).life(blueprint).saved.containsValue(saved);
  }

  @Override
  public final void markDisk(long current) throws IOException {
    process.folder.requireWritable();
    if (disk.progress.term() < current) {
      disk.progress = new Progress(current, disk.progress.count());
    }
  }

  @Override
  public final Optional<ServicesReport.Version> release() {
    return truth.release.filter(_ -> world.bugs.reportsRelease());
  }

  @Override
  public final void pruneGuests() {
    Folder.Life life = process.folder.life(blueprint);
    if (!Folder.guestOf(blueprint).equals(life.replacedGuest)) {
      life.guests.retainAll(Set.of(Folder.guestOf(blueprint)));
      life.replacedGuest = null;
    }
  }

  // ---- what has really been written ------------------------------------------------------------

  /** The live replica has accepted this one, and begins to overwrite its copy. */
  final void pairWith(SimReplica live) {
    primary = live;

    term = live.term;
    ledger = live.ledger;
    if (blueprint.storage() == Storage.COPIES) {
      disk.synced = false;
    }
  }

  /** This replica has got the memory and the disk of its primary. */
  final void onCopied() {
    memory = primary.memory;
    if (blueprint.storage() == Storage.COPIES) {
      disk.ledger = primary.disk.ledger;
      disk.content = primary.disk.content;
      disk.progress = new Progress(0, primary.disk.progress.count());
      disk.onLevelled(world.bugs);
    }
    truth.onProtected(this);
  }

  /** A client is told of a write, once every replica has it. */
  final void acknowledge() {
    long number = world.nextNumber();
    for (SimReplica it : withBackups()) {
      it.memory = number;
      if (it.disk != null) {
        it.disk.content = number;
        // The primary's disk may have a write that no client has been told of.
        long count = 2 * number + (it == this ? world.random.below(2) : 0);
        it.disk.progress = new Progress(term, count);
      }
    }
    truth.onAcknowledged(this, number);
  }

  final List<SimReplica> withBackups() {
    return Stream.concat(Stream.of(this), backups.stream()).toList();
  }

  /** The replicas at the other ends of its channels. */
  final List<SimReplica> partners() {
    return primary == null ? backups : List.of(primary);
  }

  // ---- as others see it ------------------------------------------------------------------------

  /** What its host could know when it decided to start this replica. */
  final Claims claimsAtStart() {
    return new Claims(lifecycle.seen().machine());
  }

  final boolean isAlive() {
    return process.isAlive() && !state.isFinal();
  }

  final boolean answers(Node from) {
    return process.replica == this && process.runs() && from.reaches(node);
  }

  /** Whether the machine could go on from its memory. */
  final boolean hasMachine() {
    return isAlive() && state != ReplicaState.PAIRING && state != ReplicaState.JOINING;
  }

  final ReplicaReport report() {
    String machine = process.records().key(truth.name).name();
    VolumeReport volume = new VolumeReport(Equipment.VOLUME_BYTES, 0, null);
    Reach reach = new Reach(true, List.of(), null, storeReport(), null, volume, null, null, 0);
    return new ReplicaReport(
        null,
        0,
        machine,
        0,
        null,
        partner,
        null,
        false,
        0,
        null,
        status(),
        reach,
        null,
        services(),
        null,
        null,
        0);
  }

  /** Services need up to 30 s to boot, so some outlast their head start. Null until they run. */
  private ServicesReport services() {
    long bootNanos = Duration.ofSeconds(decidedAt % 31).toNanos();
    return world.givesHeadStart && blueprint.hasServices() && world.now() >= decidedAt + bootNanos
        ? new ServicesReport(
            0,
            0,
            0,
            List.of(new ServicesReport.Service(ServicesReport.ONLY, "running", "", 0)),
            List.of())
        : null;
  }

  final boolean obeys(String machine, ReplicaRequest order) {
    if (machine.equals(truth.name)) {
      process.after(
          0,
          switch (order.kind()) {
            case LOOK -> lifecycle::onNews;
            case DISMISS -> () -> dismiss(new ReplicaId(order.argument()));
            default -> () -> change(order.kind());
          });
    }
    return machine.equals(truth.name);
  }

  @Override
  public final HostAndPort address() {
    return address;
  }

  /** The checkers derive from the network which gateways a replica reaches. */
  @Override
  public final void useGateways(Fleet fleet) {}

  @Override
  public boolean isSaved() {
    return saved != null;
  }

  @Override
  public final void end() {
    if (isAlive()) {
      truth.onOrderlyEnd(this);
      finish(ReplicaState.HALTED);
    }
  }
}
