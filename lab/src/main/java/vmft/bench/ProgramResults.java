package vmft.bench;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import vmft.bench.Guest.Phase;
import vmft.bench.Section.Figure;
import vmft.cluster.ClusterException;

/** The times of real programs, and what they say about vmft. */
final class ProgramResults {
  static final String BOOT = "boot";

  /** The headline is the geometric mean of these. */
  static final List<String> PROGRAMS =
      List.of(
          "xz", "zstd", "bzip2", "lua", "perl", "python", "ruby", "gawk", "jq", "sqlite", "gcc",
          "node");

  /** The host has instructions for openssl's ciphers, and the other two measure the kernel. */
  static final List<String> ALL = Workbench.concat(PROGRAMS, List.of("openssl", "fork", BOOT));

  private static final double GOAL_MEAN = 3;
  private static final double GOAL_EACH = 7;

  private final Lineup lineup;
  private final List<Contender> contenders;
  private final Comparison seconds = new Comparison();

  /** By program: the checksum of its first run. */
  private final Map<String, String> checksums = new HashMap<>();

  ProgramResults(Lineup lineup, List<Contender> contenders) {
    this.lineup = lineup;
    this.contenders = contenders;
  }

  /**
   * Adds a run of a program.
   *
   * @throws ClusterException if its result is missing, or differs from that of the first run
   */
  void add(Contender contender, String program, Transcript transcript) {
    String found = transcript.require(Pattern.compile(program + ": checksum (\\w+)"));
    String expected = checksums.computeIfAbsent(program, name -> found);
    if (!found.equals(expected)) {
      throw new ClusterException(
          "%s: %s has computed another result than the first native run: checksum %s, expected %s"
              .formatted(contender.name(), program, found, expected));
    }
    seconds.add(contender, program, transcript.seconds(Phase.workload(program)));
  }

  void addBoot(Contender contender, double elapsed) {
    seconds.add(contender, BOOT, elapsed);
  }

  /** A section for each name, then the headline if any of them counts for it. */
  List<Section> sections(List<String> names, List<String> notes) {
    List<Section> sections = new ArrayList<>();
    for (String name : names) {
      sections.add(new Section("Real programs: " + name, why(name), figures(name), List.of()));
    }
    List<String> counted = names.stream().filter(PROGRAMS::contains).toList();
    if (counted.isEmpty()) {
      Section last = sections.remove(sections.size() - 1);
      sections.add(new Section(last.title(), last.why(), last.figures(), notes));
    } else {
      String why = "elapsed time of " + String.join(", ", counted);
      sections.add(new Section("Real programs: geometric mean", why, means(counted), notes));
    }
    return sections;
  }

  private static String why(String name) {
    if (name.equals(BOOT)) {
      return "elapsed time from the kernel's first line to its first process, or to Debian's login";
    }
    return "elapsed time" + (PROGRAMS.contains(name) ? "" : "; not part of the mean");
  }

  private List<Figure> figures(String name) {
    List<Figure> figures = new ArrayList<>();
    boolean hasNative = !name.equals(BOOT);
    for (Contender contender : hasNative ? contenders : machines()) {
      figures.add(Figure.of(contender.name(), "s", seconds.values(contender, name)));
    }
    for (Contender machine : machines()) {
      if (hasNative) {
        Figure ratio = seconds.ratio(machine, lineup.host(), name);
        figures.add(
            machine.isThisVmft() && PROGRAMS.contains(name) ? ratio.atMost(GOAL_EACH) : ratio);
      }
      lineup
          .counterpart(machine)
          .ifPresent(other -> figures.add(seconds.ratio(machine, other, name).atMost(1)));
    }
    return figures;
  }

  private List<Figure> means(List<String> programs) {
    List<Figure> figures = new ArrayList<>();
    for (Contender machine : machines()) {
      Figure mean = seconds.geometricMean(machine, lineup.host(), programs);
      boolean judged = machine.isThisVmft() && programs.containsAll(PROGRAMS);
      figures.add(judged ? mean.atMost(GOAL_MEAN) : mean);
      lineup
          .counterpart(machine)
          .ifPresent(other -> figures.add(seconds.geometricMean(machine, other, programs)));
    }
    return figures;
  }

  private List<Contender> machines() {
    return contenders.stream().filter(it -> !it.equals(lineup.host())).toList();
  }
}
