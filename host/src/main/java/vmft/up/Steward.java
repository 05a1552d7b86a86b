package vmft.up;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import vmft.channel.HostAndPort;
import vmft.control.ControlSocket.Request;
import vmft.control.ControlSocket.Request.Kind;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.core.Daemon;
import vmft.fleet.Backup;
import vmft.fleet.Blueprint;
import vmft.fleet.Copy;
import vmft.fleet.Description;
import vmft.fleet.Duty;
import vmft.fleet.Duty.Departure;
import vmft.fleet.Fleet;
import vmft.fleet.HostRecord;
import vmft.fleet.KnownCopy;
import vmft.fleet.MachineRecord;
import vmft.fleet.Records.Reliance;
import vmft.image.GuestFiles;
import vmft.net.netty.GatewayClient;
import vmft.protocol.ReplicaState;
import vmft.replay.MachineSnapshot;
import vmft.replica.ReplicaStatus;
import vmft.replica.runtime.RunningReplica;
import vmft.run.GuestFile;
import vmft.run.Orders;
import vmft.run.PreparedMachine;
import vmft.run.ReplicaSetup.Surroundings;
import vmft.snapshot.Checkpoint;
import vmft.store.SnapshotFile;
import vmft.store.Store;
import vmft.tas.TestAndSet.Verdict;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;
import vmft.trace.TraceException;
import vmft.up.Lookout.Sight;

/**
 * Accompanies a running replica: keeps its records at the arbiter, and carries out its {@link
 * Duty}. One thread talks to the arbiter and another one acts, so that a machine can be saved
 * without a majority.
 */
final class Steward implements AutoCloseable {
  /** As often as a live replica repeats its claim. */
  private static final long RENEWAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** {@code vmft host} says at once when there is news, so this is only a fallback. */
  private static final long READ_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** A host that departs depends on what the others do. */
  private static final long DEPARTING_READ_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long TICK_MILLIS = 100;
  private static final long RETRY_MILLIS = 1_000;
  private static final Duration ANSWER = Duration.ofSeconds(5);

  /**
   * The replica.
   *
   * @param id in its claims
   * @param copy of the disk that it uses
   */
  record Charge(
      String id,
      Optional<Copy> copy,
      RunningReplica replica,
      Surroundings with,
      Optional<GatewayClient> cable,
      Optional<ReplicaStore> store) {}

  private final Registry registry;
  private final MachineFolder folder;
  private final Charge charge;
  private final RunningReplica replica;
  private final TlsSettings tls;
  private final BooleanSupplier shuttingDown;
  private final String name;
  private final Notes notes;
  private final ExecutorService threads = Executors.newCachedThreadPool(Daemon.threads("steward"));
  private final AtomicBoolean hasNews = new AtomicBoolean();

  private volatile Fleet fleet;

  /** The last one that the arbiter had. */
  private volatile Description description;

  private final Blueprint blueprint;
  private volatile boolean wasLive;
  private volatile boolean saved;
  private volatile boolean savedInStore;
  private volatile boolean ended;

  Steward(
      Registry registry,
      MachineFolder folder,
      Sight sight,
      Charge charge,
      TlsSettings tls,
      BooleanSupplier shuttingDown) {
    this.registry = registry;
    this.folder = folder;
    this.charge = charge;
    this.replica = charge.replica();
    this.tls = tls;
    this.shuttingDown = shuttingDown;
    this.name = sight.machine().name();
    this.notes = new Notes(charge.with().events()::note);
    this.fleet = sight.fleet();
    this.description = sight.machine().description().orElseThrow();
    this.blueprint = description.blueprint();
    this.wasLive = replica.status().state().isLive();
  }

  void start() {
    charge.with().control().onLook(() -> hasNews.set(true));
    charge.with().control().onStock(new Delivery.Receiver(folder.guest(blueprint), tls, threads));
    hasNews.set(true);
    threads.execute(() -> untilClosed(this::keepRecords));
    threads.execute(() -> untilClosed(this::doDuties));
    charge
        .store()
        .ifPresent(
            store ->
                threads.execute(
                    () ->
                        untilClosed(() -> store.accompany(replica, charge.with().events()::note))));
  }

