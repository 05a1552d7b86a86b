package vmft.device;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import vmft.log.LogEntry.OutputKind;

/**
 * A 16550A serial port with the registers that QEMU models. The transmitter is always ready, the
 * line never fails, and the divisor has no effect.
 *
 * <p>Unlike real hardware it has no character timeout, which would need a clock. Received bytes
 * below the FIFO's trigger level raise the timeout interrupt immediately.
 */
public final class Uart implements Device, Device.ConsoleInput {
  public static final int DATA = 0;
  public static final int LINE_STATUS = 5;
  public static final int STATUS_DATA = 0x01;

  private static final int INTERRUPT_ENABLE = 1;
  private static final int IDENTIFICATION_AND_FIFO = 2;
  private static final int LINE_CONTROL = 3;
  private static final int MODEM_CONTROL = 4;
  private static final int MODEM_STATUS = 6;
  private static final int SCRATCH = 7;

  private static final int ENABLE_RECEIVED = 0x01;
  private static final int ENABLE_TRANSMITTER = 0x02;
  private static final int ENABLE_LINE_STATUS = 0x04;
  private static final int ENABLE_MASK = 0x0f;

  private static final int ID_TRANSMITTER = 0x02;
  private static final int ID_RECEIVED = 0x04;
  private static final int ID_LINE_STATUS = 0x06;
  private static final int ID_TIMEOUT = 0x0c;
  private static final int ID_NONE = 0x01;
  private static final int ID_FIFO_ON = 0xc0;

  private static final int FIFO_ENABLE = 0x01;
  private static final int FIFO_CLEAR_RECEIVER = 0x02;
  private static final int FIFO_CLEAR_TRANSMITTER = 0x04;
  private static final int FIFO_KEPT = 0xc9;
  private static final int FIFO_BYTES = 16;
  private static final int[] TRIGGER_LEVELS = {1, 4, 8, 14};

  private static final int DIVISOR_ACCESS = 0x80;
  private static final int DIVISOR_9600 = 12;
  private static final int MODEM_CONTROL_MASK = 0x1f;
  private static final int LOOPBACK = 0x10;
  private static final int OUT2 = 0x08;

  private static final int STATUS_OVERRUN = 0x02;
  private static final int STATUS_TRANSMITTER_EMPTY = 0x60;
  private static final int MODEM_CARRIER_READY_CLEAR = 0xb0;

  private final InterruptLine interrupt;
  private final OutputSink outputs;
  private final Deque<Integer> received = new ArrayDeque<>();
  private boolean overrun;
  private int divisor;
  private int enable;
  private int fifoControl;
  private int lineControl;
  private int modemControl;
  private int scratch;
  private boolean transmitterInterrupt;

  /** Collects bytes until {@link #send}. */
  private final ByteArrayOutputStream transmitted = new ByteArrayOutputStream();

  /** Whether the hart must stop, because the guest has read the last byte or written the first. */
  private boolean needsStop;

  public Uart(InterruptLine interrupt, OutputSink outputs) {
    this.interrupt = interrupt;
    this.outputs = outputs;
    setDefaults();
  }

  @Override
  public boolean acceptsInput() {
    return received.size() < (fifoEnabled() ? FIFO_BYTES : 1);
  }

  @Override
  public void receive(int value) {
    if (!acceptsInput()) {
      throw new IllegalStateException("console input: expected room for a byte, found none");
    }
    received.add(value);
    updateInterrupt();
  }

  private boolean fifoEnabled() {
    return (fifoControl & FIFO_ENABLE) != 0;
  }

  @Override
  public long read(int offset, int size) {
    boolean divisorAccess = (lineControl & DIVISOR_ACCESS) != 0;
    return switch (offset) {
      case DATA -> divisorAccess ? divisor & 0xff : readReceived();
      case INTERRUPT_ENABLE -> divisorAccess ? divisor >>> 8 : enable;
      case IDENTIFICATION_AND_FIFO -> readIdentification();
      case LINE_CONTROL -> lineControl;
      case MODEM_CONTROL -> modemControl;
      case LINE_STATUS -> readLineStatus();
      case MODEM_STATUS -> readModemStatus();
      case SCRATCH -> scratch;
      default -> 0;
    };
  }

  @Override
  public OptionalLong peek(int offset, int size) {
    boolean takes = offset == DATA && (lineControl & DIVISOR_ACCESS) == 0;
    if (takes) {
      return OptionalLong.of(received.isEmpty() ? 0 : received.element());
    }
    return OptionalLong.of(
        switch (offset) {
          case IDENTIFICATION_AND_FIFO -> identification();
          case LINE_STATUS -> lineStatus();
          default -> read(offset, size);
        });
  }

  private int readReceived() {
    if (received.isEmpty()) {
      return 0;
    }
    int value = received.remove();
    // Stops the hart once the FIFO is empty, so that a guest which polls also gets more input.
    needsStop |= received.isEmpty();
    updateInterrupt();
    return value;
  }

  private int identification() {
    return cause() | (fifoEnabled() ? ID_FIFO_ON : 0);
  }

  private int readIdentification() {
    int identification = identification();
    if (cause() == ID_TRANSMITTER) {
      transmitterInterrupt = false;
      updateInterrupt();
    }
    return identification;
  }

  private int lineStatus() {
    return STATUS_TRANSMITTER_EMPTY
        | (received.isEmpty() ? 0 : STATUS_DATA)
        | (overrun ? STATUS_OVERRUN : 0);
  }

