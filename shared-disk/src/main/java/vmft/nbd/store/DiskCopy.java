package vmft.nbd.store;

import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import vmft.core.ByteRange;
import vmft.core.Daemon;
import vmft.core.DurableFile;
import vmft.core.Program;
import vmft.core.Sha256;
import vmft.nbd.BlockDigest;
import vmft.nbd.wire.ChunkPayload;

/** Copies, synchronizes and compares disks, with several requests in flight. */
public final class DiskCopy {
  /** What a client must ask its server for, so that it can find holes and compare the rest. */
  public static final List<String> CONTEXTS =
      Stream.concat(Stream.of(ChunkPayload.Extent.ALLOCATION), BlockDigest.CONTEXTS.stream())
          .toList();

  private static final int BLOCK = BlockDigest.BLOCK_BYTES;
  private static final int COPY_STEP = 16 * BLOCK;
  private static final int COPY_THREADS = 16;
  private static final int COMPARE_STEP = 64 * BLOCK;

  /** Few, because computing digests keeps the server's threads busy. */
  private static final int COMPARE_THREADS = 4;

  /** The length of an NBD request has 32 bits. */
  private static final long EXTENTS_STEP = 1L << 30;

  private static final long PROGRESS_MILLIS = 250;

  private DiskCopy() {}

  /** Receives the progress, on the thread that started the copy. */
  @FunctionalInterface
  public interface Progress {
    Progress NONE = (done, total, stallReason) -> {};

    /**
     * @param done in bytes
     * @param stallReason why nothing moves; empty if nothing is blocked
     */
    void at(long done, long total, String stallReason);
  }

  /** Copies a whole disk and flushes it. Holes and zeros become holes. */
  public static void copy(BlockStore from, BlockStore to, Progress progress) throws IOException {
    check(from, to);
    to.dropCache();
    Step step =
        (offset, length) -> {
          long end = offset + length;
          for (long at = offset; at < end; ) {
            for (BlockStore.Extent extent : from.extents(at, end - at)) {
              if (extent.hole()) {
                to.writeZeroes(at, extent.length(), true);
              } else {
                copyRange(from, to, at, (int) extent.length());
              }
              at += extent.length();
            }
          }
        };
    forEachStep(COPY_STEP, COPY_THREADS, step, progress, from, to);
    to.flush();
  }

  /**
   * Copies an image without taking its lock, and leaves holes where it has zeros.
   *
   * @param to is replaced; only this user can read it
   * @return the copy, open
   */
  public static BlockStore copyImage(Path from, Path to) throws IOException {
    try (FileChannel source = FileChannel.open(from)) {
      DurableFile.replace(to, new byte[0], DurableFile.PRIVATE);
      DurableFile.resize(to, source.size());
      BlockStore copy = FileStore.open(to, false);
      try {
        ByteBuffer block = ByteBuffer.allocateDirect(BLOCK);
        for (long offset = 0; offset < copy.bytes(); offset += block.limit()) {
          if (source.read(block.clear(), offset) < 0) {
            throw new EOFException("the image has shrunk");
          }
          if (!FileStore.isZero(block.flip())) {
            copy.write(offset, block.slice());
          }
        }
        return copy;
      } catch (IOException e) {
        copy.close();
        throw e;
      }
    }
  }

  /**
   * Makes one disk equal to another by copying the blocks that differ, and flushes it. After an
   * interruption, the next call continues with what is still different.
   *
   * @return the number of bytes copied
   */
  public static long level(BlockStore from, BlockStore to, Progress progress) throws IOException {
    check(from, to);
    to.dropCache();
    AtomicLong copied = new AtomicLong();
    Step step = (offset, length) -> copied.addAndGet(level(from, to, offset, length));
    forEachStep(COMPARE_STEP, COMPARE_THREADS, step, progress, from, to);
    to.flush();
    return copied.get();
  }

  /**
   * Does the same with a part of the disks, without a flush.
   *
   * @param offset a multiple of {@link BlockDigest#BLOCK_BYTES}, like the length unless the range
   *     ends with the disk
   */
  public static long level(BlockStore from, BlockStore to, long offset, int length)
      throws IOException {
    long copied = 0;
    List<BlockDigest> wanted = from.digests(offset, length);
    List<BlockDigest> found = to.digests(offset, length);
    for (int first = 0, end; first < wanted.size(); first = Math.max(end, first + 1)) {
      end = first;
      while (end < wanted.size()
          && end - first < COPY_STEP / BLOCK
          && !wanted.get(end).equals(found.get(end))) {
        end++;
      }
      if (end > first) {
        int bytes = Math.min(end * BLOCK, length) - first * BLOCK;
        copyRange(from, to, offset + (long) first * BLOCK, bytes);
        copied += bytes;
      }
    }
    return copied;
  }

  /** Receives ranges, in ascending order. */
  @FunctionalInterface
  public interface Ranges {
    void add(ByteRange range) throws IOException;
  }

  /**
   * Finds large ranges that need no comparison, because both disks have holes there.
   *
   * @param other is asked only where the first disk has a hole
   */
  public static void findCommonHoles(BlockStore one, BlockStore other, Ranges found)
      throws IOException {
    findHoles(one, new ByteRange(0, one.bytes()), hole -> findHoles(other, hole, found));
  }

