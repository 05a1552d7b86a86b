package vmft.host.agent;

import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import vmft.core.Daemon;
import vmft.core.Version;
import vmft.host.records.Blueprint;
import vmft.replica.Durability;
import vmft.replica.Durability.Timing;
import vmft.replica.runtime.RunningReplica;
import vmft.run.Clearance;
import vmft.run.PreparedMachine;
import vmft.snapshot.Checkpoint;
import vmft.store.Recovery;
import vmft.store.RestoredChain;
import vmft.store.Store;
import vmft.store.StoreFolder;
import vmft.store.StoreLimits;
import vmft.store.linux.Background;
import vmft.trace.TraceException;

/** The store of one replica: its folder and its threads. */
final class ReplicaStore implements AutoCloseable {
  private static final String LOG_THREAD = "store-log";
  private static final long POLL_MILLIS = 5;

  /** The time limit for a checkpoint, which allows for a large machine on a slow disk. */
  private static final Duration CHECKPOINT = Duration.ofSeconds(100);

  private static final Duration LAST_WRITES = Duration.ofSeconds(5);

  /**
   * The pause after a checkpoint, in which the guest fills its caches again and needs the
   * processors for that.
   */
  private static final Duration REFILL = Duration.ofMillis(30);

  /** Lets a benchmark show what a longer log costs. */
  private static final int STRETCH = Integer.getInteger("vmft.checkpointStretch", 1);

  private final StoreFolder files;
  private final Blueprint blueprint;
  private final ExecutorService log = Executors.newSingleThreadExecutor(Daemon.threads(LOG_THREAD));
  private final ExecutorService checkpoints =
      Executors.newSingleThreadExecutor(Background.threads("store-checkpoints", 5));
  private final ExecutorService rewrites =
      Executors.newSingleThreadExecutor(Background.threads("store-rewrites", 10));
  private final Durability durability =
      new Durability(() -> use(Store.create(this.parts)), Timing.DEFAULT.stretched(STRETCH));

  /** The parts of the store, or null until the machine is known. */
  private Store.Parts parts;

  /** The last one; null before the first. */
  private volatile Store store;

  private volatile Runnable onProgress = () -> {};

  ReplicaStore(StoreFolder files, Blueprint blueprint) {
    this.files = files;
    this.blueprint = blueprint;
  }

  Durability durability() {
    return durability;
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

  /** Prepares the store for a machine. A backup gets its first checkpoint when it joins. */
  void prepareFor(PreparedMachine machine, Clearance clearance) {
    parts =
        new Store.Parts(
            files,
            machine.disk().forStore(),
            Version.ofTheBuild(),
            machine.self(),
            machine.guestFiles(),
            StoreLimits.of(blueprint.keep(), (long) blueprint.memoryMiB() << 20),
            job -> submit(log, () -> after(clearance, job)),
            job -> submit(checkpoints, () -> after(clearance, () -> afterRefill(job))),
            job -> submit(rewrites, job),
            System::currentTimeMillis,
            new SecureRandom()::nextInt);
  }

  /** A new store must never lie beside the old volume, as if they belonged together. */
  private void after(Clearance clearance, Runnable job) {
    try {
      clearance.beforeWrite();
    } catch (IOException e) {
      if (store != null) { // otherwise this is its first job, which creates no file
        store.fail("cannot delete the old files: " + TraceException.reason(e));
      }
    }
    job.run();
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

  /**
   * Stores a machine that is about to boot or to continue, before a claim names the store.
   *
   * @return why the store has failed
   */
  Optional<String> begin(PreparedMachine machine) {
    prepareFor(machine, Clearance.NONE);
    Checkpoint at = machine.at();
    if (at == null) {
      machine.machine().powerOn(machine.self().powerOnEpochNanos());
      at = new Checkpoint(0, 0, 0);
    }
    Store first = use(Store.create(parts, machine.machine(), at));
    boolean written = isWritten(first);
    durability.continueWith(first, false);
    return written ? Optional.empty() : first.failure();
  }

  StoreFolder files() {
    return files;
  }

  /** See {@link Recovery#of(Store.Parts, vmft.replay.ReplayableMachine, RestoredChain)}. */
  Recovery recover(PreparedMachine machine, RestoredChain restored) {
    prepareFor(machine, Clearance.NONE);
    Recovery recovery = Recovery.of(parts, machine.machine(), restored);
    durability.continueWith(use(recovery.store()), recovery.off());
    return recovery;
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

  /** Tells the replica of the store's progress from now on. */
  void reportTo(RunningReplica replica) {
    onProgress = replica::onStore;
    replica.onStore();
  }

  /** The next replica on this host must find the folder at rest. */
  @Override
  public void close() {
    onProgress = () -> {};
    if (store != null) {
      var _ = await(store::isWritten, LAST_WRITES);
      store.fail("the replica has ended");
      var _ = await(store::isIdle, LAST_WRITES);
    }
    log.shutdown();
    checkpoints.shutdown();
    rewrites.shutdown();
  }
}
