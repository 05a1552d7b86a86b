package vmft.protocol.explore;

/** A rule that the surroundings of correct replicas break. */
enum Bug {
  NONE,
  /** The acknowledgement of either backup counts for both. */
  ONE_ACKNOWLEDGEMENT_SUFFICES,
  /** A backup that has lost takes itself for the heir, whatever the winning claim says. */
  LOSER_STAYS_MEMBER,
  /** The arbiter does not keep the heir of a claim. */
  CLAIM_NAMES_NO_HEIR,
  /** A backup still names the other one, after the primary has won a term without that. */
  STALE_SIBLING
}
