package vmft.setup;

import vmft.device.disk.DiskImage;
import vmft.engine.CpuEngine;
import vmft.engine.jit.JitEngine;
import vmft.engine.unicorn.UnicornEngine;
import vmft.image.GuestImage;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;

/** The CPU engines that users can choose. Each can replay what another has recorded. */
public enum Engine {
  UNICORN,
  JIT;

  public static final Engine DEFAULT = JitEngine.isSupported() ? JIT : UNICORN;

  public CpuEngine.Factory factory() {
    return this == JIT ? JitEngine::create : UnicornEngine::create;
  }

  /** The largest instruction set that it has. */
  public MachineConfig.Cpu cpu() {
    return this == JIT ? MachineConfig.Cpu.FULL : MachineConfig.Cpu.RV64GC;
  }

  /** The engine with this {@link CpuEngine#identity}, in any version. */
  public static Engine of(String identity) {
    return identity.startsWith("jit ") ? JIT : UNICORN;
  }

  /**
   * @param disk null if the machine has no image disk
   */
  public Machine machine(MachineConfig config, GuestImage image, DiskImage disk) {
    return new Machine(config, image, disk, factory());
  }
}