  private int readLineStatus() {
    int status = lineStatus();
    if (overrun) {
      overrun = false;
      updateInterrupt();
    }
    return status;
  }

  /**
   * Returns the modem status. In loopback mode, the modem control outputs DTR, RTS, OUT1 and OUT2
   * appear as inputs.
   */
  private int readModemStatus() {
    if ((modemControl & LOOPBACK) == 0) {
      return MODEM_CARRIER_READY_CLEAR;
    }
    return (modemControl & 0x0c) << 4 | (modemControl & 0x02) << 3 | (modemControl & 0x01) << 5;
  }

  @Override
  public void write(int offset, int size, long value) {
    int octet = (int) value & 0xff;
    boolean divisorAccess = (lineControl & DIVISOR_ACCESS) != 0;
    switch (offset) {
      case DATA -> {
        if (divisorAccess) {
          divisor = divisor & 0xff00 | octet;
        } else {
          transmit(octet);
        }
      }
      case INTERRUPT_ENABLE -> {
        if (divisorAccess) {
          divisor = divisor & 0x00ff | octet << 8;
        } else {
          enableInterrupts(octet & ENABLE_MASK);
        }
      }
      case IDENTIFICATION_AND_FIFO -> controlFifo(octet);
      case LINE_CONTROL -> lineControl = octet;
      case MODEM_CONTROL -> modemControl = octet & MODEM_CONTROL_MASK;
      case SCRATCH -> scratch = octet;
      default -> {}
    }
  }

  private void transmit(int value) {
    if ((modemControl & LOOPBACK) == 0) {
      needsStop |= !isSending();
      transmitted.write(value);
    } else if (acceptsInput()) {
      received.add(value);
    } else {
      overrun = true;
    }
    transmitterInterrupt = true;
    updateInterrupt();
  }

  /** Enabling the transmitter interrupt raises it, even if the guest has already seen it. */
  private void enableInterrupts(int value) {
    int changed = enable ^ value;
    enable = value;
    if ((changed & ENABLE_TRANSMITTER) != 0) {
      transmitterInterrupt = (enable & ENABLE_TRANSMITTER) != 0;
    }
    if (changed != 0) {
      updateInterrupt();
    }
  }

  private void controlFifo(int value) {
    if (value == fifoControl) {
      return;
    }
    boolean switched = ((value ^ fifoControl) & FIFO_ENABLE) != 0;
    if (switched || (value & FIFO_CLEAR_RECEIVER) != 0) {
      needsStop |= !received.isEmpty();
      received.clear();
    }
    if (switched || (value & FIFO_CLEAR_TRANSMITTER) != 0) {
      transmitterInterrupt = true;
    }
    fifoControl = value & FIFO_KEPT;
    updateInterrupt();
  }

  private void updateInterrupt() {
    interrupt.set(cause() != ID_NONE);
  }

  /** The enabled cause with the highest priority. */
  private int cause() {
    if ((enable & ENABLE_LINE_STATUS) != 0 && overrun) {
      return ID_LINE_STATUS;
    }
    if ((enable & ENABLE_RECEIVED) != 0 && !received.isEmpty()) {
      int trigger = fifoEnabled() ? TRIGGER_LEVELS[fifoControl >>> 6] : 1;
      return received.size() >= trigger ? ID_RECEIVED : ID_TIMEOUT;
    }
    if ((enable & ENABLE_TRANSMITTER) != 0 && transmitterInterrupt) {
      return ID_TRANSMITTER;
    }
    return ID_NONE;
  }

  @Override
  public boolean needsService() {
    return needsStop;
  }

  @Override
  public void service() {
    needsStop = false;
  }

  /** Whether bytes wait for {@link #send}. */
  public boolean isSending() {
    return transmitted.size() > 0;
  }

  /** The bytes that wait for {@link #send}. */
  public byte[] unsent() {
    return transmitted.toByteArray();
  }

  /** Produces everything written since the last call as one output. */
  public void send() {
    if (isSending()) {
      outputs.produce(OutputKind.CONSOLE, transmitted.toByteArray());
      transmitted.reset();
    }
  }

  @Override
  public void reset() {
    send();
    setDefaults();
    updateInterrupt();
  }

  private void setDefaults() {
    received.clear();
    overrun = false;
    needsStop = false;
    divisor = DIVISOR_9600;
    enable = 0;
    fifoControl = 0;
    lineControl = 0;
    modemControl = OUT2;
    scratch = 0;
    transmitterInterrupt = false;
  }

  @Override
  public void save(StateWriter out) {
    out.putBoolean(overrun).putInt(received.size());
    received.forEach(out::putInt);
    out.putInt(divisor).putInt(enable).putInt(fifoControl).putInt(lineControl);
    out.putInt(modemControl).putInt(scratch).putBoolean(transmitterInterrupt);
    out.putInt(transmitted.size()).putBytes(transmitted.toByteArray());
  }

  @Override
  public void restore(ByteBuffer in) {
    overrun = in.get() != 0;
    received.clear();
    for (int left = in.getInt(); left > 0; left--) {
      received.add(in.getInt() & 0xff);
    }
    divisor = in.getInt() & 0xffff;
    enable = in.getInt() & ENABLE_MASK;
    fifoControl = in.getInt() & FIFO_KEPT;
    lineControl = in.getInt() & 0xff;
    modemControl = in.getInt() & MODEM_CONTROL_MASK;
    scratch = in.getInt() & 0xff;
    transmitterInterrupt = in.get() != 0;
    transmitted.reset();
    for (int left = in.getInt(); left > 0; left--) {
      transmitted.write(in.get());
    }
  }
}
