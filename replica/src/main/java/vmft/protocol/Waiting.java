package vmft.protocol;

import vmft.channel.Message.Refusal;

/** Waits for a primary, and keeps waiting after one that does not fit. */
final class Waiting extends Unpaired {
  Waiting(FollowerProtocol follower) {
    super(follower);
  }

  @Override
  void refuse(String reason) {
    follower.act(new Action.Send(new Refusal(reason)));
    follower.act(new Action.CloseChannel(reason));
  }
}
