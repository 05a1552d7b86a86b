package vmft.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.cluster.VmftProcess;
import vmft.host.HostService;
import vmft.protocol.ProtocolSettings;
import vmft.run.MachineOffer.Services;
import vmft.tls.TlsSettings;
import vmft.up.Agent;

/** The process that {@code vmft host} starts for one replica. */
@Command(
    name = "replica",
    hidden = true,
    description =
        "Run this host's replica of a detached machine. './vmft host' does that by itself.",
    mixinStandardHelpOptions = true)
final class ReplicaOfHostCommand extends AgentCommand {
  @Option(
      names = "--machine",
      required = true,
      paramLabel = "NAME",
      description = "Name of the machine.")
  private String name;

  /**
   * Starts replicas in sessions of their own, so that Ctrl-C ends only the service.
   *
   * @param options for each replica
   */
  static HostService.Launcher launcher(List<String> options) {
    return (machine, log) -> {
      List<String> arguments =
          new ArrayList<>(List.of("replica", "--machine=" + machine, "--console=/dev/null"));
      arguments.addAll(options);
      List<String> line = new ArrayList<>(List.of("setsid"));
      line.addAll(VmftProcess.commandLine(VmftProcess.REPLICA_JVM, arguments));
      return new ProcessBuilder(line)
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
          .start();
    };
  }

  /** A host may have many machines. */
  @Override
  ProtocolSettings settings() {
    return super.settings().withFewSignals();
  }

  @Override
  public Integer call() throws InterruptedException {
    TlsSettings.ignoreSystemAuthorities();
    watchStdin();
    Agent.Assignment assignment =
        new Agent.Assignment(
            ListedHosts.requireName(name),
            false,
            Optional.empty(),
            Services.NONE,
            Optional.empty());
    return ListedHosts.with(options().tls(), registry -> runAgent(registry, assignment));
  }
}
