package vmft.demo.bank;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import vmft.cluster.Cluster;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.demo.harness.Await;
import vmft.demo.harness.Relay;
import vmft.demo.scenario.AnswerTimes;
import vmft.demo.scenario.Fault;
import vmft.demo.scenario.FaultTimeline;
import vmft.demo.scenario.Incident;
import vmft.demo.scenario.LiveView;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Scenario;
import vmft.demo.scenario.Screen;
import vmft.demo.scenario.Workload;
import vmft.event.Event;
import vmft.nbd.server.ServerEvent.Kind;
import vmft.replica.Facts;
import vmft.replica.Milestone;

/**
 * A bank whose primary fails while some of its disk writes are still in the network. The backup
 * must reissue them; if the old ones arrive later, the disk server must refuse them.
 */
public final class DiskFailover implements Workload {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  /** Writes that must be in the network before the fault. */
  private static final int WRITES = 2;

  /** What the disk server's events mean in a failover; disk.events has the details. */
  private static final Map<String, String> DISK_STEPS =
      Map.of(
          Kind.TAKEN_OVER.name(), "belongs to the backup from now on",
          Kind.SHUT_OUT.name(), "closed to the old primary",
          Kind.LATE.name(), "refused a late request of the old primary",
          Kind.REFUSED.name(), "refused to open for the old primary again");

  private final BankCluster bank;
  private final DiskAudit audit;
  private final Pair pair;
  private final Relay network;
  private final BankWorkload clients;
  private final Settings settings;
  private int heldWrites;
  private Incident incident;

  /** What the clients do, and how long before the fault. */
  record Settings(int seconds, int clients, long seed) {}

  private DiskFailover(
      BankCluster bank, DiskAudit audit, Pair pair, Relay network, Settings settings)
      throws IOException, InterruptedException {
    this.bank = bank;
    this.audit = audit;
    this.pair = pair;
    this.network = network;
    this.settings = settings;
    this.clients = bank.attachClients();
  }

  /** Runs a fresh pair on the bank's disk, up to the power-off of the survivor. */
  static Scenario.Result run(
      BankCluster bank, DiskAudit audit, Fault fault, Path folder, Settings settings, Screen screen)
      throws IOException, InterruptedException {
    try (Relay network = new Relay(Cluster.freePort(), bank.disk().address());
        Pair pair = bank.startBackup(folder, true)) {
      pair.awaitFirst();
      String disk = bank.disk().uriVia(network.address());
      pair.protect(List.of("--disk", disk));
      try (DiskFailover workload = new DiskFailover(bank, audit, pair, network, settings)) {
        long faultNanos = TimeUnit.SECONDS.toNanos(settings.seconds());
        Scenario.Timing timing = new Scenario.Timing(faultNanos, faultNanos);
        return Scenario.run(fault, bank.cluster(), pair, workload, timing, screen);
      }
    }
  }

  @Override
  public void start(LiveView view) {
    clients.start(settings.clients(), settings.seed());
  }

  /** Delays the primary's requests until some of them are writes. */
  @Override
  public void beforeFault(LiveView view) throws InterruptedException {
    network.hold();
    Await.until(
        () -> countWrites(network.held()) >= WRITES,
        TIMEOUT,
        () -> "the primary did not write to its disk");
    heldWrites = countWrites(network.held());
    view.announce("--> " + heldWrites + " writes are in flight to the disk");
  }

  /**
   * Counts write requests in a part of an NBD stream. It may begin within a request, so headers are
   * found by their magic number (NBD protocol, "Request message").
   */
  static int countWrites(byte[] stream) {
    ByteBuffer bytes = ByteBuffer.wrap(stream);
    int writes = 0;
    for (int at = 0; at + 28 <= stream.length; at++) {
      writes += bytes.getInt(at) == 0x25609513 && bytes.getShort(at + 6) == 1 ? 1 : 0;
    }
    return writes;
  }

  @Override
  public void beforeThaw(LiveView view) throws InterruptedException {
    view.announce("--> the old primary's writes reach the disk server");
    network.release();
    disk().await(event -> event.name().equals(Kind.LATE.name()), Duration.ofSeconds(5));
  }

  private VmftProcess disk() {
    return bank.disk().process();
  }

