package vmft.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import vmft.core.Daemon;
import vmft.core.Term;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.nbd.store.BlockStore;
import vmft.replica.runtime.DiskLink;

/**
 * A machine's link to an image file that it changes. A thread carries out the requests in their
 * order, because a flush can take seconds. While it has nothing to do, transfers within the host's
 * memory happen at once: passing them on would take longer.
 */
public final class FileDiskLink implements DiskLink, AutoCloseable {
  /** Longer than a flush takes on a busy disk. */
  private static final long HANG_SECONDS = 10;

  /** Runs after a flush, and before its answer. */
  @FunctionalInterface
  public interface FlushListener {
    void onFlushed(long request) throws IOException;
  }

  private final BlockStore store;
  private final ExecutorService worker = Executors.newSingleThreadExecutor(Daemon.threads("disk"));

  /** Requests that the worker has not answered. */
  private final AtomicInteger passedOn = new AtomicInteger();

  private volatile Listener listener;
  private volatile FlushListener afterFlush = request -> {};
  private volatile boolean machineSaved;
  private final FailedRequests failures =
      new FailedRequests("unless a backup takes over, the guest gets I/O errors");

  /** When the worker began its present request, in monotonic nanoseconds; null while it is idle. */
  private volatile Long busySince;

  /** When the last request has failed; null if none has. */
  private volatile Long failedAt;

  /**
   * @param store is closed by the link
   */
  public FileDiskLink(BlockStore store) {
    this.store = Objects.requireNonNull(store, "store");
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
    long seconds = secondsSince(busySince, 0);
    return seconds >= HANG_SECONDS
        ? Optional.of("the storage has not answered for %d s".formatted(seconds))
        : failures.current();
  }

  /** A full disk still takes some requests, so one failure counts for a while. */
  @Override
  public boolean isSick() {
    return secondsSince(busySince, 0) >= HANG_SECONDS
        || secondsSince(failedAt, Long.MAX_VALUE) < HANG_SECONDS;
  }

  private static long secondsSince(Long nanos, long never) {
    return nanos == null ? never : TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - nanos);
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
    boolean transfer =
        request.operation() == DiskRequest.Operation.READ
            || request.operation() == DiskRequest.Operation.WRITE;
    if (transfer && passedOn.get() == 0 && store.isCached(request.offset(), request.length())) {
      answer(request);
      return;
    }
    passedOn.incrementAndGet();
    try {
      worker.execute(
          () -> {
            busySince = System.nanoTime();
            answer(request);
            busySince = null;
            passedOn.decrementAndGet();
          });
    } catch (RejectedExecutionException e) {
      // The link is closed, so its requests are dropped.
    }
  }

  private void answer(DiskRequest request) {
    byte[] data =
        new byte[request.operation() == DiskRequest.Operation.READ ? request.length() : 0];
    try {
      carryOut(request, data);
      failures.onSuccess(request);
      listener.onAnswer(new DiskAnswer(request.number(), true, data));
    } catch (IOException e) {
      failedAt = System.nanoTime();
      failures.onFailure(request, String.valueOf(e.getMessage()));
      listener.onAnswer(DiskAnswer.failed(request.number()));
    }
  }

  private void carryOut(DiskRequest request, byte[] data) throws IOException {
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
  }

  /** Carries out what has been submitted, unless the storage hangs. */
  @Override
  public void close() {
    boolean mustFlush = machineSaved && !worker.isShutdown();
    worker.shutdown();
    try (BlockStore last = store) {
      if (!worker.awaitTermination(HANG_SECONDS, TimeUnit.SECONDS)) {
        failures.report("the storage hangs, the last writes may be lost");
      }
      if (mustFlush) {
        last.flush();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
