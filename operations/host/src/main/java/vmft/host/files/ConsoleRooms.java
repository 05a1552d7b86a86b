package vmft.host.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import vmft.console.ConsoleHistory;
import vmft.host.files.ConsoleLog.Piece;

/**
 * What one host keeps of a machine's console, for {@code vmft logs}. Every replica writes it, so
 * the output outlives a host. The lines of each service have a room of their own, so that a noisy
 * one erases none of another.
 *
 * @param life has the room for all other lines, and the folder {@code logs} with those of services
 */
public record ConsoleRooms(Path life) {
  /** The name of the room for lines without a service's label. */
  public static final String COMMON = "";

  /** Asks {@link #answer} for the names of the services' rooms. */
  public static final String NAMES = "?";

  static final Pattern SERVICE = Pattern.compile("\\w[\\w.-]{0,63}");

  ConsoleLog room(String name) {
    return new ConsoleLog(
        (name.equals(COMMON) ? life : life.resolve("logs").resolve(name)).resolve("console"));
  }

  /** The names of all rooms, the common one first. */
  List<String> names() throws IOException {
    Path logs = life.resolve("logs");
    try (Stream<Path> rooms = Files.isDirectory(logs) ? Files.list(logs) : Stream.empty()) {
      return Stream.concat(Stream.of(COMMON), rooms.map(it -> it.getFileName().toString()))
          .toList();
    }
  }

  /** Returns the question for a page of a room; see {@link ConsoleLog#records}. */
  public static String question(String room, int page) {
    return room.equals(COMMON) && page == 0 ? "" : page + " " + room;
  }

  /** Answers a {@link #question}, or {@link #NAMES} with a line for each. */
  byte[] answer(String question) throws IOException {
    if (question.equals(NAMES)) {
      return String.join("\n", names()).getBytes(UTF_8);
    } else if (!question.matches("(\\d{1,3} (" + SERVICE + ")?)?")) {
      throw new IOException("expected a page of a log");
    }
    String[] words = (question.isEmpty() ? "0 " : question).split(" ", 2);
    return room(words[1]).records(Integer.parseInt(words[0]));
  }

  /**
   * Returns the run that a recovered machine continues: the newest one in this log, if the history
   * from the store has the same bytes. Under another run, those bytes would be shown twice.
   */
  public OptionalLong runOf(ConsoleHistory history) throws IOException {
    List<Piece> pieces = new ArrayList<>();
    for (String room : names()) {
      pieces.addAll(ConsoleLog.parse(ByteBuffer.wrap(room(room).records(0))));
    }
    long newest = pieces.stream().mapToLong(Piece::run).max().orElse(0);
    long start;
    ByteBuffer stored;
    synchronized (history) {
      start = history.start();
      stored = ByteBuffer.wrap(history.readAll());
    }
    boolean overlaps = false;
    for (Piece piece : pieces) {
      long from = Math.max(piece.offset(), start);
      long length = Math.min(piece.end(), start + stored.limit()) - from;
      if (piece.run() == newest && length > 0) {
        ByteBuffer kept = piece.output().slice((int) (from - piece.offset()), (int) length);
        if (!kept.equals(stored.slice((int) (from - start), (int) length))) {
          return OptionalLong.empty();
        }
        overlaps = true;
      }
    }
    return overlaps ? OptionalLong.of(newest) : OptionalLong.empty();
  }
}
