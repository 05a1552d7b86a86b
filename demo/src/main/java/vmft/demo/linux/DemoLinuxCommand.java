package vmft.demo.linux;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cluster.Cluster;
import vmft.cluster.Pair;
import vmft.demo.harness.ConsoleProcess;
import vmft.demo.harness.Relay;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Fault;
import vmft.demo.scenario.RepeatedFaultOption;
import vmft.demo.scenario.Scenario;
import vmft.machine.MachineConfig;

/** {@code vmft demo linux}: a TCP connection and a shell survive the loss of their host. */
@Command(
    name = "linux",
    description = {
      "See Debian and Redis survive the loss of their host. A client keeps one TCP connection to"
          + " Redis and a shell stays open at the console while the host fails. Without a Redis"
          + " guest, a counter made of busybox takes its place.",
      ""
    },
    footer = {
      "",
      "Exit codes: 0 proved; 1 not proved; 2 wrong usage; 3 no Linux guest. Ctrl-C ends all"
          + " processes."
    },
    mixinStandardHelpOptions = true)
public final class DemoLinuxCommand extends Demo {
  @ArgGroup(exclusive = true)
  private RepeatedFaultOption fault = new RepeatedFaultOption();

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "12",
      description =
          "Length of the traffic in seconds, 4 to 300 (default ${DEFAULT-VALUE}); the failure comes"
              + " about half-way.")
  private int seconds;

  @Option(
      names = {"--memory", "-m"},
      paramLabel = "MIB",
      description = "Guest memory in MiB, 64 to 4096 (default: what the guest asks for).")
  private Integer memoryMib;

  private LinuxServer server;

  @Override
  protected void checkOptions() {
    Ranges.require("--again", fault.failures(), 0, 10_000);
    Ranges.require("--seconds", seconds, 4, 300);
    if (memoryMib != null) {
      Ranges.require("--memory", memoryMib, 64, MachineConfig.MAX_MEMORY_MIB);
    }
    server = LinuxServer.best();
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    printStart("seven");
    try (Cluster cluster = new Cluster(folder())) {
      HostAndPort published = cluster.publish(server.port);
      cluster.startServices(true);
      try (Pair pair = startPair(cluster, pairSettings(), screen());
          ConsoleProcess console = ConsoleProcess.attach(cluster, pair)) {
        printProtected("primary and backup are in step; Linux boots on both");
        LinuxBoot.await(console, pair, screen());
        try (CounterWorkload workload =
            new CounterWorkload(
                server, published.toSocketAddress(), console, cluster.captures(), seed())) {
          screen()
              .heading(
                  "A client increments a counter over one TCP connection to %s (seed %d)"
                      .formatted(published, seed()));
          if (fault.failures() > 0) {
            return runRepeatedFailover(fault.failures(), Duration.ZERO, pair, workload);
          }
          Scenario.Result result =
              Scenario.run(
                  fault.fault(),
                  cluster,
                  pair,
                  workload,
                  Scenario.Timing.of(seconds, seed()),
                  screen());
          return explain(
              result,
              fault.fault().outcome()
                  + "; TCP connection and shell survived, and "
                  + pause(result)
                  + ".",
              "./vmft trace stats " + pair.trace("primary"),
              "less " + pair.console("backup") + "    # the console since the takeover",
              "ls " + folder() + "    # logs, traces, and frames/port-N.pcap for Wireshark");
        }
      }
    }
  }

  private Pair.Settings pairSettings() {
    List<String> options = new ArrayList<>(server.options());
    if (memoryMib != null) {
      options.addAll(List.of("--memory", memoryMib.toString()));
    }
    boolean partitionable = fault.fault() == Fault.PARTITION;
    return new Pair.Settings(
        server.folder().toString(), Relay.linksIf(partitionable), true, options);
  }
}
