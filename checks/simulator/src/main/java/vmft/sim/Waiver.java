package vmft.sim;

import java.util.Locale;

/**
 * A reason for which the checkers accept a broken promise. Each one is a limit of vmft, and has its
 * row under "Limits of these guarantees" in docs/internals/CONTROL_PLANE.md.
 */
public enum Waiver {
  // Data may be left behind.
  SILENT_HOST,
  RESTORED_COPY,
  UNRECORDED_COPY,
  NEW_ARBITER,
  CHOSEN_COPY,
  CANNOT_SAVE,
  DAMAGED_STORE,

  // A machine may wait for an operator, or have only one copy.
  POWERED_OFF,
  ONLY_IN_MEMORY,
  FILES_LOST,
  GUEST_ELSEWHERE,
  WITNESS,
  NOT_DETACHED,

  // Status may be wrong.
  STALE_STATUS,

  // The guest may read a damaged block of its volume.
  HOT_ZONE,
  LOST_CHECKSUMS;

  /** Whether it belongs to the simulation of volumes, and not to that of fleets. */
  public boolean isOfVolumes() {
    return this == HOT_ZONE || this == LOST_CHECKSUMS;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
