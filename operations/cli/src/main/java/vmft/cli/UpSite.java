package vmft.cli;

import java.io.IOException;
import vmft.core.VmftException;

/** Where {@code vmft up} runs a machine: on a list of hosts, or on this computer. */
sealed interface UpSite permits ListedSite, LocalSite {
  boolean hasMachine(String name) throws IOException, InterruptedException;

  /** Runs a {@link ServiceUpdate} at the machine's hosts, if it has any. */
  ServiceUpdate.Done update(UpArguments up) throws IOException, InterruptedException;

  /** Whether another command runs the replica that this one would run. */
  boolean isTaken(UpArguments up) throws IOException;

  /** Describes the machine, and runs it or waits for it. Returns the exit code. */
  int start(UpArguments up, ServiceUpdate.Result update) throws IOException, InterruptedException;

  /** Runs the whole command, and returns its exit code. */
  default int run(UpArguments typed) throws IOException, InterruptedException {
    UpArguments up =
        typed.machine().foreignMachine().isPresent()
            ? typed.withDisk(hasMachine(typed.name()), this instanceof LocalSite)
            : typed;
    if (up.machine().diskGuest().isEmpty()
        && up.command().isGiven("--boot-entry")
        && hasMachine(up.name())) {
      up.requireBootEntry();
    }
    if (up.service().areGiven()) {
      up.service().check(up.machine().guest());
    }
    if (up.upOptions().archives().areGiven()) {
      if (!up.upOptions().detaches() || up.upOptions().isDry() || isTaken(up)) {
        throw VmftException.badInput(
            up.upOptions().isDry()
                ? "--dry-run cannot be combined with the options for archives"
                : "the options for archives need a machine with --detach");
      }
      up.upOptions().archives().prepare(up.notes());
    }
    ServiceUpdate.Done done = update(up);
    if (done.result() instanceof ServiceUpdate.Result.Shown) {
      return ExitStatus.OK.code();
    } else if (done.result() instanceof ServiceUpdate.Result.Updated && isTaken(up)) {
      up.command().println(up.name() + " is updated.");
      return ExitStatus.OK.code();
    }
    return start(done.up(), done.result());
  }
}
