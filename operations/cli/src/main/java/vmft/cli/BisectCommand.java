package vmft.cli;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.core.Failure;
import vmft.core.Subprocess;
import vmft.core.VmftException;
import vmft.debug.Backtrace;
import vmft.debug.Debugger;
import vmft.debug.GdbListener;
import vmft.debug.TraceDebugger;
import vmft.log.LogEntry.OutputKind;
import vmft.playback.OfflineReplay;
import vmft.playback.ReplayResult;
import vmft.playback.TracedMachine;
import vmft.trace.TraceReader;

/** Finds the instruction of a recording after which something was true. */
@Command(
    name = "bisect",
    description = {
      "Find the moment of a trace at which something became true.",
      "",
      "The test runs some 30 times, each time at another moment. It gets the guest's console up to"
          + " then as its input. gdb can look at the guest at the address in $VMFT_GDB. Exit code 0"
          + " means true, and 1 to 125 false."
    })
final class BisectCommand extends Subcommand {
  /** The shell could not run the test; see POSIX, "Exit Status for Commands". */
  private static final int NOT_RUN = 126;

  @Parameters(paramLabel = "TRACE", description = "Trace file.")
  private Path file;

  @Option(
      names = "--test",
      paramLabel = "COMMAND",
      required = true,
      description = "Shell command, such as 'grep -q panic'.")
  private String test;

  @Mixin private FileOptions files;

  /** Console output by the count at which the guest produced it. */
  private final NavigableMap<Long, ByteArrayOutputStream> console = new TreeMap<>();

  @Override
  public Integer call() throws InterruptedException {
    return TraceCommand.read(file, err(), this::search);
  }

  private int search(TraceReader trace) throws IOException, InterruptedException {
    TracedMachine machine = TracedMachine.of(file, trace.header(), files.files());
    long known = readConsole(machine, trace);
    TraceDebugger recording = new TraceDebugger(machine, trace, out());
    try (Debugger debugger = recording.open()) {
      long isFalse = debugger.position().count();
      if (isTrue(debugger, isFalse)) {
        throw VmftException.badInput("--test: expected a test that fails at first, found success");
      }
      if (!isTrue(debugger, known)) {
        throw VmftException.badInput(
            "--test: expected a test that succeeds at the end of the trace, found failure");
      }
      while (known - isFalse > 1) {
        long middle = isFalse + (known - isFalse) / 2;
        if (isTrue(debugger, middle)) {
          known = middle;
        } else {
          isFalse = middle;
        }
      }
      debugger.goTo(isFalse);
      printf("It became true after %s%n", debugger.when());
      Backtrace.of(debugger.view(), recording.functions())
          .lines()
          .forEach(line -> println("  " + line));
      return ExitStatus.OK.code();
    }
  }

  /** Returns the count at which the recording ends. */
  private long readConsole(TracedMachine machine, TraceReader trace) throws IOException {
    try (OfflineReplay replay =
        new OfflineReplay(machine.start(machine.forDebugger()), trace)
            .onOutput(output -> {
              if (output.kind() == OutputKind.CONSOLE) {
                console
                    .computeIfAbsent(output.count(), count -> new ByteArrayOutputStream())
                    .writeBytes(output.data());
              }
            })) {
      ReplayResult result = replay.run();
      if (!result.same()) {
        throw new VmftException(Failure.DIVERGED, file + ": " + result.difference());
      }
      return result.count();
    }
  }

  private boolean isTrue(Debugger debugger, long count) throws IOException, InterruptedException {
    debugger.goTo(count);
    String when = debugger.when();
    int code;
    try (GdbListener gdb = new GdbListener(0)) {
      Thread server = new Thread(() -> serve(gdb, debugger), "gdb");
      server.start();
      code = runTest(count, gdb.port());
      gdb.close();
      server.join();
    }
    if (code >= NOT_RUN) {
      throw VmftException.badInput(
          "--test: expected a command that runs, found exit code %d", code);
    }
    printf("%s: %s%n", when, code == 0 ? "true" : "false");
    return code == 0;
  }

  private static void serve(GdbListener listener, Debugger debugger) {
    try {
      while (true) {
        try (GdbListener.Connection gdb = listener.accept()) {
          gdb.serve(debugger, problem -> {});
        }
      }
    } catch (IOException e) {
      // The test has ended.
    }
  }

  private int runTest(long count, int port) throws IOException, InterruptedException {
    ProcessBuilder command =
        new ProcessBuilder("sh", "-c", test)
            .redirectOutput(Redirect.DISCARD)
            .redirectError(Redirect.INHERIT);
    command.environment().put("VMFT_GDB", "127.0.0.1:" + port);
    ByteArrayOutputStream input = new ByteArrayOutputStream();
    for (ByteArrayOutputStream text : console.headMap(count, true).values()) {
      text.writeTo(input);
    }
    return new Subprocess(command).reading(input.toByteArray()).run().exitCode();
  }
}
