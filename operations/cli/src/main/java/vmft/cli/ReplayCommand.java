package vmft.cli;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.control.ThisHost;
import vmft.core.Failure;
import vmft.core.Spelling;
import vmft.core.VmftException;
import vmft.debug.TraceDebugger;
import vmft.event.EventSink;
import vmft.host.commands.FlightRecorder;
import vmft.host.records.Records;
import vmft.image.GuestFiles;
import vmft.inspect.Lockstep;
import vmft.inspect.SlicedReplay;
import vmft.inspect.SlicedReplay.Slice;
import vmft.local.LocalMachine;
import vmft.log.LogEntry.OutputKind;
import vmft.machine.Architecture;
import vmft.machine.MachineConfig;
import vmft.playback.Moment;
import vmft.playback.OfflineReplay;
import vmft.playback.Recording;
import vmft.playback.ReplayResult;
import vmft.playback.TracedMachine;
import vmft.replay.Output;
import vmft.setup.Engine;
import vmft.store.StoreException;
import vmft.tls.Hosts;
import vmft.trace.TraceReader;

/** Replays a trace offline. */
@Command(
    name = "replay",
    description = {
      "Replay a trace and report the first difference, if there is one.",
      "With the name of a durable machine, replay what this host's store has of its past."
    })
public final class ReplayCommand extends Subcommand {
  private static final int MAX_JOBS = 1024;
  private static final Set<String> FOR_MACHINES =
      Set.of("--gdb", "--process", "--to", "--at", "--last-write", "--console", "--json");

  @Parameters(paramLabel = "TRACE|NAME", description = "Trace file, or name of a durable machine.")
  private Path file;

  @Option(
      names = "--image",
      paramLabel = "FILE",
      description = "Guest image (default: where the recording found it).")
  private Path image;

  @Option(
      names = "--disk",
      paramLabel = "FILE",
      description = "Disk image (default: where the recording found it).")
  private Path disk;

  @Option(
      names = "--snapshot",
      paramLabel = "FILE",
      description = "Snapshot from which the machine started (default: where it was then).")
  private Path snapshot;

  @Mixin private FileOptions files;

  @Option(
      names = "--engine",
      paramLabel = "jit|interpreter|unicorn",
      description = "CPU engine (default: the one that recorded the trace).")
  private Engine engine;

  @Option(names = "--console", description = "Show the guest's console output.")
  private boolean console;

  @Option(
      names = "--shake",
      paramLabel = "SEED",
      description = "Stop and pause at random instruction counts, to test determinism.")
  private Long shake;

  @Option(
      names = "--gdb",
      paramLabel = "PORT",
      description =
          "Wait for gdb at this port of 127.0.0.1. It can look at the recording, forwards and"
              + " backwards.")
  private Integer gdb;

  @Option(
      names = "--process",
      paramLabel = "NAME|ID",
      description =
          "With --gdb, look at this process of an amd64 Linux. gdb finds it at its crash or end, unless --to names a moment.")
  private String process;

