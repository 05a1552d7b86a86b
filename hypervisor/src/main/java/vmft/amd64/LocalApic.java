package vmft.amd64;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.OptionalLong;
import vmft.device.StateWriter;
import vmft.engine.GuestClock;

/**
 * The interrupt controller and timer of one hart. It is always in x2APIC mode, so its registers are
 * MSRs. The timer never reads the clock to expire: the replica applies the expiry as a recorded
 * event.
 */
public final class LocalApic {
  /** The cycles of the time stamp counter and of the timer in one tick. Both count nanoseconds. */
  public static final long CYCLES_PER_TICK = GuestClock.NANOS_PER_TICK;

  public static final int FIRST_MSR = 0x800;

  /** The value that stands for no vector. */
  public static final int NONE = -1;

  static final long ADDRESS = 0xfee0_0000L;

  // Registers, as distances from the first MSR
  private static final int ID = 0x02;
  private static final int VERSION = 0x03;
  private static final int TASK_PRIORITY = 0x08;
  private static final int PROCESSOR_PRIORITY = 0x0a;
  private static final int END_OF_INTERRUPT = 0x0b;
  private static final int LOGICAL_ID = 0x0d;
  private static final int SPURIOUS = 0x0f;
  private static final int IN_SERVICE = 0x10;
  private static final int LEVEL_TRIGGERED = 0x18;
  private static final int REQUESTED = 0x20;
  private static final int ERROR_STATUS = 0x28;
  private static final int COMMAND = 0x30;
  private static final int TIMER = 0x32;
  private static final int LAST_LOCAL_VECTOR = 0x37;
  private static final int INITIAL_COUNT = 0x38;
  private static final int CURRENT_COUNT = 0x39;
  private static final int DIVIDER = 0x3e;
  private static final int SELF_INTERRUPT = 0x3f;

  private static final int ENABLED = 1 << 8;
  private static final int MASKED = 1 << 16;
  private static final int PERIODIC = 1 << 17;
  private static final int DEADLINE_MODE = 1 << 18;
  private static final int FIRST_VECTOR = 16;
  private static final long NEVER = -1;

  /** The shortest period, in ticks: 100 µs. Each expiry is an entry of the log. */
  private static final long MIN_PERIOD = 1000;

  private final int id;
  private final LocalApics all;

  /**
   * The registers, indexed by their distance from the first MSR. A set of vectors takes eight
   * registers of 32 bits.
   */
  private final int[] registers = new int[SELF_INTERRUPT];

  private int destination;
  private boolean nmi;

  /** What the guest has written to the deadline MSR. */
  private long deadlineCycles;

  /** Guest time at which the timer expires. */
  private long deadline;

  /** The vector that the hart would take now. */
  private int pending;

  LocalApic(int id, LocalApics all) {
    this.id = id;
    this.all = all;
    reset();
  }

  void reset() {
    Arrays.fill(registers, 0);
    Arrays.fill(registers, TIMER, LAST_LOCAL_VECTOR + 1, MASKED);
    registers[SPURIOUS] = 0xff;
    destination = 0;
    nmi = false;
    deadlineCycles = 0;
    deadline = NEVER;
    pending = NONE;
  }

  /** The MSR IA32_APIC_BASE, which cannot change. */
  public long base() {
    return ADDRESS | 3 << 10 | (id == 0 ? 1 << 8 : 0);
  }

  /** The vector that the hart takes as soon as it allows interrupts, or {@link #NONE}. */
  public int pending() {
    return pending;
  }

  /** The hart takes the {@link #pending} interrupt. Returns its vector. */
  public int acknowledge() {
    int vector = pending;
    set(REQUESTED, vector, false);
    set(IN_SERVICE, vector, true);
    update();
    return vector;
  }

  public boolean hasNmi() {
    return nmi;
  }

  public void acknowledgeNmi() {
    nmi = false;
  }

  void requestNmi() {
    nmi = true;
  }

  void request(int vector, boolean level) {
    if (vector >= FIRST_VECTOR && (registers[SPURIOUS] & ENABLED) != 0) {
      set(REQUESTED, vector, true);
      set(LEVEL_TRIGGERED, vector, level);
      update();
    }
  }

  private void set(int first, int vector, boolean value) {
    int at = first + (vector >> 5);
    registers[at] = value ? registers[at] | 1 << vector : registers[at] & ~(1 << vector);
  }

  /** The highest vector of a set; 0 if it is empty. */
  private int highest(int first) {
    for (int i = 7; i >= 0; i--) {
      if (registers[first + i] != 0) {
        return 32 * i + 31 - Integer.numberOfLeadingZeros(registers[first + i]);
      }
    }
    return 0;
  }

  private int priority() {
    return Math.max(registers[TASK_PRIORITY], highest(IN_SERVICE) & 0xf0);
  }

  private void update() {
    int vector = highest(REQUESTED);
    pending = (vector & 0xf0) > priority() ? vector : NONE;
  }

  /** The class of the task priority, as CR8 shows it. */
  public int priorityClass() {
    return registers[TASK_PRIORITY] >> 4;
  }

  public void setPriorityClass(int value) {
    write(TASK_PRIORITY, (long) value << 4);
  }

