package vmft.inspect;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputProduced;
import vmft.log.LogEntry.PoweredOff;
import vmft.log.LogEntry.StateDigested;
import vmft.playback.OfflineReplay;
import vmft.playback.ReplayResult;
import vmft.replay.DigestSchedule;
import vmft.replay.Output;
import vmft.setup.TestGuests;
import vmft.trace.TraceReader;

@Tag("slow")
class OfflineReplayTest {
  private static final DigestSchedule DIGESTS = DigestSchedule.every(10_000);
  private static final OptionalLong UNDISTURBED = OptionalLong.empty();

  @TempDir private Path folder;

  @Test
  void replayReproducesDigestAndConsole() throws IOException {
    Path trace = Recordings.record(TestGuests.path("hello"), DIGESTS, folder.resolve("hello"));
    ByteArrayOutputStream console = new ByteArrayOutputStream();
    ReplayResult result =
        replay("hello", trace, UNDISTURBED, output -> console.writeBytes(output.data()));
    assertThat(result.same()).as(result.difference()).isTrue();
    assertThat(result.endedInOrder()).isTrue();
    assertThat(result.digests()).isGreaterThan(10);
    assertThat(result.digest()).isEqualTo(lastDigest(trace).toString());
    assertThat(console.toString(US_ASCII)).endsWith("hello: done\n");
  }

  @Test
  void randomStopsMakeNoDifference() throws IOException {
    Path trace = Recordings.record(TestGuests.path("clock"), DIGESTS, folder.resolve("clock"));
    ReplayResult steady = replay("clock", trace, UNDISTURBED, output -> {});
    for (long seed = 1; seed <= 3; seed++) {
      ReplayResult shaken = replay("clock", trace, OptionalLong.of(seed), output -> {});
      assertThat(shaken.same()).as(shaken.difference()).isTrue();
      assertThat(shaken.digest()).isEqualTo(steady.digest());
      assertThat(shaken.digests()).isEqualTo(steady.digests());
    }
  }

  @Test
  void replaysUnfinishedLogUpToItsLastEvent() throws IOException {
    Path whole = Recordings.record(TestGuests.path("hello"), DIGESTS, folder.resolve("whole"));
    List<LogEntry> entries = Recordings.entries(whole);
    List<LogEntry> begun = entries.subList(0, indexOfLastOutput(entries) + 1);
    Path cut = Recordings.write(Recordings.headerOf(whole), begun, folder.resolve("cut"));
    ReplayResult result = replay("hello", cut, UNDISTURBED, output -> {});
    assertThat(result.same()).as(result.difference()).isTrue();
    assertThat(result.endedInOrder()).isFalse();
    assertThat(result.entriesLeft()).isPositive();
    assertThat(result.entries() + result.entriesLeft()).isEqualTo(begun.size());
  }

  @Test
  void detectsDifferentOutput() throws IOException {
    Path trace = Recordings.record(TestGuests.path("hello"), DIGESTS, folder.resolve("hello"));
    List<LogEntry> entries = Recordings.entries(trace);
    int index = indexOfLastOutput(entries);
    OutputProduced made = (OutputProduced) entries.get(index);
    entries.set(
        index,
        new OutputProduced(made.count(), made.kind(), made.length(), made.checksum() ^ 0x100));
    Path wrong = Recordings.write(Recordings.headerOf(trace), entries, folder.resolve("wrong"));
    ReplayResult result = replay("hello", wrong, UNDISTURBED, output -> {});
    assertThat(result.same()).isFalse();
    assertThat(result.difference()).contains("log has OutputProduced").contains("machine produced");
    assertThat(result.count()).isEqualTo(made.count());
  }

  @Test
  void replaysCrashedGuest() throws IOException {
    Path image = folder.resolve("dying.bin");
    int nop = 0x13;
    ByteBuffer code = ByteBuffer.allocate(16).order(ByteOrder.LITTLE_ENDIAN);
    Files.write(image, code.putInt(nop).putInt(nop).putInt(0).array());
    Path trace = Recordings.record(image, DIGESTS, folder.resolve("dying"));
    assertThat(Recordings.entries(trace)).endsWith(new PoweredOff(2));
    ReplayResult result = replay(image, trace, UNDISTURBED, output -> {});
    assertThat(result.same()).as(result.difference()).isTrue();
    assertThat(result.endedInOrder()).isTrue();
  }

  @Test
  void locatesFlippedBitToItsBlock() throws IOException {
    Path trace =
        Recordings.record(
            TestGuests.path("torture-short"),
            DigestSchedule.every(50_000).withFullEach(1),
            folder.resolve("good"));
    Path wrong = folder.resolve("wrong");
    long lie = Recordings.withWrongSeed(trace, 600_000, wrong);

    ReplayResult result = replay("torture-short", wrong, OptionalLong.of(1), output -> {});
    assertThat(result.same()).isFalse();
    assertThat(result.lastFullyAgreedCount()).isLessThanOrEqualTo(lie);
    assertThat(result.count()).isGreaterThan(lie);

    Optional<Narrowing.Found> found =
        search("torture-short", trace, wrong, result.lastFullyAgreedCount(), result.count());
    assertThat(found).isPresent();
    assertThat(found.get().lastEqual()).isLessThanOrEqualTo(lie);
    assertThat(found.get().firstDifferent()).isBetween(lie + 1, lie + 64);
    assertThat(found.get().details()).isNotEmpty();
  }

  @Test
  void findsNoDifferenceBetweenReplaysOfOneTrace() throws IOException {
    Path trace = Recordings.record(TestGuests.path("hello"), DIGESTS, folder.resolve("hello"));
    assertThat(search("hello", trace, trace, 20_000, 60_000)).isEmpty();
  }

  private static Optional<Narrowing.Found> search(
      String guest, Path one, Path other, long from, long to) throws IOException {
    try (TraceReader first = TraceReader.open(one);
        TraceReader second = TraceReader.open(other)) {
      return new Narrowing(
              () -> replayIgnoringDigests(guest, first), () -> replayIgnoringDigests(guest, second))
          .search(from, to);
    }
  }

  private static OfflineReplay replayIgnoringDigests(String guest, TraceReader trace) {
    return new OfflineReplay(TestGuests.machine(TestGuests.path(guest)), trace).ignoreDigests();
  }

  private static ReplayResult replay(
      String guest, Path trace, OptionalLong shake, Consumer<Output> outputs) throws IOException {
    return replay(TestGuests.path(guest), trace, shake, outputs);
  }

  private static ReplayResult replay(
      Path image, Path trace, OptionalLong shake, Consumer<Output> outputs) throws IOException {
    try (TraceReader reader = TraceReader.open(trace);
        OfflineReplay replay =
            new OfflineReplay(TestGuests.machine(image), reader).onOutput(outputs).shake(shake)) {
      return replay.run();
    }
  }

  private static int indexOfLastOutput(List<LogEntry> entries) {
    int index = entries.size() - 1;
    while (!(entries.get(index) instanceof OutputProduced)) {
      index--;
    }
    return index;
  }

  private static Object lastDigest(Path trace) throws IOException {
    List<LogEntry> entries = Recordings.entries(trace);
    StateDigested last = (StateDigested) entries.get(entries.size() - 2);
    assertThat(last.full()).isTrue();
    return last.digest();
  }
}
