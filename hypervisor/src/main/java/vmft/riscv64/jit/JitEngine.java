package vmft.riscv64.jit;

import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import vmft.engine.AddressRange;
import vmft.engine.DebugStops;
import vmft.engine.EngineUnavailableException;
import vmft.engine.StopReason;
import vmft.engine.jit.TranslatingEngine;
import vmft.engine.jit.memory.HostMmu;
import vmft.engine.jit.memory.WindowPool;
import vmft.engine.jit.memory.WindowRules;
import vmft.engine.jit.platform.NativeMemory;
import vmft.engine.jit.platform.X86Assembler;
import vmft.riscv64.HartState;
import vmft.riscv64.RiscvBus;
import vmft.riscv64.RiscvEngine;
import vmft.riscv64.jit.codegen.CodeCache;
import vmft.riscv64.jit.codegen.CodeGenerator;
import vmft.riscv64.jit.codegen.CryptographyCode;
import vmft.riscv64.jit.codegen.Stubs;
import vmft.riscv64.jit.isa.Csrs;
import vmft.riscv64.jit.isa.Interpreter;
import vmft.riscv64.jit.isa.Interpreter.Next;
import vmft.riscv64.jit.isa.Mmu;
import vmft.riscv64.jit.isa.Traps;
import vmft.riscv64.jit.memory.AddressSpaces;
import vmft.riscv64.jit.memory.Hart;
import vmft.riscv64.jit.memory.Privilege;
import vmft.riscv64.jit.memory.Windows;

/** {@link RiscvEngine} that translates guest code to x86-64; see the package for an overview. */
public final class JitEngine extends TranslatingEngine<HartState> implements RiscvEngine {
  /** The number changes whenever replicas of the old and the new engine could differ. */
  private static final int VERSION = 8;

  /** Svvptc: no TLB remembers an invalid page, so Linux need not flush those that it adds. */
  private static final String EXTENSIONS =
      "_zic64b_zicbom_zicbop_zicboz_ziccamoa_ziccif_zicclsm_ziccrse_zicond_zihintntl_zihintpause"
          + "_zimop_za64rs_zawrs_zfa_zfhmin_zca_zcb_zcd_zcmop_zba_zbb_zbs_zkr"
          + "_sstc_svadu_svinval_svpbmt_svvptc";

  /** The usual instruction set, as {@link #isa} describes it. */
  public static final String FULL_ISA = RV64GC + EXTENSIONS;

  /** The instruction set after {@link #addCryptography}. The names have a prescribed order. */
  private static final String CRYPTO_ISA = FULL_ISA.replace("_zbs", "_zbc_zbkb_zbkc_zbs_zknd_zkne");

  private static final int CODE_BYTES = 128 << 20;

  /** A loop has to run for about as long as its translation takes in a cold JVM. */
  private static final int SAMPLES_OF_HOT_LOOP = 32;

  /** A program has to run for about as long as it takes to fill a window; see {@code Payoff}. */
  private static final int SLICES_BEFORE_WINDOW = 1024;

  // These are the thresholds of an eager engine.
  private static final int SHORT_SLICE = 1 << 5;
  private static final int SHORT_SAMPLES = 8;
  private static final int SHORT_SLICES_BEFORE_WINDOW = 2;

  private static final int DRIVEN_LINES = MSIP | MTIP | SEIP | MEIP;

  /** What each hart has of its own. Memory and generated code belong to all of them. */
  private record Core(Hart hart, AddressSpaces spaces, Csrs csrs, Traps traps, Executor executor) {}

  private final RiscvBus bus;
  private final NativeMemory code;
  private final Stubs stubs;
  private final AddressSpaces.Contexts contexts = new AddressSpaces.Contexts();
  private final CodeCache cache;
  private final CodeGenerator generator; // null to interpret everything
  private final List<Core> cores = new ArrayList<>();
  private final WindowPool windows;

  // The selected one
  private Hart hart;
  private AddressSpaces spaces;
  private Csrs csrs;
  private Traps traps;
  private Executor executor;

  private boolean observed; // the last run has not ended yet
  private long trapStopFrom; // earliest count at which the run may stop before a trap

  /**
   * @param mmu null for an engine without windows
   */
  private record Tuning(int codeBytes, boolean generating, int slice, HostMmu mmu) {}

