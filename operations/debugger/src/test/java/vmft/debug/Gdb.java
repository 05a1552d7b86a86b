package vmft.debug;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import vmft.core.Daemon;
import vmft.machine.Machine;
import vmft.playback.Recording;
import vmft.playback.TraceStarts;
import vmft.setup.TestGuests;
import vmft.trace.TraceReader;

/** A real gdb. */
public final class Gdb {
  private static final long MEMORY = 64 << 20;

  private Gdb() {}

  /** Looks at a recording, and returns what gdb prints. */
  static String look(Path image, Path file, List<String> commands) throws Exception {
    try (TraceReader trace = TraceReader.open(file);
        GdbListener listener = new GdbListener(0);
        Debugger debugger = debugger(image, trace)) {
      CompletableFuture<String> output =
          CompletableFuture.supplyAsync(
              () -> run(image, listener.port(), commands), Daemon.executor("test"));
      try (GdbListener.Connection connection = listener.accept()) {
        connection.serve(debugger, line -> {});
      }
      return output.get();
    }
  }

  static Debugger debugger(Path image, TraceReader trace) throws IOException {
    return debugger(image, trace, MEMORY);
  }

  /**
   * @param memory limit for checkpoints, in bytes
   */
  static Debugger debugger(Path image, TraceReader trace, long memory) throws IOException {
    Supplier<Machine> machines = () -> TestGuests.machine(image);
    return new Debugger(
        new TraceStarts(trace, machines, machines),
        TestGuests.machine(image),
        Recording.of(trace),
        memory);
  }

  /** Connects to this port and returns what gdb prints. */
  public static String run(Path image, int port, List<String> commands) {
    List<String> command = new ArrayList<>(List.of("gdb-multiarch", "-nx", "-batch", "" + image));
    command.addAll(List.of("-ex", "target remote 127.0.0.1:" + port));
    commands.forEach(each -> command.addAll(List.of("-ex", each)));
    try {
      Process gdb = new ProcessBuilder(command).redirectErrorStream(true).start();
      return new String(gdb.getInputStream().readAllBytes(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
