package vmft.host.decisions;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import vmft.core.TimeLimit;
import vmft.host.decisions.NextStep.Reason;
import vmft.host.decisions.NextStep.Start;
import vmft.host.decisions.NextStep.Wait;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Copies;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Fitness;
import vmft.host.records.Fleet;
import vmft.host.records.HostDisk;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.Inventory;
import vmft.host.records.KnownCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Obstacle;
import vmft.host.records.Records.Reliance;
import vmft.mail.ServicesReport;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;

/**
 * Decides which host starts a machine, and which becomes its backup. Every host without a replica
 * of the machine asks for its own {@link NextStep}.
 *
 * <p>After a power cut, the machine starts on the host with the newest of its {@link Copies}. If
 * the copies are equal, or the disk is shared, the last primary's host has a head start. See {@link
 * #restart}, and {@link #recover} for a durable machine. If two hosts still try at once, only one
 * wins the next term.
 *
 * @param machine {@linkplain MachineRecord#watchedFor as long as this host has watched it}
 * @param hasEnded see {@link MachineRecord#hasEnded}
 * @param live what the replica at the holder's address says, if it runs this machine
 * @param vacant for how long this host has seen the machine without a backup
 * @param usedBytes of the running machine's volume; 0 if that is unknown
 * @param invited whether an operator has typed {@code vmft up} here, so that it needs no turn
 * @param leaving whether this host shuts down
 */
