package vmft.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import vmft.cluster.ClusterException;
import vmft.cluster.HostGroup;
import vmft.control.ReplicaReport;
import vmft.event.Event;
import vmft.replica.Milestone;

/**
 * Three hosts run a detached machine, and its live replica is killed again and again.
 *
 * @param guest answers pings at 10.0.2.15
 */
record TakeoverBenchmark(Workbench bench, Path guest) {
  private static final double GOAL_ANSWER_MILLIS = 40;
  private static final long BETWEEN_PINGS_MILLIS = 3;

  /** As long as TCP waits. The switch keeps a ping for the new primary, so few get lost. */
  private static final Duration RETRY_AFTER = Duration.ofMillis(200);

  /** Each repetition is one failure. */
  void measure() throws IOException, InterruptedException {
    int failures = bench.repetitions();
    Duration rest = Duration.ofSeconds(bench.quick() ? 0 : 8);
    Sheet sheet =
        bench.sheet(
            "Takeover: time after kill -9, %d failures".formatted(failures),
            "clients wait until the backup is live; a second failure is fatal until a new one has joined");
    sheet.note("three hosts, switch and client share this machine");
    try (HostGroup hosts = bench.hosts(HostGroup.Site.LOOPBACK);
        Pinger client = new Pinger(hosts.tls())) {
      client.up(hosts.startAll(), guest.toString());
      for (int i = 0; i < failures; i++) {
        bench.progress("takeover: failure %d of %d".formatted(i + 1, failures));
        for (long end = System.nanoTime() + rest.toNanos(); System.nanoTime() < end; ) {
          client.ping(1);
          TimeUnit.MILLISECONDS.sleep(BETWEEN_PINGS_MILLIS);
        }
        ProcessHandle primary =
            ProcessHandle.of(hosts.awaitProtection().holder().orElseThrow().process())
                .orElseThrow();
        long killed = micros();
        primary.destroyForcibly();
        client.awaitAnswer(RETRY_AFTER); // the killed process answers no ping that is sent now
        double answer = (micros() - killed) / 1e3;
        ReplicaReport survivor = hosts.awaitProtection().holder().orElseThrow();
        Event takeover =
            Stream.ofNullable(survivor.takeover())
                .flatMap(List::stream)
                .filter(it -> it.is(Milestone.Kind.LIVE) && it.atMicros() > killed)
                .findFirst()
                .orElseThrow(() -> new ClusterException("the backup did not take over"));
        sheet.add("the backup is live", "ms", (takeover.atMicros() - killed) / 1e3);
        sheet.add("the client has its next answer", "ms", answer).atMost(GOAL_ANSWER_MILLIS);
        sheet.add("protected again", "ms", (survivor.changedMicros() - killed) / 1e3);
      }
    }
  }

  /** The clock of events. */
  private static long micros() {
    return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
  }
}
