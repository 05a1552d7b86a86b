package vmft.demo.scenario;

import static vmft.demo.scenario.Demo.text;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import vmft.cluster.ClusterException;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.event.Event;
import vmft.replica.Milestone;

/**
 * A fault and its consequences: which replica survived, and when.
 *
 * <p>Events carry wall-clock microseconds; clients record monotonic nanoseconds of this process.
 * The difference is taken once, at the fault, so a wall-clock step during a run does no harm.
 */
public final class Incident {
  /**
   * The time limit of a takeover. Between busy hosts, it takes up to 10 s to notice a silent
   * failure.
   */
  private static final Duration TAKEOVER_TIMEOUT = Duration.ofSeconds(60);

  private final Fault fault;
  private final long atNanos = System.nanoTime();
  private final long atMicros = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
  private VmftProcess survivor;
  private VmftProcess loser;
  private long thawedAtMicros;

  /** Whether the loser's process exits when it halts. {@code vmft up} joins again instead. */
  private boolean loserExits;

  private final List<Step> steps = new ArrayList<>();

  /**
   * An entry of the timeline.
   *
   * @param millis after the fault; negative before it
   * @param who did it
   */
  public record Step(double millis, String who, String what) {
    @Override
    public String toString() {
      return text("%9.1f  %-8s %s", millis, who, what);
    }
  }

  Incident(Fault fault) {
    this.fault = fault;
    note(atMicros, "demo", fault.action());
  }

  /**
   * Causes a fault and waits until one replica is live without its partner.
   *
   * @throws ClusterException if that takes more than a minute
   */
  public static Incident cause(Fault fault, Pair pair, Workload workload)
      throws IOException, InterruptedException {
    Incident incident = new Incident(fault);
    incident.loserExits = !pair.cluster().hasHosts();
    fault.strike(pair);
    workload.afterFault(fault);
    incident.survivor = awaitSurvivor(pair);
    incident.loser = incident.survivor == pair.primary() ? pair.backup() : pair.primary();
    return incident;
  }

  /**
   * Kills whichever replica is live. After several kills the incident lasts from the first until
   * the last survivor is live.
   */
  void killLive(Pair pair) throws InterruptedException {
    loser = pair.live();
    survivor = pair.standby();
    loser.kill();
  }

  private static VmftProcess awaitSurvivor(Pair pair) throws InterruptedException {
    long deadline = System.nanoTime() + TAKEOVER_TIMEOUT.toNanos();
    while (System.nanoTime() < deadline) {
      for (VmftProcess replica : new VmftProcess[] {pair.backup(), pair.primary()}) {
        if (replica.await(Milestone.Kind.LIVE, Duration.ofMillis(5)).isPresent()) {
          return replica;
        }
      }
    }
    throw new ClusterException(
        "neither replica went live within %d s. primary: %s; backup: %s"
            .formatted(
                TAKEOVER_TIMEOUT.toSeconds(), lastNews(pair.primary()), lastNews(pair.backup())));
  }

  private static String lastNews(VmftProcess replica) {
    return replica.events().stream()
        .reduce((earlier, later) -> later)
        .map(event -> event.name() + " " + event.detail())
        .orElse("no events");
  }

  void thaw() throws IOException, InterruptedException {
    thawedAtMicros = toMicros(System.nanoTime());
    note(thawedAtMicros, "demo", "thawed the old primary (kill -CONT)");
    loser.thaw();
  }

  void awaitLoserHalted() throws InterruptedException {
    if (fault.kills()) {
      return;
    }
    if (loserExits
        ? loser.awaitExit(TAKEOVER_TIMEOUT).isEmpty()
        : loser.await(Milestone.Kind.HALTED, TAKEOVER_TIMEOUT).isEmpty()) {
      throw new ClusterException(
          "the %s lost but did not halt within %d s; its last event: %s"
              .formatted(loser.name(), TAKEOVER_TIMEOUT.toSeconds(), lastNews(loser)));
    }
  }

  boolean loserExits() {
    return loserExits;
  }

  public Fault fault() {
    return fault;
  }

  public VmftProcess survivor() {
    return survivor;
  }

  public VmftProcess loser() {
    return loser;
  }

  /** Whether the backup is the survivor. */
  public boolean tookOver() {
    return survivor.name().equals("backup");
  }

  /** When the fault struck, on the clock of clients. */
  public long atNanos() {
    return atNanos;
  }

  /** When the fault struck, on the clock of events. */
  public long atMicros() {
    return atMicros;
  }

  /** When the survivor went live, on the clock of clients. */
  public long liveAtNanos() {
    return atNanos + (liveAtMicros() - atMicros) * 1_000;
  }

  /** When the survivor went live, on the clock of events. */
  public long liveAtMicros() {
    return survivor.first(Milestone.Kind.LIVE).orElseThrow().atMicros();
  }

  public double millisToLive() {
    return (liveAtMicros() - atMicros) / 1e3;
  }

  /** When the frozen primary was thawed, on the clock of events; 0 if it was not frozen. */
  public long thawedAtMicros() {
    return thawedAtMicros;
  }

  /** Translates from the clock of clients to the clock of events. */
  public long toMicros(long nanos) {
    return atMicros + (nanos - atNanos) / 1_000;
  }

  /** Adds a step that replicas do not know about to the timeline, on the clock of events. */
  public void note(long micros, String who, String what) {
    steps.add(step(micros, who, what));
  }

  private Step step(long micros, String who, String what) {
    return new Step((micros - atMicros) / 1e3, who, what);
  }

  /** What happened around the fault, in order. */
  List<Step> timeline() {
    List<Step> all = new ArrayList<>(steps);
    for (VmftProcess replica : List.of(survivor, loser)) {
      for (Event event : replica.events()) {
        if (!event.is(Milestone.Kind.PROTECTED)) { // a join is no step of the failover
          event.step().ifPresent(what -> all.add(step(event.atMicros(), replica.name(), what)));
        }
      }
    }
    all.sort(Comparator.comparingDouble(Step::millis));
    return all;
  }
}
