package vmft.device.virtio;

import vmft.device.Device;
import vmft.device.virtio.Virtqueue.Chain;
import vmft.log.LogEntry.OutputKind;

/** A console (§5.3) with one port and no size. */
public final class VirtioConsole extends VirtioStream implements Device.ConsoleInput {
  /** Limits the size of one output. Drivers write a page or two at a time. */
  private static final int MAX_OUTPUT_BYTES = 64 << 10;

  private final OutputSink outputs;

  public VirtioConsole(Slot slot, OutputSink outputs) {
    super(3, 0, slot);
    this.outputs = outputs;
  }

  @Override
  public boolean acceptsInput() {
    return hasReceiveBuffer();
  }

  /** Uses up one receive buffer per byte. */
  @Override
  public void receive(int value) {
    fillReceiveBuffers(new byte[] {(byte) value}, 1, number -> {}, room -> {});
  }

  @Override
  void transmit(Chain text) throws MalformedQueueException {
    if (!text.writable().isEmpty() || text.readableBytes() > MAX_OUTPUT_BYTES) {
      throw new MalformedQueueException(
          "console output: expected at most %d bytes, all readable, found %d and %d writable",
          MAX_OUTPUT_BYTES, text.readableBytes(), text.writableBytes());
    }
    outputs.produce(OutputKind.CONSOLE, text.read(memory, 0, (int) text.readableBytes()));
  }
}
