package vmft.cli;

import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;
import vmft.channel.HostAndPort;
import vmft.cli.qemu.QemuTranslation;
import vmft.machine.Machine;
import vmft.nbd.NbdUri;
import vmft.run.MachineOffer.Services;
import vmft.run.PreparedMachine;
import vmft.run.ReplicaEnd;
import vmft.run.ReplicaSetup;
import vmft.run.ReplicaSetup.Audience;

/** A replica in this process: its machine, network, console and trace. */
final class ReplicaOptions {
  static final String SWITCH =
      "Connect the guest's network card to the vmft switch at this address.";

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  @Mixin private MachineOptions options;
  @Mixin private ConsoleOptions consoleOptions;
  @Mixin private EventOptions events;
  @Mixin DeathOption death;

  @Option(
      names = "--trace",
      paramLabel = "FILE",
      description =
          "Record the log to a trace file. Beside it, 'run' keeps FILE.checkpoints, which can be"
              + " larger than the guest's memory.")
  private Path trace;

  @Option(names = "--switch", paramLabel = "HOST:PORT", description = SWITCH)
  private HostAndPort switchAddress;

  @Option(
      names = "--bridge",
      paramLabel = "NAME",
      description =
          "Connect the guest's network card to this bridge of the host, such as br0, instead of a"
              + " switch. Needs root, or an interface created for this user.")
  private String bridge;

  ReplicaSetup setup(Audience reader) {
    return setup(reader, () -> null);
  }

  /**
   * @param reader who reads the events without {@code --json}
   * @param console where remote consoles attach unless an option says so; supplies null for nowhere
   */
  ReplicaSetup setup(Audience reader, Supplier<HostAndPort> console) {
    OutputFiles.requireOwn(typed());
    return new ReplicaSetup(
        options.tls(),
        events.sink(),
        events.json() ? Audience.PROGRAM : reader,
        trace,
        sink -> consoleOptions.open(options.tls(), events.json(), sink, console),
        connectionOptions());
  }

  /** A new backup needs them too. */
  private String connectionOptions() {
    Path certificates = typed().matchedOptionValue("--certs", null);
    return (certificates == null
            ? ""
            : " --certs " + QemuTranslation.quoted(certificates.toString()))
        + (typed().hasMatchedOption("--insecure") ? " --insecure" : "");
  }

  static int exitCode(ReplicaEnd end) {
    return end.halted() ? ExitStatus.UNREACHABLE.code() : end.guestCode();
  }

  /** The machine that the options describe, not switched on yet. */
  PreparedMachine described(String name) {
    Machine machine = options.machine();
    return new PreparedMachine(
        machine, options.identity(name, machine), options.hint(), options.disk(), services(), null);
  }

  /** What the options name on other hosts. */
  Services services() {
    String disk = typed().matchedOptionValue("--disk", "");
    return new Services(
        NbdUri.looksLikeOne(disk) ? disk : null, Objects.toString(switchAddress, null), bridge);
  }

  /** The network that the options name, for a machine that may have another one. */
  Services givenNetwork() {
    return switchAddress != null || bridge != null ? services() : Services.NONE;
  }

  MachineOptions machine() {
    return options;
  }

  ReplicaOptions with(MachineOptions machine) {
    ReplicaOptions next = new ReplicaOptions();
    next.spec = spec;
    next.options = machine;
    next.consoleOptions = consoleOptions;
    next.events = events;
    next.death = death;
    next.trace = trace;
    next.switchAddress = switchAddress;
    next.bridge = bridge;
    return next;
  }

  EventOptions events() {
    return events;
  }

  /** Where to record; null for nowhere. */
  Path tracePath() {
    return trace;
  }

  void watchStdin() {
    events.watchStdin(consoleOptions, trace != null);
  }

  private ParseResult typed() {
    return spec.commandLine().getParseResult();
  }
}
