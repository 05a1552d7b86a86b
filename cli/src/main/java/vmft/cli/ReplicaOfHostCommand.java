package vmft.cli;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.host.HostService;
import vmft.host.agent.Agent;
import vmft.host.agent.CrashWatch;
import vmft.protocol.ProtocolSettings;
import vmft.run.MachineOffer.Services;
import vmft.run.ReplicaSetup.Audience;
import vmft.tls.TlsSettings;

/** The process that {@code vmft host} starts for one replica. */
@Command(
    name = "replica",
    hidden = true,
    description =
        "Run this host's replica of a detached machine. './vmft host' does that by itself.")
final class ReplicaOfHostCommand extends AgentCommand {
  @Option(
      names = "--machine",
      required = true,
      paramLabel = "NAME",
      description = "Name of the machine.")
  private String name;

  @Option(
      names = "--local-host",
      paramLabel = "DIR",
      description = "Folder of its host on one computer.")
  private Path localHost;

  /**
   * Starts replicas in sessions of their own, so that Ctrl-C ends only the service.
   *
   * @param options for each replica
   * @param localHost the folder of their host, if that is one of a single computer
   */
  static HostService.Launcher launcher(List<String> options, Optional<Path> localHost) {
    return (machine, log) -> {
      List<String> arguments =
          new ArrayList<>(List.of("replica", "--machine=" + machine, "--console=/dev/null"));
      localHost.ifPresent(it -> arguments.add("--local-host=" + it));
      arguments.addAll(options);
      Process process = JavaCommand.inBackground(JavaCommand.REPLICA, arguments, log).start();
      new CrashWatch(log.getParent(), localHost).watch(process);
      return process;
    };
  }

  @Override
  Audience humanAudience() {
    return Audience.HOST;
  }

  /** A host may have many machines. */
  @Override
  ProtocolSettings settings() {
    return super.settings().withFewSignals();
  }

  @Override
  public Integer call() throws InterruptedException {
    TlsSettings.ignoreSystemAuthorities();
    if (localHost != null) {
      options().devices().useHostsIn(localHost);
    }
    watchStdin();
    Agent.Assignment assignment =
        new Agent.Assignment(ListedHosts.requireName(name), false, Optional.empty(), Services.NONE);
    return ListedHosts.with(options().tls(), registry -> runAgent(registry, assignment));
  }
}
