package vmft.snapshot;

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
    return accept(DecodedPart.of(bytes, null));
  }

  /** Takes the next part, which has been decoded. Returns whether it was the last. */
  public boolean accept(DecodedPart part) throws MalformedDataException {
    if (part.kind().compareTo(lastKind) < 0 || lastKind == Kind.END) {
      throw new MalformedDataException("part " + part.kind() + " after " + lastKind);
    }
    lastNumber = part.kind() == lastKind ? lastNumber : -1;
    lastKind = part.kind();
    switch (part.kind()) {
      case PAGES, BLOCKS -> restoreBlocks(part);
      case STATE -> addState(Arrays.copyOf(part.data(), part.length()));
      case END -> end(part.numbers()[0]);
    }
    parts++;
    return lastKind == Kind.END;
  }

  private void restoreBlocks(DecodedPart part) throws MalformedDataException {
    int at = 0;
    for (long number : part.numbers()) {
      if (number <= lastNumber) { // so that the amount of work is limited
        throw new MalformedDataException(part.kind() + " are not in order");
      }
      lastNumber = number;
      if (part.kind() == Kind.PAGES) {
        target.restorePage(number, part.data(), at);
      } else {
        target.restoreDiskBlock(
            number, Arrays.copyOfRange(part.data(), at, at + SnapshotWriter.BLOCK_BYTES));
      }
      at += SnapshotWriter.BLOCK_BYTES;
    }
  }

  private void addState(byte[] more) throws MalformedDataException {
    stateBytes += more.length;
    if (stateBytes > MAX_STATE_BYTES) {
      throw new MalformedDataException("too much state of devices");
    }
    state.putBytes(more);
  }

  private void end(long expected) throws MalformedDataException {
    if (expected != parts) {
      throw new MalformedDataException("expected " + expected + " parts, found " + parts);
    }
    target.restoreState(state.toBytes());
  }
}
