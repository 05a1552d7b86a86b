package vmft.cli;

import java.nio.file.Path;
import java.util.Objects;
import java.util.function.Supplier;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.qemu.QemuTranslation;
import vmft.machine.Machine;
import vmft.nbd.NbdUri;
import vmft.run.MachineOffer.Services;
import vmft.run.PreparedMachine;
import vmft.run.ReplicaEnd;
import vmft.run.ReplicaSetup;
import vmft.run.ReplicaSetup.Audience;

/** Runs a replica of a machine on this host, with its disk, network, console and trace. */
abstract class ReplicaCommand extends Subcommand {
  @Mixin private MachineOptions options;
  @Mixin private ConsoleOptions consoleOptions;
  @Mixin private EventOptions events;

  @Option(
      names = "--trace",
      paramLabel = "FILE",
      description =
          "Record the log to a trace file. Beside it, 'run' keeps FILE.checkpoints, which can be"
              + " larger than the guest's memory.")
  private Path trace;

  @Option(
      names = "--switch",
      paramLabel = "HOST:PORT",
      description = "Connect the guest's network card to the vmft switch at this address.")
  private HostAndPort switchAddress;

  @Option(
      names = "--bridge",
      paramLabel = "NAME",
      description =
          "Connect the guest's network card to this bridge of the host, such as br0, instead of a"
              + " switch. Needs root, or an interface created for this user.")
  private String bridge;

  final ReplicaSetup setup() {
    return setup(() -> null);
  }

  /**
   * @param console where remote consoles attach unless an option says so; supplies null for nowhere
   */
  final ReplicaSetup setup(Supplier<HostAndPort> console) {
    OutputFiles.requireOwn(typed());
    return new ReplicaSetup(
        options.tls(),
        events.sink(),
        events.json() ? Audience.PROGRAM : humanAudience(),
        trace,
        sink -> consoleOptions.open(options.tls(), events.json(), sink, console),
        connectionOptions());
  }

  /** Who reads the events without {@code --json}. */
  Audience humanAudience() {
    return Audience.OPERATOR;
  }

  /** A new backup needs them too. */
  private String connectionOptions() {
    Path certificates = typed().matchedOptionValue("--certs", null);
    return (certificates == null
            ? ""
            : " --certs " + QemuTranslation.quoted(certificates.toString()))
        + (isGiven("--insecure") ? " --insecure" : "");
  }

  static int exitCode(ReplicaEnd end) {
    return end.halted() ? ExitStatus.UNREACHABLE.code() : end.guestCode();
  }

  /** The machine that the options describe, not switched on yet. */
  final PreparedMachine described(String name) {
    Machine machine = options.machine();
    return new PreparedMachine(
        machine, options.identity(name, machine), options.hint(), options.disk(), services(), null);
  }

  /** What the options name on other hosts. */
  final Services services() {
    String disk = typed().matchedOptionValue("--disk", "");
    return new Services(
        NbdUri.looksLikeOne(disk) ? disk : null, Objects.toString(switchAddress, null), bridge);
  }

  /** The options for the machine. */
  final MachineOptions options() {
    return options;
  }

  final EventOptions events() {
    return events;
  }

  /** Where to record; null for nowhere. */
  final Path tracePath() {
    return trace;
  }

  final void watchStdin() {
    events.watchStdin(consoleOptions, trace != null);
  }

  final String value(String option) {
    return typed().matchedOptionValue(option, null);
  }
}
