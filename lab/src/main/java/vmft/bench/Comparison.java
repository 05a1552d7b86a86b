package vmft.bench;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import vmft.bench.Section.Figure;

/** The values that several contenders have reached in the same measurements. */
final class Comparison {
  /** By contender, then by measurement. */
  private final Map<String, Map<String, List<Double>>> values = new HashMap<>();

  void add(Contender contender, String measurement, double value) {
    values
        .computeIfAbsent(contender.name(), name -> new HashMap<>())
        .computeIfAbsent(measurement, name -> new ArrayList<>())
        .add(value);
  }

  boolean has(Contender contender, String measurement) {
    return values.getOrDefault(contender.name(), Map.of()).containsKey(measurement);
  }

  /** One value for each run. */
  double[] values(Contender contender, String measurement) {
    return values.get(contender.name()).get(measurement).stream().mapToDouble(it -> it).toArray();
  }

  /** Each run over the median of the reference, which may have had more runs. */
  Figure ratio(Contender contender, Contender reference, String measurement) {
    double median = Figure.of("", "", values(reference, measurement)).median();
    double[] ratios =
        Arrays.stream(values(contender, measurement)).map(it -> it / median).toArray();
    return Figure.of(contender.name() + " / " + reference.name(), "", ratios);
  }

  /** The geometric mean of the median ratios, between those of the lowest and the highest ones. */
  Figure geometricMean(Contender contender, Contender reference, List<String> measurements) {
    List<Figure> ratios = measurements.stream().map(it -> ratio(contender, reference, it)).toList();
    return Figure.of(
        ratios.get(0).name(),
        "",
        geometricMean(ratios, Figure::low),
        geometricMean(ratios, Figure::median),
        geometricMean(ratios, Figure::high));
  }

  private static double geometricMean(List<Figure> figures, ToDoubleFunction<Figure> value) {
    return Math.exp(figures.stream().mapToDouble(value).map(Math::log).average().orElseThrow());
  }
}
