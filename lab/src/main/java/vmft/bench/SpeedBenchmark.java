package vmft.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import vmft.bench.Guest.Phase;
import vmft.bench.Section.Figure;

/** How fast a guest computes: alone, recording, protected, in QEMU, and without a machine. */
final class SpeedBenchmark {
  private static final double GOAL_PROTECTED = 0.97;
  private static final double GOAL_NATIVE = 1.5;

  /** By phase: the share of QEMU's CPU time that the guest's thread may need. */
  private static final Map<String, Double> GOALS =
      Map.of("spin", 0.5, "memory", 0.5, "flags", 0.5, "own-page", 1.0);

  /** The same for QEMU when it counts instructions, as vmft always does. */
  private static final Map<String, Double> COUNTING_GOALS =
      Map.of("boot", 0.45, "sha256", 0.3, "gzip", 0.25, "awk", 0.15, "fork", 0.2);

  private final Workbench bench;
  private final Guest guest;
  private final Row alone;
  private final Row recording;
  private final Row guarded;
  private final List<Row> qemu;
  private final List<Row> rvvm;
  private final List<Row> host;
  private final List<Row> rows;

  /**
   * @param onHost the same work without a machine
   */
  SpeedBenchmark(Workbench bench, Guest guest, Optional<Row> onHost) {
    this.bench = bench;
    this.guest = guest;
    alone = new Row("alone", () -> bench.run("alone", guest, List.of()));
    recording = bench.recording(guest);
    guarded = new Row("protected", () -> bench.runPair("protected", guest, List.of(), List.of()));
    qemu =
        Qemu.isInstalled()
            ? Stream.of(Qemu.values()).map(mode -> mode.row(bench, guest)).toList()
            : List.of();
    host = onHost.stream().toList();
    rvvm = Rivals.rvvm(bench, guest).stream().toList();
    rows =
        Stream.of(List.of(alone, recording, guarded), qemu, rvvm, host)
            .flatMap(List::stream)
            .toList();
  }

  /** One section for each phase. */
  List<Section> measure(int repetitions, boolean warmUp) throws IOException, InterruptedException {
    List<String> notes = new ArrayList<>(List.of(Workbench.loadNote()));
    notes.add("on a busy machine only ratios by CPU time are meaningful");
    if (qemu.isEmpty()) {
      notes.add(Qemu.NOT_INSTALLED);
    }
    if (warmUp) {
      Row.runInTurn(rows, 1, step -> bench.progress("warm-up, " + step));
      rows.forEach(Row::reset);
    }
    Row.runInTurn(rows, repetitions, bench::progress);
    return guest.phases().stream()
        .map(
            phase ->
                new Section(
                    "Guest speed: " + phase.name(),
                    "what recording and protection cost a guest that computes, and what QEMU needs",
                    figures(phase),
                    notes))
        .toList();
  }

  private List<Figure> figures(Phase phase) {
    List<Figure> figures = new ArrayList<>();
    addSeconds(figures, phase, "elapsed", Lap::wallNanos);
    addSeconds(figures, phase, "CPU time of the guest's thread", Lap::cpuNanos);
    addSeconds(figures, phase, "CPU time of the process", Lap::processNanos);
    for (Row row : List.of(recording, guarded)) {
      String speed = row.name() + " / alone, speed by ";
      figures.add(
          Figure.of(speed + "elapsed time", "", row.speedOver(alone, phase, Lap::wallNanos)));
      Figure byCpu = Figure.of(speed + "CPU time", "", row.speedOver(alone, phase, Lap::cpuNanos));
      figures.add(row == guarded ? byCpu.atLeast(GOAL_PROTECTED) : byCpu);
    }
    if (!qemu.isEmpty()) {
      Row plain = qemu.get(Qemu.PLAIN.ordinal());
      Row counting = qemu.get(Qemu.COUNTING.ordinal());
      figures.add(overQemu(plain, phase, GOALS.get(phase.name())));
      figures.add(overQemu(counting, phase, COUNTING_GOALS.get(phase.name())));
      double[] processes = alone.timeOver(plain, phase, Lap::processNanos);
      figures.add(Figure.of("alone / QEMU, CPU time of the process", "", processes).atMost(1));
    }
    for (Row limit : host) {
      for (Row row : Stream.of(List.of(alone), qemu, rvvm).flatMap(List::stream).toList()) {
        String name = row.name() + " / native, CPU time of the guest's thread";
        Figure figure = Figure.of(name, "", row.timeOver(limit, phase, Lap::cpuNanos));
        figures.add(row == alone ? figure.atMost(GOAL_NATIVE) : figure);
      }
    }
    return figures;
  }

  private void addSeconds(
      List<Figure> figures, Phase phase, String what, ToLongFunction<Lap> time) {
    for (Row row : rows) {
      double[] seconds = row.values(phase, lap -> time.applyAsLong(lap) / 1e9);
      figures.add(Figure.of(row.name() + ", " + what, "s", seconds));
    }
  }

  /**
   * @param goal null if there is none
   */
  private Figure overQemu(Row row, Phase phase, Double goal) {
    String name = "alone / " + row.name() + ", CPU time of the guest's thread";
    Figure figure = Figure.of(name, "", alone.timeOver(row, phase, Lap::cpuNanos));
    return goal == null ? figure : figure.atMost(goal);
  }
}
