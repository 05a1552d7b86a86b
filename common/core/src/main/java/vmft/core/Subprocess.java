package vmft.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs another program to its end, with limits for its time and for the output that is kept. After
 * a timeout or an exception, the program and its children are killed.
 */
public final class Subprocess {
  /** The exit code of a program that was killed, as after its time. */
  public static final int KILLED = 128 + 9;

  private static final int MAX_LINE_CHARS = 10_000;

  private final ProcessBuilder program;
  private Duration timeout;
  private byte[] input = new byte[0];
  private int maxBytes = 16 << 20;

  /**
   * How a program has ended.
   *
   * @param output the start of what it has printed
   */
  public record Outcome(int exitCode, boolean timedOut, byte[] output) {
    public boolean succeeded() {
      return exitCode == 0;
    }

    public String text() {
      return new String(output, UTF_8).strip();
    }

    public String lastLine() {
      String text = text();
      return text.isEmpty()
          ? "it has ended with " + exitCode
          : text.substring(text.lastIndexOf('\n') + 1).strip();
    }

    /** Returns the text, or throws its last line if the program has failed. */
    public String ofSuccess() throws IOException {
      if (!succeeded()) {
        throw new IOException(lastLine());
      }
      return text();
    }
  }

  /** Sees each line of the output at once. */
  @FunctionalInterface
  public interface Listener {
    /** Returns whether the line is to be kept. An exception kills the program. */
    boolean onLine(String line) throws IOException;
  }

  private interface Reader {
    byte[] read(Process process) throws IOException;
  }

  /** Takes a program with its own environment, folder or redirections. */
  public Subprocess(ProcessBuilder program) {
    this.program = program;
  }

  /** Takes a command, whose error messages become part of its output. */
  public Subprocess(List<String> command) {
    this(new ProcessBuilder(command).redirectErrorStream(true));
  }

  /** Kills the program after this time. */
  public Subprocess within(Duration time) {
    timeout = time;
    return this;
  }

  /** Sets the input, of which the program need not read all. It is empty otherwise. */
  public Subprocess reading(byte[] bytes) {
    input = bytes;
    return this;
  }

  /** Sets how much output is kept, in place of 16 MiB. */
  public Subprocess keeping(int bytes) {
    maxBytes = bytes;
    return this;
  }

  public Outcome run() throws IOException, InterruptedException {
    return await(process -> {
      InputStream output = process.getInputStream();
      byte[] kept = output.readNBytes(maxBytes);
      output.transferTo(OutputStream.nullOutputStream());
      return kept;
    });
  }

  /**
   * Passes on each line that is not empty, on the caller's thread. A line also ends at a carriage
   * return, as in a progress bar. Other control characters become spaces, and a long line is cut.
   */
  public Outcome run(Listener listener) throws IOException, InterruptedException {
    return await(process -> {
      ByteArrayOutputStream kept = new ByteArrayOutputStream();
      BufferedReader output = process.inputReader(UTF_8);
      StringBuilder line = new StringBuilder();
      for (int next = 0; next >= 0; ) {
        next = output.read();
        if (next < 0 || next == '\r' || next == '\n') {
          if (!line.isEmpty() && listener.onLine(line.toString()) && kept.size() < maxBytes) {
            kept.writeBytes((line + "\n").getBytes(UTF_8));
          }
          line.setLength(0);
        } else if (line.length() < MAX_LINE_CHARS) {
          line.append(Character.isISOControl(next) ? ' ' : (char) next);
        }
      }
      return kept.toByteArray();
    });
  }

  private Outcome await(Reader reader) throws IOException, InterruptedException {
    Process process = program.start();
    CompletableFuture<Void> end = new CompletableFuture<>();
    try {
      if (timeout != null) {
        var _ =
            end.orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
                .whenComplete((_, _) -> kill(process));
      }
      if (input.length == 0) {
        process.getOutputStream().close();
      } else {
        Daemon.start("input", () -> feed(process));
      }
      byte[] output = reader.read(process);
      int exitCode = process.waitFor();
      return new Outcome(exitCode, end.isCompletedExceptionally(), output);
    } finally {
      end.complete(null);
      kill(process);
      process.destroyForcibly().waitFor(); // also closes the pipes
    }
  }

  private void feed(Process process) {
    try (OutputStream pipe = process.getOutputStream()) {
      pipe.write(input);
    } catch (IOException _) {
      // The program has not read all of it.
    }
  }

  private static void kill(Process process) {
    if (process.isAlive()) {
      List<ProcessHandle> children = process.descendants().toList();
      process.toHandle().destroyForcibly();
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }
}
