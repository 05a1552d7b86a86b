package vmft.host.decisions;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.host.records.Blueprint;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Copies;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Fleet;
import vmft.host.records.Holder.Phase;
import vmft.host.records.HostDisk;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;
import vmft.host.records.Reach;
import vmft.replica.ReplicaStatus;

/**
 * Whether a machine keeps the promise of PROTECTED: clients are served now, and will be after the
 * loss of any one host. Status, {@code /health}, metrics and events only show this judgement.
 *
 * @param gaps what is missing, the worst first; empty if the machine is protected or stopped
 */
public record Health(Level level, List<Gap> gaps) {
  /** The first word of a status. */
  public enum Level {
    PROTECTED,
    /** Clients are served, but the loss of one host could end that. */
    NOT_PROTECTED,
    /** The machine runs, but clients get no answers. */
    PAUSED,
    /** It should run, and no replica answers. */
    SILENT,
    /** Its guest has powered off. */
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
    BACKUP(Level.NOT_PROTECTED),
    SPARE_VOTE(Level.NOT_PROTECTED),
    SPARE_NETWORK(Level.NOT_PROTECTED),
    SPARE_DISK(Level.NOT_PROTECTED),
    STORE(Level.NOT_PROTECTED),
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
   * @param voting the hosts whose part of the arbiter runs
   * @param holder the replica at the holder's address, if it answers
   * @param backup the same for the backup
   */
  public record Evidence(
      Fleet fleet,
      boolean fresh,
      Set<String> voting,
      Optional<Sighting> holder,
      Optional<Sighting> backup) {}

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
          case STOPPED -> "is STOPPED. To continue it: ./vmft start " + machine;
        };
    return gaps.isEmpty()
        ? machine + " " + state + (level == Level.STOPPED ? "" : ".")
        : "%s %s: %s"
            .formatted(
                machine,
                state,
                gaps.stream().map(Gap::text).collect(Collectors.joining(". Also, ")));
  }

  public static Health of(MachineRecord machine, Evidence seen) {
    boolean stopped = machine.described().filter(it -> it.wanted() == Wanted.STOPPED).isPresent();
    if (stopped && seen.fresh() && machine.phase() != Phase.RUNNING) {
      return new Health(Level.STOPPED, List.of());
    }
    List<Gap> gaps = new ArrayList<>();
    if (!seen.fresh()) {
      gaps.add(new Gap(Kind.ARBITER, Advice.NO_MAJORITY));
    }
    Optional<Sighting> live =
        Stream.concat(seen.holder().stream(), seen.backup().stream())
            .filter(it -> machine.phase() == Phase.RUNNING && it.status().term() >= machine.term())
            .filter(it -> it.status().state().isLive() || it.status().state().isClaiming())
            .max(
                Comparator.<Sighting>comparingLong(it -> it.status().term())
                    .thenComparing(it -> it.status().state().isClaiming()));
    if (live.isPresent()) {
      new Inspection(machine, seen, live.get(), gaps).run();
    } else {
      gaps.add(absence(machine, seen));
    }
    gaps.addAll(hostDisks(machine, seen.fleet(), !gaps.isEmpty()));
    gaps.sort(Comparator.comparing(Gap::kind));
    return new Health(
        gaps.isEmpty() ? Level.PROTECTED : gaps.get(0).kind().level, List.copyOf(gaps));
  }

  /**
   * @param lacksMore whether the machine has other gaps, which any sick disk may be the cause of
   */
  private static List<Gap> hostDisks(MachineRecord machine, Fleet fleet, boolean lacksMore) {
    List<Gap> gaps = new ArrayList<>();
    for (HostRecord host : fleet.hosts()) {
      HostDisk disk = host.disk().orElse(null);
      Optional<Blueprint> user =
          machine
              .described()
              .map(Description::blueprint)
              .filter(it -> it.needsHostDisk() && machine.hasReplicaOn(host.name()));
      if (disk != null && disk.isSick() && (lacksMore || user.isPresent())) {
        gaps.add(new Gap(Kind.HOST_DISK, Advice.sickDisk(host.name(), disk)));
      } else if (disk != null && user.filter(disk::isAlmostFullFor).isPresent()) {
        gaps.add(new Gap(Kind.HOST_DISK, disk.describe(host.name()) + "; make room there"));
      } else if (lacksMore && host.present().isEmpty()) {
        host.facts()
            .flatMap(it -> sickness(host.name(), it))
            .ifPresent(
                it ->
                    gaps.add(
                        new Gap(
                            Kind.HOST_DISK,
                            "the last report of %s said that %s".formatted(host.name(), it))));
      }
    }
    return fleet.isOneComputer() && !gaps.isEmpty() ? gaps.subList(0, 1) : gaps;
  }

  /** It may be the reason why a host has fallen silent. */
  private static Optional<String> sickness(String host, HostFacts last) {
    return last.disk()
        .filter(HostDisk::isSick)
        .map(it -> it.describe(host))
        .or(
            () ->
                Optional.of("the disk of its arbiter fails").filter(it -> last.arbiterDiskSick()));
  }

  private static Gap absence(MachineRecord machine, Evidence seen) {
    if (machine.phase() == Phase.OFF) {
      return new Gap(Kind.POWER, Advice.off(machine));
    }
    Optional<String> choice = choice(machine, seen.fleet());
    if (choice.isPresent()) {
      return new Gap(Kind.REPLICA, choice.get());
    }
    Optional<Storage> storage = machine.described().map(it -> it.blueprint().storage());
    if (!machine.currentStores().isEmpty() && machine.described().isPresent()) {
      return new Gap(Kind.REPLICA, recovery(machine, seen.fleet()));
    }
    boolean saved = machine.phase() == Phase.SAVED;
    boolean waits = machine.phase() == Phase.NEW || (seen.fresh() && machine.isLost(Duration.ZERO));
    boolean copies = storage.equals(Optional.of(Storage.COPIES));
    // What loses data is advised only while no host is up that has it.
    List<HostRecord> able =
        (saved
                ? new Keepers(seen.fleet(), machine).hosts().stream()
                : machine.currentCopies().stream().map(Copy::host))
            .flatMap(it -> seen.fleet().host(it).stream())
            .filter(it -> it.present().isPresent())
            .toList();
    if (saved || (copies && waits)) {
      String lost = saved ? Advice.savedOn(machine) : Advice.noCurrentCopy(machine);
      return new Gap(Kind.REPLICA, able.isEmpty() ? lost : Advice.waitsFor(able, machine));
    }
    if (machine.phase() == Phase.NEW) {
      return new Gap(
          Kind.REPLICA, "it waits for a host to boot it. " + Advice.withoutGuest(machine.name()));
    }
    if (waits && storage.equals(Optional.of(Storage.MEMORY))) {
      return new Gap(Kind.REPLICA, Advice.lost(machine));
    }
    if (waits && storage.isPresent()) {
      return new Gap(
          Kind.REPLICA,
          "it ran on %s, and boots on a host that has run it. %s"
              .formatted(machine.holder().host(), Advice.withoutGuest(machine.name())));
    }
    String next =
        copies
            ? ". After %d s of silence it boots on %s"
                .formatted(MachineRecord.LOST.toSeconds(), machine.hostsOfCopies(" or "))
            : "";
    return new Gap(Kind.REPLICA, "it ran on " + machine.holder().host() + next);
  }

  /** Why the hosts that are up do not start a machine, although they have a current copy. */
  private static Optional<String> choice(MachineRecord machine, Fleet fleet) {
    Copies copies = machine.copies();
    Predicate<Copy> isUp = it -> fleet.host(it.host()).flatMap(HostRecord::present).isPresent();
    if (copies.current().stream().noneMatch(isUp)) {
      return Optional.empty();
    }
    List<Copy> able = copies.furthest().stream().filter(isUp).toList();
    if (able.isEmpty() || copies.needOperator()) {
      return Optional.of(Advice.olderCopy(machine));
    }
    List<Copy> silent = copies.unreported().stream().filter(isUp.negate()).toList();
    return silent.isEmpty() || machine.silence().compareTo(Copies.PATIENCE) >= 0
        ? Optional.empty()
        : Optional.of(Advice.unreported(machine, silent));
  }

  /** What a machine waits for that is to continue from a store. */
  private static String recovery(MachineRecord machine, Fleet fleet) {
    List<Copy> usable =
        machine.stores().stream().filter(it -> machine.faultOf(it).isEmpty()).toList();
    List<HostRecord> able =
        usable.stream()
            .flatMap(it -> fleet.host(it.host()).stream())
            .filter(it -> it.present().isPresent())
            .toList();
    String next;
    if (usable.isEmpty()) {
      next = Advice.withoutStore(machine, machine.described().orElseThrow().blueprint());
    } else if (able.isEmpty()) {
      next = Advice.storedOn(machine.name(), usable);
    } else {
      next = "It continues from its store: " + Advice.waitsFor(able, machine);
    }
    Stream<String> faults =
        machine.stores().stream()
            .flatMap(it -> machine.faultOf(it).stream())
            .map(Advice::storeFault);
    return Stream.of(Stream.of("it ran on " + machine.holder().host()), faults)
            .flatMap(it -> it)
            .collect(Collectors.joining("; "))
        + ". "
        + next;
  }
}
