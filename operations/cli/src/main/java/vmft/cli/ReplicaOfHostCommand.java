package vmft.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.control.Registry;
import vmft.host.HostService;
import vmft.host.Standby;
import vmft.host.agent.Agent;
import vmft.host.agent.CrashWatch;
import vmft.host.agent.WarmUp;
import vmft.protocol.ProtocolSettings;
import vmft.replica.runtime.ProcessOutput;
import vmft.run.MachineOffer.Services;
import vmft.run.ReplicaSetup.Audience;
import vmft.tls.TlsSettings;

/** The process that {@code vmft host} starts for one replica. */
@Command(
    name = "replica",
    hidden = true,
    description =
        "Run this host's replica of a detached machine. '${vmft} host' does that by itself.")
final class ReplicaOfHostCommand extends Subcommand {
  @Mixin private ReplicaOptions own;
  @Mixin private ProtocolOptions protocol;

  @Option(
      names = "--machine",
      paramLabel = "NAME",
      description = "Name of the machine (default: warm up, and then read it from stdin).")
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

  /** The command line of a {@link Standby}. */
  static List<String> standby(List<String> options) {
    List<String> arguments = new ArrayList<>(List.of("replica", "--console=/dev/null"));
    arguments.addAll(options);
    return JavaCommand.inOwnSession(JavaCommand.REPLICA, arguments);
  }

  /** A host may have many machines. */
  private ProtocolSettings settings() {
    return protocol.settings().withFewSignals();
  }

  @Override
  public Integer call() throws InterruptedException {
    TlsSettings.ignoreSystemAuthorities();
    if (localHost != null) {
      own.machine().devices().useHostsIn(localHost);
    }
    return ListedHosts.with(
        own.machine().tls(),
        registry -> name != null || standBy(registry) ? run(registry) : ExitStatus.OK.code());
  }

  private int run(Registry registry) throws InterruptedException {
    own.watchStdin();
    return AgentRun.run(
        registry,
        own,
        Audience.HOST,
        settings(),
        new Agent.Assignment(
            ListedHosts.requireName(name), false, Optional.empty(), Services.NONE));
  }

  /** Returns false if the host has ended instead of naming a machine. */
  private boolean standBy(Registry registry) throws IOException, InterruptedException {
    WarmUp.run(registry, settings());
    println(Standby.READY);
    Optional<Standby.Assignment> assignment = Standby.Assignment.read(System.in);
    if (assignment.isPresent()) {
      ProcessOutput.appendTo(assignment.get().log());
      name = assignment.get().machine();
    }
    return assignment.isPresent();
  }
}
