package vmft.riscv64.unicorn;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import vmft.core.Program;
import vmft.engine.AddressRange;
import vmft.engine.Answers;
import vmft.engine.EngineUnavailableException;
import vmft.engine.GuestClock;
import vmft.engine.GuestMemory;
import vmft.engine.LargeBuffer;
import vmft.engine.StopReason;
import vmft.riscv64.HartState;
import vmft.riscv64.RiscvBus;
import vmft.riscv64.RiscvEngine;

/** {@link RiscvEngine} on Unicorn. {@code src/main/native/README.md} explains how it works. */
public final class UnicornEngine implements RiscvEngine {
  private static final int PAGE = 4096;
  private static final int ERROR_BYTES = 256;
  private static final int ANSWERS_PER_DRAIN = 1024;
  private static final StopReason[] REASONS = StopReason.values();
  private static final Answers.Kind[] KINDS = Answers.Kind.values();

  // Layout of an exported state: enum vmft_state_word.
  private static final int COUNT = 0;
  private static final int PC = 1;
  private static final int PRIVILEGE = 2;
  private static final int RESERVATION = 3;
  private static final int RESERVED_VALUE = 4;
  private static final int WAITING = 5;
  private static final int X = 6;
  private static final int F = X + 32;
  private static final int CSRS = F + 32;

  private static final int MIE = 0x304;
  private static final int MIP = 0x344;
  private static final int MCYCLE = 0xb00;
  private static final int SSIP = 1 << 1;

  /** No hart is in Unicorn. */
  private static final int NONE = -1;

  /** What the engine observes of the guest, in the order of {@code enum vmft_hooks}. */
  public enum Hooks {
    /** Traps only: no counts and no limits. Shows what counting costs. */
    BARE,
    /** Exact counts and limits; the normal mode. */
    COUNTING,
    /**
     * Counts as {@link #COUNTING} does, and also counts each instruction individually, to compare.
     * It is slow.
     */
    CHECKED
  }

  private final String identity;
  private final DeviceCalls devices;
  private final GuestMemory memory;

  /** Harts that are not in Unicorn, which has only one. */
  private final List<Parked> harts = new ArrayList<>();

  private int selected;

  /** Number of the hart that is in Unicorn, or {@link #NONE}. */
  private int loaded;

  private int drivenLines = MSIP | MTIP | SEIP | MEIP;
  private final LongBuffer answers = longs(3 * ANSWERS_PER_DRAIN);

  /** Guards {@link #vcpu} against {@link #requestStop} from other threads during {@link #close}. */
  private final Object closing = new Object();

  private GuestClock clock; // null if answers come from the log

  private long vcpu;

  private UnicornEngine(
      NativeLibraries libraries, long ramBase, long ramBytes, RiscvBus bus, Hooks hooks) {
    identity = identity(libraries);
    devices = new DeviceCalls(bus);
    vcpu = open(ramBase, ramBytes, bus.windows(), hooks);
    memory =
        new GuestMemory(
            ramBase,
            new LargeBuffer(ramBytes, Shim.vmft_ram(vcpu)::getByteBuffer),
            (address, length) -> Shim.vmft_memory_written(vcpu(), address, length));
    setHarts(1);
  }

  /**
   * Loads the libraries and returns the engine's identity, to find out early whether it works.
   *
   * @throws EngineUnavailableException if Unicorn or the shim is missing or has the wrong version
   */
  public static String probe() {
    return identity(NativeLibraries.loaded());
  }

  private static String identity(NativeLibraries libraries) {
    return "unicorn " + libraries.version();
  }

  /**
   * The {@link RiscvEngine.Factory}.
   *
   * @throws EngineUnavailableException if Unicorn or the shim is missing or has the wrong version
   */
  public static UnicornEngine create(long ramBase, long ramBytes, RiscvBus bus) {
    return create(ramBase, ramBytes, bus, Hooks.COUNTING);
  }

  /** Creates an engine with other hooks, to measure or check the engine itself. */
  public static UnicornEngine create(long ramBase, long ramBytes, RiscvBus bus, Hooks hooks) {
    new AddressRange(ramBase, ramBytes).requireWholePages("RAM", PAGE);
    bus.windows().forEach(window -> window.requireWholePages("device window", PAGE));
    return new UnicornEngine(NativeLibraries.loaded(), ramBase, ramBytes, bus, hooks);
  }

  private long open(long ramBase, long ramBytes, List<AddressRange> windows, Hooks hooks) {
    LongBuffer pairs = longs(Math.max(2, 2 * windows.size()));
    windows.forEach(window -> pairs.put(window.base()).put(window.length()));
    byte[] error = new byte[ERROR_BYTES];
    long created =
        Shim.vmft_create(
            ramBase,
            ramBytes,
            hooks.ordinal(),
            pairs.rewind(),
            windows.size(),
            devices.read,
            devices.write,
            error,
            error.length);
    if (created == 0) {
      String line = new String(error, StandardCharsets.UTF_8).split("\0", 2)[0];
      throw new EngineUnavailableException(
          line + Program.named("; with --engine unicorn, ./vmft installs what is missing"));
    }
    return created;
  }

