package vmft.replica.runtime;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import vmft.replay.MachineSnapshot;

/** Reads and compresses a snapshot on another thread, so that the guest loses no time. */
@SuppressWarnings("ReferenceEquality") // identity is meant
final class ReadAhead implements MachineSnapshot {
  /**
   * The most parts that wait. They have about 2 MiB, more than the logging channel takes at once.
   */
  private static final int MAX_PARTS = 4;

  private static final byte[] END = {};

  private final MachineSnapshot snapshot;
  private final Runnable wake;
  private final BlockingQueue<byte[]> parts = new ArrayBlockingQueue<>(MAX_PARTS);
  private final Thread reader = new Thread(this::read, "snapshot-reader");
  private volatile Throwable failure;

  /**
   * @param snapshot closed with this
   * @param wake called whenever another part is ready
   */
  ReadAhead(MachineSnapshot snapshot, Runnable wake) {
    this.snapshot = snapshot;
    this.wake = wake;
    reader.setDaemon(true);
    reader.start();
  }

  private void read() {
    try (snapshot) {
      for (byte[] part = snapshot.nextPart(); part != null; part = snapshot.nextPart()) {
        put(part);
      }
      put(END);
    } catch (InterruptedException e) {
      // closed
    } catch (Throwable e) { // also an Error, such as a native library that cannot be loaded
      failure = e;
      wake.run();
    }
  }

  private void put(byte[] part) throws InterruptedException {
    parts.put(part);
    wake.run();
  }

  @Override
  public boolean isReady() {
    return failure != null || !parts.isEmpty();
  }

  @Override
  public byte[] nextPart() {
    if (failure != null) {
      throw new IllegalStateException("cannot read the machine's state: " + failure, failure);
    }
    byte[] part = parts.remove();
    return part == END ? null : part;
  }

  @Override
  public void close() {
    reader.interrupt();
  }
}
