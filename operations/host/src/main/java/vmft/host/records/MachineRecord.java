package vmft.host.records;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.core.TimeLimit;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Description.Wanted;
import vmft.host.records.StoreRecord.State;
import vmft.net.LoopbackPorts;

/**
 * A machine, as the arbiter knows it. Decisions begin with its {@code state} and its ranked {@code
 * copies}, which {@link #of} derives from the other components.
 *
 * @param name as operators type it
 * @param term the newest one; 0 if there is none
 * @param backups of that term, at most two
 * @param hasVacancy whether a replica has lately asked for another backup, in order to leave or to
 *     replace one
 * @param lastBackup the host of the last backup of any term; empty if there was none
 * @param silence since the holder or a backup has last repeated its claim
 */
public record MachineRecord(
    String name,
    MachineState state,
    Copies copies,
    Optional<Description> description,
    long term,
    Holder holder,
    List<BackupRecord> backups,
    boolean hasVacancy,
    String lastBackup,
    Duration silence,
    CopyReports reports) {

  /**
   * Replicas repeat their claims every few seconds. After this time without one, both have lost
   * their hosts or the arbiter.
   */
  public static final Duration LOST = TimeLimit.ofSeconds(15);

  static MachineRecord of(
      String name,
      Optional<Description> description,
      long term,
      Holder holder,
      List<BackupRecord> backups,
      boolean hasVacancy,
      String lastBackup,
      Duration silence,
      CopyReports reports) {
    MachineState state = MachineState.of(description, term, holder, silence);
    List<Copy> current = stores(holder, backups);
    current.removeIf(reports::hasLapsed);
    boolean areStores = !current.isEmpty();
    boolean hasVolumes =
        description.filter(it -> it.blueprint().storage() == Storage.COPIES).isPresent();
    if (!areStores && hasVolumes && state != MachineState.REMOVED) {
      current = volumes(holder, backups);
    }
    Copies copies = Copies.rank(current, areStores, reports, lifeOf(description), term);
    return new MachineRecord(
        name,
        state,
        copies,
        description,
        term,
        holder,
        backups,
        hasVacancy,
        lastBackup,
        silence,
        reports);
  }

  public static MachineRecord unknown(String name) {
    return unclaimed(name, Optional.empty());
  }

  /** A machine that has no term yet. */
  public static MachineRecord unclaimed(String name, Optional<Description> description) {
    return unclaimed(name, description, "");
  }

  /** Returns a machine without a term, at a new arbiter that only a backup has written to. */
  static MachineRecord unclaimed(
      String name, Optional<Description> description, String lastBackup) {
    return of(
        name,
        description,
        0,
        new Holder.Off(List.of()),
        List.of(),
        false,
        lastBackup,
        Duration.ZERO,
        CopyReports.NONE);
  }

  /** Returns this record after a claim of this process has won. */
  public MachineRecord claimed(long won, Holder claim) {
    return of(name, description, won, claim, List.of(), false, lastBackup, Duration.ZERO, reports);
  }

  /**
   * Returns this record with its silence limited to this time. The arbiter also counts its own
   * outages as silence, so a host believes only what it has watched without a gap.
   */
  public MachineRecord watchedFor(Duration time) {
    return time.compareTo(silence) < 0
        ? of(name, description, term, holder, backups, hasVacancy, lastBackup, time, reports)
        : this;
  }

  // ---- what operators want ---------------------------------------------------------------------

  /** The description, unless the machine has been removed. */
  public Optional<Description> described() {
    return state == MachineState.REMOVED ? Optional.empty() : description;
  }

  /** The blueprint of that description. */
  public Optional<Blueprint> blueprint() {
    return described().map(Description::blueprint);
  }

  /** Whether the machine has a blueprint with this property. */
  public boolean has(Predicate<Blueprint> property) {
    return blueprint().filter(property).isPresent();
  }

  public boolean isWanted(Wanted goal) {
    return description.isPresent() && description.get().wanted() == goal;
  }

  public boolean isDetached() {
    return described().filter(Description::detached).isPresent();
  }

  public int wantedBackups() {
    return described().map(Description::backups).orElse(1);
  }

  /** What its guest may reach of its host's 127.0.0.1. */
  public LoopbackPorts hostPorts() {
    return described().map(Description::hostPorts).orElse(LoopbackPorts.NONE);
  }

  /** Returns the version of the machine's description, or 0 without one. */
  public long version() {
    return description.map(Description::version).orElse(0L);
  }

  private static String lifeOf(Optional<Description> description) {
    return description.map(it -> it.blueprint().life()).orElse("");
  }

  // ---- replicas --------------------------------------------------------------------------------

  /** Whether a replica holds the newest term. That replica may have died since. */
  public boolean hasReplica() {
    return holder instanceof Holder.Running;
  }

  /** Whether that replica or its backup is on a host. */
  public boolean hasReplicaOn(String host) {
    return hasReplica() && (holder.host().equals(host) || backupHosts().contains(host));
  }

  /** The first of the backups. */
  public Optional<BackupRecord> backup() {
    return backups.stream().findFirst();
  }

  public List<String> backupHosts() {
    return backups.stream().map(BackupRecord::host).toList();
  }

  /** Where the backups listen, by host. */
  public Map<String, HostAndPort> backupAddresses() {
    Map<String, HostAndPort> addresses = new LinkedHashMap<>();
    backups.forEach(it -> it.address().ifPresent(at -> addresses.put(it.host(), at)));
    return addresses;
  }

  /** Where the replica on a host listens. */
  public Optional<HostAndPort> addressOn(String host) {
    return holder.host().equals(host)
        ? holder.address()
        : Optional.ofNullable(backupAddresses().get(host));
  }

  /** Whether that replica has booted the machine, rather than continued it. */
  public boolean wasBooted() {
    return holder instanceof Holder.Running running && running.booted();
  }

  /** Whether the machine is {@link MachineState#LOST}, or would be if it had a description. */
  public boolean isLost() {
    return hasReplica() && isSilentFor(LOST);
  }

  /**
   * Whether the hosts of all replicas have reported that these have ended, so that no silence could
   * prove more. Only hosts with a volume report that.
   */
  public boolean hasEnded() {
    return hasReplica()
        && !copies.areStores()
        && copies.ranked().size() == 1 + backups.size()
        && copies.unreported().isEmpty();
  }

  public boolean isSilentFor(Duration time) {
    return silence.compareTo(time) >= 0;
  }

  /**
   * Whether a command has claimed a boot, and has not written its description yet. That takes two
   * writes only with hosts of release 1.3.
   */
  public boolean hasUnfinishedBoot() {
    return holder instanceof Holder.Boot boot && boot.version() > version();
  }

  /** Whether the machine has no memory, and no host is to boot it. */
  public boolean isOff() {
    return holder instanceof Holder.Off || hasUnfinishedBoot();
  }

  /** Whether it is off, or an operator has stopped it before its boot. */
  public boolean staysOff() {
    return isOff() || (state() == MachineState.BOOTING && isWanted(Wanted.STOPPED));
  }

  // ---- copies ----------------------------------------------------------------------------------

  /** The copies of the disk that have everything that clients were told. */
  public List<Copy> currentCopies() {
    return volumes(holder, backups);
  }

  private static List<Copy> volumes(Holder holder, List<BackupRecord> backups) {
    List<Copy> volumes = new ArrayList<>(holder.copies());
    backups.forEach(it -> it.copy().ifPresent(volumes::add));
    return volumes;
  }

  /** The stores that have everything that clients were told. */
  public List<Copy> currentStores() {
    return copies.areStores() ? copies.current() : List.of();
  }

  /** The stores of the holder and its backup, in this order, also if they have lapsed. */
  public List<Copy> stores() {
    return stores(holder, backups);
  }

  private static List<Copy> stores(Holder holder, List<BackupRecord> backups) {
    List<Copy> stores = new ArrayList<>();
    stores.add(new Copy(holder.host(), holder.store()));
    backups.forEach(it -> stores.add(new Copy(it.host(), it.store())));
    stores.removeIf(it -> it.id().isEmpty());
    return stores;
  }

  /** Returns the record of a store's fault, or empty if the store is kept. */
  public Optional<StoreRecord> faultOf(Copy store) {
    return reports.faultOf(store);
  }

  /** The hosts with the memory and the disk of a machine that does not run. */
  public List<String> keepers() {
    if (holder instanceof Holder.Saved) {
      return Stream.concat(Stream.of(holder.host()), backupHosts().stream()).toList();
    }
    return hasReplica() ? List.of() : copies.current().stream().map(Copy::host).toList();
  }

  /**
   * Whether a boot with this blueprint would find a copy. Copies are kept by life, except the disks
   * of older releases.
   */
  public boolean isFoundWith(Optional<Blueprint> blueprint, Copy copy) {
    return copy.id().equals(Copy.UNNAMED)
        || (blueprint.isPresent()
            && reports.volumes().stream()
                .filter(it -> it.copy().equals(copy))
                .allMatch(it -> it.life().equals(blueprint.get().life())));
  }

  /** The copies of this machine's disk on the hosts without a current one, the newest first. */
  public List<KnownCopy> olderCopies() {
    return reports.volumes().stream()
        .filter(
            it -> described().filter(now -> now.blueprint().life().equals(it.life())).isPresent())
        .filter(
            it -> currentCopies().stream().noneMatch(copy -> copy.host().equals(it.copy().host())))
        .toList();
  }

  /** Returns the hosts with current copies as a text, such as "a or b". */
  public String hostsOfCopies(String conjunction) {
    return currentCopies().stream().map(Copy::host).collect(Collectors.joining(conjunction));
  }

  /** What a host has to write to change the state of its store. */
  public StoreRecord nextRecord(Copy store, State state, String why) {
    long last =
        reports.stores().stream()
            .filter(it -> it.store().host().equals(store.host()))
            .mapToLong(StoreRecord::version)
            .max()
            .orElse(0);
    return new StoreRecord(store, state, why, last + 1);
  }

  /**
   * What a host has to write about the progress of its copy; empty if the arbiter has that already.
   *
   * @param ended see {@link ProgressRecord}
   */
  public Optional<ProgressRecord> nextReport(Copy copy, Progress has, boolean ended) {
    String life = lifeOf(description);
    Optional<ProgressRecord> last = reports.about(copy, life);
    if (last.filter(it -> it.has().equals(has) && it.term() == term && it.ended() == ended)
        .isPresent()) {
      return Optional.empty();
    }
    Progress reached = last.map(ProgressRecord::reached).filter(has::isBehind).orElse(has);
    long version = reports.lastFrom(copy.host()).map(ProgressRecord::version).orElse(0L) + 1;
    return Optional.of(new ProgressRecord(copy, life, has, reached, term, ended, version));
  }
}
