package vmft.trace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.Zstd;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.log.LogEntry.ClockRead;
import vmft.log.LogEntry.TimerExpired;
import vmft.log.MalformedDataException;
import vmft.log.Mark;
import vmft.playback.GuestTimes;
import vmft.playback.Moment;
import vmft.playback.Recording;

class MarksTest {
  private static final long SECOND = 10_000_000;

  @TempDir private Path folder;

  private Path file() {
    return folder.resolve("trace");
  }

  private TraceWriter create() throws IOException {
    return TraceWriter.create(file(), Traces.HEADER, Traces::failOnFault);
  }

  private List<Mark> marks() throws IOException {
    List<Mark> all = new ArrayList<>();
    try (TraceReader trace = TraceReader.open(file())) {
      TraceReader.Marks marks = trace.marks();
      for (Mark mark = marks.next(); mark != null; mark = marks.next()) {
        all.add(mark);
      }
    }
    return all;
  }

  private long countAt(String moment) throws IOException {
    try (TraceReader trace = TraceReader.open(file())) {
      return Moment.parse(moment).in(Recording.of(trace));
    }
  }

  /** A guest that wakes up each second, runs 100 instructions, and never reads its clock. */
  private static void tick(TraceWriter writer, int firstSecond, int lastSecond) {
    for (long second = firstSecond; second <= lastSecond; second++) {
      writer.clock(second * 100, second * SECOND);
      writer.append(new TimerExpired(second * 100));
      writer.clock(second * 100 + 100, second * SECOND + 10);
    }
  }

  @Test
  void timePassesWhileGuestWaits() throws IOException {
    try (TraceWriter writer = create()) {
      tick(writer, 1, 6);
    }
    assertThat(countAt("3.5s")).isEqualTo(400);
    assertThat(countAt("7s")).isEqualTo(Long.MAX_VALUE);
    try (TraceReader trace = TraceReader.open(file())) {
      assertThat(GuestTimes.ticksAt(Recording.of(trace), 400)).isEqualTo(3 * SECOND + 10);
    }
  }

  @Test
  void timePassesEvenlyWhileGuestComputesButAgreesWithItsClockReads() throws IOException {
    try (TraceWriter writer = create()) {
      writer.clock(0, 0);
      writer.append(new ClockRead(600, 8 * SECOND));
      writer.clock(1000, 10 * SECOND);
    }
    assertThat(countAt("3.5s")).isEqualTo(350);
    assertThat(countAt("7s")).isEqualTo(600);
    assertThat(countAt("9s")).isEqualTo(900);
  }

  @Test
  void traceWithoutMarksKnowsOnlyClockReads() throws IOException {
    try (TraceWriter writer = create()) {
      writer.append(new ClockRead(100, SECOND));
      writer.append(new ClockRead(900, 5 * SECOND));
    }
    assertThat(countAt("3.5s")).isEqualTo(900);
    assertThat(countAt("6s")).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void unfinishedTraceKeepsMarksThatNoEntryFollows() throws IOException {
    TraceWriter writer = create();
    writer.append(new TimerExpired(5));
    writer.endBlock();
    for (int i = 0; i <= MarkCodec.MAX_MARKS; i++) {
      writer.mark(Mark.Kind.HALTED, 1, 5, new byte[1000]);
    }
    writer.closeUnfinished();
    assertThat(marks())
        .hasSize(MarkCodec.MAX_MARKS + 1)
        .allMatch(it -> it.position() == 0 && it.data().length == Mark.MAX_DATA_BYTES);
  }

  @Test
  void timeIsFoundInAnyPartOfALongTrace() throws IOException {
    int seconds = 100_000;
    try (TraceWriter writer = create()) {
      tick(writer, 1, seconds);
    }
    try (TraceReader trace = TraceReader.open(file())) {
      assertThat(trace.blocks()).hasSizeGreaterThan(3);
      Recording recording = Recording.of(trace);
      for (long second = 1; second <= seconds; second += 9_999) {
        assertThat(Moment.parse(second + "s").in(recording)).isEqualTo(second * 100);
        assertThat(GuestTimes.ticksAt(recording, second * 100 + 50)).isEqualTo(second * SECOND + 5);
      }
    }
  }

  @Test
  void resumedTraceForgetsTheTimesOfDroppedEntries() throws IOException {
    try (TraceWriter writer = create()) {
      tick(writer, 1, 6);
    }
    TraceWriter.resume(file(), 3, Traces::failOnFault).close();
    assertThat(countAt("2.5s")).isEqualTo(300);
    assertThat(countAt("4.5s")).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void damagedMarksAreReported() throws IOException {
    try (TraceWriter writer = create()) {
      writer.clock(1, 1);
    }
    byte[] bytes = Files.readAllBytes(file());
    bytes[bytes.length - 2 * TraceSection.HEADER_BYTES - Long.BYTES - 1] ^= 1;
    Files.write(file(), bytes);
    assertThatThrownBy(this::marks)
        .isInstanceOf(TraceException.class)
        .hasMessageContaining("damaged");
  }

  @Test
  void anyPackedBytesAreMarksOrRefused() {
    Random random = new Random(1);
    for (int i = 0; i < 3000; i++) {
      byte[] packed = new byte[random.nextInt(24)];
      for (int at = 0; at < packed.length; at++) {
        packed[at] = (byte) random.nextInt(random.nextBoolean() ? 4 : 256);
      }
      byte[] compressed = Zstd.compress(packed);
      ByteBuffer body = ByteBuffer.allocate(Integer.BYTES + compressed.length);
      body.putInt(packed.length + random.nextInt(8) / 7).put(compressed).flip();
      body.limit(random.nextInt(8) == 0 ? random.nextInt(body.limit()) : body.limit());
      try {
        assertThat(MarkCodec.fromSection(new TraceSection(TraceSection.Kind.MARKS, body)))
            .allMatch(it -> it.position() >= 0 && it.count() >= 0 && it.ticks() >= 0);
      } catch (MalformedDataException e) {
        assertThat(e.getMessage()).hasLineCount(1);
      }
    }
  }
}
