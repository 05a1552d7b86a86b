package vmft.sim;

import static vmft.sim.EventQueue.MILLISECOND;
import static vmft.sim.EventQueue.SECOND;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import vmft.fleet.Copy;
import vmft.fleet.Holder;
import vmft.fleet.MachineRecord;
import vmft.log.LogEntry.OutputKind;
import vmft.protocol.ProtocolSettings;
import vmft.replay.Output;
import vmft.replica.Durability;
import vmft.replica.Input;
import vmft.replica.LiveReplica;
import vmft.replica.Replica;
import vmft.sim.Report.Figure;
import vmft.sim.SimClient.Command;
import vmft.sim.SimClient.ReplyFrame;
import vmft.sim.SimClient.RequestFrame;
import vmft.store.StoreLimits;

/**
 * Runs one seed of a durable machine on three hosts that lose their power, also in the middle of a
 * write, a checkpoint or a recovery. Their disks get full, slow and damaged.
 *
 * <p>Whatever has left the machine must stay true, and the guest must read what it has written.
 * Once the faults end, clients must be served, unless every store that counts is damaged or has
 * lapsed.
 */
public final class StoreSimulation {
  /** Faults begin within this time. */
  private static final long SPAN = 1_500 * MILLISECOND;

  private static final long RECOVERY_TIMEOUT = 60 * SECOND;
  private static final long MAX_STEPS = 3_000_000;
  private static final int CLIENTS = 2;

  /** Each client gets so many answers after the last fault. */
  private static final int LAST_ANSWERS = 3;

  final EventQueue time = new EventQueue();
  final StoreBug bug;
  final EventLog log;
  final StoreArbiter arbiter;
  final boolean hasVolume;
  final ProtocolSettings settings;
  final StoreLimits limits;
  final Durability.Timing timing;

  private final SimRandom random;
  private final List<StoreHost> hosts = new ArrayList<>();

  /** By index. An output that a power cut has kept back leaves a gap. */
  private final NavigableMap<Long, SimGuest.Stamp> released = new TreeMap<>();

  /** How often each client has been told that its counter went up. */
  private final long[] confirmed = new long[CLIENTS];

  private long faultsEnd;
  private long ids;

  private StoreSimulation(long seed, Consumer<String> listener, StoreBug bug) {
    this.bug = bug;
    random = new SimRandom(SimRandom.mix(seed));
    log = new EventLog(time, listener);
    hasVolume = random.chance(60);
    settings = SimWorld.drawSettings(random.fork());
    limits =
        new StoreLimits(
            Duration.ofMillis(random.chance(20) ? 0 : random.between(1, 800)),
            random.between(2_000, 200_000),
            0,
            random.between(300, 20_000),
            random.between(100, 20_000),
            1 + random.below(8));
    timing =
        new Durability.Timing(
            Duration.ofMillis(random.between(2, 50)),
            Duration.ofMillis(random.between(50, 600)),
            Duration.ofMillis(random.between(50, 200)),
            Duration.ofMillis(random.between(20, 300)));
    List.of("a", "b", "c").forEach(name -> hosts.add(new StoreHost(this, name, random.fork())));
    hosts.get(0).copy = hasVolume ? newId() : null;
    Optional<Copy> first = Optional.ofNullable(hosts.get(0).copy).map(id -> new Copy("a", id));
    arbiter = new StoreArbiter(time, random.fork(), first);
  }

  /**
   * Runs a seed to its end or to the first violation.
   *
   * @param listener receives every event as a line of text; may be null
   */
  public static Report run(long seed, Consumer<String> listener) {
    return run(seed, listener, StoreBug.NONE);
  }

  static Report run(long seed, Consumer<String> listener, StoreBug bug) {
    StoreSimulation simulation = new StoreSimulation(seed, listener, bug);
    return Report.of(seed, " --stores", simulation.log, simulation::run);
  }

  private void run() {
    hosts.forEach(StoreHost::attend);
    for (int client = 0; client < CLIENTS; client++) {
      request(client);
    }
    for (int faults = 1 + random.below(7); faults > 0; faults--) {
      time.at(random.between(0, SPAN), this::fault);
    }
    faultsEnd = SPAN;
    long[] before = null;
    for (long steps = 0; before == null || !(isServed(before) || isGivenUp()); steps++) {
      Violation.unless(steps < MAX_STEPS, "runs end", () -> "livelock");
      Violation.unless(
          time.step(faultsEnd + RECOVERY_TIMEOUT),
          "clients are served once faults end",
          () -> arbiter.read().toString());
      before = time.now() < faultsEnd ? null : before == null ? confirmed.clone() : before;
    }
  }

  private boolean isServed(long[] before) {
    return IntStream.range(0, CLIENTS).allMatch(it -> confirmed[it] >= before[it] + LAST_ANSWERS);
  }

