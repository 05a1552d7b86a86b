package vmft.host.records;

import java.time.Duration;
import java.util.OptionalLong;
import vmft.core.TimeLimit;

/**
 * Measures for how long one process has watched one machine without a gap. Replicas cannot repeat
 * their claims while the arbiter has no majority, so silence during such a time means nothing.
 * Times are monotonic nanoseconds. Not thread-safe.
 */
public final class Watch {
  /** A slower read may have waited for a majority. */
  private static final long MAX_READ = TimeLimit.ofSeconds(3).toNanos();

  /** A longer pause between two reads may hide an outage. */
  private static final long MAX_PAUSE = TimeLimit.ofSeconds(7).toNanos();

  private static final long NO_TERM = -1;

  private long term = NO_TERM;
  private long version;
  private int backups;
  private long since;
  private long readAt;
  private OptionalLong vacantSince = OptionalLong.empty();

  /**
   * Takes note of a read.
   *
   * @param began when it was sent
   * @param now when its answer came
   * @return the machine, silent for at most as long as it has been watched
   */
  public MachineRecord onRead(MachineRecord machine, long began, long now) {
    // The lead of a host that has saved the machine begins with the command that starts it.
    boolean changed = machine.holder() instanceof Holder.Saved && machine.version() != version;
    version = machine.version();
    if (changed || machine.term() != term || now - began > MAX_READ || began - readAt > MAX_PAUSE) {
      term = machine.term();
      since = now;
      vacantSince = OptionalLong.empty();
    }
    if (machine.backups().size() != backups) { // the hosts take turns anew for the second one
      backups = machine.backups().size();
      vacantSince = OptionalLong.empty();
    }
    readAt = now;
    return machine.watchedFor(watched());
  }

  /** A read has failed. */
  public void onGap() {
    term = NO_TERM;
  }

  /** Up to the last read. */
  public Duration watched() {
    return Duration.ofNanos(readAt - since);
  }

  /**
   * Returns for how long the machine has waited for a backup.
   *
   * @param hasRoom whether its live replica would accept one after the last read
   */
  public Duration vacant(boolean hasRoom) {
    if (hasRoom && vacantSince.isEmpty()) {
      vacantSince = OptionalLong.of(readAt);
    }
    return Duration.ofNanos(readAt - vacantSince.orElse(readAt));
  }
}
