package vmft.store;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.store.Catalog.CheckpointName;
import vmft.store.LogRecord.Overwritten;
import vmft.store.LogRecord.VolumeSince;

/**
 * Logs what the guest overwrites on its volume, so that the volume can be taken back to a
 * checkpoint. An instance belongs to the thread that writes the log.
 */
public final class VolumePast {
  private static final int RECORD_BYTES = 256 << 10;

  /** Outputs wait meanwhile. A guest that discards more data at once ends the past instead. */
  private static final long MAX_REQUEST_BYTES = 16 << 20;

  private final StoredVolume volume;
  private final Consumer<LogRecord> log;

  /** The blocks that are logged for {@link #checkpoint}, in groups of 64. */
  private final Map<Long, Long> logged = new HashMap<>();

  /** Number of the last one; 0 while nothing is logged. */
  private long checkpoint;

  private long since;

  VolumePast(StoredVolume volume, Consumer<LogRecord> log) {
    this.volume = volume;
    this.log = log;
  }

  /** Later changes are not part of this checkpoint. */
  void onCheckpoint(long number) {
    since = checkpoint == 0 ? number : since;
    log.accept(new VolumeSince(since)); // each time, because old log is deleted
    checkpoint = number;
    logged.clear();
  }

  /** The request has not reached the volume yet. */
  void beforeChange(DiskRequest request) {
    int size = volume.blockBytes();
    long end = (request.offset() + request.length() + size - 1) / size;
    long bytes = 0;
    for (long block = request.offset() / size; block < end && checkpoint > 0; block++) {
      long first = block;
      while (block < end && (block - first) * size < RECORD_BYTES && markLogged(block)) {
        block++;
      }
      if (block > first) {
        bytes += logRange(first * size, Math.min(block * size, volume.bytes()));
        block--;
      }
      if (bytes > MAX_REQUEST_BYTES) {
        log.accept(new VolumeSince(VolumeSince.NEVER));
        checkpoint = 0;
      }
    }
  }

  /** Returns whether the block was not logged before. */
  private boolean markLogged(long block) {
    long bit = 1L << (block & 63);
    long group = logged.getOrDefault(block >> 6, 0L);
    logged.put(block >> 6, group | bit);
    return (group & bit) == 0;
  }

  /** Returns the bytes that it has logged. A damaged range counts as too many. */
  private int logRange(long start, long end) {
    int length = (int) (end - start);
    Optional<byte[]> data = volume.read(start, length);
    data.ifPresent(it -> log.accept(new Overwritten(checkpoint, start, length, it)));
    return data.map(it -> it.length).orElse(Integer.MAX_VALUE);
  }

  /**
   * Takes a copy of the volume back to a checkpoint, except for the requests that were outstanding
   * there. The machine may run meanwhile, and may have run while the copy was made.
   *
   * @throws StoreException if the log lacks something
   */
  public static void rewind(StoreFiles files, CheckpointName checkpoint, StoredVolume copy) {
    try (LogReader log = new LogReader(files, Catalog.of(files), checkpoint.position())) {
      Deque<LogReader.Place> newestFirst = new ArrayDeque<>();
      long since = VolumeSince.NEVER;
      LogReader.Cursor cursor = log.fromStart();
      LogReader.Place place = cursor.place();
      for (LogRecord record = cursor.next(); record != null; record = cursor.next()) {
        since = record instanceof VolumeSince news ? news.checkpoint() : since;
        if (record instanceof Overwritten old && old.checkpoint() >= checkpoint.number()) {
          newestFirst.addFirst(place);
        }
        place = cursor.place();
      }
      if (since > checkpoint.number()) {
        throw new StoreException(
            "it lacks the volume of that time. The past of a volume begins anew when a replica"
                + " starts, and when the guest discards much data or overwrites a damaged block; choose a later time");
      }
      newestFirst.forEach(at -> restore((Overwritten) log.from(at).next(), copy));
    }
  }

  private static void restore(Overwritten old, StoredVolume copy) {
    boolean zeros = old.data().length == 0;
    if (old.offset() < 0
        || old.length() <= 0
        || old.offset() > copy.bytes() - old.length()
        || (!zeros && old.data().length != old.length())) {
      throw new StoreException("its log has data that does not fit the volume");
    }
    Operation operation = zeros ? Operation.WRITE_ZEROES_AND_UNMAP : Operation.WRITE;
    copy.change(new DiskRequest(0, operation, old.offset(), old.length(), old.data()));
  }
}
