package vmft.bench;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.cluster.ClusterException;

/** What a contender has printed, and what it had cost by each line. */
record Transcript(String contender, List<Line> lines) {
  /** The line after which a guest only reports its shutdown. */
  private static final String END = "vmft: ended with ";

  record Line(String text, Lap reading) {}

  /** The first group of the first line in which a pattern occurs. */
  Optional<String> find(Pattern pattern) {
    return lines.stream()
        .map(line -> pattern.matcher(line.text()))
        .filter(Matcher::find)
        .map(found -> found.group(1))
        .findFirst();
  }

  /** The same for a line that must be there. */
  String require(Pattern pattern) {
    return find(pattern).orElseThrow(() -> failure("expected a line with '" + pattern + "'"));
  }

  Optional<Line> first(String text) {
    return lines.stream().filter(line -> line.text().contains(text)).findFirst();
  }

  /** The lines from the first one that contains a text. */
  Transcript from(String text) {
    return new Transcript(
        contender, lines.stream().dropWhile(line -> !line.text().contains(text)).toList());
  }

  /** The cost between the first lines that contain the texts of a phase. */
  Lap lap(Guest.Phase phase) {
    Lap start = reading(phase.from());
    Lap end = reading(phase.to());
    if (start.cpuNanos() == Proc.GONE || end.cpuNanos() == Proc.GONE) {
      throw failure("found no thread that runs the guest during " + phase.name());
    }
    return end.minus(start);
  }

  double seconds(Guest.Phase phase) {
    return reading(phase.to()).minus(reading(phase.from())).wallNanos() / 1e9;
  }

  private Lap reading(String text) {
    return first(text).orElseThrow(() -> failure("expected a line with '" + text + "'")).reading();
  }

  /** Names the last line before the shutdown, which usually has the cause. */
  ClusterException failure(String problem) {
    String last =
        lines.stream()
            .map(Line::text)
            .takeWhile(text -> !text.startsWith(END))
            .filter(text -> !text.isBlank())
            .reduce("none", (earlier, later) -> later);
    return new ClusterException("%s: %s; last line: %s".formatted(contender, problem, last));
  }
}
