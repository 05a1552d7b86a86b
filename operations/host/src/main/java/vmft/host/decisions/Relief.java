package vmft.host.decisions;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import vmft.core.TimeLimit;
import vmft.host.decisions.Duty.Departure;
import vmft.host.records.Blueprint;
import vmft.host.records.BrokenLink;
import vmft.host.records.Fleet;
import vmft.host.records.HostFacts;
import vmft.host.records.MachineRecord;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;
import vmft.replica.ReplicaStatus;

/**
 * Decides how a replica is replaced without a gap in protection: a further backup joins, and only
 * then does the old replica leave. The same replaces a backup that is cut off from the clients, or
 * a slow one. Both backups then run side by side for some seconds, and the newcomer stays only if
 * it is prompt.
 *
 * <p>A replica also leaves without a replacement in these cases: no waiting {@code up} joins a
 * machine that is not detached within 5 s; the host shuts down while the old backup could not take
 * over anyway; or a host's name and address are longer than 48 characters each, so that a claim has
 * no room for a second backup.
 *
 * @param machine as last read
 * @param live what its live replica has just said; for {@link #whileStaying}, the own replica
 * @param sought for how long a further backup has been asked for in this term, while none was
 *     joining
 * @param doubled for how long the machine has been seen with two backups
 * @param withoutSpare for how long the records have shown no spare, while the arbiter answered
 */
