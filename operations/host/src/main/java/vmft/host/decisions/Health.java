package vmft.host.decisions;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.Program;
import vmft.host.records.Blueprint;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.BrokenLink;
import vmft.host.records.Copies;
import vmft.host.records.Copy;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Fitness;
import vmft.host.records.Fleet;
import vmft.host.records.HostDisk;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Obstacle;
import vmft.host.records.Obstacle.Effect;
import vmft.host.records.Reach;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;
import vmft.replica.ReplicaStatus;

/**
 * Whether a machine keeps the promise of PROTECTED: clients are served now, and will be after the
 * loss of any one host. Status, {@code /health}, metrics and events only show this judgement.
 *
 * @param gaps what is missing, the worst first; empty if the machine is protected or stopped
 * @param limit why a protected machine would not survive the loss of two hosts; empty if it would
 */
public record Health(Level level, List<Gap> gaps, @JsonIgnore Optional<String> limit) {
  static final String ONE_BACKUP = "it has one backup";
  private static final String TAKING_OVER = " is taking it over";

  public Health(Level level, List<Gap> gaps) {
    this(level, gaps, Optional.of(ONE_BACKUP));
  }

  /** The first word of a status. */
  public enum Level {
    PROTECTED,
    /** Clients are served, but the loss of one host could end that. */
    NOT_PROTECTED,
    /** The machine runs, but clients get no answers. */
    PAUSED,
    /** The machine should run, and no replica answers. */
    SILENT,
    /** The machine's guest has powered off. */
    OFF,
    /** An operator has stopped it. */
    STOPPED
  }

  /**
   * @param text one line that says what is missing and what to type
   */
  public record Gap(Kind kind, String text) {}

  /** What can be missing. */
  public enum Kind {
    REPLICA(Level.SILENT),
    POWER(Level.OFF),
    OUTPUT(Level.PAUSED),
    NETWORK(Level.PAUSED),
    DISK(Level.PAUSED),
    ARBITER(Level.NOT_PROTECTED),
    LINK(Level.NOT_PROTECTED),
    BACKUP(Level.NOT_PROTECTED),
    SPARE_VOTE(Level.NOT_PROTECTED),
    SPARE_NETWORK(Level.NOT_PROTECTED),
    SPARE_DISK(Level.NOT_PROTECTED),
    STORE(Level.NOT_PROTECTED),
    DAMAGE(Level.NOT_PROTECTED),
    HOST_DISK(Level.NOT_PROTECTED);

    private final Level level;

    Kind(Level level) {
      this.level = level;
    }
  }

  /**
   * What a replica has said lately.
   *
   * @param reach empty if its release does not say
   */
  public record Sighting(ReplicaStatus status, Optional<Reach> reach) {}

  /**
   * All that an observer knows.
   *
   * @param fresh whether the arbiter has answered within the last seconds
   * @param voting the hosts whose part of the arbiter runs; unless it is fresh, those that accept
   *     connections
   * @param holder the replica at the holder's address, if it answers
   * @param backups the same for the backups, by host
   */
  public record Evidence(
      Fleet fleet,
      boolean fresh,
      Set<String> voting,
      Optional<Sighting> holder,
      Map<String, Sighting> backups) {
    List<String> members() {
      return fleet.hosts().stream().map(HostRecord::name).toList();
    }

    /** An observer cannot ask a host beyond a broken link, so the host's record has to do. */
    boolean votes(HostRecord host) {
      return voting.contains(host.name()) || (host.votes() && fleet.hasBrokenLink(host.name()));
    }
  }

  /** How many hosts may fail at once, whichever they are. Their votes count, too. */
  @JsonProperty
  public int toleratedFailures() {
    if (level != Level.PROTECTED) {
      return 0;
    }
    return limit.isEmpty() ? 2 : 1;
  }

  /** That number in one sentence, with its reason if the operator wants more. */
  public String tolerance(MachineRecord machine) {
    return switch (toleratedFailures()) {
      case 0 -> "It tolerates no failure.";
      case 1 ->
          machine.wantedBackups() == 1
              ? "It tolerates 1 failed host."
              : "It tolerates only 1 failed host: %s.".formatted(limit.orElseThrow());
      default -> "It tolerates 2 failed hosts.";
    };
  }

