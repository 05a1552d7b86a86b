package vmft.cli;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import vmft.inspect.TraceStatistics;
import vmft.log.EntryCodec;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputProduced;
import vmft.picture.PictureData.LogShare;
import vmft.picture.PictureData.Machine;
import vmft.picture.PictureData.Moment;
import vmft.picture.PictureData.Sample;
import vmft.trace.TraceBlock;
import vmft.trace.TraceReader;

/** A trace as a picture, or the traces that both replicas of a machine have written. */
final class TraceReport {
  /** More points than this are not visible in a chart. */
  private static final int MAX_SAMPLES = 300;

  private TraceReport() {}

  /** The picture of one trace. */
  static Machine of(TraceReader trace) throws IOException {
    TraceStatistics statistics = TraceStatistics.of(trace, 0);
    String sentence =
        String.format(
            Locale.ROOT,
            "%,d instructions in %.1f s. These %,d log entries are enough to repeat them exactly.",
            statistics.instructions(),
            statistics.wallMillis() / 1e3,
            statistics.total().entries());
    return machine(trace, statistics, sentence, List.of());
  }

  /**
   * The picture of the trace that goes on for longer, with the end of the other one.
   *
   * @param names of the two, for people
   */
  static Machine of(TraceReader first, TraceReader second, List<String> names) throws IOException {
    boolean swap = entryCount(first) > entryCount(second);
    TraceReader shorter = swap ? second : first;
    TraceReader longer = swap ? first : second;
    String end = names.get(swap ? 1 : 0);
    String name = names.get(swap ? 0 : 1);
    TraceStatistics statistics = TraceStatistics.of(longer, 0);
    long common = commonEntries(shorter, longer);
    String sentence =
        String.format(
            Locale.ROOT,
            "The first %,d log entries of both replicas are the same. %s has %,d more.",
            common,
            name,
            statistics.total().entries() - common);
    List<TraceBlock> blocks = shorter.blocks();
    List<Moment> events =
        blocks.isEmpty()
            ? List.of()
            : List.of(new Moment(blocks.getLast().writtenAtMillis(), "failed", end + " ends"));
    return machine(longer, statistics, sentence, events);
  }

  private static Machine machine(
      TraceReader trace, TraceStatistics statistics, String sentence, List<Moment> events)
      throws IOException {
    List<LogShare> log =
        statistics.perType().entrySet().stream()
            .map(it ->
                new LogShare(it.getKey().label(), it.getValue().entries(), it.getValue().bytes()))
            .toList();
    return new Machine(
        trace.header().identity().machine().name(),
        null,
        sentence,
        List.of(),
        samples(trace, statistics),
        events,
        null,
        null,
        log);
  }

  private static long entryCount(TraceReader trace) {
    return trace.blocks().stream().mapToLong(TraceBlock::entryCount).sum();
  }

  /** How many entries both logs begin with. */
  private static long commonEntries(TraceReader first, TraceReader second) throws IOException {
    TraceReader.Cursor one = first.fromStart();
    TraceReader.Cursor other = second.fromStart();
    long common = 0;
    while (one.hasNext() && other.hasNext() && areEqual(one.next(), other.next())) {
      common++;
    }
    return common;
  }

  /** Entries contain arrays, which {@code equals} does not compare. */
  private static boolean areEqual(LogEntry one, LogEntry other) {
    return Arrays.equals(EntryCodec.pack(List.of(one)), EntryCodec.pack(List.of(other)));
  }

  /** A block has the entries since the previous one was written. */
  private static List<Sample> samples(TraceReader trace, TraceStatistics statistics)
      throws IOException {
    List<Sample> samples = new ArrayList<>();
    List<TraceBlock> blocks = trace.blocks();
    long time = trace.header().startedAtMillis();
    long count = blocks.isEmpty() ? 0 : blocks.get(0).firstCount();
    long entries = 0;
    long outputs = 0;
    for (int i = 0; i < blocks.size(); i++) {
      entries += blocks.get(i).entryCount();
      outputs +=
          trace.entries(blocks.get(i)).stream().filter(OutputProduced.class::isInstance).count();
      long written = blocks.get(i).writtenAtMillis();
      if (written - time > statistics.wallMillis() / MAX_SAMPLES) {
        long end =
            i + 1 < blocks.size() ? blocks.get(i + 1).firstCount() : statistics.instructions();
        double seconds = (written - time) / 1e3;
        samples.add(
            new Sample(
                written,
                (end - count) / seconds,
                entries / seconds,
                outputs / seconds,
                null,
                null,
                null));
        time = written;
        count = end;
        entries = 0;
        outputs = 0;
      }
    }
    return samples;
  }
}
