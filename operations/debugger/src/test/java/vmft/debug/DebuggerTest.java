package vmft.debug;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.debug.Debugger.Reason;
import vmft.debug.Debugger.Stop;
import vmft.engine.DebugStops;
import vmft.engine.Watchpoint;
import vmft.inspect.Recordings;
import vmft.machine.Machine;
import vmft.replay.DigestSchedule;
import vmft.riscv64.HartState;
import vmft.setup.TestGuests;
import vmft.trace.TraceReader;

@Tag("slow")
class DebuggerTest {
  private static final DigestSchedule DIGESTS = DigestSchedule.every(200_000);
  private static final int WORDS = 32;

  @TempDir private Path folder;

  private Path record(String guest) {
    return Recordings.record(TestGuests.path(guest), DIGESTS, folder.resolve(guest));
  }

  private static DebugStops breakAt(long pc) {
    return new DebugStops(false, Set.of(pc), List.of());
  }

  @Test
  void differenceFromRecordingEndsIt() throws IOException {
    Path wrong = folder.resolve("wrong");
    long lie = Recordings.withWrongSeed(record("torture-short"), 600_000, wrong);
    try (TraceReader trace = TraceReader.open(wrong);
        Debugger debugger = Gdb.debugger(TestGuests.path("torture-short"), trace)) {
      assertThat(debugger.goTo(Long.MAX_VALUE).reason()).isEqualTo(Reason.END_OF_RECORDING);
      assertThat(debugger.position().count()).isGreaterThan(lie);
      assertThat(debugger.when()).contains("diverged at count");
      assertThat(debugger.stepBack().reason()).isEqualTo(Reason.STEPPED);
    }
  }

  /** Nothing happens behind the last checkpoint of a guest that waits. */
  @Test
  void recordingMayEndAtACheckpoint() throws IOException {
    Path image = TestGuests.path("idle");
    Path file = Recordings.recordWithCheckpoints(image, 3, folder.resolve("idle"));
    try (TraceReader trace = TraceReader.open(file);
        Debugger debugger = Gdb.debugger(image, trace)) {
      assertThat(debugger.goTo(Long.MAX_VALUE).reason()).isEqualTo(Reason.END_OF_RECORDING);
      Position end = debugger.position();
      assertThat(debugger.stepBack().reason()).isEqualTo(Reason.STEPPED);
      assertThat(debugger.position().isBefore(end)).isTrue();
    }
  }

  @Test
  void stopsWhereSteppingWould() throws IOException {
    try (TraceReader trace = TraceReader.open(record("hello"));
        Debugger debugger = Gdb.debugger(TestGuests.path("hello"), trace)) {
      debugger.goTo(50_000);
      Map<Long, List<Position>> visits = new HashMap<>();
      for (int i = 0; i < 3000; i++) {
        visits
            .computeIfAbsent(debugger.machine().hart().pc(), pc -> new ArrayList<>())
            .add(debugger.position());
        debugger.step();
      }
      Position end = debugger.position();
      for (Map.Entry<Long, List<Position>> visit : visits.entrySet()) {
        if (visit.getValue().size() == 3) {
          DebugStops stops = breakAt(visit.getKey());
          debugger.goTo(49_999);
          for (Position expected : visit.getValue()) {
            assertThat(debugger.resume(stops, any -> true).reason()).isEqualTo(Reason.BREAKPOINT);
            assertThat(debugger.position()).isEqualTo(expected);
          }
          debugger.goTo(end.count());
          for (int i = 2; i >= 0; i--) {
            assertThat(debugger.resumeBack(stops).reason()).isEqualTo(Reason.BREAKPOINT);
            assertThat(debugger.position()).isEqualTo(visit.getValue().get(i));
          }
        }
      }
    }
  }

  @Test
  void findsEveryChangeOfMemory() throws IOException {
    try (TraceReader trace = TraceReader.open(record("hello"));
        Debugger debugger = Gdb.debugger(TestGuests.path("hello"), trace)) {
      Machine guest = debugger.machine();
      debugger.goTo(50_000);
      long bottom = HartState.of(guest.hart()).x()[2] - 8 * WORDS;
      List<List<Position>> changes = changes(debugger, bottom);
      for (int word = 0; word < WORDS; word++) {
        Watchpoint watched = Watchpoint.onChange(bottom + 8L * word, 8);
        DebugStops stops = DebugStops.at(watched);
        Stop hit = new Stop(Reason.WATCHPOINT, 0, watched);
        debugger.goTo(50_000);
        for (Position change : changes.get(word)) {
          assertThat(debugger.resume(stops, any -> true)).isEqualTo(hit);
          debugger.step(); // as gdb does
          assertThat(debugger.position()).isEqualTo(change);
        }
        for (int i = changes.get(word).size() - 1; i >= 0; i--) {
          assertThat(debugger.resumeBack(stops)).isEqualTo(hit);
          assertThat(debugger.position()).isEqualTo(changes.get(word).get(i));
        }
      }
    }
  }

  /** A step back leads to the end of that hart's last turn. */
  @Test
  void eachHartGoesBackItsOwnWay() throws IOException {
    try (TraceReader trace = TraceReader.open(record("harts-short"));
        Debugger debugger = Gdb.debugger(TestGuests.path("harts-short"), trace)) {
      debugger.goTo(400_000);
      for (int hart = 0; hart < debugger.view().harts().size(); hart++) {
        assertThat(debugger.step(hart, DebugStops.NONE, it -> false).hart()).isEqualTo(hart);
        debugger.step((hart + 1) % debugger.view().harts().size(), DebugStops.NONE, it -> false);
        Position later = debugger.position();
        assertThat(debugger.stepBack(hart, DebugStops.NONE))
            .isEqualTo(new Stop(Reason.STEPPED, hart, null));
        assertThat(debugger.position()).isLessThan(later);
        assertThat(debugger.step()).isEqualTo(new Stop(Reason.STEPPED, hart, null));
        assertThat(debugger.step().hart()).isNotEqualTo(hart);
      }
    }
  }

  /** Where the words from this address on have changed, as single steps find it. */
  private static List<List<Position>> changes(Debugger debugger, long bottom) throws IOException {
    List<List<Position>> changes = new ArrayList<>();
    long[] values = new long[WORDS];
    for (int word = 0; word < WORDS; word++) {
      changes.add(new ArrayList<>());
      values[word] = debugger.machine().memory().getLong(bottom + 8L * word);
    }
    for (int i = 0; i < 2000; i++) {
      debugger.step();
      for (int word = 0; word < WORDS; word++) {
        long value = debugger.machine().memory().getLong(bottom + 8L * word);
        if (value != values[word]) {
          changes.get(word).add(debugger.position());
          values[word] = value;
        }
      }
    }
    return changes;
  }
}