  /**
   * The level and all gaps, in one line.
   *
   * @param since when the machine got its backup
   */
  public String sentence(String machine, String since) {
    String state =
        switch (level) {
          case PROTECTED -> "is PROTECTED since " + since;
          case NOT_PROTECTED -> "is NOT PROTECTED";
          case PAUSED -> "is PAUSED";
          case SILENT -> "does NOT ANSWER";
          case OFF -> "is OFF";
          case STOPPED -> Program.named("is STOPPED. To continue it: ./vmft start ") + machine;
        };
    return gaps.isEmpty()
        ? machine + " " + state + (level == Level.STOPPED ? "" : ".")
        : "%s %s: %s"
            .formatted(
                machine,
                state,
                gaps.stream()
                    .map(it -> it.text().replace(" NAME ", " " + machine + " ")) // a guest's advice
                    .collect(Collectors.joining(". Also, ")));
  }

  /** Whether no replica is live, but one will be in a moment. */
  @JsonIgnore
  public boolean isInTakeover() {
    return gaps.stream().anyMatch(it -> it.text().endsWith(TAKING_OVER));
  }

  public static Health of(MachineRecord machine, Evidence seen) {
    boolean stopped = machine.isWanted(Wanted.STOPPED);
    if (stopped && seen.fresh() && !machine.hasReplica()) {
      return new Health(Level.STOPPED, List.of());
    }
    List<Gap> gaps = new ArrayList<>();
    if (!seen.fresh()) {
      gaps.add(new Gap(Kind.ARBITER, Advice.noMajority(seen.members(), seen.voting())));
    }
    Optional<Sighting> live =
        Stream.concat(seen.holder().stream(), seen.backups().values().stream())
            .filter(it -> machine.hasReplica() && it.status().term() >= machine.term())
            .filter(it -> it.status().state().isLive() || it.status().state().isClaiming())
            .max(
                Comparator.<Sighting>comparingLong(it -> it.status().term())
                    .thenComparing(it -> it.status().state().isClaiming()));
    if (live.isPresent()) {
      new Inspection(machine, seen, live.get(), gaps).run();
    } else if (isTakingOver(machine, seen)) {
      gaps.add(new Gap(Kind.REPLICA, machine.holder().host() + TAKING_OVER));
    } else if (mayRunUnseen(machine, seen)) {
      String text =
          "it is unknown whether clients are served, because its replica on %s does not answer this host";
      gaps.add(new Gap(Kind.BACKUP, text.formatted(machine.holder().host())));
    } else {
      gaps.add(absence(machine, seen));
    }
    if (seen.fresh()) {
      brokenLinks(machine, seen.fleet()).ifPresent(gaps::add);
      gaps.stream()
          .map(Gap::kind)
          .filter(it -> it == Kind.REPLICA || it == Kind.BACKUP)
          .findFirst()
          .ifPresent(kind -> gaps.addAll(causes(kind, machine, seen)));
    }
    gaps.addAll(hostDisks(machine, seen.fleet(), live, !gaps.isEmpty()));
    gaps.sort(Comparator.comparing(Gap::kind));
    return new Health(
        gaps.isEmpty() ? Level.PROTECTED : gaps.get(0).kind().level,
        List.copyOf(gaps),
        live.flatMap(
            it -> new SecondFailure(new Inspection(machine, seen, it, List.of())).limit()));
  }

  /** What keeps the hosts that are up from giving a machine the replica that it lacks. */
  private static List<Gap> causes(Kind kind, MachineRecord machine, Evidence seen) {
    List<Gap> causes = new ArrayList<>();
    for (HostRecord host : seen.fleet().hosts()) {
      Fitness fitness = new Fitness(host, machine);
      Optional<Obstacle> own = fitness.reported().filter(it -> it.effect() == Effect.RETRIES);
      // A witness or a host that is short of memory still starts a machine whose data it has.
      Optional<String> cause =
          kind == Kind.REPLICA && own.isPresent()
              ? Optional.of(
                  host.name()
                      + " "
                      + own.get().text()
                      + Advice.forMissingFiles(own.get().kind(), machine, host.name())
                          .map(". There: "::concat)
                          .orElse(""))
              : fitness.complaint();
      cause.filter(it -> seen.votes(host)).ifPresent(it -> causes.add(new Gap(kind, it)));
    }
    return causes;
  }