  private JitEngine(
      long ramBase, long ramBytes, RiscvBus bus, Tuning tuning, Deque<Runnable> releases) {
    super(ramBase, ramBytes, tuning.mmu != null, tuning.slice, releases);
    this.bus = bus;
    boolean generating = tuning.generating;
    int trial = slice == SLICE ? SLICES_BEFORE_WINDOW : SHORT_SLICES_BEFORE_WINDOW;
    windows = new WindowPool(ram, tuning.mmu, trial);
    releases.push(windows::free);
    code = generating ? codeMemory(tuning.codeBytes) : NativeMemory.data(tuning.codeBytes);
    releases.push(code::free);
    hart = newHart();
    X86Assembler assembler = new X86Assembler(code.bytes());
    stubs = new Stubs(assembler);
    cache = new CodeCache(hart, ram, contexts, code, assembler, stubs, observer);
    releases.push(cache::free);
    generator = generating ? new CodeGenerator(ram, cache, assembler, stubs) : null;
    cores.add(core(hart));
    select(0);
    dropCaches();
  }

  @Override
  protected void hostWrites(long address, long length) {
    cache.hostWrote(address, length);
    forgetTraps();
  }

  @Override
  protected void protectAll() {
    cores.forEach(core -> core.spaces.protectAll());
  }

  private void forgetTraps() {
    for (Core core : cores) {
      core.executor.forgetTrap();
    }
  }

  private Hart newHart() {
    Hart created = new Hart();
    releases.push(created::free);
    return created;
  }

  /** Creates the next hart. */
  private Core core(Hart own) {
    AddressSpaces ownSpaces = new AddressSpaces(own, ram, observer, contexts, new Windows(windows));
    Csrs ownCsrs = new Csrs(cores.size(), own, ownSpaces, answers, bus);
    Traps ownTraps = new Traps(own, ownCsrs, ownSpaces);
    own.set(Hart.PRIVILEGE, Privilege.MACHINE);
    own.set(Hart.PC, ram.base);
    own.set(Hart.RESERVATION, -1);
    own.set(Hart.ANSWERS, answersAddress());
    cache.add(ownSpaces);
    ownSpaces.reset(0);
    Mmu mmu = new Mmu(own, ram, ownCsrs, ownSpaces, cache, bus, observer, generator == null);
    Executor ownExecutor =
        new Executor(
            own,
            ram,
            ownCsrs,
            ownSpaces,
            mmu,
            ownTraps,
            new Interpreter(own, ownCsrs, ownSpaces, mmu, ownTraps, answers),
            code,
            stubs,
            cache,
            generator,
            generator == null ? new SimpleRun(own, ram, ownSpaces, cache, observer) : null,
            observer,
            this::noticeRequest);
    return new Core(own, ownSpaces, ownCsrs, ownTraps, ownExecutor);
  }

  /** Whether this host's processor can run the generated code. */
  public static boolean isSupported() {
    return X86Assembler.runsHere();
  }

  /**
   * The {@link RiscvEngine.Factory}.
   *
   * @throws EngineUnavailableException if this host cannot run generated code
   */
  public static JitEngine create(long ramBase, long ramBytes, RiscvBus bus) {
    return create(ramBase, ramBytes, bus, CODE_BYTES);
  }

  /** Creates an engine in which all code uses the TLB, so that no signal handler is installed. */
  public static JitEngine withoutWindows(long ramBase, long ramBytes, RiscvBus bus) {
    return create(ramBase, ramBytes, bus, new Tuning(CODE_BYTES, true, SLICE, null));
  }

  /** Creates an engine that interprets every instruction. It runs on any processor. */
  public static JitEngine interpreter(long ramBase, long ramBytes, RiscvBus bus) {
    return create(ramBase, ramBytes, bus, new Tuning(4 << 20, false, SLICE, null));
  }

  /** Creates an engine that soon translates loops as a whole, even those of short programs. */
  public static JitEngine eager(long ramBase, long ramBytes, RiscvBus bus) {
    return eager(ramBase, ramBytes, bus, WindowRules.mmu());
  }

  public static JitEngine eager(long ramBase, long ramBytes, RiscvBus bus, HostMmu mmu) {
    return create(ramBase, ramBytes, bus, new Tuning(CODE_BYTES, true, SHORT_SLICE, mmu));
  }

  /**
   * @param codeBytes size of the code cache
   */
  static JitEngine create(long ramBase, long ramBytes, RiscvBus bus, int codeBytes) {
    return create(ramBase, ramBytes, bus, new Tuning(codeBytes, true, SLICE, WindowRules.mmu()));
  }

  private static JitEngine create(long ramBase, long ramBytes, RiscvBus bus, Tuning tuning) {
    if (tuning.generating && !isSupported()) {
      throw new EngineUnavailableException(
          "engine jit: needs an x86-64 processor, found "
              + System.getProperty("os.arch")
              + "; use --engine interpreter");
    }
    if (tuning.generating) {
      checkProcessor(processorFlags());
    }
    return build(
        new AddressRange(ramBase, ramBytes),
        bus,
        releases -> new JitEngine(ramBase, ramBytes, bus, tuning, releases));
  }