public record Relief(
    Fleet fleet,
    MachineRecord machine,
    ReplicaStatus live,
    Duration sought,
    Duration doubled,
    Duration withoutSpare) {
  /** Spares take turns, and each starts only a few backups at a time. */
  private static final Duration SPARES = TimeLimit.ofMinutes(2);

  /** A join that fails counts as this much of that time, so that the second one ends the search. */
  public static final Duration FAILED_JOIN = SPARES.dividedBy(2);

  /** A waiting {@code vmft up} joins at once, so a longer wait would bring no backup. */
  private static final Duration INVITED_SPARES = TimeLimit.ofSeconds(5);

  /** Leaves a shutdown the time to hand the machine over, or to save it. */
  private static final Duration SHUTDOWN = TimeLimit.ofSeconds(40);

  /**
   * How long the old backup stays after the new one has joined. By then every host's status knows
   * the new backup, and raises no alarm when the old one leaves.
   */
  private static final Duration OVERLAP = Duration.ofSeconds(3);

  /** A new backup records its copy within seconds, unless its host is sick. */
  private static final Duration RECORD = TimeLimit.ofSeconds(30);

  /** What happens next. */
  public sealed interface Step {}

  public enum Plain implements Step {
    /** No further backup is needed, or none will come. */
    PROCEED,
    /** Ask the spares for a further backup. */
    SEEK,
    /** The further backup is almost ready. */
    WAIT,
    /** The members are changing, so the records are out of date. */
    LOOK_AGAIN,
    /** The primary's host has a bad link, so it can be neither asked nor joined. */
    TAKE_OVER,
    /** The host of the only backup has a bad link, and the next full packet would stop the log. */
    DROP_BACKUP
  }

  /** Let the live replica continue without one of its two backups. */
  public record Dismiss(Roster.Entry backup) implements Step {}

  /** Why no further backup could join, as far as the records show. */
  public static Optional<String> obstacle(Fleet fleet, MachineRecord machine) {
    boolean hasSpare =
        fleet.spares(machine).stream()
            .map(it -> BrokenLink.between(it, machine.holder().host()))
            .anyMatch(it -> !fleet.brokenLinks().contains(it));
    return hasSpare ? Optional.empty() : explained("no other host is free", fleet, machine);
  }

  private static Optional<String> explained(String what, Fleet fleet, MachineRecord machine) {
    return Optional.of(Advice.withCauses(what, fleet.obstacles(machine)));
  }

  /** Returns why no further backup could join, including what the live replica knows. */
  public Optional<String> obstacle() {
    if (live.roster().joining() || backups().size() > 1) {
      return Optional.empty();
    }
    Optional<String> ofRelease =
        switch (live.roster().second()) {
          case POSSIBLE -> Optional.empty();
          case UNSUPPORTED ->
              Optional.of("a replica allows only one backup: its host has too long a name");
          case OTHER_RELEASE -> Optional.of("the release of a spare has other guest behaviour");
        };
    return obstacle(fleet, machine)
        .or(() -> ofRelease)
        .or(() -> Optional.ofNullable(live.weakness()))
        .or(() ->
            explained("no spare has joined in time", fleet, machine)
                .filter(it -> hasSoughtInVain()));
  }

  public boolean hasSoughtInVain() {
    return sought.compareTo(machine.isDetached() ? SPARES : INVITED_SPARES) >= 0;
  }

  /**
   * Returns the next step of a replica whose {@link Duty} is to leave. One that harms the machine
   * does not wait.
   *
   * @param shuttingDown for how long its host has been doing that
   */
  public Step beforeLeaving(String host, Departure departure, Duration shuttingDown) {
    if (live.roster().second() == Roster.Second.UNSUPPORTED) {
      return Plain.PROCEED;
    }
    if (!isSteady()) {
      return Plain.LOOK_AGAIN;
    }
    boolean patient =
        departure == Departure.DRAINING
            || (departure == Departure.SHUTTING_DOWN && shuttingDown.compareTo(SHUTDOWN) < 0);
    if (backups().size() < 2) {
      boolean waits = departure == Departure.DRAINING && obstacleMayPass();
      return waits || (patient && obstacle().isEmpty()) ? Plain.SEEK : Plain.PROCEED;
    }
    if (patient && doubled.compareTo(areRecorded() ? OVERLAP : RECORD) < 0) {
      return Plain.WAIT;
    }
    return find(it -> it.host().equals(host))
        .or(() -> find(this::isLeaving))
        .<Step>map(Dismiss::new)
        .orElse(Plain.PROCEED);
  }

  /**
   * Returns the next step of a replica that stays on its host.
   *
   * @param mayReplace false for a while after each attempt to replace a backup
   */
  public Step whileStaying(String host, boolean mayReplace) {
    if (live.term() != machine.term() || fleet.hasBadLink(host)) {
      return Plain.PROCEED;
    }
    if (live.state() == ReplicaState.BACKUP && fleet.hasBadLink(machine.holder().host())) {
      return Plain.TAKE_OVER;
    }
    if (!isSteady()) {
      return Plain.PROCEED;
    }
    Optional<Roster.Entry> cutOff = find(it -> fleet.hasBadLink(it.host()));
    if (cutOff.isPresent()
        && mayReplace
        && machine.isDetached()
        && obstacle(fleet, machine).isEmpty()) {
      return backups().size() > 1 ? new Dismiss(cutOff.get()) : Plain.DROP_BACKUP;
    }
    return byPace(mayReplace);
  }

  /**
   * An election of the arbiter makes the backup look unfit, and a long one makes the spares look
   * dead.
   */
  private boolean obstacleMayPass() {
    boolean mayHaveSpare =
        obstacle(fleet, machine).isEmpty()
            || (fleet.hasJustLostAHost() && withoutSpare.compareTo(HostFacts.DEAD) < 0);
    return mayHaveSpare && live.roster().second() == Roster.Second.POSSIBLE && !hasSoughtInVain();
  }

  private Step byPace(boolean mayReplace) {
    Optional<Roster.Entry> bad =
        find(Roster.Entry::cutOff).or(() -> find(it -> it.pace() == Roster.Pace.SLOW));
    if (backups().size() < 2) {
      return bad.isPresent() && mayReplace && obstacle().isEmpty() ? Plain.SEEK : Plain.PROCEED;
    }
    if (!areRecorded()) {
      return Plain.WAIT;
    }
    boolean keepsBoth = machine.wantedBackups() > 1;
    Predicate<Roster.Entry> isGood =
        bad.filter(Roster.Entry::cutOff).isPresent()
            ? Roster.Entry::fit
            : it -> it.pace() == Roster.Pace.PROMPT;
    boolean otherIsBetter = find(isGood.and(it -> !it.cutOff() && !isLeaving(it))).isPresent();
    if (bad.isPresent()
        && otherIsBetter
        && (!keepsBoth || (mayReplace && obstacle(fleet, machine).isEmpty()))) {
      return new Dismiss(bad.get());
    }
    if (keepsBoth) {
      return Plain.PROCEED;
    }
    return machine.hasVacancy()
        ? Plain.WAIT
        : new Dismiss(find(it -> isLeaving(it) || !it.fit()).orElse(backups().get(1)));
  }

  private boolean isSteady() {
    return live.state() == ReplicaState.PRIMARY && live.term() == machine.term();
  }

  /**
   * Whether the arbiter has a record of each backup. Only then are both copies current, and was the
   * last read made after both had joined.
   */
  private boolean areRecorded() {
    return machine.backups().size() == backups().size();
  }

  private boolean isLeaving(Roster.Entry backup) {
    return fleet
        .host(backup.host())
        .filter(
            it -> it.isDraining() || (it.hasSickDisk() && machine.has(Blueprint::needsHostDisk)))
        .isPresent();
  }

  private Optional<Roster.Entry> find(Predicate<Roster.Entry> wanted) {
    return backups().stream().filter(wanted).findFirst();
  }

  private List<Roster.Entry> backups() {
    return live.roster().backups();
  }
}
