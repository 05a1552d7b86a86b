package vmft.bench;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import vmft.bench.Section.Figure;

/** Collects the values of one {@link Section}, repetition by repetition. */
final class Sheet {
  /** The values of one figure. */
  private record Series(String unit, List<Double> values) {
    double[] toArray() {
      return values.stream().mapToDouble(it -> it).toArray();
    }
  }

  private final String title;
  private final String why;
  private final Map<String, Series> all = new LinkedHashMap<>();
  private final Map<String, String> papers = new HashMap<>();
  private final Set<String> notes = new LinkedHashSet<>();

  Sheet(String title, String why) {
    this.title = title;
    this.why = why;
  }

  /** Adds values to a figure. Figures appear in the order of their first values. */
  void add(String name, String unit, double... values) {
    Series series = all.computeIfAbsent(name, key -> new Series(unit, new ArrayList<>()));
    Arrays.stream(values).forEach(series.values::add);
  }

  /** Adds "NAME / REFERENCE": each value over the reference's median, after all repetitions. */
  void addRatio(String name, String reference) {
    double median = figure(reference).median();
    add(
        name + " / " + reference,
        "",
        Arrays.stream(all.get(name).toArray()).map(it -> it / median).toArray());
  }

  /** The same for the figures with this suffix, if both contenders have one. */
  void addRatio(Lineup.Ratio ratio, String suffix) {
    if (has(ratio.name() + suffix) && has(ratio.reference() + suffix)) {
      addRatio(ratio.name() + suffix, ratio.reference() + suffix);
    }
  }

  /** Adds the geometric mean of a figure's medians, between those of its lows and its highs. */
  void addMean(String ratio, List<Sheet> sheets) {
    List<Figure> ratios = sheets.stream().map(it -> it.figure(ratio)).toList();
    for (ToDoubleFunction<Figure> value :
        List.<ToDoubleFunction<Figure>>of(Figure::low, Figure::median, Figure::high)) {
      add(
          ratio,
          "",
          Math.exp(ratios.stream().mapToDouble(value).map(Math::log).average().orElseThrow()));
    }
  }

  boolean has(String name) {
    return all.containsKey(name);
  }

  Figure figure(String name) {
    Series series = all.get(name);
    return Figure.of(name, series.unit, series.toArray()).withPaper(papers.getOrDefault(name, ""));
  }

  /** Prints what the paper reports beside a figure. */
  void quotePaper(String name, String reported) {
    papers.put(name, reported);
  }

  Sheet note(String note) {
    notes.add(note);
    return this;
  }

  Section section() {
    return new Section(
        title, why, all.keySet().stream().map(this::figure).toList(), List.copyOf(notes));
  }
}
