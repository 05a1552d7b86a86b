package vmft.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** Prints the lines of a console that the options of {@code vmft logs} select. */
final class LogPrinter extends OutputStream {
  /** Docker's format, whose width is fixed. */
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSSSS'Z' ").withZone(ZoneOffset.UTC);

  /** The beginning of a line that tells its service. */
  private static final int HEAD_BYTES = 100;

  /**
   * What to print.
   *
   * @param service empty for all lines
   * @param tail number of the last lines of the past
   */
  record Selection(
      Optional<String> service, Instant since, Instant until, int tail, boolean timestamps) {}

  private enum Verdict {
    UNDECIDED,
    SHOWN,
    HIDDEN
  }

  private final PrintStream out;
  private final Selection selection;
  private final Deque<byte[]> past = new ArrayDeque<>();

  /** What has not been printed of the present line. */
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();

  private Verdict verdict = Verdict.UNDECIDED;
  private boolean isInPast = true;

  /** The number of carriage returns that may turn out to end a line. */
  private int returns;

  /** The time of the bytes that are written; empty for the present. */
  private Optional<Instant> time = Optional.empty();

  private Instant lineTime = Instant.EPOCH;

  LogPrinter(PrintStream out, Selection selection) {
    this.out = out;
    this.selection = selection;
  }

  void setTime(Optional<Instant> ofNextBytes) {
    time = ofNextBytes;
  }

  /** Drops the carriage returns before each line feed, which the guest's terminal adds. */
  @Override
  public void write(int value) {
    if (value == '\r') {
      returns++;
      return;
    }
    for (; returns > 0 && value != '\n'; returns--) {
      take('\r');
    }
    returns = 0;
    take(value);
  }

  private void take(int value) {
    if (verdict == Verdict.UNDECIDED && line.size() == 0) {
      lineTime = time.orElseGet(Instant::now);
    }
    if (verdict != Verdict.HIDDEN) {
      line.write(value);
    }
    if (verdict == Verdict.UNDECIDED
        && (selection.service.isEmpty() || value == '\n' || line.size() == HEAD_BYTES)) {
      decide();
    }
    if (value == '\n') {
      passOn();
      verdict = Verdict.UNDECIDED;
    }
  }

  /** Ends a line that a boot or missing output has cut short. */
  void endLine() {
    if (verdict != Verdict.UNDECIDED || line.size() > 0) {
      write('\n');
    }
  }

  /** The supervisor labels the lines of each service, and names it in its own. */
  private void decide() {
    String head = line.toString(ISO_8859_1);
    boolean isOfService =
        selection
            .service
            .map(it -> head.startsWith(it + " | ") || head.startsWith("vmft: service " + it + " "))
            .orElse(true);
    boolean isInTime = !lineTime.isBefore(selection.since) && lineTime.isBefore(selection.until);
    verdict = isOfService && isInTime ? Verdict.SHOWN : Verdict.HIDDEN;
    line.reset();
    if (verdict == Verdict.SHOWN) {
      line.writeBytes(
          ((selection.timestamps ? TIME.format(lineTime) : "") + head).getBytes(ISO_8859_1));
    }
  }

  private void passOn() {
    if (verdict != Verdict.SHOWN || line.size() == 0) {
      return;
    }
    past.addLast(line.toByteArray());
    line.reset();
    if (isInPast && past.size() > selection.tail) {
      past.removeFirst();
    }
  }

  /** Prints the last lines so far. From now on, each flush prints what has arrived. */
  void endPast() {
    passOn();
    isInPast = false;
    flush();
  }

  @Override
  public void flush() {
    if (!isInPast) {
      passOn();
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      past.forEach(all::writeBytes);
      past.clear();
      out.writeBytes(all.toByteArray());
      out.flush();
    }
  }
}
