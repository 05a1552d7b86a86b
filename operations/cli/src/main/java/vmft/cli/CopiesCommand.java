package vmft.cli;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.files.FolderLock;
import vmft.host.files.SetAsideCopy;
import vmft.host.loops.Disposal;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;

@Command(
    name = "copies",
    description = "List or delete the copies of machines that this host has set aside.")
final class CopiesCommand extends Subcommand {
  @Option(names = "--delete", paramLabel = "COPY", description = "Delete the copy with this id.")
  private String deleted;

  @Mixin private TlsOptions tls;

  @Override
  public Integer call() throws InterruptedException {
    if (ThisHost.list(tls.settings()).isEmpty()) {
      throw VmftException.badInput(
          Program.named(
              "there is no list of hosts%s, and 'copies' is only for such hosts; ./vmft status lists the machines of this computer"),
          tls.settings().inFolders());
    }
    return ListedHosts.with(tls.settings(), this::run);
  }

  private int run(Registry registry) throws IOException {
    Fleet fleet = registry.read();
    List<SetAsideCopy> copies = SetAsideCopy.all(registry.hosts(), fleet);
    if (deleted != null) {
      println("Deleted " + delete(registry, copies));
    } else if (copies.isEmpty()) {
      println("This host has set no copy aside.");
    } else {
      print(copies, fleet, out());
    }
    return ExitStatus.OK.code();
  }

  static void print(List<SetAsideCopy> copies, Fleet fleet, PrintWriter out) throws IOException {
    out.println("This host has set aside:");
    for (SetAsideCopy copy : copies) {
      out.println("  " + copy.describe());
      if (fleet.machine(copy.machine()).description().isEmpty()) {
        out.printf(
            "    The arbiter does not know %s, so this may be its newest copy.%n", copy.machine());
      }
    }
    out.println(
        Program.named(
            "To continue a machine from a copy: ./vmft recover NAME COPY. To delete one: ./vmft copies --delete COPY"));
  }

  private String delete(Registry registry, List<SetAsideCopy> copies) throws IOException {
    SetAsideCopy found =
        copies.stream()
            .filter(it -> it.copy().id().equals(deleted))
            .findFirst()
            .orElseThrow(() ->
                VmftException.badInput(
                    Program.named("this host has set no copy '%s' aside; ./vmft copies lists them"),
                    deleted));
    MachineRecord machine = registry.readMachine(found.machine());
    if (!found.copy().isSetAside(machine)) {
      throw VmftException.badInput("%s has just begun to use '%s'", found.machine(), deleted);
    }
    // The arbiter may have forgotten a machine that still runs.
    if (FolderLock.isTaken(found.folder().path()) && machine.description().isEmpty()) {
      throw VmftException.badInput(
          "a process on this host uses the files of %s; end it first", found.machine());
    }
    String description = found.describe();
    Disposal.deleteNamed(found.folder(), found.copy(), machine);
    return description;
  }
}