  /**
   * @param flags the features of the host's processor, separated by spaces
   */
  static void checkProcessor(String flags) {
    if (!flags.contains(" fma ") || !flags.contains(" bmi2 ")) {
      throw new EngineUnavailableException(
          "engine jit: needs a processor with FMA and BMI2 (x86-64-v3), found none; on a virtual"
              + " host, choose its CPU model 'host', or use --engine interpreter");
    }
  }

  @Override
  public String identity() {
    return (generator == null ? "interpreter " : "jit ") + VERSION;
  }

  @Override
  public String isa() {
    return !csrs.hasExtensions() ? RV64GC : cache.hasCryptography() ? CRYPTO_ISA : FULL_ISA;
  }

  @Override
  public void addCryptography() {
    addCryptography(generator == null ? "" : processorFlags());
  }

  /**
   * @param flags as in {@link #checkProcessor}
   */
  void addCryptography(String flags) {
    cache.addCryptography();
    if (CryptographyCode.runsOn(flags)) {
      generator.translateCryptography();
    }
  }

  @Override
  public void restrictToRv64gc() {
    cores.forEach(core -> core.csrs.removeExtensions());
    cache.clear();
  }

  @Override
  public long count() {
    checkOpen();
    return hart.count();
  }

  @Override
  public StopReason run(long limit) {
    checkOpen();
    if (traps.death() != null) {
      return StopReason.DEAD;
    }
    if (answers.divergence() != null) {
      return StopReason.DIVERGED;
    }
    if (!observed) {
      if (hart.count() >= limit) {
        return StopReason.LIMIT;
      }
      if (stopRequested) {
        stopRequested = false;
        return StopReason.REQUESTED;
      }
      attention = false;
      hart.set(Hart.WAITING, 0);
      trapStopFrom = hart.count() + 1;
    }
    observed = false;
    if (windows.haveLostTheirHandler()) {
      pauseWindows();
    }
    StopReason reason = null;
    while (reason == null) {
      if (traps.takeInterrupt()) {
        executor.forgetContinuation();
        if (observer.steps()) {
          return observe();
        }
      }
      long left = Math.min(limit, sliceEnd) - hart.count();
      hart.setLeft(attention || stopRequested ? 0 : left);
      reason = decide(executor.run(), limit);
    }
    return reason;
  }

  private void pauseWindows() {
    windows.pause();
    cores.forEach(core -> core.executor.leaveWindow());
  }

  /** Returns null if the run continues. */
  private StopReason decide(Next next, long limit) {
    if (traps.death() != null) {
      return StopReason.DEAD;
    }
    if (answers.divergence() != null) {
      return StopReason.DIVERGED;
    }
    if (next == Next.WAIT) {
      hart.set(Hart.WAITING, 1);
      return StopReason.WAIT_FOR_INTERRUPT;
    }
    if (next == Next.PAUSE) {
      return attention ? StopReason.ATTENTION : StopReason.PAUSED;
    }
    if (next == Next.FIRMWARE_CALL) {
      return StopReason.FIRMWARE_CALL;
    }
    if (next == Next.HOST_CALL) {
      return StopReason.HOST_CALL;
    }
    if (next == Next.TRAP) {
      // If a jump led here, the run could have stopped behind it, at the same count. It has not, so
      // it must not stop now: the attempt to execute the instruction may have set accessed bits.
      boolean mayStop = hart.count() >= trapStopFrom && hart.get(Hart.LEFT) <= 0;
      trapStopFrom = hart.count() + 1; // the handler may trap at the same count
      return mayStop ? stopReason(limit) : null;
    }
    if (next == Next.OBSERVED) {
      if (hart.count() >= observer.exactEnd()) {
        return stopReason(limit);
      }
      return observer.stopsAt(hart.pc()) ? observe() : null;
    }
    if (next != Next.MAY_STOP) {
      return null;
    }
    trapStopFrom = hart.count() + 1; // a trap at this count has to wait for the next stop
    if (hart.count() >= sliceEnd) {
      startSlice();
      executor.sample(slice == SLICE ? SAMPLES_OF_HOT_LOOP : SHORT_SAMPLES);
    }
    StopReason reason = stopReason(limit);
    return reason == null && (observer.steps() || observer.isTouched()) ? observe() : reason;
  }

  private StopReason observe() {
    observed = true;
    return StopReason.DEBUGGER;
  }

  @Override
  public void stopAt(DebugStops stops) {
    checkOpen();
    if (observer.replace(stops)) {
      cache.clear();
    }
    for (Core core : cores) {
      core.spaces.forgetCaches();
      core.spaces.select();
      core.executor.forgetContinuation();
    }
  }

  @Override
  public int trapsTaken() {
    return traps.entered();
  }

  private void startSlice() {
    nextSlice();
    spaces.calls.trim();
  }

