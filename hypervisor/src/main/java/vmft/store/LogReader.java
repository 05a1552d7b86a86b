package vmft.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import vmft.log.MalformedDataException;
import vmft.store.Catalog.LogName;
import vmft.store.Catalog.SyncMark;
import vmft.store.LogRecord.Header;
import vmft.store.RecordCodec.Found;

/**
 * Reads the log files of a store as they were when it was opened. It tells a torn end from damage:
 * a record is damaged if a later one or a {@link SyncMark} says that it had been synced.
 *
 * <p>It reads past the page cache, so what a failed sync has lost is a torn end, too.
 */
public final class LogReader implements AutoCloseable {
  private static final int SCAN_BYTES = 1 << 20;
  private static final byte[] ZEROS = new byte[16 << 10];

  /** Size of a read from the disk, unless a record is larger. */
  private static final int WINDOW_BYTES = 512 << 10;

  private final List<LogName> names;
  private final List<SyncMark> marks;
  private final List<Buffered> files = new ArrayList<>();

  /**
   * The used length of each file when it was opened. No record began there or later, but one may
   * have been written since.
   */
  private final List<Long> used = new ArrayList<>();

  /** The part of a file that was read last. One for all files, because a log has thousands. */
  private volatile Window window = new Window(null, 0, new byte[0]);

  @SuppressWarnings("ArrayRecordComponent") // never changed or compared
  private record Window(Buffered file, long offset, byte[] content) {
    boolean has(Buffered wanted, long from, int length) {
      return file == wanted && from >= offset && from + length <= offset + content.length;
    }
  }

  /** Reads a file through the {@link #window}. */
  private final class Buffered implements StoreFiles.Input {
    private final StoreFiles.Input file;

    Buffered(StoreFiles.Input file) {
      this.file = file;
    }

    @Override
    public long bytes() {
      return file.bytes();
    }

    @Override
    public void read(long offset, byte[] into, int at, int length) {
      Window last = window;
      if (!last.has(this, offset, length)) {
        int size = (int) Math.max(length, Math.min(WINDOW_BYTES, bytes() - offset));
        last = new Window(this, offset, file.read(offset, size));
        window = last;
      }
      System.arraycopy(last.content, (int) (offset - last.offset), into, at, length);
    }

    @Override
    public void close() {
      file.close();
    }
  }

  /**
   * A place between two records.
   *
   * @param file index among the files of this reader
   * @param position of the next log entry
   */
  public record Place(int file, long offset, long position) {}

  /**
   * @param position of the first entry that is needed
   * @throws StoreException if its file is missing
   */
  public LogReader(StoreFiles folder, Catalog catalog, long position) {
    names = catalog.logsFrom(position);
    marks = catalog.marks();
    if (names.isEmpty()) {
      throw new StoreException("a file of its log is missing");
    }
    try {
      names.forEach(name -> files.add(new Buffered(folder.openUncached(name.toString()))));
      files.forEach(it -> used.add(endOfData(it.file)));
    } catch (StoreException e) {
      close();
      throw e;
    }
  }

  /**
   * Returns the end of a file's data, before its trailing zeros. It searches backwards, so all that
   * lies before the result has been written.
   */
  private static long endOfData(StoreFiles.Input file) {
    for (long end = file.bytes(); end > 0; end -= ZEROS.length) {
      int length = (int) Math.min(ZEROS.length, end);
      byte[] part = file.read(end - length, length);
      if (!Arrays.equals(part, 0, length, ZEROS, 0, length)) {
        int last = length - 1;
        while (part[last] == 0) {
          last--;
        }
        return end - length + last + 1;
      }
    }
    return 0;
  }

  public Cursor fromStart() {
    return from(new Place(0, 0, names.get(0).position()));
  }

  public Cursor from(Place place) {
    return new Cursor(place);
  }

  /** Goes through the records. For one thread. */
  public final class Cursor {
    private int file;
    private long offset;
    private long position;

    /** Where the log of the present file ends; -1 if it is the last, which may have a torn end. */
    private long limit;

    private boolean continued;

    private Cursor(Place place) {
      file = place.file;
      offset = place.offset;
      position = place.position;
      limit = limitOf(file);
    }

