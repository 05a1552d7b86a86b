package vmft.riscv64;

import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.stream.Stream;
import vmft.device.Device;
import vmft.device.StateWriter;

/**
 * The core-local interruptor: a clock, and for each hart a software interrupt and two timers.
 * Machine mode sets its timer in {@code mtimecmp}. The supervisor's is the CSR {@code stimecmp}, or
 * set by an SBI call.
 *
 * <p>Timers never read the clock. The replica compares {@link #deadline} with guest time and
 * applies the expiry as a recorded event. The interrupt then stays pending until the timer is set
 * again. The clock {@code mtime} is the same as {@code rdtime}. It starts at 0 with each reset, and
 * the guest can set it, so it differs from guest time by an offset.
 */
public final class Clint implements Device {
  private static final int MTIMECMP = 0x4000;
  private static final int MTIME = 0xbff8;
  private static final long NEVER = -1;

  /** The hart's clock, in ticks of 100 ns. */
  public interface Clock {
    /** Guest time. The engine records each reading. */
    long read();

    /** See {@link RiscvEngine#lastClock}. */
    long last();

    /** See {@link RiscvEngine#setClock}. */
    void set(long last, long offset);
  }

  private static final class Local {
    final Timer machine = new Timer();
    final Timer supervisor = new Timer();
    boolean softwareInterrupt;
  }

  private static final class Timer {
    long compare = NEVER;
    boolean expired;

    void set(long ticks) {
      compare = ticks;
      expired = false;
    }
  }

  private final Clock clock;

  /** {@code mtime} less guest time. */
  private long offset;

  private final Local[] harts;
  private boolean deadlineMoved;

  // A 64-bit load of mtime arrives as two 32-bit reads. Reading the low word latches the high word
  // for the next access, so that both belong to one clock reading and one log entry.
  private boolean latched;
  private long latchedHigh;

  public Clint(Clock clock, int harts) {
    this.clock = clock;
    this.harts = Stream.generate(Local::new).limit(harts).toArray(Local[]::new);
    setDefaults();
  }

  /** Guest time at which the next timer expires; negative if none will. */
  public long deadline() {
    long first = NEVER;
    for (Local hart : harts) {
      first = earlier(first, earlier(deadline(hart.machine), deadline(hart.supervisor)));
    }
    return first;
  }

  private static long earlier(long one, long other) {
    return one < 0 || other < 0 ? Math.max(one, other) : Math.min(one, other);
  }

  /** {@link #NEVER} if it has expired, is off, or lies beyond the end of guest time. */
  private long deadline(Timer timer) {
    if (timer.expired || timer.compare < 0) {
      return NEVER;
    }
    long deadline = timer.compare - offset;
    return deadline >= 0 ? deadline : offset > 0 ? 0 : NEVER;
  }

  /** Content of {@code stimecmp}. */
  public long supervisorTimer(int hart) {
    return harts[hart].supervisor.compare;
  }

  /** Sets {@code stimecmp}; negative turns the timer off. */
  public void setSupervisorTimer(int hart, long ticks) {
    harts[hart].supervisor.set(ticks);
    deadlineMoved = true;
  }

  /**
   * Applies the event that guest time has reached the deadline.
   *
   * @throws IllegalStateException if no deadline is set
   */
  public void expire() {
    long deadline = deadline();
    if (deadline == NEVER) {
      throw new IllegalStateException("timer: expected a deadline to expire, found none set");
    }
    for (Local hart : harts) {
      hart.machine.expired |= deadline(hart.machine) == deadline;
      hart.supervisor.expired |= deadline(hart.supervisor) == deadline;
    }
    clock.set(Math.max(clock.last(), deadline), offset); // guest time has come this far
  }

  /** Interrupt lines into a hart, as bits of {@code mip}. */
  public int interrupts(int hart) {
    Local local = harts[hart];
    return (local.softwareInterrupt ? RiscvEngine.MSIP : 0)
        | (local.machine.expired ? RiscvEngine.MTIP : 0)
        | (local.supervisor.expired ? RiscvEngine.STIP : 0);
  }

  private boolean isSoftwareInterrupt(int register) {
    return register >= 0 && register < 4 * harts.length && register % 4 == 0;
  }

