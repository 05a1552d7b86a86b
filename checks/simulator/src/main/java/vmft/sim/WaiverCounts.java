package vmft.sim;

import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Counts the seeds in which each waiver applied, and has the limits for tests and campaigns. A
 * waiver that applies much more often than its cause strikes hides a bug. Thread-safe.
 */
public final class WaiverCounts {
  /** The kinds of simulation that have waivers. */
  public enum Kind {
    FLEET,
    STORES,
    VOLUMES
  }

  private static final double RARE_PERCENT = 0.8;

  private final Kind kind;
  private final Map<Waiver, Long> counts = new EnumMap<>(Waiver.class);
  private long seeds;

  public WaiverCounts(Kind kind) {
    this.kind = kind;
  }

  public static WaiverCounts of(Kind kind, List<Report> reports) {
    WaiverCounts counts = new WaiverCounts(kind);
    reports.forEach(counts::add);
    return counts;
  }

  public synchronized void add(Report report) {
    seeds++;
    report.waivers().forEach(it -> counts.merge(it, 1L, Long::sum));
  }

  /**
   * Returns the percentage of seeds in which a waiver may apply. It is a little above the waiver's
   * present rate.
   */
  private double limit(Waiver waiver) {
    return switch (kind) {
      case FLEET ->
          switch (waiver) {
            case CHOSEN_COPY -> 20;
            case NEW_ARBITER -> 17;
            case ONLY_IN_MEMORY -> 16;
            case FILES_LOST -> 4.5;
            case NOT_DETACHED, STALE_STATUS -> 3.5;
            case POWERED_OFF, RESTORED_COPY -> 2.2;
            default -> RARE_PERCENT;
          };
      case STORES ->
          switch (waiver) {
            case CHOSEN_COPY -> 29;
            case NEW_ARBITER, DAMAGED_STORE -> 9.5;
            case STALE_STATUS, ONLY_IN_MEMORY -> 4.2;
            case FILES_LOST, RESTORED_COPY -> 2.5;
            case NOT_DETACHED -> 1.5;
            default -> RARE_PERCENT;
          };
      case VOLUMES -> waiver == Waiver.HOT_ZONE ? 20 : RARE_PERCENT;
    };
  }

  /**
   * The waivers that exceed their limits by more than chance explains: by two standard deviations,
   * and two seeds for the sake of short runs.
   */
  public synchronized List<Waiver> excessive() {
    return waivers()
        .filter(waiver -> {
          double allowed = seeds * limit(waiver) / 100;
          return count(waiver) > allowed + 2 * Math.sqrt(allowed) + 2;
        })
        .toList();
  }

  /** One line for each waiver: name, seeds, share and limit. */
  public synchronized List<String> table() {
    return waivers()
        .map(it ->
            String.format(
                Locale.ROOT,
                "  %-17s %,9d %7.3f %%   limit %4.1f %%",
                it,
                count(it),
                100.0 * count(it) / seeds,
                limit(it)))
        .toList();
  }

  private long count(Waiver waiver) {
    return counts.getOrDefault(waiver, 0L);
  }

  private Stream<Waiver> waivers() {
    return Stream.of(Waiver.values()).filter(it -> it.isOfVolumes() == (kind == Kind.VOLUMES));
  }
}
