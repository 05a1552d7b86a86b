package vmft.host.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.console.ConsoleHistory;
import vmft.core.Daemon;
import vmft.host.files.ConsoleLog.Piece;
import vmft.host.records.Blueprint;
import vmft.trace.TraceException;

/** The thread that copies a console into its {@link ConsoleRooms}. The guest never waits for it. */
public final class RoomWriter implements AutoCloseable {
  /** Output gathers for this long, so that a chatty guest causes few writes. */
  private static final long REST_MILLIS = 20;

  private static final long RETRY_MILLIS = 2000;

  /** A disk that takes longer for the last output counts as hung. */
  private static final long CLOSE_MILLIS = 1000;

  /** The most rooms, because a guest chooses the labels. A machine has up to 16 services. */
  private static final int MAX_ROOMS = 33;

  private static final Pattern LABEL = Pattern.compile("(" + ConsoleRooms.SERVICE + ") \\| ");

  private final ConsoleRooms rooms;
  private final ConsoleHistory history;
  private final Supplier<Blueprint> latest;
  private final Consumer<String> notes;
  private final Thread thread;

  /** Where the next record of each open room belongs. */
  private final Map<String, Long> ends = new HashMap<>();

  private Blueprint machine;
  private long offset;
  private boolean hasWarned;

  /** The room of the line that has begun, or null at the start of a line. */
  private String unfinished;

  /**
   * @param latest the machine after its updates. It may block, so it is asked when a file is full
   * @param run is asked once, on the writer's thread
   */
  public RoomWriter(
      ConsoleRooms rooms,
      Blueprint machine,
      Supplier<Blueprint> latest,
      ConsoleHistory history,
      LongSupplier run,
      Consumer<String> notes) {
    this.rooms = rooms;
    this.machine = machine;
    this.latest = latest;
    this.history = history;
    this.notes = notes;
    this.thread = Daemon.start("console-log", () -> copyUntilClosed(run.getAsLong()));
  }

  private void copyUntilClosed(long run) {
    try {
      while (true) {
        history.awaitAfter(offset);
        TimeUnit.MILLISECONDS.sleep(copyNewOutput(run) ? REST_MILLIS : RETRY_MILLIS);
      }
    } catch (InterruptedException _) {
      var _ = copyNewOutput(run);
    }
  }

  /** Returns false after a failure. The history has the output for a while longer. */
  private boolean copyNewOutput(long run) {
    try {
      for (long end = history.end(); offset < end; ) {
        byte[] output;
        synchronized (history) {
          offset = Math.max(offset, history.start());
          output = history.read(offset, Integer.MAX_VALUE);
        }
        for (Map.Entry<String, ByteArrayOutputStream> room : sort(run, output).entrySet()) {
          append(room.getKey(), room.getValue().toByteArray());
        }
        offset += output.length;
      }
      return true;
    } catch (IOException e) {
      ends.clear();
      unfinished = null; // the same output comes again
      if (!hasWarned && !Thread.currentThread().isInterrupted()) {
        hasWarned = true;
        notes.accept(
            "WARNING: this host keeps no log of the console while it cannot write in %s: %s"
                .formatted(rooms.life(), TraceException.reason(e)));
      }
      return false;
    }
  }

  /** Returns the records for each room. Consecutive lines of one room share a record. */
  private Map<String, ByteArrayOutputStream> sort(long run, byte[] output) throws IOException {
    Map<String, ByteArrayOutputStream> records = new HashMap<>();
    String text = new String(output, ISO_8859_1);
    for (int start = 0, end = 0; start < output.length; start = end) {
      String room = unfinished == null ? roomOfLine(text, start) : unfinished;
      do {
        end = text.indexOf('\n', end) + 1;
        unfinished = end == 0 ? room : null;
        end = end == 0 ? output.length : end;
      } while (end < output.length && roomOfLine(text, end).equals(room));
      ByteBuffer lines = ByteBuffer.wrap(output, start, end - start);
      Piece piece = new Piece(run, offset + start, System.currentTimeMillis(), lines);
      records
          .computeIfAbsent(room, _ -> new ByteArrayOutputStream())
          .writeBytes(piece.encode().array());
    }
    return records;
  }

  private String roomOfLine(String text, int start) throws IOException {
    Matcher label = LABEL.matcher(text).region(start, text.length());
    if (!machine.hasServices() || !label.lookingAt()) {
      return ConsoleRooms.COMMON;
    }
    String name = label.group(1);
    ConsoleLog room = rooms.room(name);
    if (!ends.containsKey(name)) {
      if (Files.notExists(room.file().getParent()) && rooms.names().size() >= MAX_ROOMS) {
        return ConsoleRooms.COMMON;
      }
      Files.createDirectories(room.file().getParent());
      ends.put(name, room.end());
    }
    return name;
  }

  private void append(String name, byte[] records) throws IOException {
    ConsoleLog room = rooms.room(name);
    long end = ends.containsKey(name) ? ends.get(name) : room.end();
    if (end + records.length > fileBytes(name)) {
      machine = latest.get();
      room.rotate((int) Math.ceilDiv(roomBytes(name), fileBytes(name)));
      end = 0;
    }
    ends.put(name, room.write(records, end));
  }

  private long fileBytes(String name) {
    return Math.min(roomBytes(name), ConsoleLog.MAX_FILE_BYTES);
  }

  /** The lines of a machine's only service have no label. */
  private long roomBytes(String name) {
    boolean isOnly = name.equals(ConsoleRooms.COMMON) && machine.serviceNames().size() == 1;
    return machine
        .logBytesOf(isOnly ? machine.serviceNames().getFirst() : name)
        .orElse((long) ConsoleLog.MAX_FILE_BYTES);
  }

  /** Writes the rest. */
  @Override
  public void close() {
    thread.interrupt();
    try {
      thread.join(CLOSE_MILLIS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
