package vmft.cli;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.cli.terminal.Terminal;
import vmft.core.Daemon;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.mail.GuestCommand;

/** Runs a command in a service of a running machine. */
@Command(
    name = "exec",
    description = {
      "Run a command in a service of a running machine.",
      "",
      "It has this command's input, output and exit code, and continues through a takeover."
    },
    footer = {
      "",
      "Examples:",
      "  ${vmft} exec shop -- sh",
      "  ${vmft} exec blog --service db -- pg_dump -U postgres >backup.sql"
    })
final class ExecCommand extends Subcommand {
  /** The exit code of a process that SIGPIPE has ended. */
  private static final int BROKEN_PIPE = 128 + 13;

  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the machine.")
  private String name;

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "-- COMMAND",
      description = "The program and its arguments.")
  private List<String> command;

  @Option(
      names = "--service",
      paramLabel = "NAME",
      description = "The service of a Compose file (default: the only one).")
  private String service;

  @Option(
      names = "--user",
      paramLabel = "USER[:GROUP]",
      description = "Run it as this user (default: that of the service).")
  private String user;

  @Option(
      names = "--machine",
      description =
          "Run it outside the containers instead, in the folder of the volume. That also works while no service runs.")
  private boolean outside;

  @Mixin private TlsOptions tls;

  private Runner runner = (route, words) -> run(name, route, words);

  /** What happens once the service is found. Returns the exit code. */
  @FunctionalInterface
  interface Runner {
    int run(GuestCommand.Route route, List<String> words) throws InterruptedException;
  }

  /**
   * Leaves the command to another runner, because this process does not have the user's input and
   * output.
   */
  void leaveTo(Runner other) {
    runner = other;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (outside && (service != null || user != null)) {
      throw VmftException.badInput("--machine cannot be combined with --service or --user");
    }
    return new ServiceAccess(name, service, outside, tls.machines(this::note))
        .with((route, chosen) -> {
          List<String> words =
              new ArrayList<>(
                  outside
                      ? List.of("machine")
                      : List.of("exec", chosen, Objects.toString(user, "")));
          words.addAll(command);
          return runner.run(route, words);
        });
  }

  static int run(String name, GuestCommand.Route route, List<String> words)
      throws InterruptedException {
    GuestCommand.Window window =
        Terminal.isTerminal(0) && Terminal.isTerminal(1)
            ? Terminal.window()
            : GuestCommand.Window.NONE;
    try (Terminal terminal = window.equals(GuestCommand.Window.NONE) ? null : Terminal.raw()) {
      GuestCommand running = GuestCommand.start(route, window, words);
      Thread hangUp = new Thread(running::close, "exec-end");
      Runtime.getRuntime().addShutdownHook(hangUp);
      Daemon.start("exec-input", () -> forwardInput(running));
      try {
        return running.readInto(
            new FileOutputStream(FileDescriptor.out), new FileOutputStream(FileDescriptor.err));
      } finally {
        running.close();
        forget(hangUp);
      }
    } catch (IOException e) {
      if ("Broken pipe".equals(e.getMessage())) {
        return BROKEN_PIPE;
      }
      throw new VmftException(Failure.UNREACHABLE, "%s: %s".formatted(name, e.getMessage()), e);
    }
  }

  private static void forget(Thread hook) {
    try {
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      // the process is ending
    }
  }

  private static void forwardInput(GuestCommand running) {
    try {
      running.writeFrom(System.in);
    } catch (IOException | InterruptedException | VmftException e) {
      running
          .close(); // it must not take a part of its input for the whole; the reader reports this
    }
  }
}
