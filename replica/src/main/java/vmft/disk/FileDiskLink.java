package vmft.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import vmft.core.Daemon;
import vmft.core.Term;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.nbd.store.BlockStore;
import vmft.replica.runtime.DiskLink;
import vmft.volume.DamageException;

/**
 * A machine's link to an image file that it changes. One thread carries out reads and changes in
 * their order. Flushes can take seconds, so they have another one: a flush begins after all earlier
 * requests, and later reads and changes do not wait for it.
 *
 * <p>While both threads are idle, transfers within the host's memory happen at once: passing them
 * on would take longer. During a flush even those can block, on the file system's journal.
 */
public final class FileDiskLink implements DiskLink, AutoCloseable {
  /**
   * The time after which the disk counts as hung. It is longer than a flush takes on a busy disk.
   */
  private static final long HANG_SECONDS = 10;

  private static final int DAMAGE_ATTEMPTS = 2;

  /** The most outstanding requests, which is more than a guest has. */
  private static final int MAX_OUTSTANDING = 4096;

  /** Runs after a flush, and before its answer. */
  @FunctionalInterface
  public interface FlushListener {
    void onFlushed(long request) throws IOException;
  }

  /** A thread that waits for the storage in the replica's place. */
  private static final class Worker {
    private final ExecutorService thread;
    private final LongSupplier clock;
    private final AtomicInteger unfinished = new AtomicInteger();

    /** When it began its present task; null while it has none. */
    private volatile Long busySince;

    Worker(String name, LongSupplier clock) {
      thread = Executors.newSingleThreadExecutor(Daemon.threads(name));
      this.clock = clock;
    }

    boolean isIdle() {
      return unfinished.get() == 0;
    }

    void execute(Runnable task) {
      unfinished.incrementAndGet();
      try {
        thread.execute(() -> {
          busySince = clock.getAsLong();
          task.run();
          busySince = null;
          unfinished.decrementAndGet();
        });
      } catch (RejectedExecutionException e) {
        // The link is closed, so its requests are dropped.
      }
    }

    /** Takes no more tasks. Returns whether the others have ended by the deadline. */
    boolean finish(long deadline) throws InterruptedException {
      thread.shutdown();
      return thread.awaitTermination(deadline - clock.getAsLong(), TimeUnit.NANOSECONDS);
    }
  }

  private final BlockStore store;
  private final LongSupplier clock;
  private final Worker transfers;
  private final Worker flushes;

  private volatile Listener listener;
  private volatile FlushListener afterFlush = request -> {};
  private volatile boolean machineSaved;
  private final FailedRequests failures =
      new FailedRequests("unless a backup takes over, the guest gets I/O errors");

  /** How often recent requests have met a damaged block, by their numbers. */
  private final Map<Long, Integer> damagedRequests = new HashMap<>();

  /** When the last request has failed; null if none has. */
  private volatile Long failedAt;

  /**
   * @param store is closed by the link
   */
  public FileDiskLink(BlockStore store) {
    this(store, System::nanoTime);
  }

  /**
   * @param clock monotonic nanoseconds
   */
  FileDiskLink(BlockStore store, LongSupplier clock) {
    this.store = Objects.requireNonNull(store, "store");
    this.clock = clock;
    transfers = new Worker("disk", clock);
    flushes = new Worker("disk-flush", clock);
  }

  /** Sets the listener that receives one line for each fault. */
  public void onFault(Consumer<String> to) {
    failures.reportTo(to);
  }

  public void afterFlush(FlushListener to) {
    afterFlush = to;
  }

  /** Why the disk does not serve the guest now, in one line. */
  public Optional<String> fault() {
    long seconds = busySeconds();
    return seconds >= HANG_SECONDS
        ? Optional.of("the storage has not answered for %d s".formatted(seconds))
        : failures.current();
  }

  /** A full disk still takes some requests, so one failure counts for a while. */
  @Override
  public boolean isSick() {
    return busySeconds() >= HANG_SECONDS || secondsSince(failedAt, Long.MAX_VALUE) < HANG_SECONDS;
  }

  private long busySeconds() {
    return Math.max(secondsSince(transfers.busySince, 0), secondsSince(flushes.busySince, 0));
  }

