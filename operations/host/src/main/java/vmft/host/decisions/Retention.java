package vmft.host.decisions;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.host.records.Copies;
import vmft.host.records.Copy;
import vmft.host.records.Fleet;
import vmft.host.records.Fork;
import vmft.host.records.Holder;
import vmft.host.records.MachineRecord;
import vmft.host.records.Progress;
import vmft.host.records.ProgressRecord;

/**
 * Decides whether a host may delete or overwrite its old copy of a machine. {@link
 * vmft.host.loops.Disposal} asks before every start, join and fetch.
 *
 * <p>A copy may go only if the machine has everything that the copy has. That is normally so: a
 * copy stops being current when a replica wins a term without it, and that replica has all that
 * clients were told. The argument fails in three cases, and the host then sets its copy aside:
 *
 * <ol>
 *   <li>The arbiter has lost its data, so the present terms may not descend from the copy's.
 *   <li>The machine has started from another host's files, which had not come as far. Each such
 *       start records a {@link Fork}.
 *   <li>One of these has happened while the copy was away, and its host has reported other files
 *       since. The arbiter's records then describe those.
 * </ol>
 */
public record Retention(MachineRecord machine, String host) {
  /** The recorded term of a volume that is current, until its host has reported its progress. */
  public static final long UNREPORTED = 1;

  /** The recorded term of files that must be kept, whatever the arbiter says. */
  public static final long FORGOTTEN = Long.MAX_VALUE;

  /**
   * A machine that the arbiter has forgotten takes the clock's seconds as its next term. A report
   * from this many terms ago was therefore meant for the old arbiter, and has arrived late.
   */
  private static final long TERMS_OF_OLD_ARBITER = 10_000;

  /**
   * Why this host's copies may have data that the machine lacks; empty if they may be deleted.
   *
   * @param recordedTerm the last term that this host has reported, as its own files say
   * @param left the progress of the copy that {@link #fork} names
   */
  public Optional<String> reasonToKeep(long recordedTerm, Progress left) {
    if (isForgotten(recordedTerm)) {
      return Optional.of("the arbiter has forgotten it");
    }
    if (recordedTerm > UNREPORTED && wasTakenOverByStranger()) {
      return Optional.of("the machine runs on a host that was not known as a backup");
    }
    if (hasMissedForkOrNewArbiter(recordedTerm)) {
      return Optional.of("the machine has started from another copy while this one was away");
    }
    return fork()
        .filter(fork -> fork.from().isBehind(left))
        .map(fork -> "it may be newer than the copy from which the machine has started");
  }

  /**
   * Whether this host gives up a copy that a failed join or fetch has left half done. It keeps that
   * copy while the next attempt can continue it, or while it may have blocks that no other has.
   *
   * @param damagedBlocks of the live replica's volume
   */
  public boolean givesUpHalfCopy(Fleet fleet, NextStep step, long damagedBlocks) {
    boolean isUseless =
        step instanceof NextStep.Wait wait
            && switch (wait.reason()) {
              case UNFIT, SICK_DISK, PROTECTION_OFF, STOPPED, OFF -> true;
              case SPARE, NOT_THIS_HOST -> fleet.hasAllBackups(machine);
              default -> false;
            };
    return isUseless
        && damagedBlocks == 0
        && Copy.on(host, machine.currentCopies()).isEmpty()
        && machine.currentCopies().stream().anyMatch(it -> fleet.isUp(it.host()));
  }

  /** Whether this host's files are from a term that the present arbiter has not witnessed. */
  public boolean isForgotten(long recordedTerm) {
    return (machine.term() == 0 ? 0 : rememberedTerm()) < recordedTerm;
  }

  /**
   * Whether another host has continued the machine without having been recorded as its backup. At a
   * new arbiter, a backup that had been replaced may win first, and answer clients until its
   * successor wins a later term. Neither has a backup's record there. The successor may have booted
   * at the old arbiter, so a boot proves nothing about a volume.
   */
  private boolean wasTakenOverByStranger() {
    boolean keepsVolume = machine.has(it -> it.volume().isPresent()) && knowsVolume();
    return machine.lastBackup().isEmpty()
        && machine.holder() instanceof Holder.Running running
        && (!running.booted() || keepsVolume)
        && !running.host().equals(host);
  }

  /** The third case: the files are back from a disk that was not mounted, or from a backup. */
  private boolean hasMissedForkOrNewArbiter(long recordedTerm) {
    long missedTerms = lastReportedTerm().orElse(0L) - recordedTerm;
    boolean missedArbiter = recordedTerm > UNREPORTED && missedTerms >= TERMS_OF_OLD_ARBITER;
    return recordedTerm > 0
        && missedTerms > 0
        && (missedArbiter || ownForks().anyMatch(fork -> fork.term() > recordedTerm));
  }

  private Stream<Fork> ownForks() {
    return machine.reports().forks().stream().filter(fork -> fork.left().host().equals(host));
  }

  /** The last term of this host's files that the present arbiter has witnessed; 0 for none. */
  private long rememberedTerm() {
    return machine
        .reports()
        .lastFrom(host)
        .filter(report -> !wasMeantForOldArbiter(report))
        .map(ProgressRecord::term)
        .orElse(knowsVolume() ? UNREPORTED : 0);
  }

  /**
   * A host retries a report until an arbiter answers, which may be a new one. That arbiter lacks
   * what a replica records before it reports: its volume, and its place in the term.
   */
  private boolean wasMeantForOldArbiter(ProgressRecord report) {
    boolean lacksVolume = machine.has(it -> it.volume().isPresent()) && !knowsVolume();
    boolean lacksReplica = report.term() >= machine.term() && !machine.hasReplicaOn(host);
    return machine.term() - report.term() >= TERMS_OF_OLD_ARBITER
        || (!report.ended() && (lacksVolume || lacksReplica));
  }

  private boolean knowsVolume() {
    return machine.reports().volumes().stream().anyMatch(it -> it.copy().host().equals(host));
  }

  private Optional<Long> lastReportedTerm() {
    return machine.reports().lastFrom(host).map(ProgressRecord::term);
  }

  /** The fork that has left this host's copy behind, unless the copy has been current since. */
  public Optional<Fork> fork() {
    return ownForks().filter(fork -> lastReportedTerm().orElse(0L) < fork.term()).findFirst();
  }

  /** What this host records about the other copies before it starts the machine from its own. */
  public List<Fork> forksOfStart() {
    Copies copies = machine.copies();
    Progress from = copies.reportedBy(host).orElse(Progress.NONE);
    long term = machine.term() + 1;
    Stream<Fork> compared = copies.current().stream().map(it -> new Fork(it, from, term));
    // A volume whose store has lapsed is still current, but does not compare with a store.
    Stream<Fork> lapsed =
        machine.currentCopies().stream()
            .filter(it -> copies.areStores() && copies.on(it.host()).isEmpty())
            .map(it -> new Fork(it, Progress.NONE, term));
    return Stream.concat(compared, lapsed).filter(it -> !it.left().host().equals(host)).toList();
  }
}
