package vmft.conformance;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import vmft.conformance.TestResult.Verdict;
import vmft.core.Term;
import vmft.engine.Bus;
import vmft.engine.CpuEngine;
import vmft.engine.GuestClock;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.playback.OfflineReplay;
import vmft.playback.ReplayResult;
import vmft.replay.DigestSchedule;
import vmft.replay.InputQueue;
import vmft.replay.Output;
import vmft.replay.Recorder;
import vmft.replay.RunLoop;
import vmft.replay.RunLoop.Turn;
import vmft.trace.TraceHeader;
import vmft.trace.TraceHeader.Role;
import vmft.trace.TraceReader;
import vmft.trace.TraceWriter;

/** Runs test programs, each on a new machine. Not thread-safe. */
public final class TestRunner {
  /**
   * The runner looks for a report at every digest: at first every 250 instructions, later rarely.
   */
  private static final DigestSchedule DIGESTS = DigestSchedule.growingFrom(250);

  private static final SecureRandom RANDOM = new SecureRandom();

  private final MachineConfig config;
  private final long maxInstructions;
  private final Duration timeout;
  private final CpuEngine.Factory engines;
  private CpuEngine engine;

  /**
   * @param maxInstructions after which a program counts as hung
   * @param timeout in wall-clock time, which also covers programs that sleep
   * @param engines with a {@link CountCheck}, the counts must agree at the end of each program
   */
  public TestRunner(
      MachineConfig config, long maxInstructions, Duration timeout, CpuEngine.Factory engines) {
    this.config = config;
    this.maxInstructions = maxInstructions;
    this.timeout = timeout;
    this.engines = engines;
  }

  private Machine machine(TestProgram program) {
    return new Machine(config, program.image(), this::engine);
  }

  private CpuEngine engine(long ramBase, long ramBytes, Bus bus) {
    engine = engines.create(ramBase, ramBytes, bus);
    return engine;
  }

  public TestResult run(TestProgram program) {
    try (Machine machine = machine(program)) {
      return run(program, machine, epochNanos(), entry -> {});
    }
  }

  /**
   * Runs the program, records a trace, and replays the trace on another machine.
   *
   * @throws IOException with a message for the user, if the trace cannot be written or read
   */
  public TestResult runAndReplay(TestProgram program, Path trace, String version)
      throws IOException {
    TestResult recorded = record(program, trace, version);
    try (TraceReader reader = TraceReader.open(trace);
        OfflineReplay replay = new OfflineReplay(machine(program), reader)) {
      ReplayResult replayed = replay.run();
      if (!replayed.same()) {
        return recorded.with(Verdict.DIVERGED, "replay: " + replayed.difference());
      }
      if (!replayed.digest().equals(recorded.digest()) || !replayed.endedInOrder()) {
        String difference =
            "replay: expected digest %s at the end, found %s"
                .formatted(recorded.digest(), replayed.digest());
        return recorded.with(Verdict.DIVERGED, difference);
      }
      return recorded;
    }
  }

  private TestResult record(TestProgram program, Path trace, String version) throws IOException {
    try (Machine machine = machine(program)) {
      MachineIdentity identity =
          new MachineIdentity(
              new Term("conformance", 1),
              program.image().sha256(),
              config.canonicalText(),
              machine.engineIdentity(),
              epochNanos());
      TraceHeader header =
          new TraceHeader(
              version,
              identity,
              Role.UNPROTECTED,
              System.currentTimeMillis(),
              program.path().toAbsolutePath().toString());
      AtomicReference<String> problem = new AtomicReference<>(); // set on the writer's thread
      TestResult result;
      try (TraceWriter writer = TraceWriter.create(trace, header, problem::set)) {
        result = run(program, machine, identity.powerOnEpochNanos(), writer::append);
      }
      if (problem.get() != null) {
        throw new IOException(problem.get());
      }
      return result;
    }
  }

  private static byte[] randomBytes(int count) {
    byte[] bytes = new byte[count];
    RANDOM.nextBytes(bytes);
    return bytes;
  }

  private static long epochNanos() {
    return ChronoUnit.NANOS.between(Instant.EPOCH, Instant.now());
  }

  private TestResult run(
      TestProgram program, Machine machine, long epochNanos, Consumer<LogEntry> log) {
    machine.powerOn(epochNanos);
    TestResult result = new Run(program, machine, log).run();
    if (engines instanceof CountCheck counts) {
      counts.compare();
      return counts.holds() ? result : result.with(Verdict.MISCOUNTED, counts.verdict());
    }
    return result;
  }

