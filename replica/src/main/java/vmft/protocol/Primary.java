package vmft.protocol;

import static vmft.protocol.ReplicaState.PRIMARY;

import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The machine is protected: outputs wait until the backup acknowledges their log. */
final class Primary extends WithBackup {
  /** Delay before the primary plans another change after it has abandoned one. */
  private static final long REPLAN_PAUSE = TimeUnit.SECONDS.toNanos(10);

  /** The pending planned change; null if there is none. */
  private PlannedChange change;

  /** Whether the guest is paused, so that the backup can replay the rest and continue it. */
  private boolean guestRests;

  /** Whether only the backup has reached the disk for a while, or has one that works. */
  boolean diskLost;

  Primary(LiveProtocol live, BackupLink backup) {
    super(live, PRIMARY, backup);
  }

  @Override
  boolean isFollowed() {
    return true;
  }

  @Override
  public void suspect(String why) {
    decide(Optional.empty());
    closeAndClaim(why);
  }

  @Override
  void onTick(long now) {
    backup.onTurn(now);
    live.onSuspicion(backup.suspicion(now));
    if (live.current == this) {
      planOwnChange(now);
      pursueChange(now);
    }
  }

  Optional<Objection> plan(PlannedChange.Kind kind, String why, boolean servesNobody) {
    if (change != null) {
      return Optional.of(
          new Objection(
              Objection.Cause.CHANGE_PENDING, "it is about to change already: " + change.why()));
    }
    change = new PlannedChange(kind, why, servesNobody, live.now());
    shared.arbiter().askAtOnce(live.now());
    pursueChange(live.now());
    return Optional.empty();
  }

  /**
   * Moves the machine, or drops its backup, if both replicas are alive but cannot serve clients in
   * their present roles.
   */
  private void planOwnChange(long now) {
    boolean clientsLost = backup.aloneReachesClients(live.networkConnected(), now);
    diskLost =
        backup.aloneReachesDisk(live.diskReachable(), now)
            || (live.diskSick && backup.obstacle() == Obstacle.NONE);
    if (change != null || live.offReason != null || now < live.nextOwnPlanAt) {
      return;
    }
    if (clientsLost || diskLost) {
      String what = clientsLost ? "the clients' network" : "the disk";
      plan(PlannedChange.Kind.HAND_OVER, "its host has lost " + what, true);
    } else if (backup.isStuck()) {
      plan(PlannedChange.Kind.DROP_BACKUP, "it has replayed nothing for 10 s", false);
    }
  }

  boolean isLeavingDisk() {
    return diskLost && change != null;
  }

  private void pursueChange(long now) {
    if (change == null) {
      return;
    }
    if (live.offReason != null) {
      decide(Optional.of(new Objection(Objection.Cause.MACHINE_OFF, live.offReason)));
      return;
    }
    boolean handsOver = change.kind() == PlannedChange.Kind.HAND_OVER;
    Optional<Objection> objection =
        change.objection(
            shared.arbiter(), backup, live.networkConnected(), live.diskReachable(), now);
    guestRests = handsOver && objection.isEmpty();
    if (objection.isEmpty() && !handsOver) {
      String why = change.why();
      decide(objection);
      live.enter(new ClaimingToStayLive(live, backup, why), why);
    } else if (change.isOverdue(now)) {
      live.nextOwnPlanAt = now + REPLAN_PAUSE;
      decide(objection.or(() -> Optional.of(whyStillWaiting(now))));
    }
  }

  private Objection whyStillWaiting(long now) {
    return live.completedWritesStay
        ? PlannedChange.lagOf(backup, now)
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
      live.protectionOff |= objection.isEmpty() && change.kind() == PlannedChange.Kind.UNPROTECT;
      change = null;
      live.act(new Action.ChangeDecided(objection));
    }
  }

  @Override
  void afterRun(long now, long count, boolean running) {
    if (sendLog(now, count, running, guestRests && live.completedWritesStay)) {
      String why = change.why();
      decide(Optional.empty());
      leaveToBackup(why, now);
    }
  }

  @Override
  void powerOff(long now, long count) {
    if (backupNeedsNothing()) {
      flush(now, count); // tells the backup that every output has left
      decide(Optional.of(new Objection(Objection.Cause.MACHINE_OFF, live.offReason)));
      closeAndPowerOff();
    }
  }

  @Override
  boolean mayRun() {
    boolean outrunsBackupsDisk = shared.outputs().waitsForReplay() && backup.isTooSlow(live.now());
    return !guestRests && !backup.restsGuest() && !outrunsBackupsDisk && hasRoom();
  }

  @Override
  boolean guestRests() {
    return guestRests;
  }

  @Override
  long nextDeadline() {
    return backup.nextDeadline();
  }
}
