package vmft.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import vmft.core.Checksum;
import vmft.device.StateWriter;
import vmft.json.Json;
import vmft.log.MalformedDataException;
import vmft.store.LogRecord.Continued;
import vmft.store.LogRecord.Entries;
import vmft.store.LogRecord.Header;
import vmft.store.LogRecord.Overwritten;
import vmft.store.LogRecord.VolumeSince;

/**
 * A {@link LogRecord} as bytes:
 *
 * <pre>
 *   magic (4) | checksum (4) | synced (8) | kind (1) | size (4) | length (4) | body (length)
 * </pre>
 *
 * <p>{@code synced} says how much of the file was durable when the record was written. The body is
 * compressed if it is shorter than {@code size}. The checksum covers what follows it, the salt of
 * the file and the offset of the record.
 *
 * <p>Numbers are big-endian. The magic is 0xd5 and "log", the checksum is CRC32C, and the
 * compression zstd. The kinds, and their bodies:
 *
 * <ul>
 *   <li>0, header: JSON with {@code format}, {@code vmft}, {@code replay} (versions of board and
 *       engine) and {@code previousBytes} (where the log ends in the file before).
 *   <li>1, entries: number (4), replay horizon (8), guest time (8), wall clock in ms (8), packed
 *       entries.
 *   <li>2, overwritten: checkpoint (8), offset (8), length (4), and what the volume had there at
 *       that checkpoint; nothing for zeros.
 *   <li>3, volume since: the checkpoint (8) since which the records of kind 2 are complete; 2^63 -
 *       1 for none.
 *   <li>4, continued: empty; the next file exists.
 * </ul>
 */
final class RecordCodec {
  static final byte[] MAGIC = {(byte) 0xd5, 'l', 'o', 'g'};
  static final int HEAD_BYTES = 25;

  private static final int CHECKED_FROM = 8;

  /**
   * The size limit of a record's body, which is more than a replica accepts between two of its
   * turns.
   */
  private static final int MAX_BODY_BYTES = 128 << 20;

  /** A sync writes this much anyway. */
  private static final int COMPRESSED_FROM = 4096;

  private static final List<Class<?>> KINDS =
      List.of(Header.class, Entries.class, Overwritten.class, VolumeSince.class, Continued.class);

  private RecordCodec() {}

  /**
   * A record whose checksum matches.
   *
   * @param end offset of the next one
   */
  @SuppressWarnings("ArrayRecordComponent") // never changed
  record Found(long synced, long end, int kind, int size, byte[] body) {
    LogRecord decode() throws MalformedDataException {
      try {
        return parse(kind, ByteBuffer.wrap(size == body.length ? body : decompressed()));
      } catch (BufferUnderflowException | ZstdException e) {
        throw new MalformedDataException("a record of kind " + kind + " is not valid");
      }
    }

    private byte[] decompressed() throws MalformedDataException {
      byte[] all = new byte[size];
      if (Zstd.decompress(all, body) != size) {
        throw new MalformedDataException("a record has another size than it says");
      }
      return all;
    }
  }

  static byte[] encode(LogRecord record, int salt, long offset, long synced) {
    byte[] plain = body(record);
    byte[] small = plain.length < COMPRESSED_FROM ? plain : Zstd.compress(plain, 1);
    byte[] body = small.length < plain.length ? small : plain;
    ByteBuffer out = ByteBuffer.allocate(HEAD_BYTES + body.length).put(MAGIC).putInt(0);
    out.putLong(synced).put((byte) KINDS.indexOf(record.getClass()));
    out.putInt(plain.length).putInt(body.length).put(body);
    return out.putInt(MAGIC.length, checksum(out.array(), body, salt, offset)).array();
  }

  private static int checksum(byte[] head, byte[] body, int salt, long offset) {
    return Checksum.of(
        ByteBuffer.allocate(Integer.BYTES + Long.BYTES).putInt(salt).putLong(offset).flip(),
        ByteBuffer.wrap(head, CHECKED_FROM, HEAD_BYTES - CHECKED_FROM),
        ByteBuffer.wrap(body));
  }

  /**
   * @param limit the record must end by this offset
   * @return empty if no intact record is there
   */
  static Optional<Found> read(StoreFiles.Input file, int salt, long offset, long limit) {
    if (limit - offset < HEAD_BYTES) {
      return Optional.empty();
    }
    ByteBuffer head = ByteBuffer.wrap(file.read(offset, HEAD_BYTES));
    boolean marked = head.getInt() == ByteBuffer.wrap(MAGIC).getInt();
    int checksum = head.getInt();
    long synced = head.getLong();
    int kind = head.get();
    int size = head.getInt();
    int length = head.getInt();
    long end = offset + HEAD_BYTES + length;
    if (!marked || length < 0 || length > size || size > MAX_BODY_BYTES || end > limit) {
      return Optional.empty();
    }
    byte[] body = file.read(offset + HEAD_BYTES, length);
    return checksum(head.array(), body, salt, offset) == checksum
        ? Optional.of(new Found(synced, end, kind, size, body))
        : Optional.empty();
  }

  private static byte[] body(LogRecord record) {
    StateWriter out = new StateWriter();
    switch (record) {
      case Header header -> out.putBytes(Json.line(header).getBytes(UTF_8));
      case Entries entries -> {
        out.putInt(entries.count()).putLong(entries.horizon()).putLong(entries.ticks());
        out.putLong(entries.millis()).putBytes(entries.packed());
      }
      case Overwritten old ->
          out.putLong(old.checkpoint())
              .putLong(old.offset())
              .putInt(old.length())
              .putBytes(old.data());
      case VolumeSince since -> out.putLong(since.checkpoint());
      case Continued _ -> {}
    }
    return out.toBytes();
  }

  private static LogRecord parse(int kind, ByteBuffer in) throws MalformedDataException {
    return switch (kind) {
      case 0 -> header(new String(rest(in), UTF_8));
      case 1 -> entries(in);
      case 2 -> new Overwritten(in.getLong(), in.getLong(), in.getInt(), rest(in));
      case 3 -> new VolumeSince(in.getLong());
      case 4 -> new Continued();
      default -> throw new MalformedDataException("a record has the unknown kind " + kind);
    };
  }

  private static Header header(String json) throws MalformedDataException {
    return Json.read(json, Header.class)
        .filter(it -> it.vmft() != null && it.vmft().matches("[ -~]{0,100}") && it.replay() != null)
        .orElseThrow(() -> new MalformedDataException("its header is not valid"));
  }

  private static Entries entries(ByteBuffer in) throws MalformedDataException {
    int count = in.getInt();
    long horizon = in.getLong();
    long ticks = in.getLong();
    long millis = in.getLong();
    if (count < 0 || count > in.remaining() || horizon < 0 || ticks < 0) {
      throw new MalformedDataException("a record has impossible numbers");
    }
    return new Entries(count, rest(in), horizon, ticks, millis);
  }

  private static byte[] rest(ByteBuffer in) {
    byte[] rest = new byte[in.remaining()];
    in.get(rest);
    return rest;
  }
}
