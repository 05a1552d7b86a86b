package vmft.host.decisions;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.core.Program;
import vmft.host.decisions.NextStep.Fetch;
import vmft.host.records.Blueprint;
import vmft.host.records.Copies.Rank;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Fitness;
import vmft.host.records.Fleet;
import vmft.host.records.HostRecord;
import vmft.host.records.Inventory;
import vmft.host.records.KeptCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Obstacle;

/**
 * Decides which hosts keep a machine that does not run. Its last replica leaves one copy. Another
 * host fetches a second one, and records it as the backup of that term. A third host replaces a
 * keeper that drains, is sick or is gone.
 */
public record Keepers(Fleet fleet, MachineRecord machine) {
  /** How long a command waits for a copy. The hosts go on after it has ended. */
  public static final Duration PATIENCE = Duration.ofSeconds(150);

  /** A host that is down keeps its place this long, so that a reboot moves no files. */
  private static final Duration ABSENCE = Duration.ofMinutes(2);

  /** How long each candidate is given before the next one tries, too. */
  private static final Duration FETCH_TURN = Duration.ofMinutes(2);

  /**
   * The machines that do not run, and whose memory or current volume no other host that is up has.
   */
  public static List<String> keptOnlyOn(Fleet fleet, String host) {
    return fleet.machines().values().stream()
        .filter(it -> it.described().isPresent())
        .filter(it -> new Keepers(fleet, it).dependOn(host))
        .map(MachineRecord::name)
        .toList();
  }

  /** The machines that do not run, and of which a host has one of two copies. */
  public static List<String> keptAlsoOn(Fleet fleet, String host) {
    return fleet.names().stream()
        .filter(it -> {
          Keepers keepers = new Keepers(fleet, fleet.machine(it));
          return keepers.hosts().contains(host) && !keepers.dependOn(host);
        })
        .toList();
  }

  /** The members whose copy is not known to be missing or old; the holder's host comes first. */
  public List<String> hosts() {
    return machine.keepers().stream()
        .filter(it -> fleet.host(it).isPresent())
        .filter(
            it -> machine.copies().rankedOn(it).filter(own -> own.rank() != Rank.NEWEST).isEmpty())
        .toList();
  }

  /** Whether a host has a copy, and no other one that is up. */
  public boolean dependOn(String host) {
    return hosts().contains(host)
        && hosts().stream().noneMatch(it -> !it.equals(host) && fleet.isUp(it));
  }

  /** Returns the keepers that need not be replaced. */
  private List<String> staying() {
    return hosts().stream()
        .flatMap(it -> fleet.host(it).stream())
        .filter(it -> !it.isDraining() && !it.hasSickDisk() && it.silence().compareTo(ABSENCE) < 0)
        .map(HostRecord::name)
        .toList();
  }

  /** Whether it has data that no replica is about to use. A separate disk is no file of a host. */
  private boolean isAtRest() {
    boolean stopped = machine.isWanted(Wanted.STOPPED);
    boolean unused =
        switch (machine.state()) {
          case SAVED -> stopped || staying().isEmpty();
          // A guest that up replaces is off only for a moment.
          case OFF, REPLACING ->
              !machine.hasUnfinishedBoot() && (stopped || machine.isSilentFor(MachineRecord.LOST));
          case UNKNOWN, UNDESCRIBED, UNCLAIMED, BOOTING, RUNNING, LOST, REMOVED -> false;
        };
    return unused && !machine.has(Blueprint::hasSeparateDisks);
  }

  /**
   * Whether a host may keep a copy. If the hosts of both replicas shut down, the backup's host
   * keeps the second copy. No other one does, because it would continue a machine for which it has
   * no room.
   */
  private boolean isEligible(HostRecord host, Description description) {
    boolean followed = host.name().equals(machine.lastBackup());
    if (host.isDraining()) {
      return followed && !host.hasSickDisk() && staying().isEmpty() && hosts().size() == 1;
    }
    boolean waitsForHost =
        machine.state() == MachineState.SAVED && description.wanted() == Wanted.RUNNING;
    return host.takesReplicas() && !waitsForHost && (followed || description.detached());
  }

  /** A keeper only stores the machine, so other obstacles do not exclude it. */
  private boolean hasRoom(HostRecord host, Blueprint blueprint) {
    return host.disk().filter(it -> it.isAlmostFullFor(blueprint)).isEmpty()
        && new Fitness(host, machine)
            .reported()
            .filter(it -> it.kind() == Obstacle.Kind.ROOM)
            .isEmpty();
  }

