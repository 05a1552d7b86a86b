package vmft.trace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.log.Entries;
import vmft.log.LogEntry;
import vmft.log.LogEntry.ClockRead;
import vmft.log.LogEntry.FrameReceived;
import vmft.log.LogEntry.TimerExpired;
import vmft.log.LogPosition;
import vmft.log.RandomEntries;
import vmft.testing.RecordedFolder;

@Timeout(300)
class TraceTest {
  @TempDir private Path folder;
  private Path file;

  @BeforeEach
  void chooseFile() {
    file = folder.resolve("run.trace");
  }

  @Test
  void traceRoundTrips() throws IOException {
    List<LogEntry> entries = new RandomEntries(3).next(5_000);
    Traces.write(file, entries);

    try (TraceReader reader = TraceReader.open(file)) {
      assertThat(reader.header()).isEqualTo(Traces.HEADER);
      assertThat(reader.ending().kind()).isEqualTo(TraceEnding.Kind.COMPLETE);
      assertThat(reader.blocks()).hasSizeGreaterThan(3);
      Entries.assertSame(Traces.readAll(reader), entries, file);
    }
  }

  @Test
  void emptyTraceIsComplete() throws IOException {
    Traces.write(file, List.of());
    try (TraceReader reader = TraceReader.open(file)) {
      assertThat(reader.ending().kind()).isEqualTo(TraceEnding.Kind.COMPLETE);
      assertThat(reader.fromStart().hasNext()).isFalse();
      assertThat(reader.fromCount(5).hasNext()).isFalse();
    }
  }

  @Test
  void readsFromAnyCount() throws IOException {
    List<LogEntry> entries = new ArrayList<>();
    for (long i = 0; i < 60_000; i++) {
      // Runs of equal counts, some of which span two blocks.
      entries.add(new ClockRead(i / 7 * 10, i));
    }
    Traces.write(file, entries);

    try (TraceReader reader = TraceReader.open(file)) {
      assertThat(reader.blocks()).hasSizeGreaterThan(2);
      for (long count = 0; count < 60_000 / 7 * 10; count += 997) {
        int expected = (int) ((count + 9) / 10 * 7);
        TraceReader.Cursor cursor = reader.fromCount(count);
        assertThat(cursor.next()).isEqualTo(entries.get(expected));
        assertThat(cursor.position()).isEqualTo(new LogPosition(expected));
      }
      for (TraceBlock block : reader.blocks()) {
        long first = block.firstCount() / 10 * 7;
        assertThat(reader.fromCount(block.firstCount()).next()).isEqualTo(entries.get((int) first));
      }
      assertThat(reader.fromCount(Long.MAX_VALUE).hasNext()).isFalse();
    }
  }

  @Test
  void writesEntriesWithinAboutASecond() throws IOException {
    TraceWriter writer = TraceWriter.create(file, Traces.HEADER, Traces::failOnFault);
    long empty = Files.size(file);
    writer.append(new TimerExpired(17));

    long deadline = System.nanoTime() + Duration.ofSeconds(30).toNanos();
    while (Files.size(file) == empty && System.nanoTime() < deadline) {
      Thread.onSpinWait();
    }

    try (TraceReader reader = TraceReader.open(file)) {
      assertThat(Traces.readAll(reader)).containsExactly(new TimerExpired(17));
      assertThat(reader.ending().kind()).isEqualTo(TraceEnding.Kind.UNFINISHED);
    }
    writer.close();
  }

  @Test
  void ignoresEntriesAfterClose() throws IOException {
    TraceWriter writer = TraceWriter.create(file, Traces.HEADER, Traces::failOnFault);
    writer.append(new TimerExpired(1));
    writer.close();
    writer.append(new TimerExpired(2));
    writer.close();
    try (TraceReader reader = TraceReader.open(file)) {
      assertThat(Traces.readAll(reader)).containsExactly(new TimerExpired(1));
    }
  }

