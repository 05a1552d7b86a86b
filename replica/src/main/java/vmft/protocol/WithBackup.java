package vmft.protocol;

import java.util.Optional;
import vmft.protocol.FailureDetector.Suspicion;

/** What the live states with backups have in common: they feed and watch those that stay. */
abstract sealed class WithBackup extends LiveState
    permits Primary, HandingOver, ClaimingToStayLive {
  final Backups backups;

  WithBackup(LiveProtocol live, ReplicaState name) {
    super(live, name);
    this.backups = live.backups;
  }

  @Override
  void suspect(BackupLink backup, String why) {
    if (backup.stays()) {
      backup.retire("its backup has failed: " + why);
      live.act(new Action.CloseChannel(backup.id(), why));
    }
  }

  @Override
  void onTick(long now) {
    for (BackupLink backup : backups) {
      if (backup.stays()) {
        backup.onTurn(now);
        Optional<Suspicion> suspicion = backup.suspicion(now);
        if (suspicion.isPresent()) {
          live.onSilent(backup, suspicion.get().toString());
        }
      }
    }
  }

  @Override
  void afterRun(long now, long count, GuestMotion guest) {
    sendLog(now, count, guest, false);
  }

  /** See {@link LogSender#send}. */
  final void sendLog(long now, long count, GuestMotion guest, boolean all) {
    for (BackupLink backup : backups) {
      if (backup.stays()) {
        live.log.send(backup, now, count, guest, all);
      }
    }
  }

  /** A backup that does not stay could claim the next term, so this replica must win it first. */
  final void claimNextTerm(String why) {
    live.enter(new ClaimingToStayLive(live), why);
  }

  @Override
  long nextDeadline() {
    return backups.min(it -> it.stays() ? it.nextDeadline() : Long.MAX_VALUE);
  }
}
