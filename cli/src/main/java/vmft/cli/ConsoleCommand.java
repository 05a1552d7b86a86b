package vmft.cli;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.RejectedExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import vmft.cli.terminal.Terminal;
import vmft.console.netty.ConsoleClient;
import vmft.core.Daemon;

/** Connects this terminal to a running machine, whichever replica is live. */
@Command(
    name = "console",
    description = {
      "Connect this terminal to the console of a running machine.",
      "It stays connected after a takeover; with addresses, name both replicas. Ctrl-] quits.",
    },
    mixinStandardHelpOptions = true)
final class ConsoleCommand implements Callable<Integer> {
  private static final byte QUIT_KEY = 0x1d; // Ctrl-]
  private static final int CHUNK_BYTES = 1024;

  @Parameters(
      arity = "1..*",
      split = ",",
      paramLabel = "NAME|HOST:PORT",
      description = "The name of a machine, or the --console-listen address of each replica.")
  private List<String> target;

  @Option(
      names = "--patience",
      paramLabel = "SECONDS",
      defaultValue = "30",
      description = "Give up if no replica answers for this long (default ${DEFAULT-VALUE}).")
  private int patienceSeconds;

  @Option(
      names = "--linger",
      paramLabel = "SECONDS",
      description =
          "After the end of piped input, quit once the guest has printed nothing for this long"
              + " (default: wait until the machine is switched off).")
  private Integer lingerSeconds;

  /** The process of the command that has started this one, and may be killed. */
  @Option(names = "--stop-with", hidden = true)
  private Long parent;

  @Mixin private TlsOptions tls;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws InterruptedException {
    try (ConsoleTarget replicas = ConsoleTarget.find(target, tls.settings(), spec);
        Terminal terminal = Terminal.raw()) {
      ConsoleScreen session = new ConsoleScreen(terminal.isTerminal(), true);
      if (terminal.isTerminal()) {
        session.note("Ctrl-] quits");
      }
      if (parent != null) {
        ProcessHandle.of(parent)
            .ifPresentOrElse(
                it -> Daemon.start("parent-watcher", () -> quitAfter(it, session)), session::quit);
      }
      try (ConsoleClient client = replicas.attach(session)) {
        Daemon.start("console-input", () -> forwardInput(client, session, terminal.isTerminal()));
        session.awaitEnd(client, replicas.addresses(), patienceSeconds);
      }
    }
    return ExitStatus.OK.code();
  }

  private static void quitAfter(ProcessHandle process, ConsoleScreen session) {
    var unused = process.onExit().join();
    session.quit();
  }

  private void forwardInput(ConsoleClient client, ConsoleScreen session, boolean terminal) {
    try {
      byte[] chunk = new byte[CHUNK_BYTES];
      for (int length = System.in.read(chunk); length >= 0; length = System.in.read(chunk)) {
        int end = terminal ? indexOfQuitKey(chunk, length) : length;
        session.unaccepted.acquire(end);
        client.type(Arrays.copyOf(chunk, end));
        if (end < length) {
          session.quit();
          return;
        }
      }
      if (lingerSeconds != null) {
        session.unaccepted.acquire(ConsoleScreen.MAX_UNACCEPTED);
        session.quitWhenSilent(lingerSeconds);
      }
    } catch (IOException e) {
      session.note("cannot read stdin: " + e.getMessage() + "; input is no longer forwarded");
    } catch (RejectedExecutionException e) {
      // the session has ended
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static int indexOfQuitKey(byte[] chunk, int length) {
    for (int i = 0; i < length; i++) {
      if (chunk[i] == QUIT_KEY) {
        return i;
      }
    }
    return length;
  }
}
