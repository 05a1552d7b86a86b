package vmft.amd64.jit;

import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import vmft.amd64.Amd64Bus;
import vmft.amd64.Amd64Engines;
import vmft.amd64.Amd64State;
import vmft.amd64.Reg;
import vmft.amd64.jit.Executor.Hart;
import vmft.amd64.jit.Executor.Outcome;
import vmft.amd64.jit.codegen.CodeCache;
import vmft.amd64.jit.codegen.CodeListener;
import vmft.amd64.jit.codegen.HostModel;
import vmft.amd64.jit.isa.Interpreter;
import vmft.amd64.jit.isa.OpDecoder;
import vmft.amd64.jit.isa.Wiring;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Contexts;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Mmu;
import vmft.amd64.jit.verifier.Verifier;
import vmft.engine.AddressRange;
import vmft.engine.DebugStops;
import vmft.engine.StopReason;
import vmft.engine.jit.TranslatingEngine;
import vmft.engine.jit.memory.HostMmu;
import vmft.engine.jit.memory.Payoff;
import vmft.engine.jit.memory.WindowPool;
import vmft.engine.jit.memory.WindowRules;
import vmft.engine.jit.platform.NativeMemory;

/** The {@link CpuEngine} of amd64 machines; see the package for an overview. */
public final class Amd64Engine extends TranslatingEngine<Amd64State> {
  /**
   * The engine's version. It changes whenever replicas of the old and the new engine could differ.
   */
  private static final int VERSION = 1;

  /** The most instructions between two places to stop. A page holds at most one for each byte. */
  private static final int LONGEST_BLOCK = Mmu.PAGE;

  /**
   * The thresholds at which an address space gets windows, and at which a loop gets code of its
   * own.
   */
  public enum Thresholds {
    NEVER(1, 1),
    USUAL(1024, 32),
    /** Windows open at once and stay, whatever they cost. Tests use this. */
    AT_ONCE(0, 2);

    /** The slices that an address space runs before it gets windows; see {@link Payoff}. */
    private final int windowSlices;

    /** The stops at the head of a loop after which the loop gets code of its own. */
    private final int hotLoopStops;

    Thresholds(int windowSlices, int hotLoopStops) {
      this.windowSlices = windowSlices;
      this.hotLoopStops = hotLoopStops;
    }
  }

  /**
   * The engine's settings, none of which a guest can notice.
   *
   * @param codeBytes size of the code cache; at least 2 MiB
   * @param slice instructions between looks at {@link #requestStop}; a power of two up to 65,536
   * @param interprets whether the interpreter executes all instructions
   * @param windows how soon code uses them, if the host allows
   * @param verifies whether the {@link Verifier} checks all code. It does wherever Java checks
   *     assertions, as in tests
   */
  public record Tuning(
      int codeBytes,
      int slice,
      boolean interprets,
      Thresholds windows,
      HostModel host,
      boolean verifies)
      implements Amd64Engines {
    public static final Tuning USUAL =
        new Tuning(
            256 << 20,
            SLICE,
            false,
            Thresholds.USUAL,
            HostModel.REAL,
            Verifier.class.desiredAssertionStatus());

    public Tuning withCode(int bytes) {
      return new Tuning(bytes, slice, interprets, windows, host, verifies);
    }

    public Tuning withSlice(int instructions) {
      return new Tuning(codeBytes, instructions, interprets, windows, host, verifies);
    }

    public Tuning interpreting() {
      return new Tuning(codeBytes, slice, true, Thresholds.NEVER, host, verifies);
    }

    public Tuning withoutWindows() {
      return new Tuning(codeBytes, slice, interprets, Thresholds.NEVER, host, verifies);
    }

    public Tuning eager() {
      return new Tuning(codeBytes, slice, interprets, Thresholds.AT_ONCE, host, verifies);
    }

    public Tuning on(HostModel model) {
      return new Tuning(codeBytes, slice, interprets, windows, model, verifies);
    }

    public Tuning verifying(boolean all) {
      return new Tuning(codeBytes, slice, interprets, windows, host, all);
    }

    /**
     * Creates an engine without checking whether this host can run it. {@link SelfTest} does that.
     */
    @Override
    public Amd64Engine create(long ramBytes, int harts, Amd64Bus bus) {
      HostMmu mmu = windows == Thresholds.NEVER ? null : WindowRules.mmu();
      return build(
          new AddressRange(0, ramBytes),
          bus,
          releases -> new Amd64Engine(ramBytes, harts, bus, this, mmu, releases));
    }
  }

