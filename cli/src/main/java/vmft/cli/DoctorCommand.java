package vmft.cli;

import java.nio.file.Files;
import picocli.CommandLine.Command;
import vmft.engine.EngineUnavailableException;
import vmft.engine.jit.WindowRules;
import vmft.image.GuestImage;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.setup.Engine;
import vmft.setup.Guests;

/** Checks what needs the built vmft. The launcher's doctor has already checked the tools. */
@Command(
    name = "doctor",
    description = "Check that everything vmft needs is installed, and say how to get the rest.")
final class DoctorCommand extends Subcommand {
  @Override
  public Integer call() {
    report(true, "java", System.getProperty("java.vm.name") + " " + Runtime.version());
    boolean hasEngine = engine();
    boolean hasGuests = guests(); // reports even if the engine is missing
    return (hasEngine && hasGuests ? ExitStatus.OK : ExitStatus.MISSING).code();
  }

  private boolean engine() {
    try (Machine machine = Engine.DEFAULT.machine(MachineConfig.DEFAULT, GuestImage.EMPTY, null)) {
      String slow =
          WindowRules.obstacle()
              .filter(it -> Engine.DEFAULT == Engine.JIT)
              .map(it -> "; " + WindowRules.warning(it))
              .orElse("");
      return report(true, "engine", machine.engineIdentity() + slow);
    } catch (EngineUnavailableException e) {
      return report(false, "engine", e.getMessage());
    }
  }

  private boolean guests() {
    String folders = System.getenv("VMFT_GUESTS");
    if (folders == null) {
      return report(false, "guests", "VMFT_GUESTS is not set; start vmft with ./vmft");
    }
    return Files.exists(Guests.resolve("hello.elf"))
        ? report(true, "guests", folders)
        : report(false, "guests", folders + " has none; ./vmft test builds them");
  }

  /** Prints a line such as {@code ok java …} and returns its verdict. */
  private boolean report(boolean ok, String what, String detail) {
    printf("%-8s %-8s %s%n", ok ? "ok" : "missing", what, detail);
    return ok;
  }
}
