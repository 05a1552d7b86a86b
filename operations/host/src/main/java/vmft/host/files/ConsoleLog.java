package vmft.host.files;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import vmft.core.Checksum;
import vmft.core.DurableFile;

/**
 * One of the {@link ConsoleRooms}. A full file gets the suffix ".1", and that one ".2", until the
 * room is used up. All consist of records, with big-endian numbers:
 *
 * <pre>
 *   CRC32C of the rest (4 bytes) | run (8) | offset (8) | millis (8) | length (4) | output
 * </pre>
 *
 * <p>Nothing is synced, so that the log never delays the volume.
 */
public record ConsoleLog(Path file) {
  /** Two files must fit into one answer of a host. */
  static final int MAX_FILE_BYTES = 4_000_000;

  private static final int HEADER_BYTES = 32;

  /**
   * Consecutive bytes of output.
   *
   * @param run see {@link vmft.control.ReplicaReport#consoleRun}
   * @param offset of the first byte in that run
   * @param millis when a replica got them, since 1970 UTC
   */
  public record Piece(long run, long offset, long millis, ByteBuffer output) {
    public long end() {
      return offset + output.remaining();
    }

    ByteBuffer encode() {
      ByteBuffer record = ByteBuffer.allocate(HEADER_BYTES + output.remaining());
      record.putInt(0).putLong(run).putLong(offset).putLong(millis).putInt(output.remaining());
      record.put(output.duplicate()).flip();
      return record.putInt(0, Checksum.of(record.duplicate().position(Integer.BYTES)));
    }
  }

  /** Reads records up to the first damaged one, and leaves the buffer there. */
  public static List<Piece> parse(ByteBuffer records) {
    List<Piece> pieces = new ArrayList<>();
    while (records.remaining() > HEADER_BYTES) {
      ByteBuffer record = records.slice();
      int checksum = record.getInt();
      int length = record.getInt(HEADER_BYTES - Integer.BYTES);
      if (length <= 0
          || length > records.remaining() - HEADER_BYTES
          || checksum != Checksum.of(record.limit(HEADER_BYTES + length))) {
        break;
      }
      pieces.add(
          new Piece(
              record.getLong(),
              record.getLong(),
              record.getLong(),
              record.slice(HEADER_BYTES, length)));
      records.position(records.position() + record.limit());
    }
    return pieces;
  }

  /**
   * Returns the intact records of two files. The newer one comes first, so a rotation hides none.
   *
   * @param page 0 for the newest two
   */
  byte[] records(int page) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (Path each : List.of(numbered(2 * page), numbered(2 * page + 1))) {
      ByteBuffer intact = intactPart(each);
      all.write(intact.array(), intact.arrayOffset(), intact.limit());
    }
    return all.toByteArray();
  }

  private static ByteBuffer intactPart(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      ByteBuffer records = ByteBuffer.wrap(in.readNBytes(MAX_FILE_BYTES));
      var _ = parse(records);
      return records.flip();
    } catch (NoSuchFileException e) {
      return ByteBuffer.allocate(0);
    }
  }

  private Path numbered(int age) {
    return age == 0 ? file : file.resolveSibling(file.getFileName() + "." + age);
  }

  /** Where the next record belongs. A power cut or a full disk may have left half a one there. */
  long end() throws IOException {
    return intactPart(file).limit();
  }

  /** Begins a new file, and keeps so many older ones. */
  void rotate(int kept) throws IOException {
    int oldest = 0;
    while (Files.exists(numbered(oldest + 1))) {
      oldest++;
    }
    for (int age = oldest; age >= 0; age--) {
      if (age >= kept) {
        Files.deleteIfExists(numbered(age));
      } else if (Files.exists(numbered(age))) {
        DurableFile.rename(numbered(age), numbered(age + 1));
      }
    }
  }

  /** Writes records at the {@link #end}, and returns the next one. No interrupt cuts that short. */
  long write(byte[] records, long end) throws IOException {
    try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
      out.setLength(end);
      out.seek(end);
      out.write(records);
      return end + records.length;
    }
  }
}