  /** Whether the machine waits for an operator, as it must without a usable store. */
  private boolean isGivenUp() {
    if (hosts.stream().anyMatch(host -> host.replica != null)) {
      return false;
    }
    MachineRecord machine = arbiter.read();
    return !machine.stores().isEmpty()
        && machine.stores().stream().allMatch(store -> machine.faultOf(store).isPresent());
  }

  String newId() {
    return Long.toString(++ids);
  }

  Optional<StoreReplica> replicaOf(Holder holder) {
    return hosts.stream()
        .map(host -> host.replica)
        .filter(it -> it != null && it.claim.equals(holder) && it.answers())
        .findFirst();
  }

  // ---- clients and checks ----------------------------------------------------------------------

  /** A client adds to a counter of its own, and repeats each request until it is answered. */
  private void request(int client) {
    time.after(random.between(5 * MILLISECOND, 60 * MILLISECOND), () -> request(client));
    byte[] frame = new RequestFrame(client, confirmed[client], Command.ADD, client).encode();
    for (StoreHost host : hosts) {
      if (host.replica != null) {
        host.replica.deposit((to, now) -> to.onInput(new Input.Frame(frame)));
      }
    }
  }

  void onOutput(StoreReplica from, Output output) {
    SimGuest.Stamp stamp = OutputChecker.stampOf(output);
    log.add(from.host.name + " releases", stamp.index(), stamp::toString);
    log.count(Figure.OUTPUTS);
    SimGuest.Stamp first = released.putIfAbsent(stamp.index(), stamp);
    Violation.unless(
        first == null || first.equals(stamp),
        "outputs continue the history that clients have seen",
        () -> "%s after %s".formatted(stamp, first));
    if (output.kind() == OutputKind.FRAME) {
      onReply(ReplyFrame.parse(output.data()).orElseThrow());
    }
  }

  private void onReply(ReplyFrame reply) {
    Violation.unless(
        reply.value() == reply.sequence() + 1, "every confirmed write is there", reply::toString);
    if (reply.sequence() == confirmed[reply.client()]) {
      confirmed[reply.client()]++;
      log.count(Figure.REQUESTS);
    }
  }

  /** A replica has won the right to run its machine from a store. */
  void onStart(StoreReplica replica) {
    log.count(Figure.RECOVERIES);
    if (arbiter.read().holder().equals(replica.claim) && !released.isEmpty()) {
      SimGuest.Stamp last = released.lastEntry().getValue();
      List<SimGuest.Stamp> own = replica.machine.stamps;
      Violation.unless(
          own.size() > last.index() && own.get((int) last.index()).equals(last),
          "a recovered machine has produced every output that has left",
          () -> "%s has %d outputs, without %s".formatted(replica.host.name, own.size(), last));
    }
  }

  // ---- faults ----------------------------------------------------------------------------------

  private void fault() {
    StoreHost host = hosts.get(random.below(hosts.size()));
    long duration = random.between(10 * MILLISECOND, 400 * MILLISECOND);
    long until = time.now() + duration;
    int kind = random.below(14);
    log.count(Figure.FAULTS);
    switch (kind) {
      case 0, 1, 2 -> blackout(duration);
      case 3, 4, 5 -> host.failAfter(1 + random.below(25), () -> blackout(duration));
      case 6 ->
          host.failAfter(
              1 + random.below(25), () -> strike(host, "is killed", 0, () -> host.end(true)));
      case 7 -> strike(host, "is killed", 0, () -> host.end(true));
      case 8 -> strike(host, "loses power", duration, () -> host.losePower(duration));
      case 9 -> strike(host, "has a full disk", duration, () -> host.fullUntil = until);
      case 10 -> strike(host, "has a slow disk", duration, () -> host.slowUntil = until);
      case 11 ->
          strike(
              host,
              "has damage",
              0,
              () -> Optional.ofNullable(host.files).ifPresent(SimFiles::damage));
      case 12 ->
          strike(host, "loses the arbiter, like all", duration, () -> arbiter.downUntil = until);
      default ->
          Optional.ofNullable(host.replica).ifPresent(it -> it.deposit(StoreSimulation::handOver));
    }
    if (kind >= 6 && random.chance(40)) { // in the middle of the takeover or the lapse
      time.after(random.between(0, duration), () -> blackout(duration));
    }
  }

  private static void handOver(Replica replica, long now) {
    if (replica instanceof LiveReplica live) {
      live.handOver(objection -> {});
    }
  }

  private void strike(StoreHost host, String what, long duration, Runnable fault) {
    log.add(host.name + " fault:", 0, what);
    faultsEnd = Math.max(faultsEnd, time.now() + duration);
    fault.run();
  }

  /** The hosts return one by one, and some only after the others have given up waiting. */
  private void blackout(long longest) {
    log.count(Figure.POWER_FAILURES);
    for (StoreHost host : hosts) {
      long duration = random.chance(12) ? 6 * SECOND : random.between(0, longest);
      strike(host, "loses power, like all", longest, () -> host.losePower(duration));
    }
  }
}