  private long secondsSince(Long nanos, long never) {
    return nanos == null ? never : TimeUnit.NANOSECONDS.toSeconds(clock.getAsLong() - nanos);
  }

  @Override
  public void onMachineSaved() {
    machineSaved = true;
  }

  @Override
  public void listen(Listener to) {
    listener = to;
  }

  @Override
  public void open(Term term) {
    listener.onOpened();
  }

  @Override
  public void submit(DiskRequest request) {
    if (request.operation() == DiskRequest.Operation.FLUSH) {
      afterTransfers(() -> flushes.execute(() -> answer(request, this::carryOut)));
    } else if (!transfers.isIdle() || !flushes.isIdle() || !answer(request, this::tryAtOnce)) {
      transfers.execute(() -> answer(request, this::carryOut));
    }
  }

  private void afterTransfers(Runnable step) {
    if (transfers.isIdle()) {
      step.run();
    } else {
      transfers.execute(step);
    }
  }

  /** One way to carry out a request; it returns whether it has. */
  @FunctionalInterface
  private interface Attempt {
    boolean run(DiskRequest request, byte[] data) throws IOException;
  }

  /** Returns whether the request has its answer. */
  private boolean answer(DiskRequest request, Attempt attempt) {
    byte[] data =
        new byte[request.operation() == DiskRequest.Operation.READ ? request.length() : 0];
    try {
      if (!attempt.run(request, data)) {
        return false;
      }
      failures.onSuccess(request);
      deliver(new DiskAnswer(request.number(), true, data));
    } catch (DamageException e) {
      onDamage(request, e);
      deliver(DiskAnswer.failed(request.number()));
    } catch (IOException e) {
      failedAt = clock.getAsLong();
      failures.onFailure(request, String.valueOf(e.getMessage()));
      deliver(DiskAnswer.failed(request.number()));
    }
    return true;
  }

  /**
   * The replica leaves a damaged block like a sick disk, unless its partner lacks that block, too.
   * A backup then repeats the request until the log says that it has failed on the primary. If that
   * takes long, the primary had the block and has overwritten it since.
   */
  private synchronized void onDamage(DiskRequest request, DamageException damage) {
    int attempts = damagedRequests.merge(request.number(), 1, Integer::sum);
    damagedRequests.keySet().removeIf(it -> it < request.number() - MAX_OUTSTANDING);
    if (!damage.isEverywhere() || attempts > DAMAGE_ATTEMPTS) {
      failedAt = clock.getAsLong();
    }
    failures.report(damage.getMessage());
  }

  private boolean tryAtOnce(DiskRequest request, byte[] data) throws IOException {
    return switch (request.operation()) {
      case READ -> store.readAtOnce(request.offset(), ByteBuffer.wrap(data));
      case WRITE -> store.writeAtOnce(request.offset(), ByteBuffer.wrap(request.data()));
      default -> false;
    };
  }

  /** The listener takes one call at a time. */
  private synchronized void deliver(DiskAnswer answer) {
    listener.onAnswer(answer);
  }

  private boolean carryOut(DiskRequest request, byte[] data) throws IOException {
    long offset = request.offset();
    int length = request.length();
    switch (request.operation()) {
      case READ -> store.read(offset, ByteBuffer.wrap(data));
      case WRITE -> store.write(offset, ByteBuffer.wrap(request.data()));
      case FLUSH -> {
        store.flush();
        afterFlush.onFlushed(request.number());
      }
      case DISCARD -> store.trim(offset, length);
      case WRITE_ZEROES -> store.writeZeroes(offset, length, false);
      case WRITE_ZEROES_AND_UNMAP -> store.writeZeroes(offset, length, true);
    }
    return true;
  }

  /** Carries out what has been submitted, unless the storage hangs. */
  @Override
  public void close() {
    boolean mustFlush = machineSaved && !transfers.thread.isShutdown();
    long deadline = clock.getAsLong() + TimeUnit.SECONDS.toNanos(HANG_SECONDS);
    try (BlockStore last = store) {
      // In this order, because flushes may still wait among the transfers.
      if (!transfers.finish(deadline) || !flushes.finish(deadline)) {
        failures.report("the storage hangs, the last writes may be lost");
      }
      if (mustFlush) {
        last.flush();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      flushes.thread.shutdown();
    }
  }
}