  @Test
  void endedTraceIsDurableAndPrivate() throws IOException {
    RecordedFolder disk = new RecordedFolder(folder);
    Traces.write(disk.resolve("t"), new RandomEntries(3).next(100));
    assertThat(disk.steps()).containsExactly("write t", "force t", "force .");
    assertThat(Files.getPosixFilePermissions(folder.resolve("t")))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void reportsATraceThatCannotBeForced() throws IOException {
    RecordedFolder disk = new RecordedFolder(folder);
    disk.failAt("force t");
    CompletableFuture<String> fault = new CompletableFuture<>();
    TraceWriter.create(disk.resolve("t"), Traces.HEADER, fault::complete).close();
    assertThat(fault.getNow("")).contains("Input/output error");
  }

  @Test
  void reportsFullDiskOnceAndContinues() throws Exception {
    List<LogEntry> entries = new RandomEntries(3).next(20_000);
    CompletableFuture<String> fault = new CompletableFuture<>();
    TraceWriter writer =
        TraceWriter.create(new FullDisk(file, 200_000), Traces.HEADER, fault::complete);

    entries.forEach(writer::append);
    writer.close();

    assertThat(fault.get(10, TimeUnit.SECONDS))
        .isEqualTo("No space left on device; tracing has stopped, the machine continues");
    try (TraceReader reader = TraceReader.open(file)) {
      List<LogEntry> kept = Traces.readAll(reader);
      assertThat(reader.ending().kind()).isEqualTo(TraceEnding.Kind.UNFINISHED);
      assertThat(kept).isNotEmpty();
      Entries.assertSame(kept, entries.subList(0, kept.size()), file);
    }
  }

  @Test
  void slowDiskEndsTraceWithoutBlockingAppender() throws Exception {
    SlowDisk disk = new SlowDisk(file);
    CompletableFuture<String> fault = new CompletableFuture<>();
    TraceWriter writer = TraceWriter.create(disk, Traces.HEADER, fault::complete);
    byte[] frame = new byte[60_000];
    disk.stall();
    int appended = 0;
    while (writer.keepsUp()) {
      writer.append(new FrameReceived(appended++, frame));
    }
    assertThat(fault).isNotDone();
    while (!fault.isDone()) {
      writer.append(new FrameReceived(appended++, frame));
    }
    disk.resume();
    writer.close();

    assertThat(fault.join())
        .isEqualTo("the disk is too slow; tracing has stopped, the machine continues");
    try (TraceReader reader = TraceReader.open(file)) {
      assertThat(reader.ending().kind()).isEqualTo(TraceEnding.Kind.UNFINISHED);
      assertThat(Traces.readAll(reader))
          .hasSizeBetween(TraceWriter.MAX_QUEUED_BLOCKS, appended - 1);
    }
  }

  @Test
  void reportsFileThatCannotBeCreated() {
    Path nowhere = folder.resolve("missing").resolve("run.trace");
    assertThatThrownBy(() -> TraceWriter.create(nowhere, Traces.HEADER, Traces::failOnFault))
        .isInstanceOf(TraceException.class)
        .hasMessage("trace " + nowhere + ": cannot be written: no such file or folder");
  }

  @Test
  void reportsMissingFile() {
    assertThatThrownBy(() -> TraceReader.open(file))
        .hasMessage("trace " + file + ": cannot be read: no such file or folder");
  }

  @Test
  void reportsFolder() {
    assertThatThrownBy(() -> TraceReader.open(folder))
        .isInstanceOf(TraceException.class)
        .hasMessageStartingWith("trace " + folder + ": cannot be read: ");
  }

  @Test
  void reportsFileThatIsNoTrace() throws IOException {
    Files.writeString(file, "#!/bin/sh\necho this is no trace\n");
    assertThatThrownBy(() -> TraceReader.open(file))
        .hasMessage("trace " + file + ": not a vmft trace file");
  }

  @Test
  void reportsNewerFormat() throws IOException {
    Traces.write(file, List.of());
    byte[] bytes = Files.readAllBytes(file);
    bytes[TraceHeader.PREAMBLE_BYTES - 1] = 9;
    Files.write(file, bytes);
    assertThatThrownBy(() -> TraceReader.open(file))
        .hasMessage(
            "trace "
                + file
                + ": expected trace format 1 to 2, found 9;"
                + " read it with the vmft version that wrote it");
  }
}
