package vmft.up;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.core.VmftException;
import vmft.fleet.Advice;
import vmft.fleet.Blueprint;
import vmft.fleet.Copy;
import vmft.fleet.Holder;
import vmft.fleet.MachineRecord;
import vmft.fleet.NextStep;
import vmft.fleet.NextStep.Join;
import vmft.fleet.NextStep.Recover;
import vmft.fleet.NextStep.Start;
import vmft.fleet.Reach;
import vmft.fleet.Records.Reliance;
import vmft.fleet.Records.Write;
import vmft.image.GuestFiles;
import vmft.log.LogEntry;
import vmft.net.netty.GatewayClient;
import vmft.packet.CableFault;
import vmft.protocol.ReplicaState;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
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
import vmft.store.Recovery;
import vmft.store.SnapshotFile;
import vmft.store.StoreException;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.raft.ArbiterGroup;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;
import vmft.trace.TraceHeader;
import vmft.up.Lookout.Sight;

/** One replica of a machine that has a description, from its first claim to its last. */
final class ManagedReplica implements ProtectedRun.Role {
  /** A host that shuts down must not wait for a majority; its next start records the rest. */
  private static final Duration LAST_CLAIM = Duration.ofSeconds(5);

  private final Registry registry;
  private final MachineFolder folder;
  private final Sight sight;
  private final NextStep step;
  private final Agent.Assignment assignment;
  private final EarlyRestore early;
  private final boolean rehearsed;
  private final BooleanSupplier shuttingDown;
  private final Blueprint blueprint;
  private final String id = MachineFolder.newId();
  private TlsSettings tls;
  private Optional<Copy> copy = Optional.empty();
  private Optional<SnapshotFile> resumed = Optional.empty();
  private Optional<Recovery> recovered = Optional.empty();
  private long recoveryNanos;
  private Optional<String> replacedDamage = Optional.empty();
  private Optional<GatewayClient> cable = Optional.empty();

  /** Empty unless the machine is durable. */
  private final Optional<ReplicaStore> store;

  /** Null until the replica runs. */
  private Steward steward;

  /**
   * @param step one that {@linkplain NextStep#runsReplica runs a replica}
   * @param rehearsed whether this JVM has compiled the engine
   */
  ManagedReplica(
      Registry registry,
      MachineFolder folder,
      Sight sight,
      NextStep step,
      Agent.Assignment assignment,
      EarlyRestore early,
      boolean rehearsed,
      BooleanSupplier shuttingDown) {
    this.registry = registry;
    this.folder = folder;
    this.sight = sight;
    this.step = step;
    this.assignment = assignment;
    this.early = early;
    this.rehearsed = rehearsed;
    this.shuttingDown = shuttingDown;
    this.blueprint = sight.machine().description().orElseThrow().blueprint();
    Copy stored = step instanceof Recover recover ? recover.store() : new Copy(folder.host(), id);
    this.store =
        blueprint.isDurable()
            ? Optional.of(new ReplicaStore(registry, folder, sight.machine(), stored))
            : Optional.empty();
  }

  /** Runs the replica until it ends, and tells the arbiter if the machine has ended with it. */
  ReplicaEnd runWith(ProtectedRun run) throws IOException, InterruptedException {
    tls = run.setup().tls();
    folder.remember(blueprint);
    ReplicaEnd end;
    try {
      end = run.run(ArbiterGroup.of(registry.hosts()).toString(), this);
    } finally {
      if (steward != null) {
        steward.close();
      }
      store.ifPresent(ReplicaStore::close);
    }
    MachineRecord last = sight.machine().claimed(end.status().term(), holder());
    if (steward.hasSaved()) { // the disk is closed, so it is durable
      if (!steward.hasSavedInStore()) {
        DurableFile.rename(folder.unfinished(blueprint), folder.saved(blueprint, id));
      }
      run.setup()
          .events()
          .note("SAVED: %s continues on this host with its next start.".formatted(name()));
      claim(last, holder().saved(), LAST_CLAIM);
      return end.asPause();
    }
    if (end.status().state() == ReplicaState.POWERED_OFF && (copy.isEmpty() || steward.wasLive())) {
      claim(last, Holder.off(copy.stream().toList()), Registry.TIMEOUT);
    }
    return steward.hasEnded() ? end.asPause() : end;
  }

