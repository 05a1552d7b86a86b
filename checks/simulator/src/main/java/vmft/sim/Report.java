package vmft.sim;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import vmft.core.Program;

/**
 * The result of a run.
 *
 * @param violation the invariant and what was found instead; empty if the run passed
 * @param hash equal for runs with the same events
 * @param statistics what the run has exercised; see {@link #count}
 * @param waivers that have excused a check
 * @param lastEvents before the violation, oldest first
 * @param option of {@code vmft simulate} that chooses this kind of run; may be empty
 */
public record Report(
    long seed,
    Optional<String> violation,
    long hash,
    Map<Figure, Long> statistics,
    Set<Waiver> waivers,
    List<String> lastEvents,
    String option) {

  /** What a run can exercise. */
  public enum Figure {
    EVENTS,
    FAULTS,
    /** Answered requests of clients. */
    REQUESTS,
    RETRIES,
    /** Released by the machine, not counting repeats. */
    OUTPUTS,
    /** Outputs released again after a takeover. */
    REPEATS,
    /** Outputs that an old primary released after the takeover. */
    LATE,
    TAKEOVERS,
    /** Backups that came to protect the machine, with the first one. */
    BACKUPS,
    /** Instruction counts at which the state of both replicas was compared. */
    DIGESTS_COMPARED,
    /** Disk requests that completed in the live guest. */
    DISK_REQUESTS,
    /** Writes that reached a disk, not counting repeats. */
    WRITES,
    /** Takeovers after which the new primary sent disk requests again. */
    REISSUED,
    /** Disk requests that the fence rejected. */
    REFUSED,
    /** Power failures of a disk server. */
    POWER_FAILURES,
    /** Times that two separate disks were compared. */
    DISKS_COMPARED,
    /** Replicas that started a durable machine from a store. */
    RECOVERIES,
    /** Power cuts that left a part of what a store had not synced. */
    TORN,
    /** Stores that were given up, because their disk was full or slow. */
    LAPSES,
    /** Syncs that failed, and left their data in the page cache. */
    FAILED_SYNCS,
    /** Stores that a recovery refused. */
    DAMAGE_FOUND,
    /** Arbiters that began anew after the loss of the majority. */
    FOUNDINGS,
    /** Clones of hosts that have booted. */
    CLONES,
    /** Hosts that got a new address. */
    MOVES,
    /** Drains that ended with an empty host. */
    DRAINS,
    /** Guests that a command told to power off, for a stop or a replacement. */
    SERVICE_STOPS,
    /** Machines that were called protected when a host was killed to try that. */
    PROMISES_TRIED,
    /** Machines whose spares all lost their room or their network, to try what vmft then says. */
    SPARES_TRIED,
    /** Updates without a boot, whose command was killed. */
    UPDATES_TRIED,
    /** Commands that an operator typed because vmft advised them. */
    ADVICE,
    /** Dead guests that the watchdog has reset. */
    RESETS;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }

  /** Carries out a run that writes to this log. */
  public static Report of(long seed, String option, EventLog log, Runnable run) {
    Optional<String> violation = Optional.empty();
    try {
      run.run();
    } catch (Violation e) {
      violation = Optional.of(e.getMessage());
    } catch (RuntimeException | AssertionError e) {
      StackTraceElement[] trace = e.getStackTrace();
      String place =
          Arrays.stream(trace)
              .filter(it -> it.getClassName().startsWith("vmft."))
              .findFirst()
              .map(it -> " at " + it)
              .orElse("");
      violation = Optional.of("the code under test failed: " + e + place);
    }
    List<String> last = violation.isPresent() ? log.lastEvents() : List.of();
    return new Report(seed, violation, log.hash(), log.statistics(), log.waivers, last, option);
  }

  public long count(Figure figure) {
    return statistics.getOrDefault(figure, 0L);
  }

  public boolean passed() {
    return violation.isEmpty();
  }

  /** One line if the run passed; otherwise the violation, the last events and how to reproduce. */
  @Override
  public String toString() {
    if (passed()) {
      return statistics.entrySet().stream()
          .map(Map.Entry::toString)
          .collect(Collectors.joining(", ", "seed " + seed + " passed: Statistics[", "]"));
    }
    return String.format(
        Program.named(
            "Seed %d failed: %s%nLast events:%n  %s%nReproduce: ./vmft simulate%s --seed %d --verbose"),
        seed,
        violation.get(),
        String.join(System.lineSeparator() + "  ", lastEvents),
        option,
        seed);
  }
}
