package vmft.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import vmft.core.DurableFile;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;

/**
 * The changes of a volume that a recovery repeats. The volume has most of them already. So each
 * byte gets only its last value, and a recovery that fails or is interrupted takes nothing back.
 */
final class DeferredChanges implements AutoCloseable {
  /** Further data waits in a file of the store. */
  static final int HEAP_BYTES = 32 << 20;

  private static final String FILE = "repeated" + DurableFile.UNFINISHED;

  /**
   * What is left of a request.
   *
   * @param data of the whole request; null if it is in the file
   * @param at where this piece begins in the data or in the file
   */
  private record Piece(
      long number, Operation operation, long offset, long end, byte[] data, long at) {
    Piece part(long from, long to) {
      return new Piece(number, operation, from, to, data, at + from - offset);
    }
  }

  private final StoreFiles files;
  private final NavigableMap<Long, Piece> pieces = new TreeMap<>();
  private long heapLeft;

  /** The file for further changes, or null while the heap has sufficed. */
  private StoreFiles.Output file;

  private long fileBytes;

  DeferredChanges(StoreFiles files, int heapBytes) {
    this.files = files;
    this.heapLeft = heapBytes;
  }

  /** Requests come in the order of their numbers. */
  void add(DiskRequest request) {
    long offset = request.offset();
    long end = offset + request.length();
    splitAt(offset);
    splitAt(end);
    pieces.subMap(offset, end).clear();
    byte[] data = request.data();
    boolean fits = data.length <= heapLeft;
    if (end > offset) {
      pieces.put(
          offset,
          new Piece(
              request.number(),
              request.operation(),
              offset,
              end,
              fits ? data : null,
              fits ? 0 : fileBytes));
    }
    if (fits) {
      heapLeft -= data.length;
    } else {
      file = file == null ? files.create(FILE) : file;
      file.append(data);
      fileBytes += data.length;
    }
  }

  private void splitAt(long offset) {
    Map.Entry<Long, Piece> before = pieces.lowerEntry(offset);
    if (before != null && before.getValue().end > offset) {
      Piece piece = before.getValue();
      pieces.put(piece.offset, piece.part(piece.offset, offset));
      pieces.put(offset, piece.part(offset, piece.end));
    }
  }

  /** Applies the changes to a volume, in the order in which the guest made them. */
  void applyTo(StoredVolume volume) {
    List<Piece> all = new ArrayList<>(pieces.values());
    all.sort(Comparator.comparingLong(Piece::number));
    try (StoreFiles.Input rest = file == null ? null : files.open(FILE)) {
      for (Piece piece : all) {
        int length = (int) (piece.end - piece.offset);
        byte[] data = new byte[0];
        if (piece.data == null) {
          data = rest.read(piece.at, length);
        } else if (piece.operation == Operation.WRITE) {
          data = Arrays.copyOfRange(piece.data, (int) piece.at, (int) piece.at + length);
        }
        volume.change(new DiskRequest(piece.number, piece.operation, piece.offset, length, data));
      }
    }
  }

  @Override
  public void close() {
    if (file != null) {
      file.close();
      files.delete(FILE);
    }
  }
}
