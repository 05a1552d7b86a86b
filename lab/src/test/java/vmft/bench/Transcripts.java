package vmft.bench;

import java.util.ArrayList;
import java.util.List;
import vmft.demo.harness.ConsoleProcess.Line;

/** Made-up output of contenders. */
final class Transcripts {
  private Transcripts() {}

  /** The lines of a text, so many seconds apart. */
  static Transcript of(double seconds, String text) {
    List<Line> lines = new ArrayList<>();
    for (String line : text.lines().toList()) {
      lines.add(new Line(lines.size(), Math.round(lines.size() * seconds * 1e9), line));
    }
    return new Transcript("QEMU", lines);
  }
}
