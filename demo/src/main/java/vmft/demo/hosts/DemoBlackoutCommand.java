package vmft.demo.hosts;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import vmft.channel.HostAndPort;
import vmft.cli.JavaCommand;
import vmft.cluster.Cluster;
import vmft.cluster.HostGroup;
import vmft.demo.kv.KvWorkload;
import vmft.demo.scenario.ArchitectureOption;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Proof;
import vmft.host.commands.Checkup;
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
      "Killed processes lose nothing that they have written. '${vmft} soak blackout' cuts the power"
          + " of real file systems."
    })
public final class DemoBlackoutCommand extends Demo {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int CLIENTS = 4;

  /** The least number of answers before the blackout. */
  private static final int ANSWERS = 400;

  @Mixin private ArchitectureOption arch;

  /** The outcome, also printed by {@code --json}. */
  private record Results(boolean verdict, double secondsToAnswer, List<Check> checks)
      implements Result {}

  @Override
  protected Result run() throws IOException, InterruptedException {
    try (HostGroup hosts = new HostGroup(folder, HostGroup.Site.LOOPBACK)) {
      hosts.use(arguments -> JavaCommand.of(Cluster.SMALL_JVM, arguments));
      HostAndPort network = hosts.startSwitch();
      hosts
          .startAll()
          .up("a", List.of(arch.guest("kv"), "--name=kv", "--durable", "--switch=" + network));
      screen.announceProtection(
          "the guest kv has its data only in memory; two hosts keep its log on disk");
      try (KvWorkload clients = KvWorkload.attach(network, hosts.tls(), CLIENTS, seed)) {
        screen.heading(CLIENTS + " clients send random requests");
        return blackout(hosts, clients.patient(PATIENCE));
      }
    }
  }

  private Result blackout(HostGroup hosts, KvWorkload clients)
      throws IOException, InterruptedException {
    clients.start();
    clients.awaitAnswers(ANSWERS + random.nextInt(ANSWERS), PATIENCE);
    Checkup machine = hosts.awaitProtection();
    List<Long> old =
        Stream.of(machine.holder(), machine.backup())
            .map(it -> it.orElseThrow().process())
            .toList();
    hosts.cutPower();
    boolean dead = old.stream().allMatch(pid -> ProcessHandle.of(pid).isEmpty());
    screen.progress(
        "BLACKOUT after %d answers: all three hosts are killed", clients.answers().count());
    long start = System.nanoTime();
    hosts.boot(machine.machine().holder().host());
    hosts.boot(machine.machine().backup().orElseThrow().host());
    screen.progress("two of the hosts start again, and the clients keep asking");
    clients.awaitGuest();
    double seconds = secondsSince(start);

    screen.progress("the machine answers after %.1f s", seconds);
    hosts.awaitHolder("kv", "the machine got no backup", ReplicaStatus::isProtected);
    clients.awaitAnswers(CLIENTS + 1, PATIENCE);
    screen.announceProtection("it has a backup again");
    Proof proof = new Proof();
    proof.check(
        dead,
        "no replica outlived the blackout",
        "processes %d and %d are gone".formatted(old.get(0), old.get(1)));

    clients.check(proof);
    screen.conclude(proof, "all hosts died at once, and the machine came back with its memory.");
    screen.nextSteps(
        "find %s -path '*/store-*/*'    # checkpoints and log of both hosts".formatted(folder));
    return new Results(proof.passed(), seconds, proof.checks());
  }
}
