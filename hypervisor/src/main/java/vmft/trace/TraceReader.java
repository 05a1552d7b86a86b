package vmft.trace;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Predicate;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.log.MalformedDataException;
import vmft.log.Mark;
import vmft.trace.TraceEnding.Kind;

/**
 * Reads a trace file. An unfinished file is readable up to its last complete block. Damage causes a
 * {@link TraceException} when reading reaches it, never a wrong entry. Not thread-safe.
 */
public final class TraceReader implements AutoCloseable {
  private final Path path;
  private final SeekableByteChannel file;
  private final long fileSize;
  private final TraceHeader header;
  private final List<TraceBlock> blocks = new ArrayList<>();
  private final long firstSection;
  private final TraceEnding ending;

  /** Where blocks and marks end in the file. */
  private long contentEnd;

  private TraceReader(Path path, SeekableByteChannel file)
      throws IOException, MalformedDataException {
    this.path = path;
    this.file = file;
    this.fileSize = file.size();
    TraceHeader.checkPreamble(read(0, (int) Math.min(fileSize, TraceHeader.PREAMBLE_BYTES)));
    TraceSection section = readSection(TraceHeader.PREAMBLE_BYTES, TraceSection.Kind.HEADER);
    this.header = TraceHeader.fromSection(section);
    this.firstSection = (long) TraceHeader.PREAMBLE_BYTES + section.sizeInFile();
    this.ending = readIndex() ? new TraceEnding(Kind.COMPLETE, fileSize, "") : scan();
  }

  /** Whether a file begins like a trace. */
  public static boolean isTrace(Path path) {
    if (!Files.isRegularFile(path)) { // opening a pipe would wait for a writer
      return false;
    }
    try (InputStream in = Files.newInputStream(path)) {
      return Arrays.equals(in.readNBytes(TraceHeader.MAGIC.length), TraceHeader.MAGIC);
    } catch (IOException e) {
      return false;
    }
  }

