package vmft.protocol;

import static vmft.protocol.ReplicaState.CLAIMING_TO_STAY_LIVE;

/** Claims the next term to continue without the backup. Outputs are held meanwhile. */
final class ClaimingToStayLive extends WithBackup implements ReplicaProtocol.Claiming {
  private final Claim claim;
  private final String why;

  ClaimingToStayLive(LiveProtocol live, BackupLink backup, String why) {
    super(live, CLAIMING_TO_STAY_LIVE, backup);
    this.claim = backup.newClaim();
    this.why = why;
  }

  @Override
  public Claim claim() {
    return claim;
  }

  @Override
  public void onWon() {
    live.act(new Action.ShowTerm(claim.term()));
    live.continueUnprotected(
        live.protectionOff ? why : "its backup has failed: " + why, live.identity.in(claim.term()));
    live.release();
  }

  @Override
  public void onLost() {
    live.act(new Action.SendHeartbeat(backup.heartbeat()));
    live.enterHalted(HaltCause.REPLACED, LiveProtocol.LOST);
  }

  @Override
  boolean mayRun() {
    return hasRoom();
  }
}
