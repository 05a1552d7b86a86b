package vmft.protocol;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import vmft.channel.Message.Begin;
import vmft.channel.Message.Members;
import vmft.channel.ReplicaId;
import vmft.log.Invariants;
import vmft.log.LogPosition;

/**
 * The backups that count for a live replica: none, one or two. Each may claim the next term, so
 * outputs wait for all of them, and only a won claim removes one.
 */
final class Backups implements Iterable<BackupLink> {
  /** The share of its CPU below which clients notice that the guest is slowed down. */
  private static final double SLOWED = 0.5;

  private final LiveProtocol live;
  private final OutputRule outputs;

  /** The oldest first. */
  private final List<BackupLink> links = new ArrayList<>(Roster.MAX_BACKUPS);

  Backups(LiveProtocol live) {
    this.live = live;
    this.outputs = live.shared.outputs();
  }

  // ---- who counts ------------------------------------------------------------------------------

  /**
   * Everything logged so far has been sent before {@link Begin}, and no output logged later leaves
   * without this backup's acknowledgement. So whenever the backup claims the next term, it can
   * repeat all that clients have seen.
   */
  void add(BackupLink backup) {
    Invariants.check(links.size() < Roster.MAX_BACKUPS, "room for a backup: id=%s", backup.id());
    links.add(backup);
    backup.beginProtection();
    onMembersChanged();
    live.act(new Action.Send(backup.id(), new Begin(live.logEnd())));
  }

  /** The backup that the next claim keeps. */
  ReplicaId heir() {
    Invariants.check(any(it -> !it.stays()), "a claim leaves a backup out: backups=%s", size());
    return first(BackupLink::stays).map(BackupLink::id).orElse(ReplicaId.NONE);
  }

  /**
   * A claim with this heir has won.
   *
   * @return those that count no longer
   */
  List<BackupLink> keepOnly(ReplicaId heir) {
    List<BackupLink> others =
        stream().filter(it -> !heir.isNamed() || !it.id().equals(heir)).toList();
    links.removeAll(others);
    onMembersChanged();
    return others;
  }

  private void onMembersChanged() {
    for (BackupLink backup : links) {
      ReplicaId other = first(it -> it != backup).map(BackupLink::id).orElse(ReplicaId.NONE);
      backup.tell(new Members(live.identity().term().number(), other)).ifPresent(live::act);
    }
    applyAcknowledgements();
  }

  // ---- the duty cycle --------------------------------------------------------------------------

  /** Lets the output rule follow the slowest backup. */
  void applyAcknowledgements() {
    if (!links.isEmpty()) {
      outputs.acknowledge(new LogPosition(min(it -> it.storedEnd().value())));
      outputs.onExecuted(min(BackupLink::executed));
    }
  }

  void judgePace(long now) {
    boolean slowed = any(it -> it.cpuShare() < SLOWED);
    for (BackupLink backup : links) {
      backup.judgePace(now, slowed, outputs.storedEnd());
    }
  }

  /** Whether the guest may produce more log and outputs. */
  boolean haveRoom() {
    return !any(BackupLink::isFull)
        && outputs.heldBytes() <= live.shared.settings().log().maxHeldOutputBytes();
  }

  // ---- queries; those of every turn use no streams ---------------------------------------------

  Optional<BackupLink> at(ReplicaId channel) {
    return first(it -> it.id().equals(channel));
  }

  Optional<BackupLink> first(Predicate<BackupLink> wanted) {
    for (BackupLink backup : links) {
      if (wanted.test(backup)) {
        return Optional.of(backup);
      }
    }
    return Optional.empty();
  }

  boolean any(Predicate<BackupLink> property) {
    return first(property).isPresent();
  }

  /** {@link Long#MAX_VALUE} without a backup. */
  long min(ToLongFunction<BackupLink> figure) {
    long min = Long.MAX_VALUE;
    for (BackupLink backup : links) {
      min = Math.min(min, figure.applyAsLong(backup));
    }
    return min;
  }

  /** 0 without a backup. */
  long max(ToLongFunction<BackupLink> figure) {
    long max = 0;
    for (BackupLink backup : links) {
      max = Math.max(max, figure.applyAsLong(backup));
    }
    return max;
  }

  List<Roster.Entry> entries() {
    List<Roster.Entry> entries = new ArrayList<>(links.size());
    links.forEach(it -> entries.add(it.entry()));
    return entries;
  }

  int size() {
    return links.size();
  }

  Stream<BackupLink> stream() {
    return links.stream();
  }

  @Override
  public Iterator<BackupLink> iterator() {
    return links.iterator();
  }
}
