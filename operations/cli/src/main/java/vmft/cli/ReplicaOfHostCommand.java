package vmft.cli;

import java.io.DataInputStream;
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
import vmft.linux.LateProfiling;
import vmft.machine.Architecture;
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

  @Option(
      names = "--prepare-for",
      paramLabel = "ARCH",
      description = "Get ready for such a machine, and then read its host from stdin.")
  private Architecture expected;

  /**
   * Starts replicas in sessions of their own, so that Ctrl-C ends only the service.
   *
   * @param options for each replica
   * @param localHost the folder of their host, if that is one of a single computer
   */
  static HostService.Launcher launcher(List<String> options, Optional<Path> localHost) {
    return (machine, log) -> {
      List<String> arguments = new ArrayList<>(options);
      localHost.ifPresent(it -> arguments.add("--local-host=" + it));
      Process process = start(machine, arguments, log);
      new CrashWatch(log.getParent(), localHost).watch(process);
      return process;
    };
  }

  static Process start(String machine, List<String> options, Path log) throws IOException {
    return JavaCommand.inBackground(JavaCommand.REPLICA, arguments(machine, options), log).start();
  }

  static List<String> arguments(String machine, List<String> options) {
    List<String> arguments =
        new ArrayList<>(List.of("replica", "--machine=" + machine, "--console=/dev/null"));
    arguments.addAll(options);
    return arguments;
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
  public Integer call() throws IOException, InterruptedException {
    TlsSettings.ignoreSystemAuthorities();
    if (name != null) { // a standby process has time for C2
      LateProfiling.begin();
    }
    if (expected != null) {
      WarmUp.prepareFor(expected);
      if (!awaitAssignment()) {
        return ExitStatus.OK.code();
      }
      localHost = Path.of(new DataInputStream(System.in).readUTF());
    }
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
    return awaitAssignment();
  }

  private boolean awaitAssignment() throws IOException {
    Optional<Standby.Assignment> assignment = Standby.Assignment.read(System.in);
    if (assignment.isPresent()) {
      ProcessOutput.appendTo(assignment.get().log());
      name = assignment.get().machine();
    }
    return assignment.isPresent();
  }
}
