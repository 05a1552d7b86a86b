package vmft.fuzz.amd64;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Counts how often {@link Leeway} has excused a difference. Each rule has a limit, because one that
 * applies too often would hide faults of the engine.
 */
final class Waivers {
  /** Comparisons from which on the shares are steady enough to judge. */
  private static final int ENOUGH = 5000;

  enum Rule {
    MISSING_INSTRUCTION(8),
    OPEN_RESULT(10),
    UPPER_HALVES(4),
    UNDEFINED_FLAGS(120),
    UNDEFINED_CODES(20),
    APPROXIMATION(25),
    SAVED_POINTERS(12),
    PASSED_DENORMAL(1),
    PARTIAL_WORK(12);

    /** How often the waiver may apply in a thousand comparisons. */
    private final int perMille;

    Rule(int perMille) {
      this.perMille = perMille;
    }
  }

  private final long[] counts = new long[Rule.values().length];
  private long comparisons;

  void countComparison() {
    comparisons++;
  }

  void count(Rule rule) {
    counts[rule.ordinal()]++;
  }

  /** A line for each rule that is above its limit. */
  List<String> excesses() {
    return Arrays.stream(Rule.values())
        .filter(
            it -> comparisons >= ENOUGH && 1000 * counts[it.ordinal()] > it.perMille * comparisons)
        .map(it ->
            "%s, expected at most %d".formatted(describe(it), it.perMille * comparisons / 1000))
        .toList();
  }

  private String describe(Rule rule) {
    return rule.name().toLowerCase(Locale.ROOT).replace('_', ' ') + " " + counts[rule.ordinal()];
  }

  @Override
  public String toString() {
    return Arrays.stream(Rule.values())
        .map(this::describe)
        .collect(Collectors.joining(", ", "waivers in " + comparisons + " comparisons: ", ""));
  }
}
