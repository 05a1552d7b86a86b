package vmft.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import vmft.channel.HostAndPort;
import vmft.cli.JavaCommand;
import vmft.core.DurableFile;
import vmft.core.FreePorts;
import vmft.core.VmftException;
import vmft.tls.CertificateAuthority;

/**
 * The arbiter, the switch, and every other process of a pair. All of them end when the cluster is
 * closed or this process ends. Logs, events and packet captures go to one folder.
 *
 * <p>The arbiter is either three processes of {@code vmft host}, as operators run it, or three of
 * {@code vmft tas}, for replicas that are started by hand.
 *
 * <p>Thread-safe where it starts and stops processes.
 */
public final class Cluster implements AutoCloseable {
  static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  /**
   * The JVM options for processes without a guest. C1 alone starts fast and leaves the cores to the
   * replicas. It compiles after a few calls, because these processes have little work and clients
   * wait for it.
   */
  public static final List<String> SMALL_JVM =
      List.of("-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:CompileThresholdScaling=0.1");

  private static final int ARBITER_REPLICAS = 3;

  /** Replicas run on the first two. */
  private static final List<String> HOSTS = List.of("a", "b", Lab.WITNESS);

  private final Path folder;
  private final Deque<AutoCloseable> children = new ArrayDeque<>();
  private final Thread atExit = new Thread(this::stopChildren, "stop-cluster");
  private boolean closed;

  private final List<HostAndPort> arbiterAddresses =
      IntStream.range(0, ARBITER_REPLICAS).mapToObj(replica -> freePort()).toList();
  private final HostAndPort switchAddress = freePort();
  private final List<VmftProcess> arbiter = new ArrayList<>();
  private final List<String> switchOptions = new ArrayList<>();
  private VmftProcess networkSwitch;

  /** The hosts, or null if the replicas are started by hand. */
  private HostGroup hosts;

  /** Prepares a cluster of hosts, whose pair {@code vmft up} starts. Starts nothing. */
  public static Cluster ofHosts(Path folder) throws IOException, InterruptedException {
    Cluster cluster = new Cluster(folder);
    cluster.hosts =
        Lab.isPresent()
            ? new HostGroup(folder, HostGroup.Site.LAB, HostGroup.NAMES, labAuthority())
            : new HostGroup(folder, HostGroup.Site.LOOPBACK);
    cluster.<AutoCloseable>adopt(cluster.hosts::disconnect);
    return cluster;
  }