  private interface Loop {
    void run() throws InterruptedException;
  }

  private static void untilClosed(Loop loop) {
    try {
      loop.run();
    } catch (InterruptedException e) {
      // the replica has ended
    }
  }

  /** Whether the machine's memory is in its store, or else in {@link MachineFolder#unfinished}. */
  boolean hasSaved() {
    return saved;
  }

  boolean hasSavedInStore() {
    return savedInStore;
  }

  /** Whether the replica has ended because that was its duty. */
  boolean hasEnded() {
    return ended;
  }

  boolean wasLive() {
    return wasLive;
  }

  static void connect(GatewayClient cable, Fleet fleet) {
    Map<String, InetSocketAddress> hosts = new TreeMap<>();
    fleet
        .gateways()
        .forEach(
            (host, at) ->
                hosts.put(host, InetSocketAddress.createUnresolved(at.host(), at.port())));
    cable.use(hosts);
  }

  // ---- records ---------------------------------------------------------------------------------

  private void keepRecords() throws InterruptedException {
    long readAt = System.nanoTime();
    long renewedAt = readAt - RENEWAL_NANOS;
    long copyKnownIn = 0;
    boolean tidy = false;
    boolean complete = charge.copy().isEmpty();
    while (true) {
      long now = System.nanoTime();
      try {
        ReplicaStatus status = replica.status();
        boolean currentBackup = status.state() == ReplicaState.BACKUP && replica.hasCurrentDisk();
        if (!complete && (currentBackup || status.state().isLive())) {
          folder.markComplete(blueprint, charge.copy().orElseThrow());
          complete = true;
        }
        if (currentBackup && now - renewedAt >= RENEWAL_NANOS) {
          Backup backup =
              new Backup(folder.host(), Optional.of(replica.address()), charge.copy(), storeId());
          if (registry.attempt(registry.records().backup(name, status.term(), backup), ANSWER)
              != Verdict.UNKNOWN) {
            renewedAt = now;
          }
        }
        if (charge.copy().isPresent()
            && (currentBackup || status.state().isLive())
            && status.term() > copyKnownIn) {
          KnownCopy known = new KnownCopy(charge.copy().get(), blueprint.life(), status.term());
          if (registry.attempt(registry.records().copy(name, known), ANSWER) != Verdict.UNKNOWN) {
            copyKnownIn = status.term();
          }
        }
        long period = departure() == Departure.NONE ? READ_NANOS : DEPARTING_READ_NANOS;
        if (hasNews.getAndSet(false) || now - readAt >= period) {
          readAt = now;
          read();
        }
        if (!tidy && (status.state() == ReplicaState.BACKUP || status.state().isLive())) {
          tidy = true;
          folder.deleteStores(blueprint, storeId());
          PreparedMachine machine = charge.with().prepared();
          folder.keepOnly(
              blueprint,
              charge.copy(),
              GuestFile.of(machine.self(), GuestFiles.parse(machine.guestFiles())));
        }
      } catch (IOException e) {
        hasNews.set(true); // the replica itself warns of a missing majority
        TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
      }
      TimeUnit.MILLISECONDS.sleep(TICK_MILLIS);
    }
  }

  private String storeId() {
    return charge.store().map(ReplicaStore::id).orElse("");
  }

  private void read() throws IOException {
    fleet = registry.read(name);
    charge.cable().ifPresent(cable -> connect(cable, fleet));
    MachineRecord machine = fleet.machine(name);
    if (machine.description().isPresent()) {
      description = machine.description().get();
    } else if (replica.status().state().isLive()) { // the arbiter has lost its folders
      registry.store(description.blueprint());
      var unused =
          registry.write(registry.records().describe(machine, description, Reliance.NOTHING));
    }
  }

  // ---- duties ----------------------------------------------------------------------------------