  private static LongBuffer longs(int size) {
    return ByteBuffer.allocateDirect(size * Long.BYTES)
        .order(ByteOrder.nativeOrder())
        .asLongBuffer();
  }

  private long vcpu() {
    if (vcpu == 0) {
      throw new IllegalStateException("engine: expected to be open, found closed");
    }
    return vcpu;
  }

  @Override
  public String identity() {
    return identity;
  }

  @Override
  public String isa() {
    return RV64GC;
  }

  @Override
  public void restrictToRv64gc() {
    // Unicorn has nothing else.
  }

  @Override
  public GuestMemory memory() {
    return memory;
  }

  @Override
  public long count() {
    return Shim.vmft_count(vcpu());
  }

  /** Instructions retired, counted individually. Only with {@link Hooks#CHECKED}. */
  public long checkedCount() {
    return Shim.vmft_checked_count(vcpu());
  }

  // Several harts: those that do not run wait here

  private static final class Parked {
    final LongBuffer state = longs(CSRS + Shim.vmft_csr_count());
    int lines;

    long csr(int address) {
      return state.get(place(address));
    }

    void setCsr(int address, long value) {
      state.put(place(address), value);
    }

    private static int place(int address) {
      int place = 0;
      while (Shim.vmft_csr(place) != address) {
        place++;
      }
      return CSRS + place;
    }
  }

  @Override
  public void setHarts(int number) {
    while (harts.size() < number) {
      Parked added = new Parked();
      Shim.vmft_export(vcpu(), added.state);
      harts.add(added);
    }
  }

  @Override
  public void select(int hart) {
    selected = hart;
  }

  @Override
  public void park() {
    load();
    unload();
    harts.get(selected).state.put(RESERVATION, -1);
  }

  private void unload() {
    if (loaded != NONE) {
      Shim.vmft_export(vcpu(), harts.get(loaded).state);
      loaded = NONE;
    }
  }

  /** Brings the selected hart into Unicorn. */
  private void load() {
    if (loaded != selected) {
      unload();
      Parked hart = present();
      Shim.vmft_switch(vcpu(), selected, hart.lines, hart.state);
      loaded = selected;
    }
  }

  /** The selected hart as it is now. Its cycles go on while others run. */
  private Parked present() {
    Parked hart = harts.get(selected);
    if (loaded == selected) {
      Shim.vmft_export(vcpu(), hart.state);
    } else {
      long elapsed = count() - hart.state.get(COUNT);
      hart.state.put(COUNT, count());
      hart.setCsr(MCYCLE, hart.csr(MCYCLE) + elapsed);
    }
    return hart;
  }

  @Override
  public StopReason run(long limit) {
    load();
    if (clock != null) {
      Shim.vmft_answer_live(
          vcpu(), clock.ticksAtOrigin(), clock.originNanos(), clock.seenTicks(), clock.seenCount());
    }
    StopReason reason = REASONS[Shim.vmft_run(vcpu(), limit)];
    devices.rethrow();
    return reason;
  }

  /** Does nothing once the engine is closed. */
  @Override
  public void requestStop() {
    synchronized (closing) {
      if (vcpu != 0) {
        Shim.vmft_request_stop(vcpu);
      }
    }
  }

  @Override
  public void stopForAttention() {
    Shim.vmft_stop_for_attention(vcpu());
  }

  @Override
  public String stopDetail() {
    return Shim.vmft_story(vcpu());
  }

  @Override
  public void setInterruptLines(int mip) {
    Parked hart = harts.get(selected);
    if (loaded == selected) {
      Shim.vmft_set_interrupt_lines(vcpu(), mip);
    } else {
      int moved = (mip ^ hart.lines) & drivenLines;
      hart.setCsr(MIP, hart.csr(MIP) & ~moved | mip & moved);
    }
    hart.lines = mip & drivenLines;
  }

  @Override
  public boolean interruptPending() {
    Parked hart = harts.get(selected);
    return loaded == selected
        ? Shim.vmft_interrupt_pending(vcpu()) != 0
        : (hart.csr(MIP) & hart.csr(MIE)) != 0;
  }

  @Override
  public void stopAtFirmwareCalls() {
    Shim.vmft_be_firmware(vcpu());
    drivenLines |= STIP;
  }

  @Override
  public void readRegisters(int first, long[] into) {
    load();
    Shim.vmft_read_registers(vcpu(), first, into.length, into);
  }

  @Override
  public void writeRegister(int number, long value) {
    load();
    Shim.vmft_write_register(vcpu(), number, value);
  }

