package vmft.host;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import vmft.channel.HostAndPort;
import vmft.control.HostNames;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.core.Daemon;
import vmft.core.Failure;
import vmft.core.FreePorts;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.event.EventSink;
import vmft.host.commands.HostDrain;
import vmft.host.decisions.Advice;
import vmft.host.decisions.Identity;
import vmft.host.decisions.Keepers;
import vmft.host.doctor.Examiner;
import vmft.host.doctor.PeerReleases;
import vmft.host.files.FolderLock;
import vmft.host.files.MachineFolder;
import vmft.host.loops.Supervisor;
import vmft.host.records.Fleet;
import vmft.host.records.HostRecord;
import vmft.run.Ports;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.ArbiterServer;
import vmft.tas.raft.HostArbiter;
import vmft.tls.Enrolment;
import vmft.tls.Hosts;
import vmft.tls.InvitationServer;
import vmft.tls.Invitations;
import vmft.tls.TlsSettings;
import vmft.watch.WatchPages.Published;

/**
 * The service of every host: its part of the arbiter, its replicas, published ports, disks and
 * alarms.
 *
 * @param directory for this host's copy of the arbiter's state
 * @param witness whether it only votes
 * @param silenceLimit of its replicas. The arbiter need not replace a leader sooner.
 * @param founding see {@link HostArbiter#found}
 */
