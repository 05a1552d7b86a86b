package vmft.protocol;

import static vmft.protocol.ReplicaState.CLAIMING_TO_STAY_LIVE;

import java.util.List;

/**
 * Claims the next term to continue without a backup. Outputs are held meanwhile. The claim names
 * the other backup, if that stays.
 */
final class ClaimingToStayLive extends WithBackup implements ReplicaProtocol.Claiming {
  private final Claim claim;

  ClaimingToStayLive(LiveProtocol live) {
    super(live, CLAIMING_TO_STAY_LIVE);
    this.claim = live.claimAfter(live.identity().term(), backups.heir());
  }

  @Override
  public Claim claim() {
    return claim;
  }

  @Override
  public void onWon() {
    live.onTermWon(claim.term());
    List<BackupLink> gone = backups.keepOnly(claim.heir());
    if (backups.any(it -> !it.stays())) {
      claimNextTerm("the other backup has failed, too");
    } else {
      live.goLive(gone.get(0).retirement());
      live.release();
    }
    // After a planned claim, their channels are still open.
    gone.forEach(it -> live.act(new Action.CloseChannel(it.id(), ReplicaProtocol.WON)));
  }

  @Override
  public void onLost() {
    for (BackupLink backup : backups) {
      live.act(backup.heartbeat());
      suspect(
          backup, LiveProtocol.LOST); // the winner waits for one that still follows this replica
    }
    live.enterHalted(HaltCause.REPLACED, LiveProtocol.LOST);
  }

  @Override
  boolean mayRun() {
    return backups.haveRoom();
  }
}