  private static void findHoles(BlockStore disk, ByteRange range, Ranges found) throws IOException {
    for (long at = range.offset(); at < range.end(); ) {
      // A server may compute the digests of COMPARE_STEP bytes to answer one question, so each
      // question advances at least that far.
      long next = at + COMPARE_STEP;
      for (BlockStore.Extent extent : disk.extents(at, Math.min(EXTENTS_STEP, range.end() - at))) {
        if (extent.hole() && extent.length() >= COMPARE_STEP) {
          found.add(new ByteRange(at, at + extent.length()));
        }
        at += extent.length();
      }
      at = Math.max(at, next);
    }
  }

  /**
   * Computes a digest of a disk's size and content. No one may write to the disk meanwhile.
   *
   * @return 64 hexadecimal digits
   */
  public static String digest(BlockStore store, Progress progress) throws IOException {
    int steps = (int) ((store.bytes() + COMPARE_STEP - 1) / COMPARE_STEP);
    long[] digests = new long[1 + 2 * steps];
    digests[0] = store.bytes();
    Step step =
        (offset, length) -> {
          BlockDigest digest =
              BlockDigest.of(
                  bytes(
                      store.digests(offset, length).stream()
                          .flatMap(it -> Stream.of(it.high(), it.low()))
                          .mapToLong(it -> it)
                          .toArray()));
          int at = 1 + 2 * (int) (offset / COMPARE_STEP);
          digests[at] = digest.high();
          digests[at + 1] = digest.low();
        };
    forEachStep(COMPARE_STEP, COMPARE_THREADS, step, progress, store);
    return HexFormat.of().formatHex(Sha256.create().digest(bytes(digests).array()));
  }

  private static ByteBuffer bytes(long[] values) {
    ByteBuffer bytes = ByteBuffer.allocate(values.length * Long.BYTES);
    bytes.asLongBuffer().put(values);
    return bytes;
  }

  private static void check(BlockStore from, BlockStore to) throws IOException {
    if (from.bytes() != to.bytes()) {
      throw new IOException(
          "expected disks of the same size, found %d and %d bytes"
              .formatted(from.bytes(), to.bytes()));
    }
    if (to.readOnly()) {
      throw new IOException(
          Program.named(
              "the disk to copy to is read-only; if it belongs to a machine, only that machine may"
                  + " write to it. To restore it, stop the machine and the disk server, and copy to the"
                  + " image file; a volume takes ./vmft up --volume-from"));
    }
  }

  private static void copyRange(BlockStore from, BlockStore to, long offset, int length)
      throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    from.read(offset, bytes);
    writeSparsely(to, offset, bytes.clear(), BLOCK);
  }

  /** Writes a buffer from its start to its limit; blocks of zeros of this size become holes. */
  public static void writeSparsely(BlockStore to, long offset, ByteBuffer bytes, int blockBytes)
      throws IOException {
    int length = bytes.limit();
    IntPredicate isZero =
        at -> FileStore.isZero(bytes.slice(at, Math.min(blockBytes, length - at)));
    for (int start = 0, end = 0; start < length; start = end) {
      boolean zero = isZero.test(start);
      while (end < length && isZero.test(end) == zero) {
        end = Math.min(end + blockBytes, length);
      }
      if (zero) {
        to.writeZeroes(offset + start, end - start, true);
      } else {
        to.write(offset + start, bytes.slice(start, end - start));
      }
    }
  }

  @FunctionalInterface
  private interface Step {
    void run(long offset, int length) throws IOException;
  }

  /** Runs a step for each range of the first disk, until all are done or one fails. */
  private static void forEachStep(
      int stepBytes, int threads, Step step, Progress progress, BlockStore... stores)
      throws IOException {
    long total = stores[0].bytes();
    AtomicLong next = new AtomicLong();
    AtomicLong done = new AtomicLong();
    AtomicBoolean stopped = new AtomicBoolean();
    ExecutorService pool = Executors.newFixedThreadPool(threads, Daemon.threads("disk-copy"));
    CompletionService<Void> workers = new ExecutorCompletionService<>(pool);
    for (int i = 0; i < threads; i++) {
      workers.submit(() -> {
        for (long at = next.getAndAdd(stepBytes);
            at < total && !stopped.get();
            at = next.getAndAdd(stepBytes)) {
          int length = (int) Math.min(stepBytes, total - at);
          step.run(at, length);
          done.addAndGet(length);
        }
        return null;
      });
    }
    try {
      int running = threads;
      while (running > 0) {
        Future<Void> ended = workers.poll(PROGRESS_MILLIS, TimeUnit.MILLISECONDS);
        if (ended != null) {
          ended.get();
          running--;
        }
        progress.at(done.get(), total, stallReason(stores));
      }
    } catch (ExecutionException e) {
      throw new IOException(e.getCause().getMessage(), e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    } finally {
      stopped.set(true);
      pool.shutdown();
    }
  }

  private static String stallReason(BlockStore... stores) {
    return Stream.of(stores)
        .map(BlockStore::stallReason)
        .filter(it -> !it.isEmpty())
        .findFirst()
        .orElse("");
  }
}
