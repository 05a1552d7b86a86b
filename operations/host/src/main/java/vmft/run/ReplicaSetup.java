package vmft.run;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import vmft.channel.HostAndPort;
import vmft.control.ControlSocket;
import vmft.control.ReplicaReport;
import vmft.core.Daemon;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.event.EventSink;
import vmft.image.GuestFiles;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.machine.VirtioSlots;
import vmft.mail.Mailbox;
import vmft.net.BootHold;
import vmft.replica.ReplicaStatus;
import vmft.replica.Watchdog;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.World;
import vmft.run.MachineOffer.Services;
import vmft.tas.raft.ArbiterGroup;
import vmft.tls.TlsSettings;

/**
 * What every replica of this process works with.
 *
 * @param trace where to record the log; null for nowhere
 * @param console opens the console, which reports to the given sink
 * @param connectionOptions what advice for a new backup appends to its command; may be empty
 */
public record ReplicaSetup(
    TlsSettings tls,
    EventSink events,
    Audience audience,
    Path trace,
    Function<EventSink, ReplicaConsole> console,
    String connectionOptions) {
  private static final String BY_HOSTS =
      Program.named("a free host joins by itself; ./vmft status says whether there is one");

  private static final Duration PARTNER_TIMEOUT = TimeLimit.ofSeconds(2);

  /** Who reads the events. */
  public enum Audience {
    /** Gets one line for each change of protection. */
    OPERATOR,
    /** An operator who also gets every step of a failover. */
    VERBOSE_OPERATOR,
    /** {@code vmft host}, which logs the lines for an operator and supervises this process. */
    HOST,
    /** Gets every milestone and regular samples of the status, and supervises this process. */
    PROGRAM
  }

  /** What one replica works with. */
  public record Surroundings(
      PreparedMachine prepared,
      World world,
      NetworkInput input,
      ReplicaConsole console,
      Tracing tracing,
      ReplicaControl control,
      ReplicaWatch watch) {
    public EventSink events() {
      return watch.sink();
    }
  }

  /** Starts a replica of one kind. */
  @FunctionalInterface
  public interface Starter {
    RunningReplica start(Surroundings with) throws InterruptedException;
  }

  /** The steps before and after the start in which kinds of replica differ. */
  public interface Steps {

    /** Connects the machine's network card. */
    default Network connect(Services services, NetworkInput input, TlsSettings tls, EventSink sink)
        throws InterruptedException {
      return Network.attach(services, input, tls);
    }

    /** Reports each boot of a machine whose clients are to wait through it. */
    default void reportBootsTo(Runnable listener) {}

    /** What happens to a dead guest; empty if the guest is not watched. */
    default Optional<Watchdog.Cure> cure() {
      return Optional.of(Watchdog.Cure.RESET);
    }

    /** Called once the replica answers questions and takes input. */
    default void started(RunningReplica replica, Surroundings with) throws InterruptedException {}

    /** Called before the console closes. */
    default void ended(Surroundings with) {}
  }

  /**
   * Runs a replica with its disk, network, console and trace until it ends.
   *
   * @param prepared closed afterwards
   */
  public ReplicaEnd run(PreparedMachine prepared, Steps steps, Starter starter)
      throws InterruptedException {
    BootHold hold = new BootHold(System::nanoTime);
    NetworkInput input = new NetworkInput(frame -> Mailbox.isForged(frame) || hold.delays(frame));
    WaitingClients clients = new WaitingClients(hold, input::fromHost);
    Mailbox mail = new Mailbox(input::fromHost, clients::onBoot);
    steps.reportBootsTo(clients::onBoot);
    boolean supervised = audience == Audience.PROGRAM || audience == Audience.HOST;
    try (clients;
        Machine machine = prepared.machine();
        ReplicaWatch watch =
            new ReplicaWatch(
                events, audience == Audience.PROGRAM, audience == Audience.VERBOSE_OPERATOR);
        DiskAttachment disk = prepared.disk().tell(watch.sink());
        Network network = steps.connect(prepared.services(), input, tls, watch.sink());
        ReplicaConsole opened = console.apply(watch.sink());
        Tracing tracing = new Tracing(trace, watch.sink());
        ReplicaControl control =
            new ReplicaControl(prepared, connectionOptions, watch, supervised, mail)) {
      control.describe(state -> network.reach(disk, state, hold), opened.address());
      World world =
          disk.addTo(network.world(opened, mail, hold))
              .answering(control)
              .markedIn(tracing.marks())
              .watchedBy(
                  steps
                      .cure()
                      .map(it ->
                          new Watchdog.Rules(
                              it,
                              kindOf(prepared),
                              Mailbox::isReport,
                              control.deaths,
                              Watchdog.Scale.REAL)));
      Surroundings with = new Surroundings(prepared, world, input, opened, tracing, control, watch);
      try (RunningReplica replica = starter.start(with);
          ControlSocket socket = control.serve(replica)) {
        opened.readInto(replica);
        if (!replica.status().state().isLive()) {
          control.deaths.follow(() -> askPartner(replica));
        }
        watch.protectWith(audience == Audience.HOST ? () -> BY_HOSTS : control::protectionCommand);
        steps.started(replica, with);
        ReplicaStatus end = watch.awaitEnd(replica);
        ReplicaWatch.reportEnd(
            end, machine, ArbiterGroup.isCluster(replica.arbiter()), with.events());
        steps.ended(with);
        return new ReplicaEnd(end, control.deaths.isDead() ? 1 : machine.exitCode(), false);
      }
    }
  }

  private static Watchdog.Kind kindOf(PreparedMachine prepared) {
    MachineConfig config = MachineConfig.parse(prepared.self().configuration());
    GuestFiles files = GuestFiles.parse(prepared.guestFiles());
    if (files.initrd() == null || !config.restarts()) {
      return Watchdog.Kind.OTHER;
    }
    boolean reports =
        files.containerDisk() != null
            && config.slots().devices().contains(VirtioSlots.Kind.NET)
            && !config.bootArguments().contains("init=");
    return reports ? Watchdog.Kind.SERVICES : Watchdog.Kind.LINUX;
  }

  /** The result never completes if the partner does not answer. */
  private CompletableFuture<ReplicaReport> askPartner(RunningReplica replica) {
    CompletableFuture<ReplicaReport> report = new CompletableFuture<>();
    HostAndPort partner = replica.partnerAddress();
    if (partner != null) {
      Daemon.start(
          "ask-partner",
          () -> {
            try {
              report.complete(OfferedMachine.status(partner, tls, PARTNER_TIMEOUT));
            } catch (IOException e) {
              // it has died, and its story with it
            }
          });
    }
    return report;
  }
}