    public Place place() {
      return new Place(file, offset, position);
    }

    /**
     * @return null at the end of the log
     * @throws StoreException at damage
     */
    public LogRecord next() {
      while (offset == limit) {
        nextFile();
      }
      Optional<Found> found = read(file, offset, limit < 0 ? Long.MAX_VALUE : limit);
      if (found.isEmpty()) {
        requireTorn();
        return null;
      }
      LogRecord record = decode(file, found.get());
      if ((offset == 0) != record instanceof Header) {
        throw damaged(file, "its header is misplaced");
      }
      offset = found.get().end();
      position += record instanceof LogRecord.Entries entries ? entries.count() : 0;
      continued = record instanceof LogRecord.Continued;
      return record;
    }

    private void nextFile() {
      if (names.get(file + 1).position() != position) {
        throw damaged(file + 1, "it does not continue the file before it");
      }
      file++;
      offset = 0;
      limit = limitOf(file);
    }

    private void requireTorn() {
      if (limit >= 0 || offset == 0 || wasSynced(file, offset)) {
        throw damaged(file, "no intact record is at byte " + offset);
      }
      long number = names.get(file).number();
      if (continued || marks.stream().anyMatch(it -> it.file() > number)) {
        throw damaged(file, "the file that continues it is missing or damaged");
      }
      if (marks.stream().anyMatch(it -> it.file() == number && it.bytes() > offset)) {
        throw damaged(file, "what was synced after byte %d is missing".formatted(offset));
      }
    }

    /** Returns where the log ends. It is valid only after {@link #next} has returned null. */
    LogWriter.End end() {
      return new LogWriter.End(names.get(file).number(), offset, position);
    }
  }

  /** The header of the next file says where the log of this one ends. */
  private long limitOf(int file) {
    if (file + 1 == names.size()) {
      return -1;
    }
    if (names.get(file + 1).number() != names.get(file).number() + 1) {
      throw damaged(file, "the file that continues it is missing");
    }
    Optional<Found> first = read(file + 1, 0, Long.MAX_VALUE);
    if (first.isEmpty() && file + 2 == names.size() && !wasSynced(file + 1, 0)) {
      return -1; // the power failed while it was created
    }
    if (first.isPresent()
        && decode(file + 1, first.get()) instanceof Header header
        && header.previousBytes() > 0) {
      return header.previousBytes();
    }
    throw damaged(file + 1, "it has no header");
  }

  private Optional<Found> read(int file, long offset, long limit) {
    StoreFiles.Input in = files.get(file);
    return offset >= used.get(file)
        ? Optional.empty()
        : RecordCodec.read(in, names.get(file).salt(), offset, Math.min(limit, in.bytes()));
  }

  private LogRecord decode(int file, Found found) {
    try {
      LogRecord record = found.decode();
      if (record instanceof Header header && header.format() != Header.FORMAT) {
        throw new StoreException(
            "expected a store of format %d, found %d; use vmft %s, which wrote it"
                .formatted(Header.FORMAT, header.format(), header.vmft()));
      }
      return record;
    } catch (MalformedDataException e) {
      throw damaged(file, e.getMessage());
    }
  }

  /** Whether any later record says that the byte at this offset was durable. */
  private boolean wasSynced(int file, long offset) {
    StoreFiles.Input in = files.get(file);
    byte[] magic = RecordCodec.MAGIC;
    for (long start = offset + 1; start < used.get(file); start += SCAN_BYTES) {
      byte[] part = in.read(start, (int) Math.min(SCAN_BYTES + magic.length, in.bytes() - start));
      for (int at = 0; at + magic.length <= part.length; at++) {
        if (part[at] == magic[0]
            && Arrays.equals(part, at, at + magic.length, magic, 0, magic.length)
            && read(file, start + at, Long.MAX_VALUE)
                .filter(it -> it.synced() > offset)
                .isPresent()) {
          return true;
        }
      }
    }
    return false;
  }

  private StoreException damaged(int file, String problem) {
    return StoreException.damaged(names.get(file).toString(), problem);
  }

  @Override
  public void close() {
    files.forEach(StoreFiles.Input::close);
  }
}
