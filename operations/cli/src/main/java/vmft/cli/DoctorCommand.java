package vmft.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.core.Processor;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.engine.EngineUnavailableException;
import vmft.engine.jit.memory.WindowRules;
import vmft.host.doctor.Diagnosis;
import vmft.host.doctor.Examination;
import vmft.image.GuestImage;
import vmft.machine.Architecture;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.setup.Engine;
import vmft.setup.Guests;
import vmft.tls.Hosts;

/** Checks what needs the built vmft. The launcher's doctor has already checked the tools. */
@Command(
    name = "doctor",
    description = {
      "Check that vmft has what it needs, here and on your other hosts.",
      "",
      "Hosts are checked for names, ports in both directions, large packets, clocks, versions and room, which needs no majority, and for what keeps them from taking a machine. Such a problem gives the exit code 1."
    })
final class DoctorCommand extends Subcommand {
  /** How long the arbiter is given. Doctor is often typed because it has no majority. */
  private static final Duration READ_TIMEOUT = TimeLimit.ofSeconds(8);

  @Mixin private TlsOptions tls;

  @Override
  public Integer call() {
    report(true, "java", System.getProperty("java.vm.name") + " " + Runtime.version());
    boolean hasEngine = engine();
    Optional<String> noAmd64 = Engine.obstacleTo(Architecture.AMD64);
    // A host for riscv64 machines needs nothing more, so the exit code stays.
    print(
        noAmd64.isEmpty() ? "ok" : "limited",
        "amd64",
        noAmd64.map(why -> "this host " + why).orElse("the processor passes the self-test")
            + ": "
            + Processor.name());
    boolean hasGuests = guests(); // reports even if the engine is missing
    boolean hostsAreWell = ThisHost.list(tls.settings()).map(this::hosts).orElse(true);
    if (!hasEngine || !hasGuests) {
      return ExitStatus.MISSING.code();
    }
    return (hostsAreWell ? ExitStatus.OK : ExitStatus.FAILED).code();
  }

  private boolean hosts(Hosts hosts) {
    List<Diagnosis.Line> lines = new ArrayList<>(Examination.of(hosts, tls.settings()).lines());
    try (Registry registry = ListedHosts.open(hosts, tls.settings())) {
      lines.addAll(Diagnosis.spares(registry.read(READ_TIMEOUT)));
    } catch (IOException e) {
      lines.add(
          new Diagnosis.Line(
              Diagnosis.Verdict.UNKNOWN, "spares", "not checked, because no majority answers"));
    }
    lines.forEach(it -> print(it.verdict().name().toLowerCase(Locale.ROOT), it.topic(), it.text()));
    return lines.stream().allMatch(it -> it.verdict() == Diagnosis.Verdict.OK);
  }

  private boolean engine() {
    try (Machine machine = Engine.DEFAULT.machine(MachineConfig.DEFAULT, GuestImage.EMPTY, null)) {
      String slow =
          WindowRules.obstacle()
              .or(Engine::obstacleToAmd64Windows)
              .map(WindowRules::warning)
              .or(WindowRules::lowLimit)
              .filter(it -> Engine.DEFAULT == Engine.JIT)
              .map(it -> "; " + it)
              .orElse("");
      return report(true, "engine", machine.engineIdentity() + slow);
    } catch (EngineUnavailableException e) {
      return report(false, "engine", e.getMessage());
    }
  }

  private boolean guests() {
    String folders = System.getenv("VMFT_GUESTS");
    if (folders == null) {
      return report(
          false, "guests", Program.named("VMFT_GUESTS is not set; start vmft with ./vmft"));
    }
    return Files.exists(Guests.resolve("hello.elf"))
        ? report(true, "guests", folders)
        : report(false, "guests", folders + Program.named(" has none; ./vmft test builds them"));
  }

  /** Prints a line such as {@code ok java …} and returns its verdict. */
  private boolean report(boolean ok, String what, String detail) {
    print(ok ? "ok" : "missing", what, detail);
    return ok;
  }

  private void print(String verdict, String what, String detail) {
    printf("%-8s %-8s %s%n", verdict, what, detail);
  }
}
