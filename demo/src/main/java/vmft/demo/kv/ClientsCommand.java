package vmft.demo.kv;

import static vmft.demo.scenario.Demo.text;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.ExitStatus;
import vmft.cli.Ranges;
import vmft.cli.Subcommand;
import vmft.cli.TlsOptions;
import vmft.cluster.ClusterException;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Screen;

/** {@code vmft clients}: the demo's clients, for a machine that was started by hand. */
@Command(
    name = "clients",
    description =
        "Send random requests to the guest kv, and check its answers. The guest must be fresh: the"
            + " check does not know what others have stored.")
public final class ClientsCommand extends Subcommand {
  @Option(
      names = "--switch",
      paramLabel = "HOST:PORT",
      defaultValue = "127.0.0.1:7100",
      description = "Address of the switch (default ${DEFAULT-VALUE}).")
  private HostAndPort switchAddress;

  @Option(
      names = "--seconds",
      paramLabel = "N",
      defaultValue = "30",
      description = "How long to send requests, 1 to 3600 (default ${DEFAULT-VALUE}).")
  private int seconds;

  @Option(
      names = "--clients",
      paramLabel = "N",
      defaultValue = "4",
      description =
          "Number of clients, 1 to " + KvWorkload.MAX_CLIENTS + " (default ${DEFAULT-VALUE}).")
  private int clients;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Random seed for the requests (default: random).")
  private Long seed;

  @Option(
      names = "--history",
      paramLabel = "FILE",
      description = "Save all requests and answers, for 'vmft check'.")
  private Path history;

  @Mixin private TlsOptions tls;

  @Override
  public Integer call() throws InterruptedException {
    Ranges.require("--seconds", seconds, 1, 3600);
    Ranges.require("--clients", clients, 1, KvWorkload.MAX_CLIENTS);
    long chosenSeed = seed == null ? ThreadLocalRandom.current().nextInt(1_000_000) : seed;
    try (KvWorkload workload =
        KvWorkload.attach(switchAddress, tls.settings(), clients, chosenSeed)) {
      Screen screen = Screen.stdout();
      workload.start();
      for (int second = 1; second <= seconds; second++) {
        int before = workload.answers().count();
        TimeUnit.SECONDS.sleep(1);
        screen.status(line(second, before, workload));
      }

      Proof proof = new Proof();
      workload.savingTo(history).check(proof);
      proof.checks().forEach(screen::check);
      return (proof.passed() ? ExitStatus.OK : ExitStatus.FAILED).code();
    } catch (IOException | ClusterException e) {
      throw new VmftException(Failure.UNREACHABLE, e.getMessage(), e);
    }
  }

  private static String line(int second, int answersBefore, KvWorkload workload) {
    int answers = workload.answers().count() - answersBefore;
    double millis = workload.answers().longestPauseMillis(System.nanoTime() - 1_000_000_000);
    String pause = answers == 0 ? "no answers" : text("longest pause %4.0f ms", millis);
    int retries = workload.history().retries();
    return "%4d s  %4d requests/s  %s  %d retries so far"
        .formatted(second, answers, pause, retries);
  }
}
