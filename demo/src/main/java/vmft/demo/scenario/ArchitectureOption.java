package vmft.demo.scenario;

import picocli.CommandLine.Option;
import vmft.machine.Architecture;
import vmft.setup.Engine;
import vmft.setup.Guests;

/** The option {@code --arch} of demos whose guest exists for both architectures. */
public final class ArchitectureOption {
  @Option(
      names = "--arch",
      paramLabel = "riscv64|amd64",
      description = "Architecture of the machine (default ${DEFAULT-VALUE}).")
  private Architecture architecture = Architecture.RISCV64;

  /** Returns the option for a Linux guest, which is amd64 if this computer can run that. */
  public static ArchitectureOption forLinux() {
    ArchitectureOption option = new ArchitectureOption();
    option.architecture = Engine.mayRunAmd64() ? Architecture.AMD64 : Architecture.RISCV64;
    return option;
  }

  public Architecture get() {
    return architecture;
  }

  /** The name of a guest's version for this architecture. */
  public String guest(String name) {
    return Guests.nameFor(name, architecture);
  }

  /** Adds this option to arguments of {@code vmft image}. */
  public String addTo(String arguments) {
    return arguments + " --arch " + architecture;
  }
}
