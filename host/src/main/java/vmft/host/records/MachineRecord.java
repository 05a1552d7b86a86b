package vmft.host.records;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.host.records.StoreRecord.State;

/**
 * A machine, as the arbiter knows it: its description and the facts.
 *
 * @param name as operators type it
 * @param description empty if an older release has started the machine, or none has
 * @param term the newest one; 0 if there is none
 * @param backup of that term
 * @param lastBackup the host of the last backup of any term; empty if there was none
 * @param silence since the holder or that backup has last repeated its claim
 * @param knownCopies on the present hosts, the newest first
 * @param storeRecords at most one for each host, like the next two
 */
public record MachineRecord(
    String name,
    Optional<Description> description,
    long term,
    Holder holder,
    Optional<BackupRecord> backup,
    String lastBackup,
    Duration silence,
    List<KnownCopy> knownCopies,
    List<StoreRecord> storeRecords,
    List<ProgressRecord> progress,
    List<Fork> forks) {
  /**
   * Replicas repeat their claims every few seconds. After this time without one, both have lost
   * their hosts or the arbiter.
   */
  public static final Duration LOST = Duration.ofSeconds(15);

  public static MachineRecord unknown(String name) {
    return unclaimed(name, Optional.empty());
  }

  /** A machine that has no term yet. */
  public static MachineRecord unclaimed(String name, Optional<Description> description) {
    return new MachineRecord(
        name,
        description,
        0,
        Holder.NOBODY,
        Optional.empty(),
        "",
        Duration.ZERO,
        List.of(),
        List.of(),
        List.of(),
        List.of());
  }

  /** The description, unless the machine has been removed. */
  public Optional<Description> described() {
    return description.filter(it -> it.wanted() != Description.Wanted.REMOVED);
  }

  /** The same machine after a claim of this process has won. */
  public MachineRecord claimed(long won, Holder claim) {
    return with(won, claim, Optional.empty(), Duration.ZERO);
  }

  /** 0 without a description. */
  public long version() {
    return description.map(Description::version).orElse(0L);
  }

  /** A boot counts once its description is written; until then the machine is off. */
  public Holder.Phase phase() {
    return holder.phase() == Holder.Phase.NEW && holder.version() > version()
        ? Holder.Phase.OFF
        : holder.phase();
  }

  /** Whether a new arbiter has the machine's description, but does not know yet where it is. */
  public boolean isHalfRecovered() {
    return term == 0 && described().isPresent();
  }

  /** Whether a replacing command has powered the machine off, and has not booted it yet. */
  public boolean isHalfReplaced() {
    return term > 0
        && phase() == Holder.Phase.OFF
        && description.filter(Description::replacing).isPresent();
  }

  /** Whether the holder or its backup is on a host, if they are alive. */
  public boolean hasReplicaOn(String host) {
    return phase() == Holder.Phase.RUNNING
        && (holder.host().equals(host) || backup.map(BackupRecord::host).equals(Optional.of(host)));
  }

  /** The copies of the disk that have everything that clients were told. */
  public List<Copy> currentCopies() {
    List<Copy> copies = new ArrayList<>(holder.copies());
    backup.flatMap(BackupRecord::copy).ifPresent(copies::add);
    return copies;
  }

  /**
   * The hosts with the memory and the disk of a machine that does not run; see {@link
   * vmft.host.decisions.Keepers}.
   */
  public List<String> keepers() {
    return switch (phase()) {
      case RUNNING -> List.of();
      case SAVED ->
          Stream.concat(Stream.of(holder.host()), backup.map(BackupRecord::host).stream()).toList();
      case NEW, OFF -> copies().current().stream().map(Copy::host).toList();
    };
  }

  /** The copies of this machine's disk on the hosts without a current one, the newest first. */
  public List<KnownCopy> olderCopies() {
    return knownCopies.stream()
        .filter(
            it -> described().filter(now -> now.blueprint().life().equals(it.life())).isPresent())
        .filter(
            it -> currentCopies().stream().noneMatch(copy -> copy.host().equals(it.copy().host())))
        .toList();
  }

  public Copies copies() {
    return new Copies(this);
  }

  /** The stores of the holder and its backup, in this order. */
  public List<Copy> stores() {
    List<Copy> stores = new ArrayList<>(0);
    if (!holder.store().isEmpty()) {
      stores.add(new Copy(holder.host(), holder.store()));
    }
    backup
        .filter(it -> !it.store().isEmpty())
        .ifPresent(it -> stores.add(new Copy(it.host(), it.store())));
    return stores;
  }

  /** Those of them that have everything that clients were told. */
  public List<Copy> currentStores() {
    List<Copy> stores = stores();
    for (StoreRecord it : storeRecords) {
      if (it.state() == State.LAPSED) {
        stores.remove(it.store());
      }
    }
    return stores;
  }

  /** Empty if the store is kept. */
  public Optional<StoreRecord> faultOf(Copy store) {
    return storeRecords.stream()
        .filter(it -> it.store().equals(store) && it.state() != State.KEPT)
        .findFirst();
  }

  /** What a host has to write to change the state of its store. */
  public StoreRecord nextRecord(Copy store, State state, String why) {
    long last =
        storeRecords.stream()
            .filter(it -> it.store().host().equals(store.host()))
            .mapToLong(StoreRecord::version)
            .max()
            .orElse(0);
    return new StoreRecord(store, state, why, last + 1);
  }

  /** For example "a or b". */
  public String hostsOfCopies(String conjunction) {
    return currentCopies().stream().map(Copy::host).collect(Collectors.joining(conjunction));
  }

  /** Whether the replicas have been silent for {@link #LOST} and this much longer. */
  public boolean isLost(Duration extra) {
    return holder.phase() == Holder.Phase.RUNNING && silence.compareTo(LOST.plus(extra)) >= 0;
  }

  /**
   * The same machine, silent for at most this long. The arbiter also counts its own outages as
   * silence, so a host believes only what it has watched without a gap.
   */
  public MachineRecord watchedFor(Duration time) {
    return time.compareTo(silence) < 0 ? with(term, holder, backup, time) : this;
  }

  private MachineRecord with(
      long term, Holder holder, Optional<BackupRecord> backup, Duration silence) {
    return new MachineRecord(
        name,
        description,
        term,
        holder,
        backup,
        lastBackup,
        silence,
        knownCopies,
        storeRecords,
        progress,
        forks);
  }
}
