package vmft.protocol;

/** Why a replica has halted. Programs decide by this; the text beside it is for people. */
public enum HaltCause {
  /** Machine and log disagree. */
  DIVERGED,
  /** This backup lost the claim to its primary. */
  PRIMARY_STAYS_LIVE,
  /** This replica was live, and another one has won the next term. */
  REPLACED,
  /** Anything else, such as a refused pairing or a lost disk. */
  FAULT
}
