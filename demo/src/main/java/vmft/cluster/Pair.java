package vmft.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.cli.JavaCommand;
import vmft.core.DurableFile;
import vmft.log.Invariants;
import vmft.machine.MachineConfig;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;

/**
 * A protected machine: a primary and a backup process. Each keeps its name when it takes over or is
 * replaced. Confined to one thread.
 *
 * <p>On a cluster {@linkplain Cluster#ofHosts of hosts}, each process is {@code vmft up} in the
 * foreground. Otherwise they are {@code vmft primary} and {@code vmft backup}.
 */
public final class Pair implements AutoCloseable {
  private static final String NAME = "demo";

  private final Cluster cluster;
  private final Path folder;
  private final Settings settings;
  private final HostAndPort primaryAddress = Cluster.freePort("a");
  private final HostAndPort backupAddress = Cluster.freePort("b");
  private final HostAndPort primaryConsole = Cluster.freePort("a");
  private final HostAndPort backupConsole = Cluster.freePort("b");

  /**
   * The relay between the replicas. Like {@link #cable}, it is null unless {@link
   * Settings#cuttable}.
   */
  private Relay relay;

  /** The relay between the primary and the switch. */
  private Relay cable;

  private VmftProcess backup;
  private VmftProcess primary;
  private int replacements;

  /**
   * What to run.
   *
   * @param guest image or guest name
   * @param cuttable whether relays carry the logging channel and the primary's link to the switch
   * @param traced whether both replicas write their log to a trace file
   * @param options further options for both replicas
   */
  public record Settings(String guest, boolean cuttable, boolean traced, List<String> options) {
    public Settings(String guest, String... options) {
      this(guest, false, false, List.of(options));
    }
  }

  /**
   * Starts the backup, and returns when it and the cluster's services wait for a primary. That one
   * starts last, when the processors are idle: a starved replica looks dead. On hosts the backup
   * follows the primary instead, because the first {@code up} runs the machine.
   *
   * @param folder for everything the pair writes
   */
  public Pair(Cluster cluster, Path folder, Settings settings)
      throws IOException, InterruptedException {
    this.cluster = cluster;
    this.folder = DurableFile.createFolders(folder);
    this.settings = settings;
    if (cluster.hasHosts()) {
      Invariants.check(!settings.cuttable(), "no relay fits between hosts: settings=%s", settings);
      cluster.awaitServices();
      return;
    }
    backup = start("backup", List.of("backup"), cluster.switchAddress(), settings.options());
    cluster.awaitServices();
    backup.awaitReady(Cluster.START_TIMEOUT);
  }

  /**
   * Starts the primary and waits until the machine is protected.
   *
   * @throws ClusterException if a replica fails or cannot pair
   */
  public Pair protect() throws IOException, InterruptedException {
    return protect(settings.options());
  }

  /** Starts the primary with other options, and waits until the machine is protected. */
  public Pair protect(List<String> options) throws IOException, InterruptedException {
    HostAndPort peer = backupAddress;
    HostAndPort network = cluster.switchAddress();
    if (settings.cuttable()) {
      relay = cluster.adopt(new Relay(Cluster.freePort(), peer));
      cable = cluster.adopt(new Relay(Cluster.freePort(), network));
      peer = relay.address();
      network = cable.address();
    }
    primary = start("primary", List.of("primary", "--backup=" + peer), network, options);
    primary.awaitReady(Cluster.START_TIMEOUT);
    if (cluster.hasHosts()) {
      backup = start("backup", List.of(), network, settings.options());
      backup.awaitReady(Cluster.START_TIMEOUT);
    }
    if (primary
        .await(event -> event.facts().to() == ReplicaState.PRIMARY, Cluster.START_TIMEOUT)
        .isEmpty()) {
      throw new ClusterException(
          "primary: could not pair with the backup: "
              + primary.lastErrorLine().orElse("no message; see " + folder));
    }
    return this;
  }

