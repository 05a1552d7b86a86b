package vmft.host.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.commons.io.input.ProxyInputStream;
import org.apache.commons.io.output.ProxyOutputStream;
import vmft.core.Daemon;
import vmft.core.Folders;

/** One process of restic. It is killed if it makes no progress, as with a share that hangs. */
final class Restic implements AutoCloseable {
  /** The longest time without a byte. restic itself repeats a request for about a minute. */
  private static final Duration STALL = Duration.ofMinutes(10);

  /** The same for a command that prints little while it rewrites the repository. */
  private static final Duration LONG_STALL = Duration.ofHours(6);

  private static final int MAX_ERROR_BYTES = 64 << 10;
  private static final int NOT_FOUND = 127;

  private static final List<String> LOW_PRIORITY = List.of("nice", "-n19", "ionice", "-t", "-n7");

  /**
   * Passes the input on, and kills restic unless the file $0 exists at its end. Otherwise restic
   * would store what a dying host has sent so far as a whole archive.
   */
  private static final String GUARD = "{ cat; [ -e \"$0\" ] || kill -KILL 0; } | \"$@\" >/dev/null";

  private final Map<String, String> variables;
  private final Path folder = Files.createTempDirectory("vmft-restic");
  private final Process process;
  private volatile long movedAt = System.nanoTime();
  private volatile boolean hasStalled;

  /** restic has failed, and has repeated what was worth it. */
  static final class Failed extends IOException {
    private static final long serialVersionUID = 1L;

    Failed(String why) {
      super(why);
    }
  }

  private Restic(
      Map<String, String> variables, boolean takesInput, Duration stall, List<String> arguments)
      throws IOException {
    this.variables = variables;
    List<String> line = new ArrayList<>(LOW_PRIORITY);
    if (takesInput) {
      line.addAll(List.of("setsid", "--wait", "sh", "-c", GUARD, wholeMark().toString()));
    }
    line.addAll(List.of("restic", "--no-cache")); // a cache would hide damage
    line.addAll(arguments);
    ProcessBuilder builder = new ProcessBuilder(line).redirectError(errors().toFile());
    builder.environment().keySet().removeIf(it -> it.startsWith("RESTIC_"));
    builder.environment().putAll(variables);
    builder.environment().put("TZ", "UTC");
    process = builder.start();
    if (!takesInput) {
      process.getOutputStream().close();
    }
    Daemon.start("restic", () -> killAfter(stall));
  }

  static Restic start(Map<String, String> variables, List<String> arguments) throws IOException {
    return new Restic(variables, false, STALL, arguments);
  }

  static Restic startLong(Map<String, String> variables, List<String> arguments)
      throws IOException {
    return new Restic(variables, false, LONG_STALL, arguments);
  }

  static Restic startWithInput(Map<String, String> variables, List<String> arguments)
      throws IOException {
    return new Restic(variables, true, STALL, arguments);
  }

  private Path errors() {
    return folder.resolve("errors");
  }

  private Path wholeMark() {
    return folder.resolve("whole");
  }

  private void killAfter(Duration stall) {
    try {
      while (!process.waitFor(stall.dividedBy(10))) {
        if (System.nanoTime() - movedAt > stall.toNanos()) {
          hasStalled = true;
          kill();
        }
      }
    } catch (InterruptedException _) {
      kill();
    }
  }

  private void kill() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly();
  }

  /** Returns the input. Only closing it says that it is whole. */
  OutputStream input() {
    return new ProxyOutputStream(process.getOutputStream()) {
      @Override
      protected void afterWrite(int bytes) {
        movedAt = System.nanoTime();
      }

      @Override
      public void close() throws IOException {
        flush();
        Files.createFile(wholeMark());
        super.close();
      }

      @Override
      protected void handleIOException(IOException e) throws IOException {
        finish(); // its end has broken the pipe
        throw e;
      }
    };
  }

  /** Returns the output. A failure of restic takes the place of its end. */
  InputStream output() {
    return new ProxyInputStream(process.getInputStream()) {
      @Override
      protected void afterRead(int bytes) throws IOException {
        movedAt = System.nanoTime();
        if (bytes < 0) {
          finish();
        }
      }
    };
  }

  /**
   * Waits for the end.
   *
   * @throws Failed with one line without a secret, if restic has failed
   */
  void finish() throws IOException {
    int code;
    try {
      code = process.waitFor();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
    if (hasStalled) {
      throw new Failed("the repository does not answer");
    } else if (code == NOT_FOUND) {
      throw new Failed("restic is missing; install it: sudo apt-get install restic");
    } else if (code != 0) {
      throw new Failed("restic says: " + complaint(code));
    }
  }

  /** Returns restic's last fatal error, or else its first line. */
  private String complaint(int code) throws IOException {
    List<String> lines;
    try (InputStream errors = Files.newInputStream(errors())) {
      lines = new String(errors.readNBytes(MAX_ERROR_BYTES), UTF_8).strip().lines().toList();
    }
    String line =
        lines.reversed().stream()
            .filter(it -> it.startsWith("Fatal: "))
            .findFirst()
            .or(() -> lines.stream().findFirst())
            .orElse("exit code " + code)
            .replace("Fatal: ", "")
            .replaceAll("[0-9a-f]{64}\\S*", "...");
    for (Map.Entry<String, String> variable : variables.entrySet()) {
      if (variable.getKey().matches(".*(PASS|SECRET|KEY|TOKEN|SAS).*")
          && variable.getValue().length() > "password".length()) {
        line = line.replace(variable.getValue(), "***");
      }
    }
    return withoutLogin(line).replaceAll("\\p{Cc}", "?");
  }

  /** Hides the password in each URL of a text. */
  static String withoutLogin(String text) {
    return text.replaceAll("(://[^/:@\\s]*):\\S*@", "$1:***@");
  }

  @Override
  public void close() throws IOException {
    kill();
    Folders.delete(folder);
  }
}
