package vmft.protocol;

import static vmft.protocol.ReplicaState.PRIMARY;

import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The machine is protected: outputs wait until each backup acknowledges their log. */
final class Primary extends WithBackup {
  /** Delay before the primary plans another change after it has abandoned one. */
  private static final long REPLAN_PAUSE = TimeUnit.SECONDS.toNanos(10);

  /** The pending planned change; null if there is none. */
  private PlannedChange change;

  /** Whether the guest is paused, so that the backup can replay the rest and continue it. */
  private boolean guestRests;

  /** Whether only the backup has reached the disk for a while, or has one that works. */
  boolean diskLost;

  Primary(LiveProtocol live) {
    super(live, PRIMARY);
  }

  @Override
  boolean admitsBackup() {
    return change == null;
  }

  @Override
  void suspect(BackupLink backup, String why) {
    // A claim without the only backup does what any change wanted, or makes it impossible.
    decide(
        backups.size() == 1
            ? Optional.empty()
            : Optional.of(
                new Objection(
                    Objection.Cause.BACKUP_UNFIT, "a backup has just failed; try again")));
    super.suspect(backup, why);
    claimNextTerm(why);
  }

  @Override
  void onTick(long now) {
    super.onTick(now);
    if (live.current() == this) {
      backups.judgePace(now);
      planOwnChange(now);
      pursueChange(now);
    }
  }

  /** The backup that would serve clients best; of equal ones the older, whose code is warm. */
  BackupLink best() {
    return backups.stream()
        .min(
            Comparator.comparing((BackupLink it) -> it.obstacle() != Obstacle.NONE)
                .thenComparing(it -> it.reach().contact(), Comparator.reverseOrder())
                .thenComparing(it -> it.entry().pace() == Roster.Pace.SLOW))
        .orElseThrow();
  }

  Optional<Objection> plan(
      PlannedChange.Kind kind, BackupLink backup, String why, boolean servesNobody) {
    if (change != null) {
      return Optional.of(
          new Objection(
              Objection.Cause.CHANGE_PENDING, "it is about to change already: " + change.why()));
    }
    change = new PlannedChange(kind, backup, why, servesNobody, live.now());
    shared.arbiter().askAtOnce(live.now());
    pursueChange(live.now());
    return Optional.empty();
  }

  /**
   * Moves the machine, or drops its backup, if both replicas are alive but cannot serve clients in
   * their present roles.
   */
  private void planOwnChange(long now) {
    boolean clientsLost = false;
    diskLost = false;
    for (BackupLink backup : backups) {
      clientsLost |= backup.reach().reachesMoreClients(live.contact(), now);
      diskLost |=
          backup.reach().aloneReachesDisk(live.diskReachable(), now)
              || (live.isDiskSick() && backup.obstacle() == Obstacle.NONE);
    }
    if (change != null || !live.mayPlanOwnChange(now)) {
      return;
    }
    if (live.offReason() == null && (clientsLost || diskLost)) {
      String what = clientsLost ? "the clients' network" : "the disk";
      plan(PlannedChange.Kind.HAND_OVER, best(), "its host has lost " + what, true);
    } else {
      backups
          .first(BackupLink::isStuck)
          .ifPresent(it ->
              plan(PlannedChange.Kind.DROP_STUCK, it, "it has replayed nothing for 10 s", false));
    }
  }

  boolean plansChange() {
    return change != null;
  }

  boolean isLeavingDisk() {
    return diskLost && change != null;
  }

  private void pursueChange(long now) {
    if (change == null) {
      return;
    }
    // The last outputs of a machine that is off would wait for a stuck backup for ever.
    if (live.offReason() != null && change.kind() != PlannedChange.Kind.DROP_STUCK) {
      decide(Optional.of(new Objection(Objection.Cause.MACHINE_OFF, live.offReason())));
      return;
    }
    boolean handsOver = change.kind() == PlannedChange.Kind.HAND_OVER;
    Optional<Objection> objection =
        change.objection(shared.arbiter(), backups, live.contact(), live.diskReachable(), now);
    guestRests = handsOver && objection.isEmpty();
    if (objection.isEmpty() && !handsOver) {
      retireBackups();
    } else if (change.isOverdue(now)) {
      live.pauseOwnChanges(now + REPLAN_PAUSE);
      decide(objection.or(() -> Optional.of(whyStillWaiting(now))));
    }
  }

  private void retireBackups() {
    String why = change.why();
    for (BackupLink backup : backups) {
      if (change.dropsAll() || backup == change.backup()) {
        backup.retire(
            change.kind() == PlannedChange.Kind.DROP_STUCK ? "its backup has failed: " + why : why);
        live.figures().onDismissed(backup.entry());
      }
    }
    decide(Optional.empty());
    claimNextTerm(why);
  }

  private Objection whyStillWaiting(long now) {
    return live.completedWritesStay()
        ? PlannedChange.lagOf(change.backup(), now)
        : new Objection(
            Objection.Cause.DISK_NOT_FLUSHED,
            "the disk server does not confirm that it keeps all writes");
  }

  /**
   * @param objection why the change is given up; empty if it begins
   */
  private void decide(Optional<Objection> objection) {
    guestRests = false;
    if (change != null) {
      live.onChangeDecided(change, objection);
      change = null;
    }
  }

  @Override
  void afterRun(long now, long count, GuestMotion guest) {
    boolean leaves =
        guestRests
            && live.completedWritesStay()
            && live.offReason() == null
            && change.backup().isCloseBehind(now);
    sendLog(now, count, guest, leaves);
    if (leaves) {
      PlannedChange handOver = change;
      decide(Optional.empty());
      HandingOver.begin(live, handOver.backup(), handOver.why(), now);
    }
  }

  @Override
  void powerOff(long now, long count) {
    if (!backups.any(it -> !it.isInStep())) {
      sendLog(now, count, GuestMotion.STANDS, true); // tells the backups that every output has left
      decide(Optional.of(new Objection(Objection.Cause.MACHINE_OFF, live.offReason())));
      live.closeAndPowerOff();
    }
  }

  @Override
  boolean mayRun() {
    boolean outrunsBackupsDisk =
        shared.outputs().waitsForReplay() && backups.any(it -> it.isTooSlow(live.now()));
    return !guestRests
        && !backups.any(BackupLink::restsGuest)
        && !outrunsBackupsDisk
        && backups.haveRoom();
  }

  @Override
  boolean guestRests() {
    return guestRests;
  }
}
