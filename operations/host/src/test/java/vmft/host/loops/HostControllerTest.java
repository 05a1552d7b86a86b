package vmft.host.loops;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import vmft.host.records.Fleet;

/** When a host reads the arbiter. */
class HostControllerTest {
  private final List<Promise<Fleet>> reads = new ArrayList<>();
  private final List<Timer> timers = new ArrayList<>();

  private record Timer(Duration delay, Runnable step) {}

  private final EventLoop loop =
      new EventLoop() {
        @Override
        public long now() {
          return 0;
        }

        @Override
        public void after(Duration delay, Runnable step) {
          timers.add(new Timer(delay, step));
        }

        @Override
        public <T> Promise<T> call(Job<T> job) {
          return Promise.of(null);
        }
      };

  private final LoopContext context =
      new LoopContext(
          loop,
          fake(ClusterClient.class, method -> method.equals("self") ? "a" : newRead()),
          Decisions.REAL,
          line -> {});
  private final HostController controller =
      new HostController(
          context,
          fake(HostController.Host.class, method -> null),
          new Supervisor(context, fake(Supervisor.Host.class, processors -> 1), null),
          () -> true);

  static <T> T fake(Class<T> port, Function<String, Object> answers) {
    return port.cast(
        Proxy.newProxyInstance(
            port.getClassLoader(),
            new Class<?>[] {port},
            (proxy, method, arguments) -> answers.apply(method.getName())));
  }

  private Promise<Fleet> newRead() {
    reads.add(new Promise<>());
    return reads.getLast();
  }

  private void answer(int read) {
    reads.get(read).complete(new Fleet(List.of(), Map.of()));
  }

  @Test
  void changeEndsThePauseAndItsTimerStartsNoSecondLoop() {
    controller.poll();
    answer(0);

    controller.onChange();
    assertThat(reads).hasSize(2);
    answer(1);
    timers.get(0).step().run();

    assertThat(reads).hasSize(2);
    assertThat(timers).extracting(Timer::delay).containsOnly(Duration.ofSeconds(1));
  }

  @Test
  void changeDuringAReadIsReadRightAfterIt() {
    controller.poll();
    controller.onChange();
    assertThat(reads).hasSize(1);

    answer(0);
    assertThat(timers).extracting(Timer::delay).containsExactly(Duration.ZERO);
  }
}