  @Override
  public void raiseSupervisorSoftwareInterrupt() {
    if (loaded == selected) {
      Shim.vmft_raise_supervisor_software_interrupt(vcpu());
    } else {
      Parked hart = harts.get(selected);
      hart.setCsr(MIP, hart.csr(MIP) | SSIP);
    }
  }

  @Override
  public void flushAddressTranslations() {
    if (loaded == selected) { // otherwise the TLB holds nothing of the hart
      Shim.vmft_fence_addresses(vcpu());
    }
  }

  @Override
  public HartState exportState() {
    LongBuffer state = present().state;
    SortedMap<Integer, Long> csrs = new TreeMap<>();
    for (int i = 0; i < Shim.vmft_csr_count(); i++) {
      csrs.put(Shim.vmft_csr(i), state.get(CSRS + i));
    }
    long[] x = new long[32];
    long[] f = new long[32];
    state.get(X, x).get(F, f);
    return new HartState(
        state.get(COUNT),
        state.get(PC),
        (int) state.get(PRIVILEGE),
        x,
        f,
        csrs,
        state.get(RESERVATION),
        state.get(RESERVED_VALUE),
        state.get(WAITING) != 0);
  }

  @Override
  public void importState(HartState imported) {
    load();
    LongBuffer state = harts.get(selected).state;
    state.put(COUNT, imported.count());
    state.put(PC, imported.pc());
    state.put(PRIVILEGE, imported.privilege());
    state.put(RESERVATION, imported.reservation());
    state.put(RESERVED_VALUE, imported.reservedValue());
    state.put(WAITING, imported.waiting() ? 1 : 0);
    state.put(X, imported.x()).put(F, imported.f());
    for (int i = 0; i < Shim.vmft_csr_count(); i++) {
      int csr = Shim.vmft_csr(i);
      Long value = imported.csrs().get(csr);
      if (value == null) {
        throw new IllegalArgumentException(
            String.format("hart state: expected a value for CSR 0x%x, found none", csr));
      }
      state.put(CSRS + i, value);
    }
    Shim.vmft_import(vcpu(), state);
  }

  @Override
  public void dropCaches() {
    Shim.vmft_settle(vcpu());
  }

  @Override
  public void clearMemory() {
    Shim.vmft_clear_memory(vcpu());
  }

  @Override
  public void answerLive(GuestClock live) {
    clock = live;
  }

  @Override
  public void answerFromLog() {
    clock = null;
    Shim.vmft_answer_from_log(vcpu());
  }

  @Override
  public void drainAnswers(Answers consumer) {
    int drained;
    do {
      drained = Shim.vmft_drain_answers(vcpu(), answers, ANSWERS_PER_DRAIN);
      for (int i = 0; i < drained; i++) {
        Answers.Kind kind = KINDS[(int) answers.get(3 * i)];
        consumer.answered(kind, answers.get(3 * i + 1), answers.get(3 * i + 2));
      }
    } while (drained == ANSWERS_PER_DRAIN);
  }

  @Override
  public boolean offerAnswer(Answers.Kind kind, long count, long value) {
    return Shim.vmft_offer_answer(vcpu(), kind.ordinal(), count, value) != 0;
  }

  @Override
  public int answersQueued() {
    return Shim.vmft_answers_queued(vcpu());
  }

  @Override
  public long readClock() {
    return Shim.vmft_read_clock(vcpu());
  }

  @Override
  public long lastClock() {
    return Shim.vmft_last_clock(vcpu());
  }

  @Override
  public void setClock(long last, long offset) {
    Shim.vmft_set_clock(vcpu(), last, offset);
  }

  @Override
  public void close() {
    synchronized (closing) {
      if (vcpu != 0) {
        Shim.vmft_destroy(vcpu);
        vcpu = 0;
      }
    }
  }

  /**
   * Connects the shim to the {@link RiscvBus}. Exceptions cannot cross Unicorn's frames, so this
   * keeps the first one, stops the run, and rethrows it when the run returns.
   */
  private final class DeviceCalls {
    // Fields, because JNA releases callbacks that Java no longer references.
    final Shim.MmioRead read = this::read;
    final Shim.MmioWrite write = this::write;
    private final RiscvBus bus;
    private RuntimeException failure;

    DeviceCalls(RiscvBus bus) {
      this.bus = bus;
    }

    private long read(long address, int size) {
      try {
        return bus.read(address, size);
      } catch (RuntimeException e) {
        keep(e);
        return 0;
      }
    }

    private void write(long address, int size, long value) {
      try {
        bus.write(address, size, value);
      } catch (RuntimeException e) {
        keep(e);
      }
    }

    private void keep(RuntimeException e) {
      if (failure == null) {
        failure = e;
      }
      stopForAttention();
    }

    void rethrow() {
      if (failure != null) {
        RuntimeException thrown = failure;
        failure = null;
        throw thrown;
      }
    }
  }
}
