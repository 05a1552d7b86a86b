package vmft.demo.bank;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.cli.JavaCommand;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.VmftProcess;
import vmft.control.ControlSocket;
import vmft.control.ControlSocket.Request;
import vmft.demo.harness.Await;
import vmft.demo.scenario.LocalHosts;
import vmft.replica.ReplicaStatus;

/**
 * Three hosts on this computer that lose their power together. Two run a machine with {@code vmft
 * up}, the third one its network and disk.
 */
public final class PoweredHosts implements AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(15);
  private static final List<String> REPLICAS = List.of("a", "b");

  private final Path folder;
  private final String guest;
  private final Path disk;
  private final HostAndPort diskAddress = Cluster.freePort();
  private final HostAndPort network = Cluster.freePort();
  private final LocalHosts hosts;
  private final List<String> options = new ArrayList<>();
  private boolean known;

  /**
   * @param folder for the files of all hosts
   * @param guest name or folder
   * @param disk image that the third host serves
   */
  public PoweredHosts(Path folder, String guest, Path disk) throws IOException {
    this.folder = folder;
    this.guest = guest;
    this.disk = disk.toAbsolutePath();
    hosts = new LocalHosts(folder, List.of("a", "b", "witness"));
  }

  /**
   * Starts all hosts in any order.
   *
   * @param publish a port of this computer and one of the guest, for {@code --publish}
   * @return where the machine's network is
   */
  public HostAndPort start(String publish) throws IOException, InterruptedException {
    String served = "data=" + disk;
    String port = Integer.toString(diskAddress.port());
    hosts.start("witness", List.of("switch", "--listen", network.toString(), "--publish", publish));
    hosts.start("witness", List.of("host", "--disk", served, "--disk-port", port));
    for (String host : REPLICAS) {
      hosts.start(host, List.of("host"));
      List<String> up = new ArrayList<>(List.of("up", guest));
      if (!known) { // later the hosts know how to run it
        up.addAll(
            List.of("--disk", "nbd://" + diskAddress + "/data", "--switch", network.toString()));
        up.addAll(options);
      }
      hosts.start(host, up);
    }
    hosts.process("witness", "switch").awaitReady(START_TIMEOUT);
    await(() -> replicas().anyMatch(PoweredHosts::isLive));
    known = true;
    return network;
  }

  /**
   * A release from this clone's history.
   *
   * @param commit of it
   */
  public static UnaryOperator<List<String>> release(String commit) {
    Map<String, String> user = System.getenv();
    String tool = user.getOrDefault("VMFT_HOME", ".") + "/tools/release";
    String builds = user.getOrDefault("XDG_CACHE_HOME", user.get("HOME") + "/.cache");
    List<String> command = List.of("env", "XDG_CACHE_HOME=" + builds, tool, commit);
    return arguments -> Stream.concat(command.stream(), arguments.stream()).toList();
  }

  /**
   * This release.
   *
   * @param later how much later it pretends to be: its machine has a version that is so much higher
   */
  public static UnaryOperator<List<String>> laterRelease(int later) {
    List<String> options = List.of("-Dvmft.later=" + later);
    return arguments -> JavaCommand.of(options, arguments);
  }

  /** Describes the machine further, before its first start. */
  public void addOptions(String... more) {
    options.addAll(List.of(more));
  }

  /** Chooses the release of all processes that start from now on. */
  public void use(UnaryOperator<List<String>> next) {
    hosts.use(next);
  }

  /**
   * Gives both hosts of the machine another release, one after the other, as an operator does.
   *
   * @param next turns the arguments of vmft into a command line of that release
   * @see #release
   * @see #laterRelease
   */
  public void upgrade(UnaryOperator<List<String>> next) throws IOException, InterruptedException {
    use(next);
    awaitProtection();
    for (String host : REPLICAS) {
      VmftProcess up = hosts.process(host, "up");
      if (isLive(up)) {
        handOver(up);
      }
      up.kill();
      // The other replica claims the next term, for which the arbiter needs this host.
      await(() -> replicas().anyMatch(PoweredHosts::isAlone));
      hosts.process(host, "host").kill();
      hosts.start(host, List.of("host"));
      VmftProcess upgraded = hosts.start(host, List.of("up", guest));
      await(() -> isLive(upgraded) || isProtected(upgraded) || !upgraded.isAlive());
      if (!upgraded.isAlive()) {
        throw new ClusterException(upgraded.exitReason());
      }
    }
    awaitProtection();
  }

  /** Tries again while the replicas are too busy, as an operator does. */
  private void handOver(VmftProcess live) throws IOException, InterruptedException {
    Request request = new Request(Request.Kind.FAILOVER, null);
    String obstacle;
    do {
      obstacle = ControlSocket.ask(live.pid(), request, CHANGE_TIMEOUT).obstacle();
    } while (obstacle != null);
    await(() -> !isLive(live));
  }

  private void awaitProtection() throws InterruptedException {
    await(() -> replicas().allMatch(PoweredHosts::isProtected));
  }

  private void await(Await.Condition condition) throws InterruptedException {
    Await.until(condition, START_TIMEOUT, () -> "the machine was not protected; see " + folder);
  }

  private Stream<VmftProcess> replicas() {
    return REPLICAS.stream().map(host -> hosts.process(host, "up"));
  }

  private static boolean isProtected(VmftProcess replica) {
    return replica.status().filter(ReplicaStatus::isProtected).isPresent();
  }

  private static boolean isAlone(VmftProcess replica) {
    return replica.isAlive()
        && replica.status().filter(status -> status.state().isUnprotected()).isPresent();
  }

  private static boolean isLive(VmftProcess replica) {
    return replica.status().filter(status -> status.state().isLive()).isPresent();
  }

  /**
   * Checks that the machine runs once.
   *
   * @throws ClusterException if it does not
   */
  public void requireOneLive() {
    long live = replicas().filter(PoweredHosts::isLive).count();
    if (live != 1) {
      throw new ClusterException("expected one live replica, found " + live);
    }
  }

  /** Kills every process of every host. */
  public void cutPower() throws InterruptedException {
    hosts.close();
  }

  @Override
  public void close() throws InterruptedException {
    cutPower();
  }
}
