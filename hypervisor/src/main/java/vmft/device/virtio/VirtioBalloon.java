package vmft.device.virtio;

import java.nio.ByteBuffer;
import vmft.device.StateWriter;
import vmft.device.virtio.Virtqueue.Buffer;
import vmft.device.virtio.Virtqueue.Chain;

/**
 * A memory balloon that never asks for pages, and only takes reports of free ones (§5.5.6.7). They
 * become zeros on every replica, so hosts need no memory for them, and snapshots leave them out.
 */
public final class VirtioBalloon extends VirtioDevice {
  static final long FEATURE_PAGE_REPORTING = 1L << 5;

  /**
   * The number of the queue for reports, which follows those to inflate and to deflate. Linux skips
   * the queues of absent features.
   */
  static final int REPORTS = 2;

  /**
   * The index of the next buffer of the oldest report. A snapshot may have to copy each buffer, so
   * one stop takes only one.
   */
  private int nextBuffer;

  public VirtioBalloon(Slot slot) {
    super(5, FEATURE_PAGE_REPORTING, slot, REPORTS + 1);
  }

  @Override
  void serve(Virtqueue queue) throws MalformedQueueException {
    if (queue.available() > 0) {
      Chain request = queue.peek(0);
      if (queue != queue(REPORTS) || releaseNext(request)) {
        queue.take();
        queue.putUsed(request, 0);
      }
    }
    queue.setPostponed(queue.hasAvailable());
  }

  /** Returns whether the report is done. A device may ignore any part of one. */
  private boolean releaseNext(Chain report) {
    if (nextBuffer < report.writable().size()) {
      Buffer free = report.writable().get(nextBuffer++);
      memory.release(free.address(), Math.min(free.length(), MAX_WORK_PER_STOP));
    }
    nextBuffer = nextBuffer < report.writable().size() ? nextBuffer : 0;
    return nextBuffer == 0;
  }

  @Override
  public void reset() {
    super.reset();
    nextBuffer = 0;
  }

  @Override
  public void save(StateWriter out) {
    super.save(out);
    out.putInt(nextBuffer);
  }

  @Override
  public void restore(ByteBuffer in) {
    super.restore(in);
    nextBuffer = Math.max(0, in.getInt());
  }
}