  /**
   * Whether a machine without a live replica is in a takeover: the winner of its term was a backup
   * a moment ago.
   */
  private static boolean isTakingOver(MachineRecord machine, Evidence seen) {
    return seen.fresh()
        && machine.state() == MachineState.RUNNING
        && seen.holder()
            .map(it -> it.status().state())
            .filter(it ->
                it == ReplicaState.BACKUP
                    || it == ReplicaState.AWAITING_HEIR
                    || it == ReplicaState.CATCHING_UP)
            .isPresent();
  }

  /** The arbiter hears from a replica, and the observer may be at the far end of a broken link. */
  private static boolean mayRunUnseen(MachineRecord machine, Evidence seen) {
    return seen.fresh()
        && machine.state() == MachineState.RUNNING
        && seen.fleet().hasBrokenLink(machine.holder().host());
  }

  /**
   * A replica that loses its partner must reach the arbiter's leader, and any host may lead then.
   * Links between the other hosts do not matter, because the replica's own host can lead them all.
   */
  private static Optional<Gap> brokenLinks(MachineRecord machine, Fleet fleet) {
    List<BrokenLink> needed =
        fleet.brokenLinks().stream()
            .filter(it -> machine.hasReplicaOn(it.first()) || machine.hasReplicaOn(it.second()))
            .toList();
    return needed.isEmpty()
        ? Optional.empty()
        : Optional.of(new Gap(Kind.LINK, Advice.brokenLinks(needed)));
  }

  /**
   * @param live knows a new backup before the arbiter does, which a sick disk may prevent for long
   * @param lacksMore whether the machine has other gaps, which any sick disk may be the cause of
   */
  private static List<Gap> hostDisks(
      MachineRecord machine, Fleet fleet, Optional<Sighting> live, boolean lacksMore) {
    List<String> backups =
        live.stream()
            .flatMap(it -> it.status().roster().backups().stream())
            .map(Roster.Entry::host)
            .toList();
    List<Gap> gaps = new ArrayList<>();
    for (HostRecord host : fleet.hosts()) {
      HostDisk disk = host.disk().orElse(null);
      boolean hasReplica = machine.hasReplicaOn(host.name()) || backups.contains(host.name());
      Optional<Blueprint> user = machine.blueprint().filter(it -> it.needsHostDisk() && hasReplica);
      if (disk != null && disk.isSick() && (lacksMore || user.isPresent())) {
        gaps.add(new Gap(Kind.HOST_DISK, Advice.sickDisk(host.name(), disk)));
      } else if (disk != null && user.filter(disk::isAlmostFullFor).isPresent()) {
        gaps.add(
            new Gap(
                Kind.HOST_DISK,
                "%s; make room there, up to %d MiB"
                    .formatted(disk.describe(host.name()), HostDisk.ENOUGH_MIB)));
      } else if (lacksMore && host.present().isEmpty()) {
        host.facts()
            .flatMap(it -> sickness(host.name(), it))
            .map(it -> "the last report of %s said that %s".formatted(host.name(), it))
            .ifPresent(it -> gaps.add(new Gap(Kind.HOST_DISK, it)));
      }
    }
    return fleet.isOneComputer() && !gaps.isEmpty() ? gaps.subList(0, 1) : gaps;
  }

  /**
   * Describes a host's sick disk from its last facts. That may be the reason why it has fallen
   * silent.
   */
  private static Optional<String> sickness(String host, HostFacts last) {
    return last.disk()
        .filter(HostDisk::isSick)
        .map(it -> it.describe(host))
        .or(() ->
            Optional.of("the disk of its arbiter fails").filter(it -> last.arbiterDiskSick()));
  }

