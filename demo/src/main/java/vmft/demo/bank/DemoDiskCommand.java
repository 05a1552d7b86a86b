package vmft.demo.bank;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.cli.Ranges;
import vmft.core.Program;
import vmft.demo.scenario.ArchitectureOption;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Fault;
import vmft.demo.scenario.Scenario;
import vmft.picture.PictureData.Machine;

/** {@code vmft demo disk}: a bank's host fails while it writes to a shared disk. */
@Command(
    name = "disk",
    description = {
      "See a bank survive on a shared disk. First its host is killed in mid-write, and the backup"
          + " reissues the writes. Then the next host is frozen in mid-write; its writes arrive"
          + " after the takeover, and the disk server refuses them.",
      ""
    })
public final class DemoDiskCommand extends Demo {
  private static final int IMAGE_MIB = 16;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "3",
      description = "Seconds of traffic before each failure, 1 to 60 (default ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--clients",
      paramLabel = "N",
      defaultValue = "8",
      description = "Number of clients, 1 to 50 (default ${DEFAULT-VALUE}).")
  private int clients;

  @Mixin private ArchitectureOption arch;

  /** Both failures, one after the other. */
  private record Results(boolean verdict, List<Scenario.Result> failures) implements Result {
    @Override
    public List<Machine> picture() {
      return failures.stream().flatMap(failure -> failure.picture().stream()).toList();
    }
  }

  @Override
  protected void checkOptions() {
    Ranges.require("--seconds", seconds, 1, 60);
    Ranges.require("--clients", clients, 1, 50);
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    try (BankCluster bank = new BankCluster(arch.guest("bank"), folder, IMAGE_MIB, true)) {
      screen.progress("the disk is %s", bank.disk().uri());
      screen.heading("1. The primary is killed in mid-write");
      Scenario.Result killed = fail(bank, Fault.KILL_PRIMARY);
      screen.heading("2. The next primary is frozen in mid-write");
      Scenario.Result frozen = fail(bank, Fault.FREEZE);
      boolean proved = killed.verdict() && frozen.verdict();
      screen.verdict(proved, "no write was lost, and no late write did harm.");
      screen.nextSteps(
          Program.named("./vmft bank ") + bank.disk().image() + " --history " + bank.history(),
          Program.named("./vmft trace dump ")
              + folder.resolve("kill-primary/backup.trace")
              + " --time | less",
          "less " + folder.resolve("disk.events") + "    # what the disk server saw");
      return new Results(proved, List.of(killed, frozen));
    }
  }

  private Scenario.Result fail(BankCluster bank, Fault fault)
      throws IOException, InterruptedException {
    DiskFailover.Settings settings = new DiskFailover.Settings(seconds, clients, seed);
    Path own = folder.resolve(fault.toString());
    Scenario.Result result = DiskFailover.run(bank, fault, own, settings, screen);
    result.print(screen);
    return result;
  }
}
