package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.cli.LogPrinter.Selection;

class LogPrinterTest {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  private LogPrinter past(Selection selection, String... seconds) throws IOException {
    LogPrinter printer = new LogPrinter(new PrintStream(out, true, UTF_8), selection);
    for (int second = 0; second < seconds.length; second++) {
      printer.setTime(Optional.of(Instant.ofEpochSecond(second)));
      printer.write(seconds[second].getBytes(UTF_8));
    }
    printer.endPast();
    return printer;
  }

  @Test
  void tailCountsOnlyTheLinesOfTheService() throws IOException {
    past(
        new Selection(Optional.of("web"), Instant.MIN, Instant.MAX, 2, false),
        "web | 1\nwe",
        "b | 2 \u00e4\nweb-2 | 3\nvmft: service web is healthy\ndb | web | 4\n");
    assertThat(out.toString(UTF_8)).isEqualTo("web | 2 \u00e4\nvmft: service web is healthy\n");
  }

  @Test
  void lineHasTheTimeOfItsFirstByte() throws IOException {
    past(
        new Selection(Optional.empty(), Instant.ofEpochSecond(1), Instant.MAX, 9, true),
        "ol",
        "d\nne",
        "w\n");
    assertThat(out.toString(UTF_8)).isEqualTo("1970-01-01T00:00:01.000000000Z new\n");
  }

  @Test
  void linesBeforeTheEndHavePlainLineEnds() throws IOException {
    Selection until =
        new Selection(Optional.empty(), Instant.MIN, Instant.ofEpochSecond(2), 9, false);
    past(until, "1%\r2%\r", "\nnext\r\r\n", "late\r\n");

    assertThat(out.toString(UTF_8)).isEqualTo("1%\r2%\nnext\n");
  }

  @Test
  void promptAppearsAtOnceAfterThePast() throws IOException {
    LogPrinter printer =
        past(new Selection(Optional.empty(), Instant.MIN, Instant.MAX, 0, false), "old\n");
    printer.write("one\ntwo\n$ ".getBytes(UTF_8));
    printer.flush();
    assertThat(out.toString(UTF_8)).isEqualTo("one\ntwo\n$ ");
  }

  @ParameterizedTest
  @CsvSource({
    "1h30m, 2026-12-24T11:30:00Z",
    "-5m, 2026-12-24T12:55:00Z",
    "13:30, 2026-12-24T12:30:00Z",
    "2026-12-23, 2026-12-22T23:00:00Z",
    "2026-12-23T10:00:00, 2026-12-23T09:00:00Z",
    "2026-12-23T10:00:00.500000000Z, 2026-12-23T10:00:00.500Z",
    "2026-12-23T10:00:00-02:00, 2026-12-23T12:00:00Z",
    "86400.5, 1970-01-02T00:00:00.500Z"
  })
  void sinceTakesTheTimesOfDocker(String typed, Instant meant) {
    assertThat(PastTime.parseLikeDocker(typed, ZonedDateTime.parse("2026-12-24T14:00:00+01:00")))
        .isEqualTo(meant);
  }
}
