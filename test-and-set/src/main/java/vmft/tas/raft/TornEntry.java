package vmft.tas.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import vmft.core.Checksum;

/**
 * An entry that a power failure interrupted while it was written to the log. Ratis fills its files
 * with zeros in advance, so such an entry is complete in length, but its last disk blocks are
 * empty. Ratis would refuse to start, because the checksum is wrong. Nobody has counted on the
 * entry: a replica confirms only what has reached its disk.
 *
 * <pre>
 * file:   "RaftLog1" | entries | zeros
 * entry:  length of the body as a varint | body | CRC-32C of both, big-endian
 * </pre>
 */
final class TornEntry {
  private static final int HEADER_BYTES = 8;

  /** What a disk writes completely or not at all. */
  private static final int BLOCK_BYTES = 512;

  private TornEntry() {}

  /** Cuts the torn entry from the open log file, if there is one. Any other damage stays. */
  static void cut(Path storage) throws IOException {
    List<Path> open;
    try (Stream<Path> files = Files.find(storage, 3, (file, is) -> isOpenLog(file))) {
      open = files.toList();
    }
    for (Path file : open) {
      byte[] log = Files.readAllBytes(file);
      int entry = firstInvalidEntry(log);
      if (isTorn(log, entry)) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
          channel.truncate(entry).force(true);
        }
      }
    }
  }

  private static boolean isOpenLog(Path file) {
    return file.getFileName().toString().startsWith("log_inprogress_");
  }

  /** Returns the offset of the first invalid entry, or that of the zeros after the last entry. */
  private static int firstInvalidEntry(byte[] log) {
    int offset = HEADER_BYTES;
    for (int end = end(log, offset); end > offset && isValid(log, offset, end); ) {
      offset = end;
      end = end(log, offset);
    }
    return offset;
  }

  /** Where the entry ends that begins here; the same offset if there is none. */
  private static int end(byte[] log, int offset) {
    long length = 0;
    int next = offset;
    for (int shift = 0; next < log.length && shift < Integer.SIZE; shift += 7) {
      length |= (log[next] & 0x7fL) << shift;
      if (log[next++] >= 0) {
        long end = next + length + Integer.BYTES;
        return length > 0 && end <= log.length ? (int) end : offset;
      }
    }
    return offset;
  }

  private static boolean isValid(byte[] log, int offset, int end) {
    int checksumAt = end - Integer.BYTES;
    ByteBuffer entry = ByteBuffer.wrap(log, offset, checksumAt - offset);
    return ByteBuffer.wrap(log).getInt(checksumAt) == Checksum.of(entry);
  }

  /** Whether the entry's last blocks, and all that follows, are empty. */
  private static boolean isTorn(byte[] log, int entry) {
    int written = log.length;
    while (written > entry && log[written - 1] == 0) {
      written--;
    }
    int emptyBlocks = (written + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
    return written > entry && emptyBlocks < end(log, entry);
  }
}
