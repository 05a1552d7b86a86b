package vmft.cli;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.core.VmftException;
import vmft.log.LogEntry;
import vmft.replica.Watchdog.Cure;
import vmft.replica.runtime.RunningReplica;
import vmft.run.PreparedMachine;
import vmft.run.ProtectedRun;
import vmft.run.ReplicaSetup.Surroundings;
import vmft.trace.TraceHeader;

@Command(name = "primary", description = "Start a machine that a backup on another host protects.")
final class PrimaryCommand extends Subcommand implements ProtectedRun.Role {
  /** The name and its unique suffix must fit into a {@link vmft.net.TermFrame}. */
  private static final int MAX_NAME = 100;

  @Mixin private ReplicaOptions own;
  @Mixin private PairOptions pair;

  @Option(
      names = "--backup",
      required = true,
      paramLabel = "HOST:PORT",
      description = "Where 'vmft backup' listens.")
  private HostAndPort backup;

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      defaultValue = "127.0.0.1:0",
      description =
          "Where a new backup can join if this one fails, over TCP and UDP (default"
              + " ${DEFAULT-VALUE}, a free port).")
  private HostAndPort listen;

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "Display name of the machine (default: the guest's name).")
  private String name;

  @Option(
      names = "--patience",
      paramLabel = "SECONDS",
      defaultValue = "30",
      description = "How long to retry until the backup answers (default ${DEFAULT-VALUE}).")
  private int patienceSeconds;

  @Override
  public Integer call() throws InterruptedException {
    return pair.run(own, this, () -> null);
  }

  @Override
  public HostAndPort listen() {
    InetSocketAddress peer = backup.toSocketAddress();
    boolean remote = !peer.isUnresolved() && !peer.getAddress().isLoopbackAddress();
    if (remote && listen.toListenAddress().getAddress().isLoopbackAddress()) {
      throw VmftException.badInput(
          "the backup at %s cannot reach this replica at %s; add --listen HOST:7200 with the name"
              + " of this host",
          backup, listen);
    }
    return listen;
  }

  @Override
  public PreparedMachine prepare() {
    if (name != null && name.length() > MAX_NAME) {
      throw VmftException.badInput(
          "--name has %d characters; at most %d are allowed", name.length(), MAX_NAME);
    }
    if (name != null && name.chars().anyMatch(Character::isISOControl)) {
      throw VmftException.badInput(
          "--name has a line break or another control character; choose a name of printable characters");
    }
    return own.described(name);
  }

  @Override
  public RunningReplica start(RunningReplica.Parts parts, Surroundings with) throws IOException {
    long process = ProcessHandle.current().pid();
    with.events()
        .note(
            "Starting primary (process %d), contacting the backup at %s…"
                .formatted(process, backup));
    with.prepared().disk().beginOncePaired();
    Consumer<LogEntry> trace =
        with.tracing().begin(parts.own(), TraceHeader.Role.PRIMARY, with.prepared().guestFiles());
    RunningReplica replica =
        RunningReplica.electedWith(backup, Duration.ofSeconds(patienceSeconds), parts, trace)
            .orElseThrow(() -> new IOException("another replica has started this machine"));
    with.events().ready("", 0);
    return replica;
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