  /**
   * Reads a register.
   *
   * @param register its distance from {@link #FIRST_MSR}
   * @return empty if it cannot be read
   */
  public OptionalLong read(int register) {
    boolean stored =
        register >= SPURIOUS && register <= ERROR_STATUS
            || register >= TIMER && register <= INITIAL_COUNT;
    return switch (register) {
      case ID -> OptionalLong.of(id);
      case VERSION -> OptionalLong.of(0x5_0014);
      case PROCESSOR_PRIORITY -> OptionalLong.of(priority());
      case LOGICAL_ID -> OptionalLong.of(1L << id);
      case COMMAND -> OptionalLong.of((long) destination << 32 | unsigned(COMMAND));
      case CURRENT_COUNT -> OptionalLong.of(currentCount());
      case TASK_PRIORITY, DIVIDER -> OptionalLong.of(registers[register]);
      default -> stored ? OptionalLong.of(unsigned(register)) : OptionalLong.empty();
    };
  }

  private long unsigned(int register) {
    return Integer.toUnsignedLong(registers[register]);
  }

  /** Writes a register. Returns false if it cannot be written. */
  public boolean write(int register, long value) {
    int word = (int) value;
    switch (register) {
      case TASK_PRIORITY -> registers[register] = word & 0xff;
      case END_OF_INTERRUPT -> endInterrupt();
      case SPURIOUS -> registers[register] = word & 0x1ff;
      case ERROR_STATUS -> {}
      case COMMAND -> {
        registers[register] = word & 0xc_cfff;
        destination = (int) (value >>> 32);
        all.sendCommand(id, word, destination);
      }
      case INITIAL_COUNT -> startCounting(word);
      case DIVIDER -> registers[register] = word & 0xb;
      case SELF_INTERRUPT -> request(word & 0xff, false);
      default -> {
        if (register < TIMER || register > LAST_LOCAL_VECTOR) {
          return false;
        }
        if (register == TIMER && ((registers[TIMER] ^ word) & DEADLINE_MODE) != 0) {
          deadlineCycles = 0;
          schedule(NEVER);
        }
        registers[register] = word & 0x7_a7ff;
      }
    }
    update();
    return true;
  }

  private void endInterrupt() {
    int vector = highest(IN_SERVICE);
    set(IN_SERVICE, vector, false);
    if ((registers[LEVEL_TRIGGERED + (vector >> 5)] & 1 << vector) != 0) {
      all.endLevelInterrupt(vector);
    }
  }

  // The timer

  private boolean isInDeadlineMode() {
    return (registers[TIMER] & DEADLINE_MODE) != 0;
  }

  /** The MSR IA32_TSC_DEADLINE. */
  public long deadlineCycles() {
    return deadlineCycles;
  }

  /**
   * Writes the MSR IA32_TSC_DEADLINE, which has an effect only in deadline mode (Intel SDM 3A,
   * "TSC-Deadline Mode").
   *
   * @param adjustment what the hart adds to its time stamp counter
   */
  public void setDeadlineCycles(long cycles, long adjustment) {
    if (isInDeadlineMode()) {
      deadlineCycles = cycles;
      long ticks = Math.floorDiv(cycles - adjustment - 1, CYCLES_PER_TICK) + 1;
      schedule(cycles <= 0 ? NEVER : Math.max(0, ticks));
    }
  }

  private void startCounting(int initial) {
    if (!isInDeadlineMode()) {
      registers[INITIAL_COUNT] = initial;
      schedule(initial == 0 ? NEVER : all.readClock() + period());
    }
  }

  private int dividerShift() {
    return (registers[DIVIDER] >> 1 & 4 | registers[DIVIDER] & 3) + 1 & 7;
  }

  /** Returns the time in which the timer counts down, in ticks. */
  private long period() {
    return ((unsigned(INITIAL_COUNT) << dividerShift()) + CYCLES_PER_TICK - 1) / CYCLES_PER_TICK;
  }

  private long currentCount() {
    if (isInDeadlineMode() || deadline == NEVER) {
      return 0;
    }
    long left = Math.max(0, deadline - all.readClock()) * CYCLES_PER_TICK >> dividerShift();
    return Math.min(left, unsigned(INITIAL_COUNT));
  }

  private void schedule(long ticks) {
    deadline = ticks;
    all.askForStop();
  }

  /** Guest time at which the timer expires; negative if it will not. */
  long deadline() {
    return deadline;
  }

  /** Applies the event that guest time has reached the deadline. */
  void expire() {
    boolean repeats = (registers[TIMER] & (PERIODIC | DEADLINE_MODE)) == PERIODIC;
    deadline = repeats ? deadline + Math.max(MIN_PERIOD, period()) : NEVER;
    deadlineCycles = 0;
    if ((registers[TIMER] & MASKED) == 0) {
      request(registers[TIMER] & 0xff, false);
    }
  }

  void save(StateWriter out) {
    Arrays.stream(registers).forEach(out::putInt);
    out.putInt(destination).putBoolean(nmi).putLong(deadlineCycles).putLong(deadline);
  }

  void restore(ByteBuffer in) {
    Arrays.setAll(registers, i -> in.getInt());
    registers[TASK_PRIORITY] &= 0xff;
    destination = in.getInt();
    nmi = in.get() != 0;
    deadlineCycles = in.getLong();
    deadline = Math.max(NEVER, in.getLong());
    update();
  }
}
