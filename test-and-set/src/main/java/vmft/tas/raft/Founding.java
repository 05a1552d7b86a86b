package vmft.tas.raft;

import java.util.Comparator;
import java.util.UUID;

/**
 * One start of a cluster's Raft group. A cluster has two of them if hosts return that were given
 * up, or if all hosts have once started without their data. This decides which one continues.
 *
 * @param id of the Raft group; see {@link #newId}
 * @param hasMachines whether it has ever recorded one
 * @param led whether it has a leader
 */
record Founding(UUID id, boolean hasMachines, boolean led, int members) {
  private static final int TIME_ORDERED = 7;

  /**
   * The last one wins. Ids of earlier releases have no time. Among those, the smaller group is
   * probably the one that has given up the other's hosts.
   */
  static final Comparator<Founding> RANK =
      Comparator.comparing(Founding::hasMachines)
          .thenComparingLong(Founding::epochMillis)
          .thenComparing(Founding::led)
          .thenComparing(Founding::members, Comparator.reverseOrder())
          .thenComparing(Founding::id);

  /** A UUID of version 7 (RFC 9562), which begins with its time. */
  static UUID newId(long epochMillis, UUID random) {
    return new UUID(
        epochMillis << 16 | TIME_ORDERED << 12 | (random.getMostSignificantBits() & 0xfff),
        random.getLeastSignificantBits());
  }

  private long epochMillis() {
    return id.version() == TIME_ORDERED ? id.getMostSignificantBits() >>> 16 : 0;
  }

  /**
   * Whether a host of this group sets its data aside and joins the other one. A group without a
   * leader cannot be joined, and may never get one.
   */
  boolean yieldsTo(Founding other) {
    boolean nothingToLose = !hasMachines && !led;
    return other.led && (nothingToLose || RANK.compare(this, other) < 0);
  }
}
