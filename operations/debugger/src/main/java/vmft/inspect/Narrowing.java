package vmft.inspect;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import vmft.machine.Machine;
import vmft.playback.OfflineReplay;
import vmft.replay.DivergenceException;

/**
 * Finds the first block of instructions in which two replays differ. Both run side by side and are
 * compared at intervals; the interval with the difference is then searched in smaller steps.
 */
public record Narrowing(ReplayStarter one, ReplayStarter other) {
  /** Comparisons per pass. Each reads all of memory; each pass replays from the start. */
  private static final int STEPS = 32;

  private static final int MAX_PAGES = 16;
  private static final int MAX_DIGITS = 32;

  /** Starts a replay from the beginning. */
  @FunctionalInterface
  public interface ReplayStarter {
    OfflineReplay start() throws IOException;
  }

  /**
   * Where two replays differ.
   *
   * @param lastEqual last instruction count with equal states
   * @param firstDifferent next instruction count at which they were compared
   * @param details registers, devices and pages of memory that differ, one per line
   */
  public record Found(long lastEqual, long firstDifferent, List<String> details) {}

  /**
   * Searches for the first difference.
   *
   * @param equalAt where the two are believed to be equal; a wrong guess costs one more pass
   * @param end where to stop searching
   * @return empty if they do not differ
   */
  public Optional<Found> search(long equalAt, long end) throws IOException {
    long low = equalAt;
    long high = end;
    long step = Long.MAX_VALUE;
    Optional<Found> found = Optional.empty();
    do {
      // Halve at least, since long blocks may keep the interval from shrinking.
      step = Math.max(1, Math.min(step / 2, (high - low) / STEPS));
      Optional<Found> nearer = pass(low, high, step);
      if (nearer.isEmpty()) {
        return found;
      }
      found = nearer;
      low = nearer.get().lastEqual();
      high = nearer.get().firstDifferent();
    } while (step > 1);
    return found;
  }

  private Optional<Found> pass(long low, long high, long step) throws IOException {
    try (OfflineReplay first = one.start();
        OfflineReplay second = other.start()) {
      Machine a = first.machine();
      Machine b = second.machine();
      long equal = 0;
      for (long next = low; ; next = equal + step) {
        boolean firstContinues = advance(first, next);
        boolean secondContinues = advance(second, next);
        if (!a.digest(true).equals(b.digest(true))) {
          return Optional.of(new Found(equal, Math.max(a.count(), b.count()), differences(a, b)));
        }
        equal = a.count();
        if (!firstContinues || !secondContinues || equal > high) {
          return Optional.empty();
        }
      }
    }
  }

  /** A replay that diverges from its log stays where it is. The other may get further. */
  static boolean advance(OfflineReplay replay, long count) throws IOException {
    try {
      return replay.runTo(count);
    } catch (DivergenceException e) {
      return false;
    }
  }

  private static List<String> differences(Machine one, Machine other) {
    List<String> lines = new ArrayList<>();
    Map<String, String> others = other.listing();
    one.listing()
        .forEach((name, value) -> {
          if (!value.equals(others.get(name))) {
            lines.add(describe(name, value, others.get(name)));
          }
        });
    List<Long> pages = one.pageChecksums().differencesFrom(other.pageChecksums());
    pages.stream()
        .limit(MAX_PAGES)
        .forEach(page -> lines.add(String.format("memory page 0x%x", page)));
    if (pages.size() > MAX_PAGES) {
      lines.add((pages.size() - MAX_PAGES) + " more pages of memory");
    }
    return lines;
  }

  /**
   * Returns a line with two values that differ. Long device states are shown from the first byte
   * that differs.
   */
  static String describe(String name, String one, String other) {
    int from = 0;
    int shorter = Math.min(one.length(), other.length());
    if (Math.max(one.length(), other.length()) > MAX_DIGITS) {
      while (from < shorter && one.charAt(from) == other.charAt(from)) {
        from++;
      }
      from = from / 2 * 2;
    }
    return String.format(
        "%-18s %s | %s%s",
        name, window(one, from), window(other, from), from > 0 ? ", from byte " + from / 2 : "");
  }

  private static String window(String digits, int from) {
    int end = Math.min(digits.length(), from + MAX_DIGITS);
    return digits.substring(from, end) + (end < digits.length() ? "…" : "");
  }
}
