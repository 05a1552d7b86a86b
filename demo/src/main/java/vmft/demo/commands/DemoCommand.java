package vmft.demo.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.cli.ExitStatus;
import vmft.cli.Ranges;
import vmft.cli.TlsOptions;
import vmft.cluster.Cluster;
import vmft.cluster.Pair;
import vmft.demo.bank.DemoDiskCommand;
import vmft.demo.harness.Relay;
import vmft.demo.hosts.DemoBlackoutCommand;
import vmft.demo.hosts.DemoShopCommand;
import vmft.demo.kv.KvWorkload;
import vmft.demo.linux.DemoDebianCommand;
import vmft.demo.linux.DemoLinuxCommand;
import vmft.demo.linux.DemoLinuxDiskCommand;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Fault;
import vmft.demo.scenario.RepeatedFaultOption;
import vmft.demo.scenario.Scenario;
import vmft.demo.scenario.SwitchCapture;

/** {@code vmft demo}: clients of a key-value store keep working when its host fails. */
@Command(
    name = "demo",
    subcommands = {
      DemoDiskCommand.class,
      DemoLinuxCommand.class,
      DemoLinuxDiskCommand.class,
      DemoDebianCommand.class,
      DemoShopCommand.class,
      DemoBlackoutCommand.class,
    },
    description = {
      "See a virtual machine survive the loss of its host. Starts a protected machine on this"
          + " computer, lets clients work with it, kills its host, and proves that nothing was"
          + " lost.",
      ""
    },
    footer = {
      "",
      "The proof uses only what is visible from outside: the answers that clients received, and the"
          + " packets that the switch captured.",
      "",
      "Exit codes: 0 proved; 1 not proved; 2 wrong usage. Ctrl-C ends all processes."
    },
    mixinStandardHelpOptions = true)
public final class DemoCommand extends Demo {
  @ArgGroup(exclusive = true)
  private Variant variant = new Variant();

  @Option(
      names = "--tmux",
      description = "With --by-hand: open the terminals in tmux (default inside tmux).")
  private boolean tmux;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "8",
      description =
          "Length of the traffic in seconds, 4 to 3600 (default ${DEFAULT-VALUE}); the failure"
              + " comes about half-way.")
  private int seconds;

  @Option(
      names = "--clients",
      paramLabel = "N",
      defaultValue = "4",
      description =
          "Number of clients, 1 to " + KvWorkload.MAX_CLIENTS + " (default ${DEFAULT-VALUE}).")
  private int clients;

  private static final class Variant extends RepeatedFaultOption {
    @Option(
        names = "--by-hand",
        description = "Print the commands to do the same by hand, in eight terminals.")
    private boolean byHand;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (!variant.byHand) {
      return super.call();
    }
    if (tmux || System.getenv("TMUX") != null) {
      ByHand.openTerminals();
    } else {
      ByHand.print(System.out);
    }
    return ExitStatus.OK.code();
  }

  @Override
  protected void checkOptions() {
    Ranges.require("--again", variant.failures(), 0, 10_000);
    Ranges.require("--seconds", seconds, 4, 3600);
    Ranges.require("--clients", clients, 1, KvWorkload.MAX_CLIENTS);
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    Fault fault = variant.fault();
    boolean repeated = variant.failures() > 0;
    printStart("six");
    try (Cluster cluster = new Cluster(folder())) {
      cluster.startServices(!repeated);
      boolean partitionable = fault == Fault.PARTITION;
      try (Pair pair =
              startPair(
                  cluster,
                  new Pair.Settings("kv", Relay.linksIf(partitionable), !repeated, List.of()),
                  screen());
          KvWorkload workload =
              KvWorkload.attach(
                  cluster.switchAddress().toSocketAddress(), TlsOptions.usual(), clients, seed())) {
        workload.awaitGuest();
        printProtected(
            "primary and backup are in step; the guest kv answers at " + SwitchCapture.GUEST);
        screen().heading(clients + " clients send random requests (seed " + seed() + ")");
        if (repeated) {
          Result result = runRepeatedFailover(variant.failures(), Duration.ZERO, pair, workload);
          workload.save(folder().resolve("history.jsonl"));
          return result;
        }
        Scenario.Timing timing = Scenario.Timing.of(seconds, seed());
        Scenario.Result result = Scenario.run(fault, cluster, pair, workload, timing, screen());
        workload.save(folder().resolve("history.jsonl"));
        return explain(
            result,
            fault.outcome() + "; nothing was lost, and " + pause(result) + ".",
            "./vmft trace stats " + pair.trace("primary"),
            "./vmft trace dump " + pair.trace("backup") + " | less",
            "./vmft check " + folder().resolve("history.jsonl"),
            "ls " + folder() + "    # logs, consoles, and frames/port-N.pcap for Wireshark");
      }
    }
  }
}
