package vmft.disk;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import vmft.core.ByteRange;
import vmft.core.Daemon;
import vmft.core.Term;
import vmft.device.disk.DiskRequest;
import vmft.nbd.BlockDigest;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.DiskCopy;
import vmft.replica.runtime.DiskLink;
import vmft.volume.Layout;

/**
 * A joining replica's link to its separate disk, which has to become equal to the live replica's.
 *
 * <p>The copy starts with the first request, a flush, which the replica makes once it has received
 * the machine's state. The live disk then has at least every write that was complete in that state.
 * The replica repeats all later ones in order, so it does not matter which of them the copy has.
 * The answer to the first request tells it that everything has been copied.
 *
 * <p>A newer release repeats no writes. It {@linkplain #copyAgain copies again} what they changed.
 */
public final class CopyingDiskLink implements DiskLink, AutoCloseable {
  /** The size of a chunk. It is small, because a request may have to wait for one. */
  private static final int CHUNK = Layout.REGION_BYTES;

  private static final long TIMEOUT = TimeUnit.SECONDS.toNanos(30);

  /** Connects to the live replica's disk. */
  @FunctionalInterface
  public interface Source {
    /** The copy then gets at least every write that the machine has seen complete. */
    Copier open() throws IOException;
  }

  /** Makes parts of the replica's disk equal to the live replica's. Thread-safe. */
  public interface Copier extends Closeable {
    /** Names large ranges that need no copy. */
    void findEqual(DiskCopy.Ranges found) throws IOException;

    /** Needs no flush. */
    void copy(ByteRange chunk) throws IOException;

    /**
     * Returns a copier for disks without checksums, which have to be read.
     *
     * @param view of the live replica's disk; closed with the result
     */
    static Copier between(BlockStore view, BlockStore own) {
      return new Copier() {
        @Override
        public void findEqual(DiskCopy.Ranges found) throws IOException {
          DiskCopy.findCommonHoles(own, view, found);
        }

        @Override
        public void copy(ByteRange chunk) throws IOException {
          DiskCopy.level(view, own, chunk.offset(), (int) chunk.length());
        }

        @Override
        public void close() throws IOException {
          view.close();
        }
      };
    }
  }

  private final DiskLink link;
  private final long bytes;
  private final Source source;
  private final Consumer<String> operator;
  private volatile Listener listener;
  private volatile LongConsumer whenCurrent = requests -> {};

  /** The present or last one; null before the first request. */
  private volatile Pass pass;

  private final AtomicBoolean ended = new AtomicBoolean();

  /**
   * @param link to the replica's own disk
   * @param bytes of that disk
   * @param operator learns in one line that the copy is complete
   */
  public CopyingDiskLink(DiskLink link, long bytes, Source source, Consumer<String> operator) {
    this.link = link;
    this.bytes = bytes;
    this.source = source;
    this.operator = operator;
  }

  /**
   * Sets what happens once the disk is one that the machine could start from. Before that, the
   * replay may overwrite copied blocks with older data.
   */
  public void whenCurrent(LongConsumer action) {
    whenCurrent = action;
  }

  @Override
  public void onCurrent(long requests) {
    whenCurrent.accept(requests);
  }

  @Override
  public void onMachineSaved() {
    link.onMachineSaved();
  }

  @Override
  public void listen(Listener to) {
    listener = to;
    link.listen(to);
  }

  @Override
  public void open(Term term) {
    link.open(term);
  }

  @Override
  public void submit(DiskRequest request) {
    if (pass == null) {
      pass =
          new Pass(
              CHUNK,
              () -> {
                operator.accept("the disk has been copied from the live replica");
                link.submit(request);
              });
      pass.beginWhole();
    } else {
      pass.submit(request);
    }
  }

  @Override
  public void copyAgain(List<ByteRange> ranges, DiskRequest flush) {
    pass = new Pass(BlockDigest.BLOCK_BYTES, () -> link.submit(flush));
    pass.begin(ranges);
  }

