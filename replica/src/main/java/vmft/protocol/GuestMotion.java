package vmft.protocol;

/**
 * What a live replica's guest does after a turn. That decides who sends the next batch, and when.
 */
public enum GuestMotion {
  STANDS,
  RUNS,
  /** It runs, and another thread can send the batch; see {@link LiveProtocol#mayShareRun}. */
  RUNS_SHARED
}
