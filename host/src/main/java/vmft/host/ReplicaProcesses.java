package vmft.host;

import java.io.IOException;
import java.util.List;
import java.util.OptionalInt;
import vmft.host.files.MachineFolder;
import vmft.host.loops.Supervisor;
import vmft.tls.Hosts;

/** The real folders and processes of a {@link Supervisor}. */
record ReplicaProcesses(Hosts hosts, HostService.Launcher launcher) implements Supervisor.Host {
  private record Launched(Process process, MachineFolder folder) implements Supervisor.Child {
    @Override
    public OptionalInt exitCode() {
      return process.isAlive() ? OptionalInt.empty() : OptionalInt.of(process.exitValue());
    }

    @Override
    public String lastOutput() {
      return "%s. Its last line: %s".formatted(folder.log(), folder.lastWords());
    }
  }

  @Override
  public int processors() {
    return Runtime.getRuntime().availableProcessors();
  }

  @Override
  public MachineFolder files(String machine) {
    return MachineFolder.of(hosts, machine);
  }

  @Override
  public List<String> storedMachines() throws IOException {
    return MachineFolder.withStores(hosts);
  }

  @Override
  public Supervisor.Child launch(String machine) throws IOException {
    MachineFolder folder = files(machine);
    return new Launched(launcher.start(machine, folder.startLog()), folder);
  }
}