  private boolean isTimer(int register) {
    int relative = register - MTIMECMP;
    return relative >= 0 && relative < 8 * harts.length && relative % 4 == 0;
  }

  private Timer timer(int register) {
    return harts[(register - MTIMECMP) / 8].machine;
  }

  @Override
  public long read(int register, int size) {
    boolean useLatched = latched;
    latched = false;
    if (size != 4) {
      return 0;
    }
    return switch (register) {
      case MTIME -> {
        long ticks = mtime();
        latched = true;
        latchedHigh = Device.word(ticks, true);
        yield Device.word(ticks, false);
      }
      case MTIME + 4 -> useLatched ? latchedHigh : Device.word(mtime(), true);
      default -> stored(register);
    };
  }

  private long stored(int register) {
    if (isSoftwareInterrupt(register)) {
      return harts[register / 4].softwareInterrupt ? 1 : 0;
    }
    return isTimer(register) ? Device.word(timer(register).compare, register % 8 != 0) : 0;
  }

  @Override
  public OptionalLong peek(int register, int size) {
    boolean isClock = register == MTIME || register == MTIME + 4;
    return OptionalLong.of(isClock ? Device.word(lastTime(), register != MTIME) : stored(register));
  }

  /** What the guest has last seen of {@code mtime}. */
  public long lastTime() {
    return clock.last() + offset;
  }

  private long mtime() {
    return clock.read() + offset;
  }

  @Override
  public void write(int register, int size, long value) {
    latched = false;
    if (size != 4) {
      return;
    }
    if (isSoftwareInterrupt(register)) {
      harts[register / 4].softwareInterrupt = (value & 1) != 0;
    } else if (isTimer(register)) {
      Timer timer = timer(register);
      timer.set(Device.withWord(timer.compare, register % 8 != 0, value));
      deadlineMoved = true;
    } else if (register == MTIME || register == MTIME + 4) {
      long now = mtime();
      moveClock(offset + Device.withWord(now, register != MTIME, value) - now);
    }
  }

  /** A timer that has expired may lie in the future then. */
  private void moveClock(long newOffset) {
    offset = newOffset;
    clock.set(clock.last(), newOffset);
    for (Local hart : harts) {
      hart.machine.set(hart.machine.compare);
      hart.supervisor.set(hart.supervisor.compare);
    }
    deadlineMoved = true;
  }

  /** A new deadline stops the hart, so that the replica can schedule the expiry. */
  @Override
  public boolean needsService() {
    return deadlineMoved;
  }

  @Override
  public void service() {
    deadlineMoved = false;
  }

  /** A reset reads no clock, so {@code mtime} starts with the last time that the guest has seen. */
  @Override
  public void reset() {
    moveClock(-clock.last());
    setDefaults();
  }

  /**
   * Sets the registers to their reset values. {@code mtimecmp} is then 0, so it interrupts until
   * the guest sets it.
   */
  private void setDefaults() {
    for (Local hart : harts) {
      hart.softwareInterrupt = false;
      hart.machine.set(0);
      hart.machine.expired = true;
      hart.supervisor.set(NEVER);
    }
    deadlineMoved = false;
    latched = false;
    latchedHigh = 0;
  }

  @Override
  public void save(StateWriter out) {
    for (Local hart : harts) {
      out.putBoolean(hart.softwareInterrupt);
      out.putLong(hart.machine.compare).putBoolean(hart.machine.expired);
      out.putLong(hart.supervisor.compare).putBoolean(hart.supervisor.expired);
    }
    out.putBoolean(latched).putLong(latched ? latchedHigh : 0);
    out.putLong(offset).putLong(clock.last());
  }

  @Override
  public void restore(ByteBuffer in) {
    for (Local hart : harts) {
      hart.softwareInterrupt = in.get() != 0;
      hart.machine.compare = in.getLong();
      hart.machine.expired = in.get() != 0;
      hart.supervisor.compare = in.getLong();
      hart.supervisor.expired = in.get() != 0;
    }
    latched = in.get() != 0;
    latchedHigh = in.getLong() & 0xffff_ffffL;
    offset = Device.getLongIfSaved(in);
    clock.set(Device.getLongIfSaved(in), offset);
  }
}
