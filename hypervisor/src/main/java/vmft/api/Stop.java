package vmft.api;

/** Why a machine has stopped running. */
public enum Stop {
  /** The guest has reached the instruction count. */
  COUNT_REACHED,
  /** The time has passed. */
  TIME_PASSED,
  /** The guest waits for input and has set no timer. */
  IDLE,
  /** The machine is off. */
  POWERED_OFF,
  /** The guest can never execute another instruction; {@link MachineView#crash} says why. */
  CRASHED
}