public record HostService(
    Path directory,
    List<ExportArgument> disks,
    int diskPort,
    Alarms alarms,
    boolean witness,
    Duration silenceLimit,
    Launcher launcher,
    Optional<UUID> founding) {
  /** The {@linkplain Hosts#localFolder local} host that publishes ports. */
  public static final String FIRST_LOCAL = "a";

  private static final Duration START = TimeLimit.ofSeconds(5);

  /** Starts the process of a replica. */
  @FunctionalInterface
  public interface Launcher {
    /**
     * @param log receives what the process prints
     */
    Process start(String machine, Path log) throws IOException;

    /** Whether the next replica's JVM has compiled the engine already. */
    default boolean isWarm() {
      return false;
    }
  }

  /**
   * Refuses a command that needs {@code vmft host} to run here, for the same user. A service that
   * has just been started gets a few seconds.
   */
  public static void requireRunning(Hosts hosts) throws IOException, InterruptedException {
    long end = System.nanoTime() + START.toNanos();
    while (!FolderLock.isTaken(MachineFolder.ofHost(hosts))) {
      if (System.nanoTime() >= end) {
        throw new VmftException(
            Failure.UNREACHABLE,
            Program.named(
                    "./vmft host does not run here for user %s; start it, or type this command as its user")
                .formatted(System.getProperty("user.name")));
      }
      TimeUnit.MILLISECONDS.sleep(200);
    }
  }

  /** Local hosts share their ports, so only the first one opens them. */
  boolean publishes(Hosts hosts) {
    return !witness && (hosts.localFolder().isEmpty() || hosts.self().equals(FIRST_LOCAL));
  }

  /** Returns when this host has been removed from the list and has nothing else to serve. */
  public void run(TlsSettings tls, EventSink sink) throws InterruptedException {
    try {
      if (alarms.any() && disks.isEmpty() && ThisHost.list(tls).isEmpty()) {
        watchThisComputer(tls, sink);
      } else {
        Hosts hosts = ThisHost.hosts(tls);
        try (FolderLock lock =
            FolderLock.take(MachineFolder.ofHost(hosts), Duration.ofSeconds(1))
                .orElseThrow(() ->
                    new IOException(Program.named("./vmft host runs on this host already")))) {
          if (tls.folder().filter(Enrolment::isPending).isPresent()) {
            ArbiterServer.setAsideIfForeign(directory, hosts.self(), ArbiterGroup.of(hosts))
                .ifPresent(it -> sink.note("The data of an earlier join was moved to " + it + "."));
          }
          new HostDrain(hosts).cancel();
          var _ = LaunchProbe.HERE; // lists the files that are installed now
          Supervisor.prepareRecoveries(new ReplicaProcesses(hosts, tls, launcher, () -> {}));
          serve(hosts, tls, sink);
        }
      }
    } catch (VmftException | InterruptedException e) {
      throw e;
    } catch (IOException | IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private void watchThisComputer(TlsSettings settings, EventSink sink) throws Exception {
    try (AutoCloseable watch = alarms.start(settings, Optional.empty(), List::of, sink)) {
      sink.ready(
          "Watching the machines on this computer. It takes no part in a group of hosts, because there is no list of hosts%s."
              .formatted(settings.inFolders()),
          0);
      Thread.currentThread().join();
    }
  }

  private void serve(Hosts hosts, TlsSettings settings, EventSink sink) throws Exception {
    // The pages start before the gateways, so that a wrong --http starts no replica.
    AtomicReference<Supplier<List<Published>>> published = new AtomicReference<>(List::of);
    try (Registry registry = new Registry(hosts, settings);
        Examiner examiner = new Examiner(settings, witness, Capacity::freeMiB);
        HostArbiter arbiter = startArbiterAmongRecentHosts(registry, sink);
        AutoCloseable watch =
            alarms.start(settings, Optional.of(registry), () -> published.get().get(), sink);
        AutoCloseable invitations = serveInvitations(registry, sink);
        HostLoop loop = new HostLoop(registry, this, arbiter, sink::note);
        AutoCloseable server = disks.isEmpty() ? () -> {} : serveDisks(hosts, settings, sink)) {
      published.set(loop::published);
      if (hosts.localFolder().isEmpty()) {
        arbiter.examineWith(examiner::answer);
      }
      while (!arbiter.awaitReady(Duration.ofSeconds(1))) {
        // The arbiter says why it waits.
      }
      if (settings.folder().isPresent()) {
        Enrolment.complete(settings.folder().get());
      }
      loop.onNewFacts();
      int port = arbiter.port();
      sink.ready("%s is ready on port %d".formatted(hosts.self(), port), port);
      if (ArbiterGroup.of(ThisHost.hosts(settings)).members().size() == 2) {
        sink.note("WARNING: with two hosts, machines stop when either dies. Add a third one.");
      }
      awaitEnd(arbiter, hosts.self(), sink);
    }
  }

  private static AutoCloseable serveInvitations(Registry registry, EventSink sink) {
    Hosts hosts = registry.hosts();
    TlsSettings tls = registry.tls();
    if (hosts.localFolder().isPresent() || tls.folder().isEmpty()) {
      return () -> {};
    }
    return new InvitationServer(
        new Invitations(tls.folder().get()),
        new HostNames(registry),
        Ports.forInvitations(hosts).toListenAddress(),
        sink::note);
  }

  /** Asks the other hosts for their releases meanwhile, because a dead one costs seconds. */
  private HostArbiter startArbiterAmongRecentHosts(Registry registry, EventSink sink)
      throws IOException {
    CompletableFuture<Optional<String>> refusal =
        CompletableFuture.supplyAsync(
            () -> PeerReleases.refusal(registry.hosts(), registry.tls()),
            Daemon.executor("peer-releases"));
    HostArbiter arbiter = startArbiter(registry, sink);
    founding.ifPresent(arbiter::found);
    if (refusal.join().isPresent()) {
      arbiter.close();
      throw new IOException(refusal.join().get());
    }
    return arbiter;
  }

  private HostArbiter startArbiter(Registry registry, EventSink sink) throws IOException {
    try {
      return new HostArbiter(
          ArbiterGroup.of(registry.hosts()),
          registry.tls(),
          registry.hosts().self(),
          directory,
          silenceLimit,
          sink::note,
          members -> save(members, registry.tls(), sink));
    } catch (ArbiterServer.StartException e) {
      refuseClone(registry); // it cannot listen if its name leads to the real host
      String address = ThisHost.address(registry.hosts());
      if (!FreePorts.isFree(TlsSettings.listenAddress(address, 0))) {
        throw new IOException(
            "host %s cannot listen on %s, which is no address of this computer; give it that address again, or see 'Leave a cluster' in docs/reference/INSTALL.md"
                .formatted(registry.hosts().self(), address),
            e);
      }
      throw e;
    }
  }

  /** Refuses a command if the other hosts reach another computer at this host's address. */
  public static void refuseClone(Registry registry) {
    if (registry.identity() == Identity.CLONE) {
      throw VmftException.badInput(Identity.CLONE.obstacle(registry.hosts().self()));
    }
  }

  private static void save(ArbiterGroup members, TlsSettings tls, EventSink sink) {
    try {
      members.save(tls);
      sink.note("The hosts are " + members.names() + ".");
    } catch (IOException e) {
      sink.note(
          "WARNING: the hosts are now %s, but their list cannot be written: %s"
              .formatted(members.names(), e));
    }
  }

  /** What else this host does goes on without its part of the arbiter. */
  private void awaitEnd(HostArbiter arbiter, String self, EventSink sink)
      throws InterruptedException, ExecutionException {
    arbiter.removed().toCompletableFuture().get();
    String end = self + " was removed from the hosts. To add it again, restart this command.";
    if (!disks.isEmpty() || alarms.any()) {
      sink.note("WARNING: " + end + " Replicas, ports, disks and alarms continue.");
      Thread.currentThread().join();
    }
    sink.note(end);
  }

  private AutoCloseable serveDisks(Hosts hosts, TlsSettings tls, EventSink sink)
      throws IOException {
    return DiskService.start(disks, new HostAndPort(ThisHost.address(hosts), diskPort), tls, sink);
  }

  /**
   * A removed host could not even save its machines. Without a majority, nobody knows of any.
   *
   * @return why its files are still needed; empty if they are not
   */
  private static List<String> refuseIfBusy(String name, Hosts hosts, TlsSettings tls) {
    try (Registry registry = new Registry(hosts, tls)) {
      Identity identity = registry.identity();
      if (identity != Identity.UNCONFIRMED && !identity.acts(true)) {
        throw VmftException.badInput(identity.obstacle(hosts.self()));
      }
      Fleet fleet = registry.read(Duration.ofSeconds(5));
      List<String> machines = fleet.machinesOn(name);
      if (!machines.isEmpty() && registry.voting(fleet).contains(name)) {
        throw VmftException.badInput(
            Program.named("%s is up, and has %s; type there first: ./vmft host drain"),
            name,
            String.join(", ", machines));
      }
      List<String> resting = Keepers.keptOnlyOn(fleet, name);
      if (!resting.isEmpty() && registry.voting(fleet).contains(name)) {
        throw VmftException.badInput(Advice.keptOnlyOn(name, resting.get(0)));
      }
      List<String> reasons = new ArrayList<>();
      if (!resting.isEmpty()) {
        reasons.add("no host that is up has the data of " + String.join(", ", resting));
      }
      List<String> halved = Keepers.keptAlsoOn(fleet, name);
      if (!halved.isEmpty()) {
        reasons.add(
            "until another host has fetched one, there is only one other copy of "
                + String.join(", ", halved));
      }
      if (fleet.host(name).flatMap(HostRecord::facts).filter(it -> it.setAside() > 0).isPresent()) {
        reasons.add("it has copies of machines that are set aside");
      }
      return List.copyOf(reasons);
    } catch (IOException e) {
      return List.of(); // the removal itself says what is possible then
    }
  }

  /** Removes a host from the list of all hosts, and returns one line for the operator. */
  public static String remove(String name, TlsSettings tls) {
    Hosts hosts = ThisHost.hosts(tls);
    ArbiterGroup cluster = ArbiterGroup.of(hosts);
    if (cluster.member(name).isEmpty()) {
      throw VmftException.badInput("there is no host %s; the hosts are %s", name, cluster.names());
    }
    try {
      List<String> needs = refuseIfBusy(name, hosts, tls);
      if (ArbiterServer.remove(cluster, tls, name)) {
        try (Registry registry = new Registry(hosts, tls)) {
          new HostNames(registry).release(name, address -> true);
        }
        return name
            + " was removed."
            + (needs.isEmpty() ? "" : " Keep its files: %s.".formatted(String.join("; ", needs)))
            + (cluster.members().size() > 3
                ? ""
                : " No further host may fail until there are three again.");
      }
      cluster.without(name).save(tls);
      return ("%s does not wait for %s any more. The hosts have not started together yet, so type"
              + " this on each of them.")
          .formatted(hosts.self(), name);
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }
}
