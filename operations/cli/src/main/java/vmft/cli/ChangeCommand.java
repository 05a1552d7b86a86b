package vmft.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.channel.HostAndPort;
import vmft.control.ControlSocket;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.control.ReplicaRequest;
import vmft.control.ReplicaRequest.Kind;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.event.EventSink;
import vmft.find.FoundMachine;
import vmft.find.ListedMachines;
import vmft.find.Machines;
import vmft.host.adapters.RemoteCluster;
import vmft.host.decisions.Identity;
import vmft.host.loops.ReliefController;
import vmft.host.records.Blueprint;
import vmft.host.records.MachineRecord;
import vmft.protocol.ReplicaState;
import vmft.run.Orders;

/**
 * Makes the live replica of a running machine do something. A machine of the list of hosts may run
 * on any of them.
 */
abstract class ChangeCommand extends Subcommand {
  /** Longer than the replica itself waits for the arbiter. */
  private static final Duration PATIENCE = TimeLimit.ofSeconds(15);

  private static final Duration TIME_TO_SAVE = Duration.ofHours(1);

  @Parameters(
      index = "0",
      paramLabel = "NAME",
      description = "Name of the machine. Its beginning is enough.")
  private String name;

  @Mixin private TlsOptions tls;

  private final Kind kind;

  /** The name in messages. Machines without hosts may differ only in their hashes. */
  String shownName;

  ChangeCommand(Kind kind) {
    this.kind = kind;
  }

  /** Says what has changed, in one line. */
  abstract String outcome(ReplicaReport replica);

  /** Where to save the machine; null if it is not to be saved. */
  Path file() {
    return null;
  }

  /** When the machine that is to be saved was as wanted; empty for now. */
  Optional<Instant> past() {
    return Optional.empty();
  }

