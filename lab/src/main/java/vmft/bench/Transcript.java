package vmft.bench;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.cluster.ClusterException;
import vmft.demo.harness.ConsoleProcess.Line;

/** What a contender has printed, with this host's time of each line. */
record Transcript(String contender, List<Line> lines) {
  /** From this line on, a guest only reports its shutdown. */
  private static final String END = "vmft: ended with ";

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
    return find(pattern).orElseThrow(() -> missing(pattern.pattern()));
  }

  /** The time between the first lines that contain the texts of a phase. */
  double seconds(Guest.Phase phase) {
    long start = nanos(phase.from());
    return (nanos(phase.to()) - start) / 1e9;
  }

  private long nanos(String text) {
    return lines.stream()
        .filter(line -> line.text().contains(text))
        .findFirst()
        .orElseThrow(() -> missing(text))
        .nanos();
  }

  private ClusterException missing(String expected) {
    String last =
        lines.stream()
            .map(Line::text)
            .takeWhile(text -> !text.startsWith(END))
            .filter(text -> !text.isBlank())
            .reduce("none", (earlier, later) -> later);
    return new ClusterException(
        "%s: expected a line with '%s'; last line: %s".formatted(contender, expected, last));
  }
}
