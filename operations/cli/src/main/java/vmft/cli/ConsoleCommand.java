package vmft.cli;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.cli.terminal.Terminal;
import vmft.console.netty.ConsoleClient;
import vmft.core.Daemon;

/** Connects this terminal to a running machine, whichever replica is live. */
@Command(
    name = "console",
    description = {
      "Connect this terminal to the console of a running machine.",
      "It stays connected after a takeover; with addresses, name both replicas. Ctrl-] quits.",
    })
final class ConsoleCommand extends Subcommand {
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

  @Mixin private TlsOptions tls;

  @Override
  public Integer call() throws InterruptedException {
    try (ConsoleTarget replicas = ConsoleTarget.find(target, tls.machines(this::note));
        Terminal terminal = Terminal.raw()) {
      ConsoleScreen session = new ConsoleScreen(terminal.isTerminal());
      try (ConsoleClient client = replicas.attach(session)) {
        Daemon.start("console-input", () -> forwardInput(client, session));
        session.awaitEnd(client, replicas.addresses(), patienceSeconds);
      }
    }
    return ExitStatus.OK.code();
  }

  private void forwardInput(ConsoleClient client, ConsoleScreen session) {
    if (session.forwardInput(client::type)) {
      session.quit();
    } else if (lingerSeconds != null) {
      session.quitWhenSilent(lingerSeconds);
    }
  }
}
