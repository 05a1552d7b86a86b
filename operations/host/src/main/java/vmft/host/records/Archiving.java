package vmft.host.records;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What the arbiter knows of a machine's archives, and what follows. Times are seconds since 1970.
 */
public record Archiving(ArchivePlan plan, ArchiveRun run) {
  public static final Archiving NONE = new Archiving(ArchivePlan.NONE, ArchiveRun.NONE);

  /** The longest pause after a failed attempt. */
  private static final long RETRY_SECONDS = 300;

  /** What an archive may take beyond one further interval, before the last one counts as old. */
  private static final long GRACE_SECONDS = 300;

  /** The archives of another series are none of this plan's. */
  public Archiving {
    run = run.series().equals(plan.series()) ? run : ArchiveRun.none(run.version(), plan.series());
  }

  /**
   * Returns the host that should begin an archive now. A backup's host has the guest's files and
   * serves no client, so it comes first, unless the last attempt has failed there.
   */
  public Optional<String> taker(Fleet fleet, MachineRecord machine, long now) {
    if (!plan.isFor(machine)
        || machine.state() != MachineState.RUNNING
        || !machine.isWanted(Description.Wanted.RUNNING)
        || !isDue(now)) {
      return Optional.empty();
    }
    List<String> able =
        Stream.concat(machine.backupHosts().stream(), Stream.of(machine.holder().host()))
            .filter(it ->
                fleet
                    .host(it)
                    .flatMap(HostRecord::present)
                    .filter(facts -> !facts.release().isEmpty())
                    .isPresent())
            .toList();
    boolean hasFailed = run.state() == ArchiveRun.State.RUNNING || !run.failure().isEmpty();
    return able.stream()
        .filter(it -> !(hasFailed && run.isOf(it)))
        .findFirst()
        .or(() -> able.stream().findFirst());
  }

  /** A time in the future comes from a clock that was wrong, and must not stop the archives. */
  private boolean isDue(long now) {
    if (run.state() != ArchiveRun.State.ENDED) {
      return !run.isUnderWay();
    }
    boolean isOld = Math.abs(now - run.last()) >= plan.seconds();
    long pause = run.failure().isEmpty() ? 0 : Math.min(plan.seconds(), RETRY_SECONDS);
    return isOld && Math.abs(now - run.at()) >= pause;
  }

  /** The time after which the last archive counts as old. */
  public long deadline() {
    return Math.max(run.last(), plan.since()) + 2 * plan.seconds() + GRACE_SECONDS;
  }

  /** Returns why an operator has to look at the archives of a machine that should run. */
  public Optional<String> alarm(long now) {
    if (!run.failure().isEmpty()) {
      return Optional.of("its last attempt to archive has FAILED: " + run.failure());
    }
    return Optional.of("its archive is OVERDUE").filter(_ -> now > deadline());
  }
}