  public static TraceReader open(Path path) throws TraceException {
    SeekableByteChannel file = null;
    try {
      if (Files.readAttributes(path, BasicFileAttributes.class).isOther()) {
        throw new IOException("expected a file, found a pipe or a device");
      }
      file = Files.newByteChannel(path);
      return new TraceReader(path, file);
    } catch (IOException | MalformedDataException e) {
      try {
        if (file != null) {
          file.close();
        }
      } catch (IOException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      if (e instanceof EOFException) {
        throw new TraceException(path, "cannot be read: the file is cut off");
      }
      throw new TraceException(
          path,
          e instanceof IOException failure
              ? "cannot be read: " + TraceException.reason(failure)
              : e.getMessage());
    }
  }

  /** Finds the blocks through the index; false if the file has no valid one. */
  private boolean readIndex() throws IOException {
    try {
      long footerOffset = fileSize - TraceSection.HEADER_BYTES - Long.BYTES;
      long indexOffset = readSection(footerOffset, TraceSection.Kind.FOOTER).body().getLong();
      ByteBuffer index = readSection(indexOffset, TraceSection.Kind.INDEX).body();
      while (index.hasRemaining()) {
        blocks.add(TraceBlock.getFrom(index));
      }
      contentEnd = indexOffset;
      return true;
    } catch (EOFException | MalformedDataException | BufferUnderflowException e) {
      blocks.clear();
      return false;
    }
  }

  /** Finds the blocks of a file without index by reading it from the first block on. */
  private TraceEnding scan() throws IOException {
    long offset = firstSection;
    try {
      LogPosition next = LogPosition.START;
      TraceSection section = readSection(offset);
      while (section.kind() == TraceSection.Kind.BLOCK
          || section.kind() == TraceSection.Kind.MARKS) {
        if (section.kind() == TraceSection.Kind.BLOCK) {
          TraceBlock block = TraceBlock.fromSection(section, offset);
          if (!block.first().equals(next)) {
            throw new MalformedDataException(
                "expected a block with entry " + next + ", found one with entry " + block.first());
          }
          blocks.add(block);
          next = block.end();
        }
        offset += section.sizeInFile();
        contentEnd = offset;
        section = readSection(offset);
      }
      offset += readSection(offset, TraceSection.Kind.INDEX).sizeInFile();
      offset += readSection(offset, TraceSection.Kind.FOOTER).sizeInFile();
      throw new MalformedDataException("expected the end of the file, found more");
    } catch (EOFException e) {
      return new TraceEnding(Kind.UNFINISHED, offset, e.getMessage());
    } catch (MalformedDataException e) {
      return new TraceEnding(Kind.DAMAGED, offset, e.getMessage());
    }
  }

  public Path path() {
    return path;
  }

  public TraceHeader header() {
    return header;
  }

  /** How the file ends. Even a complete file may turn out damaged where it is read. */
  public TraceEnding ending() {
    return ending;
  }

  /** All blocks, in log order. */
  public List<TraceBlock> blocks() {
    return Collections.unmodifiableList(blocks);
  }

  /** Reads the entries of one block. */
  public List<LogEntry> entries(TraceBlock block) throws IOException {
    try {
      return block.entries(readSection(block.offset(), TraceSection.Kind.BLOCK));
    } catch (EOFException | MalformedDataException e) {
      throw damaged(new TraceEnding(Kind.DAMAGED, block.offset(), e.getMessage()));
    }
  }

  private TraceException damaged(TraceEnding where) {
    return new TraceException(path, where + "; the entries before it are valid");
  }

  /** Reads the marks, in the order in which they were made. */
  public Marks marks() {
    return new Marks();
  }

  /**
   * Reads the marks from shortly before the last early one of a kind, because a long trace has
   * millions. Early marks have to come first.
   */
  public Marks marksFrom(Mark.Kind kind, Predicate<Mark> isEarly) throws IOException {
    int early = -1;
    for (int late = blocks.size(); late - early > 1; ) {
      int middle = (early + late) / 2;
      Mark mark = marks().from(middle).next(kind);
      if (mark != null && isEarly.test(mark)) {
        early = middle;
      } else {
        late = middle;
      }
    }
    return early < 0 ? marks() : marks().from(early);
  }

  /** Reads all entries. */
  public Cursor fromStart() {
    return new Cursor(0);
  }

  /** Reads the entries from the first one with at least this instruction count. */
  public Cursor fromCount(long count) throws IOException {
    int block = 0;
    // Equal counts may continue in the next block, so start in the last block that begins earlier.
    while (block + 1 < blocks.size() && blocks.get(block + 1).firstCount() < count) {
      block++;
    }
    Cursor cursor = new Cursor(block);
    cursor.skipBelow(count);
    return cursor;
  }

  /** Reads the entries from this position on. */
  public Cursor fromPosition(LogPosition position) throws IOException {
    int block = 0;
    while (block < blocks.size() && position.isAtLeast(blocks.get(block).end())) {
      block++;
    }
    Cursor cursor = new Cursor(block);
    if (cursor.hasNext()) {
      cursor.taken = (int) (position.value() - cursor.block.first().value());
    }
    return cursor;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  private TraceSection readSection(long offset, TraceSection.Kind kind)
      throws IOException, MalformedDataException {
    TraceSection section = readSection(offset);
    if (section.kind() != kind) {
      throw new MalformedDataException("expected the " + kind + ", found the " + section.kind());
    }
    return section;
  }

  /**
   * @throws EOFException if the file ends before the section does
   */
  private TraceSection readSection(long offset) throws IOException, MalformedDataException {
    ByteBuffer start = read(offset, TraceSection.HEADER_BYTES);
    TraceSection.Kind kind = TraceSection.Kind.ofCode(start.get());
    if (kind == null) {
      throw new MalformedDataException("expected a section, found something else");
    }
    int length = start.getInt();
    if (length < 0 || length > kind.maxBodyBytes) {
      throw new MalformedDataException(
          String.format(
              "expected a %s of at most %d bytes, found %s",
              kind, kind.maxBodyBytes, Integer.toUnsignedString(length)));
    }
    TraceSection section = new TraceSection(kind, read(offset + TraceSection.HEADER_BYTES, length));
    int checksum = start.getInt();
    if (section.checksum() != checksum) {
      throw new MalformedDataException(
          String.format("expected CRC32C %08x, found %08x", checksum, section.checksum()));
    }
    return section;
  }

  private ByteBuffer read(long offset, int length) throws IOException {
    long left = fileSize - offset;
    if (offset < 0 || left < length) {
      throw new EOFException("expected " + length + " more bytes, found " + Math.max(0, left));
    }
    ByteBuffer buffer = ByteBuffer.allocate(length);
    file.position(offset);
    while (buffer.hasRemaining()) {
      if (file.read(buffer) < 0) {
        throw new EOFException("the file became shorter while it was read");
      }
    }
    return buffer.flip();
  }

  /** Reads marks one by one. */
  public final class Marks {
    private long offset = firstSection;
    private Iterator<Mark> ready = Collections.emptyIterator();

    /** The first block that is not before the offset. */
    private int block;

    private Marks() {}

    /**
     * @return null after the last one
     * @throws TraceException if the file is damaged here
     */
    public Mark next() throws IOException {
      try {
        while (!ready.hasNext() && offset < contentEnd) {
          if (block < blocks.size() && blocks.get(block).offset() == offset) {
            int length = read(offset + 1, Integer.BYTES).getInt();
            if (length < 0 || length > contentEnd - offset - TraceSection.HEADER_BYTES) {
              throw new MalformedDataException("a block is longer than the trace");
            }
            offset += TraceSection.HEADER_BYTES + (long) length;
            block++;
          } else {
            TraceSection section = readSection(offset, TraceSection.Kind.MARKS);
            ready = MarkCodec.fromSection(section).iterator();
            offset += section.sizeInFile();
          }
        }
      } catch (EOFException | MalformedDataException e) {
        throw damaged(new TraceEnding(Kind.DAMAGED, offset, e.getMessage()));
      }
      return ready.hasNext() ? ready.next() : null;
    }

    /** Skips the marks that precede a block in the file. */
    Marks from(int number) {
      block = number;
      offset = blocks.get(number).offset();
      return this;
    }

    /** The next mark of one kind; otherwise like {@link #next()}. */
    public Mark next(Mark.Kind kind) throws IOException {
      Mark mark = next();
      while (mark != null && mark.kind() != kind) {
        mark = next();
      }
      return mark;
    }
  }

  /** Reads entries one by one. */
  public final class Cursor {
    private int nextBlock;
    private TraceBlock block;
    private List<LogEntry> entries = List.of();
    private int taken;

    private Cursor(int firstBlock) {
      this.nextBlock = firstBlock;
    }

    /**
     * Whether another entry follows. If not, {@link TraceReader#ending()} says whether the file is
     * complete.
     *
     * @throws TraceException if the file is damaged here; the entries read so far are valid
     */
    public boolean hasNext() throws IOException {
      while (taken == entries.size()) {
        if (nextBlock == blocks.size()) {
          if (ending.kind() == Kind.DAMAGED) {
            throw damaged(ending);
          }
          return false;
        }
        // Advance only after a successful read, so that a retry reports the same damage.
        entries = entries(blocks.get(nextBlock));
        block = blocks.get(nextBlock++);
        taken = 0;
      }
      return true;
    }

    public LogEntry next() throws IOException {
      if (!hasNext()) {
        throw new NoSuchElementException("end of the trace");
      }
      return entries.get(taken++);
    }

    /** Position of the entry returned last. */
    public LogPosition position() {
      return block.first().plus(taken - 1L);
    }

    private void skipBelow(long count) throws IOException {
      while (hasNext() && entries.get(taken).count() < count) {
        taken++;
      }
    }
  }
}
