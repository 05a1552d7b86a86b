package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import vmft.core.Daemon;
import vmft.tls.TlsSettings;

/** A replica process that can be killed, frozen and thawed. */
final class ReplicaProcess {
  private final Process process;
  private final CompletableFuture<String> firstLine;

  ReplicaProcess(ArbiterGroup group, String id, Path directory) {
    try {
      List<String> command = javaCommand();
      command.addAll(List.of(Main.class.getName(), group.toString(), id, directory.toString()));
      process = new ProcessBuilder(command).redirectErrorStream(true).start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    BufferedReader output = process.inputReader(UTF_8);
    firstLine = CompletableFuture.supplyAsync(() -> readLine(output), Daemon.executor("test"));
  }

  /**
   * The launcher's options name its AOT cache, which halves the work of a start. It is valid if the
   * launcher's class path comes first.
   */
  private static List<String> javaCommand() {
    String options = System.getenv().getOrDefault("VMFT_JAVA_OPTS", "-XX:+UseSerialGC");
    String libraries = System.getenv().getOrDefault("VMFT_CLASSPATH", "") + ":";
    List<String> command = new ArrayList<>();
    command.add(ProcessHandle.current().info().command().orElse("java"));
    command.addAll(List.of(options.strip().split("\\s+")));
    command.addAll(List.of("-Xmx128m", "-XX:TieredStopAtLevel=1"));
    // The libraries have a logger, too.
    command.add("-Dslf4j.provider=org.slf4j.nop.NOPServiceProvider");
    command.add("-Dslf4j.internal.verbosity=WARN");
    command.addAll(List.of("-cp", libraries + System.getProperty("java.class.path")));
    return command;
  }

  void awaitReady() throws Exception {
    String line = firstLine.get(120, TimeUnit.SECONDS);
    if (!Main.READY.equals(line)) {
      throw new IllegalStateException("replica did not become ready; its output: " + line);
    }
  }

  /** Sends SIGKILL and waits for the process to end. */
  void kill() throws InterruptedException {
    process.destroyForcibly().waitFor();
  }

  void freeze() throws Exception {
    signal("STOP");
  }

  void thaw() throws Exception {
    signal("CONT");
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /** Uses the shell's built-in kill; not every system has the program. */
  private void signal(String name) throws Exception {
    new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid()).start().waitFor();
  }

  private static String readLine(BufferedReader output) {
    try {
      return output.readLine();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Runs a replica until stdin is closed, which also happens when the parent process ends. */
  static final class Main {
    static final String READY = "ready";

    private Main() {}

    public static void main(String[] args) throws IOException, InterruptedException {
      try (ArbiterServer server =
          ArbiterServer.start(
              ArbiterGroup.parse(args[0]), TlsSettings.LOCAL_ONLY, args[1], Path.of(args[2]))) {
        Thread announcer = new Thread(() -> announce(server));
        announcer.setDaemon(true);
        announcer.start();
        while (System.in.read() >= 0) {
          // Wait for the end of the input.
        }
      } catch (ArbiterServer.StartException e) {
        System.out.println(e.getMessage());
        System.exit(1);
      }
    }

    private static void announce(ArbiterServer server) {
      try {
        if (server.awaitReady(Duration.ofMinutes(1))) {
          System.out.println(READY);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
