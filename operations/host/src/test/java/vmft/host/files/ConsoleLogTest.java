package vmft.host.files;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.console.ConsoleHistory;

class ConsoleLogTest {
  @TempDir private Path folder;
  private final List<String> notes = new ArrayList<>();

  private ConsoleLog log() {
    return new ConsoleLog(folder.resolve("console"));
  }

  private void run(long run, String output) {
    ConsoleHistory history = new ConsoleHistory();
    history.append(output.getBytes(US_ASCII));
    log().keep(history, () -> run, notes::add).close();
  }

  private List<ConsoleLog.Piece> pieces() throws IOException {
    return ConsoleLog.parse(ByteBuffer.wrap(log().records()));
  }

  @Test
  void recordThatAPowerCutHasTornHidesNoLaterRun() throws IOException {
    run(1, "first");
    byte[] record = Files.readAllBytes(log().file());
    record[record.length - 1]++;
    Files.write(log().file(), record, APPEND);
    run(2, "second");

    assertThat(pieces())
        .map(it -> it.run() + " " + US_ASCII.decode(it.output()))
        .containsExactly("1 first", "2 second");
    assertThat(notes).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "0, boot two, 2",
    "0, boot two and what a power cut took from the log, 2",
    "5, tw, 2",
    "0, boot one, 0",
    "8, only later output, 0"
  })
  void recoveredMachineContinuesTheNewestRunIfItsOutputFits(long offset, String stored, long run)
      throws IOException {
    run(1, "boot one");
    run(2, "boot two");
    ConsoleHistory history = new ConsoleHistory();
    history.continueAt(offset);
    history.append(stored.getBytes(US_ASCII));

    assertThat(log().runOf(history).orElse(0)).isEqualTo(run);
  }

  @Test
  void logKeepsTheLastFourToEightMegabytes() throws IOException {
    for (int run = 1; run <= 50; run++) {
      run(run, "x".repeat(200_000));
    }
    assertThat(log().records().length).isBetween(4_000_000, 8_000_000);
    assertThat(pieces()).map(ConsoleLog.Piece::run).contains(31L, 50L).doesNotContain(10L);
  }

  @Test
  void outputWaitsInTheHistoryWhileTheLogCannotBeWritten() throws Exception {
    ConsoleLog log = new ConsoleLog(folder.resolve("missing/console"));
    ConsoleHistory history = new ConsoleHistory();
    BlockingQueue<String> warnings = new LinkedBlockingQueue<>();
    try (ConsoleLog.Writer writer = log.keep(history, () -> 1, warnings::add)) {
      history.append("kept".getBytes(US_ASCII));
      assertThat(warnings.poll(1, TimeUnit.MINUTES)).contains("keeps no log", "missing/console");
      Files.createDirectory(log.file().getParent());
    }
    assertThat(new String(log.records(), US_ASCII)).endsWith("kept");
  }
}
