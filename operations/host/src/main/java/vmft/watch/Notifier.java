package vmft.watch;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.core.Daemon;
import vmft.core.Subprocess;

/** Runs the operator's command for each event, one after the other, so that messages keep order. */
public final class Notifier implements Consumer<MachineEvent>, AutoCloseable {
  /** The most events that may wait, which is more than a failure of all hosts causes. */
  private static final int MAX_WAITING = 100;

  /** A mail server may take some seconds. A command that hangs must not stop later alarms. */
  public static final Duration PATIENCE = Duration.ofSeconds(30);

  private final String command;
  private final Duration patience;
  private final Consumer<String> notes;
  private final ThreadPoolExecutor thread =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_WAITING),
          Daemon.threads("on-event"));

  /**
   * @param command for the shell
   * @param patience after which a command is killed
   * @param notes receives one line for each command that fails
   */
  public Notifier(String command, Duration patience, Consumer<String> notes) {
    this.command = command;
    this.patience = patience;
    this.notes = notes;
  }

  @Override
  public void accept(MachineEvent event) {
    try {
      thread.execute(() -> run(event));
    } catch (RejectedExecutionException e) {
      notes.accept("--on-event: too many events wait, so this one is dropped: " + event.text());
    }
  }

  private void run(MachineEvent event) {
    try {
      // The output goes to stderr, because stdout may be for programs.
      ProcessBuilder shell =
          new ProcessBuilder("sh", "-c", "exec >&2\n" + command)
              .redirectOutput(Redirect.DISCARD)
              .redirectError(Redirect.INHERIT);
      shell
          .environment()
          .putAll(
              Map.of(
                  "VMFT_EVENT", event.kind().toString(),
                  "VMFT_MACHINE", event.machine(),
                  "VMFT_TEXT", event.text()));
      Subprocess.Outcome outcome = new Subprocess(shell).within(patience).run();
      if (outcome.timedOut()) {
        notes.accept(
            "--on-event: the command was killed, because it took more than %d s for: %s"
                .formatted(patience.toSeconds(), event.text()));
      } else if (!outcome.succeeded()) {
        notes.accept(
            "--on-event: the command failed with exit code %d for: %s"
                .formatted(outcome.exitCode(), event.text()));
      }
    } catch (IOException e) {
      notes.accept("--on-event: cannot run a shell: " + e.getMessage());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Kills a running command. */
  @Override
  public void close() {
    thread.shutdownNow();
  }
}
