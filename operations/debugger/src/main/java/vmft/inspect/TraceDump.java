package vmft.inspect;

import static vmft.inspect.MarkedLog.seconds;

import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import vmft.json.Json;
import vmft.log.EntryType;
import vmft.log.LogEntry;
import vmft.log.LogEntry.ClockRead;
import vmft.log.LogEntry.ConsoleInput;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.DiskData;
import vmft.log.LogEntry.DiskDataOmitted;
import vmft.log.LogEntry.DiskDone;
import vmft.log.LogEntry.FrameReceived;
import vmft.log.LogEntry.OutputProduced;
import vmft.log.LogEntry.RandomBytes;
import vmft.log.LogEntry.SeedRead;
import vmft.log.LogEntry.StateDigested;
import vmft.log.MachineIdentity;
import vmft.trace.TraceEnding;
import vmft.trace.TraceHeader;
import vmft.trace.TraceReader;

/** Prints the entries of a trace: in columns for people, or as one JSON object per line. */
public record TraceDump(PrintWriter out, Form form) {
  /** What a dump looks like. */
  public enum Form {
    /** The columns of release 1.1, which scripts read. Changes of role are comments. */
    PLAIN,
    /** The columns also have guest time, what each output was, and how long it was held. */
    TIMED,
    JSON
  }

  private static final String TIME_COLUMN = "%10s ";
  private static final String COLUMNS = "%10s %16s  %-9s  %s";

  /** The most bytes of random data that the columns show. */
  private static final int MAX_RANDOM_BYTES = 16;

  /**
   * Selects entries.
   *
   * @param from lowest instruction count
   * @param to highest instruction count
   * @param types all types if empty
   */
  public record Filter(long from, long to, Set<EntryType> types) {}

  /**
   * Prints header, entries and ending. Stops early when the output is closed, as by {@code head}.
   */
  public void print(TraceReader trace, Filter filter) throws IOException {
    Map<String, Object> header = describe(trace.header());
    if (form == Form.JSON) {
      printJson("header", header);
    } else {
      header.forEach((name, value) -> out.printf("# %-13s  %s%n", name, value));
      printLine("time", "position", "count", "type", "data");
    }
    List<Map<String, Object>> changes = new ArrayList<>();
    MarkedLog log = new MarkedLog(trace, filter.from());
    for (var item = log.next(); item != null && !out.checkError(); item = log.next()) {
      if (item.count() > filter.to()) {
        break;
      }
      if (item instanceof MarkedLog.Change change) {
        changes.add(describe(change));
        if (form != Form.JSON && filter.types().isEmpty()) {
          out.printf("# %s: %s%n", seconds(change.ticks()), change.text());
        }
      } else if (item instanceof MarkedLog.Entry it
          && (filter.types().isEmpty() || filter.types().contains(EntryType.of(it.entry())))) {
        print(it);
      }
    }
    if (form == Form.JSON) {
      // No lines of their own, because scripts take every line in between for an entry.
      Map<String, Object> ending = describe(trace.ending());
      ending.put("changes", changes);
      printJson("ending", ending);
    } else {
      out.println("# the trace is " + trace.ending());
    }
  }

  private void printJson(String type, Map<String, Object> fields) {
    Map<String, Object> object = new LinkedHashMap<>();
    object.put("type", type);
    object.putAll(fields);
    out.println(Json.line(object));
  }

  private void print(MarkedLog.Entry it) {
    if (form == Form.JSON) {
      out.println(Json.line(fields(it)));
      return;
    }
    LogEntry entry = it.entry();
    String data = form == Form.TIMED ? timedText(it) : text(entry);
    printLine(seconds(it.ticks()), it.position(), entry.count(), EntryType.of(entry).label(), data);
  }

  private void printLine(String time, Object... columns) {
    String line =
        (form == Form.TIMED ? TIME_COLUMN.formatted(time) : "") + COLUMNS.formatted(columns);
    out.println(line.stripTrailing());
  }

