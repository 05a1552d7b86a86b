package vmft.cli;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import vmft.cli.terminal.Terminal;
import vmft.core.DurableFile;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.inspect.TraceDump;
import vmft.inspect.TraceDump.Form;
import vmft.inspect.TraceStatistics;
import vmft.inspect.TraceStory;
import vmft.log.EntryType;
import vmft.picture.Picture;
import vmft.picture.PictureData;
import vmft.picture.PictureData.Machine;
import vmft.trace.TraceBlock;
import vmft.trace.TraceEnding;
import vmft.trace.TraceException;
import vmft.trace.TraceReader;

/** Shows what is in a trace file. */
@Command(
    name = "trace",
    description = "Show what is in a trace file.",
    synopsisSubcommandLabel = "COMMAND")
public final class TraceCommand extends Subcommand {
  @Override
  public Integer call() {
    throw new ParameterException(
        spec.commandLine(), "expected a command: dump, story, stats or report");
  }

  @Command(
      name = "dump",
      description = "Print the log entries of a trace, one per line.",
      mixinStandardHelpOptions = true)
  int dump(
      @Parameters(paramLabel = "FILE", description = "Trace file.") Path file,
      @Option(
              names = "--from",
              paramLabel = "COUNT",
              defaultValue = "0",
              description = "Start at this instruction count.")
          long from,
      @Option(
              names = "--to",
              paramLabel = "COUNT",
              defaultValue = "" + Long.MAX_VALUE,
              description = "Stop after this instruction count.")
          long to,
      @Option(
              names = "--type",
              paramLabel = "TYPE",
              split = ",",
              description =
                  "Print only these types: timer, clock, seed, console, frame, random, control,"
                      + " output, digest, disk-data, disk-data-omitted, disk-done, wall-clock,"
                      + " power-off.")
          Set<EntryType> types,
      @Option(
              names = "--time",
              negatable = true,
              description =
                  "Show guest time, what each output was, and how long it was held (default: only on a terminal).")
          Boolean time,
      @Option(names = "--json", description = "Print one JSON object per line.") boolean json)
      throws InterruptedException {
    boolean timed = time == null ? Terminal.isTerminal(1) : time;
    Form form = json ? Form.JSON : timed ? Form.TIMED : Form.PLAIN;
    PrintWriter out = bufferedOut();
    try {
      return read(
          file,
          err(),
          trace -> {
            TraceDump.Filter filter =
                new TraceDump.Filter(from, to, types == null ? Set.of() : types);
            new TraceDump(out, form).print(trace, filter);
            return ExitStatus.OK.code();
          });
    } finally {
      out.flush();
    }
  }

  /** picocli's own writer flushes every line. */
  private PrintWriter bufferedOut() {
    return new PrintWriter(new BufferedWriter(out(), 1 << 16));
  }

  @Command(
      name = "story",
      description = {
        "Show each output from produced, through acknowledged, to released.",
        "",
        "With the traces of all replicas, it also shows where a backup went live, and what it repeated."
      },
      mixinStandardHelpOptions = true)
  int story(
      @Parameters(arity = "1..*", paramLabel = "FILE", description = "Traces of one machine.")
          List<Path> files)
      throws InterruptedException {
    PrintWriter out = bufferedOut();
    try {
      return story(files, new ArrayList<>(), out);
    } finally {
      out.flush();
    }
  }

  /** Opens one more trace in each call. */
  private int story(List<Path> files, List<TraceReader> open, PrintWriter out)
      throws InterruptedException {
    return read(
        files.get(open.size()),
        err(),
        trace -> {
          open.add(trace);
          requireOneMachine(open.get(0), trace);
          if (open.size() < files.size()) {
            return story(files, open, out);
          }
          TraceStory.print(open, out);
          return ExitStatus.OK.code();
        });
  }

  @Command(
      name = "stats",
      description = "Show how many entries and bytes a trace has, per type and per second.",
      mixinStandardHelpOptions = true)
  int stats(
      @Parameters(paramLabel = "FILE", description = "Trace file.") Path file,
      @Option(names = "--json", description = "Print one JSON object.") boolean json)
      throws InterruptedException {
    return read(
        file,
        err(),
        trace -> {
          TraceStatistics statistics = TraceStatistics.of(trace, Files.size(file));
          out().println(json ? statistics.json(trace.ending()) : statistics.table(trace.ending()));
          return ExitStatus.OK.code();
        });
  }

  @Command(
      name = "report",
      description = {
        "Draw a trace as FILE.html, which any browser shows without a network.",
        "",
        "With the traces of both replicas, it also says how far they are the same."
      },
      mixinStandardHelpOptions = true)
  int report(
      @Parameters(arity = "1..2", paramLabel = "FILE", description = "Trace files.")
          List<Path> files)
      throws InterruptedException {
    Path first = files.get(0);
    return read(
        first,
        err(),
        trace ->
            files.size() == 1
                ? save(TraceReport.of(trace), first)
                : read(files.get(1), err(), other -> save(compare(trace, other, files), first)));
  }

  private static void requireOneMachine(TraceReader trace, TraceReader other) {
    String machine = trace.header().identity().machine().name();
    String otherMachine = other.header().identity().machine().name();
    if (!machine.equals(otherMachine)) {
      throw VmftException.badInput(
          "expected the traces of both replicas of a machine, found %s and %s",
          machine, otherMachine);
    }
  }

  private static Machine compare(TraceReader trace, TraceReader other, List<Path> files)
      throws IOException {
    requireOneMachine(trace, other);
    return TraceReport.of(
        trace, other, files.stream().map(it -> it.getFileName().toString()).toList());
  }

  private int save(Machine machine, Path trace) {
    Path file = Path.of(trace + ".html");
    PictureData data =
        new PictureData(System.currentTimeMillis(), trace.toString(), List.of(machine));
    try {
      try (Writer out = Channels.newWriter(DurableFile.overwrite(file), StandardCharsets.UTF_8)) {
        out.write(Picture.of(data));
      }
    } catch (IOException e) {
      throw new VmftException(
          Failure.BAD_INPUT,
          "cannot write " + file + "; copy the trace to a folder of your own: " + e,
          e);
    }
    println(file);
    return ExitStatus.OK.code();
  }

  /** Reads a trace and returns an exit code. */
  @FunctionalInterface
  public interface Use {
    int apply(TraceReader trace) throws IOException, InterruptedException;
  }

  /** Opens a trace for a command, and tells the user if it has no end mark or cannot be read. */
  public static int read(Path file, PrintWriter err, Use use) throws InterruptedException {
    try (TraceReader trace = TraceReader.open(file)) {
      if (trace.ending().kind() == TraceEnding.Kind.UNFINISHED) {
        err.printf(
            Locale.ROOT,
            "Note: this trace has no end mark (the process was stopped, or is still running)."
                + " All %,d complete entries were read.%n",
            trace.blocks().stream().mapToLong(TraceBlock::entryCount).sum());
      }
      return use.apply(trace);
    } catch (TraceException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    } catch (IOException e) {
      throw new VmftException(Failure.BAD_INPUT, "trace " + file + ": " + e.getMessage(), e);
    }
  }
}
