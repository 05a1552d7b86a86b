package vmft.protocol;

import static vmft.protocol.ReplicaState.ADDING_BACKUP;
import static vmft.protocol.ReplicaState.POWERED_OFF;
import static vmft.protocol.ReplicaState.UNPROTECTED;

import vmft.channel.Message;
import vmft.channel.Message.Join;

/** The machine runs without a backup, and accepts a new one. */
final class Unprotected extends LiveState {
  Unprotected(LiveProtocol live) {
    super(live, UNPROTECTED);
  }

  /** Other messages are left over from a closed channel. */
  @Override
  public void onMessage(Message message, long now) {
    if (message instanceof Join join && live.refusalOf(join).isEmpty()) {
      shared.arbiter().use(join.arbiter(), now);
      live.enter(
          live.greetBackup(ADDING_BACKUP, live.isNewerRelease(join), now),
          "a new backup is copying the machine");
    }
  }

  @Override
  void powerOff(long now, long count) {
    live.end(POWERED_OFF, live.offReason);
  }

  @Override
  boolean mayRun() {
    return true;
  }
}
