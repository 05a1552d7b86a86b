package vmft.host.decisions;

import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Inventory;
import vmft.host.records.KeptCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.Obstacle;
import vmft.host.records.ProgressRecord;
import vmft.host.records.Records.Reliance;

/**
 * What a host without a replica of a machine does next; {@link Placement} decides. Every step is
 * safe to repeat.
 */
public sealed interface NextStep {
  /**
   * Claim the next term, and run the machine.
   *
   * @param copy of the disk to use
   * @param resumes whether it continues from the memory that is saved here; otherwise it boots
   */
  record Start(Optional<Copy> copy, boolean resumes, Reliance reliance) implements NextStep {}

  /**
   * Replay this host's store, claim the next term, and continue the machine. It is a takeover from
   * disk, so it needs no silence: a partner that is alive can release nothing without that term.
   *
   * @param copy of the volume that belongs to the store
   */
  record Recover(Copy store, Optional<Copy> copy) implements NextStep {}

  /**
   * The machine lacks a backup: become it.
   *
   * @param second whether it has another one
   */
  record Join(HostAndPort live, boolean second) implements NextStep {}

  /** A replica has saved the machine here and could not tell the arbiter: do that now. */
  record RecordSaved() implements NextStep {}

  /** Tell the arbiter how far this host's copy has come. */
  record Report(ProgressRecord record) implements NextStep {}

  /**
   * The machine does not run, and lacks a second copy: make one here.
   *
   * @param host that has a copy, and offers it {@code at} an address
   * @param files of that copy; its memory is in either of the two that are named
   */
  record Fetch(String host, HostAndPort at, KeptCopy files) implements NextStep {}

  /**
   * A replacing command has powered the machine off, and has ended: ask for the boot.
   *
   * @param blueprint the one that the command wanted, or else the old one
   */
  record EndReplacement(Blueprint blueprint) implements NextStep {}

  /** The machine has been removed: delete its files. */
  record CleanUp() implements NextStep {}

  /** Look again later. */
  record Wait(Reason reason) implements NextStep {
    /** Whether the arbiter counts on this host, which has lost what it needs. */
    public boolean lacksFiles(MachineRecord machine, Inventory here) {
      return missingFiles(machine, here).isPresent();
    }

    /** Which files those are. */
    public Optional<Obstacle.Kind> missingFiles(MachineRecord machine, Inventory here) {
      boolean isKeeper = machine.keepers().contains(here.host());
      boolean hasCopy = Copy.on(here.host(), machine.currentCopies()).isPresent();
      boolean hasStore = here.currentStore(machine).isPresent();
      return switch (reason) {
        case SAVED_ELSEWHERE -> Optional.of(Obstacle.Kind.MISSING_MEMORY).filter(it -> isKeeper);
        case NO_CURRENT_COPY -> Optional.of(Obstacle.Kind.MISSING_VOLUME).filter(it -> hasCopy);
        case NO_GUEST ->
            Optional.of(Obstacle.Kind.MISSING_GUEST).filter(it -> hasCopy || hasStore || isKeeper);
        default -> Optional.empty();
      };
    }
  }

  /** Why a host waits. */
  enum Reason {
    NOT_DESCRIBED,
    /** The guest has powered off. */
    OFF,
    STOPPED,
    /** This host is a witness, drains or shuts down. */
    NOT_THIS_HOST,
    /** This host's disk is full, fails or hangs. */
    SICK_DISK,
    /** This host has reported an obstacle that excludes it. */
    UNFIT,
    /** The machine has a backup, or is getting one. */
    SPARE,
    PROTECTION_OFF,
    /** Another host comes first. */
    TURN,
    /** The holder does not answer this host, but has not been silent for long. */
    NO_ANSWER,
    SAVED_ELSEWHERE,
    /** Another host has the store that continues the machine. */
    STORED_ELSEWHERE,
    /** The machine lived in the memory of hosts that are silent. */
    LOST,
    NO_CURRENT_COPY,
    /** The host of the other current copy has not said yet how far that has come. */
    UNREPORTED_COPY,
    /** This host's copy is rolled back, or the other one has come further. */
    OLDER_COPY,
    NO_GUEST
  }

  /**
   * Whether {@code vmft host} starts a process for this step. That process decides again, and waits
   * out a silence itself, so that it is ready when the time has come.
   */
  default boolean needsProcess(Inventory here) {
    return runsReplica() || (isPending() && here.hasGuest());
  }

  default boolean runsReplica() {
    return this instanceof Start || this instanceof Recover || this instanceof Join;
  }

  /** Whether this host may have to act within seconds. */
  default boolean isPending() {
    return this instanceof Wait wait
        && (wait.reason() == Reason.NO_ANSWER
            || wait.reason() == Reason.TURN
            || wait.reason() == Reason.UNREPORTED_COPY);
  }
}
