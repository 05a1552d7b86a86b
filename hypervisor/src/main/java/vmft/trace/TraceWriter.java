package vmft.trace;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.core.Daemon;
import vmft.core.DurableFile;
import vmft.log.EntryEncoder;
import vmft.log.LogEntry;
import vmft.log.LogPosition;

/**
 * Writes a log to a trace file. {@link #append} only packs the entry in memory; a thread compresses
 * the blocks and writes them, at least once a second, so a killed process loses about a second.
 *
 * <p>Neither a write error nor a slow disk may stop the machine: it is reported once, and later
 * entries are dropped. Methods may be called from any thread.
 */
public final class TraceWriter implements AutoCloseable {
  /** Blocks waiting for a disk that {@link #keepsUp}: about 1 MiB. */
  private static final int COMFORTABLE_BLOCKS = 16;

  /**
   * Blocks waiting for the disk: about 32 MiB, enough for a stall of a minute at usual rates. When
   * the queue is full, the trace ends, because one with gaps is worthless.
   */
  static final int MAX_QUEUED_BLOCKS = 512;

  private static final long MAX_BLOCK_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long POLL_MILLIS = 100;
  private static final String CONSEQUENCE = "; tracing has stopped, the machine continues";
  private static final long CLOSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Packed entries on their way to the file. */
  private record Block(LogPosition first, long firstCount, int entryCount, byte[] packed) {}

  // The current block and the queue are guarded by this object's monitor.
  private final EntryEncoder current = new EntryEncoder();
  private final Deque<Block> queue = new ArrayDeque<>();
  private LogPosition first = LogPosition.START;
  private long firstCount;
  private long startedNanos;
  private boolean closed;
  private boolean failed;
  private boolean unfinished;

  // The file is used by the writer thread only, once that has started.
  private final WritableByteChannel file;
  private final List<TraceBlock> index = new ArrayList<>();
  private long fileSize;

  private final Consumer<String> onFailure;
  private final Thread thread = Daemon.unstarted("trace-writer", this::run);

  private TraceWriter(WritableByteChannel file, Consumer<String> onFailure) {
    this.file = file;
    this.onFailure = onFailure;
  }

  /**
   * Starts a trace file and replaces an existing one. Only this user can read a new file, because
   * it holds all input of the guest.
   *
   * @param onFailure receives one line, at most once, if the file can no longer be written
   */
  public static TraceWriter create(Path path, TraceHeader header, Consumer<String> onFailure)
      throws TraceException {
    try {
      WritableByteChannel file = DurableFile.start(path, DurableFile.PRIVATE);
      try {
        return create(file, header, failure -> onFailure.accept("trace " + path + ": " + failure));
      } catch (IOException e) {
        if (Files.isRegularFile(
            path, LinkOption.NOFOLLOW_LINKS)) { // it is no trace without its header
          Files.delete(path);
        }
        throw e;
      }
    } catch (IOException e) {
      throw new TraceException(path, "cannot be written: " + TraceException.reason(e));
    }
  }

  static TraceWriter create(
      WritableByteChannel file, TraceHeader header, Consumer<String> onFailure) throws IOException {
    TraceWriter writer = new TraceWriter(file, onFailure);
    try {
      writer.write(TraceHeader.preamble());
      writer.write(header.toSection().encode());
    } catch (IOException e) {
      file.close();
      throw e;
    }
    writer.thread.start();
    return writer;
  }

