package vmft.host.loops;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import vmft.host.records.HostFacts;
import vmft.host.records.Records.Write;
import vmft.host.records.Situation;

/** A host reads seldom while the arbiter reports no change, and often again after any trouble. */
class CalmHostTest {
  private final Situation situation = new Situation();
  private final NavigableMap<Long, List<Runnable>> timers = new TreeMap<>();
  private final List<Long> reads = new ArrayList<>();
  private final List<Long> renewals = new ArrayList<>();
  private long second;
  private boolean probesAnswer = true;
  private boolean writesWin = true;

  private final EventLoop loop =
      new EventLoop() {
        @Override
        public long now() {
          return Duration.ofSeconds(second).toNanos();
        }

        @Override
        public void after(Duration delay, Runnable step) {
          timers.computeIfAbsent(second + delay.toSeconds(), it -> new ArrayList<>()).add(step);
        }

        @Override
        public <T> Promise<T> call(Job<T> job) {
          try {
            return Promise.of(job.call());
          } catch (IOException | InterruptedException e) {
            return Promise.failed(e);
          }
        }
      };

  private final LoopContext context =
      new LoopContext(
          loop,
          fake(ClusterClient.class, (proxy, method, arguments) -> ask(method.getName(), arguments)),
          Decisions.REAL,
          line -> {});
  private final HostController controller =
      new HostController(
          context,
          fake(HostController.Host.class, (proxy, method, arguments) -> facts()),
          new Supervisor(
              context, fake(Supervisor.Host.class, (proxy, method, arguments) -> 1), null),
          () -> true);

  private static <T> T fake(Class<T> port, InvocationHandler answers) {
    return port.cast(Proxy.newProxyInstance(port.getClassLoader(), new Class<?>[] {port}, answers));
  }

  private HostFacts facts() {
    return situation.fleet().host("a").orElseThrow().facts().orElseThrow();
  }

  private Object ask(String method, Object[] arguments) {
    return switch (method) {
      case "self" -> "a";
      case "records" -> situation.records;
      case "probe" -> Promise.of(probesAnswer);
      case "read" -> {
        reads.add(second);
        yield Promise.of(situation.fleet());
      }
      case "write" -> {
        renewals.add(second);
        yield Promise.of(writesWin && situation.wins((Write) arguments[0]));
      }
      default -> throw new AssertionError(method);
    };
  }

  private void runUntil(long end) {
    while (timers.firstKey() <= end) {
      Map.Entry<Long, List<Runnable>> due = timers.pollFirstEntry();
      situation.passes(due.getKey() - second);
      second = due.getKey();
      due.getValue().forEach(Runnable::run);
    }
  }

  @BeforeEach
  void startCalm() {
    controller.onCalm();
    controller.poll();
  }

  @Test
  void readsSeldomUntilTheNextReportIsOverdueAndAlwaysRenews() {
    runUntil(14);

    assertThat(reads).containsExactly(0L, 6L, 12L, 13L, 14L);
    assertThat(renewals).containsExactly(0L, 2L, 4L, 6L, 8L, 10L, 12L, 14L);
  }

  @Test
  void changeIsReadAtOnceAndEndsTheCalm() {
    runUntil(2);
    controller.onChange();
    runUntil(4);

    assertThat(reads).containsExactly(0L, 2L, 3L, 4L);
  }

  @Test
  void lateHostIsWatchedBeforeItCountsAsDead() {
    situation.down.add("c");
    runUntil(8);

    assertThat(reads).containsExactly(0L, 6L, 7L, 8L);
  }

  @Test
  void failedProbeEndsTheCalm() {
    probesAnswer = false;
    runUntil(8);

    assertThat(reads).containsExactly(0L, 6L, 7L, 8L);
  }

  @Test
  void lostRenewalLeadsToARead() {
    writesWin = false;
    runUntil(3);

    assertThat(reads).containsExactly(0L, 3L);
  }
}
