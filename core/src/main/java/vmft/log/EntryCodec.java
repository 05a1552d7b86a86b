package vmft.log;

import java.util.ArrayList;
import java.util.List;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.OutputKind;

/**
 * The packed form of log entries, used in batches and trace files. A block of entries can be
 * decoded by itself. Each entry is
 *
 * <pre>
 *   1 byte    low 4 bits: type; high 4 bits: flags, which depend on the type
 *   varint    instructions since the previous entry of the block
 *   payload   depends on the type
 * </pre>
 *
 * Clock reads store the difference to the block's previous clock read. A typical entry takes 5
 * bytes. {@code docs/WIRE.md} lists the payloads.
 */
public final class EntryCodec {
  /** Longest Ethernet frame virtio-net can carry: 64 KiB plus headers. */
  public static final int MAX_FRAME_BYTES = 65_550;

  /** Longest answer to one request for random bytes. */
  public static final int MAX_RANDOM_BYTES = 65_536;

  /** Most disk data in one entry; longer reads are split. */
  public static final int MAX_DISK_DATA_BYTES = 32_768;

  /** Most data in one edit. */
  public static final int MAX_EDIT_BYTES = 4096;

  /** Upper bound on the packed size of an entry: type, count, length and payload. */
  public static final int MAX_ENTRY_BYTES = 1 + 10 + 3 + 3 + MAX_FRAME_BYTES;

  /** Flags of a control entry are an index into this list, so it may only grow at the end. */
  static final List<Command> COMMANDS =
      List.of(
          Command.POWER_OFF, Command.RESET, Command.CHECKPOINT, Command.NEXT_HART, Command.STEP);

  /** Flags of an output entry are an index into this list, so it may only grow at the end. */
  static final List<OutputKind> OUTPUT_KINDS =
      List.of(OutputKind.FRAME, OutputKind.CONSOLE, OutputKind.DISK, OutputKind.LARGE_FRAME);

  /** Flags of an edit are an index into this list, so it may only grow at the end. */
  static final List<LogEntry.EditKind> EDIT_KINDS =
      List.of(LogEntry.EditKind.MEMORY, LogEntry.EditKind.HART, LogEntry.EditKind.STOP);

  private EntryCodec() {}

  /** Packs all entries into one block. */
  public static byte[] pack(List<LogEntry> entries) {
    EntryEncoder encoder = new EntryEncoder();
    entries.forEach(encoder::append);
    return encoder.take();
  }

  /** Unpacks a block that must contain exactly {@code entryCount} entries. */
  public static List<LogEntry> unpack(byte[] packed, int entryCount) throws MalformedDataException {
    EntryDecoder decoder = new EntryDecoder(packed);
    List<LogEntry> entries = new ArrayList<>();
    while (decoder.hasNext()) {
      entries.add(decoder.next());
    }
    if (entries.size() != entryCount) {
      throw new MalformedDataException(
          "log entries: expected " + entryCount + ", found " + entries.size());
    }
    return entries;
  }
}
