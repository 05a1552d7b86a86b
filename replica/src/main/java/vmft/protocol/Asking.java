package vmft.protocol;

import vmft.channel.Message;
import vmft.channel.Message.Refusal;

/** Has asked a running machine for its state, and halts if that fails. */
final class Asking extends Unpaired {
  private final long deadline;

  Asking(FollowerProtocol follower, long deadline) {
    super(follower);
    this.deadline = deadline;
  }

  @Override
  void onMessage(Message message, long now) {
    if (message instanceof Refusal refusal) {
      follower.cannotJoin(refusal.reason());
    } else {
      super.onMessage(message, now);
    }
  }

  @Override
  void refuse(String reason) {
    follower.act(new Action.Send(new Refusal(reason)));
    follower.cannotJoin(reason);
  }

  @Override
  void onChannelClosed(String reason) {
    follower.cannotJoin(reason);
  }

  @Override
  void onTick(long now, long count) {
    if (now >= deadline) {
      follower.cannotJoin("its replica has not answered for 10 s; does its host respond?");
    }
  }

  @Override
  long nextDeadline() {
    return deadline;
  }
}
