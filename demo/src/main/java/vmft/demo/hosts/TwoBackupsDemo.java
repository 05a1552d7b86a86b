package vmft.demo.hosts;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import vmft.channel.HostAndPort;
import vmft.cli.JavaCommand;
import vmft.cluster.Cluster;
import vmft.cluster.HostGroup;
import vmft.demo.kv.KvWorkload;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Screen;
import vmft.host.records.MachineRecord;
import vmft.picture.PictureData.Check;

/** {@code vmft demo --backups 2}: a machine loses its primary, and then the one that took over. */
public record TwoBackupsDemo(Path folder, Screen screen, String guest, int clientCount, long seed) {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  /** The number of answers to wait for before the first failure, and after the second one. */
  private static final int ANSWERS = 400;

  /** The outcome, also printed by {@code --json}. */
  private record Results(boolean verdict, double longestPauseMillis, List<Check> checks)
      implements Demo.Result {}

  public Demo.Result run() throws IOException, InterruptedException {
    try (HostGroup hosts = new HostGroup(folder, HostGroup.Site.LOOPBACK, FiveHosts.NAMES)) {
      hosts.use(arguments -> JavaCommand.of(Cluster.SMALL_JVM, arguments));
      screen.progress("five hosts start");
      HostAndPort network = hosts.startSwitch();
      hosts.startAll().up("a", List.of(guest, "--name=kv", "--backups=2", "--switch=" + network));
      screen.announceProtection("the primary and two backups are in step");
      try (KvWorkload clients = KvWorkload.attach(network, hosts.tls(), clientCount, seed)) {
        screen.heading(clientCount + " clients send random requests to the guest kv");
        return killTwo(new FiveHosts(hosts, new Random(seed)), clients.patient(PATIENCE));
      }
    }
  }

  private Demo.Result killTwo(FiveHosts five, KvWorkload clients)
      throws IOException, InterruptedException {
    clients.start();
    clients.awaitAnswers(ANSWERS + five.random().nextInt(ANSWERS), PATIENCE);
    MachineRecord first = five.awaitFullProtection();
    long start = System.nanoTime();
    MachineRecord second = killPrimary(five, first);
    clients.awaitAnswers(clientCount + 1, PATIENCE);
    // On a very busy computer, the winner may have given the other backup up.
    five.hosts().awaitStatus(it -> it.health().toleratedFailures() > 0);
    MachineRecord third = killPrimary(five, second);
    clients.awaitAnswers(ANSWERS, PATIENCE);

    Proof proof = new Proof();
    proof.check(
        !third.wasBooted(),
        "the machine continued from memory both times",
        "it ran on %s, %s and %s"
            .formatted(first.holder().host(), second.holder().host(), third.holder().host()));
    double pause = clients.answers().longestPauseMillis(start);
    clients.check(proof);
    screen.conclude(
        proof,
        Demo.text(
            "two primaries died in a row; nothing was lost, and clients waited at most %.2f s at the takeovers.",
            pause / 1e3));
    return new Results(proof.passed(), pause, proof.checks());
  }

  /** Returns the machine after the takeover. */
  private MachineRecord killPrimary(FiveHosts five, MachineRecord before)
      throws IOException, InterruptedException {
    String host = before.holder().host();
    five.hosts().cutPower(host);
    screen.progress("KILLED: host %s, with the primary", host);
    five.requireSurvival(before, List.of(host));
    MachineRecord after = five.hosts().fleet().machine(before.name());
    screen.progress(
        "%s has taken over%s",
        after.holder().host(),
        after.holder().heir().isEmpty()
            ? ""
            : ", and the other backup follows it without a new copy");
    return after;
  }
}
