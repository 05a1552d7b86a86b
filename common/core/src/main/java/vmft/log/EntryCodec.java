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
 * bytes.
 *
 * <p>A varint has seven bits per byte, lowest first; the top bit marks a continuation. The first
 * entry of a block counts from 0. Other numbers are big-endian. The types, by their code:
 *
 * <ul>
 *   <li>1, timer expired: no payload.
 *   <li>2, clock read: a zigzag varint, in ticks of 100 ns.
 *   <li>3, read of the {@code seed} CSR: 16 bits.
 *   <li>4, console input: 1 byte.
 *   <li>5, Ethernet frame received: varint length (at most 65,550), frame. Flag 1 marks a joined
 *       frame, whose payload starts with a further varint: the TCP data in each of its frames.
 *   <li>6, random bytes: varint length (at most 65,536), bytes.
 *   <li>7, control: no payload. Flags: 0 power-off, 1 reset, 2 checkpoint, 3 next hart, 4 step.
 *   <li>8, output produced: varint length, CRC32C of the output (4 bytes). Flags: 0 frame, 1
 *       console, 2 disk, 3 large frame.
 *   <li>9, state digest: 16 bytes. Flag 1 if it includes memory.
 *   <li>10, powered off: no payload.
 *   <li>11, disk data read: varints for request, offset and length (at most 32,768), then the
 *       bytes.
 *   <li>12, disk data left out: the same varints, then the CRC32C of the bytes (4 bytes).
 *   <li>13, disk request done: varint request. Flags: 0 I/O error, 1 done.
 *   <li>14, edit by a debugger, only in traces: a varint for the address, the hart or the count of
 *       the stop; varint length (at most 4096); bytes, or the hart's state as in a snapshot. Flags:
 *       0 RAM, 1 a hart, 2 a stop.
 *   <li>15, wall clock set, only if {@code Welcome} says that the backup knows it: nanoseconds
 *       since 1970 at guest time 0 (8 bytes).
 * </ul>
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
          Command.POWER_OFF,
          Command.RESET,
          Command.CHECKPOINT,
          Command.NEXT_HART,
          Command.STEP,
          Command.REVIVE,
          Command.POWER_BUTTON);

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