public record Placement(
    Fleet fleet,
    MachineRecord machine,
    boolean hasEnded,
    Inventory here,
    Optional<ReplicaStatus> live,
    Duration vacant,
    long usedBytes,
    boolean invited,
    boolean leaving) {

  /** How long each host is given to act before the next one in turn does. */
  public static final Duration START_TURN = TimeLimit.ofSeconds(5);

  /** How long each host is given to start a backup, for which it first fetches the guest. */
  public static final Duration JOIN_TURN = TimeLimit.ofSeconds(10);

  /** How long a host is given if it is up, and has a store or saved memory to load. */
  public static final Duration RECOVERY = TimeLimit.ofSeconds(20);

  /** The time for the claim of a backup that has joined too late to be recorded. */
  private static final Duration LAST_CLAIM = Duration.ofMillis(900);

  /** How long a command that replaces a machine is given between the power-off and its boot. */
  private static final Duration COMMAND = TimeLimit.ofSeconds(15);

  /** How long a host is given to boot such a command's guest. After that, the old guest boots. */
  public static final Duration REPLACEMENT = TimeLimit.ofMinutes(1);

  /** The longest wait for a host with a recent copy of the volume. */
  public static final Duration MAX_WAIT_FOR_COPY = Duration.ofMinutes(1);

  /** The longest time for which services boot without a backup; see {@link #isHeadStart}. */
  public static final Duration HEAD_START = TimeLimit.ofSeconds(20);

  /** What a gigabit link carries. */
  private static final long COPIED_PER_SECOND = 100 << 20;

  public NextStep nextStep() {
    return switch (machine.state()) {
      case UNKNOWN, UNDESCRIBED -> new Wait(Reason.NOT_DESCRIBED);
      case REMOVED -> new NextStep.CleanUp();
      case UNCLAIMED -> new Wait(Reason.OFF);
      case OFF -> report().or(this::fetch).orElse(new Wait(Reason.OFF));
      case REPLACING ->
          report().or(this::endReplacement).or(this::fetch).orElse(new Wait(Reason.OFF));
      case BOOTING -> report().or(this::stayOut).orElseGet(this::boot);
      case SAVED -> report().or(this::fetch).or(this::stayOut).orElseGet(this::resume);
      case RUNNING, LOST ->
          here.hasMemoryOf(machine)
              ? new NextStep.RecordSaved()
              : report().or(this::stayOut).or(() -> live.map(this::join)).orElseGet(this::restart);
    };
  }

  // ---- steps without a replica; each is empty unless it is due ---------------------------------

  /** The other hosts need the progress of this host's copy to rank their own. */
  private Optional<NextStep> report() {
    Optional<Copy> own = machine.copies().on(here.host());
    return here.progress()
        .flatMap(has -> own.flatMap(copy -> machine.nextReport(copy, has, true)))
        .map(NextStep.Report::new);
  }

  private Optional<NextStep> fetch() {
    return leaving ? Optional.empty() : new Keepers(fleet, machine).stepOf(here);
  }

  /** A host never boots a guest that gives the volume up; that needs the operator's command. */
  private Optional<NextStep> endReplacement() {
    boolean hasNewestCopy =
        volume().isPresent()
            && machine.copies().rankedOn(here.host()).flatMap(this::waitForNewerCopy).isEmpty();
    boolean couldBootNext =
        here.hasNextGuest()
            && stayOut().isEmpty()
            && (storage() != Storage.COPIES || hasNewestCopy);
    return machine
        .description()
        .flatMap(Description::next)
        .filter(it -> storage() != Storage.COPIES || it.storage() == Storage.COPIES)
        .filter(it -> fleet.conflict(machine.name(), it).isEmpty())
        .filter(it -> couldBootNext && machine.isSilentFor(COMMAND))
        .or(() -> machine.blueprint().filter(it -> machine.isSilentFor(REPLACEMENT)))
        .map(NextStep.EndReplacement::new);
  }

  /**
   * Returns why this host stays out, or empty if the machine should run and this host may have a
   * replica of it.
   */
  private Optional<NextStep> stayOut() {
    Optional<HostRecord> host = fleet.host(here.host());
    boolean excluded = host.flatMap(HostRecord::facts).filter(this::isExcluded).isPresent();
    return waitIf(machine.isWanted(Wanted.STOPPED), Reason.STOPPED)
        .or(() -> waitIf(leaving || excluded, Reason.NOT_THIS_HOST))
        .or(() -> waitIf(!invited && !machine.isDetached(), Reason.NOT_THIS_HOST))
        .or(() ->
            waitIf(
                host.flatMap(HostRecord::disk).filter(HostDisk::isUnusable).isPresent(),
                Reason.SICK_DISK))
        .or(() -> waitIf(hasReported(Obstacle.Kind.NETWORK), Reason.UNFIT));
  }

  private Optional<Fitness> fitness() {
    return fleet.fitness(here.host(), machine);
  }

  private boolean hasReported(Obstacle.Kind kind) {
    return fitness().flatMap(Fitness::reported).filter(it -> it.kind() == kind).isPresent();
  }

  /** Free memory does not count, because the process that asks here has taken some of it. */
  private boolean cannotJoin() {
    return hasReported(Obstacle.Kind.ROOM)
        || fitness()
            .flatMap(Fitness::obstacle)
            .filter(it -> it.kind().isReported() && it.effect() == Obstacle.Effect.EXCLUDES)
            .isPresent();
  }

  /**
   * A witness starts a machine whose data it has, because that would be stranded otherwise. If the
   * data should be here and is gone, it must report that like any other host.
   */
  private boolean isExcluded(HostFacts host) {
    return host.draining() || (host.witness() && !invited && (live.isPresent() || !keepsData()));
  }

  private boolean keepsData() {
    return here.hasMemoryOf(machine)
        || machine.keepers().contains(here.host())
        || Copy.on(here.host(), machine.currentCopies()).isPresent()
        || here.currentStore(machine).isPresent();
  }

  // ---- steps with a replica --------------------------------------------------------------------

  /** The machine runs, and answers. */
  private NextStep join(ReplicaStatus status) {
    if (status.protectionOff()) {
      return new Wait(Reason.PROTECTION_OFF);
    }
    if (cannotJoin()) {
      return new Wait(Reason.UNFIT);
    }
    // A replica of another term is not the holder, so this host's copy may still be current.
    if (!needsBackup(fleet, machine, status) || status.term() != machine.term()) {
      return new Wait(Reason.SPARE);
    }
    boolean second = status.state() == ReplicaState.PRIMARY;
    if (isHoldersHost() || (second && machine.hasReplicaOn(here.host()))) {
      return new Wait(Reason.NOT_THIS_HOST);
    }
    String slow = status.roster().slowHost();
    List<String> candidates =
        second ? fleet.candidatesForSecond(machine) : fleet.candidates(machine);
    String silent = status.roster().silentHost();
    // A host that has fallen silent may have a link that flaps. Only a large copy is worth that
    // risk.
    boolean avoidsSilent =
        !hasLargeVolume()
            && candidates.stream()
                .anyMatch(it -> !it.equals(silent) && !it.equals(slow) && fleet.isFit(it, machine));
    Predicate<String> isAvoided = it -> it.equals(slow) || (avoidsSilent && it.equals(silent));
    int place =
        candidates.stream()
            .sorted(Comparator.comparing(isAvoided::test))
            .toList()
            .indexOf(here.host());
    boolean isFavoured =
        !here.copies().isEmpty()
            && !isAvoided.test(here.host())
            && !fleet.hasBrokenLink(here.host())
            && fleet.isFit(here.host(), machine);
    Duration turn = waitForRecentCopy(slow).plus(JOIN_TURN.multipliedBy(isFavoured ? 0 : place));
    boolean inTurn = place >= 0 && vacant.compareTo(turn) >= 0;
    return invited || inTurn
        ? new NextStep.Join(machine.holder().address().orElseThrow(), second)
        : new Wait(Reason.TURN);
  }

  /**
   * A second backup joins only beside a recorded one, so every host knows which copies are current.
   */
  public static boolean needsBackup(Fleet fleet, MachineRecord machine, ReplicaStatus live) {
    return live.state() == ReplicaState.UNPROTECTED
        || (live.state() == ReplicaState.PRIMARY
            && live.roster().hasRoomForSecond()
            && fleet.wantsSecondBackup(machine));
  }

  /**
   * Whether a host whose replica would start cold still lets the services boot alone. A backup that
   * joins during the boot has to replay it, and doubles the time until they answer.
   *
   * <p>The first host in turn waits until a service runs or fails, and has taken the clients that
   * have waited for it, at most for {@link #HEAD_START}. The turns of the others begin after that
   * limit, so that only one host starts the first backup.
   *
   * @param place of this host among the candidates, from 0
   * @param hadPartner whether the live replica has ever had a backup
   * @param services what the guest has reported to the live replica
   * @param vacant for how long this host has seen the machine without a backup
   */
  public static boolean isHeadStart(
      MachineRecord machine,
      int place,
      boolean hadPartner,
      Optional<ServicesReport> services,
      int waitingClients,
      Duration vacant) {
    if (hadPartner || !machine.wasBooted() || !machine.blueprint().orElseThrow().hasServices()) {
      return false;
    }
    boolean serviceRuns =
        services.stream()
            .flatMap(it -> it.services().stream())
            .anyMatch(it -> it.runs() || it.hasProblem());
    return !(place == 0 && serviceRuns && waitingClients == 0)
        && vacant.compareTo(HEAD_START.plus(JOIN_TURN.multipliedBy(Math.max(0, place)))) < 0;
  }

  /**
   * The host with the most recent copy of a large volume needs only what has changed. So the others
   * wait for it as long as their own copy would take, which at most doubles the time without a
   * backup if that host never returns.
   */
  private Duration waitForRecentCopy(String slowHost) {
    Duration copy =
        Duration.ofSeconds(Math.min(MAX_WAIT_FOR_COPY.toSeconds(), usedBytes / COPIED_PER_SECOND));
    boolean waits =
        machine.olderCopies().stream()
            .findFirst()
            .map(KnownCopy::copy)
            .flatMap(it -> fleet.host(it.host()))
            .filter(it -> !it.name().equals(here.host()) && !it.isDraining() && !it.hasSickDisk())
            .filter(it -> it.present().isEmpty() || fleet.isFit(it.name(), machine))
            .filter(it -> !it.name().equals(slowHost) && !fleet.hasBadLink(it.name()))
            .filter(it -> it.silence().compareTo(copy) < 0)
            .isPresent();
    return waits && hasLargeVolume() ? copy : Duration.ZERO;
  }

  /** Whether a full copy of the volume takes longer than a turn. */
  private boolean hasLargeVolume() {
    return usedBytes / COPIED_PER_SECOND >= START_TURN.toSeconds();
  }

  /** An operator has asked for a boot. */
  private NextStep boot() {
    return machine.copies().areStores()
        ? recover()
        : startAfter(Duration.ZERO, new Start(volume(), false, Reliance.DESCRIPTION));
  }

  /** The machine is saved. The first keeper has a head start, so that only one loads the memory. */
  private NextStep resume() {
    if (!here.hasMemoryOf(machine)) {
      return machine.copies().areStores() ? recover() : new Wait(Reason.SAVED_ELSEWHERE);
    }
    List<String> keepers = new Keepers(fleet, machine).hosts();
    boolean follows =
        keepers.stream()
            .findFirst()
            .filter(it -> !it.equals(here.host()) && fleet.isFit(it, machine))
            .isPresent();
    return startAfter(
        follows ? RECOVERY : Duration.ZERO, new Start(volume(), true, Reliance.DESCRIPTION));
  }

  /** The holder does not answer. Once the machine is lost, it boots from its disk. */
  private NextStep restart() {
    if (machine.copies().areStores()) {
      return recover();
    }
    if (hasEnded) {
      return startAfter(
          isHoldersHost() ? LAST_CLAIM : LAST_CLAIM.plus(START_TURN),
          new Start(volume(), false, Reliance.DESCRIPTION));
    }
    // NO_ANSWER makes vmft host start a process, which is useless on a host without the disk.
    boolean hasDisk = storage() == Storage.SHARED || volume().isPresent();
    if (machine.state() == MachineState.RUNNING && (hasDisk || invited)) {
      return new Wait(Reason.NO_ANSWER);
    }
    if (storage() == Storage.MEMORY) {
      return new Wait(Reason.LOST);
    }
    // The holder's host comes first, because it may have saved the memory.
    return startAfter(
        isHoldersHost() ? MachineRecord.LOST : MachineRecord.LOST.plus(START_TURN),
        new Start(volume(), false, Reliance.DESCRIPTION_AND_SILENCE));
  }

  /** No replica answers, and a store has the machine. Of equal stores the holder's comes first. */
  private NextStep recover() {
    Optional<Copy> store = here.currentStore(machine);
    if (store.isEmpty()) {
      return new Wait(Reason.STORED_ELSEWHERE);
    }
    Duration headStart =
        machine.copies().furthest().stream()
            .findFirst()
            .filter(first -> !first.equals(store.get()) && machine.faultOf(first).isEmpty())
            .map(first -> fleet.isUp(first.host()) ? RECOVERY : START_TURN)
            .orElse(Duration.ZERO);
    return startAfter(headStart, new NextStep.Recover(store.get(), volume()));
  }

  /** What every start needs: the files, the newest copy, and this host's turn after a silence. */
  private NextStep startAfter(Duration silence, NextStep start) {
    return waitIf(storage() == Storage.COPIES && volume().isEmpty(), Reason.NO_CURRENT_COPY)
        .or(() -> waitIf(!here.hasGuest(), Reason.NO_GUEST))
        .or(() -> machine.copies().rankedOn(here.host()).flatMap(this::waitForNewerCopy))
        .or(() -> waitIf(!machine.isSilentFor(silence), Reason.TURN))
        .orElse(start);
  }

  private Optional<NextStep> waitForNewerCopy(Copies.Ranked own) {
    boolean awaitsReport =
        !machine.isSilentFor(Copies.PATIENCE)
            && !machine.copies().unreported().stream().allMatch(own.copy()::equals);
    return switch (own.rank()) {
      case NEWEST, DAMAGED -> waitIf(awaitsReport, Reason.UNREPORTED_COPY);
      case BEHIND, ROLLED_BACK -> Optional.of(new Wait(Reason.OLDER_COPY));
    };
  }

  private static Optional<NextStep> waitIf(boolean applies, Reason reason) {
    return applies ? Optional.of(new Wait(reason)) : Optional.empty();
  }

  private boolean isHoldersHost() {
    return machine.holder().host().equals(here.host());
  }

  private Storage storage() {
    return machine.blueprint().orElseThrow().storage();
  }

  /** This host's volume, if it is current. */
  private Optional<Copy> volume() {
    return here.currentCopy(machine).filter(it -> storage() == Storage.COPIES);
  }
}
