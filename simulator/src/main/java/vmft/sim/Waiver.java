package vmft.sim;

import java.util.Locale;

/**
 * A reason for which the checkers of a fleet accept a broken promise. Each one is a limit of vmft,
 * and has its sentence under "Waivers" in docs/PROTOCOL.md.
 */
public enum Waiver {
  // Data may be left behind.
  SILENT_HOST,
  RESTORED_COPY,
  UNRECORDED_COPY,
  NEW_ARBITER,
  CHOSEN_COPY,
  REMOVAL_RACE,
  CANNOT_SAVE,
  DAMAGED_STORE,

  // A machine may wait for an operator, or have only one copy.
  POWERED_OFF,
  ONLY_IN_MEMORY,
  FILES_LOST,
  INTERRUPTED_BOOT,
  GUEST_ELSEWHERE,
  WITNESS,
  SHARED_PORT,
  NOT_DETACHED,

  // Status may be wrong.
  STALE_STATUS;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