  private final List<Hart> harts = new ArrayList<>();
  private final Contexts contexts;
  private final CodeCache cache;
  private final Executor executor;
  private final WindowPool pool;
  private final NativeMemory code;
  private final boolean isEager;
  private Hart hart;

  private boolean hasHandler;

  /** Whether a debugger has stopped the last run, which has not ended yet. */
  private boolean observed;

  private String death;

  private Amd64Engine(
      long ramBytes,
      int number,
      Amd64Bus bus,
      Tuning tuning,
      HostMmu hostMmu,
      Deque<Runnable> releases) {
    super(0, ramBytes, hostMmu != null, tuning.slice, releases);
    long ramEnd = bus.windows().stream().mapToLong(AddressRange::base).reduce(ramBytes, Math::min);
    isEager = tuning.windows == Thresholds.AT_ONCE;
    code = codeMemory(tuning.codeBytes);
    releases.push(code::free);
    pool = new WindowPool(ram, hostMmu, tuning.windows.windowSlices);
    releases.push(pool::free);
    contexts = new Contexts(ram, ramEnd, pool, this::prepare);
    releases.push(contexts::free);
    Mmu mmu = new Mmu(ram, contexts, bus, observer);
    OpDecoder decoder = new OpDecoder(ram);
    List<Cpu> cpus = new ArrayList<>();
    while (cpus.size() < number) {
      Cpu cpu = new Cpu();
      releases.push(cpu::free);
      cpu.setField(Cpu.CLOCK, cycleClockAddress());
      cpus.add(cpu);
    }
    cache =
        new CodeCache(
            code,
            contexts,
            decoder,
            observer,
            tuning.host,
            tuning.verifies ? new Verifier() : CodeListener.NONE,
            cpus);
    contexts.codePages.setOwner(cache);
    releases.push(cache::close);
    executor =
        new Executor(
            contexts,
            mmu,
            decoder,
            cache,
            observer,
            tuning.interprets,
            number > 1,
            tuning.windows.hotLoopStops);
    for (int i = 0; i < number; i++) {
      Cpu cpu = cpus.get(i);
      cpu.load(Amd64State.initial(0).words());
      Wiring wiring = new Wiring(i, number, bus, this::readClock);
      harts.add(new Hart(cpu, new Interpreter(cpu, mmu, cache, wiring), wiring.apic()));
    }
    hart = harts.get(0);
    dropCode();
    releases.push(cache::showRest);
  }

  private void prepare(Context context) {
    cache.prepare(context);
  }

  private void dropCode() {
    cache.clear();
    observer.onCodeDropped();
  }

  @Override
  public String identity() {
    return "jit amd64-" + VERSION;
  }

  @Override
  public long count() {
    checkOpen();
    return executor.count;
  }

  @Override
  public long returnsToJava() {
    return executor.slowPaths.steps();
  }

  @Override
  public long longestBlock() {
    return LONGEST_BLOCK;
  }

  @Override
  public StopReason run(long limit) {
    checkOpen();
    if (death != null || answers.divergence() != null) {
      return death != null ? StopReason.DEAD : StopReason.DIVERGED;
    }
    if (!observed) {
      attention = false;
      StopReason reason = stopReason(limit);
      if (reason != null) {
        return reason;
      }
    }
    if (pool.haveLostTheirHandler()) {
      contexts.windows.pause();
    }
    executor.begin(hart);
    answers.beforeRun();
    StopReason reason = null;
    while (reason == null) {
      if (cache.isFull()) {
        dropCode();
      }
      if (executor.count >= sliceEnd) {
        endSlice();
      } else if (isEager) {
        considerWindows();
      }
      reason =
          decide(
              executor.advance(stopRequested ? executor.count : Math.min(limit, sliceEnd)), limit);
    }
    answers.afterRun();
    observed = reason == StopReason.DEBUGGER;
    return reason;
  }

