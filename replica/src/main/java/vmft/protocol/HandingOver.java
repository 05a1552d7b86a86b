package vmft.protocol;

import static vmft.protocol.ReplicaState.HANDING_OVER;

/** The backup has the whole log and may take over. The guest is paused. */
final class HandingOver extends WithBackup {
  private final long deadline;

  HandingOver(LiveProtocol live, BackupLink backup, long deadline) {
    super(live, HANDING_OVER, backup);
    this.deadline = deadline;
  }

  @Override
  public void suspect(String why) {
    closeAndClaim(why);
  }

  @Override
  void onTick(long now) {
    if (now >= deadline) {
      suspect(NOT_TAKEN_OVER);
    }
  }

  @Override
  long nextDeadline() {
    return deadline;
  }
}