  /** Called where the count is exact, and often even if the guest's instructions are slow. */
  private void noticeRequest() {
    if (Thread.currentThread().isInterrupted()) {
      stopRequested = true;
    }
    if (stopRequested && hart.get(Hart.LEFT) > 0) {
      hart.setLeft(0);
      trapStopFrom = hart.count() + 1; // a jump may have led here, and the run has not stopped
    }
  }

  @Override
  public void stopForAttention() {
    attention = true;
    if (hart.get(Hart.LEFT) > 0) {
      hart.setLeft(0);
    }
  }

  @Override
  public String stopDetail() {
    return traps.death() != null ? traps.death() : String.valueOf(answers.divergence());
  }

  private int drivenLines() {
    // Without Sstc, STIP belongs to software in machine mode, if there is any.
    return DRIVEN_LINES | (traps.firmwareOutside() || csrs.hasSupervisorTimer() ? STIP : 0);
  }

  @Override
  public void setInterruptLines(int mip) {
    csrs.setLines(mip, drivenLines());
  }

  @Override
  public boolean interruptPending() {
    return csrs.pending() != 0;
  }

  @Override
  public void setHarts(int number) {
    while (cores.size() < number) {
      cores.add(core(newHart()));
    }
    cache.clear(); // PAUSE is decoded differently
  }

  @Override
  public void select(int number) {
    Core core = cores.get(number);
    long elapsed = hart.count() - core.hart.count();
    if (elapsed != 0) {
      core.hart.setCount(hart.count());
      core.csrs.othersRetired(elapsed);
      core.executor.forgetTrap();
    }
    hart = core.hart;
    spaces = core.spaces;
    csrs = core.csrs;
    traps = core.traps;
    executor = core.executor;
  }

  @Override
  public void park() {
    hart.set(Hart.RESERVATION, -1);
    spaces.calls.trim(); // the next slice may end while another hart runs
  }

  @Override
  public void stopAtFirmwareCalls() {
    cores.forEach(core -> core.traps.keepFirmwareOutside());
  }

  @Override
  public void stopAtHostCalls() {
    cores.forEach(core -> core.traps.allowHostCalls());
  }

  @Override
  public void readRegisters(int first, long[] into) {
    for (int i = 0; i < into.length; i++) {
      into[i] = hart.x(first + i);
    }
  }

  @Override
  public void writeRegister(int number, long value) {
    hart.setX(number, value);
    executor.registersChanged();
  }

  @Override
  public void raiseSupervisorSoftwareInterrupt() {
    csrs.raiseSupervisorSoftwareInterrupt();
  }

  @Override
  public void flushAddressTranslations() {
    spaces.fence(-1, csrs.pmp);
    executor.forgetContinuation();
  }

  @Override
  public HartState exportState() {
    checkOpen();
    long[] x = new long[32];
    long[] f = new long[32];
    readRegisters(0, x);
    readRegisters(Hart.F, f);
    return new HartState(
        hart.count(),
        hart.pc(),
        hart.privilege(),
        x,
        f,
        csrs.export(),
        hart.get(Hart.RESERVATION),
        hart.get(Hart.RESERVED_VALUE),
        hart.get(Hart.WAITING) != 0);
  }

  @Override
  public void importState(HartState state) {
    setState(state);
    dropCaches();
    dropCode();
  }

  @Override
  public void returnTo(HartState state) {
    setState(state);
    answers.forgetDeviceRead();
    spaces.reset(csrs.satp());
    flushAddressTranslations();
    startSlice();
  }

  private void setState(HartState state) {
    checkOpen();
    hart.setCount(state.count());
    csrs.restore(state.csrs());
    hart.set(Hart.PC, state.pc());
    hart.set(Hart.PRIVILEGE, state.privilege());
    for (int i = 0; i < 32; i++) {
      hart.setX(i, state.x()[i]);
      hart.setF(i, state.f()[i]);
    }
    hart.set(Hart.RESERVATION, state.reservation());
    hart.set(Hart.RESERVED_VALUE, state.reservedValue());
    hart.set(Hart.WAITING, state.waiting() ? 1 : 0);
    observed = false;
    traps.revive();
    answers.forgetDivergence();
  }

  @Override
  public void dropCaches() {
    answers.forgetDeviceRead();
    for (Core core : cores) {
      core.spaces.reset(core.csrs.satp());
      core.executor.reset();
    }
    startSlice();
  }

  private void dropCode() {
    cache.clear();
    observer.onCodeDropped();
  }

  @Override
  public void clearMemory() {
    checkOpen();
    dropCaches();
    dropCode();
    ram.clear();
  }

  @Override
  protected void avoidWindows() {
    if (windows.areInUse()) {
      pauseWindows();
    }
  }

  @Override
  public void setClock(long last, long offset) {
    answers.setClock(last, offset);
  }
}
