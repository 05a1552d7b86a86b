package vmft.riscv64;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import vmft.engine.StopReason;
import vmft.riscv64.unicorn.UnicornEngine;
import vmft.riscv64.unicorn.UnicornEngine.Hooks;

/** An engine with a test program in RAM. */
final class Guest implements AutoCloseable {
  static final long RAM = 0x8000_0000L;
  static final int RAM_BYTES = 4 << 20;

  /** The engine of the guests that are created from now on. */
  static EveryEngineTest.Engine chosen = EveryEngineTest.Engine.UNICORN;

  final TestBus bus = new TestBus();
  final RiscvEngine engine;

  Guest(Assembler program) {
    this(program, Hooks.COUNTING);
  }

  Guest(Assembler program, Hooks hooks) {
    this(program, hooks, RAM_BYTES);
  }

  Guest(Assembler program, Hooks hooks, long ramBytes) {
    engine = chosen.create(RAM, ramBytes, bus, hooks);
    bus.engine = engine;
    program.into(engine.memory(), RAM);
    openMemory(engine);
  }

  /** Lets supervisor and user mode access everything, as firmware does. */
  static void openMemory(RiscvEngine engine) {
    HartState reset = engine.exportState();
    reset.csrs().put(Csr.PMPADDR0, -1L >>> 10);
    reset.csrs().put(Csr.PMPCFG0, 0x1fL);
    engine.importState(reset);
  }

  /**
   * Instructions, counted by a second method if the engine has one. Only with {@link
   * Hooks#CHECKED}.
   */
  long checkedCount() {
    return engine instanceof UnicornEngine unicorn ? unicorn.checkedCount() : engine.count();
  }

  long x(int register) {
    return engine.exportState().x()[register];
  }

  long csr(int address) {
    return engine.exportState().csrs().get(address);
  }

  long pc() {
    return engine.exportState().pc();
  }

  HartState state() {
    return engine.exportState();
  }

  /** Sets mode and pc and changes the given CSRs. */
  Guest start(int privilege, long pc, Map<Integer, Long> changed) {
    start(engine, privilege, pc, changed);
    return this;
  }

  static void start(RiscvEngine engine, int privilege, long pc, Map<Integer, Long> changed) {
    HartState s = engine.exportState();
    SortedMap<Integer, Long> csrs = new TreeMap<>(s.csrs());
    csrs.putAll(changed);
    engine.importState(
        new HartState(
            s.count(),
            pc,
            privilege,
            s.x(),
            s.f(),
            csrs,
            s.reservation(),
            s.reservedValue(),
            s.waiting()));
  }

  /** Writes a page table entry. */
  Guest pte(long table, int index, long physical, int flags) {
    engine.memory().putLong(table + 8L * index, physical >>> 12 << 10 | flags);
    return this;
  }

  StopReason run(long limit) {
    return engine.run(limit);
  }

  /** Continues after stops for {@link StopReason#ATTENTION}. */
  StopReason runThroughAttention(long limit) {
    StopReason reason;
    do {
      reason = engine.run(limit);
    } while (reason == StopReason.ATTENTION);
    return reason;
  }

  @Override
  public void close() {
    engine.close();
  }
}
