package vmft.demo.hosts;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import vmft.cluster.ClusterException;
import vmft.cluster.HostGroup;
import vmft.host.records.MachineRecord;

/** Faults that only five hosts survive. They run one machine, on the loopback address. */
public record FiveHosts(HostGroup hosts, Random random) {
  public static final List<String> NAMES = List.of("a", "b", "c", "d", "e");

  /** A drain takes about this long with a small guest. */
  private static final int DRAIN_MILLIS = 15_000;

  private static final int MAX_GAP_MILLIS = 2_000;

  /** Waits until all hosts vote, and the machine has as many backups as it should. */
  public MachineRecord awaitFullProtection() throws InterruptedException {
    hosts.awaitFleet(
        "the hosts did not return",
        fleet -> fleet.hosts().stream().allMatch(it -> it.votes() && it.takesReplicas()));
    return hosts
        .awaitStatus(it ->
            it.health().toleratedFailures() == it.machine().wantedBackups()
                && it.machine().backups().size() == it.machine().wantedBackups())
        .machine();
  }

  /** Lets the hosts of two replicas die up to 2 s apart, and brings them back. */
  public String loseTwo() throws IOException, InterruptedException {
    MachineRecord before = awaitFullProtection();
    List<String> victims = shuffled(before::hasReplicaOn).subList(0, 2);
    int gap =
        random.nextBoolean() ? random.nextInt(MAX_GAP_MILLIS) : random.nextInt(MAX_GAP_MILLIS / 20);
    String first = fail(victims.get(0), before);
    TimeUnit.MILLISECONDS.sleep(gap);
    String second = fail(victims.get(1), before);
    requireSurvival(before, victims);
    bringBack(victims);
    return "%s, and %d ms later %s".formatted(first, gap, second);
  }

  /**
   * Drains the host of one replica. Meanwhile another host dies, most often that of the other one.
   */
  public String drainAndLoseOne() throws IOException, InterruptedException {
    MachineRecord before = awaitFullProtection();
    List<String> replicas = shuffled(before::hasReplicaOn);
    String drained = replicas.get(0);
    String victim =
        random.nextBoolean() ? replicas.get(1) : shuffled(it -> !it.equals(drained)).get(0);
    Path log = hosts.folder().resolve("drain.log");
    Process drain =
        hosts
            .command(drained, List.of("host", "drain"))
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    try {
      int millis = random.nextInt(DRAIN_MILLIS);
      String when =
          drain.waitFor(millis, TimeUnit.MILLISECONDS)
              ? "as that ends"
              : "after %d ms".formatted(millis);
      String death = fail(victim, before);
      if (!drain.waitFor(HostGroup.PATIENCE.toSeconds(), TimeUnit.SECONDS)
          || drain.exitValue() != 0) {
        throw new ClusterException("the drain of %s has failed; see %s".formatted(drained, log));
      }
      requireSurvival(before, List.of(drained, victim));
      hosts.type(drained, "host", "drain", "--cancel");
      bringBack(List.of(victim));
      return "%s (%s) drains, and %s %s"
          .formatted(drained, HostGroup.roleOf(drained, before), when, death);
    } finally {
      drain.destroyForcibly();
    }
  }

  private List<String> shuffled(Predicate<String> wanted) {
    List<String> found = new ArrayList<>(NAMES.stream().filter(wanted).toList());
    Collections.shuffle(found, random);
    return found;
  }

  /** A frozen host closes no connection, like one without power. */
  private String fail(String host, MachineRecord machine) throws IOException, InterruptedException {
    boolean silently = random.nextBoolean();
    if (silently) {
      hosts.freeze(host);
    } else {
      hosts.cutPower(host);
    }
    return "%s (%s) %s"
        .formatted(host, HostGroup.roleOf(host, machine), silently ? "falls silent" : "is killed");
  }

  /** Waits until the machine runs without these hosts. */
  public void requireSurvival(MachineRecord before, List<String> gone) throws InterruptedException {
    hosts.awaitFleet(
        "the machine did not continue without " + gone,
        fleet -> gone.stream().noneMatch(fleet.machine(before.name())::hasReplicaOn));
    hosts.awaitHolder(before.name(), "the machine did not go live", it -> it.state().isLive());
  }

  private void bringBack(List<String> dead) throws IOException, InterruptedException {
    for (String host : dead) {
      hosts.cutPower(host);
      hosts.boot(host);
    }
    for (String host : dead) {
      hosts.process(host, "host").awaitReady(HostGroup.PATIENCE);
    }
  }
}
