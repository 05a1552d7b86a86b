package vmft.up;

import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.core.Daemon;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.fleet.Blueprint;
import vmft.fleet.Copy;
import vmft.fleet.MachineRecord;
import vmft.fleet.StoreRecord;
import vmft.fleet.StoreRecord.State;
import vmft.replica.Durability;
import vmft.replica.Durability.Stage;
import vmft.replica.Durability.Timing;
import vmft.replica.runtime.RunningReplica;
import vmft.run.PreparedMachine;
import vmft.snapshot.Checkpoint;
import vmft.store.Recovery;
import vmft.store.RestoredChain;
import vmft.store.Store;
import vmft.store.StoreException;
import vmft.store.StoreFolder;
import vmft.store.StoreLimits;
import vmft.store.linux.Background;
import vmft.tas.TestAndSet.Verdict;

/** The store of one replica: its folder, its threads, and its record at the arbiter. */
final class ReplicaStore implements AutoCloseable {
  private static final String LOG_THREAD = "store-log";
  private static final long POLL_MILLIS = 5;
  private static final long TICK_MILLIS = 100;

  /** A record that an earlier process has sent for the same store may arrive late. */
  private static final int CHECK_TICKS = 600;

  private static final Duration ANSWER = Duration.ofSeconds(5);

  /** For a checkpoint of a large machine on a slow disk. */
  private static final Duration CHECKPOINT = Duration.ofSeconds(100);

  private static final Duration LAST_WRITES = Duration.ofSeconds(5);

  /** After a checkpoint the guest fills its caches again, and needs the processors for that. */
  private static final Duration REFILL = Duration.ofMillis(30);

  /** Lets a benchmark show what a longer log costs. */
  private static final int STRETCH = Integer.getInteger("vmft.checkpointStretch", 1);

  private final Registry registry;
  private final MachineRecord seen;
  private final String name;
  private final Copy id;
  private final StoreFolder files;
  private final Blueprint blueprint;
  private final ExecutorService log = Executors.newSingleThreadExecutor(Daemon.threads(LOG_THREAD));
  private final ExecutorService checkpoints =
      Executors.newSingleThreadExecutor(Background.threads("store-checkpoints", 5));
  private final ExecutorService rewrites =
      Executors.newSingleThreadExecutor(Background.threads("store-rewrites", 10));
  private final Durability durability =
      new Durability(() -> use(Store.create(this.parts)), Timing.DEFAULT.stretched(STRETCH));

  /** Null until the machine is known. */
  private Store.Parts parts;

  /** The last one; null before the first. */
  private volatile Store store;

  private volatile Runnable onProgress = () -> {};
  private volatile boolean recordedAsKept;

  /**
   * @param id this host, and the name of the folder
   */
  ReplicaStore(Registry registry, MachineFolder folder, MachineRecord machine, Copy id) {
    this.registry = registry;
    this.seen = machine;
    this.name = machine.name();
    this.id = id;
    this.blueprint = machine.description().orElseThrow().blueprint();
    this.files = folder.store(blueprint, id.id());
    this.recordedAsKept = machine.faultOf(id).isEmpty();
  }

  String id() {
    return id.id();
  }

  Durability durability() {
    return durability;
  }

  /** Whether a recovery would use it. */
  boolean isCurrent() {
    return recordedAsKept && durability.report().stage() == Stage.KEPT;
  }

  private Store use(Store next) {
    next.listen(this::tellReplica);
    store = next;
    return next;
  }

  /** The caller may do the replica's work, which must not get the priority of a checkpoint. */
  private void tellReplica() {
    if (Thread.currentThread().getName().equals(LOG_THREAD)) {
      onProgress.run();
    } else {
      submit(log, onProgress);
    }
  }

  /** For a backup, which gets its first checkpoint when it joins. */
  void prepareFor(PreparedMachine machine) {
    parts =
        new Store.Parts(
            files,
            machine.disk().forStore(),
            machine.self(),
            machine.guestFiles(),
            StoreLimits.of(blueprint.keep(), (long) blueprint.memoryMiB() << 20),
            job -> submit(log, job),
            job -> submit(checkpoints, () -> afterRefill(job)),
            job -> submit(rewrites, job),
            System::currentTimeMillis,
            new SecureRandom()::nextInt);
  }

  private static void afterRefill(Runnable job) {
    LockSupport.parkNanos(REFILL.toNanos());
    job.run();
  }

  private static void submit(ExecutorService worker, Runnable job) {
    try {
      worker.execute(job);
    } catch (RejectedExecutionException e) {
      // the replica has ended
    }
  }

