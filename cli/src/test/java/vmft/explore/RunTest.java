package vmft.explore;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.FrameReceived;
import vmft.machine.Machine;
import vmft.setup.TestGuests;

/** What a seed decides. */
class RunTest {
  private static List<LogEntry> log(String guest, Goal goal, Strategy strategy, long seed) {
    try (Machine machine = TestGuests.machine(TestGuests.path(guest))) {
      machine.powerOn(0);
      Run run = new Run(machine, goal, new Run.Plan(seed, strategy, 1_000_000, Integer.MAX_VALUE));
      assertThat(run.toEnd()).isEqualTo(End.GOOD);
      return run.log();
    }
  }

  @ParameterizedTest
  @EnumSource
  void hartsGetOtherTurns(Strategy strategy) {
    Goal goal = new Goal("FAILED", "round 1", "", List.of(), 60);
    assertThat(log("harts-short", goal, strategy, 1))
        .isNotEqualTo(log("harts-short", goal, strategy, 2))
        .anyMatch(entry -> entry instanceof Control turn && turn.command() == Command.NEXT_HART);
  }

  @Test
  void allFramesArriveAtOtherMoments() {
    assertThat(arrivals(1)).hasSize(20).isEqualTo(arrivals(1)).isNotEqualTo(arrivals(2));
  }

  private static List<Long> arrivals(long seed) {
    Goal goal = new Goal("", "", "", Collections.nCopies(20, new byte[60]), 60);
    return log("kv", goal, Strategy.CHAOS, seed).stream()
        .filter(FrameReceived.class::isInstance)
        .map(LogEntry::count)
        .toList();
  }
}
