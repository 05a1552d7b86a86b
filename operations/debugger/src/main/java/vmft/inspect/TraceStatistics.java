package vmft.inspect;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import vmft.core.Spelling;
import vmft.json.Json;
import vmft.log.EntryEncoder;
import vmft.log.EntryType;
import vmft.log.LogEntry;
import vmft.log.Mark;
import vmft.playback.Recording;
import vmft.trace.TraceBlock;
import vmft.trace.TraceEnding;
import vmft.trace.TraceReader;

/**
 * What a trace consists of, and what its log costs in bandwidth.
 *
 * @param instructions instruction count of the last entry
 * @param wallMillis from the start of the recording until the last block was written
 * @param guestTicks latest guest time, in ticks of 100 ns since power-on
 * @param perType for each type in the trace
 */
public record TraceStatistics(
    long fileBytes,
    int blocks,
    long instructions,
    long wallMillis,
    long guestTicks,
    Map<EntryType, Share> perType) {

  /** Number of entries and their packed size before compression. */
  public record Share(long entries, long bytes) {
    private Share plus(Share other) {
      return new Share(entries + other.entries, bytes + other.bytes);
    }
  }

  /** Reads the complete trace. */
  public static TraceStatistics of(TraceReader trace, long fileBytes) throws IOException {
    Map<EntryType, Share> perType = new TreeMap<>();
    long instructions = 0;
    long guestTicks = 0;
    long lastWritten = trace.header().startedAtMillis();
    for (TraceBlock block : trace.blocks()) {
      // Pack each entry again to measure it.
      EntryEncoder encoder = new EntryEncoder();
      for (LogEntry entry : trace.entries(block)) {
        int before = encoder.sizeInBytes();
        encoder.append(entry);
        Share share = new Share(1, encoder.sizeInBytes() - before);
        perType.merge(EntryType.of(entry), share, Share::plus);
        instructions = entry.count();
        if (entry instanceof LogEntry.ClockRead read) {
          guestTicks = Math.max(guestTicks, read.ticks());
        }
      }
      lastWritten = Math.max(lastWritten, block.writtenAtMillis());
    }
    Recording.Clock clock = Recording.of(trace).clock();
    for (Mark mark = clock.next(); mark != null; mark = clock.next()) {
      guestTicks = Math.max(guestTicks, mark.ticks());
    }
    return new TraceStatistics(
        fileBytes,
        trace.blocks().size(),
        instructions,
        lastWritten - trace.header().startedAtMillis(),
        guestTicks,
        perType);
  }

  public Share total() {
    return perType.values().stream().reduce(new Share(0, 0), Share::plus);
  }

  private double compression() {
    return fileBytes == 0 ? 0 : (double) total().bytes() / fileBytes;
  }

  private double perSecond(long amount) {
    return wallMillis == 0 ? 0 : amount * 1000.0 / wallMillis;
  }

  /** The statistics as a table for people. */
  public String table(TraceEnding ending) {
    List<String> lines = new ArrayList<>();
    lines.add(
        text(
            "file           %s, %,d bytes, %s",
            ending, fileBytes, Spelling.counted(blocks, "block")));
    lines.add(text("instructions   %,d (%,.0f per second)", instructions, perSecond(instructions)));
    lines.add(
        text("duration       %.3f s (guest clock: %.3f s)", wallMillis / 1e3, guestTicks / 1e7));
    lines.add(text("compression    %.2f : 1", compression()));
    lines.add("");
    lines.add("type               entries   entries/s        bytes    bytes/s  bytes/entry");
    perType.forEach((type, share) -> lines.add(row(type.label(), share)));
    lines.add(row("total", total()));
    return String.join(System.lineSeparator(), lines);
  }

  private String row(String name, Share share) {
    return text(
        "%-17s %,8d  %,10.0f %,12d %,10.0f  %11.1f",
        name,
        share.entries(),
        perSecond(share.entries()),
        share.bytes(),
        perSecond(share.bytes()),
        (double) share.bytes() / Math.max(1, share.entries()));
  }

  /** The statistics as one line of JSON. */
  public String json(TraceEnding ending) {
    Map<String, Object> object = new LinkedHashMap<>(TraceDump.describe(ending));
    object.put("fileBytes", fileBytes);
    object.put("blocks", blocks);
    object.put("instructions", instructions);
    object.put("wallMillis", wallMillis);
    object.put("guestTicks", guestTicks);
    object.put("compression", compression());
    object.put("all", total());
    perType.forEach((type, share) -> object.put(type.label(), share));
    return Json.line(object);
  }

  static String text(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }
}