  private void endSlice() {
    nextSlice();
    if (Thread.currentThread().isInterrupted()) {
      requestStop();
    }
    considerWindows();
    if (cache.needsRelayout(executor.lastExit())) {
      dropCode();
    }
  }

  private void considerWindows() {
    if (ram.isFile() && !observer.watches()) {
      contexts.windows.sliceEnded(contexts.current(), this::handlesFaults);
    }
  }

  /**
   * Whether faults of generated code reach their exits. The first call installs the handler of
   * SIGSEGV.
   */
  private boolean handlesFaults() {
    if (!hasHandler) {
      Runnable release = HostMmu.handleFaultsOf(code);
      hasHandler = release != null;
      if (hasHandler) {
        releases.push(release);
      }
    }
    return hasHandler;
  }

  @Override
  protected void avoidWindows() {
    if (pool.areInUse()) {
      contexts.windows.pause();
    }
  }

  /** Returns why the run ends after a step of the executor, or null if it continues. */
  private StopReason decide(Outcome outcome, long limit) {
    if (outcome == Outcome.GOES_ON) {
      return null;
    }
    if (answers.divergence() != null) {
      return StopReason.DIVERGED;
    }
    boolean mayStop =
        outcome != Outcome.INTERPRETED || attention || executor.count >= observer.exactEnd();
    StopReason reason =
        switch (outcome) {
          case TRIPLE_FAULT -> die();
          case HALTED -> StopReason.WAIT_FOR_INTERRUPT;
          case PAUSED -> StopReason.PAUSED;
          case BREAKPOINT -> StopReason.DEBUGGER;
          default -> mayStop ? stopReason(limit) : null;
        };
    return reason == null && (observer.steps() || observer.isTouched())
        ? StopReason.DEBUGGER
        : reason;
  }

  private StopReason die() {
    death =
        "triple fault: the guest cannot enter a handler for the exception at pc 0x%x"
            .formatted(hart.cpu().get(Reg.RIP));
    return StopReason.DEAD;
  }

  @Override
  public void stopForAttention() {
    attention = true;
  }

  @Override
  public String stopDetail() {
    return death != null ? death : String.valueOf(answers.divergence());
  }

  @Override
  public boolean interruptPending() {
    return hart.interpreter().isInterrupted();
  }

  @Override
  public void select(int number) {
    hart = harts.get(number);
  }

  @Override
  public void park() {}

  @Override
  public void stopAt(DebugStops stops) {
    checkOpen();
    if (observer.replace(stops)) {
      dropCode();
    }
    contexts.forgetAll();
  }

  @Override
  public Amd64State exportState() {
    return new Amd64State(count(), hart.cpu().export());
  }

  @Override
  public void importState(Amd64State state) {
    checkOpen();
    hart.interpreter().load(state.words());
    executor.count = state.count();
    observed = false;
    death = null;
    answers.forgetDivergence();
    dropCaches();
  }

  /**
   * Forgets only the last read of a device, and starts a new slice. The caches of translations and
   * code can stay, because the guest cannot see them.
   */
  @Override
  public void dropCaches() {
    answers.forgetDeviceRead();
    nextSlice();
  }

  @Override
  public void restoreLastClock(long ticks) {
    answers.setClock(ticks, 0);
  }

  @Override
  public void clearMemory() {
    checkOpen();
    contexts.forgetAll();
    dropCode();
    dropCaches();
    ram.clear();
  }

  @Override
  protected void hostWrites(long address, long length) {
    contexts.changing(address, length);
  }

  @Override
  protected void protectAll() {
    contexts.protectAll();
  }
}
