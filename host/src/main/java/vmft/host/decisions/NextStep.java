package vmft.host.decisions;

import java.time.Duration;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Copies;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Fleet;
import vmft.host.records.Holder.Phase;
import vmft.host.records.HostRecord;
import vmft.host.records.Inventory;
import vmft.host.records.KeptCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.ProgressRecord;
import vmft.host.records.Records.Reliance;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;

/** What a host without a replica of a machine does next. Every step is safe to repeat. */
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

  /** The machine runs without a backup: become it. */
  record Join(HostAndPort live) implements NextStep {}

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

  /** A replacing command has powered the machine off, and has ended: ask for a boot as it was. */
  record UndoReplacement() implements NextStep {}

  /** The machine has been removed: delete its files. */
  record CleanUp() implements NextStep {}

  /** Look again later. */
  record Wait(Reason reason) implements NextStep {
    /** Whether the arbiter counts on this host, which has lost what it needs. */
    public boolean lacksFiles(MachineRecord machine, Inventory here) {
      boolean hasCopy = Copy.on(here.host(), machine.currentCopies()).isPresent();
      boolean hasStore = here.currentStore(machine).isPresent();
      return switch (reason) {
        case SAVED_ELSEWHERE -> machine.keepers().contains(here.host());
        case NO_CURRENT_COPY -> hasCopy;
        case NO_GUEST -> hasCopy || hasStore || machine.keepers().contains(here.host());

        default -> false;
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

  /** How long each host is given to act before the next one in turn does. */
  Duration TURN = Duration.ofSeconds(5);

  /** The same for a host that starts a backup, and first fetches the guest. */
  Duration JOIN = Duration.ofSeconds(10);

  /** The same for a host that is up, and has a store to recover. */
  Duration RECOVERY = Duration.ofSeconds(20);

  /** The same for a replacing command, between the power-off and its boot. */
  Duration REPLACEMENT = Duration.ofMinutes(1);

  /**
   * How this host takes part.
   *
   * @param invited whether an operator has typed {@code vmft up} here, so that it needs no turn
   * @param leaving whether it shuts down
   * @param vacant for how long it has seen the machine without a backup
   */
  record Part(boolean invited, boolean leaving, Duration vacant) {}

  /**
   * @param machine {@linkplain MachineRecord#watchedFor as long as this host has watched it}
   * @param holder what the replica at the holder's address says, if it runs this machine
   */
  static NextStep of(
      Fleet fleet,
      MachineRecord machine,
      Inventory here,
      Part part,
      Optional<ReplicaStatus> holder) {
    if (machine.description().isEmpty()) {
      return new Wait(Reason.NOT_DESCRIBED);
    }
    Description description = machine.description().get();
    if (description.wanted() == Wanted.REMOVED) {
      return new CleanUp();
    }
    if (machine.phase() == Phase.RUNNING && here.hasMemoryOf(machine)) {
      return new RecordSaved();
    }
    Copies copies = machine.copies();
    Optional<ProgressRecord> news =
        copies
            .on(here.host())
            .flatMap(own -> here.progress().flatMap(it -> copies.next(own, it, true)));
    if (news.isPresent()) {
      return new Report(news.get());
    }
    if (machine.isHalfReplaced() && machine.silence().compareTo(REPLACEMENT) >= 0) {
      return new UndoReplacement();
    }
    Optional<Fetch> fetch = new Keepers(fleet, machine).stepOf(here);
    if (fetch.isPresent() && !part.leaving()) {
      return fetch.get();
    }
    if (machine.phase() == Phase.OFF) {
      return new Wait(Reason.OFF);
    }
    if (description.wanted() == Wanted.STOPPED) {
      return new Wait(Reason.STOPPED);
    }
    // What an operator has given to a witness must not be stranded there.
    boolean keeps =
        holder.isEmpty()
            && (here.hasMemoryOf(machine)
                || here.currentCopy(machine).isPresent()
                || here.currentStore(machine).isPresent());
    boolean excluded =
        fleet
            .host(here.host())
            .flatMap(HostRecord::facts)
            .filter(it -> it.draining() || (it.witness() && !part.invited() && !keeps))
            .isPresent();
    if (part.leaving() || excluded || !(part.invited() || description.detached())) {
      return new Wait(Reason.NOT_THIS_HOST);
    }
    if (fleet.host(here.host()).filter(HostRecord::hasSickDisk).isPresent()) {
      return new Wait(Reason.SICK_DISK);
    }
    if (machine.phase() == Phase.RUNNING && holder.isPresent()) {
      return beside(fleet, machine, here, part, holder.get());
    }
    if (!machine.currentStores().isEmpty() && !here.hasMemoryOf(machine)) {
      return recover(fleet, machine, description.blueprint().storage(), here);
    }
    return start(fleet, machine, description.blueprint().storage(), here, part.invited());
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

  /** The machine runs elsewhere. */
  private static NextStep beside(
      Fleet fleet, MachineRecord machine, Inventory here, Part part, ReplicaStatus live) {
    if (live.protectionOff()) {
      return new Wait(Reason.PROTECTION_OFF);
    }
    // A replica of another term is not the holder, so this host's copy may still be current.
    if (live.state() != ReplicaState.UNPROTECTED || live.term() != machine.term()) {
      return new Wait(Reason.SPARE);
    }
    if (machine.holder().host().equals(here.host())) {
      return new Wait(Reason.NOT_THIS_HOST);
    }
    int place = fleet.candidates(machine).indexOf(here.host());
    boolean inTurn =
        place >= 0
            && (!here.copies().isEmpty() || part.vacant().compareTo(JOIN.multipliedBy(place)) >= 0);
    return part.invited() || inTurn
        ? new Join(machine.holder().address().orElseThrow())
        : new Wait(Reason.TURN);
  }

  /** No replica answers, and a store has the machine. */
  private static NextStep recover(
      Fleet fleet, MachineRecord machine, Storage storage, Inventory here) {
    Optional<Copy> store = here.currentStore(machine);
    Optional<Copy> copy = here.currentCopy(machine).filter(it -> storage == Storage.COPIES);
    if (store.isEmpty()) {
      return new Wait(Reason.STORED_ELSEWHERE);
    }
    if (storage == Storage.COPIES && copy.isEmpty()) {
      return new Wait(Reason.NO_CURRENT_COPY);
    }
    if (!here.hasGuest()) {
      return new Wait(Reason.NO_GUEST);
    }
    Optional<NextStep> wait = compare(machine, store.get());
    if (wait.isPresent()) {
      return wait.get();
    }
    // Of equal stores the holder's comes first, so that usually only one host does the work.
    Copy first = machine.copies().furthest().get(0);
    boolean hasLead = !first.equals(store.get()) && machine.faultOf(first).isEmpty();
    boolean isUp = fleet.host(first.host()).flatMap(HostRecord::present).isPresent();
    return hasLead && machine.silence().compareTo(isUp ? RECOVERY : TURN) < 0
        ? new Wait(Reason.TURN)
        : new Recover(store.get(), copy);
  }

  /** Empty if the machine may start from this current copy. */
  private static Optional<NextStep> compare(MachineRecord machine, Copy own) {
    Copies copies = machine.copies();
    if (!copies.furthest().contains(own)) {
      return Optional.of(new Wait(Reason.OLDER_COPY));
    }
    boolean waits =
        machine.silence().compareTo(Copies.PATIENCE) < 0
            && copies.unreported().stream().anyMatch(it -> !it.equals(own));
    return waits ? Optional.of(new Wait(Reason.UNREPORTED_COPY)) : Optional.empty();
  }

  /** No replica answers. */
  private static NextStep start(
      Fleet fleet, MachineRecord machine, Storage storage, Inventory here, boolean invited) {
    boolean restart = machine.phase() == Phase.RUNNING;
    boolean resumes = machine.phase() == Phase.SAVED;
    if (resumes && !here.hasMemoryOf(machine)) {
      return new Wait(Reason.SAVED_ELSEWHERE);
    }
    Optional<Copy> copy = here.currentCopy(machine).filter(it -> storage == Storage.COPIES);
    // Otherwise vmft host would start one process after another that only waits out the silence.
    boolean waits = invited || storage == Storage.SHARED || copy.isPresent();
    if (restart && waits && !machine.isLost(Duration.ZERO)) {
      return new Wait(Reason.NO_ANSWER);
    }
    if (restart && storage == Storage.MEMORY) {
      return new Wait(Reason.LOST);
    }
    if (storage == Storage.COPIES && copy.isEmpty()) {
      return new Wait(Reason.NO_CURRENT_COPY);
    }
    if (!here.hasGuest()) {
      return new Wait(Reason.NO_GUEST);
    }
    Optional<NextStep> wait = machine.copies().on(here.host()).flatMap(it -> compare(machine, it));
    if (wait.isPresent()) {
      return wait.get();
    }
    // The holder's host comes first, because it may have saved the memory.
    if (restart && !machine.holder().host().equals(here.host()) && !machine.isLost(TURN)) {
      return new Wait(Reason.TURN);
    }
    // Of two keepers the first one has a lead, so that usually only one does the work.
    boolean follows =
        resumes
            && new Keepers(fleet, machine)
                .hosts().stream()
                    .limit(1)
                    .flatMap(it -> fleet.host(it).stream())
                    .anyMatch(it -> !it.name().equals(here.host()) && it.takesReplicas());
    if (follows && machine.silence().compareTo(RECOVERY) < 0) {
      return new Wait(Reason.TURN);
    }
    return new Start(
        copy, resumes, restart ? Reliance.DESCRIPTION_AND_SILENCE : Reliance.DESCRIPTION);
  }
}