  /** Copies parts of the disk from one connection to the live replica's. */
  private final class Pass {
    private final int chunkBytes;
    private final Runnable whenComplete;
    private final ExecutorService threads =
        Executors.newFixedThreadPool(CopyOrder.MAX_COPYING, Daemon.threads("disk-copy"));
    private final CompletableFuture<Copier> copier =
        CompletableFuture.supplyAsync(CopyingDiskLink.this::openSource, threads);

    /** Guarded by this object. */
    private final CopyOrder order;

    private volatile boolean complete;
    private volatile long copiedAt = System.nanoTime();
    private final AtomicBoolean closed = new AtomicBoolean();

    Pass(int chunkBytes, Runnable whenComplete) {
      this.chunkBytes = chunkBytes;
      this.whenComplete = whenComplete;
      this.order = new CopyOrder(bytes, chunkBytes, this::copyLater);
    }

    /** Most of a disk is equal or empty, and each chunk would cost a round trip. */
    synchronized void beginWhole() {
      threads.execute(this::skipEqual);
      begin(List.of(new ByteRange(0, Long.MAX_VALUE)));
    }

    private void skipEqual() {
      try {
        copier.join().findEqual(this::skip);
      } catch (IOException | CompletionException e) {
        // The copy has ended, or will meet the same fault.
      }
    }

    private synchronized void skip(ByteRange equal) throws IOException {
      if (closed.get()) {
        throw new ClosedChannelException();
      }
      order.skip(equal);
    }

    synchronized void begin(List<ByteRange> ranges) {
      order.limitTo(ranges);
      order.begin();
      endIfComplete();
    }

    void submit(DiskRequest request) {
      if (complete) {
        link.submit(request);
        return;
      }
      synchronized (this) {
        order.await(request.offset(), request.length(), () -> link.submit(request));
      }
    }

    private void copyLater(int chunk) {
      try {
        threads.execute(() -> copy(chunk));
      } catch (RejectedExecutionException e) {
        // closed or failed
      }
    }

    private void copy(int chunk) {
      try {
        long offset = (long) chunk * chunkBytes;
        copier.join().copy(new ByteRange(offset, Math.min(bytes, offset + chunkBytes)));
        copiedAt = System.nanoTime();
        synchronized (this) {
          order.onCopied(chunk);
          endIfComplete();
        }
      } catch (IOException e) {
        fail(e.getMessage());
      } catch (CompletionException e) {
        fail(e.getCause().getMessage());
      }
    }

    private void endIfComplete() {
      if (order.isComplete()) {
        complete = true;
        close();
        whenComplete.run();
      }
    }

    boolean standsStill() {
      return !complete && System.nanoTime() - copiedAt > TIMEOUT;
    }

    void close() {
      if (!closed.getAndSet(true)) {
        threads.shutdown();
        // Closing a client takes time. The copy only read from it, so a failure loses nothing.
        var _ = copier.thenAcceptAsync(CopyingDiskLink::close, Daemon.executor("copier-closer"));
      }
    }
  }

  private Copier openSource() {
    try {
      return source.open();
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  /** The replica ends; another one can continue the copy with what is still different. */
  private void fail(String why) {
    if (!ended.getAndSet(true)) {
      close();
      listener.onLost("cannot copy the live replica's disk: " + why);
    }
  }

  @Override
  public boolean isSick() {
    return link.isSick();
  }

  @Override
  public boolean isReachable() {
    if (pass != null && pass.standsStill()) {
      fail("nothing has arrived for 30 s");
    }
    return link.isReachable();
  }

  /** Ends the copy. The link to the disk stays usable if the copy is complete. */
  @Override
  public void close() {
    ended.set(true);
    if (pass != null) {
      pass.close();
    }
  }

  private static void close(Copier copier) {
    try {
      copier.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
