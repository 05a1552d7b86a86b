package vmft.protocol;

import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import vmft.core.TimeLimit;
import vmft.packet.Contact;

/**
 * A change of a healthy pair that an operator wants, or the primary itself. It begins when nothing
 * stands in its way. If that takes too long, it is given up, and the machine runs on as before.
 *
 * <p>Times are monotonic nanoseconds.
 *
 * @param backup the one that takes over or leaves; any one if all leave
 * @param why one line
 * @param servesNobody whether the machine is useless until it has moved, so that a pause does no
 *     harm
 * @param since when it was wanted
 */
record PlannedChange(Kind kind, BackupLink backup, String why, boolean servesNobody, long since) {
  enum Kind {
    /** The backup continues the machine. */
    HAND_OVER,
    /** The primary continues alone, because the operator wants no backup. */
    UNPROTECT,
    /** The primary continues alone, and accepts a new backup. */
    DROP_ALL,
    /** The primary continues without a backup that does not replay. */
    DROP_STUCK,
    /** The primary continues with the other backup. */
    DISMISS
  }

  /**
   * The timeout of a change. With the time that the backup then has for its claim, it takes five
   * seconds at most.
   */
  private static final long LIMIT = TimeUnit.SECONDS.toNanos(2);

  /**
   * The timeout if the primary serves no client. It suffices to replay what fits into the buffers.
   */
  private static final long LIMIT_IF_USELESS = TimeLimit.ofSeconds(30).toNanos();

  /** The guest is paused while the backup replays the rest of the log. */
  private static final long MAX_LAG = TimeUnit.SECONDS.toNanos(1);

  boolean isOverdue(long now) {
    return now - since >= (servesNobody ? LIMIT_IF_USELESS : LIMIT);
  }

  /**
   * What prevents the change now.
   *
   * @param contact how well the primary reaches the clients
   * @param diskReachable whether it reaches the disk
   */
  Optional<Objection> objection(
      Arbiter arbiter, Backups backups, Contact contact, boolean diskReachable, long now) {
    boolean backupKnows = kind == Kind.HAND_OVER && arbiter.isSilentForLong(now);
    if (!backupKnows && !arbiter.hasAnsweredSince(since)) {
      return Optional.of(
          new Objection(
              Objection.Cause.ARBITER_SILENT,
              "the arbiter has no majority; start its servers, and check their disks: "
                  + arbiter.servers()));
    }
    if (dropsAll() && contact == Contact.NONE && backup.reach().contact() != Contact.NONE) {
      return Optional.of(
          new Objection(
              Objection.Cause.BACKUP_NEEDED,
              "only the backup reaches the clients' network; use vmft failover"));
    }
    if (dropsAll() && !diskReachable && backup.reach().reachesDisk()) {
      return Optional.of(
          new Objection(
              Objection.Cause.BACKUP_NEEDED,
              "only the backup reaches the disk; the machine moves there soon"));
    }
    if (kind == Kind.DROP_STUCK && !backup.isStuck()) {
      return Optional.of(
          new Objection(Objection.Cause.BACKUP_RECOVERED, "the backup replays again"));
    }
    if (kind == Kind.DISMISS
        && !backups.any(it ->
            it != backup
                && (it.obstacle() == Obstacle.NONE || backup.obstacle() != Obstacle.NONE))) {
      return Optional.of(
          new Objection(Objection.Cause.BACKUP_NEEDED, "no other backup could take over"));
    }
    return kind == Kind.HAND_OVER ? objectionToSuccessor(contact, now) : Optional.empty();
  }

  boolean dropsAll() {
    return kind == Kind.UNPROTECT || kind == Kind.DROP_ALL;
  }

  private Optional<Objection> objectionToSuccessor(Contact contact, long now) {
    if (backup.obstacle() != Obstacle.NONE) {
      return Optional.of(new Objection(Objection.Cause.BACKUP_UNFIT, backup.obstacle().text()));
    }
    if (backup.reach().contact().isWorseThan(contact)) {
      return Optional.of(
          new Objection(
              Objection.Cause.BACKUP_UNFIT, "the backup does not reach the clients' network"));
    }
    return !servesNobody && backup.lag(now) > MAX_LAG
        ? Optional.of(lagOf(backup, now))
        : Optional.empty();
  }

  static Objection lagOf(BackupLink backup, long now) {
    return new Objection(
        Objection.Cause.BACKUP_BEHIND,
        String.format(Locale.ROOT, "the backup is %.1f s behind", backup.lag(now) / 1e9));
  }
}
