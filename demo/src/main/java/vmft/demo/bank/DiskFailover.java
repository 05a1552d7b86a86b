package vmft.demo.bank;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import vmft.cluster.Await;
import vmft.cluster.Cluster;
import vmft.cluster.Pair;
import vmft.cluster.Relay;
import vmft.cluster.VmftProcess;
import vmft.demo.scenario.Fault;
import vmft.demo.scenario.Incident;
import vmft.demo.scenario.LiveView;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Scenario;
import vmft.demo.scenario.Screen;
import vmft.event.Event;
import vmft.nbd.server.ServerEvent.Kind;
import vmft.replica.Facts;
import vmft.replica.Milestone;

/**
 * A bank whose primary fails while some of its disk writes are still in the network. The backup
 * must reissue them; if the old ones arrive later, the disk server must refuse them.
 */
public final class DiskFailover extends BankWorkload {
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
  private final Pair pair;
  private final Relay network;
  private int heldWrites;
  private Incident incident;

  /** What the clients do, and how long before the fault. */
  record Settings(int seconds, int clients, long seed) {}

  private DiskFailover(BankCluster bank, Pair pair, Relay network, Settings settings)
      throws IOException, InterruptedException {
    super(bank.cluster(), settings.clients(), settings.seed());
    this.bank = bank;
    this.pair = pair;
    this.network = network;
  }

  /** Runs a fresh pair on the bank's disk, up to the power-off of the survivor. */
  static Scenario.Result run(
      BankCluster bank, Fault fault, Path folder, Settings settings, Screen screen)
      throws IOException, InterruptedException {
    try (Relay network = new Relay(Cluster.freePort(), bank.disk().address());
        Pair pair = bank.startBackup(folder, true)) {
      pair.protect(List.of("--disk", bank.disk().uriVia(network.address())));
      try (DiskFailover workload = new DiskFailover(bank, pair, network, settings)) {
        long nanos = TimeUnit.SECONDS.toNanos(settings.seconds());
        return Scenario.run(fault, pair, workload, new Scenario.Timing(nanos, nanos), screen);
      }
    }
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
    BankClient.State state = shutDown(incident.survivor());
    history().appendTo(bank.history());
    int reissued = reissuedRequests(incident.survivor());
    proof.check(
        incident.tookOver() && reissued >= heldWrites,
        "the backup took over and reissued all unfinished disk requests",
        "%d requests; %d writes were in flight".formatted(reissued, heldWrites));
    if (incident.fault() == Fault.FREEZE) {
      checkFence(proof);
    }
    long unanswered = history().unanswered();
    proof.check(
        unanswered == 0 && answers().count() > 0,
        "every client was answered",
        "%d transfers requested, %d made, %d unanswered"
            .formatted(history().requests().size(), answers().count(), unanswered));
    state.check(1, proof);
    bank.checkBooks(history(), proof);
    bank.checkSectors(pair.trace(incident.survivor().name()), proof);
    diskEvents().stream()
        .filter(event -> DISK_STEPS.containsKey(event.name()))
        .forEach(event -> incident.note(event.atMicros(), "disk", DISK_STEPS.get(event.name())));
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
  public Map<String, Number> figures() {
    return Map.of("heldWrites", heldWrites, "reissued", reissuedRequests(incident.survivor()));
  }
}