  /** Whether the backup has left this host, and the last replica is about to be saved. */
  public boolean isAboutToNeed(String host) {
    return machine.state() == MachineState.RUNNING
        && !machine.has(Blueprint::hasSeparateDisks)
        && machine.backup().isEmpty()
        && machine.lastBackup().equals(host)
        && !machine.holder().host().equals(host)
        && fleet
            .host(machine.holder().host())
            .filter(it -> it.isDraining() && it.filesAt().isPresent())
            .isPresent();
  }

  /** The keeper that stays, and from which the next copy comes. */
  private Optional<HostRecord> source() {
    return (staying().isEmpty() ? hosts() : staying())
        .stream()
            .flatMap(it -> fleet.host(it).stream())
            .filter(it -> it.filesAt().isPresent())
            .findFirst();
  }

  /**
   * The hosts that could fetch a copy that the machine lacks, the best one first. The files of a
   * machine that is not detached stay on the hosts that an operator has chosen for it.
   */
  public List<String> candidates() {
    if (!isAtRest() || staying().size() > 1 || source().isEmpty()) {
      return List.of();
    }
    Description description = machine.description().orElseThrow();
    return fleet.hosts().stream()
        .filter(it -> it.filesAt().isPresent() && isEligible(it, description))
        .filter(it -> hasRoom(it, description.blueprint()))
        .map(HostRecord::name)
        .filter(it -> !hosts().contains(it))
        .sorted(
            Comparator.comparing((String it) -> fleet.host(it).orElseThrow().isDraining())
                .thenComparing(it -> !it.equals(machine.lastBackup()))
                .thenComparingInt(it -> Fleet.spread(machine.name(), it)))
        .toList();
  }

  /** What a host has to fetch now. */
  Optional<NextStep> stepOf(Inventory here) {
    if (!isAtRest()) {
      return Optional.empty();
    }
    int place = candidates().indexOf(here.host());
    boolean inTurn = place >= 0 && machine.isSilentFor(FETCH_TURN.multipliedBy(place));
    boolean hasLost = machine.keepers().contains(here.host()) && !hasAll(here);
    if (!inTurn && !hasLost) {
      return Optional.empty();
    }
    Stream<HostRecord> sources =
        hasLost ? hosts().stream().flatMap(it -> fleet.host(it).stream()) : source().stream();
    return sources
        .filter(it -> !it.name().equals(here.host()) && isReported(it.name()))
        .<NextStep>flatMap(it -> it.filesAt().map(at -> fetchFrom(it.name(), at)).stream())
        .findFirst();
  }

  private boolean hasAll(Inventory here) {
    boolean hasMemory =
        machine.state() != MachineState.SAVED
            || here.hasMemoryOf(machine)
            || here.currentStore(machine).isPresent();
    boolean hasDisk =
        machine.description().orElseThrow().blueprint().volume().isEmpty()
            || here.currentCopy(machine).isPresent();
    return hasMemory && hasDisk && here.hasGuest();
  }

  /**
   * Whether a host has reported its copy. Only then is it known that its files have not gone back.
   */
  private boolean isReported(String host) {
    return machine.copies().unreported().stream().noneMatch(it -> it.host().equals(host));
  }

  private Fetch fetchFrom(String host, HostAndPort at) {
    Blueprint blueprint = machine.description().orElseThrow().blueprint();
    Optional<String> savedBy =
        Optional.of(machine.holder().replica()).filter(it -> machine.state() == MachineState.SAVED);
    return new Fetch(
        host,
        at,
        new KeptCopy(
            blueprint,
            idOn(host, machine.currentCopies()),
            idOn(host, machine.currentStores()),
            savedBy));
  }

  private static Optional<String> idOn(String host, List<Copy> copies) {
    return Copy.on(host, copies).map(Copy::id);
  }

  /** One sentence for operators; empty if the machine has no data on the hosts. */
  public Optional<String> sentence() {
    List<String> places =
        hosts().stream()
            .flatMap(it -> fleet.host(it).stream())
            .map(it -> it.name() + (it.present().isPresent() ? "" : " (down)"))
            .toList();
    if (machine.keepers().isEmpty()) {
      return Optional.empty();
    }
    String count =
        switch (places.size()) {
          case 0 ->
              Program.named(
                      "It has no usable copy on the hosts, so a start would wait. Bring the newest files back, or accept older ones on their host with ./vmft recover ")
                  + machine.name();
          case 1 -> "It has only 1 copy, on " + places.get(0);
          default ->
              "It has %d copies, on %s".formatted(places.size(), String.join(" and ", places));
        };
    return Optional.of(
        count
            + candidates().stream().findFirst().map("; %s is to fetch one"::formatted).orElse("")
            + (places.size() == 1 ? Advice.withCauses("", fleet.complaints(machine)) : "")
            + ".");
  }
}
