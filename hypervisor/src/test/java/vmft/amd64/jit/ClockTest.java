package vmft.amd64.jit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import vmft.amd64.Amd64State;
import vmft.amd64.Reg;
import vmft.amd64.jit.Amd64Engine.Tuning;
import vmft.engine.Answers;
import vmft.engine.GuestClock;
import vmft.engine.StopReason;

@EnabledOnOs(architectures = "amd64")
@Timeout(120)
class ClockTest {
  /** A loop with rdtsc and rdtscp, which adds their results to rbx. */
  private static final String LOOP = "0f31 4801c3 4801d3 0f01f9 4801c3 4801cb 4801d3 ebea";

  private static final int INSTRUCTIONS = 8000;

  private record Reading(long count, long ticks) {}

  @Test
  void generatedCodeReadsTheClockAndBothKindsOfReplayAgree() {
    try (Guest live = new Guest(Tuning.USUAL).write(Guest.CODE, LOOP)) {
      live.set(Reg.TSC_AUX, 7).set(Reg.TSC_ADJUST, 1L << 40);
      GuestClock clock = new GuestClock(0, System.nanoTime());
      live.engine.answerLive(clock);
      List<Reading> readings = new ArrayList<>();
      Amd64State start;
      long returns;
      do { // until the rate of the host's counter is known
        start = live.engine.exportState();
        readings.clear();
        returns = live.engine.returnsToJava();
        long before = clock.readWaiting(System.nanoTime(), start.count());
        assertThat(live.engine.run(start.count() + INSTRUCTIONS)).isEqualTo(StopReason.LIMIT);
        live.engine.drainAnswers((kind, count, ticks) -> readings.add(new Reading(count, ticks)));
        assertObeysTheClock(new Reading(start.count(), before), readings, clock);
      } while (10 * (live.engine.returnsToJava() - returns) > readings.size());

      for (Tuning tuning : List.of(Tuning.USUAL, Tuning.USUAL.interpreting())) {
        try (Guest copy = new Guest(tuning).write(Guest.CODE, LOOP)) {
          copy.engine.importState(start);
          copy.engine.answerFromLog();
          readings.forEach(it -> copy.engine.offerAnswer(Answers.Kind.CLOCK, it.count, it.ticks));
          assertThat(copy.engine.run(live.engine.count())).isEqualTo(StopReason.LIMIT);
          assertThat(copy.engine.exportState().words())
              .isEqualTo(live.engine.exportState().words());
          assertThat(copy.engine.lastClock()).isEqualTo(live.engine.lastClock());
          assertThat(copy.engine.answersQueued()).isZero();
          if (!tuning.interprets()) {
            assertThat(copy.engine.returnsToJava()).isLessThan(readings.size() / 10);
          }
        }
      }
    }
  }

  private static void assertObeysTheClock(Reading first, List<Reading> readings, GuestClock clock) {
    assertThat(readings).hasSizeGreaterThan(INSTRUCTIONS / 5);
    Reading last = first;
    for (Reading next : readings) {
      assertThat(next.ticks - last.ticks)
          .isBetween(0L, (next.count - last.count) * GuestClock.MAX_TICKS_PER_INSTRUCTION);
      last = next;
    }
    long span = 2500;
    assertThat(clock.seenTicks()).isEqualTo(last.ticks);
    assertThat(last.ticks).isLessThanOrEqualTo(clock.ticksAt(System.nanoTime()) + span);
  }

  @Test
  void readingThatTheLogLacksIsADivergence() {
    try (Guest copy = new Guest(Tuning.USUAL).write(Guest.CODE, LOOP)) {
      copy.engine.answerFromLog();
      copy.engine.offerAnswer(Answers.Kind.CLOCK, 0, 5);
      copy.engine.offerAnswer(Answers.Kind.CLOCK, 4, 6);
      assertThat(copy.engine.run(INSTRUCTIONS)).isEqualTo(StopReason.DIVERGED);
      assertThat(copy.engine.stopDetail()).contains("at count 4, found one of the clock at 3");
    }
  }
}