  /** Prepares a cluster for replicas that are started by hand. Starts nothing. */
  public Cluster(Path folder) throws IOException {
    this.folder = DurableFile.createFolders(folder);
    if (Lab.isPresent()) {
      certifyHosts(labAuthority());
    }
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  private static Path labAuthority() {
    String certificates = System.getenv("VMFT_CERTS");
    if (certificates == null) {
      throw VmftException.badInput(
          "in tools/lab, expected its variable VMFT_CERTS; unset VMFT_LAB, too");
    }
    return Path.of(certificates).getParent();
  }

  private static void certifyHosts(Path certificates) throws IOException {
    if (!Files.exists(certificates)) {
      CertificateAuthority authority = CertificateAuthority.in(certificates);
      for (String host : HOSTS) {
        authority.certify(List.of(host));
      }
    }
  }

  /** A port of this host that is free for TCP and UDP. Never returns the same port twice. */
  public static HostAndPort freePort() {
    return freePort(Lab.WITNESS);
  }

  /**
   * Returns a free port of another host.
   *
   * @param host a host of the lab; without a lab, all are this computer
   */
  static HostAndPort freePort(String host) {
    return new HostAndPort(Lab.isPresent() ? host : "127.0.0.1", FreePorts.next());
  }

  /**
   * Makes a port of the guest reachable on this computer. Call this before the services start.
   *
   * @return where clients connect
   */
  public HostAndPort publish(int guestPort) {
    HostAndPort published = freePort();
    publish(published.port() + ":" + guestPort);
    return published;
  }

  /**
   * Publishes a port that the user has chosen, as {@code vmft switch --publish} takes it. Call this
   * before the services start.
   */
  public void publish(String publication) {
    switchOptions.add("--publish=" + publication);
  }

  /**
   * Starts the arbiter and the switch, and returns at once; see {@link #awaitServices}.
   *
   * @param capture whether the switch stores every frame, see {@link #captures}
   */
  public void startServices(boolean capture) throws IOException {
    startArbiter();
    startSwitch(capture);
  }

  /** Starts only the switch, and returns at once. */
  public void startSwitch(boolean capture) throws IOException {
    if (capture) {
      switchOptions.add("--capture=" + captures());
    }
    List<String> command = List.of("switch", "--listen=" + switchAddress);
    networkSwitch = start("switch", SMALL_JVM, Programs.concat(command, switchOptions));
  }

  /** Starts only the arbiter, and returns at once. */
  public void startArbiter() throws IOException {
    for (int replica = 0; replica < ARBITER_REPLICAS; replica++) {
      arbiter.add(hasHosts() ? startHost(HostGroup.NAMES.get(replica)) : startArbiter(replica));
    }
  }

  /** The replicas run in {@code vmft up}, so a standby process would never be used. */
  private VmftProcess startHost(String host) throws IOException {
    return startOn(host, "host-" + host, folder, SMALL_JVM, List.of("host", "--no-standby"));
  }

  private VmftProcess startArbiter(int replica) throws IOException {
    String id = arbiterId(replica);
    Path claims = folder.resolve("tas-" + id);
    return start(
        "tas-" + id,
        SMALL_JVM,
        List.of("tas", "--id", id, "--group", arbiterGroup(), "--dir", claims.toString()));
  }

  private static String arbiterId(int replica) {
    return "t" + (replica + 1);
  }

  /** Waits until the arbiter and the switch are ready, as far as they have been started. */
  public void awaitServices() throws InterruptedException {
    for (VmftProcess replica : arbiter) {
      replica.awaitReady(START_TIMEOUT);
    }
    if (networkSwitch != null) {
      networkSwitch.awaitReady(START_TIMEOUT);
    }
  }

  /** Starts an arbiter replica again, with the claims it had, and returns at once. */
  public void restartArbiter(int replica) throws IOException {
    arbiter.get(replica).close();
    arbiter.set(replica, startArbiter(replica));
  }

  /** Starts the server of a disk, and waits for it. The image's name must not have a comma. */
  public DiskServer startDiskServer(String name, Path image)
      throws IOException, InterruptedException {
    return new DiskServer(this, name, image);
  }

  /** Lets something end with the cluster. */
  synchronized <T extends AutoCloseable> T adopt(T child) {
    children.push(child);
    if (closed) {
      stopChildren();
      throw new ClusterException("the cluster is shutting down");
    }
    return child;
  }

  /** Starts a program through which one can type in a machine, such as ssh. */
  public ConsoleProcess startTerminal(List<String> command, Path log) throws IOException {
    return adopt(new ConsoleProcess(new ProcessBuilder(command), log));
  }

  /** Starts a vmft process that writes {@code NAME.log} and {@code NAME.events}. */
  public VmftProcess start(String name, List<String> jvmOptions, List<String> arguments)
      throws IOException {
    return startOn(Lab.WITNESS, name, folder, jvmOptions, arguments);
  }

  /**
   * Starts a vmft process on another host, with its logs in another folder; see {@link
   * #freePort(String)}.
   */
  VmftProcess startOn(
      String host, String name, Path logs, List<String> jvmOptions, List<String> arguments)
      throws IOException {
    List<String> all = Programs.concat(arguments, "--json", "--stop-with-stdin");
    if (hasHosts() && !host.equals(Lab.WITNESS)) {
      ProcessBuilder command = hosts.command(host, all, it -> JavaCommand.of(jvmOptions, it));
      return adopt(VmftProcess.start(name, command, logs));
    }
    List<String> line = JavaCommand.of(jvmOptions, all);
    if (Lab.isPresent()) {
      line.addAll(0, Lab.on(host));
    }
    return adopt(VmftProcess.start(name, new ProcessBuilder(line), logs));
  }

  /** Whether {@code vmft host} is the arbiter; see {@link #ofHosts}. */
  public boolean hasHosts() {
    return hosts != null;
  }

  public Path folder() {
    return folder;
  }

  /** Where the switch stores the frames of each port. */
  public Path captures() {
    return folder.resolve("frames");
  }

  /** The arbiter's replicas, in the form that {@code --tas} expects. */
  public String arbiterGroup() {
    return IntStream.range(0, ARBITER_REPLICAS)
        .mapToObj(replica -> arbiterId(replica) + "=" + arbiterAddresses.get(replica))
        .collect(Collectors.joining(","));
  }

  public List<VmftProcess> arbiter() {
    return List.copyOf(arbiter);
  }

  public List<HostAndPort> arbiterAddresses() {
    return arbiterAddresses;
  }

  public VmftProcess networkSwitch() {
    return networkSwitch;
  }

  public HostAndPort switchAddress() {
    return switchAddress;
  }

  /** Kills the children, youngest first. Also runs at exit: a frozen child ignores its stdin. */
  private synchronized void stopChildren() {
    closed = true;
    while (!children.isEmpty()) {
      try {
        children.pop().close();
      } catch (Exception e) {
        throw new IllegalStateException("cannot stop a child process", e);
      }
    }
  }

  @Override
  public void close() {
    stopChildren();
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException e) {
      // The JVM is shutting down, and the hook runs or has run.
    }
  }
}
