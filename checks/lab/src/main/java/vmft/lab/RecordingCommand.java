package vmft.lab;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.cli.ExitStatus;
import vmft.cli.FurtherDisksOption;
import vmft.cli.MachineOptions;
import vmft.cli.Ranges;
import vmft.cli.Subcommand;
import vmft.cli.TraceCommand;
import vmft.cli.TraceFolder;
import vmft.core.Daemon;
import vmft.core.VmftException;
import vmft.event.EventSink;
import vmft.inspect.LiveRecording;
import vmft.log.LogEntry;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.replay.DigestSchedule;
import vmft.run.Tracing;
import vmft.trace.TraceHeader.Role;
import vmft.trace.TraceReader;

/** A command that records a guest with random input, and then examines the trace. */
abstract class RecordingCommand extends Subcommand {
  static final DigestSchedule DIGESTS = DigestSchedule.growingFrom(1000);
  private static final int FULL_EACH = 16;
  private static final int PROGRESS_SECONDS = 10;

  @Mixin MachineOptions options;
  @Mixin FurtherDisksOption furtherDisks;

  @Option(
      names = "--seconds",
      paramLabel = "S",
      description = "Switch the guest off after this time (default ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Random seed for the guest's input and the replays' pauses (default: random).")
  long seed = ThreadLocalRandom.current().nextInt(1 << 30);

  RecordingCommand(int seconds) {
    this.seconds = seconds;
  }

  /** Prints what it finds in the trace, which is in a folder of traces. */
  abstract ExitStatus examine(TraceFolder traces, Path trace, TraceReader reader)
      throws IOException, InterruptedException;

  /**
   * @param folder for the trace; null for a temporary one
   */
  final int recordAndExamine(Path folder, DigestSchedule digests) throws InterruptedException {
    Ranges.require("--seconds", seconds, 1, Integer.MAX_VALUE);
    options.image(); // report a missing image before creating a folder
    ScheduledExecutorService progress =
        Executors.newSingleThreadScheduledExecutor(Daemon.threads("progress"));
    try (TraceFolder traces = TraceFolder.of(folder)) {
      Path trace = traces.file("recording");
      AtomicBoolean recorded = new AtomicBoolean();
      var _ =
          report(
              progress,
              () ->
                  recorded.get()
                      ? "replaying; each replay takes at least as long as the guest has computed"
                      : "recording: %,d kB of trace".formatted(trace.toFile().length() / 1000));
      record(options, trace, seed, digests, Duration.ofSeconds(seconds));
      recorded.set(true);
      return TraceCommand.read(trace, err(), reader -> examine(traces, trace, reader).code());
    } finally {
      progress.shutdownNow();
    }
  }

  /** Prints the line periodically, if it has changed. */
  private static Future<?> report(ScheduledExecutorService timer, Supplier<String> line) {
    AtomicReference<String> last = new AtomicReference<>();
    return timer.scheduleWithFixedDelay(
        () -> {
          String next = line.get();
          if (!next.equals(last.getAndSet(next))) {
            EventSink.human(System.err).note(next);
          }
        },
        PROGRESS_SECONDS,
        PROGRESS_SECONDS,
        TimeUnit.SECONDS);
  }

  /**
   * @param timeout after which the guest is switched off
   */
  static void record(
      MachineOptions options, Path trace, long seed, DigestSchedule digests, Duration timeout)
      throws InterruptedException {
    EventSink events = EventSink.human(System.err);
    String note =
        "recording the guest %s to %s with seed %d until the guest switches off, for at most %d s";
    events.note(
        note.formatted(options.guestName(), trace, seed, timeout.toSeconds()) + "; see --seconds");
    try (Machine machine = options.machine();
        Tracing tracing = new Tracing(trace, events)) {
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
}