  /**
   * Continues a complete trace file without its last entries.
   *
   * @param onFailure as in {@link #create}
   */
  public static TraceWriter resume(Path path, long dropped, Consumer<String> onFailure)
      throws IOException {
    if (!Files.isRegularFile(path)) {
      throw new IOException("it is no regular file");
    }
    try (TraceReader old = TraceReader.open(path)) {
      List<TraceBlock> blocks = old.blocks();
      long kept = blocks.get(blocks.size() - 1).end().value() - dropped;
      int number = blocks.size() - 1;
      while (blocks.get(number).first().value() > kept) {
        number--;
      }
      TraceBlock cut = blocks.get(number);
      List<LogEntry> again = old.entries(cut).subList(0, (int) (kept - cut.first().value()));
      FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE);
      TraceWriter writer =
          new TraceWriter(file, failure -> onFailure.accept("trace " + path + ": " + failure));
      try {
        file.truncate(cut.offset()).position(cut.offset());
      } catch (IOException e) {
        file.close();
        throw e;
      }
      writer.index.addAll(blocks.subList(0, number));
      writer.fileSize = cut.offset();
      writer.first = cut.first();
      again.forEach(writer::append);
      writer.thread.start();
      return writer;
    }
  }

  /** Whether the disk is fast enough. Those who can wait should, to get a complete trace. */
  public synchronized boolean keepsUp() {
    return failed || queue.size() < COMFORTABLE_BLOCKS;
  }

  /** Adds the next entry of the log. Never blocks. */
  public synchronized void append(LogEntry entry) {
    if (closed || failed) {
      return;
    }
    if (current.entryCount() == 0) {
      firstCount = entry.count();
      startedNanos = System.nanoTime();
    }
    current.append(entry);
    if (current.sizeInBytes() >= TraceBlock.FULL_AT_BYTES) {
      endBlock();
    }
  }

  /** Queues the current block. If there is no room, the trace ends with the last one that fits. */
  synchronized void endBlock() {
    if (current.entryCount() == 0) { // the writer thread has taken it
      return;
    }
    Block block = takeCurrent();
    if (queue.size() < MAX_QUEUED_BLOCKS) {
      queue.add(block);
    } else {
      failed = true;
      onFailure.accept("the disk is too slow" + CONSEQUENCE);
    }
    notifyAll();
  }

  private Block takeCurrent() {
    int entryCount = current.entryCount();
    Block block = new Block(first, firstCount, entryCount, current.take());
    first = first.plus(entryCount);
    return block;
  }

  /**
   * Writes the remaining entries, the index and the end mark. Blocks until the file is durable. If
   * the disk hangs, reports that after 10 seconds. Further calls do no harm.
   */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      notifyAll();
    }
    boolean interrupted = false;
    long deadline = System.nanoTime() + CLOSE_TIMEOUT_NANOS;
    while (thread.isAlive() && System.nanoTime() < deadline) {
      try {
        thread.join(POLL_MILLIS);
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (thread.isAlive() && markFailed()) {
      onFailure.accept("the disk is too slow; the end of the trace may be missing");
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** As {@link #close}, but without the end mark, so that readers know that the log broke off. */
  public void closeUnfinished() {
    synchronized (this) {
      unfinished = true;
    }
    close();
  }

  private void run() {
    try (file) {
      for (Block block = nextBlock(); block != null; block = nextBlock()) {
        TraceBlock described =
            new TraceBlock(
                fileSize,
                block.first(),
                block.firstCount(),
                block.entryCount(),
                System.currentTimeMillis());
        index.add(described);
        write(described.toSection(block.packed()).encode());
      }
      if (isComplete()) {
        writeIndex();
      }
    } catch (IOException e) {
      fail(TraceException.reason(e));
    } catch (InterruptedException | RuntimeException | LinkageError e) {
      // A bug or a broken installation. Even then the machine must not wait for this thread.
      fail(e.toString());
    }
  }

  /** Waits for the next block to write; null once the writer is closed and nothing is left. */
  private synchronized Block nextBlock() throws InterruptedException {
    while (true) {
      if (!queue.isEmpty()) {
        notifyAll();
        return queue.remove();
      }
      if (current.entryCount() > 0
          && (closed || System.nanoTime() - startedNanos >= MAX_BLOCK_AGE_NANOS)) {
        return takeCurrent();
      }
      if (closed || failed) {
        return null;
      }
      wait(POLL_MILLIS);
    }
  }

  /** Whether the file has or will get every entry. */
  public synchronized boolean isComplete() {
    return !failed && !unfinished;
  }

  private void writeIndex() throws IOException {
    long indexOffset = fileSize;
    ByteBuffer blocks =
        ByteBuffer.allocate(Math.multiplyExact(index.size(), TraceBlock.INDEX_ENTRY_BYTES));
    index.forEach(block -> block.putTo(blocks));
    write(new TraceSection(TraceSection.Kind.INDEX, blocks.flip()).encode());
    ByteBuffer footer = ByteBuffer.allocate(Long.BYTES).putLong(indexOffset).flip();
    write(new TraceSection(TraceSection.Kind.FOOTER, footer).encode());
  }

  private void write(ByteBuffer bytes) throws IOException {
    fileSize += bytes.remaining();
    while (bytes.hasRemaining()) {
      file.write(bytes);
    }
  }

  private void fail(String reason) {
    boolean isFirst;
    synchronized (this) {
      isFirst = markFailed();
      queue.clear();
      notifyAll();
    }
    if (isFirst) {
      onFailure.accept(reason + CONSEQUENCE);
    }
  }

  /** Returns whether this is the first failure. */
  private synchronized boolean markFailed() {
    boolean isFirst = !failed;
    failed = true;
    return isFirst;
  }
}
