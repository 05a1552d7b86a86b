package vmft.demo.bank;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import vmft.channel.HostAndPort;
import vmft.core.ByteRange;
import vmft.core.Term;
import vmft.demo.bank.TransferHistory.Order;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.RemoteDisk;
import vmft.image.GuestFiles;
import vmft.image.GuestImage;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.net.host.HostStack;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.protocol.ProtocolSettings;
import vmft.replica.runtime.DiskLink;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.TermClaimer;
import vmft.replica.runtime.World;
import vmft.run.DiskAttachment;
import vmft.setup.Engine;
import vmft.setup.Guests;
import vmft.store.SnapshotFile;
import vmft.tas.TestAndSet;
import vmft.testing.Wait;
import vmft.tls.TlsSettings;

/** Replicas of the bank, their arbiter and a client, all in this process. */
final class LocalBank implements AutoCloseable {
  static final HostAndPort ANY_PORT = HostAndPort.parse("127.0.0.1:0");
  static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Much longer than a busy host delays a thread. */
  private static final ProtocolSettings PATIENT = ProtocolSettings.withSilenceLimit(20_000);

  final Arbiter arbiter = new Arbiter();
  final TransferHistory history = new TransferHistory();

  private final Path guest = Guests.existing("bank");
  private final List<Replica> replicas = new CopyOnWriteArrayList<>();
  private final HostStack network =
      new HostStack(MacAddress.parse("02:00:00:00:00:90"), Ipv4Address.parse("10.0.2.90"));
  private final BankClient client = new BankClient(network, 1, TIMEOUT);

  /** Replicas that are created from now on pretend to be of a release so many versions later. */
  int upgrades;

  LocalBank() {
    network.plugIn(frame -> {
      replicas.forEach(replica -> replica.input.accept(frame));
      return true;
    });
  }

  /** Makes transfers one after another, and expects an answer to each. */
  void transfer(int count) throws InterruptedException {
    for (int i = 0; i < count; i++) {
      client.transfer(new Order(i, i + 1, 1), history);
      assertThat(history.unanswered()).isZero();
    }
    assertThat(client.state().orElseThrow())
        .extracting(BankClient.State::wrongReads, BankClient.State::diskErrors)
        .containsExactly(0L, 0L);
  }

  /** Expects a consistent image with every transfer that the client knows of. */
  void audit(Path image) throws Exception {
    assertThat(new Audit().examine(BankImage.read(image), history).findings()).isEmpty();
  }

  /** A replica that has not started yet. It closes the disk. */
  Replica replica(String name, DiskAttachment disk, RemoteDisk kind, long term) throws Exception {
    Replica replica = new Replica(name, disk, kind, term);
    replicas.add(replica);
    return replica;
  }

  @Override
  public void close() {
    client.close();
    replicas.forEach(Replica::close);
  }

  final class Replica implements AutoCloseable {
    final SlowDisk disk;
    final List<byte[]> sent = new CopyOnWriteArrayList<>();
    RunningReplica running;

    private final DiskAttachment attachment;
    private final NetworkInput input = new NetworkInput();
    private final Machine machine;
    private final RunningReplica.Parts parts;

    private Replica(String name, DiskAttachment attachment, RemoteDisk kind, long term)
        throws Exception {
      this.attachment = attachment;
      MachineConfig config = MachineConfig.DEFAULT.withMemoryMiB(8).withDisk(kind);
      GuestImage image = Guests.load(GuestFiles.of(guest), config);
      machine = new Machine(config, image, Engine.DEFAULT.factory());
      World world = attachment.addTo(new World(this::send, bytes -> {}));
      disk = new SlowDisk(world.disk().orElseThrow());
      parts =
          new RunningReplica.Parts(
              machine,
              new MachineIdentity(
                  new Term("bank", term),
                  image.sha256(),
                  config.canonicalText().replaceFirst("(?m)(?<=\\d)$", "0".repeat(upgrades)),
                  machine.engineIdentity(),
                  0),
              HostAndPort.parse("localhost:0"),
              TlsSettings.LOCAL_ONLY,
              PATIENT,
              input,
              world.withDisk(disk),
              "arbiter",
              claimer(),
              servers -> claimer(),
              name,
              milestone -> {});
    }

    private TermClaimer claimer() {
      return new TermClaimer(() -> arbiter, Duration.ofSeconds(2), reachable -> {});
    }

