package vmft.bench;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import vmft.bench.Section.Figure;
import vmft.cluster.ClusterException;
import vmft.cluster.VmftProcess;
import vmft.demo.harness.Await;
import vmft.demo.scenario.LocalHosts;
import vmft.event.Event;
import vmft.protocol.ReplicaState;
import vmft.replica.Facts;
import vmft.replica.Milestone;

/** Three hosts run {@code vmft up}, and the live replica is killed again and again. */
final class TakeoverBenchmark {
  private static final double GOAL_ANSWER_MILLIS = 40;
  private static final double GOAL_PROTECTED_MILLIS = 1000;
  private static final List<String> HOSTS = List.of("a", "b", "c");
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final Duration BETWEEN_PINGS = Duration.ofMillis(3);

  /** As long as TCP waits. The switch keeps a ping for the new primary, so few get lost. */
  private static final Duration RETRY_AFTER = Duration.ofMillis(200);

  private final Workbench bench;
  private final Guest guest;

  /**
   * @param guest answers pings at 10.0.2.15
   */
  TakeoverBenchmark(Workbench bench, Guest guest) {
    this.bench = bench;
    this.guest = guest;
  }

  /**
   * @param rest before each failure
   */
  Section measure(int failures, Duration rest) throws IOException, InterruptedException {
    double[] live = new double[failures];
    double[] answer = new double[failures];
    double[] protectedAgain = new double[failures];
    try (Pinger client = new Pinger(bench);
        LocalHosts hosts = new LocalHosts(bench.scratch("hosts"), HOSTS)) {
      List<String> up =
          Workbench.concat(List.of("up", guest.image().toString()), client.switchOption());
      for (String host : HOSTS) {
        hosts.start(host, List.of("host"));
        hosts.start(host, up);
      }
      for (int i = 0; i < failures; i++) {
        bench.progress("takeover: failure %d of %d".formatted(i + 1, failures));
        Await.until(() -> isComplete(hosts), TIMEOUT, () -> "the machine got no backup and spare");
        client.awaitGuest();
        pingFor(rest, client);
        String primary = hostIn(ReplicaState.PRIMARY, hosts).orElseThrow(TakeoverBenchmark::unrest);
        String backup = hostIn(ReplicaState.BACKUP, hosts).orElseThrow(TakeoverBenchmark::unrest);
        long killed = micros();
        hosts.process(primary, "up").destroy();
        awaitAnswer(client);
        answer[i] = (micros() - killed) / 1e3;
        live[i] = millisUntil(Milestone.Kind.LIVE, hosts.process(backup, "up"), killed);
        protectedAgain[i] =
            millisUntil(Milestone.Kind.PROTECTED, hosts.process(backup, "up"), killed);
        hosts.process(primary, "up").kill();
        hosts.start(primary, up);
      }
    }
    return new Section(
        "Takeover: time after kill -9, %d failures".formatted(failures),
        "clients wait until the backup is live; a second failure is fatal until the spare has joined",
        List.of(
            Figure.of("the backup is live", "ms", live),
            Figure.of("the client has its next answer", "ms", answer).atMost(GOAL_ANSWER_MILLIS),
            Figure.of("protected again", "ms", protectedAgain).atMost(GOAL_PROTECTED_MILLIS)),
        List.of("three hosts, switch and client share this machine"));
  }

  /** Whether the machine has a primary, a backup and a spare. */
  private static boolean isComplete(LocalHosts hosts) {
    Optional<String> primary = hostIn(ReplicaState.PRIMARY, hosts);
    Optional<String> backup = hostIn(ReplicaState.BACKUP, hosts);
    return primary.isPresent()
        && backup.isPresent()
        && HOSTS.stream()
            .filter(host -> !host.equals(primary.get()) && !host.equals(backup.get()))
            .flatMap(host -> hosts.process(host, "up").events().stream())
            .anyMatch(event -> event.facts().topic() == Facts.Topic.SPARE);
  }

  private static Optional<String> hostIn(ReplicaState state, LocalHosts hosts) {
    return HOSTS.stream()
        .filter(
            host ->
                hosts.process(host, "up").status().filter(it -> it.state() == state).isPresent())
        .findFirst();
  }

  private static ClusterException unrest() {
    return new ClusterException("the machine lost its protection although no replica failed");
  }

  private static void pingFor(Duration time, Pinger client) throws InterruptedException {
    for (long end = System.nanoTime() + time.toNanos(); System.nanoTime() < end; ) {
      client.ping(1);
      TimeUnit.NANOSECONDS.sleep(BETWEEN_PINGS.toNanos());
    }
  }

  /** The killed process answers no ping that is sent now. */
  private static void awaitAnswer(Pinger client) throws InterruptedException {
    long end = System.nanoTime() + TIMEOUT.toNanos();
    while (!client.isAnsweredWithin(RETRY_AFTER)) {
      if (System.nanoTime() > end) {
        throw new ClusterException("the backup did not take over");
      }
    }
  }

  private static double millisUntil(Milestone.Kind kind, VmftProcess survivor, long killed)
      throws InterruptedException {
    Predicate<Event> wanted = event -> event.is(kind) && event.atMicros() > killed;
    Event reported =
        survivor
            .await(wanted, TIMEOUT)
            .orElseThrow(() -> new ClusterException(survivor.name() + " did not report " + kind));
    return (reported.atMicros() - killed) / 1e3;
  }

  /** The clock of events. */
  private static long micros() {
    return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
  }
}