  private Departure departure() {
    if (shuttingDown.getAsBoolean()) {
      return Departure.SHUTTING_DOWN;
    }
    return fleet.host(folder.host()).filter(HostRecord::isDraining).isPresent()
        ? Departure.DRAINING
        : Departure.NONE;
  }

  private void doDuties() throws InterruptedException {
    ReplicaState before = null;
    long stateSince = System.nanoTime();
    long departingSince = stateSince;
    while (!saved && !ended) {
      long now = System.nanoTime();
      ReplicaState state = replica.status().state();
      Departure departure = departure();
      wasLive |= state.isLive();
      stateSince = state != before || departure == Departure.NONE ? now : stateSince;
      departingSince = departure == Departure.SHUTTING_DOWN ? departingSince : now;
      before = state;
      Duty.Replica self =
          new Duty.Replica(
              blueprint.life(),
              state,
              departure,
              Duration.ofNanos(now - stateSince),
              Duration.ofNanos(now - departingSince));
      Fleet seen = fleet;
      Duty duty = Duty.of(seen, seen.machine(name), self);
      carryOut(duty);
      TimeUnit.MILLISECONDS.sleep(duty == Duty.CONTINUE ? TICK_MILLIS : 2 * TICK_MILLIS);
    }
  }

  private void carryOut(Duty duty) throws InterruptedException {
    switch (duty) {
      case CONTINUE -> notes.clear();
      case HAND_OVER -> change(Kind.FAILOVER);
      case DROP_BACKUP -> change(Kind.DROP_BACKUP);
      case ASK_TO_BE_DROPPED -> askToBeDropped();
      case SAVE -> save();
      case END -> end();
    }
  }

  /** On a thread of its own, because a claim may never be answered. */
  private void change(Kind kind) throws InterruptedException {
    CompletableFuture<ReplicaReport> outcome = new CompletableFuture<>();
    threads.execute(
        () -> outcome.complete(charge.with().control().answer(new Request(kind, null))));
    try {
      String obstacle = outcome.get(ANSWER.toMillis(), TimeUnit.MILLISECONDS).obstacle();
      if (obstacle != null) {
        notes.onceItLasts("WAITING: %s cannot leave this host yet: %s".formatted(name, obstacle));
      }
    } catch (ExecutionException | TimeoutException e) {
      // the next duty follows from the replica's state
    }
  }

  private void askToBeDropped() {
    Optional<HostAndPort> live = fleet.machine(name).holder().address();
    try {
      if (live.isPresent()) {
        var unused =
            Orders.give(live.get(), tls, registry.hosts().machine(name), Kind.DROP_BACKUP, ANSWER);
      }
    } catch (IOException | TlsException e) {
      notes.onceItLasts(
          "WAITING: the backup of %s cannot leave yet: %s".formatted(name, e.getMessage()));
    }
  }

  private void save() throws InterruptedException {
    boolean hasStore = charge.store().filter(ReplicaStore::isCurrent).isPresent();
    CompletableFuture<Boolean> outcome =
        hasStore ? replica.shutDownInStore(this::awaitCheckpoint) : replica.shutDown(this::write);
    try {
      if (!outcome.get()) {
        TimeUnit.MILLISECONDS.sleep(5 * RETRY_MILLIS); // each attempt pauses the guest
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  private boolean awaitCheckpoint(Store store) {
    savedInStore = ReplicaStore.isWritten(store);
    saved = savedInStore;
    return saved;
  }

  private boolean write(Checkpoint at, MachineSnapshot snapshot) {
    PreparedMachine machine = charge.with().prepared();
    Path file = folder.unfinished(blueprint);
    try (snapshot) {
      SnapshotFile.write(file, charge.id(), machine.self(), machine.guestFiles(), at, snapshot);
      saved = true;
    } catch (IOException e) {
      charge
          .with()
          .events()
          .note(
              "WARNING: %s runs on, because it cannot be saved in %s: %s"
                  .formatted(name, file, TraceException.reason(e)));
    }
    return saved;
  }

  private void end() {
    ended = true;
    replica.end();
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
