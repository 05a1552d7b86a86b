package vmft.machine;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import vmft.engine.GuestMemory;
import vmft.engine.MemorySnapshot;
import vmft.log.MalformedDataException;
import vmft.snapshot.DecodedPart;
import vmft.snapshot.SnapshotReader;

/**
 * Puts the parts of snapshots into a {@link Machine}. Checksums do not protect from forged
 * snapshots, so everything is checked again.
 */
final class Restorer implements SnapshotReader.Target {
  private final GuestMemory memory;
  private final Devices devices;
  private final Consumer<ByteBuffer> registers;

  /**
   * The buffers of parts that have been restored, which later parts reuse. Guarded by this object.
   */
  private final Deque<byte[]> spareData = new ArrayDeque<>();

  /** The reader of the present snapshot, or null between two. */
  private SnapshotReader reader;

  /**
   * @param registers restores them and the devices, and may throw any exception
   */
  Restorer(GuestMemory memory, Devices devices, Consumer<ByteBuffer> registers) {
    this.memory = memory;
    this.devices = devices;
    this.registers = registers;
  }

  /** Decodes one part. Any thread may call this. */
  DecodedPart decode(byte[] part) throws MalformedDataException {
    return DecodedPart.of(part, takeSpare());
  }

  private synchronized byte[] takeSpare() {
    return spareData.poll();
  }

  boolean isWithinSnapshot() {
    return reader != null;
  }

  /** Returns whether that was the last part of its snapshot. */
  boolean accept(DecodedPart part) throws MalformedDataException {
    reader = reader == null ? new SnapshotReader(this) : reader;
    boolean last = reader.accept(part);
    synchronized (this) {
      spareData.add(part.data());
      if (last) {
        reader = null;
        spareData.clear();
      }
    }
    return last;
  }

  @Override
  public void restorePage(long number, byte[] data, int at) throws MalformedDataException {
    if (number >= memory.size() / MemorySnapshot.PAGE_BYTES) {
      throw new MalformedDataException("the machine has less memory");
    }
    long address = memory.base() + number * MemorySnapshot.PAGE_BYTES;
    memory.write(address, data, at, MemorySnapshot.PAGE_BYTES);
  }

  @Override
  public void restoreDiskBlock(long number, byte[] content) throws MalformedDataException {
    try {
      devices.restoreDiskBlock(number, content);
    } catch (IllegalArgumentException e) {
      throw new MalformedDataException(e.getMessage());
    }
  }

  @Override
  public void restoreState(byte[] state) throws MalformedDataException {
    try {
      registers.accept(ByteBuffer.wrap(state));
    } catch (RuntimeException e) {
      throw new MalformedDataException("registers or devices are not valid: " + e.getMessage());
    }
  }
}
