package vmft.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.cluster.ClusterException;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.control.ReplicaReport;
import vmft.demo.kv.KvClient;
import vmft.event.Event;
import vmft.host.commands.Checkup;
import vmft.host.records.MachineRecord;
import vmft.replica.Milestone;

/**
 * Three hosts run a detached machine, and its live replica fails again and again.
 *
 * @param guest kv
 * @param parts some of {@link #PARTS}
 */
record TakeoverBenchmark(Lineup lineup, Path guest, List<String> parts) {
  private static final String KILL = "kill";
  static final List<String> PARTS =
      Stream.concat(Stream.of(KILL), Stream.of(HostFailure.values()).map(it -> it.part)).toList();

  private static final long BETWEEN_PINGS_MILLIS = 3;

  /**
   * The timeout after which a ping is repeated, which is that of TCP. The switch keeps a ping for
   * the new primary, so few get lost.
   */
  private static final Duration RETRY_AFTER = Duration.ofMillis(200);

  /** Short, so that the figure is the machine's pause and not the client's patience. */
  private static final Duration RETRY_DATAGRAM_AFTER = Duration.ofMillis(10);

  /** The time in which a host replaces a standby process that has become a replica. */
  private static final int SETTLE_SECONDS = 16;

  private static final int QUIET_SECONDS = 3;
  private static final int QUIET_PERCENT = 40;
  private static final int MAX_QUIET_CHECKS = 20;
  private static final int WORK_SECONDS = 3;

  private static final int KV_PORT = 7000;

  /** A failure of the primary's whole host. A silent one has frozen or lost power. */
  private enum HostFailure {
    SILENCE("freeze", "the host falls silent instead"),
    SILENCE_OF_LEADER("freeze-leader", "the silent host led the arbiter"),
    DEATH_OF_LEADER("kill-leader", "the arbiter's leader is killed, too");

    private final String part;
    private final String text;

    HostFailure(String part, String text) {
      this.part = part;
      this.text = text;
    }
  }

  /** Sends the guest a request, and repeats it until it is answered. */
  private interface Client {
    void ask(Checkup machine) throws IOException, InterruptedException;
  }

  /** Each repetition is one failure of each kind. */
  void measure() throws IOException, InterruptedException {
    for (String contender : lineup.releases(Lineup.VMFT)) {
      lineup.onHosts(contender, hosts -> start(contender, hosts.startAll()));
    }
  }

  /** Outside a lab, only one host can open a port, and that host may fail. */
  private void start(String contender, HostGroup hosts) throws IOException, InterruptedException {
    if (Lab.isPresent()) {
      hosts.up("a", List.of(guest.toString(), "--publish=%d:%<d/udp".formatted(KV_PORT)));
      measure(contender, hosts, TakeoverBenchmark::askThroughBackupsHost);
      return;
    }
    try (Pinger pinger = new Pinger(hosts.tls())) {
      pinger.up(hosts, guest.toString());
      measure(contender, hosts, machine -> pinger.awaitAnswer(RETRY_AFTER));
    }
  }

  private static void askThroughBackupsHost(Checkup machine)
      throws IOException, InterruptedException {
    HostAndPort port = new HostAndPort(machine.machine().backup().orElseThrow().host(), KV_PORT);
    var _ = KvClient.addOne(port, RETRY_DATAGRAM_AFTER, micros());
  }

