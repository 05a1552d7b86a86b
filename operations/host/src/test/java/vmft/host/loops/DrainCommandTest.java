package vmft.host.loops;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import vmft.host.records.Fleet;
import vmft.host.records.Situation;

class DrainCommandTest {
  private final Queue<Runnable> steps = new ArrayDeque<>();
  private Duration time = Duration.ZERO;

  /** Skips jobs, so the request never reaches {@code vmft host}. */
  private final EventLoop loop =
      new EventLoop() {
        @Override
        public long now() {
          return time.toNanos();
        }

        @Override
        public void after(Duration delay, Runnable step) {
          time = time.plus(delay);
          steps.add(step);
        }

        @Override
        public <T> Promise<T> call(Job<T> job) {
          return Promise.of(null);
        }
      };

  @Test
  void drainThatIsNeverRecordedSaysSoAndEnds() {
    Promise<Fleet> fleet = Promise.of(new Situation().fleet());
    ClusterClient cluster =
        HostControllerTest.fake(ClusterClient.class, method -> method.equals("self") ? "a" : fleet);
    List<String> said = new ArrayList<>();

    new DrainCommand(
            new LoopContext(loop, cluster, Decisions.REAL, said::add),
            HostControllerTest.fake(DrainCommand.Host.class, method -> null))
        .run()
        .listen(done -> said.add("done"), e -> said.add(e.getMessage()));
    while (!steps.isEmpty() && time.toMinutes() < 10) {
      steps.remove().run();
    }

    assertThat(said)
        .satisfiesExactly(
            note -> assertThat(note).startsWith("Waiting for ./vmft host to tell"),
            error -> assertThat(error).contains("has not told the other hosts"));
  }
}