  /** Stores a machine that is about to boot or to continue, before a claim names the store. */
  void begin(PreparedMachine machine) {
    prepareFor(machine);
    Checkpoint at = machine.at();
    if (at == null) {
      machine.machine().powerOn(machine.self().powerOnEpochNanos());
      at = new Checkpoint(0, 0, 0);
    }
    Store first = use(Store.create(parts, machine.machine(), at));
    if (!isWritten(first)) { // the machine starts without it, and no recovery may wait for it
      var unused = write(seen.nextRecord(id, State.LAPSED, first.failure().orElseThrow()));
    }
    durability.continueWith(first, false);
  }

  StoreFolder files() {
    return files;
  }

  /** See {@link Recovery#of(Store.Parts, vmft.replay.ReplayableMachine, RestoredChain)}. */
  Recovery recover(PreparedMachine machine, RestoredChain restored) {
    prepareFor(machine);
    Recovery recovery = Recovery.of(parts, machine.machine(), restored);
    durability.continueWith(use(recovery.store()), recovery.off());
    return recovery;
  }

  /** See {@link Recovery#fallBack}. */
  boolean fallBack() {
    return Recovery.fallBack(files);
  }

  /** Tells the arbiter, and returns what to tell the operator. */
  VmftException unusable(StoreException cause) {
    StoreRecord next = seen.nextRecord(id, State.UNUSABLE, cause.getMessage());
    if (seen.faultOf(id).filter(it -> it.why().equals(next.why())).isEmpty()) {
      var unused = write(next);
    }
    return new VmftException(
        Failure.FAILED,
        "cannot recover %s from %s: %s".formatted(name, files.path(), cause.getMessage()),
        cause);
  }

  /** Waits until a store has written everything, and returns false if it has failed instead. */
  static boolean isWritten(Store store) {
    if (!await(store::isWritten, CHECKPOINT)) {
      store.fail(
          "its disk needs more than %d s for a checkpoint".formatted(CHECKPOINT.toSeconds()));
    }
    return store.failure().isEmpty();
  }

  private static boolean await(BooleanSupplier done, Duration patience) {
    long end = System.nanoTime() + patience.toNanos();
    while (!done.getAsBoolean() && System.nanoTime() < end) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
    }
    return done.getAsBoolean();
  }

  /** Tells the replica of the store's progress, and the arbiter of its state, until interrupted. */
  void accompany(RunningReplica replica, Consumer<String> operator) throws InterruptedException {
    onProgress = replica::onStore;
    replica.onStore();
    for (long tick = 1; ; tick++) {
      Durability.Report report = durability.report();
      try {
        if (report.stage() == Stage.FAILED) {
          recordedAsKept = false;
          lapse(replica, report.fault(), operator);
        } else if (report.stage() == Stage.KEPT && (!recordedAsKept || tick % CHECK_TICKS == 0)) {
          recordedAsKept = keep(operator);
        }
      } catch (IOException e) {
        // the replica itself warns of a missing majority
      }
      TimeUnit.MILLISECONDS.sleep(TICK_MILLIS);
    }
  }

  /** Always writes a new version, because an older one that says "kept" may still be on its way. */
  private void lapse(RunningReplica replica, String why, Consumer<String> operator)
      throws IOException, InterruptedException {
    if (write(registry.read(name).machine(name).nextRecord(id, State.LAPSED, why))) {
      operator.accept(
          "WARNING: the store of %s in %s has lapsed: %s. The machine runs on without it."
              .formatted(name, files.path(), why));
      replica.onStoreLapsed();
      while (durability.report().stage() == Stage.FAILED) {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    }
  }

  private boolean keep(Consumer<String> operator) throws IOException {
    MachineRecord machine = registry.read(name).machine(name);
    if (machine.faultOf(id).isEmpty()) {
      return true;
    }
    boolean written = write(machine.nextRecord(id, State.KEPT, ""));
    if (written) {
      operator.accept("This host keeps a store of %s again.".formatted(name));
    }
    return written;
  }

  private boolean write(StoreRecord next) {
    return registry.attempt(registry.records().store(name, next), ANSWER) == Verdict.WON;
  }

  /** The next replica on this host must find the folder at rest. */
  @Override
  public void close() {
    onProgress = () -> {};
    if (store != null) {
      var unused = await(store::isWritten, LAST_WRITES);
      store.fail("the replica has ended");
      unused = await(store::isIdle, LAST_WRITES);
    }
    log.shutdown();
    checkpoints.shutdown();
    rewrites.shutdown();
  }
}
