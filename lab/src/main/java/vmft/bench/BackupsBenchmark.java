package vmft.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import vmft.cluster.HostGroup;

/**
 * What each backup adds to a request. The guest only answers pings, so vmft's own work dominates.
 *
 * @param guest kv
 */
record BackupsBenchmark(Lineup lineup, Path guest) {
  private static final int PINGS = 5_000;

  /** Until then Java's compilers take a large share of the time. */
  private static final int WARM_UP = 20_000;

  void measure() throws IOException, InterruptedException {
    for (String contender : lineup.releases(Lineup.VMFT)) {
      lineup.onHosts(contender, hosts -> measure(contender, hosts.startAll()));
    }
  }

  private void measure(String contender, HostGroup hosts) throws IOException, InterruptedException {
    try (Pinger pinger = new Pinger(hosts.tls())) {
      pinger.up(hosts, guest.toString());
      ping(contender + ", one backup", hosts, pinger);
      if (contender.equals(Lineup.VMFT)) {
        hosts.up("a", List.of("kv", "--backups=2"));
        ping(contender + ", two backups", hosts, pinger);
      }
    }
  }

  private void ping(String name, HostGroup hosts, Pinger pinger) throws InterruptedException {
    Workbench bench = lineup.bench();
    Sheet sheet = bench.sheet("Backups: a ping of a protected guest", "what a second backup costs");
    sheet.note(
        "three hosts with TLS and the client share this machine; CPU time is that of all replicas");
    bench.progress("backups: " + name);
    pinger.ping(bench.quick() ? 1 : WARM_UP);
    List<ProcessHandle> replicas =
        hosts
            .awaitStatus(it -> it.backups().size() == it.machine().wantedBackups())
            .replicas()
            .flatMap(it -> ProcessHandle.of(it.process()).stream())
            .toList();
    for (int run = 0; run < bench.repetitions(); run++) {
      pinger.reset();
      double before = Proc.cpuSeconds(replicas);
      pinger.ping(PINGS);
      sheet.add(name + ": CPU time", "µs", (Proc.cpuSeconds(replicas) - before) * 1e6 / PINGS);
      sheet.add(name + ": median round trip", "µs", pinger.micros(50));
    }
  }
}
