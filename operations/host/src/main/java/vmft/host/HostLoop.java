package vmft.host;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.channel.netty.ChannelServer;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.core.Daemon;
import vmft.core.Version;
import vmft.host.adapters.RemoteCluster;
import vmft.host.adapters.ThreadLoop;
import vmft.host.archive.ArchiveLoop;
import vmft.host.commands.HostDrain;
import vmft.host.decisions.Identity;
import vmft.host.files.CopyServer;
import vmft.host.files.MachineFolder;
import vmft.host.files.Neighbours;
import vmft.host.files.SetAsideCopy;
import vmft.host.loops.HostController;
import vmft.host.loops.IdentityCheck;
import vmft.host.loops.LoopContext;
import vmft.host.loops.Promise;
import vmft.host.loops.Supervisor;
import vmft.host.loops.Surveyor;
import vmft.host.records.Fleet;
import vmft.host.records.HostFacts;
import vmft.host.records.MachineRecord;
import vmft.host.records.OpenPorts;
import vmft.host.records.Setting;
import vmft.net.tap.Greeter;
import vmft.net.tap.HostNetwork;
import vmft.run.Ports;
import vmft.setup.Engine;
import vmft.tas.raft.HostArbiter;
import vmft.tls.Hosts;
import vmft.watch.WatchPages.Published;

/** Runs the {@link HostController} of {@code vmft host}, and the gateways that it feeds. */
final class HostLoop implements HostController.Host, AutoCloseable {
  /** Most machines need no thread, and a thread mostly waits for a dead host. */
  private static final int SUPERVISOR_THREADS = 16;

  /** Surveys have threads of their own, so that no start waits for one. */
  private static final int SURVEYOR_THREADS = 2;

  private static final int LISTEN_ATTEMPTS = 5;

  private static final long RESTART_MILLIS = 3_000;

  /** Free memory is reported in steps, so that the record seldom changes. */
  private static final long MEMORY_STEP_MIB = 128;

  /** Whether this host can run amd64 machines. */
  private static final boolean AMD64 = Engine.mayRunAmd64();

  private static final long COUNT_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** The interval between two attempts to let another host lead the arbiter. */
  private static final long LEAD_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final Registry registry;
  private final boolean witness;
  private final HostArbiter arbiter;
  private final DiskWatch disk;
  private final ArchiveLoop archives;

  /** The gateways, or empty on a host that publishes no ports. */
  private final Optional<Gateways> gateways;

  /** The server for this host's files, or empty on a host that keeps no second copies. */
  private final Optional<ChannelServer> files;

  private final ExecutorService threads =
      Executors.newCachedThreadPool(Daemon.threads("host-loop"));

  /** The last read of the arbiter, or null before the first. */
  private volatile Fleet latest;

  private volatile Runnable onChange = () -> {};
  private volatile Runnable onCalm = () -> {};

  private long leftLeadAt = System.nanoTime() - LEAD_NANOS;
  private long setAside;
  private long countedAt = System.nanoTime() - COUNT_NANOS;

  /** The last read that the gateways have not seen. */
  private final BlockingQueue<Fleet> unpublished = new ArrayBlockingQueue<>(1);

  /**
   * @throws IOException with one line if the gateways cannot listen
   */
  HostLoop(Registry registry, HostService service, HostArbiter arbiter, Consumer<String> notes)
      throws IOException {
    this.registry = registry;
    this.witness = service.witness();
    this.arbiter = arbiter;
    this.disk =
        new DiskWatch(
            MachineFolder.ofHost(registry.hosts()),
            threads,
            System::nanoTime,
            it -> notes.accept(it.machine() + ": " + it.sentence(registry.hosts().self())));
    this.gateways =
        service.publishes(registry.hosts())
            ? Optional.of(
                new Gateways(registry.hosts(), registry.tls(), service.silenceLimit(), notes))
            : Optional.empty();
    this.files = witness ? Optional.empty() : offerFiles(neighbours());
    threads.execute(new ScrubLoop(neighbours()));
    this.archives = new ArchiveLoop(registry, neighbours(), threads, notes);
    if (!witness) {
      threads.execute(archives);
    }
    // If all replicas of a machine die, no record changes.
    Supervisor.Host processes =
        new ReplicaProcesses(
            registry.hosts(), registry.tls(), service.launcher(), () -> onChange.run());
    threads.execute(() -> run(processes, notes));
    threads.execute(() -> registry.followChanges(() -> onChange.run(), () -> onCalm.run()));
    threads.execute(() -> serve(notes));
  }

  private Neighbours neighbours() {
    return new Neighbours(
        registry.hosts(), registry.tls(), () -> latest == null ? Fleet.NONE : latest);
  }

