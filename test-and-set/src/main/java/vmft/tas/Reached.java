package vmft.tas;

/**
 * Whom another host has reached at the address of the host that has asked it. The answer carries
 * the ordinal.
 */
public enum Reached {
  /** The asking computer. */
  HERE,
  /** Another computer with the same host's name. */
  ELSEWHERE,
  /** Nobody, but the asking computer answers at the new address that it has named. */
  NEW_ADDRESS,
  /** Nobody, but the question has come from that address. */
  SAME_SOURCE,
  NOBODY,
  /** The other host has not answered. */
  SILENT
}
