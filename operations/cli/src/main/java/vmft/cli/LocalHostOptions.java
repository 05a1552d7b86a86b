package vmft.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import vmft.host.HostService;
import vmft.host.files.FolderLock;
import vmft.host.records.Copy;
import vmft.host.records.MachineRecord;
import vmft.local.EmbeddedHosts;
import vmft.local.LocalMachine;
import vmft.tls.TlsSettings;

/** The options of {@code vmft host} for the hosts of a {@link LocalMachine}. */
final class LocalHostOptions {
  @Mixin private ProtocolOptions protocol;
  @Mixin private TlsOptions tls;
  private List<String> typed = List.of();

  /** Returns the options of a machine's last start. */
  static LocalHostOptions of(LocalMachine machine) {
    return parse(machine.options());
  }

  /** Returns the options that a command names, or else those of the last start. */
  static LocalHostOptions of(LocalMachine machine, CommandSpec command) {
    List<String> given = HostCommand.replicaOptions(command);
    return given.isEmpty() && machine.keepsHosts() ? of(machine) : parse(given);
  }

  static LocalHostOptions parse(List<String> typed) {
    LocalHostOptions options = new LocalHostOptions();
    options.typed = typed;
    return CommandLine.populateCommand(options, typed.toArray(String[]::new));
  }

  List<String> typed() {
    return typed;
  }

  /** How a command reaches the hosts of a machine, as if it were typed on the first of them. */
  static TlsSettings tlsOf(LocalMachine machine) {
    return tlsOn(HostService.FIRST_LOCAL, machine);
  }

  private static TlsSettings tlsOn(String host, LocalMachine machine) {
    return of(machine).tls.settings().withHostsIn(machine.folderOf(host));
  }

  /**
   * Returns how a command reaches the hosts, as if it were typed on the one that has the machine's
   * current disk, memory or store.
   */
  static TlsSettings tlsAtData(MachineRecord record, LocalMachine machine) {
    return tlsOn(
        record.currentCopies().stream().findFirst().map(Copy::host).orElse(record.holder().host()),
        machine);
  }

  /**
   * @param more further options for the replica with this number
   */
  LocalReplicas replicas(LocalMachine machine, Path logs, IntFunction<List<String>> more) {
    return new LocalReplicas(
        machine.name(),
        it -> Stream.concat(typed.stream(), more.apply(it).stream()).toList(),
        logs);
  }

  LocalReplicas replicas(LocalMachine machine) {
    return replicas(machine, machine.logs(), _ -> List.of());
  }

  EmbeddedHosts hosts(
      LocalMachine machine, FolderLock lock, Path logs, EmbeddedHosts.Launcher launcher) {
    return new EmbeddedHosts(
        machine,
        lock,
        new EmbeddedHosts.Settings(
            typed, tls.settings(), protocol.settings().silence().limit(), logs, launcher));
  }

  /** Asks the hosts of a machine, whether they run or not. */
  static MachineRecord recordOf(LocalMachine machine) throws InterruptedException {
    try {
      return machine.hasRunningHosts() ? read(machine) : inspect(machine);
    } catch (IOException e) {
      throw machine.failure(e);
    }
  }

  /** Asks the running hosts of a machine. */
  static MachineRecord read(LocalMachine machine) throws InterruptedException {
    return ListedHosts.with(tlsOf(machine), registry -> registry.readMachine(machine.name()));
  }

  /** Asks the hosts of a machine that does not run. They start no replica, and end again. */
  static MachineRecord inspect(LocalMachine machine) throws IOException, InterruptedException {
    FolderLock lock = machine.lock().orElseThrow(machine::isRunning);
    LocalHostOptions options = of(machine);
    try (EmbeddedHosts hosts =
        options.hosts(machine, lock, machine.logs(), options.replicas(machine))) {
      hosts.start(machine.state().orElseThrow(), Optional.empty());
      MachineRecord record = hosts.read();
      var _ = hosts.closeIfIdle();
      return record;
    }
  }
}
