package vmft.host.records;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.host.records.Blueprint.Storage;

/**
 * Decides which copy of a machine may start, and which may be deleted. The arbiter says which
 * copies are current, but their files may have come back from a backup. So each host reports the
 * {@link Progress} of its own.
 */
public record Copies(MachineRecord machine) {
  /** How long a start waits for the host of the other current copy. */
  public static final Duration PATIENCE = Duration.ofSeconds(20);

  /** The recorded term of a volume that is current, until its host has reported its progress. */
  public static final long UNREPORTED = 1;

  /** Terms grow by this much only at the boot of a forgotten machine, which takes the clock's. */
  private static final long LEAP = 10_000;

  /** Whether the machine would start from a store, rather than from a volume. */
  public boolean areStores() {
    return !machine.currentStores().isEmpty();
  }

  /** The current stores, or else the current volumes; the holder's comes first. */
  public List<Copy> current() {
    if (areStores()) {
      return machine.currentStores();
    }
    return machine.described().filter(it -> it.blueprint().storage() == Storage.COPIES).isPresent()
        ? machine.currentCopies()
        : List.of();
  }

  public Optional<Copy> on(String host) {
    return Copy.on(host, current());
  }

  // ---- reports ---------------------------------------------------------------------------------

  private String life() {
    return machine.description().map(it -> it.blueprint().life()).orElse("");
  }

  private Optional<ProgressRecord> lastOf(String host) {
    for (ProgressRecord last : machine.progress()) {
      if (last.copy().host().equals(host)) {
        return Optional.of(last);
      }
    }
    return Optional.empty();
  }

  private Optional<ProgressRecord> about(Copy copy) {
    return lastOf(copy.host()).filter(it -> it.copy().equals(copy) && it.life().equals(life()));
  }

  /** What a copy's host has said since its replica has ended. */
  public Optional<ProgressRecord> report(Copy copy) {
    return about(copy).filter(it -> it.ended() && it.term() == machine.term());
  }

  /** The record that a host has to write about its copy; empty if the arbiter has it already. */
  public Optional<ProgressRecord> next(Copy copy, Progress has, boolean ended) {
    Optional<ProgressRecord> last = about(copy);
    if (last.filter(
            it -> it.has().equals(has) && it.term() == machine.term() && it.ended() == ended)
        .isPresent()) {
      return Optional.empty();
    }
    Progress reached =
        Collections.max(List.of(has, last.map(ProgressRecord::reached).orElse(Progress.NONE)));
    long version = lastOf(copy.host()).map(ProgressRecord::version).orElse(0L) + 1;
    return Optional.of(
        new ProgressRecord(copy, life(), has, reached, machine.term(), ended, version));
  }

  // ---- starting --------------------------------------------------------------------------------

  /** The current copies whose hosts have not reported them. */
  public List<Copy> unreported() {
    return current().stream().filter(it -> report(it).isEmpty()).toList();
  }

  /** A store that cannot be read is left to its recovery, which says what is wrong with it. */
  private boolean isRolledBack(Copy copy) {
    return report(copy)
        .filter(it -> it.has().isBehind(it.reached()))
        .filter(it -> !areStores() || !it.has().equals(Progress.NONE))
        .isPresent();
  }

  /** The current copies that are not known to be rolled back, or behind another usable one. */
  public List<Copy> furthest() {
    List<Copy> intact = current().stream().filter(it -> !isRolledBack(it)).toList();
    Progress most =
        intact.stream()
            .filter(it -> machine.faultOf(it).isEmpty())
            .flatMap(it -> report(it).stream())
            .map(ProgressRecord::has)
            .max(Progress::compareTo)
            .orElse(Progress.NONE);
    return intact.stream()
        .filter(copy -> report(copy).filter(it -> it.has().isBehind(most)).isEmpty())
        .toList();
  }

  /** Whether nothing is known against the current copy on a host, if it has one. */
  public boolean isUsableOn(String host) {
    return on(host).stream()
        .allMatch(it -> furthest().contains(it) && machine.faultOf(it).isEmpty() && !isMissing(it));
  }

  /** Whether only an operator can choose a copy, because the usable ones are rolled back. */
  public boolean needOperator() {
    return current().stream().anyMatch(this::isRolledBack)
        && furthest().stream().allMatch(it -> machine.faultOf(it).isPresent() || isMissing(it));
  }

  private boolean isMissing(Copy copy) {
    return report(copy)
        .filter(it -> it.has().equals(Progress.NONE) && it.has().isBehind(it.reached()))
        .isPresent();
  }

  /** What a host records before it starts the machine from its copy. */
  public List<Fork> forks(String host) {
    Progress from = on(host).flatMap(this::report).map(ProgressRecord::has).orElse(Progress.NONE);
    Stream<Fork> compared = current().stream().map(it -> new Fork(it, from, machine.term() + 1));
    // A volume whose store has lapsed is still current, but does not compare with a store.
    Stream<Fork> lapsed =
        machine.currentCopies().stream()
            .filter(it -> areStores() && on(it.host()).isEmpty())
            .map(it -> new Fork(it, Progress.NONE, machine.term() + 1));
    return Stream.concat(compared, lapsed).filter(it -> !it.left().host().equals(host)).toList();
  }

  // ---- deleting --------------------------------------------------------------------------------

  /** The fork that has left this host's copy behind, unless that has been current since. */
  public Optional<Fork> forkOn(String host) {
    return machine.forks().stream()
        .filter(it -> it.left().host().equals(host))
        .filter(fork -> lastOf(host).filter(it -> it.term() >= fork.term()).isEmpty())
        .findFirst();
  }

  /**
   * Why a host's copies may have data that the machine lacks. They may be deleted or overwritten
   * only if this is empty.
   *
   * @param recordedTerm the last one that the arbiter has heard of from that host, as its files say
   * @param left the progress of the copy that {@link #forkOn} names
   */
  public Optional<String> reasonToKeep(String host, long recordedTerm, Progress left) {
    boolean known = machine.knownCopies().stream().anyMatch(it -> it.copy().host().equals(host));
    // A late report to the old arbiter may have reached the new one.
    long heard =
        lastOf(host)
            .map(ProgressRecord::term)
            .filter(it -> machine.term() - it < LEAP)
            .orElse(known ? UNREPORTED : 0);
    if (heard < recordedTerm) {
      return Optional.of("the arbiter has forgotten it");
    }
    return forkOn(host)
        .filter(fork -> fork.from().isBehind(left))
        .map(fork -> "it may be newer than the copy from which the machine has started");
  }
}
