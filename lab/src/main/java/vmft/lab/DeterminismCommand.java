package vmft.lab;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import vmft.cli.ExitStatus;
import vmft.cli.MachineOptions;
import vmft.cli.TraceCommand;
import vmft.cli.TraceFolder;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.event.EventSink;
import vmft.image.GuestFiles;
import vmft.inspect.LiveRecording;
import vmft.inspect.Narrowing;
import vmft.inspect.TraceStatistics;
import vmft.log.LogEntry;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.playback.OfflineReplay;
import vmft.playback.ReplayResult;
import vmft.playback.TracedMachine;
import vmft.replay.DigestSchedule;
import vmft.run.Tracing;
import vmft.trace.TraceHeader.Role;
import vmft.trace.TraceReader;

/** Checks that a guest replays identically. */
@Command(
    name = "determinism",
    description = "Record a guest, replay it several times, and check that all runs agree.",
    mixinStandardHelpOptions = true)
final class DeterminismCommand implements Callable<Integer> {
  static final DigestSchedule DIGESTS = DigestSchedule.growingFrom(1000);
  private static final int FULL_EACH = 16;

  @Spec private CommandSpec spec;
  @Mixin private MachineOptions options;

  @Option(
      names = "--runs",
      paramLabel = "N",
      defaultValue = "3",
      description = "Number of replays (default ${DEFAULT-VALUE}).")
  private int runs;

  @Option(
      names = "--digest-every",
      paramLabel = "N",
      description =
          "Compare the machine's state every N instructions (default: 1000, less often in long"
              + " runs).")
  private Long digestEvery;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      defaultValue = "600",
      description = "Switch the guest off after this time (default ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Random seed for the guest's input and the replays' pauses (default: random).")
  private Long seed;

  @Option(
      names = "--folder",
      paramLabel = "DIR",
      description = "Keep the recording here (default: keep it only if a replay differs).")
  private Path folder;

  @Option(names = "--json", description = "Print the result as one JSON object.")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    if (runs < 1 || seconds < 1 || (digestEvery != null && digestEvery < 1)) {
      throw VmftException.badInput("--runs, --seconds and --digest-every must be at least 1");
    }
    options.image(); // report a missing image before creating a folder
    long chosenSeed = seed == null ? ThreadLocalRandom.current().nextInt(1 << 30) : seed;
    try (TraceFolder traces = TraceFolder.of(folder)) {
      Path trace = traces.file("recording");
      DigestSchedule digests = digestEvery == null ? DIGESTS : DigestSchedule.every(digestEvery);
      record(options, trace, chosenSeed, digests, Duration.ofSeconds(seconds));
      return TraceCommand.read(
          trace,
          spec.commandLine().getErr(),
          reader -> {
            TraceStatistics recorded = TraceStatistics.of(reader, Files.size(trace));
            DeterminismReport report =
                new DeterminismReport(
                    chosenSeed, recorded, new ReplayRuns(trace, chosenSeed).run(runs));
            print(report);
            if (report.different().isPresent()) {
              traces.keep();
              ReplayRuns.Run run = report.different().get();
              explain(trace, reader, run, spec.commandLine().getErr());
              throw difference(trace, run);
            }
            return ExitStatus.OK.code();
          });
    }
  }

  /**
   * Records a guest with random input.
   *
   * @param timeout after which it is switched off
   */
  static void record(
      MachineOptions options, Path trace, long seed, DigestSchedule digests, Duration timeout)
      throws InterruptedException {
    EventSink events = EventSink.human(System.err);
    events.note(
        String.format(
            "recording to %s with seed %d until the guest switches off, for at most %d s; see"
                + " --seconds",
            trace, seed, timeout.toSeconds()));
    try (Machine machine = options.machine();
        Tracing tracing = Tracing.to(trace, events)) {
      if (machine.hasRemoteDisk()) {
        throw VmftException.badInput(
            "--disk must be an image file here; for a remote disk, use 'vmft run --trace FILE' and"
                + " 'vmft replay FILE'");
      }
      MachineIdentity identity = options.identity("recording", machine);
      Consumer<LogEntry> sink = tracing.begin(identity, Role.UNPROTECTED, options.hint());
      new LiveRecording(digests.withFullEach(FULL_EACH), options.config().mac(), seed, timeout)
          .run(machine, identity.powerOnEpochNanos(), sink);
    }
  }

  private void print(DeterminismReport report) {
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      out.println(report.json());
    } else {
      report.table().forEach(out::println);
      if (report.different().isEmpty()) {
        out.printf(
            Locale.ROOT,
            "Identical: %d replays matched the recording at %,d points.%n",
            report.runs().size(),
            report.digests());
      }
    }
    out.flush();
  }

  /** Finds the block in which the run first differs from an undisturbed replay, and prints it. */
  static void explain(Path trace, TraceReader reader, ReplayRuns.Run run, PrintWriter out)
      throws IOException {
    TracedMachine machine = TracedMachine.of(trace, reader.header(), GuestFiles.NONE);
    Narrowing narrowing =
        new Narrowing(
            () -> new OfflineReplay(machine.start(), reader).ignoreDigests(),
            () ->
                new OfflineReplay(machine.start(), reader).ignoreDigests().shake(run.shakeSeed()));
    ReplayResult result = run.result();
    Optional<Narrowing.Found> found =
        narrowing.search(result.lastFullyAgreedCount(), result.count());
    if (found.isPresent()) {
      out.printf(
          "Two replays are equal at count %d and differ at count %d:%n",
          found.get().lastEqual(), found.get().firstDifferent());
      found.get().details().forEach(out::println);
    } else {
      out.println("Two more replays agree with each other, so the recorded log is wrong.");
    }
    out.flush();
  }

  static VmftException difference(Path trace, ReplayRuns.Run run) {
    ReplayResult result = run.result();
    return new VmftException(
        Failure.DIVERGED,
        String.format(
            "replay %d: %s; see 'vmft trace dump %s --from %d --to %d'",
            run.number(),
            result.same() ? "its final state differs from the first replay" : result.difference(),
            trace,
            result.lastFullyAgreedCount(),
            result.count()));
  }
}
