package vmft.store;

import java.util.List;
import vmft.store.Catalog.SyncMark;
import vmft.store.LogRecord.Header;

/** Appends records to the log files of a store. For one thread at a time. */
final class LogWriter implements AutoCloseable {
  /** Old log is deleted file by file. */
  private static final long FILE_MILLIS = 60_000;

  /** The interval between two {@link SyncMark}s. */
  private static final long MARK_MILLIS = 100;

  /** The most zeros that lie after the end of a file's records. */
  private static final int RESERVED_BYTES = 256 << 10;

  /** A sync of more gains too little from them, and everything would be written twice. */
  private static final int SMALL_SYNC_BYTES = 16 << 10;

  /**
   * Where a log ends.
   *
   * @param file number of its last file; 0 if it has none
   * @param bytes of that file, without a torn rest
   * @param position of the next entry
   */
  record End(long file, long bytes, long position) {
    static final End EMPTY = new End(0, 0, 0);
  }

  private final Store.Parts parts;

  /** The present file, or null before the first record. */
  private StoreFiles.Output file;

  private long number;
  private int salt;
  private long bytes;
  private long synced;
  private long reservedEnd;
  private long position;
  private long createdMillis;

  /** The last sync mark, or null before the first. */
  private SyncMark mark;

  private long markedMillis;

  /**
   * @param end up to which the log is durable. It continues in a new file, so nothing is truncated.
   */
  LogWriter(Store.Parts parts, End end) {
    this.parts = parts;
    number = end.file;
    bytes = end.bytes;
    position = end.position;
  }

  void append(LogRecord record) {
    long age = Math.abs(parts.millis().getAsLong() - createdMillis);
    if (file == null || bytes >= parts.limits().fileBytes() || age >= FILE_MILLIS) {
      startFile();
    }
    write(record);
    position += record instanceof LogRecord.Entries entries ? entries.count() : 0;
  }

  private void write(LogRecord record) {
    byte[] encoded = RecordCodec.encode(record, salt, bytes, synced);
    file.append(encoded);
    bytes += encoded.length;
  }

  End end() {
    return new End(number, bytes, position);
  }

  void sync() {
    if (file != null && synced < bytes) {
      reserve();
      file.sync();
      synced = bytes;
    }
  }

  /** A sync that does not enlarge the file needs no second write, for its size and its blocks. */
  private void reserve() {
    if (bytes > reservedEnd && bytes - synced <= SMALL_SYNC_BYTES) {
      int more = (int) Math.min(bytes, RESERVED_BYTES); // an idle machine needs little
      file.reserve(more);
      reservedEnd = bytes + more;
    }
  }

  /** A mark needs no sync: it is true before it exists. */
  void markIfDue() {
    SyncMark next = new SyncMark(number, synced);
    long now = parts.millis().getAsLong();
    if (file == null || next.equals(mark) || Math.abs(now - markedMillis) < MARK_MILLIS) {
      return;
    }
    List<SyncMark> old = mark == null ? Catalog.of(parts.files()).marks() : List.of(mark);
    parts.files().create(next.toString()).close();
    old.forEach(it -> parts.files().delete(it.toString()));
    mark = next;
    markedMillis = now;
  }

  /** The old file is durable before the new one refers to it, and the other way round. */
  private void startFile() {
    sync();
    byte[] seal = RecordCodec.encode(new LogRecord.Continued(), salt, bytes, synced);
    String replay = Header.replayOf(parts.machine());
    Header header = new Header(Header.FORMAT, parts.release(), replay, bytes);
    try (StoreFiles.Output old = file) {
      file = null;
      number++;
      salt = parts.salts().getAsInt();
      bytes = 0;
      synced = 0;
      reservedEnd = 0;
      createdMillis = parts.millis().getAsLong();
      file = parts.files().create(new Catalog.LogName(number, position, salt).toString());
      write(header);
      sync();
      parts.files().syncNames();
      if (old != null) {
        old.append(seal);
      }
    }
  }

  @Override
  public void close() {
    if (file != null) {
      file.close();
    }
  }
}
