package vmft.cli.terminal;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import vmft.core.Subprocess;
import vmft.mail.GuestCommand;

/** The terminal at stdin, in raw mode until closed or until the process exits. */
public final class Terminal implements AutoCloseable {
  /**
   * Discards pending input first: an answer to a guest's last query would otherwise appear in the
   * user's shell. Reading ends after 0.1 s without input. It cannot even begin if a thread of this
   * process is still waiting for input; that thread then takes the answer.
   */
  private static final String RESTORE =
      "stty min 0 time 1; timeout --foreground 0.3 head -c 65536 >/dev/null; stty \"$0\"";

  private final Optional<String> settings;
  private final Thread atExit = new Thread(this::restore, "terminal");

  private Terminal(Optional<String> settings) {
    this.settings = settings;
  }

  /**
   * Switches the terminal to raw mode. Output still gets its carriage returns, because small guests
   * rely on the terminal for them. Does nothing if stdin is a file or a pipe.
   */
  public static Terminal raw() {
    Terminal terminal = new Terminal(run("stty", "-g"));
    if (terminal.isTerminal()) {
      Runtime.getRuntime().addShutdownHook(terminal.atExit);
      run("stty", "raw", "-echo", "opost", "onlcr");
    }
    return terminal;
  }

  /** Whether this file descriptor is a terminal. System.console() cannot tell for stdout alone. */
  public static boolean isTerminal(int descriptor) {
    try {
      String target = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor)).toString();
      return target.startsWith("/dev/pts/") || target.startsWith("/dev/tty");
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }

  /** The size of the terminal at stdin, or the usual one if it has none. */
  public static GuestCommand.Window window() {
    String[] size =
        run("stty", "size")
            .filter(it -> it.matches("[1-9]\\d{0,3} [1-9]\\d{0,3}"))
            .orElse("24 80")
            .split(" ", 2);
    return new GuestCommand.Window(Integer.parseInt(size[0]), Integer.parseInt(size[1]));
  }

  public boolean isTerminal() {
    return settings.isPresent();
  }

  private void restore() {
    settings.ifPresent(saved -> run("sh", "-c", RESTORE, saved));
  }

  /** Runs a command on this terminal and returns its output; empty if it fails. */
  private static Optional<String> run(String... command) {
    try {
      ProcessBuilder program =
          new ProcessBuilder(command)
              .redirectInput(Redirect.INHERIT)
              .redirectError(Redirect.DISCARD);
      return Optional.of(new Subprocess(program).run().ofSuccess());
    } catch (IOException e) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    if (isTerminal()) {
      restore();
      Runtime.getRuntime().removeShutdownHook(atExit);
    }
  }
}