  private static String timedText(MarkedLog.Entry it) {
    if (it.way() != null) {
      return it.way().content() + (it.way().text().isEmpty() ? "" : "; " + it.way().text());
    }
    return it.entry() instanceof FrameReceived received
        ? Contents.of(received.frame())
        : text(it.entry());
  }

  private static Map<String, Object> fields(MarkedLog.Entry it) {
    Map<String, Object> fields = fields(it.position(), it.entry());
    putIfKnown(fields, "guestTicks", it.ticks());
    if (it.entry() instanceof FrameReceived received) {
      fields.put("content", Contents.of(received.frame()));
    } else if (it.way() != null) {
      fields.put("content", it.way().content());
      putIfKnown(fields, "producedTicks", it.way().produced());
      putIfKnown(fields, "acknowledgedTicks", it.way().acknowledged());
      putIfKnown(fields, "releasedTicks", it.way().released());
      fields.put("repeated", it.way().repeated());
    }
    return fields;
  }

  private static void putIfKnown(Map<String, Object> fields, String name, long ticks) {
    if (ticks != MarkedLog.UNKNOWN) {
      fields.put(name, ticks);
    }
  }

  private static Map<String, Object> describe(MarkedLog.Change change) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("kind", word(change.kind()));
    fields.put("count", change.count());
    putIfKnown(fields, "guestTicks", change.ticks());
    fields.put("text", change.text());
    return fields;
  }

  private static Map<String, Object> describe(TraceHeader header) {
    MachineIdentity identity = header.identity();
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("machine", identity.machine().name());
    fields.put("generation", Long.toString(identity.term().number()));
    fields.put("role", word(header.role()));
    fields.put("started", Instant.ofEpochMilli(header.startedAtMillis()).toString());
    fields.put("image", header.guestFiles().replace("\n", ", "));
    fields.put("sha256", identity.imageDigest());
    fields.put("configuration", identity.configuration().strip().replace("\n", ", "));
    fields.put("engine", identity.engine());
    fields.put("vmft", header.vmftVersion());
    fields.put("processor", header.processor().isEmpty() ? "unknown" : header.processor());
    return fields;
  }

  static Map<String, Object> describe(TraceEnding ending) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("ending", word(ending.kind()));
    fields.put("atByte", ending.atByte());
    fields.put("detail", ending.detail());
    return fields;
  }

  private static String text(LogEntry entry) {
    return switch (EntryType.of(entry)) {
      case TIMER, POWER_OFF -> "";
      case CLOCK -> ((ClockRead) entry).ticks() + " ticks";
      case WALL_CLOCK ->
          "guest time 0 is "
              + Instant.EPOCH.plusNanos(((LogEntry.WallClockSet) entry).epochNanos());
      case SEED -> String.format("0x%04x", ((SeedRead) entry).bits());
      case CONSOLE -> {
        int value = ((ConsoleInput) entry).value();
        boolean printable = value > ' ' && value <= '~';
        yield String.format("0x%02x", value) + (printable ? " '" + (char) value + "'" : "");
      }
      case FRAME -> {
        FrameReceived received = (FrameReceived) entry;
        byte[] frame = received.frame();
        String joined = " joined from " + received.segmentBytes() + " in each frame";
        yield frame.length
            + " bytes"
            + (received.segmentBytes() > 0 ? joined : "")
            + ": "
            + Contents.summary(frame);
      }
      case RANDOM -> {
        byte[] bytes = ((RandomBytes) entry).bytes();
        int shown = Math.min(bytes.length, MAX_RANDOM_BYTES);
        yield bytes.length
            + " bytes: "
            + HexFormat.of().formatHex(bytes, 0, shown)
            + (shown < bytes.length ? "…" : "");
      }
      case CONTROL -> word(((Control) entry).command());
      case OUTPUT -> {
        OutputProduced output = (OutputProduced) entry;
        yield String.format(
            "%s, %d bytes, crc32c %08x", word(output.kind()), output.length(), output.checksum());
      }
      case DIGEST -> {
        StateDigested digested = (StateDigested) entry;
        yield digested.digest() + (digested.full() ? " with memory" : " without memory");
      }
      case DISK_DATA -> {
        DiskData data = (DiskData) entry;
        yield String.format(
            "request %d, %d bytes at offset %d",
            data.request(), data.bytes().length, data.offset());
      }
      case DISK_DATA_OMITTED -> {
        DiskDataOmitted data = (DiskDataOmitted) entry;
        yield String.format(
            "request %d, %d bytes at offset %d, crc32c %08x",
            data.request(), data.length(), data.offset(), data.checksum());
      }
      case EDIT -> {
        LogEntry.Edit edit = (LogEntry.Edit) entry;
        yield switch (edit.kind()) {
          case MEMORY -> String.format("%d bytes at 0x%x", edit.bytes().length, edit.where());
          case HART -> "the registers of hart " + edit.where();
          case STOP -> "a stop at count " + edit.where();
        };
      }
      case DISK_DONE -> {
        DiskDone done = (DiskDone) entry;
        yield "request " + done.request() + (done.ok() ? "" : ", I/O error");
      }
    };
  }

  private static Map<String, Object> fields(long position, LogEntry entry) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("position", position);
    fields.put("count", entry.count());
    fields.put("type", EntryType.of(entry).label());
    switch (EntryType.of(entry)) {
      case TIMER, POWER_OFF -> {}
      case CLOCK -> fields.put("ticks", ((ClockRead) entry).ticks());
      case WALL_CLOCK -> fields.put("epochNanos", ((LogEntry.WallClockSet) entry).epochNanos());
      case SEED -> fields.put("bits", ((SeedRead) entry).bits());
      case CONSOLE -> fields.put("value", ((ConsoleInput) entry).value());
      case FRAME -> {
        byte[] frame = ((FrameReceived) entry).frame();
        fields.put("summary", Contents.summary(frame));
        if (((FrameReceived) entry).segmentBytes() > 0) {
          fields.put("segmentBytes", ((FrameReceived) entry).segmentBytes());
        }
        fields.put("bytes", HexFormat.of().formatHex(frame));
      }
      case RANDOM -> fields.put("bytes", HexFormat.of().formatHex(((RandomBytes) entry).bytes()));
      case CONTROL -> fields.put("command", word(((Control) entry).command()));
      case OUTPUT -> {
        OutputProduced output = (OutputProduced) entry;
        fields.put("kind", word(output.kind()));
        fields.put("length", output.length());
        fields.put("crc32c", String.format("%08x", output.checksum()));
      }
      case DIGEST -> {
        fields.put("full", ((StateDigested) entry).full());
        fields.put("digest", ((StateDigested) entry).digest().toString());
      }
      case DISK_DATA -> {
        DiskData data = (DiskData) entry;
        fields.put("request", data.request());
        fields.put("offset", data.offset());
        fields.put("bytes", HexFormat.of().formatHex(data.bytes()));
      }
      case DISK_DATA_OMITTED -> {
        DiskDataOmitted data = (DiskDataOmitted) entry;
        fields.put("request", data.request());
        fields.put("offset", data.offset());
        fields.put("length", data.length());
        fields.put("crc32c", String.format("%08x", data.checksum()));
      }
      case EDIT -> {
        LogEntry.Edit edit = (LogEntry.Edit) entry;
        fields.put("kind", edit.kind().name().toLowerCase(Locale.ROOT));
        fields.put("where", edit.where());
        fields.put("length", edit.bytes().length);
      }
      case DISK_DONE -> {
        fields.put("request", ((DiskDone) entry).request());
        fields.put("ok", ((DiskDone) entry).ok());
      }
    }
    return fields;
  }

  static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
