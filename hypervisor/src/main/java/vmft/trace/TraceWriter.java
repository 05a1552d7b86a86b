package vmft.trace;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.core.Daemon;
import vmft.core.DurableFile;
import vmft.engine.GuestClock;
import vmft.log.EntryEncoder;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.log.Mark;
import vmft.log.MarkSink;

/**
 * Writes a log to a trace file. {@link #append} only packs the entry in memory; a thread compresses
 * the blocks and writes them, at least once a second, so a killed process loses about a second.
 *
 * <p>Neither a write error nor a slow disk may stop the machine: it is reported once, and later
 * entries are dropped. Methods may be called from any thread.
 */
public final class TraceWriter implements MarkSink, AutoCloseable {
  /** Blocks waiting for a disk that {@link #keepsUp}: about 1 MiB. */
  private static final int COMFORTABLE_BLOCKS = 16;

  /**
   * Blocks waiting for the disk: about 32 MiB and their marks, enough for a stall of a minute at
   * usual rates. When the queue is full, the trace ends, because one with gaps is worthless.
   */
  static final int MAX_QUEUED_BLOCKS = 512;

  private static final long MAX_BLOCK_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long POLL_MILLIS = 100;
  private static final String CONSEQUENCE = "; tracing has stopped, the machine continues";

  /** The longest wait for the end of the file: the same stall that the queue outlasts. */
  private static final long CLOSE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Packed entries and the marks made meanwhile, on their way to the file. One may be empty. */
  private record Block(
      LogPosition first, long firstCount, int entryCount, byte[] packed, List<Mark> marks) {}

  // The current block and the queue are guarded by this object's monitor.
  private final EntryEncoder current = new EntryEncoder();
  private final Deque<Block> queue = new ArrayDeque<>();
  private final List<Mark> marks = new ArrayList<>();
  private final ClockMarks clock = new ClockMarks(this::add);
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

  /** When the trace was started, in monotonic nanoseconds. */
  private final long originNanos;

  private final Consumer<String> onFailure;
  private final Thread thread = Daemon.unstarted("trace-writer", this::run);

  private TraceWriter(WritableByteChannel file, TraceHeader header, Consumer<String> onFailure) {
    Duration age = Duration.between(Instant.ofEpochMilli(header.startedAtMillis()), Instant.now());
    this.originNanos = System.nanoTime() - TimeUnit.NANOSECONDS.convert(age);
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
      WritableByteChannel file = DurableFile.start(path);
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
      throw TraceException.unwritable(path, e);
    }
  }

  static TraceWriter create(
      WritableByteChannel file, TraceHeader header, Consumer<String> onFailure) throws IOException {
    TraceWriter writer = new TraceWriter(file, header, onFailure);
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
      long kept = blocks.getLast().end().value() - dropped;
      int number = blocks.size() - 1;
      while (blocks.get(number).first().value() > kept) {
        number--;
      }
      TraceBlock cut = blocks.get(number);
      List<LogEntry> again = old.entries(cut).subList(0, (int) (kept - cut.first().value()));
      List<Mark> marksAgain = new ArrayList<>();
      TraceReader.Marks later = old.marks().from(number);
      for (Mark mark = later.next(); mark != null; mark = later.next()) {
        if (mark.position() < kept || (mark.position() == kept && mark.kind() != Mark.Kind.CLOCK)) {
          marksAgain.add(mark);
        }
      }
      FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE);
      TraceWriter writer =
          new TraceWriter(
              file, old.header(), failure -> onFailure.accept("trace " + path + ": " + failure));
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
      marksAgain.forEach(writer::add);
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
    clock.beforeEntry();
    startBlockIfEmpty();
    if (current.entryCount() == 0) {
      firstCount = entry.count();
    }
    current.append(entry);
    if (current.sizeInBytes() >= TraceBlock.FULL_AT_BYTES) {
      endBlock();
    }
  }

  @Override
  public synchronized void clock(long count, long ticks) {
    clock.onReading(end(), count, ticks);
  }

  @Override
  public synchronized void mark(Mark.Kind kind, long entriesAfter, long count, byte[] data) {
    long ticks = Math.max(0, System.nanoTime() - originNanos) / GuestClock.NANOS_PER_TICK;
    byte[] head = Arrays.copyOf(data, Math.min(data.length, Mark.MAX_DATA_BYTES));
    add(new Mark(kind, Math.max(0, end() - entriesAfter), count, ticks, head));
  }

  private long end() {
    return first.value() + current.entryCount();
  }

  private synchronized void add(Mark mark) {
    if (closed || failed) {
      return;
    }
    startBlockIfEmpty();
    marks.add(mark);
    if (marks.size() == MarkCodec.MAX_MARKS) {
      endBlock();
    }
  }

  private boolean isEmpty() {
    return current.entryCount() == 0 && marks.isEmpty();
  }

  private void startBlockIfEmpty() {
    if (isEmpty()) {
      startedNanos = System.nanoTime();
    }
  }

  /** Queues the current block. If there is no room, the trace ends with the last one that fits. */
  synchronized void endBlock() {
    if (isEmpty()) { // the writer thread has taken it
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
    Block block = new Block(first, firstCount, entryCount, current.take(), List.copyOf(marks));
    marks.clear();
    first = first.plus(entryCount);
    return block;
  }

  /**
   * Writes the remaining entries, the index and the end mark. Blocks until the file is durable. If
   * the disk hangs, reports that after a minute. Further calls do no harm.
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

  /** Closes the file without the end mark, so that readers know that the log broke off. */
  public void closeUnfinished() {
    synchronized (this) {
      unfinished = true;
    }
    close();
  }

  private void run() {
    try (file) {
      for (Block block = nextBlock(); block != null; block = nextBlock()) {
        writeBlock(block);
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

  private void writeBlock(Block block) throws IOException {
    if (block.entryCount() > 0) {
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
    if (!block.marks().isEmpty()) {
      write(MarkCodec.toSection(block.marks()).encode());
    }
  }

  /** Waits for the next block to write; null once the writer is closed and nothing is left. */
  private synchronized Block nextBlock() throws InterruptedException {
    while (true) {
      if (!queue.isEmpty()) {
        notifyAll();
        return queue.remove();
      }
      if (!isEmpty() && (closed || System.nanoTime() - startedNanos >= MAX_BLOCK_AGE_NANOS)) {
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