  @Option(
      names = "--to",
      paramLabel = "COUNT|TIME",
      description =
          "Show the guest's console up to this instruction count or guest time, such as 2987485 or"
              + " 1.5s. With --gdb, begin there.")
  private Moment to;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      converter = PastTime.class,
      description =
          "With NAME, like --to for a time of this host's clock, such as -5m or 14:03:20.")
  private Instant at;

  @Option(
      names = "--last-write",
      paramLabel = "ADDRESS",
      description =
          "Say which code was the last to write to this address of the guest, before the end or"
              + " --to.")
  private String lastWrite;

  @Option(
      names = "--jobs",
      paramLabel = "N",
      description = "Replay N parts of a long trace at the same time, each from a checkpoint.")
  private Integer jobs;

  @Option(
      names = "--slice",
      paramLabel = "K/N",
      description =
          "Replay only part K of N, for jobs on several computers. All parts together are a replay"
              + " of the whole trace.")
  private Slice slice;

  @Option(names = "--json", description = "Print the result as one JSON object.")
  private boolean json;

  @Override
  public Integer call() throws InterruptedException {
    if (process != null && gdb == null) {
      throw VmftException.badInput("--process needs --gdb, as in --gdb 1234 --process %s", process);
    }
    boolean isName = !Files.exists(file) && Records.MACHINE_NAME.matcher(file.toString()).matches();
    Optional<Hosts> hosts = isName ? ThisHost.list(TlsOptions.usual()) : Optional.empty();
    if ((isName && LocalMachine.named(file.toString()).keepsHosts())
        || (hosts.isPresent()
            && (!file.toString().contains(".")
                || FlightRecorder.find(hosts.get(), file.toString(), it -> Optional.empty())
                    .isPresent()))) {
      return replayPast(MachinePast.of(new TlsOptions().machines(this::note), file.toString()));
    }
    if (at != null) {
      throw VmftException.badInput(
          "--at needs the name of a durable machine; for a trace, use --to");
    }
    return TraceCommand.read(file, err(), this::replay);
  }

  private int replayPast(FlightRecorder recorder) {
    refuse(
        option -> !FOR_MACHINES.contains(option.longestName()),
        " needs a trace, not the name of a machine");
    if ((at != null && to != null) || (gdb != null && lastWrite != null)) {
      throw VmftException.badInput(
          "choose one of --at and --to, and one of --gdb and --last-write");
    }
    Consumer<String> operator = EventSink.human(System.err)::note;
    return recorder.read(
        operator,
        past -> {
          to = at == null ? to : new Moment(recorder.cutAt(past, at, operator).horizon(), 0);
          if (gdb != null || lastWrite != null) {
            return debug(new TraceDebugger(past.machine(), past, past, out()));
          }
          showConsole(past.earlierConsole());
          try (OfflineReplay replay = past.replay(0).onOutput(this::show)) {
            if (to == null) {
              int code = report(replay.run());
              if (!past.damage().isEmpty()) {
                throw new StoreException(past.damage().get(0));
              }
              return code;
            }
            return runTo(replay, to.in(past));
          }
        });
  }

  private int debug(TraceDebugger debugger) throws IOException {
    if (lastWrite != null) {
      debugger.explainLastWrite(lastWrite, to);
    } else {
      debugger.serveGdb(gdb, to, process);
    }
    return ExitStatus.OK.code();
  }

  private int replay(TraceReader trace) throws IOException, InterruptedException {
    GuestFiles named = files.files().withDisk(disk).withSnapshot(snapshot);
    if (image != null) {
      named = GuestFiles.of(image).overriddenBy(named);
    }
    TracedMachine machine = TracedMachine.of(file, trace.header(), named);
    if (jobs != null || slice != null) {
      return replayInSlices(machine);
    }
    if (gdb != null || lastWrite != null) {
      if (gdb != null && lastWrite != null || isOtherEngine(machine)) {
        throw VmftException.badInput(
            "--gdb and --last-write exclude each other, and choose their engine themselves");
      }
      return debug(new TraceDebugger(machine, trace, out()));
    }
    try (OfflineReplay replay =
        new OfflineReplay(machine.start(engine), trace)
            .onOutput(this::show)
            .shake(shake == null ? OptionalLong.empty() : OptionalLong.of(shake))) {
      if (to != null) {
        return runTo(replay, to.in(Recording.of(trace)));
      }
      ReplayResult result = replay.run();
      if (engine != null && !result.same()) {
        explain(machine, engine, trace, result, err());
      }
      return report(result);
    }
  }

  private int runTo(OfflineReplay replay, long count) throws IOException {
    boolean more = replay.runTo(count);
    err()
        .printf(
            "vmft: %s at count %d%n", more ? "stopped" : "the log ends", replay.machine().count());
    return ExitStatus.OK.code();
  }

  private int replayInSlices(TracedMachine machine) throws IOException, InterruptedException {
    if (slice != null && jobs != null
        || console
        || shake != null
        || gdb != null
        || to != null
        || lastWrite != null
        || isOtherEngine(machine)) {
      throw VmftException.badInput(
          "--jobs and --slice exclude each other, and work only with --disk, --json and options"
              + " that name files");
    }
    SlicedReplay slices = new SlicedReplay(file, machine::starts);
    if (slice == null) {
      Ranges.require("--jobs", jobs, 1, MAX_JOBS);
      return report(slices.run(jobs));
    }
    Optional<ReplayResult> result = slices.run(slice);
    if (result.isEmpty()) {
      err()
          .printf(
              "Note: the trace has too few checkpoints for %d parts; this one is empty.%n",
              slice.of());
      return ExitStatus.OK.code();
    }
    return report(result.get());
  }

  /** Prints the first instruction on which the other engine differs from the recording's. */
  public static void explain(
      TracedMachine machine, Engine other, TraceReader trace, ReplayResult result, PrintWriter out)
      throws IOException {
    if (MachineConfig.architectureOf(trace.header().identity().configuration())
        != Architecture.RISCV64) {
      return; // it has one engine
    }
    Lockstep lockstep =
        new Lockstep(
            () -> new OfflineReplay(machine.start(), trace).ignoreDigests(),
            () -> new OfflineReplay(machine.start(other), trace).ignoreDigests());
    lockstep
        .search(result.lastFullyAgreedCount(), result.count())
        .ifPresent(lines -> lines.forEach(out::println));
    out.flush();
  }

  private void show(Output output) {
    if (output.kind() == OutputKind.CONSOLE) {
      showConsole(output.data());
    }
  }

  private void showConsole(byte[] bytes) {
    if (console || to != null) {
      System.out.write(bytes, 0, bytes.length);
      System.out.flush();
    }
  }

  private int report(ReplayResult result) {
    if (json) {
      println(result.toJson());
    } else if (result.same()) {
      out().print(summary(result));
    } else {
      throw new VmftException(
          Failure.DIVERGED,
          String.format(
              "%s; registers and devices were equal up to count %d, memory up to count %d; see"
                  + " 'vmft trace dump %s --from %d --to %d'",
              result.difference(),
              result.lastAgreedCount(),
              result.lastFullyAgreedCount(),
              file,
              result.lastFullyAgreedCount(),
              result.count()));
    }
    out().flush();
    return (result.same() ? ExitStatus.OK : ExitStatus.DIVERGED).code();
  }

  private String summary(ReplayResult result) {
    long instructions = result.count() - result.startCount();
    return String.format(
        Locale.ROOT,
        "replayed     %,d entries, %,d instructions in %.2f s (%,.0f per second)%n"
            + "identical    %s, %s%n"
            + "final state  %s at count %d%n"
            + "%s%n",
        result.entries(),
        instructions,
        result.seconds(),
        instructions / Math.max(1e-9, result.seconds()),
        Spelling.counted(result.digests(), "digest"),
        Spelling.counted(result.outputs(), "output"),
        result.digest(),
        result.count(),
        ending(result));
  }

  private String ending(ReplayResult result) {
    if (result.endedInOrder()) {
      return "The log ends with power-off.";
    }
    if (slice != null && slice.number() < slice.of()) {
      return "The next part starts in this state.";
    }
    return "The log ends without power-off"
        + (result.entriesLeft() == 0
            ? "."
            : "; its last " + result.entriesLeft() + " entries cannot be replayed.");
  }

  private boolean isOtherEngine(TracedMachine machine) {
    return engine != null && engine != machine.forDebugger();
  }
}
