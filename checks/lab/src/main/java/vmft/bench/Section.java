package vmft.bench;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The results of one benchmark.
 *
 * @param why one sentence on what the figures mean to a user
 * @param notes what to know when reading the figures, one sentence each
 */
public record Section(String title, String why, List<Figure> figures, List<String> notes) {
  public Section {
    figures = List.copyOf(figures);
    notes = List.copyOf(notes);
  }

  /**
   * One line of a result: the median of all repetitions, with the smallest and the largest value.
   *
   * @param unit empty for a ratio
   * @param goal always empty; scripts may read this field of the JSON, and the next one
   * @param met always true
   * @param paper what the VMware FT paper reports for this figure, or empty
   */
  public record Figure(
      String name,
      double median,
      double low,
      double high,
      String unit,
      String goal,
      boolean met,
      String paper) {

    /**
     * @param values at least one
     */
    static Figure of(String name, String unit, double... values) {
      double[] sorted = values.clone();
      Arrays.sort(sorted);
      int middle = sorted.length / 2;
      double median =
          sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
      return new Figure(name, median, sorted[0], sorted[sorted.length - 1], unit, "", true, "");
    }

    Figure withPaper(String reported) {
      return new Figure(name, median, low, high, unit, goal, met, reported);
    }

    String toText() {
      String spread = low == high ? "" : "(%s to %s)".formatted(number(low), number(high));
      return "  %-50s %9s %-7s %-16s %s"
          .formatted(name, number(median), unit, spread, paper.isEmpty() ? "" : "paper: " + paper)
          .stripTrailing();
    }

    /** Three significant digits, more for large numbers. */
    private static String number(double value) {
      int decimals = Math.abs(value) >= 100 ? 0 : Math.abs(value) >= 10 ? 1 : 2;
      return String.format(Locale.ROOT, "%." + decimals + "f", value);
    }
  }

  public String toText() {
    return Stream.of(
            Stream.of(title, "  " + why),
            figures.stream().map(Figure::toText),
            notes.stream().map(note -> "  note: " + note))
        .flatMap(lines -> lines)
        .collect(Collectors.joining("\n", "", "\n"));
  }
}