  private void measure(String contender, HostGroup hosts, Client client)
      throws IOException, InterruptedException {
    Workbench bench = lineup.bench();
    int failures = bench.repetitions();

    Sheet sheet =
        bench.sheet(
            "Takeover: time after kill -9, %d failures%s"
                .formatted(failures, contender.equals(Lineup.VMFT) ? "" : ", " + contender),
            "clients wait until the backup is live; a second failure is fatal until a new one has joined");
    sheet.note("three hosts with TLS and the client share this machine");
    sheet.note(Lab.isPresent() ? "the client uses a published port" : "the client has a switch");
    for (int i = 0; i < failures && parts.contains(KILL); i++) {
      bench.progress("takeover: failure %d of %d".formatted(i + 1, failures));
      Checkup machine = work(hosts, client);
      ProcessHandle primary = primaryOf(machine);
      long killed = micros();
      primary.destroyForcibly();
      client.ask(machine); // the killed process answers no request that is sent now
      double answer = (micros() - killed) / 1e3;
      ReplicaReport survivor = hosts.awaitProtection().holder().orElseThrow();
      Event takeover =
          stepsSince(killed, survivor)
              .filter(it -> it.is(Milestone.Kind.LIVE))
              .findFirst()
              .orElseThrow(() -> new ClusterException("the backup did not take over"));
      sheet.add("the backup is live", "ms", (takeover.atMicros() - killed) / 1e3);
      sheet.add("the client has its next answer", "ms", answer);
      sheet.add("protected again", "ms", (survivor.changedMicros() - killed) / 1e3);
    }
    for (HostFailure failure : HostFailure.values()) {
      for (int i = 0; i < failures && parts.contains(failure.part); i++) {
        bench.progress("takeover: %s, %d of %d".formatted(failure.text, i + 1, failures));
        sheet.add("next answer if " + failure.text, "ms", pause(failure, hosts, client));
      }
    }
  }

  /** Warms the pair up, and returns its status. */
  private Checkup work(HostGroup hosts, Client client) throws IOException, InterruptedException {
    Checkup machine = hosts.awaitProtection();
    if (lineup.bench().quick()) {
      return machine;
    }
    awaitQuiet();
    Duration time = Duration.ofSeconds(WORK_SECONDS);
    for (long end = System.nanoTime() + time.toNanos(); System.nanoTime() < end; ) {
      client.ask(machine);
      TimeUnit.MILLISECONDS.sleep(BETWEEN_PINGS_MILLIS);
    }
    return hosts.awaitProtection();
  }

  /**
   * Failures are rare, so they find the standby processes ready. Here their warm-ups would share
   * the processors with the takeover, and a busy client would put them off until then.
   */
  private void awaitQuiet() throws InterruptedException {
    TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
    for (int check = 0; check < MAX_QUIET_CHECKS; check++) {
      List<ProcessHandle> all = ProcessHandle.current().descendants().toList();
      if (Proc.watch(all, QUIET_SECONDS).percentOfCore() < QUIET_PERCENT
          && ProcessHandle.current().descendants().allMatch(all::contains)) {
        return;
      }
    }
    lineup.bench().progress("takeover: the hosts stay busy, which lengthens the next pause");
  }

  /** Returns milliseconds. */
  private double pause(HostFailure failure, HostGroup hosts, Client client)
      throws IOException, InterruptedException {
    MachineRecord pair = hosts.awaitProtection().machine();
    String host = pair.holder().host();
    hosts.giveLeadTo(failure == HostFailure.SILENCE ? pair.backup().orElseThrow().host() : host);
    Checkup machine = work(hosts, client);
    if (failure == HostFailure.DEATH_OF_LEADER) {
      hosts.kill(host);
    } else {
      hosts.freeze(host);
    }
    long failed = micros();
    client.ask(machine);
    double pause = (micros() - failed) / 1e3;
    if (failure == HostFailure.DEATH_OF_LEADER) {
      hosts.cutPower(host);
      hosts.boot(host);
    } else {
      primaryOf(machine).descendants().forEach(ProcessHandle::destroyForcibly);
      primaryOf(machine).destroyForcibly(); // a late heartbeat would raise the silence limit
      hosts.thaw(host);
    }
    String steps =
        stepsSince(failed, hosts.awaitProtection().holder().orElseThrow())
            .map(it -> "%s %d".formatted(it.name(), (it.atMicros() - failed) / 1000))
            .collect(Collectors.joining(", "));
    lineup.bench().progress("takeover: answer after %.0f ms; %s".formatted(pause, steps));
    return pause;
  }

  private static ProcessHandle primaryOf(Checkup machine) {
    return ProcessHandle.of(machine.holder().orElseThrow().process()).orElseThrow();
  }

  private static Stream<Event> stepsSince(long micros, ReplicaReport survivor) {
    return Stream.ofNullable(survivor.takeover())
        .flatMap(List::stream)
        .filter(it -> it.atMicros() > micros);
  }

  /** The clock of events. */
  private static long micros() {
    return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
  }
}
