package vmft.amd64;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import vmft.device.Device;
import vmft.device.StateWriter;

/**
 * ACPI's multiprocessor wake-up mailbox, through which a guest starts further harts in 64-bit mode.
 * It is a device, so nothing has to poll it.
 */
final class WakeUpMailbox implements Device {
  private static final int COMMAND = 0;
  private static final int HART = 4;
  private static final int ENTRY = 8;
  private static final int WAKE_UP = 1;

  /** Starts a hart, if it exists and has not been started. */
  @FunctionalInterface
  interface Starter {
    void start(int hart, long entry);
  }

  private final ByteBuffer fields = ByteBuffer.allocate(16).order(ByteOrder.LITTLE_ENDIAN);
  private final Starter starter;

  WakeUpMailbox(Starter starter) {
    this.starter = starter;
  }

  @Override
  public long read(int offset, int size) {
    long value = 0;
    for (int i = 0; i < size && offset + i < fields.capacity(); i++) {
      value |= (fields.get(offset + i) & 0xffL) << 8 * i;
    }
    return value;
  }

  @Override
  public void write(int offset, int size, long value) {
    for (int i = 0; i < size && offset + i < fields.capacity(); i++) {
      fields.put(offset + i, (byte) (value >> 8 * i));
    }
  }

  @Override
  public boolean needsService() {
    return fields.getShort(COMMAND) == WAKE_UP;
  }

  @Override
  public void service() {
    fields.putShort(COMMAND, (short) 0);
    starter.start(fields.getInt(HART), fields.getLong(ENTRY));
  }

  @Override
  public void reset() {
    Arrays.fill(fields.array(), (byte) 0);
  }

  @Override
  public void save(StateWriter out) {
    out.putBytes(fields.array());
  }

  @Override
  public void restore(ByteBuffer in) {
    in.get(fields.array());
  }
}
