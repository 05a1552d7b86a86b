package vmft.cli;

import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.control.ThisHost;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.replica.Watchdog.Cure;
import vmft.replica.runtime.RunningReplica;
import vmft.run.MachineOffer;
import vmft.run.OfferedMachine;
import vmft.run.Ports;
import vmft.run.PreparedMachine;
import vmft.run.ProtectedRun;
import vmft.run.ReplicaSetup.Surroundings;
import vmft.tas.raft.ArbiterGroup;
import vmft.trace.TraceHeader;

@Command(name = "backup", description = "Follow a primary, and take over its machine if it fails.")
final class BackupCommand extends Subcommand implements ProtectedRun.Role {
  @Mixin private ReplicaOptions own;
  @Mixin private PairOptions pair;

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      defaultValue = "127.0.0.1:7200",
      description =
          "Where the primary connects, over TCP and UDP (default ${DEFAULT-VALUE}; port 0 takes a"
              + " free one). After a failover, a new backup can join there. With --join, the"
              + " default is a free port from 7200 on, open to other hosts if the machine runs on"
              + " one.")
  private HostAndPort listen;

  @Option(
      names = "--join",
      paramLabel = "HOST:PORT",
      description =
          "Protect a machine that runs already, instead of waiting for a new one. Its replica says"
              + " where it listens, and sends the guest and its settings unless you name a GUEST.")
  private HostAndPort join;

  /** The machine runs already, so its replica answers at once or never. */
  private static final Duration PATIENCE = TimeLimit.ofSeconds(5);

  @Override
  public Integer call() throws InterruptedException {
    return pair.run(own, this, () -> join == null ? null : arbiterOfMachine());
  }

  @Override
  public HostAndPort listen() {
    if (join == null || isGiven("--listen")) {
      return listen;
    }
    return Ports.firstForReplica(isJoinLocal() ? listen.host() : "0.0.0.0");
  }

  private boolean isJoinLocal() {
    InetAddress live = join.toSocketAddress().getAddress();
    return live != null && live.isLoopbackAddress();
  }

  /** A new backup may use other arbiter replicas than the machine so far. */
  private String arbiterOfMachine() {
    try {
      String arbiter = MachineOffer.ask(join, own.machine().tls(), PATIENCE).arbiterFor(join);
      if (ArbiterGroup.isCluster(arbiter)
          && isJoinLocal()
          && ThisHost.list(own.machine().tls()).isEmpty()) {
        throw VmftException.badInput(
            Program.named(
                "the machine at %s has hosts of its own, which start its backups; to change their number, use ./vmft up NAME --backups N"),
            join);
      }
      return arbiter;
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }

  @Override
  public PreparedMachine prepare() {
    if (join == null || own.machine().namedFiles().isStartable()) {
      return own.described(null);
    }
    refuse(
        option ->
            !option.longestName().equals("--disk")
                && (MachineOptions.isSetting(option) || MachineOptions.isFile(option)),
        " needs a GUEST; without one, the machine keeps the settings it has");
    try {
      OfferedMachine offered = OfferedMachine.fetch(join, own.machine().tls(), PATIENCE);
      return (isGiven("--disk")
              ? offered.withDisk(typed().matchedOptionValue("--disk", ""))
              : offered)
          .prepare(own.givenNetwork());
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }

  @Override
  public RunningReplica start(RunningReplica.Parts parts, Surroundings with) throws IOException {
    long process = ProcessHandle.current().pid();
    String files = with.prepared().guestFiles();
    if (join != null) {
      RunningReplica backup =
          ProtectedRun.join(parts, join, false, PATIENCE, with.tracing().fromRunningMachine(files));
      with.events()
          .ready(
              "Backup (process %d) is copying the machine at %s.".formatted(process, join),
              backup.address().port());
      return backup;
    }
    try {
      RunningReplica backup =
          RunningReplica.backup(
              parts, identity -> with.tracing().begin(identity, TraceHeader.Role.BACKUP, files));
      with.events()
          .ready(
              "Backup (process %d) is waiting for a primary at %s."
                  .formatted(process, backup.address()),
              backup.address().port());
      return backup;
    } catch (IOException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  @Override
  public Optional<Cure> cure() {
    return own.death.cureOr(Cure.RESET);
  }

  @Override
  public void started(RunningReplica replica, Surroundings with) {
    PairOptions.guard(replica, with, own.events());
  }
}
