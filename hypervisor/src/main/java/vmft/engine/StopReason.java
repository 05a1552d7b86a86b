package vmft.engine;

/** Why {@link CpuEngine#run} returned. */
public enum StopReason {
  /** The count has reached the limit. */
  LIMIT,
  /** {@link CpuEngine#requestStop} was called, or the recorded {@link Answers} must be drained. */
  REQUESTED,
  /** A device needs service. Unicorn, whose harts never pause, also asks for a drain this way. */
  ATTENTION,
  /** The hart waits for an interrupt, and none that is enabled is pending. */
  WAIT_FOR_INTERRUPT,
  /** The guest can never retire another instruction. */
  DEAD,
  /** Replay only: the guest read a clock or seed value that the log does not contain. */
  DIVERGED,
  /** The guest has called firmware that its board stands in for. The call has retired. */
  FIRMWARE_CALL,
  /** The guest has called the host by semihosting. The call has retired. */
  HOST_CALL,
  /**
   * One of the {@link DebugStops} applies. The hart may stand where it cannot stop otherwise, so
   * devices must not be serviced. The next run continues this one.
   */
  DEBUGGER,
  /** The hart has nothing to do until another one has run. Only with several harts. */
  PAUSED
}
