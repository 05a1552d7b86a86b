package vmft.host.agent;

import static java.util.stream.Collectors.toSet;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import vmft.channel.HostAndPort;
import vmft.control.ReplicaRequest;
import vmft.control.ReplicaRequest.Kind;
import vmft.host.files.Delivery;
import vmft.host.files.MachineFolder;
import vmft.host.loops.EventLoop;
import vmft.host.loops.LocalReplica;
import vmft.host.loops.Promise;
import vmft.host.loops.ReplicaLifecycle;
import vmft.host.records.Fleet;
import vmft.image.GuestFiles;
import vmft.mail.ServicesReport;
import vmft.net.netty.GatewayClient;
import vmft.replay.MachineSnapshot;
import vmft.replica.Durability;
import vmft.replica.Durability.Stage;
import vmft.replica.ReplicaStatus;
import vmft.replica.runtime.RunningReplica;
import vmft.run.GuestFile;
import vmft.run.PreparedMachine;
import vmft.run.ReplicaSetup.Surroundings;
import vmft.snapshot.Checkpoint;
import vmft.store.SnapshotFile;
import vmft.store.Store;
import vmft.trace.TraceException;

/** Gives the controllers access to a {@link RunningReplica}. */
final class ReplicaHandle implements LocalReplica {
  private static final long POLL_MILLIS = 5;

  private final EventLoop loop;
  private final MachineFolder folder;
  private final ReplicaLifecycle lifecycle;
  private final RunningReplica replica;
  private final Surroundings with;
  private final Optional<GatewayClient> cable;
  private final Delivery.Receiver receiver;
  private volatile boolean saved;

  ReplicaHandle(
      EventLoop loop,
      MachineFolder folder,
      ReplicaLifecycle lifecycle,
      RunningReplica replica,
      Surroundings with,
      Optional<GatewayClient> cable,
      Delivery.Receiver receiver) {
    this.loop = loop;
    this.folder = folder;
    this.lifecycle = lifecycle;
    this.replica = replica;
    this.with = with;
    this.cable = cable;
    this.receiver = receiver;
  }

  @Override
  public ReplicaStatus status() {
    return replica.status();
  }

  @Override
  public HostAndPort address() {
    return replica.address();
  }

  @Override
  public boolean hasCurrentDisk() {
    return replica.hasCurrentDisk();
  }

  @Override
  public void markDisk(long term) throws IOException {
    with.prepared().disk().onCurrentIn(term);
  }

  @Override
  public Optional<ServicesReport.Version> release() {
    return with.control().services().filter(it -> !it.isStale()).map(ServicesReport::version);
  }

  @Override
  public void useGateways(Fleet fleet) {
    cable.ifPresent(it -> connect(it, fleet));
  }

  static void connect(GatewayClient cable, Fleet fleet) {
    Map<String, InetSocketAddress> hosts = new TreeMap<>();
    fleet
        .gateways()
        .forEach((host, at) ->
            hosts.put(host, InetSocketAddress.createUnresolved(at.host(), at.port())));
    cable.use(hosts);
  }

  @Override
  public void pruneGuests() throws IOException {
    PreparedMachine machine = with.prepared();
    Path guests = folder.guest(lifecycle.seen().blueprint());
    List<GuestFile> used = GuestFile.of(machine.self(), GuestFiles.parse(machine.guestFiles()));
    receiver.keepOnly(used.stream().map(it -> guests.resolve(it.sha256())).collect(toSet()));
  }

  @Override
  public Promise<Optional<String>> change(Kind kind) {
    return loop.call(() ->
        Optional.ofNullable(with.control().answer(new ReplicaRequest(kind, null)).obstacle()));
  }

  @Override
  public Promise<Boolean> save(boolean inStore) {
    return loop.call(() ->
        (inStore ? replica.shutDownInStore(this::awaitCheckpoint) : replica.shutDown(this::write))
            .join());
  }

  private boolean awaitCheckpoint(Store store) {
    saved = ReplicaStore.isWritten(store);
    return saved;
  }

  private boolean write(Checkpoint at, MachineSnapshot snapshot) {
    PreparedMachine machine = with.prepared();
    Path file = folder.unfinished(lifecycle.seen().blueprint());
    try (snapshot) {
      String id = lifecycle.holder().replica();
      SnapshotFile.write(file, id, machine.self(), machine.guestFiles(), at, snapshot);
      saved = true;
    } catch (IOException e) {
      with.events()
          .note(
              "WARNING: %s runs on, because it cannot be saved in %s: %s"
                  .formatted(lifecycle.seen().machine().name(), file, TraceException.reason(e)));
    }
    return saved;
  }

  @Override
  public boolean isSaved() {
    return saved;
  }

  @Override
  public void depose(long term, String why) {
    replica.depose(term, why);
  }

  @Override
  public void end() {
    replica.end();
  }

  @Override
  public Durability.Report storeReport() {
    return replica.storeReport();
  }

  @Override
  public Promise<Void> onStoreLapsed() {
    replica.onStoreLapsed();
    return loop.run(() -> {
      while (storeReport().stage() == Stage.FAILED && !replica.hasEnded()) {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    });
  }
}
