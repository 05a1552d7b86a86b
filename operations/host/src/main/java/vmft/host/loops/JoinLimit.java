package vmft.host.loops;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import vmft.core.TimeLimit;

/** Limits how many new backups start on one host at the same time. */
final class JoinLimit {
  /** One that takes longer waits for a network or a disk, and lets the next one start. */
  static final Duration LONGEST = TimeLimit.ofSeconds(20);

  private final int limit;

  /** The time at which each machine's join has begun, in monotonic nanoseconds. */
  private final Map<String, Long> joining = new HashMap<>();

  /** A new backup needs about two cores. With more at once, the arbiter would miss heartbeats. */
  JoinLimit(int cores) {
    limit = Math.max(1, cores / 2);
  }

  /**
   * Whether a backup of this machine may start now. If so, it counts until it has {@link #ended}.
   */
  boolean admits(String machine, long now) {
    joining.remove(machine);
    joining.values().removeIf(began -> now - began > LONGEST.toNanos());
    return joining.size() < limit && joining.put(machine, now) == null;
  }

  /** The machine has its backup, or the process here is gone. */
  void ended(String machine) {
    joining.remove(machine);
  }
}
