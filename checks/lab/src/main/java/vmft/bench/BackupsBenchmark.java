package vmft.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import vmft.cluster.HostGroup;

/**
 * What each backup adds to a request. The guest only answers pings, so vmft's own work dominates.
 * All machines run at once and get their pings in short turns, so that a disturbance affects all of
 * them alike.
 *
 * @param guest kv
 */
record BackupsBenchmark(Lineup lineup, Path guest) {
  private static final int PINGS_PER_TURN = 500;
  private static final int TURNS_PER_REPETITION = 10;

  /** The turns before the measurement. Java's compilers take a large share of their time. */
  private static final int WARM_UP_TURNS = 40;

  private static final Setup ONE = new Setup(Lineup.VMFT, false);
  private static final Setup TWO = new Setup(Lineup.VMFT, true);
  private static final Setup OTHER = new Setup(Lineup.OTHER_VMFT, false);

  private record Setup(String contender, boolean twoBackups) {
    String name() {
      return contender + (twoBackups ? ", two backups" : ", one backup");
    }
  }

  /** A setup that runs on three hosts of its own. */
  private record Machine(Setup setup, HostGroup hosts, Pinger pinger) {
    List<ProcessHandle> replicas() throws InterruptedException {
      return hosts
          .awaitStatus(it -> it.backups().size() == it.machine().wantedBackups())
          .replicas()
          .flatMap(it -> ProcessHandle.of(it.process()).stream())
          .toList();
    }
  }

  void measure() throws IOException, InterruptedException {
    startAndCompare(
        lineup.other().isPresent() ? List.of(ONE, TWO, OTHER) : List.of(ONE, TWO),
        new ArrayList<>());
  }

  private void startAndCompare(List<Setup> setups, List<Machine> started)
      throws IOException, InterruptedException {
    if (started.size() == setups.size()) {
      compare(started);
      return;
    }
    Setup setup = setups.get(started.size());
    lineup.bench().progress("backups: starting " + setup.name());
    try (HostGroup hosts = lineup.bench().hosts(HostGroup.Site.LOOPBACK_WITH_TLS);
        Pinger pinger = new Pinger(hosts.tls())) {
      hosts.use(arguments -> lineup.launcher(setup.contender, arguments));
      pinger.up(hosts.startAll(), guest.toString());
      if (setup.twoBackups) {
        hosts.up("a", List.of("kv", "--backups=2"));
      }
      started.add(new Machine(setup, hosts, pinger));
      startAndCompare(setups, started);
    }
  }

  private void compare(List<Machine> machines) throws InterruptedException {
    Workbench bench = lineup.bench();
    Sheet sheet = bench.sheet("Backups: a ping of a protected guest", "what a second backup costs");
    sheet.note("all hosts use TLS and share this machine; CPU time is that of all replicas");
    bench.progress("backups: warming up");
    var _ = cpuMicrosPerPing(machines, bench.quick() ? 1 : WARM_UP_TURNS);
    for (int run = 1; run <= bench.repetitions(); run++) {
      bench.progress("backups: %d of %d".formatted(run, bench.repetitions()));
      machines.forEach(it -> it.pinger.reset());
      double[] cpu = cpuMicrosPerPing(machines, bench.quick() ? 1 : TURNS_PER_REPETITION);
      for (int i = 0; i < machines.size(); i++) {
        Machine machine = machines.get(i);
        sheet.add(machine.setup.name() + ": CPU time", "µs", cpu[i]);
        sheet.add(machine.setup.name() + ": median round trip", "µs", machine.pinger.micros(50));
      }
      // Within one repetition, because the computer's speed drifts.
      sheet.add("CPU time, two backups / one", "", cpu[1] / cpu[0]);
      if (lineup.other().isPresent()) {
        sheet.add("CPU time with one backup, vmft / other vmft", "", cpu[0] / cpu[2]);
      }
    }
  }

  /** One value for each machine. */
  private static double[] cpuMicrosPerPing(List<Machine> machines, int turns)
      throws InterruptedException {
    List<List<ProcessHandle>> replicas = new ArrayList<>();
    for (Machine machine : machines) {
      replicas.add(machine.replicas());
    }
    double[] micros = new double[machines.size()];
    for (int turn = 0; turn < turns; turn++) {
      for (int i = 0; i < machines.size(); i++) {
        double before = Proc.cpuSeconds(replicas.get(i));
        machines.get(i).pinger.ping(PINGS_PER_TURN);
        micros[i] += (Proc.cpuSeconds(replicas.get(i)) - before) * 1e6 / (turns * PINGS_PER_TURN);
      }
    }
    return micros;
  }
}