  private void claim(MachineRecord last, Holder next, Duration timeout) {
    var unused =
        registry.attempt(registry.records().claim(last, next.text(), Reliance.NOTHING), timeout);
  }

  private String name() {
    return sight.machine().name();
  }

  private Holder holder() {
    return Holder.running(id, folder.host(), copy, step instanceof Start start && !start.resumes())
        .storedIn(store.map(ReplicaStore::id).orElse(""));
  }

  @Override
  public String claimant() {
    return holder().text();
  }

  @Override
  public HostAndPort listen() {
    return Ports.forReplica(ThisHost.address(registry.hosts()));
  }

  @Override
  public PreparedMachine prepare() {
    Hosts hosts = registry.hosts();
    MachineId machine = hosts.machine(name());
    MachineAssembly assembly =
        new MachineAssembly(
            folder, blueprint, machine, ThisHost.address(hosts), assignment.ownDisk(), tls);
    try {
      if (step instanceof Join join) {
        return joining(assembly, join.live());
      }
      PreparedMachine prepared =
          step instanceof Recover recover
              ? recovering(assembly, recover)
              : starting(assembly, (Start) step);
      return prepared.in(new Term(machine, sight.machine().term() + 1));
    } catch (IOException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }

  private PreparedMachine joining(MachineAssembly assembly, HostAndPort live) throws IOException {
    OfferedMachine offered =
        OfferedMachine.fetch(live, tls, Lookout.PATIENCE, folder.guest(blueprint));
    if (!rehearsed && MachineOffer.isOfOtherBoard(live, tls, Lookout.PATIENCE)) {
      offered.rehearse(); // a newer release takes over without having replayed anything
    }
    if (blueprint.hasSeparateDisks()) {
      var unused = assembly.ownServer(); // refuses before the copy loses its id
    }
    folder.deleteStores(blueprint, "");
    if (blueprint.storage() == Blueprint.Storage.COPIES) {
      copy = Optional.of(folder.recycleCopy(blueprint));
    }
    PreparedMachine machine = assembly.joining(offered, copy);
    store.ifPresent(it -> it.prepareFor(machine));
    return machine;
  }

  private PreparedMachine starting(MachineAssembly assembly, Start start) throws IOException {
    copy = start.copy();
    folder.deleteStoresOfFailedStarts(blueprint);
    resumed = start.resumes() ? Optional.of(SnapshotFile.open(savedFile())) : Optional.empty();
    PreparedMachine machine =
        resumed.isPresent() ? assembly.resuming(copy, resumed.get()) : assembly.booting(copy);
    store.ifPresent(it -> it.begin(machine));
    return machine;
  }

  private PreparedMachine recovering(MachineAssembly assembly, Recover recover) throws IOException {
    copy = recover.copy();
    ReplicaStore source = store.orElseThrow();
    try {

      Optional<StoredMachine> ready = early.take(source.files());
      StoredMachine stored =
          ready.isPresent()
              ? ready.get()
              : StoredMachine.restore(source.files(), folder.guest(blueprint), tls, () -> true);
      long start = System.nanoTime();
      return assembly.continuing(
          copy,
          stored.offered(),
          stored.machine(),
          machine -> {
            recovered = Optional.of(source.recover(machine, stored.restored()));
            recoveryNanos = stored.nanos() + System.nanoTime() - start;
            return recovered.get().at();
          });
    } catch (StoreException e) {
      if (source.fallBack()) {
        replacedDamage = Optional.of(e.getMessage());
        return recovering(assembly, recover);
      }
      throw source.unusable(e);
    } catch (IllegalArgumentException e) { // a later release has written it
      throw source.unusable(new StoreException(e.getMessage(), e));
    }
  }

  private Path savedFile() {
    return folder.saved(blueprint, sight.machine().holder().replica());
  }

  @Override
  public Network connect(Services services, NetworkInput input, TlsSettings settings) {
    if (!services.published()) {
      return Network.attach(
          assignment.network().hasNetwork() ? assignment.network() : services, input, settings);
    }
    GatewayClient gateways = new GatewayClient(registry.hosts().machine(name()), settings, input);
    cable = Optional.of(gateways);
    Steward.connect(gateways, sight.fleet());
    return new Network(
        gateways,
        gateways::close,
        () ->
            gateways.faults().entrySet().stream()
                .map(
                    it ->
                        new Reach.Gateway(
                            it.getKey(), it.getValue().map(CableFault::description).orElse(null)))
                .toList());
  }

  /** The arbiter checks what the decision to start has relied on. */
  @Override
  public boolean winsStart(String claimant) {
    Reliance reliance = step instanceof Start start ? start.reliance() : Reliance.DESCRIPTION;
    Write claim = registry.records().claim(sight.machine(), claimant, reliance);
    Verdict verdict;
    do {
      verdict = registry.attempt(claim, Registry.TIMEOUT);
    } while (verdict == Verdict.UNKNOWN && !Thread.currentThread().isInterrupted());
    return verdict == Verdict.WON;
  }

  @Override
  public RunningReplica start(RunningReplica.Parts plain, Surroundings with) throws IOException {
    RunningReplica.Parts parts = store.map(it -> plain.storedBy(it.durability())).orElse(plain);
    PreparedMachine machine = with.prepared();
    long process = ProcessHandle.current().pid();
    RunningReplica replica;
    String ready;
    if (step instanceof Join join) {
      Tracing.Origin origin = with.tracing().fromRunningMachine(guestOfTrace(with));
      replica = ProtectedRun.join(parts, join.live(), Lookout.PATIENCE, origin);
      ready =
          "%s runs at %s. This host copies it to protect it (process %d)."
              .formatted(name(), join.live(), process);
    } else {
      machine.disk().beginOncePaired();
      replica =
          elected(parts, with)
              .orElseThrow(() -> new IOException("another host has just started " + name()));
      ready = "%s %s on this host (process %d).".formatted(name(), how(), process);
      if (!sight.machine().description().orElseThrow().detached()) {
        ready += " To protect it, type on another one: ./vmft up " + name();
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
          with.tracing().begin(parts.own(), TraceHeader.Role.UNPROTECTED, files));
    }
    Consumer<LogEntry> trace = with.tracing().beginAt(savedFile(), parts.own(), files);
    return RunningReplica.elected(parts, resumed.get().at(), trace);
  }

  /** On one computer a backup is sure to come. Services boot meanwhile, to answer sooner. */
  private boolean waitsForBackup() {
    return registry.hosts().localFolder().isPresent() && !blueprint.hasServices();
  }

  /** The folders of local hosts may end with their command, so a trace gets the guest beside it. */
  private String guestOfTrace(Surroundings with) throws IOException {
    Path trace = with.tracing().path();
    if (trace == null || registry.hosts().localFolder().isEmpty()) {
      return with.prepared().guestFiles();
    }
    Path kept =
        DurableFile.createFolders(
            Path.of(trace.toAbsolutePath() + ".guest"), DurableFile.PRIVATE_FOLDER);
    GuestFiles files = GuestFiles.parse(with.prepared().guestFiles());
    for (Path file : files.parts()) {
      DurableFile.share(file, kept.resolve(file.getFileName()));
    }
    return files.map(file -> kept.resolve(file.getFileName())).text();
  }

  private static Consumer<LogEntry> traceFromHere(
      RunningReplica.Parts parts, Surroundings with, String files) {
    Tracing.Origin origin = with.tracing().fromRunningMachine(files);
    if (origin == null || parts.machine().poweredOff()) {
      return entry -> {};
    }
    Consumer<LogEntry> trace = origin.begin(parts.own());
    origin.save(with.prepared().at(), parts.machine().snapshot());
    return trace;
  }

  @Override
  public void started(RunningReplica replica, Surroundings with) {
    steward =
        new Steward(
            registry,
            folder,
            sight,
            new Steward.Charge(id, copy, replica, with, cable, store),
            tls,
            shuttingDown);
    steward.start();
  }
}
