package vmft.device.virtio;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;
import vmft.device.virtio.Virtqueue.Chain;

/** A device with one queue for what the guest receives, and one for what it transmits. */
abstract class VirtioStream extends VirtioDevice {
  private static final int RECEIVE = 0;
  static final int TRANSMIT = 1;

  VirtioStream(int deviceId, long features, Slot slot) {
    super(deviceId, features, slot, 2);
  }

  /** Whether the guest has provided a receive buffer. Data waits outside until then. */
  final boolean hasReceiveBuffer() {
    return live() && queue(RECEIVE).hasAvailable();
  }

  /**
   * The oldest receive buffers, as many as it takes for so many bytes.
   *
   * @param most how many the data may span
   */
  final List<Chain> receiveBuffers(long bytes, int most) throws MalformedQueueException {
    int available = Math.min(queue(RECEIVE).available(), most);
    List<Chain> buffers = new ArrayList<>();
    for (long room = 0; room < bytes && buffers.size() < available; ) {
      Chain buffer = queue(RECEIVE).peekWritable(buffers.size());
      buffers.add(buffer);
      room += buffer.writableBytes();
    }
    return buffers;
  }

  final boolean isReceiveQueueFull() throws MalformedQueueException {
    return queue(RECEIVE).isFull();
  }

  static long roomIn(List<Chain> buffers) {
    long room = 0;
    for (Chain buffer : buffers) {
      room += buffer.writableBytes();
    }
    return room;
  }

  /**
   * Copies data into the oldest receive buffers and uses them up. Drops data that does not fit.
   *
   * @param most how many buffers the data may span
   * @param addNumber writes the number of buffers into the data
   * @param tooSmall learns how much room the buffers have, if the data is dropped
   * @throws IllegalStateException if there is no receive buffer
   */
  final void fillReceiveBuffers(
      byte[] data, int most, IntConsumer addNumber, LongConsumer tooSmall) {
    if (!hasReceiveBuffer()) {
      throw new IllegalStateException("expected a receive buffer, found none");
    }
    perform(() -> {
      List<Chain> buffers = receiveBuffers(data.length, most);
      if (data.length > roomIn(buffers)) {
        tooSmall.accept(roomIn(buffers));
        return;
      }
      addNumber.accept(buffers.size());
      int done = 0;
      for (Chain buffer : buffers) {
        int length = (int) Math.min(buffer.writableBytes(), data.length - done);
        buffer.write(memory, 0, data, done, length);
        queue(RECEIVE).take();
        queue(RECEIVE).putUsed(buffer, length);
        done += length;
      }
    });
  }

  @Override
  final void serve(Virtqueue queue) throws MalformedQueueException {
    if (queue == queue(TRANSMIT)) {
      serveEach(
          queue,
          data -> {
            transmit(data);
            queue.take();
            queue.putUsed(data, 0);
            return true;
          });
    }
  }

  /** Produces the output that the guest has placed in these buffers. */
  abstract void transmit(Chain data) throws MalformedQueueException;
}
