package vmft.device.virtio;

import java.nio.ByteBuffer;
import java.util.Optional;
import vmft.device.StateWriter;
import vmft.device.virtio.Virtqueue.Chain;

/** An entropy source (§5.4). The random bytes arrive as recorded events. */
public final class VirtioRng extends VirtioDevice {
  /** Limits the size of a log entry. The device may fill a buffer partially (§5.4.6.2). */
  private static final int MAX_BYTES_PER_EVENT = 1024;

  private int bytesWanted;

  public VirtioRng(Slot slot) {
    super(4, 0, slot, 1);
  }

  /** Random bytes that the oldest request needs; 0 if there is no request. */
  public int bytesWanted() {
    return live() ? bytesWanted : 0;
  }

  /**
   * Fills the oldest request.
   *
   * @throws IllegalStateException if the guest has not requested that many bytes
   */
  public void supply(byte[] bytes) {
    if (bytes.length == 0 || bytes.length > bytesWanted()) {
      throw new IllegalStateException(
          "random bytes: expected 1.." + bytesWanted() + " bytes, found " + bytes.length);
    }
    perform(() -> {
      bytesWanted = 0;
      // Read the request again: the guest may have changed it in the meantime.
      Optional<Chain> request = queue(0).peekWritable();
      if (request.isPresent()) {
        request.get().write(memory, 0, bytes);
        queue(0).take();
        long room = request.get().writableBytes();
        queue(0).putUsed(request.get(), Math.min(room, bytes.length));
        serve(queue(0));
      }
    });
  }

  @Override
  void serve(Virtqueue queue) throws MalformedQueueException {
    bytesWanted = 0;
    long room = queue.peekWritable().map(Chain::writableBytes).orElse(0L);
    bytesWanted = (int) Math.min(room, MAX_BYTES_PER_EVENT);
  }

  @Override
  public void reset() {
    super.reset();
    bytesWanted = 0;
  }

  @Override
  public void save(StateWriter out) {
    super.save(out);
    out.putInt(bytesWanted);
  }

  @Override
  public void restore(ByteBuffer in) {
    super.restore(in);
    bytesWanted = Math.max(0, Math.min(in.getInt(), MAX_BYTES_PER_EVENT));
  }
}
