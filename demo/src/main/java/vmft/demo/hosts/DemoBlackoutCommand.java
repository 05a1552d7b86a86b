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
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Preset;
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
public final class DemoBlackoutCommand extends Preset {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int CLIENTS = 4;

  /** The least number of answers before the blackout. */
  private static final int ANSWERS = 400;

  @Mixin private ArchitectureOption arch;

  private KvWorkload clients;

  /** Whether the replicas were gone when the hosts returned. */
  private Check ended;

  @Override
  protected HostGroup.Site site() {
    return HostGroup.Site.LOOPBACK;
  }

  @Override
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    hosts.use(arguments -> JavaCommand.of(Cluster.SMALL_JVM, arguments));
    HostAndPort network = hosts.startSwitch();
    hosts
        .startAll()
        .up("a", List.of(arch.guest("kv"), "--name=kv", "--durable", "--switch=" + network));
    screen.announceProtection(
        "the guest kv has its data only in memory; two hosts keep its log on disk");
    clients = keep(KvWorkload.attach(network, hosts.tls(), CLIENTS, seed)).patient(PATIENCE);
    screen.heading(CLIENTS + " clients send random requests");
    clients.start();
    return proof -> {
      proof.add(ended);
      clients.check(proof);
    };
  }

  @Override
  protected Faults faults() {
    return Faults.inTurn(this::blackout);
  }

  private void blackout() throws IOException, InterruptedException {
    clients.awaitAnswers(ANSWERS + random.nextInt(ANSWERS), PATIENCE);
    Checkup machine = hosts.awaitProtection();
    List<Long> old =
        Stream.of(machine.holder(), machine.backup())
            .map(it -> it.orElseThrow().process())
            .toList();
    hosts.cutPower();
    ended =
        new Check(
            old.stream().allMatch(pid -> ProcessHandle.of(pid).isEmpty()),
            "no replica outlived the blackout",
            "processes %d and %d are gone".formatted(old.get(0), old.get(1)));
    screen.progress(
        "BLACKOUT after %d answers: all three hosts are killed", clients.answers().count());
    long start = System.nanoTime();
    hosts.boot(machine.machine().holder().host());
    hosts.boot(machine.machine().backup().orElseThrow().host());
    screen.progress("two of the hosts start again, and the clients keep asking");
    clients.awaitGuest();
    double seconds = secondsSince(start);
    figures.put("secondsToAnswer", seconds);
    screen.progress("the machine answers after %.1f s", seconds);
    hosts.awaitHolder("kv", "the machine got no backup", ReplicaStatus::isProtected);
    clients.awaitAnswers(CLIENTS + 1, PATIENCE);
    screen.announceProtection("it has a backup again");
  }

  @Override
  protected String claim(Proof proof) {
    return "all hosts died at once, and the machine came back with its memory.";
  }

  @Override
  protected List<String> nextSteps() {
    return List.of(
        "find %s -path '*/store-*/*'    # checkpoints and log of both hosts".formatted(folder));
  }
}
