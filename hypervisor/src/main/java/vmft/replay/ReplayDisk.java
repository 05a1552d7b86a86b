package vmft.replay;

import vmft.log.LogEntry.DiskDone;

/**
 * Disk data that a replaying machine has read itself, where the log leaves it out. Replay waits for
 * what is missing.
 */
public interface ReplayDisk {
  /** The disk of machines whose log contains all disk data. */
  ReplayDisk NONE =
      new ReplayDisk() {
        @Override
        public byte[] data(long request) {
          return null;
        }

        @Override
        public boolean readAgain(long request, long now) {
          return false;
        }

        @Override
        public boolean mayComplete(DiskDone done) {
          return true;
        }

        @Override
        public void onCompleted(long request) {}
      };

  /** All data of a read; null until it has arrived. */
  byte[] data(long request);

  /**
   * A read returned other bytes than the primary's.
   *
   * @param now monotonic nanoseconds
   * @return whether it is repeated; if not, the replicas have diverged
   */
  boolean readAgain(long request, long now);

  /** Whether the guest may learn that a request is complete. */
  boolean mayComplete(DiskDone done);

  /** The guest has learned that a request is complete; its data is not needed any more. */
  void onCompleted(long request);
}
