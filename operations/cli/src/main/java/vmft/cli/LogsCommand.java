package vmft.cli;

import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.console.netty.ConsoleClient;

/** Prints what a guest has written to its console. */
@Command(
    name = "logs",
    description = {
      "Print the latest console output of a running machine.",
      "",
      "Its replicas keep the last 256 KiB."
    })
final class LogsCommand extends Subcommand {
  private static final int PATIENCE_SECONDS = 30;

  @Parameters(paramLabel = "NAME", description = "Name of the machine, or its beginning.")
  private String name;

  @Option(
      names = {"--follow", "-f"},
      description = "Keep printing, also after a takeover.")
  private boolean follow;

  @Mixin private TlsOptions tls;

  private Optional<ConsoleScreen> otherScreen = Optional.empty();

  /** For a process that does not have the user's output. */
  void printOn(ConsoleScreen screen) {
    otherScreen = Optional.of(screen);
  }

  @Override
  public Integer call() throws InterruptedException {
    ConsoleScreen screen =
        otherScreen.orElseGet(() -> new ConsoleScreen(System.out, System.err, follow));
    try (ConsoleTarget replicas = ConsoleTarget.find(List.of(name), tls.machines(this::note));
        ConsoleClient client = replicas.attach(screen)) {
      screen.awaitEnd(client, replicas.addresses(), PATIENCE_SECONDS);
    }
    return ExitStatus.OK.code();
  }
}
