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
 * Three hosts run a detached machine, and its live replica fails again and again.
 *
 * @param guest answers pings at 10.0.2.15
 */
record TakeoverBenchmark(Lineup lineup, Path guest) {
  private static final double GOAL_ANSWER_MILLIS = 40;
  private static final long BETWEEN_PINGS_MILLIS = 3;

  /** As long as TCP waits. The switch keeps a ping for the new primary, so few get lost. */
  private static final Duration RETRY_AFTER = Duration.ofMillis(200);

  /** Each repetition is one failure of each kind. */
  void measure() throws IOException, InterruptedException {
    for (String contender : lineup.releases(Lineup.VMFT)) {
      measure(contender);
    }
  }

  private void measure(String contender) throws IOException, InterruptedException {
    Workbench bench = lineup.bench();
    int failures = bench.repetitions();

    Sheet sheet =
        bench.sheet(
            "Takeover: time after kill -9, %d failures%s"
                .formatted(failures, contender.equals(Lineup.VMFT) ? "" : ", " + contender),
            "clients wait until the backup is live; a second failure is fatal until a new one has joined");
    sheet.note("three hosts, switch and client share this machine");
    try (HostGroup hosts = bench.hosts(HostGroup.Site.LOOPBACK);
        Pinger client = new Pinger(hosts.tls())) {
      hosts.use(arguments -> lineup.vmft(contender, arguments));
      client.up(hosts.startAll(), guest.toString());
      for (int i = 0; i < failures; i++) {
        bench.progress("takeover: failure %d of %d".formatted(i + 1, failures));
        work(client);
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
      for (int i = 0; i < failures; i++) {
        bench.progress("takeover: silent host %d of %d".formatted(i + 1, failures));
        work(client);
        sheet.add("next answer if the host falls silent instead", "ms", silence(hosts, client));
      }
    }
  }

  private void work(Pinger client) throws InterruptedException {
    Duration time = Duration.ofSeconds(lineup.bench().quick() ? 0 : 8);
    for (long end = System.nanoTime() + time.toNanos(); System.nanoTime() < end; ) {
      client.ping(1);
      TimeUnit.MILLISECONDS.sleep(BETWEEN_PINGS_MILLIS);
    }
  }

  /**
   * The primary's host freezes or loses power; the others cannot tell which. Returns milliseconds.
   */
  private static double silence(HostGroup hosts, Pinger client)
      throws IOException, InterruptedException {
    String host = hosts.awaitProtection().machine().holder().host();
    hosts.freeze(host);
    long frozen = micros();
    client.awaitAnswer(RETRY_AFTER);
    double pause = (micros() - frozen) / 1e3;
    hosts.cutPower(host);
    hosts.boot(host);
    hosts.awaitProtection();
    return pause;
  }

  /** The clock of events. */
  private static long micros() {
    return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
  }
}
