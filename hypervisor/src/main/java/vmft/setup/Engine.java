package vmft.setup;

import java.util.Optional;
import vmft.amd64.Amd64Engines;
import vmft.amd64.jit.Amd64Engine;
import vmft.amd64.jit.SelfTest;
import vmft.amd64.jit.SlowPaths;
import vmft.device.disk.DiskImage;
import vmft.engine.CpuEngine;
import vmft.engine.EngineUnavailableException;
import vmft.engine.jit.memory.WindowRules;
import vmft.image.GuestImage;
import vmft.machine.Architecture;
import vmft.machine.Board;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.riscv64.RiscvEngine;
import vmft.riscv64.jit.JitEngine;
import vmft.riscv64.unicorn.UnicornEngine;

/** The CPU engines that users can choose. Each can replay what another has recorded. */
public enum Engine {
  UNICORN,
  JIT,
  /**
   * The interpreter, which runs the same machine as {@link #JIT} much more slowly. For riscv64, it
   * needs no particular processor.
   */
  INTERPRETER;

  /** The fastest one here. It has all instructions, and can stop for a debugger. */
  public static final Engine DEFAULT = JitEngine.isSupported() ? JIT : INTERPRETER;

  /** Creates the board of any architecture, with this engine. */
  public Board.Factory factory() {
    return factory(riscv(), Amd64Engine.Tuning.USUAL);
  }

  private Board.Factory factory(RiscvEngine.Factory riscv, Amd64Engine.Tuning tuning) {
    return parts ->
        switch (parts.config().architecture()) {
          case RISCV64 -> riscv.create(parts);
          case AMD64 -> amd64(tuning).create(parts);
        };
  }

  private Amd64Engines amd64(Amd64Engine.Tuning tuning) {
    if (this == UNICORN) {
      throw new EngineUnavailableException(
          "engine unicorn: runs only riscv64 machines; use --engine jit");
    }
    obstacleTo(Architecture.AMD64)
        .ifPresent(why -> {
          throw new EngineUnavailableException("this host " + why);
        });
    if (this == JIT && tuning.windows() != Amd64Engine.Thresholds.NEVER) {
      SelfTest.obstacleToWindows().ifPresent(WindowRules::turnOff);
    }
    return this == JIT ? tuning : tuning.interpreting();
  }

  /** Why this host cannot run machines of an architecture. The text follows the host's name. */
  public static Optional<String> obstacleTo(Architecture architecture) {
    return architecture == Architecture.AMD64
        ? SelfTest.obstacle().map(why -> "cannot run amd64 machines: " + why)
        : Optional.empty();
  }

  /** Why the amd64 machines of this host get no windows; empty if it runs none. */
  public static Optional<String> obstacleToAmd64Windows() {
    return SelfTest.obstacle().isEmpty() ? SelfTest.obstacleToWindows() : Optional.empty();
  }

  /** One line if the guest of this process has lately spent most of its time in slow paths. */
  public static Optional<String> slowPathWarning() {
    return SlowPaths.warning();
  }

  /** Whether the processor has all that amd64 needs. It may still fail the self-test. */
  public static boolean mayRunAmd64() {
    return SelfTest.missingFeature().isEmpty();
  }

  public RiscvEngine.Factory riscv() {
    return switch (this) {
      case UNICORN -> UnicornEngine::create;
      case JIT -> JitEngine::create;
      case INTERPRETER -> JitEngine::interpreter;
    };
  }

  /** Returns a {@link #factory} for engines that do not use the host's MMU. */
  public Board.Factory factoryWithoutWindows() {
    return this == JIT
        ? factory(JitEngine::withoutWindows, Amd64Engine.Tuning.USUAL.withoutWindows())
        : factory();
  }

  /**
   * The default: the largest instruction set with which it pairs with all releases of its board.
   */
  public MachineConfig.Cpu cpu() {
    return this == UNICORN ? MachineConfig.Cpu.RV64GC : MachineConfig.Cpu.FULL;
  }

  /** Returns the default instruction set for a guest of an architecture. */
  public MachineConfig.Cpu cpu(Architecture architecture) {
    return architecture == Architecture.AMD64 ? MachineConfig.Cpu.X86_64_V3 : cpu();
  }

  /** Whether this host denies it what makes Linux guests fast. */
  public boolean lacksWindows() {
    return this == JIT && WindowRules.obstacle().isPresent();
  }

  /** The engine with this {@link CpuEngine#identity}, in any version. */
  public static Engine of(String identity) {
    return identity.startsWith("jit ")
        ? JIT
        : identity.startsWith("interpreter ") ? INTERPRETER : UNICORN;
  }

  /** This engine, or the interpreter in place of generated code that this host cannot run. */
  public Engine here() {
    return this == JIT ? DEFAULT : this;
  }

  /** The engine on which a debugger looks at a machine of this engine. */
  public Engine forDebugger() {
    return this == UNICORN ? DEFAULT : here();
  }

  /**
   * @param disk null if the machine has no image disk
   */
  public Machine machine(MachineConfig config, GuestImage image, DiskImage disk) {
    return new Machine(config, image, disk, factory());
  }
}