  @Override
  public Integer call() throws InterruptedException {
    Machines machines = tls.machines(this::note);
    Path file = file();
    if (past().isPresent()) {
      return saveFromStore(machines, name, past().get(), file);
    }
    FoundMachine found = machines.find(name);
    if (kind == Kind.FAILOVER && found instanceof FoundMachine.Listed) {
      found.list().failure().ifPresent(it -> note("No spare can join first: " + it));
      found = found.checkup().isPresent() ? addBackup(found, machines) : found;
    }
    shownName = found.hasHosts() ? found.name() : found.id();
    var here = found.here().get().stream().filter(it -> it.status().state().isLive()).findFirst();
    // A snapshot of a machine with hosts needs a copy of the guest that outlives the machine.
    boolean isDirect = here.filter(it -> kind != Kind.SNAPSHOT || it.reach() == null).isPresent();
    ReplicaReport live;
    ReplicaReport after;
    try {
      if (found.hasHosts() && !isDirect) {
        MachineRecord machine = found.requireCheckup().machine();
        if (kind == Kind.SNAPSHOT && machine.blueprint().flatMap(Blueprint::volume).isPresent()) {
          if (machine.has(Blueprint::isDurable)) {
            return saveFromStore(machines, found.id(), Instant.now(), file);
          }
          throw VmftException.badInput(
              Program.named(
                  "%s has a volume, which a snapshot would lack. To save that: ./vmft disk copy %1$s FILE"),
              machine.name());
        }
        live = found.live();
        after = order(live, found.list(), file);
      } else if (here.isEmpty()) {
        throw VmftException.badInput(
            "%s runs on another host; run this command there. Its replica listens at %s",
            shownName, found.live().partner());
      } else {
        live = here.get();
        ReplicaRequest request = new ReplicaRequest(kind, Objects.toString(file, null));
        after = ControlSocket.ask(live.process(), request, file == null ? PATIENCE : TIME_TO_SAVE);
      }
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
    if (after.obstacle() != null) {
      if (after.status().state() == ReplicaState.HANDING_OVER
          || after.status().state() == ReplicaState.HALTED) {
        throw new VmftException(
            Failure.FAILED,
            Program.named(
                    "the primary of %s was just leaving, so this command has had no effect (%s); see ./vmft status")
                .formatted(shownName, after.obstacle()));
      }
      boolean lostItsBackup = live.status().isProtected() && !after.status().isProtected();
      throw new VmftException(
          Failure.FAILED,
          "%s %s: %s"
              .formatted(
                  shownName,
                  lostItsBackup ? "is NOT PROTECTED any more" : "is unchanged",
                  after.obstacle()));
    }
    println(outcome(after));
    if (file() == null && after.status().state() == ReplicaState.UNPROTECTED) {
      after.howToProtect().forEach(this::println);
    }
    return ExitStatus.OK.code();
  }

  /** Lets a spare join first, except on a clone. Returns the machine as it is afterwards. */
  private FoundMachine addBackup(FoundMachine found, Machines machines)
      throws InterruptedException {
    EventSink log = EventSink.human(System.err);
    try (Registry registry = new Registry(found.list().hosts().orElseThrow(), machines.tls())) {
      if (registry.identity() != Identity.CLONE) {
        RemoteCluster.run(
            registry, log::note, it -> new ReliefController(it, found.name()).beforeFailover());
      }
    } catch (IOException e) {
      log.note("No spare can join first: " + e.getMessage());
    }
    return machines.findExact(found.id());
  }

  private int saveFromStore(Machines machines, String machine, Instant time, Path file)
      throws InterruptedException {
    println(MachinePast.of(machines, machine).save(time, file, EventSink.human(System.err)::note));
    return ExitStatus.OK.code();
  }

  private ReplicaReport order(ReplicaReport live, ListedMachines list, Path file)
      throws IOException {
    MachineId machine = list.hosts().orElseThrow().machine(shownName);
    HostAndPort address = HostAndPort.parse(live.address());
    if (live.reach() == null || kind == Kind.SUSPEND) {
      throw VmftException.badInput(
          "%s runs at %s; type this command there%s",
          shownName,
          address.host(),
          kind == Kind.SUSPEND ? Program.named(", or ./vmft stop here") : "");
    }
    if (file == null) {
      return Orders.give(address, list.tls(), machine, new ReplicaRequest(kind, null), PATIENCE);
    }
    Orders.snapshot(address, list.tls(), machine, file, TIME_TO_SAVE);
    return live;
  }

  @Command(
      name = "failover",
      description = {
        "Let the backup of a running machine take over now.",
        "Use it before maintenance. No request is lost, and connections stay open. A spare host"
            + " joins first, so that the machine stays protected; without one, it needs a new backup afterwards."
      })
  static final class Failover extends ChangeCommand {
    Failover() {
      super(Kind.FAILOVER);
    }

    @Override
    String outcome(ReplicaReport replica) {
      if (replica.status().state() == ReplicaState.HALTED
          && replica.status().roster().backups().size() > 1) {
        return Program.named(
                "%s now runs on its former backup and should keep the other one. ./vmft status says whether it is PROTECTED.")
            .formatted(shownName);
      }
      if (replica.status().isProtected()) {
        throw new VmftException(
            Failure.FAILED,
            "%s has not moved, because a backup has failed; the other one protects it. Repeat this command"
                .formatted(shownName));
      }
      return replica.status().state() == ReplicaState.HALTED
          ? Program.named(
                  "%s now runs on its former backup at %s, NOT PROTECTED. ./vmft status says when it is again.")
              .formatted(shownName, replica.partner())
          : "%s still runs here: its backup has failed. It is NOT PROTECTED.".formatted(shownName);
    }
  }

  @Command(
      name = "unprotect",
      description = "Turn the protection of a running machine off. Its backup ends.")
  static final class Unprotect extends ChangeCommand {
    Unprotect() {
      super(Kind.UNPROTECT);
    }

    @Override
    String outcome(ReplicaReport replica) {
      return replica.status().state() == ReplicaState.HALTED
          ? "%s has moved to its backup at %s and is NOT PROTECTED."
              .formatted(shownName, replica.partner())
          : "%s is NOT PROTECTED any more.".formatted(shownName);
    }
  }

  @Command(
      name = "reprotect",
      description = "Let the hosts start a new backup after 'vmft unprotect'.")
  static final class Reprotect extends ChangeCommand {
    Reprotect() {
      super(Kind.REPROTECT);
    }

    @Override
    String outcome(ReplicaReport replica) {
      return "%s may have a backup again.".formatted(shownName);
    }
  }

  private abstract static class SaveCommand extends ChangeCommand {
    @Parameters(index = "1", paramLabel = "FILE", description = "File to write.")
    private Path file;

    SaveCommand(Kind kind) {
      super(kind);
    }

    /** Checked here, because a machine gives up its backup before it is suspended. */
    @Override
    final Path file() {
      Path absolute = file.toAbsolutePath();
      if (Files.isDirectory(absolute) || !Files.isWritable(absolute.getParent())) {
        throw VmftException.badInput(
            "cannot write %s; name a file in a folder that exists and that you may write to",
            absolute);
      }
      return absolute;
    }
  }

  @Command(name = "snapshot", description = "Save a running machine to a file while it runs on.")
  static final class Snapshot extends SaveCommand {
    @Option(
        names = "--at",
        paramLabel = "TIME",
        converter = PastTime.class,
        description =
            "Save a durable machine as it was then, such as -5m or 14:03:20, with its volume. Type it"
                + " on a host that has a replica.")
    private Instant at;

    Snapshot() {
      super(Kind.SNAPSHOT);
    }

    @Override
    Optional<Instant> past() {
      return Optional.ofNullable(at);
    }

    @Override
    String outcome(ReplicaReport replica) {
      return Program.named("Saved %s. To start a copy: ./vmft run --from %s")
          .formatted(shownName, file());
    }
  }

  @Command(name = "suspend", description = "Save a running machine to a file and stop it.")
  static final class Suspend extends SaveCommand {
    Suspend() {
      super(Kind.SUSPEND);
    }

    @Override
    String outcome(ReplicaReport replica) {
      return Program.named("Suspended %s. To continue it: ./vmft run --from %s")
          .formatted(shownName, file());
    }
  }
}
