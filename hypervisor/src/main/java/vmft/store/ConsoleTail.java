package vmft.store;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import vmft.log.LogEntry.OutputKind;
import vmft.replay.Output;

/**
 * The end of what a machine has written to its console.
 *
 * @param written bytes since power-on
 * @param last the last of them
 */
@SuppressWarnings("ArrayRecordComponent") // never changed
public record ConsoleTail(long written, byte[] last) {
  public static final ConsoleTail EMPTY = new ConsoleTail(0, new byte[0]);

  /** Each checkpoint has this much again. */
  private static final int STORED_BYTES = 32 << 10;

  public ConsoleTail {
    if (last == null || last.length > written) {
      throw new IllegalArgumentException("console: expected the last of " + written + " bytes");
    }
  }

  /** Returns the tail after these outputs. Those of other kinds are ignored. */
  public ConsoleTail after(Iterable<Output> outputs) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    all.writeBytes(last);
    for (Output output : outputs) {
      if (output.kind() == OutputKind.CONSOLE) {
        all.writeBytes(output.data());
      }
    }
    return new ConsoleTail(written + all.size() - last.length, all.toByteArray());
  }

  /** Returns the last bytes, at most this many. */
  public byte[] newest(int bytes) {
    return Arrays.copyOfRange(last, Math.max(0, last.length - bytes), last.length);
  }

  /** Returns this tail, cut to as much as a store keeps. */
  ConsoleTail shortened() {
    return new ConsoleTail(written, newest(STORED_BYTES));
  }
}
