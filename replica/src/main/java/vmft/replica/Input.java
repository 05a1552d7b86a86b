package vmft.replica;

import vmft.device.disk.DiskAnswer;
import vmft.log.LogEntry.Command;

/** Something that arrived from outside for the guest. Byte arrays are never changed. */
public sealed interface Input {
  record Frame(byte[] bytes) implements Input {}

  record ConsoleByte(byte value) implements Input {}

  /**
   * Bytes typed at a remote console. The machine takes all of them or none.
   *
   * @param position number of the first byte, counted from power-on; the bytes are dropped if
   *     another console has typed meanwhile
   */
  record ConsoleText(long position, byte[] bytes) implements Input {}

  /** The remote disk has answered a request. */
  record DiskAnswered(DiskAnswer answer) implements Input {}

  record Operator(Command command) implements Input {}
}
