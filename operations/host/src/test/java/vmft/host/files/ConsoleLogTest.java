package vmft.host.files;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.console.ConsoleHistory;
import vmft.host.records.Blueprint;
import vmft.host.records.Setting;
import vmft.host.records.Situation;

class ConsoleLogTest {
  @TempDir private Path folder;
  private final List<String> notes = new ArrayList<>();

  private Blueprint machine = Situation.blueprint(Map.of());

  private ConsoleRooms rooms() {
    return new ConsoleRooms(folder);
  }

  private ConsoleLog log() {
    return rooms().room(ConsoleRooms.COMMON);
  }

  private void run(long run, String output) {
    ConsoleHistory history = new ConsoleHistory();
    history.append(output.getBytes(US_ASCII));
    new RoomWriter(rooms(), machine, () -> machine, history, () -> run, notes::add).close();
  }

  private List<ConsoleLog.Piece> pieces() throws IOException {
    return ConsoleLog.parse(ByteBuffer.wrap(log().records(0)));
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

    assertThat(rooms().runOf(history).orElse(0)).isEqualTo(run);
  }

  @Test
  void logKeepsTheLastFourToEightMegabytes() throws IOException {
    for (int run = 1; run <= 50; run++) {
      run(run, "x".repeat(200_000));
    }
    assertThat(log().records(0).length).isBetween(4_000_000, 8_000_000);
    assertThat(pieces()).map(ConsoleLog.Piece::run).contains(31L, 50L).doesNotContain(10L);
  }

  @Test
  void eachServiceHasItsOwnRoomOfTheSizeThatItAsksFor() throws IOException {
    machine =
        Situation.blueprint(Map.of(Setting.SERVICES, "quiet=a small=b,logs=1M large=c,logs=10M"));
    run(1, "boot\nquiet | the only error\n../up | x\nquiet | unfini");
    for (int run = 2; run <= 130; run++) {
      run(run, ("small | " + "x".repeat(99_999) + "\nlarge | " + "x".repeat(99_999) + "\n"));
    }

    assertThat(text("")).isEqualTo("boot\n../up | x\n");
    assertThat(text("quiet")).isEqualTo("quiet | the only error\nquiet | unfini");
    assertThat(text("small").length()).isBetween(1_000_000, 2 << 20);
    assertThat(text("large").length()).isGreaterThan(10 << 20);
    assertThatThrownBy(() -> rooms().answer("0 ../..")).isInstanceOf(IOException.class);
  }

  @Test
  void guestMakesOnlySoManyRooms() throws IOException {
    machine = Situation.blueprint(Map.of(Setting.SERVICES, "main=a"));
    run(1, IntStream.range(0, 99).mapToObj(it -> it + " | x\n").collect(Collectors.joining()));

    assertThat(rooms().names()).hasSize(33);
    assertThat(text("")).endsWith("98 | x\n");
  }

  private String text(String room) throws IOException {
    StringBuilder text = new StringBuilder();
    for (int page = 0; page < 3; page++) {
      ConsoleLog.parse(ByteBuffer.wrap(rooms().answer(ConsoleRooms.question(room, page))))
          .forEach(it -> text.append(US_ASCII.decode(it.output())));
    }
    return text.toString();
  }

  @Test
  void outputWaitsInTheHistoryWhileTheLogCannotBeWritten() throws Exception {
    ConsoleRooms missing = new ConsoleRooms(folder.resolve("missing"));
    ConsoleLog log = missing.room(ConsoleRooms.COMMON);
    ConsoleHistory history = new ConsoleHistory();
    BlockingQueue<String> warnings = new LinkedBlockingQueue<>();
    try (RoomWriter _ =
        new RoomWriter(missing, machine, () -> machine, history, () -> 1, warnings::add)) {
      history.append("kept".getBytes(US_ASCII));
      assertThat(warnings.poll(1, TimeUnit.MINUTES)).contains("keeps no log", "missing");
      Files.createDirectory(log.file().getParent());
    }
    assertThat(new String(log.records(0), US_ASCII)).endsWith("kept");
  }
}
