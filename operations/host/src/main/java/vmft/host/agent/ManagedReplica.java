package vmft.host.agent;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import vmft.channel.HostAndPort;
import vmft.console.ConsoleHistory;
import vmft.control.ReplicaReport;
import vmft.control.ThisHost;
import vmft.core.Daemon;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.core.Term;
import vmft.core.VmftException;
import vmft.event.EventSink;
import vmft.host.adapters.ThreadLoop;
import vmft.host.decisions.Advice;
import vmft.host.decisions.NextStep.Join;
import vmft.host.files.Blueprints;
import vmft.host.files.Delivery;
import vmft.host.files.MachineFolder;
import vmft.host.files.Neighbours;
import vmft.host.files.RoomWriter;
import vmft.host.loops.ClusterClient;
import vmft.host.loops.LocalReplica;
import vmft.host.loops.ReplicaLifecycle;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Obstacle;
import vmft.host.records.Reach;
import vmft.host.records.SearchDomains;
import vmft.host.records.Setting;
import vmft.linux.LateProfiling;
import vmft.log.LogEntry;
import vmft.net.gateway.GuestAddress;
import vmft.net.netty.GatewayClient;
import vmft.packet.CableFault;
import vmft.replica.Watchdog;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
import vmft.run.Clearance;
import vmft.run.MachineOffer;
import vmft.run.MachineOffer.Services;
import vmft.run.Network;
import vmft.run.OfferedMachine;
import vmft.run.Ports;
import vmft.run.PreparedMachine;
import vmft.run.ProtectedRun;
import vmft.run.ReplicaEnd;
import vmft.run.ReplicaSetup.Surroundings;
import vmft.run.Tracing;
import vmft.store.ConsoleTail;
import vmft.store.ImageIdentity;
import vmft.store.Recovery;
import vmft.store.SnapshotFile;
import vmft.store.StoreException;
import vmft.tas.raft.ArbiterGroup;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;
import vmft.trace.TraceException;
import vmft.trace.TraceHeader;

/** Builds and runs the real replica of a {@link ReplicaLifecycle}, on a thread outside the loop. */
final class ManagedReplica implements ProtectedRun.Role, ReplicaLifecycle.Loader {
  /** After a start, the guest's code is translated for this long, which is not worth C2's time. */
  private static final Duration FIRST_CLIENTS = Duration.ofSeconds(3);

  private final ThreadLoop loop;
  private final Neighbours neighbours;
  private final Hosts hosts;
  private final MachineFolder folder;
  private final ReplicaLifecycle lifecycle;
  private final Agent.Assignment assignment;
  private final EarlyRestore early;
  private final boolean rehearsed;
  private final Blueprint blueprint;
  private final ExecutorService deliveries =
      Executors.newCachedThreadPool(Daemon.threads("delivery"));

  private TlsSettings tls;
  private MachineAssembly assembly;
  private OfferedMachine offered;
  private PreparedMachine prepared;
  private Optional<SnapshotFile> resumed = Optional.empty();
  private Optional<Recovery> recovered = Optional.empty();
  private long recoveryNanos;
  private Optional<String> replacedDamage = Optional.empty();
  private Optional<GatewayClient> cable = Optional.empty();
  private Optional<RoomWriter> log = Optional.empty();

  /** The replica's store, or empty unless the machine is durable. */
  private final Optional<ReplicaStore> store;

  /**
   * @param rehearsed whether this JVM has compiled the engine
   */
  ManagedReplica(
      ThreadLoop loop,
      Neighbours neighbours,
      MachineFolder folder,
      ReplicaLifecycle lifecycle,
      Agent.Assignment assignment,
      EarlyRestore early,
      boolean rehearsed) {
    this.loop = loop;
    this.neighbours = neighbours;
    this.hosts = neighbours.hosts();
    this.folder = folder;
    this.lifecycle = lifecycle;
    this.assignment = assignment;
    this.early = early;
    this.rehearsed = rehearsed;
    this.blueprint = lifecycle.seen().blueprint();
    this.store =
        lifecycle.store().map(it -> new ReplicaStore(folder.store(blueprint, it.id()), blueprint));
  }

  /** Returns when the replica has ended, and its disk and its store are closed. */
  ReplicaEnd runWith(ProtectedRun run) throws InterruptedException {
    tls = run.setup().tls();
    try {
      return run.run(ArbiterGroup.of(hosts).toString(), this);
    } finally {
      deliveries.shutdownNow();
      log.ifPresent(RoomWriter::close);
      store.ifPresent(ReplicaStore::close);
    }
  }

  private String name() {
    return assignment.name();
  }

  @Override
  public Optional<Watchdog.Cure> cure() {
    return Optional.of(
        blueprint.get(Setting.KEEP_DEAD).isPresent() ? Watchdog.Cure.KEEP : Watchdog.Cure.RESET);
  }

  @Override
  public void reportBootsTo(Runnable listener) {
    prepared.machine().onBoot(listener);
    // After a recovery, all waiting clients come at once, and overflow the queue of a cold server.
    if (lifecycle.holder().booted() || recovered.isPresent()) {
      listener.run();
    }
  }

