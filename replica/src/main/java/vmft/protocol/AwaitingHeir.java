package vmft.protocol;

import java.util.Optional;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;

/**
 * Has won a term that keeps the other backup. That heir may take over next, so it must have
 * replayed the same log before this replica repeats an output or a disk request.
 */
final class AwaitingHeir extends Levelling {
  AwaitingHeir(ClaimingToTakeOver winner) {
    super(winner, ReplicaState.AWAITING_HEIR, winner.claim().heir(), TIMEOUT);
  }

  @Override
  void onHeirMessage(Message message, long now) {
    if (message instanceof Acknowledgement ack
        && hasWholeLog()
        && ack.receivedEnd().equals(follower.log.receivedEnd())) {
      CatchingUp.Heir heir = new CatchingUp.Heir(other.sender(), ack);
      new CatchingUp(follower, primary, follower.identity.term(), cause, Optional.of(heir))
          .enter("the other backup has the same log");
      return;
    }
    if (other == null) {
      follower.act(new Action.Send(channel, ownEnd()));
    }
    level(message, now);
  }

  @Override
  void onHeirClosed(String reason) {
    suspect("the channel of the other backup closed: " + reason);
  }
}
