package vmft.conformance;

import java.nio.file.Path;
import java.time.Duration;
import vmft.api.MachineException;
import vmft.api.Replay;
import vmft.api.Stop;
import vmft.api.VirtualMachine;
import vmft.conformance.TestResult.Verdict;
import vmft.library.Builder;
import vmft.library.Loader;
import vmft.machine.MachineConfig;
import vmft.riscv64.RiscvEngine;

/**
 * Runs test programs, each on a new machine. Not thread-safe.
 *
 * @param config gives memory, harts and instruction set
 * @param maxInstructions after which a program counts as hung
 * @param timeout in wall-clock time, which also covers programs that sleep
 * @param engines with a {@link CountCheck}, the counts must agree at the end of each program
 */
public record TestRunner(
    MachineConfig config, long maxInstructions, Duration timeout, RiscvEngine.Factory engines) {
  /** The runner looks for a report at this distance in instructions, and rarely in long runs. */
  private static final long FIRST_DISTANCE = 250;

  private static final int DISTANCE_PART = 256;

  /**
   * The interval at which the runner also looks for a report, because a program may sleep after it.
   */
  private static final Duration PERIOD = Duration.ofMillis(10);

  private static final int MAX_LINE = 200;

  private VirtualMachine start(TestProgram program) {
    return new Builder(engines, config.cpu())
        .guest(program.path())
        .memoryMiB(config.memoryMiB())
        .harts(config.harts())
        .realTime()
        .start();
  }

  public TestResult run(TestProgram program) {
    try (VirtualMachine machine = start(program)) {
      return run(program, machine);
    }
  }

  /**
   * Runs the program, records a trace, and replays the trace on another machine.
   *
   * @throws MachineException if the trace cannot be written or read
   */
  public TestResult runAndReplay(TestProgram program, Path trace) {
    TestResult recorded;
    try (VirtualMachine machine = start(program)) {
      machine.record(trace);
      recorded = run(program, machine);
    }
    try (Replay replay = new Loader(engines).file(trace).replay()) {
      replay.runToEnd();
      if (replay.digest().equals(recorded.digest()) && replay.exitCode().isPresent()) {
        return recorded;
      }
      String difference =
          "replay: expected digest %s at the end, found %s"
              .formatted(recorded.digest(), replay.digest());
      return recorded.with(Verdict.DIVERGED, difference);
    } catch (MachineException e) {
      if (e.reason() != MachineException.Reason.DIVERGED) {
        throw e;
      }
      return recorded.with(Verdict.DIVERGED, "replay: " + e.getMessage());
    }
  }

  private TestResult run(TestProgram program, VirtualMachine machine) {
    Report report = runToReport(program, machine);
    long instructions = machine.count();
    double seconds = machine.time().toNanos() / 1e9;
    machine.powerOff();
    String said = report.verdict == Verdict.PASSED ? "" : lastLine(machine.console());
    String why = said.isEmpty() ? report.why : report.why + "; it said: " + said;
    TestResult result =
        new TestResult(
            program.name(), report.verdict, why, instructions, seconds, machine.digest());
    if (engines instanceof CountCheck counts) {
      counts.compare();
      return counts.holds() ? result : result.with(Verdict.MISCOUNTED, counts.verdict());
    }
    return result;
  }

  private record Report(Verdict verdict, String why) {}

  private Report runToReport(TestProgram program, VirtualMachine machine) {
    while (true) {
      long distance = Math.max(FIRST_DISTANCE, machine.count() / DISTANCE_PART);
      Stop stop = machine.runTo(machine.count() + distance, PERIOD);
      long tohost = machine.memory().readLong(program.tohost());
      if (tohost != 0) {
        return read(tohost);
      }
      if (stop == Stop.CRASHED) {
        return new Report(Verdict.DIED, machine.crash().orElseThrow());
      }
      if (stop == Stop.POWERED_OFF) {
        return new Report(
            Verdict.FAILED,
            "switched the machine off without a report, exit code "
                + machine.exitCode().orElseThrow());
      }
      if (machine.count() >= maxInstructions) {
        return new Report(Verdict.HUNG, "no report within " + maxInstructions + " instructions");
      }
      if (machine.time().compareTo(timeout) >= 0) {
        return new Report(Verdict.HUNG, "no report within " + timeout.toSeconds() + " s");
      }
      if (stop == Stop.IDLE) {
        return new Report(Verdict.HUNG, "waits for an interrupt, and no timer is set");
      }
    }
  }

  /**
   * Interprets the value of {@code tohost}: 1 for success, an odd number for a failed test, and
   * anything else for a system call to a host, which does not exist here.
   */
  private static Report read(long tohost) {
    if (tohost == 1) {
      return new Report(Verdict.PASSED, "");
    }
    if (tohost >>> 48 == 0 && (tohost & 1) == 1) {
      return new Report(Verdict.FAILED, "test " + (tohost >>> 1) + " failed");
    }
    return new Report(
        Verdict.FAILED,
        String.format(
            "expected a report in tohost, found 0x%x, a request to a host; there is none", tohost));
  }

  /** The last line on the console often explains a failure. */
  private static String lastLine(String console) {
    String line = console.replaceAll("[^ -~\\n]", "").lines().reduce("", (before, last) -> last);
    return line.substring(0, Math.min(line.length(), MAX_LINE));
  }
}