    private boolean send(byte[] frame) {
      sent.add(frame);
      network.deliver(frame);
      return true;
    }

    Replica boot() throws Exception {
      attachment.begin(parts.own());
      running = RunningReplica.elected(parts, /* from= */ null, entry -> {}).orElseThrow();
      return this;
    }

    Replica continueFrom(Path saved) throws IOException {
      SnapshotFile file = SnapshotFile.open(saved);
      file.restore(machine);
      running = RunningReplica.elected(parts, file.at(), entry -> {}).orElseThrow();
      return this;
    }

    Replica startJoining(Replica live) throws IOException {
      running =
          RunningReplica.join(
              parts, live.running.address(), false, TIMEOUT, pair -> entry -> {}, null);
      return this;
    }

    Replica join(Replica live) throws Exception {
      startJoining(live);
      Wait.until("the backup's disk is current", running::hasCurrentDisk);
      return this;
    }

    /** Returns whether the replica has ended. */
    boolean shutDown(Path saved) {
      return running
          .shutDown((at, snapshot) -> {
            try (snapshot) {
              return SnapshotFile.write(saved, "id", parts.own(), "" + guest, at, snapshot) > 0;
            } catch (IOException e) {
              throw new AssertionError(e);
            }
          })
          .join();
    }

    @Override
    public void close() {
      if (replicas.remove(this)) {
        if (running != null) {
          running.close();
        }
        attachment.close();
        machine.close();
      }
    }
  }

  /** Holds chosen requests back. */
  static final class SlowDisk implements DiskLink {
    private final DiskLink link;
    private final List<DiskRequest> held = new ArrayList<>();
    private Predicate<DiskRequest> slow = request -> false;
    private Listener listener;
    private volatile boolean sick;
    private boolean failsFlushes;

    private SlowDisk(DiskLink link) {
      this.link = link;
    }

    /** Returns once a request is held. */
    void hold(Predicate<DiskRequest> requests) throws InterruptedException {
      synchronized (this) {
        slow = requests;
      }
      Wait.until("a request is held", this::holdsAny);
    }

    private synchronized boolean holdsAny() {
      return !held.isEmpty();
    }

    synchronized void release() {
      slow = request -> false;
      held.forEach(link::submit);
      held.clear();
    }

    /** Answers the held requests with errors. */
    synchronized void fail() {
      held.forEach(request -> listener.onAnswer(DiskAnswer.failed(request.number())));
      held.clear();
    }

    synchronized void failFlushes() {
      failsFlushes = true;
    }

    /** Makes the volume's storage fail or hang from now on. */
    void fallSick() {
      sick = true;
    }

    @Override
    public boolean isSick() {
      return sick || link.isSick();
    }

    @Override
    public synchronized void submit(DiskRequest request) {
      if (failsFlushes && request.operation() == DiskRequest.Operation.FLUSH) {
        listener.onAnswer(DiskAnswer.failed(request.number()));
      } else if (slow.test(request)) {
        held.add(request);
      } else {
        link.submit(request);
      }
    }

    @Override
    public synchronized void copyAgain(List<ByteRange> ranges, DiskRequest flush) {
      link.copyAgain(ranges, flush);
    }

    @Override
    public synchronized void listen(Listener to) {
      listener = to;
      link.listen(to);
    }

    @Override
    public void open(Term term) {
      link.open(term);
    }

    @Override
    public void onCurrent(long requests) {
      link.onCurrent(requests);
    }

    @Override
    public void onMachineSaved() {
      link.onMachineSaved();
    }
  }

  static final class Arbiter implements TestAndSet {
    final Map<Term, String> winners = new ConcurrentHashMap<>();
    volatile boolean answers = true;

    @Override
    public CompletionStage<Verdict> testAndSet(Term term, String claimant, Duration timeout) {
      if (!answers) {
        return CompletableFuture.completedStage(Verdict.UNKNOWN);
      }
      boolean won = winners.computeIfAbsent(term, first -> claimant).equals(claimant);
      return CompletableFuture.completedStage(won ? Verdict.WON : Verdict.LOST);
    }

    @Override
    public CompletionStage<Optional<List<Winner>>> winners(
        String from, String end, Duration timeout) {
      throw new AssertionError("only a replica with a name reads");
    }

    @Override
    public CompletionStage<Boolean> reachable(Duration timeout) {
      return CompletableFuture.completedStage(answers);
    }

    @Override
    public void close() {}
  }
}
