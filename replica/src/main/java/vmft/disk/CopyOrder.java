package vmft.disk;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.IntConsumer;
import vmft.core.ByteRange;

/**
 * The order in which a joining replica copies its disk, chunk by chunk, while it replays. A request
 * waits for the chunks that it touches, and these come first. So no copy ever overwrites what the
 * replayed guest has written. Not thread-safe.
 */
public final class CopyOrder {
  /**
   * The most chunks that are copied at once, which is enough to keep two disk servers and the
   * network between them busy.
   */
  static final int MAX_COPYING = 4;

  private final int chunks;
  private final int chunkBytes;
  private final IntConsumer copier;
  private final BitSet begun = new BitSet();
  private final BitSet copied = new BitSet();
  private final List<Waiting> waiting = new ArrayList<>();
  private int copying;

  /**
   * A request that waits for its chunks.
   *
   * @param end exclusive
   */
  private record Waiting(int first, int end, Runnable request) {}

  /**
   * @param bytes size of the disk
   * @param copier starts to copy the chunk of this number; {@link #onCopied} must follow later
   */
  public CopyOrder(long bytes, int chunkBytes, IntConsumer copier) {
    this.chunks = Math.toIntExact((bytes + chunkBytes - 1) / chunkBytes);
    this.chunkBytes = chunkBytes;
    this.copier = copier;
  }

  /** Leaves out the chunks that have nothing of these ranges; before {@link #begin}. */
  public void limitTo(List<ByteRange> ranges) {
    copied.set(0, chunks);
    for (ByteRange range : ranges) {
      long first = Math.min(chunks, range.offset() / chunkBytes);
      long end = Math.min(chunks, (range.end() - 1) / chunkBytes + 1);
      copied.clear((int) first, (int) end);
    }
    begun.or(copied);
  }

  /**
   * Leaves out the chunks within a range in which the disks were found equal. A chunk whose copy
   * has begun may have changed since, and stays.
   */
  public void skip(ByteRange equal) {
    long end = Math.min(chunks, equal.end() / chunkBytes);
    for (long chunk = (equal.offset() + chunkBytes - 1) / chunkBytes; chunk < end; chunk++) {
      if (!begun.get((int) chunk)) {
        begun.set((int) chunk);
        copied.set((int) chunk);
      }
    }
    runCopied();
  }

  /** Starts to copy. */
  public void begin() {
    for (int chunk = next(); copying < MAX_COPYING && chunk < chunks; chunk = next()) {
      begun.set(chunk);
      copying++;
      copier.accept(chunk);
    }
  }

  /** The next chunk to copy; the number of chunks if all have been begun. */
  private int next() {
    for (Waiting request : waiting) {
      int chunk = begun.nextClearBit(request.first);
      if (chunk < request.end) {
        return chunk;
      }
    }
    return begun.nextClearBit(0);
  }

  /** Runs a request as soon as its range has been copied. */
  public void await(long offset, long length, Runnable request) {
    int end = (int) ((offset + length + chunkBytes - 1) / chunkBytes);
    waiting.add(new Waiting((int) (offset / chunkBytes), end, request));
    runCopied();
    begin();
  }

  public void onCopied(int chunk) {
    copying--;
    copied.set(chunk);
    runCopied();
    begin();
  }

  private void runCopied() {
    List<Waiting> ready =
        waiting.stream().filter(it -> copied.nextClearBit(it.first) >= it.end).toList();
    waiting.removeAll(ready);
    ready.forEach(it -> it.request.run());
  }

  public boolean isComplete() {
    return copied.nextClearBit(0) >= chunks;
  }
}
