package vmft.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.core.Daemon;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.StateDigested;
import vmft.log.MalformedDataException;
import vmft.machine.Machine;
import vmft.playback.OfflineReplay;
import vmft.playback.ReplayResult;
import vmft.replay.DigestSchedule;
import vmft.replay.MachineSnapshot;
import vmft.replica.Input;
import vmft.replica.LiveStart;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.World;
import vmft.setup.TestGuests;
import vmft.snapshot.Checkpoint;
import vmft.trace.TraceReader;

/**
 * Snapshots of a guest that runs at full speed. A machine restored from one replays the rest of the
 * log to the same digests.
 */
@Tag("slow")
class SnapshotReplayTest {
  private static final int SNAPSHOTS = 3;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @TempDir private Path folder;

  /**
   * @param number of the snapshot. It has only what has changed since the one before.
   * @param logEnd entries before and including the checkpoint
   */
  private record Taken(int number, int logEnd, List<byte[]> parts) {}

  /**
   * @param distance instructions between two snapshots
   */
  @ParameterizedTest
  @CsvSource({"torture, 20000000", "torture-accessed, 5000000", "harts, 9000000", "kv, 10000"})
  void restoredMachineReplaysRestOfLog(String guest, long distance) throws Exception {
    Path image = TestGuests.path(guest);
    List<LogEntry> log = new ArrayList<>();
    List<Taken> taken = record(image, distance, log);
    assertThat(log).hasAtLeastOneElementOfType(StateDigested.class);
    for (Taken snapshot : taken) {
      assertThat(log.get(snapshot.logEnd - 1))
          .isInstanceOfSatisfying(
              Control.class, last -> assertThat(last.command()).isEqualTo(Command.CHECKPOINT));
      Machine machine = TestGuests.machine(image);
      for (Taken part : taken.subList(0, snapshot.number)) {
        restore(machine, part.parts);
      }
      Path rest =
          Recordings.write(
              TestGuests.header(image, machine),
              log.subList(snapshot.logEnd, log.size()),
              folder.resolve("rest"));
      try (TraceReader reader = TraceReader.open(rest);
          OfflineReplay replay = new OfflineReplay(machine, reader)) {
        ReplayResult result = replay.run();
        assertThat(result.same()).as(result.difference()).isTrue();
        assertThat(result.endedInOrder()).isTrue();
        assertThat(result.digests()).isPositive();
      }
    }
  }

  /** Runs the guest with random input, and switches it off after the last snapshot. */
  private static List<Taken> record(Path image, long distance, List<LogEntry> log)
      throws Exception {
    DigestSchedule digests = DigestSchedule.every(distance / 20).withFullEach(10);
    LiveRecording inputs = new LiveRecording(digests, TestGuests.CONFIG.mac(), 5, TIMEOUT);
    List<Taken> taken = new ArrayList<>();
    try (Machine machine = TestGuests.machine(image);
        RunningReplica replica =
            RunningReplica.unprotected(
                LiveStart.powerOn(machine, log::add),
                1_700_000_000_000_000_000L,
                digests,
                World.withoutNetwork(bytes -> {}),
                new NetworkInput(),
                milestone -> {})) {
      for (int i = 1; i <= SNAPSHOTS; i++) {
        runTo(i * distance, replica, inputs);
        CompletableFuture<Taken> snapshot = new CompletableFuture<>();
        int before = i - 1;
        var _ = replica.change((live, answer) -> live.save(before, taking(log, snapshot)));
        taken.add(snapshot.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
      }
      runTo((SNAPSHOTS + 1) * distance, replica, inputs);
      replica.input(new Input.Operator(Command.POWER_OFF));
      replica.awaitEnd();
    }
    return taken;
  }

  private static BiPredicate<Checkpoint, MachineSnapshot> taking(
      List<LogEntry> log, CompletableFuture<Taken> taken) {
    return (at, captured) -> {
      int logEnd = log.size();
      var _ =
          taken.completeAsync(
              () -> new Taken(captured.number(), logEnd, read(captured)), Daemon.executor("test"));
      return true;
    };
  }

  private static void runTo(long count, RunningReplica replica, LiveRecording inputs) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (replica.status().count() < count) {
      assertThat(System.nanoTime()).as("deadline").isLessThan(deadline);
      replica.input(inputs.randomInput());
      LockSupport.parkNanos(TimeUnit.MICROSECONDS.toNanos(200));
    }
  }

  private static List<byte[]> read(MachineSnapshot snapshot) {
    List<byte[]> parts = new ArrayList<>();
    try (snapshot) {
      for (byte[] part = snapshot.nextPart(); part != null; part = snapshot.nextPart()) {
        parts.add(part);
      }
    }
    return parts;
  }

  private static void restore(Machine machine, List<byte[]> parts) throws MalformedDataException {
    for (int i = 0; i < parts.size(); i++) {
      assertThat(machine.restore(parts.get(i))).isEqualTo(i == parts.size() - 1);
    }
  }
}