  /** The hosts of one computer share a disk, on which a second copy would protect nothing. */
  private static Optional<ChannelServer> offerFiles(Neighbours neighbours) throws IOException {
    Hosts hosts = neighbours.hosts();
    if (hosts.localFolder().isPresent()) {
      return Optional.empty();
    }
    CopyServer server = new CopyServer(neighbours);
    for (int attempt = 1; ; attempt++) {
      try {
        return Optional.of(
            server.listen(Ports.forService(ThisHost.address(hosts)), neighbours.tls()));
      } catch (IOException e) { // another process may have taken the port since it was free
        if (attempt == LISTEN_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  /**
   * Runs the controllers, and starts them afresh after a bug. Replicas, ports and the arbiter do
   * not notice that.
   */
  private void run(Supervisor.Host processes, Consumer<String> notes) {
    try {
      while (true) {
        try (ThreadLoop loop = new ThreadLoop("host-loop");
            ThreadLoop limited = withThreads(loop, SUPERVISOR_THREADS, "supervisor");
            ThreadLoop surveys = withThreads(loop, SURVEYOR_THREADS, "surveyor")) {
          Surveyor surveyor =
              new Surveyor(new RemoteCluster(surveys, registry).context(notes), processes);
          Supervisor supervisor =
              new Supervisor(
                  new RemoteCluster(limited, registry).context(notes), processes, surveyor);
          LoopContext context = new RemoteCluster(loop, registry).context(notes);
          IdentityCheck identity = new IdentityCheck(context);
          HostController controller =
              new HostController(context, this, supervisor, identity::isHost);
          loop.after(Duration.ZERO, controller::poll);
          onChange = () -> loop.after(Duration.ZERO, controller::onChange);
          onCalm = () -> loop.after(Duration.ZERO, controller::onCalm);
          loop.after(Duration.ZERO, () -> identity.watch(this::onIdentity));
          loop.await(Promise<Void>::new);
        } catch (IOException | RuntimeException | AssertionError e) {
          notes.accept("WARNING: this host restarts its supervisor after an error: " + e);
        }
        TimeUnit.MILLISECONDS.sleep(RESTART_MILLIS);
      }
    } catch (InterruptedException e) {
      // closed
    }
  }

  private static ThreadLoop withThreads(ThreadLoop loop, int count, String name) {
    return new ThreadLoop(loop, Executors.newFixedThreadPool(count, Daemon.threads(name)));
  }

  private void onIdentity(Identity identity) {
    arbiter.admit(identity.joinsArbiter());
    onNewFacts();
  }

  /** See {@link Gateways#published}. */
  List<Published> published() {
    return gateways.map(Gateways::published).orElse(List.of());
  }

  /** Reports this host's facts without waiting for the next turn. */
  void onNewFacts() {
    onChange.run();
  }

  @Override
  public HostFacts facts() throws IOException {
    return new HostFacts(
        arbiter.votes(),
        witness,
        new HostDrain(registry.hosts()).isDraining(),
        freeMiB(),
        gateways.map(Gateways::address),
        setAside(),
        Optional.of(disk.disk()),
        arbiter.fault().isPresent(),
        files.map(ChannelServer::port).orElse(0),
        HostNetwork.mayShareCard(),
        arbiter.hasClone(),
        AMD64,
        Version.withoutCommit(Version.ofTheBuild()),
        gateways.map(Gateways::ports).orElse(OpenPorts.UNKNOWN));
  }

  private synchronized long setAside() {
    Fleet fleet = latest;
    if (fleet != null && System.nanoTime() - countedAt >= COUNT_NANOS) {
      countedAt = System.nanoTime();
      try {
        setAside = SetAsideCopy.all(registry.hosts(), fleet).size();
      } catch (IOException e) {
        // the supervisor names a folder that cannot be read
      }
    }
    return setAside;
  }

  @Override
  public void publish(Fleet fleet) {
    latest = fleet;
    archives.onRead();
    unpublished.clear();
    unpublished.add(fleet);
  }

  private static long freeMiB() throws IOException {
    long mebibytes = Capacity.freeMiB();
    long step = Math.max(MEMORY_STEP_MIB, Long.highestOneBit(mebibytes) / 8);
    return mebibytes / step * step;
  }

  /**
   * Passes each read of the arbiter on to the gateways and the journal. It runs on a thread of its
   * own, because each gateway needs a moment to start.
   */
  private void serve(Consumer<String> notes) {
    Journal journal = new Journal();
    Greeter greeter = new Greeter();
    try {
      while (true) {
        Fleet fleet = unpublished.take();
        if (registry.hosts().localFolder().isEmpty()) {
          journal.changesIn(fleet, System.nanoTime()).forEach(notes);
          greeter.greet(networksIn(fleet));
        }
        leaveLeadIfDue(fleet);
        if (gateways.isPresent()) {
          OpenPorts before = gateways.get().ports();
          gateways.get().publish(fleet);
          if (!gateways.get().ports().equals(before)) {
            onNewFacts();
          }
        }
      }
    } catch (InterruptedException e) {
      // closed
    } finally {
      gateways.ifPresent(Gateways::close);
    }
  }

  /** The networks of the hosts in which machines run. */
  private static List<Greeter.Network> networksIn(Fleet fleet) {
    return fleet.machines().values().stream()
        .filter(MachineRecord::hasReplica)
        .flatMap(it -> it.blueprint().stream())
        .filter(it -> it.sharesCard() || it.get(Setting.BRIDGE).isPresent())
        .map(it -> new Greeter.Network(it.get(Setting.BRIDGE), it.addresses()))
        .toList();
  }

  private void leaveLeadIfDue(Fleet fleet) {
    Optional<String> better = fleet.betterLeaderThan(registry.hosts().self());
    if (better.isPresent() && System.nanoTime() - leftLeadAt >= LEAD_NANOS) {
      leftLeadAt = System.nanoTime();
      arbiter.leaveLeadTo(better.get());
    }
  }

  @Override
  public void close() throws InterruptedException {
    threads.shutdownNow();
    boolean interrupted = Thread.interrupted();
    files.ifPresent(ChannelServer::close);
    var _ = threads.awaitTermination(Registry.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
