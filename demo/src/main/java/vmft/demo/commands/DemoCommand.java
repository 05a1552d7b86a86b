package vmft.demo.commands;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.cli.ExitStatus;
import vmft.cli.Ranges;
import vmft.cli.TlsOptions;
import vmft.cluster.Pair;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.demo.bank.DemoDiskCommand;
import vmft.demo.hosts.DemoBlackoutCommand;
import vmft.demo.hosts.DemoShopCommand;
import vmft.demo.hosts.DemoUpdateCommand;
import vmft.demo.hosts.TwoBackupsDemo;
import vmft.demo.kv.KvWorkload;
import vmft.demo.linux.DemoDebianCommand;
import vmft.demo.linux.DemoLinuxCommand;
import vmft.demo.linux.DemoLinuxDiskCommand;
import vmft.demo.scenario.ArchitectureOption;
import vmft.demo.scenario.FailoverDemo;
import vmft.demo.scenario.Workload;
import vmft.protocol.Roster;

/** {@code vmft demo}: clients of a key-value store keep working when its host fails. */
@Command(
    name = "demo",
    subcommands = {
      DemoDiskCommand.class,
      DemoLinuxCommand.class,
      DemoLinuxDiskCommand.class,
      DemoDebianCommand.class,
      DemoShopCommand.class,
      DemoUpdateCommand.class,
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
      "Three hosts run '${vmft} host', and two of them '${vmft} up'. A replica that has halted joins"
          + " again. Only --partition starts 'primary' and 'backup' instead.",
      "",
      "The proof uses only what is visible from outside: the answers that clients received, and the"
          + " packets that the switch captured. Ctrl-C ends all processes."
    })
public final class DemoCommand extends FailoverDemo {
  @Option(
      names = "--by-hand",
      description = "Print the commands to do the same by hand, in eight terminals.")
  private boolean byHand;

  @Option(
      names = "--tmux",
      description = "With --by-hand: open the terminals in tmux (default inside tmux).")
  private boolean tmux;

  @Option(
      names = "--clients",
      paramLabel = "N",
      defaultValue = "4",
      description =
          "Number of clients, 1 to " + KvWorkload.MAX_CLIENTS + " (default ${DEFAULT-VALUE}).")
  private int clients;

  @Option(
      names = "--backups",
      paramLabel = "N",
      description = "With 2: start five hosts, and kill two primaries in a row (default 1).")
  private int backups = 1;

  @Mixin private ArchitectureOption arch;

  public DemoCommand() {
    super(8, 3600, "nothing was lost");
  }

  @Override
  public Integer call() throws InterruptedException {
    Ranges.require("--backups", backups, 1, Roster.MAX_BACKUPS);
    if (backups > 1 && (byHand || choosesFailure() || isGiven("--seconds"))) {
      throw VmftException.badInput(
          "--backups 2 has its own failures; combine it only with --arch, --clients, --seed, --dir and --json");
    }
    if (!byHand) {
      return super.call();
    }
    if (choosesFailure()) {
      throw VmftException.badInput(
          "--by-hand leaves the failures to you; remove the other options");
    }
    if (isGiven("--arch")) {
      throw VmftException.badInput(
          "--by-hand has no --arch; add it to the commands primary and backup yourself");
    }
    if (tmux || System.getenv("TMUX") != null) {
      ByHand.openTerminals();
    } else {
      ByHand.print(System.out);
    }
    return ExitStatus.OK.code();
  }

  private boolean choosesFailure() {
    return Stream.of("--kill", "--partition", "--freeze", "--hand-over", "--again", "--times")
        .anyMatch(this::isGiven);
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    return backups > 1
        ? new TwoBackupsDemo(folder, screen, arch.guest("kv"), clients, seed).run()
        : super.run();
  }

  @Override
  protected void checkOptions() {
    super.checkOptions();
    Ranges.require("--clients", clients, 1, KvWorkload.MAX_CLIENTS);
  }

  @Override
  protected Workload connect(Run run) throws IOException, InterruptedException {
    run.cluster().startServices(!failsAgain());
    protect(run, arch.guest("kv"), List.of());
    KvWorkload workload =
        KvWorkload.attach(run.cluster().switchAddress(), TlsOptions.usual(), clients, run.seed());
    run.screen().heading(clients + " clients send random requests to the guest kv");
    return workload.savingTo(run.cluster().folder().resolve("history.jsonl"));
  }

  @Override
  protected String[] nextSteps(Pair pair) {
    return new String[] {
      Program.named("./vmft trace stats ") + pair.trace("primary"),
      Program.named("./vmft trace story ")
          + pair.trace("primary")
          + " "
          + pair.trace("backup")
          + " | less",
      Program.named("./vmft trace dump ") + pair.trace("backup") + " --time | less",
      Program.named("./vmft check ") + folder.resolve("history.jsonl"),
      "ls " + folder + "    # logs, consoles, and frames/port-N.pcap for Wireshark"
    };
  }
}
