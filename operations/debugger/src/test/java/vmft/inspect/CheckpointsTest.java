package vmft.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.machine.Machine;
import vmft.playback.OfflineReplay;
import vmft.playback.ReplayResult;
import vmft.playback.TraceStarts;
import vmft.replay.MachineSnapshot;
import vmft.setup.TestGuests;
import vmft.snapshot.Checkpoint;
import vmft.store.TraceCheckpoints;
import vmft.testing.HostileInput;
import vmft.testing.RecordedFolder;
import vmft.trace.TraceReader;

/** Replays that start at the checkpoints of a recording. */
class CheckpointsTest {
  private static final Path IMAGE = TestGuests.path("torture");

  @TempDir private static Path folder;

  private static Path trace;
  private static ReplayResult whole;

  @BeforeAll
  static void record() throws IOException {
    trace = Recordings.recordWithCheckpoints(IMAGE, 10, folder.resolve("torture.trace"));
    try (TraceReader reader = TraceReader.open(trace);
        OfflineReplay replay = new OfflineReplay(TestGuests.machine(IMAGE), reader)) {
      whole = replay.run();
    }
    assertThat(whole.same()).as(whole.difference()).isTrue();
  }

  private static TraceStarts starts(TraceReader reader) throws IOException {
    Supplier<Machine> machines = () -> TestGuests.machine(IMAGE);
    return new TraceStarts(reader, machines, machines);
  }

  @Test
  void eachCheckpointIsDurableAndPrivate() throws IOException {
    RecordedFolder disk = new RecordedFolder(folder);
    try (Machine machine = TestGuests.machine(IMAGE);
        TraceCheckpoints.Writer writer =
            new TraceCheckpoints.Writer(disk.resolve("t"), Recordings.headerOf(trace))) {
      machine.apply(new LogEntry.Control(0, LogEntry.Command.CHECKPOINT));
      try (MachineSnapshot state = machine.snapshot(0)) {
        writer.write(LogPosition.START, new Checkpoint(0, 0, 0), state);
      }
      assertThat(disk.steps())
          .containsExactly("write t.checkpoints", "force t.checkpoints", "force .");
    }
    assertThat(Files.getPosixFilePermissions(folder.resolve("t.checkpoints")))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void replayFromAnyCheckpointEndsInTheSameState() throws IOException {
    try (TraceReader reader = TraceReader.open(trace)) {
      TraceStarts starts = starts(reader);
      assertThat(starts.counts()).hasSizeGreaterThan(9).isSorted();
      int last = starts.counts().size() - 1;
      for (int i : new int[] {1, last / 2, last}) {
        try (OfflineReplay replay = starts.replay(i)) {
          ReplayResult result = replay.run();
          assertThat(result.same()).as(result.difference()).isTrue();
          assertThat(result.startCount()).isEqualTo(starts.counts().get(i));
          assertThat(result.digest()).isEqualTo(whole.digest());
        }
      }
    }
  }

  @Test
  void restoreReadsFewCheckpoints() {
    assertThat(IntStream.iterate(299, each -> each >= 0, TraceCheckpoints::base))
        .containsExactly(299, 298, 297, 296, 288, 280, 272, 264, 256, 192, 128, 64, 0);
  }

  @Test
  void slicesTogetherAreTheWholeTrace() throws Exception {
    ReplayResult sliced = new SlicedReplay(trace, CheckpointsTest::starts).run(2);
    assertThat(sliced)
        .usingRecursiveComparison()
        .ignoringFields("seconds", "lastFullyAgreedCount")
        .isEqualTo(whole);
  }

  @Test
  void aSliceMustEndWhereTheNextOneStarts() throws Exception {
    Path other = Recordings.recordWithCheckpoints(IMAGE, 6, folder.resolve("other"));
    byte[] wrong = Files.readAllBytes(TraceCheckpoints.beside(trace));
    byte[] right = Files.readAllBytes(TraceCheckpoints.beside(other));
    System.arraycopy(right, 0, wrong, 0, 20); // says that it belongs to the other trace
    Files.write(TraceCheckpoints.beside(other), wrong);
    int enough = 50; // so that one ends at a checkpoint, wherever those are
    assertThat(new SlicedReplay(other, CheckpointsTest::starts).run(enough).same()).isFalse();
  }

  @Test
  void checkpointsOfAnotherTraceOrNoneDoNotMatter() throws IOException {
    Path other = Recordings.recordWithCheckpoints(IMAGE, 0, folder.resolve("o"));
    try (TraceReader reader = TraceReader.open(other)) {
      assertThat(starts(reader).counts()).containsExactly(0L);
      Files.copy(TraceCheckpoints.beside(trace), TraceCheckpoints.beside(other));
      assertThat(starts(reader).counts()).containsExactly(0L);
    }
  }

  @Test
  void unfinishedCheckpointIsIgnored() throws IOException {
    Path cut = Files.copy(trace, folder.resolve("cut.trace"));
    byte[] all = Files.readAllBytes(TraceCheckpoints.beside(trace));
    Files.write(TraceCheckpoints.beside(cut), Arrays.copyOf(all, all.length - 1));
    try (TraceReader reader = TraceReader.open(trace);
        TraceReader shorter = TraceReader.open(cut)) {
      int size = starts(reader).counts().size();
      assertThat(starts(shorter).counts()).isEqualTo(starts(reader).counts().subList(0, size - 1));
    }
  }

  @Test
  void damageIsToldOrHarmless() throws IOException {
    Path damaged = Files.copy(trace, folder.resolve("damaged.trace"));
    Path file = TraceCheckpoints.beside(damaged);
    byte[] good = Files.readAllBytes(TraceCheckpoints.beside(trace));
    byte[] wrong = good.clone();
    wrong[200] ^= 1; // in the first checkpoint, which all others need
    Files.write(file, wrong);
    try (TraceReader reader = TraceReader.open(damaged)) {
      TraceStarts starts = starts(reader);
      assertThatThrownBy(() -> starts.replay(starts.counts().size() - 1))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("delete it to replay the trace from its start");
      HostileInput.from(Arrays.copyOf(good, 4096))
          .refusedWith(IOException.class)
          .inputs(100)
          .feedTo(bytes -> {
            Files.write(file, bytes);
            starts(reader);
          });
    }
  }

  @Test
  void checkpointsBehindTheEndOfAnUnfinishedTraceDoNotCount() throws Exception {
    Path killed = folder.resolve("killed.trace");
    List<LogEntry> entries = Recordings.entries(trace);
    Recordings.write(Recordings.headerOf(trace), entries.subList(0, entries.size() / 2), killed);
    Files.copy(TraceCheckpoints.beside(trace), TraceCheckpoints.beside(killed));
    ReplayResult result = new SlicedReplay(killed, CheckpointsTest::starts).run(50);
    assertThat(result.same()).as(result.difference()).isTrue();
  }
}
