package vmft.snapshot;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import vmft.device.StateWriter;
import vmft.log.MalformedDataException;
import vmft.snapshot.Part.Kind;

/**
 * Restores a machine from the parts of a {@link SnapshotWriter}. Any input yields a machine or a
 * {@link MalformedDataException}. After an exception, discard the machine.
 */
public final class SnapshotReader {
  public static final int HEADER_BYTES = Part.HEADER_BYTES;

  /** Several times what the devices can have: most of it is data on its way to a remote disk. */
  private static final int MAX_STATE_BYTES = 64 << 20;

  private final Target target;
  private final StateWriter state = new StateWriter();
  private int stateBytes;

  /** For the data of one part after another. */
  private byte[] data = new byte[0];

  private Kind lastKind = Kind.PAGES;
  private long lastNumber = -1;
  private long parts;

  /** The machine to be restored. Its memory and disk are in their initial state. */
  public interface Target {
    /**
     * @param data has the page from {@code at} on, until this method returns
     * @throws MalformedDataException if the machine has no such page
     */
    void restorePage(long number, byte[] data, int at) throws MalformedDataException;

    /**
     * @throws MalformedDataException if the guest cannot have written such a block
     */
    void restoreDiskBlock(long number, byte[] content) throws MalformedDataException;

    /** Restores registers and devices, after everything else. */
    void restoreState(byte[] state) throws MalformedDataException;
  }

  public SnapshotReader(Target target) {
    this.target = target;
  }

  /**
   * Length of a part in a stream, given its header.
   *
   * @param header the first {@link #HEADER_BYTES} of it
   */
  public static int partLength(byte[] header) throws MalformedDataException {
    return Part.length(ByteBuffer.wrap(header));
  }

  /**
   * Whether a part is the last.
   *
   * @param header the first {@link #HEADER_BYTES} of it
   */
  public static boolean isEnd(byte[] header) {
    return header[0] == Kind.END.ordinal();
  }

  /**
   * Whether a whole part is the last.
   *
   * @throws MalformedDataException if its checksum does not match
   */
  public static boolean isIntactEnd(byte[] part) throws MalformedDataException {
    return Part.decode(part).kind() == Kind.END;
  }

  /**
   * Takes the next part.
   *
   * @return whether it was the last
   */
  public boolean accept(byte[] bytes) throws MalformedDataException {
    Part part = Part.decode(bytes);
    if (part.kind().compareTo(lastKind) < 0 || lastKind == Kind.END) {
      throw new MalformedDataException("part " + part.kind() + " after " + lastKind);
    }
    lastNumber = part.kind() == lastKind ? lastNumber : -1;
    lastKind = part.kind();
    try {
      restore(part.kind(), part.body());
    } catch (BufferUnderflowException e) {
      throw new MalformedDataException("part " + part.kind() + " is too short");
    }
    parts++;
    return lastKind == Kind.END;
  }

  private void restore(Kind kind, ByteBuffer in) throws MalformedDataException {
    if (kind == Kind.END) {
      long expected = in.getLong();
      if (expected != parts) {
        throw new MalformedDataException("expected " + expected + " parts, found " + parts);
      }
      target.restoreState(state.toBytes());
      return;
    }
    int length = in.getInt();
    boolean whole = kind == Kind.STATE || length % SnapshotWriter.BLOCK_BYTES == 0;
    if (length <= 0 || length > SnapshotWriter.MAX_DATA_BYTES || !whole) {
      throw new MalformedDataException("part with " + length + " bytes of data");
    }
    if (kind == Kind.STATE) {
      stateBytes += length;
      if (stateBytes > MAX_STATE_BYTES) {
        throw new MalformedDataException("too much state of devices");
      }
      decompress(in, length);
      state.putBytes(Arrays.copyOf(data, length));
    } else {
      restoreBlocks(kind, in, length);
    }
  }

  private void restoreBlocks(Kind kind, ByteBuffer in, int length) throws MalformedDataException {
    long[] numbers = new long[length / SnapshotWriter.BLOCK_BYTES];
    for (int i = 0; i < numbers.length; i++) {
      numbers[i] = in.getLong();
      if (numbers[i] <= lastNumber) { // so that the amount of work is limited
        throw new MalformedDataException("" + kind + " are not in order");
      }
      lastNumber = numbers[i];
    }
    decompress(in, length);
    for (int i = 0; i < numbers.length; i++) {
      int at = i * SnapshotWriter.BLOCK_BYTES;
      if (kind == Kind.PAGES) {
        target.restorePage(numbers[i], data, at);
      } else {
        target.restoreDiskBlock(
            numbers[i], Arrays.copyOfRange(data, at, at + SnapshotWriter.BLOCK_BYTES));
      }
    }
  }

  private void decompress(ByteBuffer in, int length) throws MalformedDataException {
    data = data.length < length ? new byte[length] : data;
    Part.decompress(in, data, length);
  }
}
