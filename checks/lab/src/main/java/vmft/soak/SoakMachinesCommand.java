package vmft.soak;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.bench.Proc;
import vmft.bench.Proc.Cost;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cluster.HostGroup;
import vmft.cluster.Lab;
import vmft.core.Program;
import vmft.demo.kv.KvClient;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Proof;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;

/** {@code vmft soak machines}: what many small machines cost, and how they survive a host. */
@Command(
    name = "machines",
    description = {
      "Run many small machines on three hosts, and cut the power of one. Measures memory and idle"
          + " CPU time for each machine, and the time until all answer and have a backup again.",
      ""
    },
    footer = {"", "Run it as root, in a lab:", "  tools/lab up --fast ${vmft} soak machines"})
public final class SoakMachinesCommand extends Demo {

  private static final int FIRST_PORT = 9000;
  private static final int IDLE_SECONDS = 15;
  private static final String VICTIM = "a";

  /** The host through which the clients connect. */
  private static final String CLIENTS = "b";

  @Option(
      names = "--count",
      paramLabel = "N",
      defaultValue = "20",
      description = "Number of machines, 1 to 100 (default ${DEFAULT-VALUE}).")
  private int count;

  @Option(
      names = "--host-silence",
      paramLabel = "MS",
      description = "The --silence-limit of 'vmft host' (default: its own).")
  private Integer hostSilence;

  @Option(
      names = "--minutes",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "Leave the machines idle for so long first. None may change a replica meanwhile (default ${DEFAULT-VALUE}).")
  private int minutes;

  /**
   * The outcome, also printed by {@code --json}.
   *
   * @param disturbed the machines that have changed a replica while they were idle
   * @param each what an idle machine costs all hosts, with its share of {@code vmft host}
   * @param secondsToAnswer from the power cut until all have answered
   * @param secondsToBackups from the power cut until all have a backup on the remaining hosts
   * @param secondsToProtection from the return of the host, with its vote, until all are PROTECTED
   */
  private record Results(
      boolean verdict,
      int machines,
      long disturbed,
      Cost each,
      double secondsToAnswer,
      double secondsToBackups,
      double secondsToProtection)
      implements Result {}

  @Override
  protected void checkOptions() {
    Ranges.require("--count", count, 1, 100);
    Ranges.require("--minutes", minutes, 0, 100_000);
    if (hostSilence != null) {
      Ranges.require("--host-silence", hostSilence, 100, 60_000);
    }
    Lab.require(Program.named("--fast ./vmft soak machines"));
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    try (HostGroup hosts = new HostGroup(folder, HostGroup.Site.LAB_WITH_DISKS)) {
      hosts.startAll(
          hostSilence == null ? new String[0] : new String[] {"--silence-limit=" + hostSilence});
      for (int number = 0; number < count; number++) {
        String publish = "--publish=%d:7000/udp".formatted(FIRST_PORT + number);
        String host = HostGroup.NAMES.get(number % HostGroup.NAMES.size());
        screen.line(hosts.up(host, List.of("kv-quiet", "--name=kv" + number, publish)));
      }
      hosts.awaitProtection();
      boolean kept = countUpTo(1);
      Map<String, Long> terms = terms(hosts);
      screen.progress("all are PROTECTED, and stay idle for %d minutes", minutes);
      TimeUnit.MINUTES.sleep(minutes);
      Cost each = measureIdle();
      long disturbed =
          terms(hosts).entrySet().stream().filter(it -> !terms.entrySet().contains(it)).count();
      screen.progress("%d machines have changed a replica without a fault", disturbed);
      screen.progress(
          "each machine: %.0f MiB, and %.1f %% of a core while it is idle",
          each.mebibytes(), each.percentOfCore());

      hosts.awaitProtection();
      long struck = System.nanoTime();
      hosts.cutPower(VICTIM);
      kept &= countUpTo(2);
      double toAnswer = report(struck, VICTIM + " has lost power; all machines have answered");
      hosts.awaitFleet("not all machines got a backup", SoakMachinesCommand::allHaveLeftTheVictim);
      double toBackups = report(struck, "all have a backup again");

      long back = System.nanoTime();
      hosts.boot(VICTIM);
      hosts.awaitProtection();
      double toProtection = report(back, VICTIM + " is back; all are PROTECTED");
      kept &= countUpTo(3);
      Proof proof = new Proof();
      proof.check(kept, "every machine has kept its memory", "three sums each");
      proof.check(disturbed == 0, "no replica changed without a fault", disturbed + " did");
      boolean verdict =
          screen.conclude(
              proof,
              "%d machines have kept their memory, and had no false takeover.".formatted(count));
      return new Results(verdict, count, disturbed, each, toAnswer, toBackups, toProtection);
    }
  }

  private static Map<String, Long> terms(HostGroup hosts) throws InterruptedException {
    return hosts.fleet().machines().values().stream()
        .collect(Collectors.toMap(MachineRecord::name, MachineRecord::term));
  }

  /** Prints and returns the seconds since a moment. */
  private double report(long nanoTime, String event) {
    double seconds = secondsSince(nanoTime);
    screen.progress("%s after %.1f s", event, seconds);
    return seconds;
  }

  private static boolean allHaveLeftTheVictim(Fleet fleet) {
    return fleet.machines().values().stream()
        .allMatch(it ->
            !it.holder().host().equals(VICTIM)
                && it.backup().filter(backup -> !backup.host().equals(VICTIM)).isPresent());
  }

  /** Adds one to a number in each machine, and tells whether all then have this value. */
  private boolean countUpTo(long value) throws IOException, InterruptedException {
    boolean kept = true;
    for (int port = FIRST_PORT; port < FIRST_PORT + count; port++) {
      HostAndPort machine = new HostAndPort(CLIENTS, port);
      kept &= KvClient.addOne(machine, KvClient.PUBLISHED_RETRY_AFTER, value) == value;
    }
    return kept;
  }

  /**
   * Measures the cost of one idle machine. It counts all other processes, because in a lab they all
   * belong to the hosts.
   */
  private Cost measureIdle() throws InterruptedException {
    List<ProcessHandle> processes =
        ProcessHandle.allProcesses().filter(it -> !it.equals(ProcessHandle.current())).toList();
    Cost all = Proc.watch(processes, IDLE_SECONDS);
    return new Cost(all.mebibytes() / count, all.percentOfCore() / count);
  }
}
