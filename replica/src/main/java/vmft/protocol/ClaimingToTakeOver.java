package vmft.protocol;

import static vmft.protocol.ReplicaState.CLAIMING_TO_TAKE_OVER;

/** Claims the next term to replace the primary. */
final class ClaimingToTakeOver extends WithPrimary implements ReplicaProtocol.Claiming {
  private final Claim claim;
  private final String why;

  ClaimingToTakeOver(FollowerProtocol follower, Partner primary, Claim claim, String why) {
    super(follower, CLAIMING_TO_TAKE_OVER, primary);
    this.claim = claim;
    this.why = why;
  }

  @Override
  public Claim claim() {
    return claim;
  }

  /** The claim names this host's store as the only one that counts. */
  @Override
  public boolean isReady() {
    return follower.storeIsSound;
  }

  @Override
  public void onWon() {
    follower.enter(new CatchingUp(follower, primary, claim.term(), why), "won the next term");
    if (follower.takesDiskOver) {
      follower.act(new Action.OpenDisk(claim.term()));
    }
  }

  @Override
  public void onLost() {
    follower.act(new Action.SendHeartbeat(primary.heartbeat()));
    follower.enterHalted(HaltCause.PRIMARY_STAYS_LIVE, "lost the claim: the primary is still live");
  }
}
