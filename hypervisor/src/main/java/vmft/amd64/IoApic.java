package vmft.amd64;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.OptionalLong;
import vmft.device.Device;
import vmft.device.StateWriter;

/** The I/O APIC: turns the interrupt lines of devices into messages to the local APICs. */
final class IoApic implements Device {
  private static final int PINS = 24;

  // Offsets in the window
  private static final int SELECT = 0x00;
  private static final int DATA = 0x10;
  private static final int END_OF_INTERRUPT = 0x40;

  // What SELECT chooses
  private static final int VERSION = 1;
  private static final int FIRST_ENTRY = 0x10;

  // Bits of an entry
  private static final long AWAITS_END = 1 << 14;
  private static final long LEVEL = 1 << 15;
  private static final long MASKED = 1 << 16;
  private static final long WRITABLE = 0xff00_0000_0001_afffL;

  private final LocalApics apics;
  private final long[] entries = new long[PINS];
  private int selected;

  /** A bit for each line that is high. */
  private int lines;

  IoApic(LocalApics apics) {
    this.apics = apics;
    reset();
  }

  InterruptLine line(int pin) {
    return high -> {
      boolean rises = high && (lines >> pin & 1) == 0;
      lines = high ? lines | 1 << pin : lines & ~(1 << pin);
      if (rises && (entries[pin] & (LEVEL | MASKED)) == 0) {
        send(pin);
      }
      sendIfHigh(pin);
    };
  }

  /**
   * Sends the interrupt of a level-triggered pin whose line is high. It does so again after each
   * end of that interrupt.
   */
  private void sendIfHigh(int pin) {
    if ((lines >> pin & 1) != 0 && (entries[pin] & (LEVEL | MASKED | AWAITS_END)) == LEVEL) {
      entries[pin] |= AWAITS_END;
      send(pin);
    }
  }

  private void send(int pin) {
    long entry = entries[pin];
    int destination = entry >>> 56 == 0xff ? LocalApics.EVERYONE : (int) (entry >>> 56);
    apics.send((int) entry, destination, (entry & LEVEL) != 0);
  }

  void endInterrupt(int vector) {
    for (int pin = 0; pin < PINS; pin++) {
      if ((entries[pin] & 0xff) == vector) {
        entries[pin] &= ~AWAITS_END;
        sendIfHigh(pin);
      }
    }
  }

  /** The pin whose entry is selected; negative if none is. */
  private int selectedPin() {
    return selected < FIRST_ENTRY + 2 * PINS ? selected - FIRST_ENTRY >> 1 : -1;
  }

  @Override
  public long read(int offset, int size) {
    if (offset != DATA) {
      return offset == SELECT ? selected : 0;
    }
    if (selectedPin() >= 0) {
      return Device.word(entries[selectedPin()], (selected & 1) != 0);
    }
    return selected == VERSION ? PINS - 1 << 16 | 0x20 : 0;
  }

  @Override
  public OptionalLong peek(int offset, int size) {
    return OptionalLong.of(read(offset, size));
  }

  @Override
  public void write(int offset, int size, long value) {
    int pin = selectedPin();
    if (offset == SELECT) {
      selected = (int) value & 0xff;
    } else if (offset == END_OF_INTERRUPT) {
      endInterrupt((int) value & 0xff);
    } else if (offset == DATA && pin >= 0) {
      long entry = Device.withWord(entries[pin], (selected & 1) != 0, value) & WRITABLE;
      entries[pin] = (entry & LEVEL) == 0 ? entry : entry | entries[pin] & AWAITS_END;
      sendIfHigh(pin);
    }
  }

  @Override
  public void reset() {
    Arrays.fill(entries, MASKED);
    selected = 0;
    lines = 0;
  }

  @Override
  public void save(StateWriter out) {
    Arrays.stream(entries).forEach(out::putLong);
    out.putInt(selected).putInt(lines);
  }

  @Override
  public void restore(ByteBuffer in) {
    Arrays.setAll(entries, pin -> in.getLong());
    selected = in.getInt() & 0xff;
    lines = in.getInt();
  }
}