  /** Shuts the bank down and audits its disk. */
  @Override
  public void finish(Incident happened, Proof proof) throws IOException, InterruptedException {
    incident = happened;
    BankClient.State state = clients.shutDown(incident.survivor());
    clients.history().appendTo(bank.history());
    int reissued = reissuedRequests(incident.survivor());
    proof.check(
        incident.tookOver() && reissued >= heldWrites,
        "the backup took over and reissued all unfinished disk requests",
        "%d requests; %d writes were in flight".formatted(reissued, heldWrites));
    if (incident.fault() == Fault.FREEZE) {
      checkFence(proof);
    }
    TransferHistory history = clients.history();
    proof.check(
        history.unanswered() == 0 && history.acknowledgements().count() > 0,
        "every client was answered",
        "%d transfers requested, %d made, %d unanswered"
            .formatted(
                history.requests().size(),
                history.acknowledgements().count(),
                history.unanswered()));
    proof.check(
        state.wrongReads() == 0 && state.diskErrors() == 0 && state.blocksVerified() > 0,
        "the guest read back what it wrote, and saw no disk error",
        "%d blocks right, %d wrong, %d errors"
            .formatted(state.blocksVerified(), state.wrongReads(), state.diskErrors()));
    checkImage(proof);
  }

  private void checkFence(Proof proof) {
    Optional<Event> takenOver = firstDiskEvent(Kind.TAKEN_OVER);
    Optional<Event> late = firstDiskEvent(Kind.LATE);
    int refused =
        diskEvents().stream()
            .map(Event::facts)
            .filter(facts -> facts.topic() == Facts.Topic.EXPORT_OF_MACHINE)
            .mapToInt(Facts::requests)
            .sum();
    boolean inOrder =
        takenOver.isPresent()
            && late.isPresent()
            && takenOver.get().atMicros() <= late.get().atMicros();
    proof.check(
        inOrder && refused >= heldWrites,
        "the disk server refused the old primary's late writes",
        inOrder
            ? "%d requests refused, the first %.0f ms after the takeover"
                .formatted(refused, (late.get().atMicros() - takenOver.get().atMicros()) / 1e3)
            : "expected a takeover and then late requests; see the timeline");
  }

  private void checkImage(Proof proof) throws IOException, InterruptedException {
    Audit.Result books = audit.examineBooks(clients.history());
    proof.check(
        books.passed(),
        "the bank's books on the disk are correct and contain every acknowledged transfer",
        books.passed()
            ? "%d new transfers, %d acknowledged"
                .formatted(books.newTransfers(), books.acknowledged())
            : books.findings().get(0));
    DiskAudit.ImpliedDisk implied = audit.replayLog(pair.trace(incident.survivor().name()));
    proof.check(
        implied.findings().isEmpty() && implied.requests() > 0,
        "every sector of the disk is what the survivor's log implies",
        implied.findings().isEmpty()
            ? implied.requests() + " requests replayed"
            : implied.findings().get(0));
  }

  /** How many disk requests a replica sent again when it went live. */
  public static int reissuedRequests(VmftProcess replica) {
    return replica
        .first(Milestone.Kind.DISK_REQUESTS_REISSUED)
        .map(event -> event.facts().requests())
        .orElse(0);
  }

  private List<Event> diskEvents() {
    return disk().events().stream()
        .filter(event -> event.atMicros() >= incident.atMicros())
        .toList();
  }

  private Optional<Event> firstDiskEvent(Kind kind) {
    return diskEvents().stream().filter(event -> event.name().equals(kind.name())).findFirst();
  }

  @Override
  public void addSteps(FaultTimeline timeline) {
    diskEvents().stream()
        .filter(event -> DISK_STEPS.containsKey(event.name()))
        .forEach(event -> timeline.add(event.atMicros(), "disk", DISK_STEPS.get(event.name())));
  }

  @Override
  public AnswerTimes answers() {
    return clients.history().acknowledgements();
  }

  @Override
  public String unit() {
    return "transfers";
  }

  @Override
  public Map<String, Number> figures() {
    return Map.of("heldWrites", heldWrites, "reissued", reissuedRequests(incident.survivor()));
  }

  @Override
  public void close() {
    clients.close();
  }
}
