package vmft.cli.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A run of a program that reads a hostile disk. It ends with this process.
 *
 * @param lines the start of what it has printed
 */
record LimitedProgram(int exitCode, List<String> lines) {
  /** The exit code of a program that was killed, as after its time. */
  static final int KILLED = 128 + 9;

  /** Ctrl-C reaches the program, too. */
  private static final int INTERRUPTED = 128 + 2;

  private static final int MAX_LINES = 10_000;
  private static final int MAX_LINE_CHARS = 2000;

  /** Sees each line at once. */
  @FunctionalInterface
  interface Listener {
    /** Returns whether the line is to be kept. An exception kills the program. */
    boolean onLine(String line) throws IOException;
  }

  /** Returns a process that ends with the thread that starts it. */
  static ProcessBuilder tied(List<String> command) {
    Stream<String> line =
        Stream.concat(Stream.of("setpriv", "--pdeathsig", "KILL"), command.stream());
    return new ProcessBuilder(line.toList()).redirectErrorStream(true);
  }

  static LimitedProgram run(List<String> command, Duration limit, Listener listener)
      throws IOException, InterruptedException {
    Process process = tied(command).start();
    CompletableFuture<Process> end =
        process.onExit().orTimeout(limit.toSeconds(), TimeUnit.SECONDS);
    var unused = end.whenComplete((ended, timeout) -> process.toHandle().destroyForcibly());
    List<String> lines = new ArrayList<>();
    try (BufferedReader in =
        new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8))) {
      process.getOutputStream().close();
      StringBuilder line = new StringBuilder();
      for (int next = in.read(); next >= 0; next = in.read()) {
        if (next == '\r' || next == '\n') {
          if (!line.isEmpty() && listener.onLine(line.toString()) && lines.size() < MAX_LINES) {
            lines.add(line.toString());
          }
          line.setLength(0);
        } else if (line.length() < MAX_LINE_CHARS) {
          line.append(Character.isISOControl(next) ? ' ' : (char) next);
        }
      }
      if (process.waitFor() == INTERRUPTED) {
        throw new InterruptedException();
      }
      return new LimitedProgram(process.exitValue(), lines);
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  String lastLine() {
    return lines.isEmpty() ? "it has ended with " + exitCode : lines.getLast().strip();
  }
}