  /** One program from power-on to power-off. */
  private final class Run {
    private static final int MAX_LINE = 200;

    private final TestProgram program;
    private final Machine machine;
    private final Consumer<LogEntry> log;
    private final long start = System.nanoTime();
    private final InputQueue inputs = new InputQueue();
    private final Recorder recorder;
    private final RunLoop loop;
    private LogPosition logEnd = LogPosition.START;
    private final StringBuilder line = new StringBuilder();
    private String lastLine = "";

    Run(TestProgram program, Machine machine, Consumer<LogEntry> log) {
      this.program = program;
      this.machine = machine;
      this.log = log;
      GuestClock clock = new GuestClock(0, start);
      recorder = new Recorder(inputs, clock, TestRunner::randomBytes, this::append, DIGESTS, 0);
      loop = new RunLoop(machine, recorder, (output, entry) -> print(output));
      machine.answerLive(clock);
    }

    private LogPosition append(LogEntry entry) {
      log.accept(entry);
      LogPosition position = logEnd;
      logEnd = logEnd.plus(1);
      return position;
    }

    /** Remembers the last line on the console, which often explains a failure. */
    private void print(Output output) {
      if (output.kind() != OutputKind.CONSOLE) {
        return;
      }
      for (char c : new String(output.data(), StandardCharsets.US_ASCII).toCharArray()) {
        if (c == '\n') {
          lastLine = line.toString();
          line.setLength(0);
        } else if (c >= ' ' && c <= '~' && line.length() < MAX_LINE) {
          line.append(c);
        }
      }
    }

    TestResult run() {
      TestResult report = runToReport();
      long instructions = machine.count();
      double seconds = (double) (System.nanoTime() - start) / TimeUnit.SECONDS.toNanos(1);
      powerOff();
      String said = line.isEmpty() ? lastLine : line.toString();
      boolean explain = report.verdict() != Verdict.PASSED && !said.isEmpty();
      return new TestResult(
          program.name(),
          report.verdict(),
          explain ? report.why() + "; it said: " + said : report.why(),
          instructions,
          seconds,
          machine.digest(true).toString());
    }

    private TestResult runToReport() {
      while (true) {
        long now = System.nanoTime();
        Turn turn = loop.turn(now, Long.MAX_VALUE);
        long report = engine.memory().getLong(program.tohost());
        if (report != 0) {
          return read(report);
        }
        if (turn == Turn.DEAD) {
          return result(Verdict.DIED, machine.stopDetail());
        }
        if (turn == Turn.POWERED_OFF) {
          return result(
              Verdict.FAILED,
              "switched the machine off without a report, exit code " + machine.exitCode());
        }
        if (machine.count() >= maxInstructions) {
          return result(Verdict.HUNG, "no report within " + maxInstructions + " instructions");
        }
        long timeLeft = start + timeout.toNanos() - now;
        if (timeLeft <= 0) {
          return result(Verdict.HUNG, "no report within " + timeout.toSeconds() + " s");
        }
        if (turn == Turn.IDLE) {
          long timerDue = recorder.timerDue(machine);
          if (timerDue == Long.MAX_VALUE) {
            return result(Verdict.HUNG, "waits for an interrupt, and no timer is set");
          }
          LockSupport.parkNanos(Math.min(timerDue - now, timeLeft));
        }
      }
    }

    /**
     * Interprets the value of {@code tohost}: 1 for success, an odd number for a failed test, and
     * anything else for a system call to a host, which does not exist here.
     */
    private TestResult read(long report) {
      if (report == 1) {
        return result(Verdict.PASSED, "");
      }
      if (report >>> 48 == 0 && (report & 1) == 1) {
        return result(Verdict.FAILED, "test " + (report >>> 1) + " failed");
      }
      return result(
          Verdict.FAILED,
          String.format(
              "expected a report in tohost, found 0x%x, a request to a host; there is none",
              report));
    }

    private TestResult result(Verdict verdict, String why) {
      return new TestResult(program.name(), verdict, why, 0, 0, "");
    }

    /** Ends the log in order, so that a replay can tell that it is complete. */
    private void powerOff() {
      if (!machine.poweredOff()) {
        inputs.addCommand(LogEntry.Command.POWER_OFF);
      }
      while (!machine.poweredOff()) {
        loop.turn(System.nanoTime(), Long.MAX_VALUE);
      }
      if (!machine.dead()) {
        recorder.recordLastDigest(machine);
      }
      append(new LogEntry.PoweredOff(machine.count()));
    }
  }
}
