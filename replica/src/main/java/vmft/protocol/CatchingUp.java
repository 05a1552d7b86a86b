package vmft.protocol;

import static vmft.protocol.ReplicaState.CATCHING_UP;

import java.util.Optional;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Peer;
import vmft.core.Term;

/** Has won the next term, and replays the rest of the log before it goes live. */
final class CatchingUp extends WithPrimary {
  final Term term;
  final String why;
  final Optional<Heir> heir;

  /** Why the heir's channel has closed meanwhile; null while it is open. */
  private String heirClosed;

  /** Whether this replica may use the shared disk, if there is one. */
  boolean diskReady;

  /** The other backup, which has replayed the whole log. */
  record Heir(Peer peer, Acknowledgement acknowledgement) {}

  CatchingUp(
      FollowerProtocol follower, Partner primary, Term term, String why, Optional<Heir> heir) {
    super(follower, CATCHING_UP, primary);
    this.term = term;
    this.why = why;
    this.diskReady = !follower.takesDiskOver;
    this.heir = heir;
  }

  void enter(String reason) {
    follower.enter(this, reason);
    if (follower.takesDiskOver) {
      follower.act(new Action.OpenDisk(term));
    }
  }

  @Override
  void onHeirClosed(String reason) {
    heirClosed = heir.isPresent() ? reason : null;
  }

  @Override
  void onReplayed(boolean off) {
    if (diskReady && heirClosed != null) {
      // The heir may have won the next term, so no disk request may be repeated before the verdict.
      follower.act(new Action.CloseChannel(heir.orElseThrow().peer().id(), heirClosed));
      follower.enter(
          new ClaimingToTakeOver(follower, primary, follower.nextClaim(), why),
          "the channel of the other backup closed: " + heirClosed);
    } else if (diskReady) {
      follower.act(new Action.ShowTerm(term));
      follower.act(new Action.TakeOver());
    }
  }
}
