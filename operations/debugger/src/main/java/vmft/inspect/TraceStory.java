package vmft.inspect;

import static vmft.core.Spelling.counted;
import static vmft.inspect.MarkedLog.millis;
import static vmft.inspect.MarkedLog.seconds;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import vmft.inspect.MarkedLog.Change;
import vmft.inspect.MarkedLog.Entry;
import vmft.inspect.MarkedLog.Item;
import vmft.inspect.MarkedLog.Way;
import vmft.log.Mark;
import vmft.trace.TraceReader;

/**
 * Shows the output rule at work (paper §2.2): each output from produced, through acknowledged, to
 * released, and the takeovers in between. It merges the traces of a machine's replicas by count.
 */
public final class TraceStory {
  private static final String COLUMNS = "%10s %16s  %-44s  %s";

  /** The outputs and changes of one trace. */
  private static final class Source {
    private final String name;
    private final MarkedLog log;

    /** The next item, or null at the end. */
    private Item next;

    private long repeated;

    Source(TraceReader trace) throws IOException {
      name = trace.path().getFileName().toString();
      log = new MarkedLog(trace, 0);
      advance();
    }

    void advance() throws IOException {
      do {
        next = log.next();
      } while (next instanceof Entry entry && entry.way() == null);
    }
  }

  private final PrintWriter out;
  private final List<Source> sources = new ArrayList<>();
  private final List<String> takeovers = new ArrayList<>();
  private long outputs;
  private long waited;

  /** The output that has waited longest for its acknowledgement; null if none has waited. */
  private Entry slowest;

  private TraceStory(PrintWriter out) {
    this.out = out;
  }

  /** Stops early when the output is closed, as by {@code head}. */
  public static void print(List<TraceReader> traces, PrintWriter out) throws IOException {
    TraceStory story = new TraceStory(out);
    for (TraceReader trace : traces) {
      story.sources.add(new Source(trace));
    }
    story.line("time", "count", "output", "what happened to it");
    for (Source first = story.first(); first != null && !out.checkError(); first = story.first()) {
      if (first.next instanceof Entry output) {
        story.tellOutput(output);
      } else {
        story.tellChange(first, (Change) first.next);
      }
    }
    story.summarize();
  }

  /** A change precedes an output with its count, so that the traces reach that output together. */
  private Source first() {
    return sources.stream()
        .filter(it -> it.next != null)
        .min(
            Comparator.comparingLong((Source it) -> it.next.count())
                .thenComparing(it -> it.next instanceof Entry))
        .orElse(null);
  }

  private void tellChange(Source source, Change change) throws IOException {
    line(seconds(change.ticks()), change.count(), "== " + source.name + ": " + change.text(), "");
    if (change.kind() == Mark.Kind.TOOK_OVER) {
      takeovers.add(
          "%s went live at count %d, and repeated %s."
              .formatted(source.name, change.count(), counted(source.repeated, "output")));
    }
    source.advance();
  }

  /** The replica that has recorded an output knows best. A backup knows what came after. */
  private void tellOutput(Entry first) throws IOException {
    Entry best = first;
    Way replayed = null;
    for (Source source : sources) {
      if (source.next instanceof Entry same && same.entry().equals(first.entry())) {
        boolean knowsMore = same.way().produced() != MarkedLog.UNKNOWN && !same.way().asBackup();
        best = knowsMore ? same : best;
        replayed =
            same.way().asBackup() && (replayed == null || !replayed.repeated())
                ? same.way()
                : replayed;
        source.repeated += same.way().repeated() ? 1 : 0;
        source.advance();
      }
    }
    Way way = best.way();
    line(seconds(best.ticks()), best.count(), way.content(), text(way, replayed));
    outputs++;
    if (way.hasWaited()) {
      waited++;
      slowest = slowest == null || waitOf(best) > waitOf(slowest) ? best : slowest;
    }
  }

  /**
   * @param replayed on a backup; null if no backup's trace has the output
   */
  private static String text(Way way, Way replayed) {
    String text = way.text();
    if (replayed == null || replayed.text().isEmpty()) {
      return text;
    }
    if (way.asBackup() || text.isEmpty()) {
      return replayed.text();
    }
    return replayed.repeated() || way.released() == MarkedLog.UNKNOWN
        ? text + "; " + replayed.text()
        : text;
  }

  private static long waitOf(Entry output) {
    return output.way().acknowledged() - output.way().produced();
  }

  private void line(Object... columns) {
    out.println(COLUMNS.formatted(columns).stripTrailing());
  }

  private void summarize() {
    out.println();
    out.println(
        counted(outputs, "output")
            + (slowest == null
                ? "."
                : ". The primary's trace shows %d waiting for the backup; the longest wait was %s, at count %d."
                    .formatted(waited, millis(waitOf(slowest)), slowest.count())));
    takeovers.forEach(out::println);
    for (Source source : sources) {
      if (!source.log.hasMarks()) {
        out.println(
            source.name + " has no times and no acknowledgements; 1.1 did not record them.");
      }
    }
  }
}
