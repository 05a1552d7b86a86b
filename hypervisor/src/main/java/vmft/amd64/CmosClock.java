package vmft.amd64;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.LongSupplier;
import vmft.device.RealTimeClock;
import vmft.device.StateWriter;
import vmft.engine.GuestClock;

/**
 * The real-time clock of a PC, behind an index port and a data port. It shows UTC in decimal digits
 * with 24 hours, and has no alarm and no interrupt.
 */
final class CmosClock implements RealTimeClock {
  /** The register with the hundreds of the year. */
  static final int CENTURY = 0x32;

  private static final int SECOND = 0;
  private static final int MINUTE = 2;
  private static final int HOUR = 4;
  private static final int WEEKDAY = 6;
  private static final int DAY = 7;
  private static final int MONTH = 8;
  private static final int YEAR = 9;
  private static final int STATUS_A = 0xa;
  private static final int STATUS_B = 0xb;
  private static final int STATUS_C = 0xc;
  private static final int STATUS_D = 0xd;

  /** The bit of STATUS_B that makes the registers stand still, so that the guest can set them. */
  private static final int SETTING = 0x80;

  private static final int HOURS_24 = 2;
  private static final int BATTERY_OK = 0x80;
  private static final long NANOS = 1_000_000_000;
  private static final int DAY_SECONDS = 86_400;

  /** Days from March of the year 0 to 1970. Years that start in March end with their leap day. */
  private static final int DAYS_TO_1970 = 719_468;

  private final LongSupplier clock;
  private final byte[] registers = new byte[128];
  private int index;
  private long epochNanos;

  /** How far the guest has set the clock ahead, in seconds. */
  private long offset;

  /**
   * Creates a clock in its reset state.
   *
   * @param clock guest time in ticks of 100 ns; the engine records each reading
   */
  CmosClock(LongSupplier clock) {
    this.clock = clock;
    reset();
  }

  @Override
  public void powerOn(long nanos) {
    epochNanos = nanos;
  }

  @Override
  public long epoch() {
    return epochNanos;
  }

  @Override
  public void setEpoch(long nanos) {
    epochNanos = nanos;
  }

  private long hostSeconds() {
    return Math.floorDiv(epochNanos + clock.getAsLong() * GuestClock.NANOS_PER_TICK, NANOS);
  }

  private boolean isSetting() {
    return (registers[STATUS_B] & SETTING) != 0;
  }

  private boolean selectsTime() {
    return index <= YEAR && (index >= WEEKDAY || index % 2 == 0) || index == CENTURY;
  }

  @Override
  public long read(int port, int size) {
    if (port == 1 && selectsTime() && !isSetting()) {
      showTime();
    }
    return port == 1 ? registers[index] & 0xff : 0xff;
  }

  @Override
  public void write(int port, int size, long value) {
    if (port == 0) {
      index = (int) value & registers.length - 1;
    } else if (selectsTime() || index == STATUS_B) {
      if (!isSetting()) {
        showTime();
      }
      boolean changes = isSetting() || index != STATUS_B;
      registers[index] = (byte) (index == STATUS_B ? value & SETTING | HOURS_24 : value);
      if (changes && !isSetting()) {
        offset = shownSeconds() - hostSeconds();
      }
    } else if (index != STATUS_C && index != STATUS_D) {
      registers[index] = (byte) (index == STATUS_A ? value & 0x7f : value); // never updating
    }
  }

  private static long daysBefore(long year) {
    return 365 * year + year / 4 - year / 100 + year / 400;
  }

  private void showTime() {
    long seconds = Math.max(0, hostSeconds() + offset);
    long days = seconds / DAY_SECONDS + DAYS_TO_1970;
    long year = (days * 400 + 591) / 146_097;
    year -= daysBefore(year) > days ? 1 : 0;
    long day = days - daysBefore(year);
    long month = (5 * day + 2) / 153;
    year += month / 10;
    show(SECOND, seconds % 60);
    show(MINUTE, seconds / 60 % 60);
    show(HOUR, seconds / 3600 % 24);
    show(WEEKDAY, (days + 3) % 7 + 1);
    show(DAY, day - (153 * month + 2) / 5 + 1);
    show(MONTH, (month + 2) % 12 + 1);
    show(YEAR, year % 100);
    show(CENTURY, year / 100 % 100);
  }

  private long shownSeconds() {
    int month = (shown(MONTH) + 9) % 12;
    long year = 100L * shown(CENTURY) + shown(YEAR) - month / 10;
    long days = daysBefore(year) + (153 * month + 2) / 5 + shown(DAY) - 1 - DAYS_TO_1970;
    return days * DAY_SECONDS + shown(HOUR) * 3600L + shown(MINUTE) * 60L + shown(SECOND);
  }

  private void show(int register, long value) {
    registers[register] = (byte) (value / 10 << 4 | value % 10);
  }

  private int shown(int register) {
    return (registers[register] >> 4 & 15) * 10 + (registers[register] & 15);
  }

  /** Discards the time that the guest set. The clock keeps running. */
  @Override
  public void reset() {
    Arrays.fill(registers, (byte) 0);
    registers[STATUS_A] = 0x26;
    registers[STATUS_B] = HOURS_24;
    registers[STATUS_D] = (byte) BATTERY_OK;
    index = 0;
    offset = 0;
  }

  @Override
  public void save(StateWriter out) {
    out.putBytes(registers).putInt(index).putLong(epochNanos).putLong(offset);
  }

  @Override
  public void restore(ByteBuffer in) {
    in.get(registers);
    index = in.getInt() & registers.length - 1;
    epochNanos = in.getLong();
    offset = in.getLong();
  }
}