  /** Why no replica serves the machine. */
  private static Gap absence(MachineRecord machine, Evidence seen) {
    Fleet fleet = seen.fleet();
    return switch (machine.state()) {
      case UNKNOWN, UNCLAIMED, OFF, REPLACING, REMOVED -> new Gap(Kind.POWER, Advice.off(machine));
      case BOOTING -> noReplica(machine, fleet, booting(machine, fleet));
      case SAVED -> noReplica(machine, fleet, saved(machine, fleet));
      case RUNNING, UNDESCRIBED -> noReplica(machine, fleet, silent(machine));
      case LOST -> noReplica(machine, fleet, seen.fresh() ? lost(machine, fleet) : silent(machine));
    };
  }

  /** The ranks of the copies, and then the stores, explain more than the state does. */
  private static Gap noReplica(MachineRecord machine, Fleet fleet, String ofState) {
    boolean recovers = machine.copies().areStores() && machine.described().isPresent();
    return new Gap(
        Kind.REPLICA, choice(machine, fleet).orElse(recovers ? recovery(machine, fleet) : ofState));
  }

  private static String booting(MachineRecord machine, Fleet fleet) {
    return machine.has(it -> it.storage() == Storage.COPIES)
        ? needsVolume(machine, fleet)
        : "it waits for a host to boot it. " + Advice.withoutGuest(machine.name());
  }

  private static String saved(MachineRecord machine, Fleet fleet) {
    return Advice.waitsFor(new Keepers(fleet, machine).hosts().stream(), fleet, machine)
        .orElse(Advice.savedOn(machine));
  }

  private static String silent(MachineRecord machine) {
    String ran = "it ran on " + machine.holder().host();
    return machine.has(it -> it.storage() == Storage.COPIES)
        ? "%s. After %d s of silence it boots on %s"
            .formatted(ran, MachineRecord.LOST.toSeconds(), machine.hostsOfCopies(" or "))
        : ran;
  }

  private static String lost(MachineRecord machine, Fleet fleet) {
    return switch (machine.blueprint().orElseThrow().storage()) {
      case MEMORY -> Advice.lost(machine);
      case COPIES -> needsVolume(machine, fleet);
      case SHARED ->
          "it ran on %s, and boots on a host that has run it. %s"
              .formatted(machine.holder().host(), Advice.withoutGuest(machine.name()));
    };
  }

  private static String needsVolume(MachineRecord machine, Fleet fleet) {
    return Advice.waitsFor(machine.currentCopies().stream().map(Copy::host), fleet, machine)
        .orElse(Advice.noCurrentCopy(machine));
  }

  /** Why the hosts that are up do not start a machine, although they have a current copy. */
  private static Optional<String> choice(MachineRecord machine, Fleet fleet) {
    Copies copies = machine.copies();
    Predicate<Copy> isUp = it -> fleet.isUp(it.host());
    if (copies.current().stream().noneMatch(isUp)) {
      return Optional.empty();
    }
    List<Copy> able = copies.furthest().stream().filter(isUp).toList();
    if (able.isEmpty() || copies.needOperator()) {
      return Optional.of(Advice.olderCopy(machine));
    }
    List<Copy> silent = copies.unreported().stream().filter(isUp.negate()).toList();
    return silent.isEmpty() || machine.isSilentFor(Copies.PATIENCE)
        ? Optional.empty()
        : Optional.of(Advice.unreported(machine, silent));
  }

  /** What a machine waits for that is to continue from a store. */
  private static String recovery(MachineRecord machine, Fleet fleet) {
    List<Copy> usable =
        machine.stores().stream().filter(it -> machine.faultOf(it).isEmpty()).toList();
    String next =
        usable.isEmpty()
            ? Advice.withoutStore(machine, machine.blueprint().orElseThrow())
            : Advice.waitsFor(usable.stream().map(Copy::host), fleet, machine)
                .map(it -> "It continues from its store: " + it)
                .orElse(Advice.storedOn(machine.name(), usable));
    String faults =
        machine.stores().stream()
            .flatMap(it -> machine.faultOf(it).stream())
            .map(it -> "; " + Advice.storeFault(it))
            .collect(Collectors.joining());
    return "it ran on %s%s. %s".formatted(machine.holder().host(), faults, next);
  }
}
