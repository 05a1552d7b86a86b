package vmft.demo.scenario;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import vmft.cli.JavaCommand;
import vmft.cluster.Cluster;
import vmft.cluster.VmftProcess;
import vmft.core.DurableFile;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;

/** The hosts of one list, all on this computer. Connections between them need no certificates. */
public final class LocalHosts implements AutoCloseable {
  private final Path folder;
  private final Map<String, VmftProcess> processes = new LinkedHashMap<>();
  private UnaryOperator<List<String>> release =
      arguments -> JavaCommand.of(JavaCommand.REPLICA, arguments);

  /**
   * @param folder for the files of all hosts
   */
  public LocalHosts(Path folder, List<String> names) throws IOException {
    this.folder = folder;
    List<Host> members =
        names.stream().map(name -> new Host(name, Cluster.freePort().toString())).toList();
    Hosts hosts = Hosts.create(names.get(0), members);
    for (Host host : members) {
      Path certs = DurableFile.createFolders(folder.resolve(host.name()));
      hosts.with(host.name(), members).write(certs);
    }
  }

  /**
   * Chooses the release of all processes that start from now on.
   *
   * @param next turns the arguments of vmft into a command line of that release
   */
  public void use(UnaryOperator<List<String>> next) {
    release = next;
  }

  /** Starts a command of vmft. Each host runs each command at most once at a time. */
  public VmftProcess start(String host, List<String> command) throws IOException {
    List<String> arguments = new ArrayList<>(command);
    Path home = folder.resolve(host);
    if (command.get(0).equals("host")) {
      arguments.addAll(List.of("--dir", home.resolve("arbiter").toString()));
    }
    arguments.addAll(List.of("--json", "--stop-with-stdin"));
    List<String> line =
        new ArrayList<>(
            List.of("env", "-u", "XDG_DATA_HOME", "HOME=" + home, "VMFT_CERTS=" + home));
    line.addAll(release.apply(arguments));
    String name = command.get(0) + "-" + host;
    VmftProcess process =
        VmftProcess.start(
            name, line, folder.resolve(name + ".log"), folder.resolve(name + ".events"));
    processes.put(name, process);
    return process;
  }

  /** The process that was started last for this command. */
  public VmftProcess process(String host, String command) {
    return processes.get(command + "-" + host);
  }

  /** Kills every process of every host. They can be started again. */
  @Override
  public void close() throws InterruptedException {
    processes.values().forEach(VmftProcess::destroy);
    for (VmftProcess process : processes.values()) {
      process.kill();
    }
    processes.clear();
  }
}
