package vmft.soak;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import vmft.cluster.Await;
import vmft.cluster.ClusterException;
import vmft.cluster.HostGroup;
import vmft.cluster.VmftProcess;
import vmft.replica.ReplicaStatus;

/**
 * A machine that is not detached: the hosts a and b each have an {@code up} in the foreground.
 *
 * @param guest name or folder
 */
record ForegroundMachine(HostGroup hosts, Path guest) {
  static final List<String> REPLICAS = List.of("a", "b");
  static final String THIRD = "c";
  private static final Duration HAND_OVER = Duration.ofSeconds(15);

  /** Starts {@code up} on a host. */
  VmftProcess up(String host, List<String> options) throws IOException {
    List<String> up =
        new ArrayList<>(List.of("up", guest.toString(), "--console=" + console(host)));
    up.addAll(options);
    return hosts.start(host, up);
  }

  /** Boots the machine on a, and then lets b protect it. */
  void create(List<String> options) throws IOException, InterruptedException {
    up("a", options);
    await(() -> replica("a").is(it -> it.state().isLive()), "the machine did not start");
    up("b", List.of());
    awaitBackup();
  }

  private Path console(String host) {
    return hosts.folder().resolve(host + ".console");
  }

  /** What the guest has printed since {@link #create}. */
  String console() throws IOException {
    return Files.readString(console("a"), ISO_8859_1);
  }

  VmftProcess replica(String host) {
    return hosts.process(host, "up");
  }

  /** Gives both hosts another release, one after the other, as an operator does. */
  void upgrade(UnaryOperator<List<String>> release) throws IOException, InterruptedException {
    hosts.use(release);
    awaitBackup();
    for (String host : REPLICAS) {
      VmftProcess old = replica(host);
      if (Await.success(() -> handOver(old), HostGroup.PATIENCE, host + " did not hand over")) {
        await(() -> !old.is(it -> it.state().isLive()), host + " stayed live");
      }
      old.kill();
      // The other replica claims the next term, for which the arbiter needs this host.
      await(() -> count(it -> it.state().isUnprotected()) == 1, "no replica continued");
      hosts.restartService(host);
      VmftProcess next = up(host, List.of());
      await(
          () -> next.is(it -> it.state().isLive() || it.isProtected()) || !next.isAlive(),
          host + " did not join");
      if (!next.isAlive()) {
        throw new ClusterException(next.exitReason());
      }
    }
    awaitBackup();
  }

  /**
   * Returns false if the replica does not run the machine. A newer release may take it over at any
   * time, and the replica's last status may then still say live.
   */
  private boolean handOver(VmftProcess replica) throws IOException {
    if (!replica.is(it -> it.state().isLive()) || count(it -> it.state().isLive()) != 1) {
      return false;
    }
    replica.handOver(HAND_OVER);
    return true;
  }

  void awaitBackup() throws InterruptedException {
    await(() -> count(ReplicaStatus::isProtected) == 2, "the machine was not protected");
  }

  /** The number of replicas in a state. */
  long count(Predicate<ReplicaStatus> wanted) {
    return REPLICAS.stream().filter(host -> replica(host).is(wanted)).count();
  }

  private void await(Await.Condition condition, String problem) throws InterruptedException {
    Await.until(condition, HostGroup.PATIENCE, () -> "see " + hosts.folder() + ": " + problem);
  }
}
