package vmft.soak;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cluster.Await;
import vmft.cluster.Cluster;
import vmft.cluster.Lab;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.demo.linux.LinuxBoot;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.FaultLoop;
import vmft.net.GatewayPort;
import vmft.replica.Milestone;

/** {@code vmft soak connections}: the same TCP connections through many slow takeovers. */
@Command(
    name = "connections",
    description = {
      "Keep ssh, a subscription, a download, an upload and an idle connection open through many"
          + " takeovers. Each time, frames are lost, the live replica is killed, and its backup is"
          + " frozen for the length of the outage.",
      "Run it in the lab: tools/lab up ./vmft soak connections",
      ""
    })
public final class SoakConnectionsCommand extends Demo {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** Every stream sends something in this time. */
  private static final long LOSS_MILLIS = 300;

  @Option(
      names = "--outages",
      paramLabel = "SECONDS",
      split = ",",
      defaultValue = "1,5,30",
      description = "Lengths of the outages, each 1 to 600 (default ${DEFAULT-VALUE}).")
  private List<Integer> outages;

  @Option(
      names = "--times",
      paramLabel = "N",
      defaultValue = "20",
      description = "Takeovers for each length (default ${DEFAULT-VALUE}).")
  private int times;

  @Option(
      names = "--bridge",
      description = "Reach the guest through a bridge on each host instead of published ports.")
  private boolean bridge;

  private Path guest;
  private final List<Round> rounds = new ArrayList<>();

  /**
   * One takeover.
   *
   * @param outageMillis from the kill until the backup was live
   * @param pauseMillis for each connection, the longest wait for a line after that, before a new
   *     backup joins
   */
  record Round(int plannedSeconds, long outageMillis, Map<String, Long> pauseMillis) {}

  /** A failure ends the run with an error instead. */
  record Survival(boolean verdict, List<Round> rounds, Map<String, Long> checkedBytes)
      implements Result {}

  @Override
  protected void checkOptions() {
    outages.forEach(seconds -> Ranges.require("--outages", seconds, 1, 600));
    Ranges.require("--times", times, 1, 1000);
    Lab.require("./vmft soak connections");
    guest = LinuxBoot.guest("linux --package dropbear", "linux-dropbear");
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    // A busy host must not cause a takeover. A killed replica is noticed without the limit.
    List<String> options = new ArrayList<>(List.of("--silence-limit", "60000"));
    try (Cluster cluster = new Cluster(folder());
        OpenConnections connections = new OpenConnections(prepareNetwork(cluster, options))) {
      cluster.startServices(false);
      Pair.Settings settings = new Pair.Settings(guest.toString(), false, false, options);
      Pair pair = new Pair(cluster, folder(), settings).protect();
      LinuxBoot.await(pair, screen()).close();
      connections.open(folder().resolve("ssh.log"));
      FaultLoop.Faults faults = round -> takeOver(pair, connections, round - 1);
      FaultLoop.run(round -> round <= times * outages.size(), proof -> {}, faults, screen());
      return summarize(connections.checkedBytes());
    }
  }

  /** Adds the replicas' options for the network, and returns where clients reach each port. */
  private Map<Integer, HostAndPort> prepareNetwork(Cluster cluster, List<String> options)
      throws IOException, InterruptedException {
    if (bridge) {
      Lab.addBridge("a");
      Lab.addBridge("b");
      Lab.run(
          "on", Lab.WITNESS, "ip", "address", "add", GatewayPort.GATEWAY + "/24", "dev", "eth0");
      options.addAll(List.of("--bridge", Lab.BRIDGE));
    }
    Map<Integer, HostAndPort> addresses = new HashMap<>();
    for (int port : OpenConnections.GUEST_PORTS) {
      addresses.put(
          port,
          bridge
              ? new HostAndPort(GatewayPort.GUEST.toString(), port)
              : new HostAndPort("127.0.0.1", cluster.publish(port).port()));
    }
    return addresses;
  }

  /** The lengths take turns, and so do the directions in which the clients' host loses frames. */
  private String takeOver(Pair pair, OpenConnections connections, int done)
      throws IOException, InterruptedException {
    int seconds = outages.get(done % outages.size());
    VmftProcess victim = pair.live();
    VmftProcess survivor = pair.standby();
    Lab.run("cut", Lab.WITNESS, done / outages.size() % 2 == 0 ? "out" : "in");
    TimeUnit.MILLISECONDS.sleep(LOSS_MILLIS);
    survivor.freeze();
    long killed = System.nanoTime();
    victim.kill();
    Lab.run("mend", Lab.WITNESS);
    TimeUnit.NANOSECONDS.sleep(killed + TimeUnit.SECONDS.toNanos(seconds) - System.nanoTime());
    survivor.thaw();
    survivor.require(Milestone.Kind.LIVE, TIMEOUT);
    long live = System.nanoTime();
    connections.awaitProgress();
    connections.awaitStreams(); // the first line may have been under way before the outage
    Round round = new Round(seconds, (live - killed) / 1_000_000, connections.pauseMillis(live));
    rounds.add(round);

    pair.replace(victim);
    Await.until(pair::isProtected, TIMEOUT, () -> "the machine did not get a new backup");
    connections.awaitStreams(); // a connection can also hang after its first new lines
    return "outage of %d ms; then pauses in ms: %s"
        .formatted(round.outageMillis, round.pauseMillis);
  }

  private Result summarize(Map<String, Long> checked) {
    screen().heading("Longest outage, and longest pause after it, in ms");
    printRow(List.of("planned", "takeovers", "outage"), checked.keySet().stream());
    for (int seconds : outages) {
      List<Round> alike = rounds.stream().filter(round -> round.plannedSeconds == seconds).toList();
      printRow(
          List.of(seconds + " s", alike.size(), max(alike, Round::outageMillis)),
          checked.keySet().stream().map(name -> max(alike, it -> it.pauseMillis.get(name))));
    }
    printRow(List.of("bytes checked", "", ""), checked.values().stream());
    screen()
        .verdict(
            true, "no connection hung in " + rounds.size() + " takeovers; every byte arrived once");
    return new Survival(true, rounds, checked);
  }

  private static long max(List<Round> rounds, ToLongFunction<Round> millis) {
    return rounds.stream().mapToLong(millis).max().orElseThrow();
  }

  private void printRow(List<?> first, Stream<?> connections) {
    Object[] cells = Stream.concat(first.stream(), connections).toArray();
    screen().line("%14s".repeat(cells.length).formatted(cells));
  }
}
