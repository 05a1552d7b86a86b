package vmft.host.loops;

import java.time.Duration;
import java.util.Optional;
import vmft.control.ReplicaReport;
import vmft.control.ReplicaRequest;
import vmft.core.Program;
import vmft.host.decisions.Advice;
import vmft.host.decisions.Duty.Departure;
import vmft.host.decisions.Relief;
import vmft.host.decisions.Relief.Dismiss;
import vmft.host.decisions.Relief.Plain;
import vmft.host.decisions.Relief.Step;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.protocol.Roster;
import vmft.replica.ReplicaStatus;

/** Carries out the steps of a {@link Relief} for one machine, and keeps its times. */
public final class ReliefController {
  /** The interval at which a vacancy is renewed. It is well within the time for which one holds. */
  private static final Duration RENEWAL = Duration.ofSeconds(3);

  /**
   * The pause after the first attempt to replace a slow backup. It doubles with each attempt, up to
   * five hours.
   */
  private static final Duration FIRST_REST = Duration.ofMinutes(5);

  private static final int MAX_DOUBLINGS = 6;

  private final LoopContext context;
  private final EventLoop loop;
  private final String name;
  private final Notes notes;

  private Step last = Plain.PROCEED;
  private long lastAt;
  private long term;
  private Duration sought = Duration.ZERO;
  private Duration doubled = Duration.ZERO;
  private Duration withoutSpare = Duration.ZERO;
  private long renewedAt;
  private long restsUntil;
  private int attempts;
  private boolean leaving;
  private boolean warned;
  private boolean wasJoining;

  public ReliefController(LoopContext context, String name) {
    this.context = context;
    this.loop = context.loop();
    this.name = name;
    this.notes = context.notes();
    this.restsUntil = loop.now();
  }

  /** {@code vmft failover}: completes when a further backup has joined, or none will. */
  public Promise<Void> beforeFailover() {
    Observer observer = new Observer(context, name, false);
    Poll poll = new Poll(context);
    return Promise.repeat(() ->
            observer
                .observe(false, ClusterClient.PATIENCE)
                .then(seen ->
                    seen.holder()
                        .map(ReplicaReport::status)
                        .filter(ReplicaStatus::isProtected)
                        .map(live ->
                            beforeLeaving(
                                seen.fleet(),
                                live,
                                seen.machine().holder().host(),
                                Departure.DRAINING,
                                Duration.ZERO))
                        .orElseGet(() -> Promise.of(Plain.PROCEED)))
                .then(step -> step == Plain.PROCEED ? Poll.done(step) : poll.<Step>again()))
        .map(step -> null);
  }

  /** Takes and returns the step of {@link Relief#beforeLeaving}. */
  Promise<Step> beforeLeaving(
      Fleet fleet, ReplicaStatus live, String host, Departure departure, Duration shuttingDown) {
    if (!leaving) {
      forgetSearch();
      leaving = true;
    }
    Relief relief = judge(fleet, live);
    Step step = context.decisions().beforeLeaving(relief, host, departure, shuttingDown);
    if (step == Plain.SEEK) {
      notes.onceItLasts(
          "WAITING: %s gets a further backup before it leaves %s.".formatted(name, host));
    } else if (step == Plain.PROCEED && !warned && !fleet.isOneComputer()) {
      warned = true;
      relief.obstacle().ifPresent(why -> context.log().accept(Advice.gap(name, why)));
    }
    return take(step, relief.machine());
  }

  /** Returns the next step of a replica that does not leave now. */
  Promise<Step> whileStaying(Fleet fleet, ReplicaStatus own) {
    if (leaving) {
      forgetSearch();
      leaving = false;
    }
    Relief relief = judge(fleet, own);
    boolean mayReplace = loop.now() - restsUntil >= 0;
    Step step = relief.whileStaying(context.cluster().self(), mayReplace);
    boolean hasBad =
        own.roster().backups().stream()
            .anyMatch(
                it -> it.pace() == Roster.Pace.SLOW || it.cutOff() || fleet.hasBadLink(it.host()));
    boolean removes = step instanceof Dismiss || step == Plain.DROP_BACKUP;
    if (step == Plain.SEEK && !warned) {
      warned = true;
      Roster.Entry backup = own.roster().backups().get(0);
      context.note(
          "The backup of %s on %s %s, so a spare is tried.",
          name,
          backup.host(),
          backup.cutOff() ? "does not reach its clients" : "holds its clients up");
    }
    if (mayReplace && (relief.hasSoughtInVain() || (removes && (warned || hasBad)))) {
      restsUntil = loop.now() + (FIRST_REST.toNanos() << Math.min(attempts++, MAX_DOUBLINGS));
      forgetSearch();
    }
    return take(step, relief.machine());
  }

  /** Whether the next step depends on what other hosts record. */
  boolean isUnderWay() {
    return last != Plain.PROCEED;
  }

  private void forgetSearch() {
    last = Plain.PROCEED;
    sought = Duration.ZERO;
    warned = false;
  }

  private Relief judge(Fleet fleet, ReplicaStatus live) {
    if (live.term() != term) {
      term = live.term();
      forgetSearch();
    }
    Duration passed = isUnderWay() ? loop.since(lastAt) : Duration.ZERO;
    lastAt = loop.now();
    sought = last == Plain.SEEK && !live.roster().joining() ? sought.plus(passed) : sought;
    if (last == Plain.SEEK && wasJoining && live.roster().hasRoomForSecond()) {
      sought = sought.plus(Relief.FAILED_JOIN);
      context.note(Program.named("A spare could not join %s; ./vmft status says why."), name);
    }
    wasJoining = live.roster().joining();
    doubled = live.roster().backups().size() > 1 ? doubled.plus(passed) : Duration.ZERO;
    MachineRecord machine = fleet.machine(name);
    boolean lacksSpare =
        last == Plain.SEEK
            && live.weakness() == null
            && Relief.obstacle(fleet, machine).isPresent();
    withoutSpare = lacksSpare ? withoutSpare.plus(passed) : Duration.ZERO;
    return new Relief(fleet, machine, live, sought, doubled, withoutSpare);
  }

  private Promise<Step> take(Step step, MachineRecord machine) {
    ClusterClient cluster = context.cluster();
    boolean isNew = !step.equals(last);
    last = step;
    if (step == Plain.SEEK && (isNew || loop.since(renewedAt).compareTo(RENEWAL) >= 0)) {
      renewedAt = loop.now();
      return cluster
          .attempt(cluster.records().vacancy(machine), ReplicaController.ANSWER)
          .map(verdict -> step);
    }
    if (step instanceof Dismiss dismiss && machine.holder().address().isPresent()) {
      ReplicaRequest order =
          new ReplicaRequest(ReplicaRequest.Kind.DISMISS, dismiss.backup().replica());
      return cluster
          .order(machine.holder().address().get(), name, order, ReplicaController.ANSWER)
          .handle(
              report -> Promise.of(Optional.ofNullable(report.obstacle())),
              e -> Promise.of(Optional.ofNullable(e.getMessage())))
          .map(obstacle -> {
            obstacle.ifPresent(it ->
                notes.onceItLasts(
                    "WAITING: the backup of %s on %s cannot leave yet: %s"
                        .formatted(name, dismiss.backup().host(), it)));
            return step;
          });
    }
    return Promise.of(step);
  }
}
