package vmft.protocol;

/**
 * Decides when the backup shall continue the machine because only its host reaches something that
 * the machine needs: the clients' network or the disk.
 *
 * <p>A short loss does not count: when a switch or a server restarts, the replicas reconnect one
 * after the other. Times are monotonic nanoseconds.
 */
final class BackupAdvantage {
  private final long limit;
  private final long stayUntil;
  private boolean backupReaches;

  /** The last time at which the backup had no advantage. */
  private long fineAt;

  /**
   * @param limit how long the backup alone must reach it
   * @param stayUntil the pair keeps its roles until then
   * @param now when the pair begins
   */
  BackupAdvantage(long limit, long stayUntil, long now) {
    this.limit = limit;
    this.stayUntil = stayUntil;
    fineAt = now;
  }

  /** The backup has reported whether it reaches it. */
  void onBackup(boolean reaches) {
    backupReaches = reaches;
  }

  boolean backupReaches() {
    return backupReaches;
  }

  /**
   * Whether the machine should move to the backup. Call this often.
   *
   * @param primaryReaches whether the primary reaches it
   */
  boolean exists(boolean primaryReaches, long now) {
    if (primaryReaches || !backupReaches) {
      fineAt = now;
    }
    return now - fineAt >= limit && now >= stayUntil;
  }
}
