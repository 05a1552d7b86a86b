package vmft.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import vmft.bench.Guest.Phase;

/** A row of a comparison: one way to run a guest, with the laps of each repetition. */
final class Row {
  private final String name;
  private final Subject subject;
  private final List<Map<Phase, Lap>> runs = new ArrayList<>();

  /** One way to run a guest. */
  interface Subject {
    /** Runs the guest from power-on to power-off. */
    Map<Phase, Lap> run() throws IOException, InterruptedException;
  }

  Row(String name, Subject subject) {
    this.name = name;
    this.subject = subject;
  }

  String name() {
    return name;
  }

  /** Repeats all rows in turn, so that a disturbance affects all of them alike. */
  static void runInTurn(List<Row> rows, int repetitions, Consumer<String> progress)
      throws IOException, InterruptedException {
    for (int repetition = 1; repetition <= repetitions; repetition++) {
      for (Row row : rows) {
        progress.accept("%d of %d: %s".formatted(repetition, repetitions, row.name));
        row.run();
      }
    }
  }

  void run() throws IOException, InterruptedException {
    runs.add(subject.run());
  }

  /** Discards all results so far: they were a warm-up. */
  void reset() {
    runs.clear();
  }

  /** A value for each repetition. */
  double[] values(Phase phase, ToDoubleFunction<Lap> value) {
    return runs.stream().mapToDouble(run -> value.applyAsDouble(run.get(phase))).toArray();
  }

  /** The time relative to another row's, for each repetition. */
  double[] timeOver(Row reference, Phase phase, ToLongFunction<Lap> time) {
    return IntStream.range(0, runs.size())
        .mapToDouble(
            i ->
                (double) time.applyAsLong(runs.get(i).get(phase))
                    / time.applyAsLong(reference.runs.get(i).get(phase)))
        .toArray();
  }

  /** The speed relative to another row's, for each repetition. */
  double[] speedOver(Row reference, Phase phase, ToLongFunction<Lap> time) {
    return reference.timeOver(this, phase, time);
  }
}
