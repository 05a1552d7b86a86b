package vmft.lab;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.cli.ExitStatus;
import vmft.cli.TraceFolder;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.image.GuestFiles;
import vmft.inspect.Narrowing;
import vmft.inspect.TraceStatistics;
import vmft.machine.Architecture;
import vmft.playback.OfflineReplay;
import vmft.playback.ReplayResult;
import vmft.playback.TracedMachine;
import vmft.replay.DigestSchedule;
import vmft.trace.TraceReader;

/** Checks that a guest replays identically. */
@Command(
    name = "determinism",
    description = {
      "Record a guest, replay it several times, and check that all runs agree.",
      "",
      "The default guest is torture-short, which takes seconds. With --arch amd64 it is privileged-amd64."
    })
final class DeterminismCommand extends RecordingCommand {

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
      names = "--folder",
      paramLabel = "DIR",
      description = "Keep the recording here (default: keep it only if a replay differs).")
  private Path folder;

  @Option(names = "--json", description = "Print the result as one JSON object.")
  private boolean json;

  DeterminismCommand() {
    super(600);
  }

  @Override
  public Integer call() throws InterruptedException {
    if (runs < 1 || (digestEvery != null && digestEvery < 1)) {
      throw VmftException.badInput("--runs and --digest-every must be at least 1");
    }
    boolean isAmd64 = options.wanted().equals(Optional.of(Architecture.AMD64));
    options = options.orGuest(isAmd64 ? "privileged" : "torture-short");
    return recordAndExamine(
        folder, digestEvery == null ? DIGESTS : DigestSchedule.every(digestEvery));
  }

  @Override
  ExitStatus examine(TraceFolder traces, Path trace, TraceReader reader)
      throws IOException, InterruptedException {
    TraceStatistics recorded = TraceStatistics.of(reader, Files.size(trace));
    DeterminismReport report =
        new DeterminismReport(seed, recorded, new ReplayRuns(trace, seed).run(runs));
    (json ? List.of(report.json()) : report.table()).forEach(this::println);
    if (report.different().isPresent()) {
      traces.keep();
      explain(trace, reader, report.different().get(), err());
      throw difference(trace, report.different().get());
    }
    return ExitStatus.OK;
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
