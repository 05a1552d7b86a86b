package vmft.demo.hosts;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import picocli.CommandLine.Command;
import vmft.cli.JavaCommand;
import vmft.cli.TlsOptions;
import vmft.cluster.Cluster;
import vmft.cluster.VmftProcess;
import vmft.demo.harness.Await;
import vmft.demo.kv.KvWorkload;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.LocalHosts;
import vmft.demo.scenario.Proof;
import vmft.picture.PictureData.Check;
import vmft.replica.ReplicaStatus;

/** {@code vmft demo blackout}: a machine without a disk survives the end of all its hosts. */
@Command(
    name = "blackout",
    description = {
      "See a virtual machine survive the loss of all its hosts, with its memory. Starts a durable"
          + " machine on three local hosts, kills all their processes while clients work, starts"
          + " two hosts again, and proves that nothing was lost.",
      ""
    },
    footer = {
      "",
      "Killed processes lose nothing that they have written. './vmft soak blackout' cuts the power"
          + " of real file systems.",
      "",
      "Exit codes: 0 proved; 1 not proved; 2 wrong usage. Ctrl-C ends all processes."
    },
    mixinStandardHelpOptions = true)
public final class DemoBlackoutCommand extends Demo {
  private static final List<String> HOSTS = List.of("a", "b", "c");
  private static final List<String> REPLICAS = HOSTS.subList(0, 2);
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int CLIENTS = 4;

  /** Before the blackout, at least. */
  private static final int ANSWERS = 400;

  /** The outcome, also printed by {@code --json}. */
  private record Results(boolean verdict, double secondsToAnswer, List<Check> checks)
      implements Result {}

  @Override
  protected Result run() throws IOException, InterruptedException {
    screen().line("Starting six processes. Logs and the hosts' disks go to " + folder());
    try (Cluster network = new Cluster(folder());
        LocalHosts hosts = new LocalHosts(folder(), HOSTS)) {
      hosts.use(arguments -> JavaCommand.of(Cluster.SMALL_JVM, arguments));
      network.startSwitch(false);
      List<String> up =
          List.of("up", "kv", "--durable", "--switch", network.switchAddress().toString());
      powerOn(hosts, HOSTS, up);
      network.networkSwitch().awaitReady(PATIENCE);
      Await.until(() -> isProtected(hosts), PATIENCE, () -> "the machine was not protected");
      printProtected("the guest kv has its data only in memory; two hosts keep its log on disk");
      try (KvWorkload clients =
          KvWorkload.attach(
              network.switchAddress().toSocketAddress(), TlsOptions.usual(), CLIENTS, seed())) {
        clients.awaitGuest();
        screen().heading("%d clients send random requests (seed %d)".formatted(CLIENTS, seed()));
        return blackout(hosts, up, clients.patient(PATIENCE));
      }
    }
  }

  private Result blackout(LocalHosts hosts, List<String> up, KvWorkload clients)
      throws IOException, InterruptedException {
    clients.start();
    int answers = ANSWERS + new Random(seed()).nextInt(ANSWERS);
    Await.until(
        () -> clients.answered() >= answers, PATIENCE, () -> "the machine gave too few answers");
    List<VmftProcess> old = REPLICAS.stream().map(host -> hosts.process(host, "up")).toList();
    hosts.close();
    boolean dead = old.stream().noneMatch(VmftProcess::isAlive);
    printProgress(
        "BLACKOUT after %d answers: all three hosts are killed".formatted(clients.answered()));
    long start = System.nanoTime();
    powerOn(hosts, REPLICAS, up);
    printProgress("two of the hosts start again, and the clients keep asking");
    clients.awaitGuest();
    double seconds = (System.nanoTime() - start) / 1e9;
    int before = clients.answered();
    printProgress(String.format(Locale.ROOT, "the machine answers after %.1f s", seconds));
    Await.until(
        () -> isProtected(hosts) && clients.answered() > before + CLIENTS,
        PATIENCE,
        () -> "the machine was not protected again");
    printProtected("it has a backup again");
    Proof proof = new Proof();
    proof.check(
        dead,
        "no replica outlived the blackout",
        "processes %d and %d are gone".formatted(old.get(0).pid(), old.get(1).pid()));
    clients.stop();
    clients.check(proof);
    screen().heading("Proof");
    proof.checks().forEach(screen()::check);
    printVerdict(
        proof.passed(), "all hosts died at once, and the machine came back with its memory.");
    printNextSteps(
        "find %s -path '*/store-*/*'    # checkpoints and log of both hosts".formatted(folder()));
    return new Results(proof.passed(), seconds, proof.checks());
  }

  private static void powerOn(LocalHosts hosts, List<String> names, List<String> up)
      throws IOException {
    for (String host : names) {
      hosts.start(host, List.of("host"));
    }
    for (String host : REPLICAS) {
      hosts.start(host, up);
    }
  }

  private static boolean isProtected(LocalHosts hosts) {
    return REPLICAS.stream()
        .allMatch(
            host ->
                hosts.process(host, "up").status().filter(ReplicaStatus::isProtected).isPresent());
  }
}
