package vmft.host.decisions;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import vmft.core.TimeLimit;
import vmft.host.records.Blueprint;
import vmft.host.records.Description;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.protocol.ReplicaState;

/**
 * What a running replica does next about the operators' commands. Before one leaves, {@link Relief}
 * may find it a replacement.
 */
public enum Duty {
  CONTINUE,
  /** Let the backup take over. */
  HAND_OVER,
  /** Win the next term, which ends the backup. */
  DROP_BACKUP,
  /** Ask the live replica to do that. If it has just died, this backup takes over instead. */
  ASK_TO_BE_DROPPED,
  /** Write the machine's memory to this host's disk, and end. */
  SAVE,
  /** End at once. */
  END;

  /** Why a host gives up its replicas. */
  public enum Departure {
    NONE,
    /** The host's disk is sick, and the machine needs one. */
    SICK_DISK,
    /** An operator empties it, and waits as long as that takes. */
    DRAINING,
    /** The host shuts down, and kills what has not ended within two minutes. */
    SHUTTING_DOWN
  }

  /** Lets every candidate have its turn at becoming the backup. */
  private static final Duration SUCCESSOR = TimeLimit.ofSeconds(30);

  /** A waiting {@code vmft up} joins at once, so a longer wait would bring no backup. */
  private static final Duration INVITED_SUCCESSOR = TimeLimit.ofSeconds(3);

  /**
   * How long a replica waits for the arbiter's verdict. That is longer than an election of the
   * arbiter.
   */
  private static final Duration VERDICT = TimeLimit.ofSeconds(5);

  /**
   * How long a backup waits without a majority. It ends first, so that the primary can save the
   * machine.
   */
  private static final Duration BACKUP_PATIENCE = TimeLimit.ofSeconds(15);

  private static final Duration PRIMARY_PATIENCE = TimeLimit.ofSeconds(30);

  /** Leaves half of the time of a shutdown for saving. */
  private static final Duration SHUTDOWN = TimeLimit.ofSeconds(60);

  /**
   * A running replica.
   *
   * @param life see {@link Blueprint#life}
   * @param inState for how long it has been in this state while its host departs
   * @param departing for how long its host has been departing
   */
  public record Replica(
      String life, ReplicaState state, Departure departure, Duration inState, Duration departing) {}

  /**
   * @param machine as last read, which may be long ago
   */
  public static Duty of(Fleet fleet, MachineRecord machine, Replica replica) {
    Optional<Description> description = machine.description();
    if (description.filter(it -> isRemoved(it, replica.life())).isPresent()) {
      return END;
    }
    if (machine.isWanted(Wanted.STOPPED)) {
      switch (replica.state()) {
        case PRIMARY -> {
          return DROP_BACKUP;
        }
        case UNPROTECTED, ADDING_BACKUP -> {
          return SAVE;
        }
        default -> {}
      }
    }
    return switch (replica.departure()) {
      case NONE -> CONTINUE;
      case SICK_DISK -> leavingDisk(fleet, machine, replica.state());
      case DRAINING, SHUTTING_DOWN -> departing(fleet, machine, replica);
    };
  }

  /**
   * The description that a live replica has to write again. There are three causes:
   *
   * <ul>
   *   <li>The arbiter has lost its data, and has no description.
   *   <li>An operator has created another machine of this name at such an arbiter, and may have
   *       removed it again. This replica holds the newest term, so its machine wins, and the other
   *       machine's files are set aside.
   *   <li>A replica of an earlier boot has written its outdated settings.
   * </ul>
   *
   * @param own the last description that the replica has read of its own machine
   */
  public static Optional<Description> descriptionToRestore(
      MachineRecord machine, Description own, String replica) {
    if (machine.description().isEmpty()) {
      return Optional.of(own);
    }
    String life = own.blueprint().life();
    return machine
        .description()
        .filter(it -> !it.blueprint().runsLike(own.blueprint()) && !isRemoved(it, life))
        .filter(it -> machine.hasReplica() && machine.holder().replica().equals(replica))
        .map(it ->
            it.changed(
                it.wanted() == Wanted.REMOVED ? own.wanted() : it.wanted(),
                own.detached(),
                own.blueprint()));
  }

  private static boolean isRemoved(Description description, String life) {
    Blueprint blueprint = description.blueprint();
    return blueprint.formerLives().contains(life)
        || (description.wanted() == Wanted.REMOVED && blueprint.life().equals(life));
  }

  /**
   * Returns the duty of a replica whose disk is sick. Without a spare host it stays, because it
   * still protects the machine's memory.
   */
  private static Duty leavingDisk(Fleet fleet, MachineRecord machine, ReplicaState state) {
    List<String> able =
        fleet.candidates(machine).stream().filter(it -> fleet.isFit(it, machine)).toList();
    List<String> backups = machine.backupHosts();
    if (backups.size() < 2 && backups.containsAll(able)) {
      return CONTINUE;
    }
    return switch (state) {
      case PRIMARY -> {
        if (backups.isEmpty()) {
          yield CONTINUE; // it has not said yet that it could take over
        }
        yield backups.stream()
                .allMatch(host ->
                    fleet.host(host).filter(it -> it.hasSickDisk() || it.isDraining()).isPresent())
            ? DROP_BACKUP
            : HAND_OVER;
      }
      case BACKUP -> ASK_TO_BE_DROPPED;
      default -> CONTINUE;
    };
  }

  private static Duty departing(Fleet fleet, MachineRecord machine, Replica replica) {
    boolean urgent = replica.departure() == Departure.SHUTTING_DOWN;
    Predicate<Duration> after = time -> replica.inState().compareTo(time) >= 0;
    boolean overdue = urgent && replica.departing().compareTo(SHUTDOWN) >= 0;
    return switch (replica.state()) {
      case PRIMARY -> {
        if (urgent && after.test(PRIMARY_PATIENCE)) {
          // A backup cannot save, so it must not be left alone while it cannot take over. If it
          // can, the primary refuses to save, and the backup takes over as after a failure.
          yield after.test(PRIMARY_PATIENCE.plus(BACKUP_PATIENCE)) ? END : SAVE;
        }
        boolean backupStays =
            machine.backups().isEmpty()
                || !machine.backupHosts().stream().allMatch(fleet::isDraining);
        yield backupStays ? HAND_OVER : DROP_BACKUP;
      }
      case UNPROTECTED -> {
        boolean detached = machine.description().filter(Description::detached).isPresent();
        boolean hopeless =
            detached && fleet.candidates(machine).isEmpty() && !fleet.hasJustLostAHost();
        yield overdue || hopeless || after.test(detached ? SUCCESSOR : INVITED_SUCCESSOR)
            ? SAVE
            : CONTINUE;
      }
      case ADDING_BACKUP -> overdue ? SAVE : CONTINUE;
      case CLAIMING_TO_STAY_LIVE -> urgent && after.test(VERDICT) ? SAVE : CONTINUE;
      case BACKUP -> urgent && after.test(BACKUP_PATIENCE) ? END : ASK_TO_BE_DROPPED;
      case PAIRING, JOINING -> END;
      case CLAIMING_TO_TAKE_OVER -> overdue ? END : CONTINUE;
      case HANDING_OVER, AWAITING_HEIR, REJOINING, CATCHING_UP, POWERED_OFF, HALTED -> CONTINUE;
    };
  }
}