  /**
   * Starts a new backup in the place of a dead replica. It joins the other one, which must be live.
   */
  public void replace(VmftProcess dead) throws IOException, InterruptedException {
    boolean first = dead == primary;
    String name = (first ? "primary-" : "backup-") + ++replacements;
    List<String> join = List.of("backup", "--join=" + (first ? backupAddress : primaryAddress));
    VmftProcess replacement = start(name, join, cluster.switchAddress(), settings.options());
    if (first) {
      primary = replacement;
    } else {
      backup = replacement;
    }
    replacement.awaitReady(Cluster.START_TIMEOUT);
  }

  /**
   * Starts a replica. Its name says whose place it has.
   *
   * @param byHand the command for a cluster without hosts; on hosts, {@code up} finds its own role
   */
  private VmftProcess start(
      String name, List<String> byHand, HostAndPort network, List<String> options)
      throws IOException {
    boolean first = name.startsWith("primary");
    List<String> arguments = new ArrayList<>();
    if (cluster.hasHosts()) {
      // With --mac, packet captures show the same address for the machine in every run.
      arguments.addAll(List.of("up", "--name=" + NAME, "--mac=" + MachineConfig.DEFAULT_MAC));
    } else {
      arguments.addAll(byHand);
      arguments.add("--listen=" + (first ? primaryAddress : backupAddress));
      arguments.add("--tas=" + cluster.arbiterGroup());
    }
    arguments.add(settings.guest());
    arguments.add("--console=" + console(name));
    arguments.add("--console-listen=" + (first ? primaryConsole : backupConsole));
    if (!options.contains("--bridge")) {
      arguments.add("--switch=" + network);
    }
    if (settings.traced() && replacements == 0) {
      arguments.add("--trace=" + trace(name));
    }
    arguments.addAll(options);
    return cluster.startOn(first ? "a" : "b", name, folder, JavaCommand.REPLICA, arguments);
  }

  /** Starts {@code vmft console}, which follows the machine through failovers. */
  public ConsoleProcess attachConsole() throws IOException {
    List<String> arguments = List.of("console", primaryConsole + "," + backupConsole, "--linger=1");
    return cluster.startTerminal(
        JavaCommand.of(Cluster.SMALL_JVM, arguments), folder.resolve("console.log"));
  }

  public Cluster cluster() {
    return cluster;
  }

  public VmftProcess primary() {
    return primary;
  }

  public VmftProcess backup() {
    return backup;
  }

  /** The replica that runs the machine. A frozen one last said so in an earlier term. */
  public VmftProcess live() {
    return liveTerm(backup) > liveTerm(primary) ? backup : primary;
  }

  private static long liveTerm(VmftProcess replica) {
    return replica == null || !replica.isAlive()
        ? 0
        : replica
            .status()
            .filter(status -> status.state().isLive())
            .map(ReplicaStatus::term)
            .orElse(0L);
  }

  /** The other replica: the backup, or a dead process. */
  public VmftProcess standby() {
    return live() == primary ? backup : primary;
  }

  public HostAndPort primaryAddress() {
    return primaryAddress;
  }

  public HostAndPort backupAddress() {
    return backupAddress;
  }

  /** Where {@code vmft console} can attach: the primary, then the backup. */
  public List<HostAndPort> consoles() {
    return List.of(primaryConsole, backupConsole);
  }

  public Path folder() {
    return folder;
  }

  /** The trace file of a replica, {@code primary} or {@code backup}. */
  public Path trace(String role) {
    return folder.resolve(role + ".trace");
  }

  /** The file with the console output that a replica released. */
  public Path console(String role) {
    return folder.resolve(role + ".console");
  }

  /** Cuts the logging channel in both directions, TCP and UDP. */
  public void partition() {
    relay.cut();
  }

  /** Delays the log on its way to the backup. Heartbeats still pass. */
  public void holdLog() {
    relay.hold();
  }

  /** Cuts the primary off from the switch, but not from the backup. */
  public void cutPrimaryFromClients() {
    cable.cut();
  }

  /** Whether either replica could fail now without losing the machine. */
  public boolean isProtected() {
    return primary.is(ReplicaStatus::isProtected) && backup.is(ReplicaStatus::isProtected);
  }

  /** Kills both replicas. */
  @Override
  public void close() {
    Stream.of(primary, backup).filter(Objects::nonNull).forEach(VmftProcess::close);
    Stream.of(relay, cable).filter(Objects::nonNull).forEach(Relay::close);
  }
}
