package vmft.protocol;

import static vmft.protocol.ReplicaState.CLAIMING_TO_TAKE_OVER;

import java.util.Optional;
import vmft.channel.Message;
import vmft.channel.ReplicaId;

/**
 * Claims the next term to replace the primary. The claim names the other backup, if there is one.
 */
final class ClaimingToTakeOver extends WithPrimary implements ReplicaProtocol.Claiming {
  private final Claim claim;
  final String why;

  /** The heir can learn of the verdict before this replica does. Null unless it has. */
  private Message earlyRejoin;

  private String heirClosed;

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
  void onHeirMessage(Message message, long now) {
    earlyRejoin = message;
  }

  @Override
  void onHeirClosed(String reason) {
    heirClosed = reason;
  }

  @Override
  public void onWon() {
    if (claim.heir().isNamed()) {
      follower.enterTerm(claim.term().number(), ReplicaId.NONE);
      follower.enter(new AwaitingHeir(this), ReplicaProtocol.WON);
      if (heirClosed != null) {
        follower.current.onHeirClosed(heirClosed);
      } else if (earlyRejoin != null) {
        follower.current.onHeirMessage(earlyRejoin, follower.now());
      }
    } else {
      new CatchingUp(follower, primary, claim.term(), why, Optional.empty())
          .enter(ReplicaProtocol.WON);
    }
    follower.act(new Action.CloseChannel(ReplicaProtocol.WON)); // still open after a hand-over
  }

  /** The winner may keep this backup, even if it has not heard of another one yet. */
  @Override
  public void onLost() {
    follower.act(primary.heartbeat());
    if (follower.self.id().isNamed() && follower.primaryId.isNamed()) {
      follower.act(new Action.ReadHolder(claim.term().machine()));
    } else {
      halt();
    }
  }

  void onHolder(Optional<TermHolder> found) {
    if (found.isEmpty()) {
      claim.onNoAnswer(follower.now());
    } else if (found.get().term() < claim.term().number()
        || !found.get().heir().equals(follower.self.id())) {
      halt();
    } else {
      rejoin(found.get());
    }
  }

  private void rejoin(TermHolder holder) {
    String kept = "the winner of the next term keeps this backup";
    shared.arbiter().onClaimEnded(follower.now());
    follower.act(new Action.CloseChannel(kept));
    follower.enterTerm(holder.term(), ReplicaId.NONE);
    Rejoining next = new Rejoining(this);
    follower.enter(next, kept);
    if (holder.replica().id().equals(follower.primaryId) || holder.address().isEmpty()) {
      next.suspect("the winner is the primary that has failed");
    } else {
      follower.act(new Action.Connect(holder.address().get(), holder.term(), next.ownEnd()));
    }
  }

  private void halt() {
    follower.enterHalted(HaltCause.PRIMARY_STAYS_LIVE, "lost the claim: the primary is still live");
  }
}