  @Override
  public String claimant() {
    return lifecycle.holder().text();
  }

  @Override
  public HostAndPort listen() {
    return Ports.forReplica(ThisHost.address(hosts));
  }

  // ---- loading ---------------------------------------------------------------------------------

  @Override
  public PreparedMachine prepare() {
    MachineId machine = hosts.machine(name());
    long term = lifecycle.seen().machine().term() + 1;
    assembly =
        new MachineAssembly(
            folder,
            blueprint,
            machine,
            term,
            ThisHost.address(hosts),
            assignment.ownDisk(),
            neighbours);
    try {
      lifecycle.load(this);
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
    return lifecycle.step() instanceof Join ? prepared : prepared.in(new Term(machine, term));
  }

  @Override
  public void fetch(HostAndPort live) throws IOException {
    offered = OfferedMachine.fetch(live, tls, ClusterClient.PATIENCE, folder.guest(blueprint));
    if (!rehearsed && MachineOffer.isOfOtherBoard(live, tls, ClusterClient.PATIENCE)) {
      offered.rehearse(); // a newer release takes over without having replayed anything
    }
    if (blueprint.hasSeparateDisks()) {
      var _ = assembly.ownServer();
    }
  }

  @Override
  public void follow(Optional<Copy> overwritten, Clearance clearance) throws IOException {
    prepared = assembly.joining(offered, overwritten, clearance);
    store.ifPresent(it -> it.prepareFor(prepared, clearance));
  }

  @Override
  public Optional<String> start(Optional<Copy> copy, Optional<String> savedBy) throws IOException {
    resumed = savedBy.map(it -> SnapshotFile.open(folder.saved(blueprint, it)));
    prepared =
        resumed.isPresent() ? assembly.resuming(copy, resumed.get()) : assembly.booting(copy);
    return store.flatMap(it -> it.begin(prepared));
  }

  @Override
  public void recover(Optional<Copy> copy) throws IOException {
    ReplicaStore source = store.orElseThrow();
    try {
      Optional<StoredMachine> ready = early.take(source.files());
      StoredMachine stored =
          ready.isPresent()
              ? ready.get()
              : StoredMachine.restore(source.files(), folder.guest(blueprint), tls, () -> true);
      long start = System.nanoTime();
      prepared =
          assembly.continuing(
              copy,
              stored.offered(),
              stored.machine(),
              machine -> {
                recovered = Optional.of(source.recover(machine, stored.restored()));
                recoveryNanos = stored.nanos() + System.nanoTime() - start;
                return recovered.get().at();
              });
    } catch (IllegalArgumentException e) { // a later release has written it
      throw new StoreException(e.getMessage(), e);
    }
  }

  @Override
  public boolean fallBack(StoreException damage) {
    replacedDamage = Optional.of(damage.getMessage());
    return !(damage.getCause() instanceof IllegalArgumentException)
        && Recovery.fallBack(store.orElseThrow().files());
  }

  // ---- starting --------------------------------------------------------------------------------

  @Override
  public Network connect(
      Services services, NetworkInput input, TlsSettings settings, EventSink sink)
      throws InterruptedException {
    Optional<GuestAddress> address =
        services.published()
            ? Optional.of(GuestAddress.behindGateways(input::fromHost))
            : blueprint
                .lan()
                .flatMap(it -> GuestAddress.in(it, SearchDomains.of(blueprint), input::fromHost));
    return plugIn(services, input, settings).expecting(address.filter(it -> blueprint.bootsDisk()));
  }

  private Network plugIn(Services services, NetworkInput input, TlsSettings settings)
      throws InterruptedException {
    if (blueprint.sharesCard()) {
      return Network.attachToCard(
          Blueprints.config(blueprint).mac(),
          blueprint.lan().orElseThrow(),
          !(lifecycle.step() instanceof Join),
          input);
    }
    if (!services.published()) {
      return Network.attach(
          assignment.network().hasNetwork() ? assignment.network() : services, input, settings);
    }
    GatewayClient gateways = new GatewayClient(hosts.machine(name()), settings, input);
    cable = Optional.of(gateways);
    ReplicaHandle.connect(gateways, lifecycle.seen().fleet());
    return new Network(
        gateways,
        gateways::close,
        () ->
            gateways.faults().entrySet().stream()
                .map(it ->
                    new Reach.Gateway(
                        it.getKey(), it.getValue().map(CableFault::description).orElse(null)))
                .toList());
  }

  @Override
  public boolean winsStart(String claimant) {
    try {
      return loop.await(() -> lifecycle.claimStart(claimant));
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Override
  public RunningReplica start(RunningReplica.Parts plain, Surroundings with) throws IOException {
    RunningReplica.Parts parts = store.map(it -> plain.storedBy(it.durability())).orElse(plain);
    PreparedMachine machine = with.prepared();
    long process = ProcessHandle.current().pid();
    RunningReplica replica;
    String ready;
    if (lifecycle.step() instanceof Join join) {
      Tracing.Origin origin = with.tracing().fromRunningMachine(guestOfTrace(with));
      replica =
          ProtectedRun.join(parts, join.live(), join.second(), ClusterClient.PATIENCE, origin);
      ready =
          "%s runs at %s. This host copies it to protect it (process %d)."
              .formatted(name(), join.live(), process);
    } else {
      machine.disk().beginOncePaired();
      replica =
          elected(parts, with).orElseThrow(() -> new IOException(Obstacle.LOST_RACE + name()));
      ready = "%s %s on this host (process %d).".formatted(name(), how(), process);
      if (!lifecycle.seen().description().detached()) {
        ready += Program.named(" To protect it, type on another one: ./vmft up ") + name();
      }
      ready += " Its settings: " + Advice.settings(blueprint);
    }
    if (with.tracing().path() != null) {
      with.events().note("It records to " + with.tracing().path());
    }
    with.events().ready(ready, replica.address().port());
    return replica;
  }

  private String how() {
    if (recovered.isPresent()) {
      return String.format(
          Locale.ROOT,
          "continues from its store (checkpoint and %,d log entries in %.1f s%s)",
          recovered.get().entries(),
          recoveryNanos / 1e9,
          replacedDamage.map(it -> "; an earlier one, because " + it).orElse(""));
    }
    return resumed.isPresent() ? "continues" : "starts";
  }

  private Optional<RunningReplica> elected(RunningReplica.Parts parts, Surroundings with)
      throws IOException {
    String files = guestOfTrace(with);
    if (recovered.isPresent()) {
      ConsoleTail console = recovered.get().console();
      parts.world().console().continueAt(console.written() - console.last().length);
      parts.world().console().writtenElsewhere(console.last());
      return RunningReplica.elected(parts, recovered.get().at(), traceFromHere(parts, with, files));
    }
    if (resumed.isEmpty()) {
      return RunningReplica.elected(
          waitsForBackup() ? parts.waitingForBackup() : parts,
          /* from= */ null,
          with.tracing()
              .begin(
                  ImageIdentity.startingFrom(null, parts.own()), TraceHeader.Role.PRIMARY, files));
    }
    Path saved = folder.saved(blueprint, lifecycle.seen().machine().holder().replica());
    Consumer<LogEntry> trace = with.tracing().beginAt(saved, parts.own(), files);
    return RunningReplica.elected(parts, resumed.get().at(), trace);
  }

  /**
   * Whether the guest waits for its first backup, which on one computer comes at once. Services
   * boot meanwhile, to answer sooner.
   */
  private boolean waitsForBackup() {
    return hosts.localFolder().isPresent() && !blueprint.hasServices();
  }

  /** The folders of local hosts may end with their command, so a trace gets the guest beside it. */
  private String guestOfTrace(Surroundings with) throws IOException {
    String files = with.prepared().guestFiles();
    try {
      return with.tracing().path() == null || hosts.localFolder().isEmpty()
          ? files
          : with.tracing().shareGuest(files);
    } catch (TraceException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  private static Consumer<LogEntry> traceFromHere(
      RunningReplica.Parts parts, Surroundings with, String files) {
    Tracing.Origin origin = with.tracing().fromRunningMachine(files);
    if (origin == null || parts.machine().poweredOff()) {
      return entry -> {};
    }
    Consumer<LogEntry> trace = origin.begin(parts.own(), TraceHeader.Role.PRIMARY);
    origin.save(with.prepared().at(), parts.machine().snapshot());
    return trace;
  }

  /** See {@link ReplicaReport#consoleRun}. It may block. */
  private long consoleRun(ConsoleHistory history) {
    long continued = 0;
    try {
      if (lifecycle.step() instanceof Join join) {
        continued = OfferedMachine.status(join.live(), tls, ClusterClient.PATIENCE).consoleRun();
      } else if (recovered.isPresent()) {
        continued = folder.consoleRooms(blueprint).runOf(history).orElse(0);
      }
    } catch (IOException e) {
      // The join fails, too, or the log's writer warns of the disk.
    }
    return continued != 0 ? continued : System.currentTimeMillis();
  }

  @Override
  public void started(RunningReplica replica, Surroundings with) {
    store.ifPresent(it -> it.reportTo(replica));
    log =
        Optional.of(
            new RoomWriter(
                folder.consoleRooms(blueprint),
                blueprint,
                () -> neighbours.fleet().get().machine(name()).blueprint().orElse(blueprint),
                with.console().history(),
                () -> with.control().consoleRun(consoleRun(with.console().history())),
                with.events()::note));
    Delivery.Receiver receiver =
        new Delivery.Receiver(
            folder.guest(blueprint), blueprint.settings().get(Setting.GUEST), tls, deliveries);
    with.control().onStock(receiver);
    with.control().onLook(() -> loop.after(Duration.ZERO, lifecycle::onNews));
    replica.onChange(() ->
        loop.after(
            Duration.ZERO,
            () -> {
              if (replica.status().isProtected()) {
                loop.after(FIRST_CLIENTS, LateProfiling::end);
              }
              lifecycle.onChange();
            }));
    LocalReplica handle =
        new ReplicaHandle(loop, folder, lifecycle, replica, with, cable, receiver);
    loop.after(Duration.ZERO, () -> lifecycle.onStarted(handle));
  }
}
