package vmft.lab;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * Lists the commands for developers of vmft. The launcher drops the word {@code dev} before them.
 */
@Command(
    name = "dev",
    customSynopsis = "${vmft} dev COMMAND [OPTIONS]",
    description = {
      "Test and measure vmft itself. These commands also work without the word dev.",
      "",
      "  determinism  Record a guest, replay it several times, and check that all runs agree.",
      "  lockstep     Run a guest on two CPU engines and find the first instruction that differs.",
      "  fuzz         Run random programs on all CPU engines and compare the results.",
      "  conformance  Run bare-metal test programs, such as riscv-tests, and print a table.",
      "  count-check  Check that both ways of counting instructions agree.",
      "  simulate     Test the failover protocol in simulated runs with random faults.",
      "  soak         Run mixed load on a protected Linux for as long as you like.",
      "  bench        Measure the cost of protection.",
      "  clients      Send random requests to the guest kv, and check its answers.",
      "  check        Check a demo's client history for lost, stale or repeated answers.",
      "  bank         Audit the disk image of the guest bank."
    },
    usageHelpWidth = 90, // as in help-all.txt
    mixinStandardHelpOptions = true)
final class DevCommand implements Runnable {
  @Spec private CommandSpec spec;

  @Override
  public void run() {
    spec.commandLine().usage(spec.commandLine().getOut());
  }
}
