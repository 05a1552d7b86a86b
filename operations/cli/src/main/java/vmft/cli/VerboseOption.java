package vmft.cli;

import picocli.CommandLine.Option;
import vmft.run.ReplicaSetup.Audience;

/** How much the replica of a protected machine tells its operator. */
final class VerboseOption {
  @Option(names = "--verbose", description = "Print every step of a failover.")
  private boolean verbose;

  Audience audience() {
    return verbose ? Audience.VERBOSE_OPERATOR : Audience.OPERATOR;
  }
}
