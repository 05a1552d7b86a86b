package vmft.protocol;

/**
 * No backup counts. With a {@link Newcomer} the state is called {@code ADDING_BACKUP}, or {@code
 * PAIRING} if the guest waits for that one.
 */
final class Unprotected extends LiveState {
  Unprotected(LiveProtocol live, ReplicaState name) {
    super(live, name);
  }

  @Override
  boolean admitsBackup() {
    return true;
  }

  @Override
  void powerOff(long now, long count) {
    if (name.isLive()) {
      live.closeAndPowerOff();
    }
  }

  @Override
  boolean mayRun() {
    return name.isLive();
  }
}
