package vmft.protocol;

import static vmft.protocol.ReplicaState.HANDING_OVER;

import vmft.channel.Message.HandOver;
import vmft.core.TimeLimit;

/** The successor has the whole log and may take over. The guest is paused. */
final class HandingOver extends WithBackup {
  /**
   * The timeout of a hand-over. A backup that is close behind needs far less to win the next term.
   */
  static final long TIMEOUT = TimeLimit.ofSeconds(3).toNanos();

  static final String NOT_TAKEN_OVER = "the other replica has not taken over within 3 s";

  private final BackupLink successor;
  private final long deadline;

  private HandingOver(LiveProtocol live, BackupLink successor, long deadline) {
    super(live, HANDING_OVER);
    this.successor = successor;
    this.deadline = deadline;
  }

  /**
   * The successor has been sent the whole log. It may claim the next term at once, because this
   * replica releases no output any more, unless it wins the next term itself.
   */
  static void begin(LiveProtocol live, BackupLink successor, String why, long now) {
    live.act(new Action.Send(successor.id(), new HandOver(why)));
    successor.retire("its backup has failed: " + NOT_TAKEN_OVER);
    live.enter(new HandingOver(live, successor, now + TIMEOUT), why);
  }

  @Override
  void suspect(BackupLink backup, String why) {
    super.suspect(backup, why);
    if (backup == successor) {
      live.act(new Action.CloseChannel(backup.id(), why));
      claimNextTerm(why);
    }
  }

  @Override
  void onTick(long now) {
    super.onTick(now);
    if (now >= deadline) {
      suspect(successor, NOT_TAKEN_OVER);
    }
  }

  @Override
  long nextDeadline() {
    return Math.min(deadline, super.nextDeadline());
  }
}
