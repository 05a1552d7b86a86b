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
import vmft.demo.kv.KvClient;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Preset;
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
    footer = {"", "Run it as root; it starts a lab."})
public final class SoakMachinesCommand extends Preset {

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

  /** The number in each machine, and whether all have always had it. */
  private long sum;

  private boolean kept = true;

  /** The machines that have changed a replica while they were idle. */
  private long disturbed;

  @Override
  protected void checkOptions() {
    Ranges.require("--count", count, 1, 100);
    Ranges.require("--minutes", minutes, 0, 100_000);
    if (hostSilence != null) {
      Ranges.require("--host-silence", hostSilence, 100, 60_000);
    }
  }

  @Override
  protected HostGroup.Site site() {
    return HostGroup.Site.LAB_WITH_DISKS;
  }

  @Override
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    hosts.startAll(
        hostSilence == null ? new String[0] : new String[] {"--silence-limit=" + hostSilence});
    for (int number = 0; number < count; number++) {
      String publish = "--publish=%d:7000/udp".formatted(FIRST_PORT + number);
      String host = HostGroup.NAMES.get(number % HostGroup.NAMES.size());
      screen.line(hosts.up(host, List.of("kv-quiet", "--name=kv" + number, publish)));
    }
    hosts.awaitProtection();
    countUp();
    return this::audit;
  }

  @Override
  protected Faults faults() {
    return Faults.inTurn(this::idle, this::cutPower, this::restorePower);
  }

  private void idle() throws InterruptedException {
    Map<String, Long> terms = terms();
    screen.progress("all are PROTECTED, and stay idle for %d minutes", minutes);
    TimeUnit.MINUTES.sleep(minutes);
    Cost each = measureIdle();
    disturbed = terms().entrySet().stream().filter(it -> !terms.entrySet().contains(it)).count();
    figures.putAll(Map.of("machines", count, "disturbed", disturbed, "each", each));
    screen.progress(
        "each machine: %.0f MiB, and %.1f %% of a core while it is idle",
        each.mebibytes(), each.percentOfCore());
  }

  private void cutPower() throws IOException, InterruptedException {
    hosts.awaitProtection();
    long struck = System.nanoTime();
    hosts.cutPower(VICTIM);
    countUp();
    report("secondsToAnswer", struck, VICTIM + " has lost power; all machines have answered");
    hosts.awaitFleet("not all machines got a backup", SoakMachinesCommand::allHaveLeftTheVictim);
    report("secondsToBackups", struck, "all have a backup again");
  }

  private void restorePower() throws IOException, InterruptedException {
    long back = System.nanoTime();
    hosts.boot(VICTIM);
    hosts.awaitProtection();
    report("secondsToProtection", back, VICTIM + " is back; all are PROTECTED");
  }

  private void audit(Proof proof) throws IOException, InterruptedException {
    countUp();
    proof.check(kept, "every machine has kept its memory", "three sums each");
    proof.check(disturbed == 0, "no replica changed without a fault", disturbed + " did");
  }

  @Override
  protected String claim(Proof proof) {
    return "%d machines have kept their memory, and had no false takeover.".formatted(count);
  }

  private Map<String, Long> terms() throws InterruptedException {
    return hosts.fleet().machines().values().stream()
        .collect(Collectors.toMap(MachineRecord::name, MachineRecord::term));
  }

  /** Prints the seconds since a moment, and keeps them as a figure. */
  private void report(String figure, long nanoTime, String event) {
    double seconds = secondsSince(nanoTime);
    screen.progress("%s after %.1f s", event, seconds);
    figures.put(figure, seconds);
  }

  private static boolean allHaveLeftTheVictim(Fleet fleet) {
    return fleet.machines().values().stream()
        .allMatch(it ->
            !it.holder().host().equals(VICTIM)
                && it.backup().filter(backup -> !backup.host().equals(VICTIM)).isPresent());
  }

  /** Adds one to a number in each machine. */
  private void countUp() throws IOException, InterruptedException {
    sum++;
    for (int port = FIRST_PORT; port < FIRST_PORT + count; port++) {
      HostAndPort machine = new HostAndPort(CLIENTS, port);
      kept &= KvClient.addOne(machine, KvClient.PUBLISHED_RETRY_AFTER, sum) == sum;
    }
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
