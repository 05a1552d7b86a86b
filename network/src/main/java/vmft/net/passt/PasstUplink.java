package vmft.net.passt;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.net.Publication;
import vmft.net.netty.SwitchServer;

/** Connects the switch to this host's network through passt, and restarts passt if it dies. */
public final class PasstUplink implements AutoCloseable {
  private static final long RESTART_DELAY_MILLIS = 500;

  private final String program;
  private final List<Publication> publications;
  private final SwitchServer server;
  private final Consumer<String> notes;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread watcher = new Thread(this::watch, "passt-watcher");
  private volatile PasstProcess passt;

  /** Null while passt runs. */
  private volatile String fault;

  private PasstUplink(
      String program, List<Publication> publications, SwitchServer server, Consumer<String> notes)
      throws IOException, InterruptedException {
    this.program = program;
    this.publications = List.copyOf(publications);
    this.server = server;
    this.notes = notes;
    this.passt = startPasst();
  }

  /** The installed passt; empty if there is none on the PATH. */
  public static Optional<Path> find() {
    String path = Optional.ofNullable(System.getenv("PATH")).orElse("");
    return Stream.of(path.split(":"))
        .filter(folder -> !folder.isEmpty())
        .map(folder -> Path.of(folder, "passt"))
        .filter(Files::isExecutable)
        .findFirst();
  }

  /**
   * Starts passt and waits until it is connected to the switch.
   *
   * @param notes receives one line when passt dies and when it is back, on another thread
   * @throws IOException if passt does not start; one line for the user
   */
  public static PasstUplink start(
      Path program, List<Publication> publications, SwitchServer server, Consumer<String> notes)
      throws IOException, InterruptedException {
    PasstUplink uplink = new PasstUplink(program.toString(), publications, server, notes);
    uplink.watcher.setDaemon(true);
    uplink.watcher.start();
    return uplink;
  }

  private PasstProcess startPasst() throws IOException, InterruptedException {
    return PasstProcess.start(program, publications, server);
  }

  private void watch() {
    try {
      int exitCode = passt.awaitExit();
      while (closed.getCount() > 0) {
        fault = "passt has exited with code " + exitCode;
        notes.accept(
            "passt exited with code " + exitCode + "; its connections are lost. Restarting it.");
        if (restart()) {
          exitCode = passt.awaitExit();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Retries until passt runs again. False if the uplink was closed first. */
  private boolean restart() throws InterruptedException {
    String lastError = "";
    while (!closed.await(RESTART_DELAY_MILLIS, TimeUnit.MILLISECONDS)) {
      try {
        passt = startPasst();
        if (closed.getCount() == 0) {
          passt.close(); // close() may have seen only the previous process
        }
        fault = null;
        notes.accept("passt is running again.");
        return true;
      } catch (IOException e) {
        if (!lastError.equals(e.getMessage())) {
          lastError = e.getMessage();
          fault = lastError;
          notes.accept(lastError + " Retrying.");
        }
      }
    }
    return false;
  }

  /** Why passt does not run now, in one line. */
  public Optional<String> fault() {
    return Optional.ofNullable(fault);
  }

  /** The current process, or the last one. */
  PasstProcess passt() {
    return passt;
  }

  @Override
  public void close() {
    closed.countDown();
    passt.close();
    try {
      watcher.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Like {@link #find}, but says how to install a missing program. */
  public static Path program() {
    return find()
        .orElseThrow(
            () ->
                new VmftException(
                    Failure.MISSING,
                    "passt is not installed; on Debian, run: sudo apt-get install passt"));
  }
}
