package vmft.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.cli.JavaCommand;
import vmft.control.ControlSocket;
import vmft.control.ControlSocket.Request;
import vmft.control.ControlSocket.Request.Kind;
import vmft.control.ReplicaReport;
import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;

/**
 * A protected machine: a primary and a backup process. Each keeps its name when it takes over or is
 * replaced. Confined to one thread.
 */
public final class Pair implements AutoCloseable {

  private final Cluster cluster;
  private final Path folder;
  private final Settings settings;
  private final HostAndPort primaryAddress = Cluster.freePort("a");
  private final HostAndPort backupAddress = Cluster.freePort("b");
  private final HostAndPort primaryConsole = Cluster.freePort("a");
  private final HostAndPort backupConsole = Cluster.freePort("b");

  /** Between the replicas; null without {@link Settings#links}, like {@link #cable}. */
  private Link relay;

  /** Between the primary and the switch. */
  private final Link cable;

  private VmftProcess backup;
  private VmftProcess primary;
  private int replacements;

  /** A way to a server that a demo or test can cut. */
  public interface Link extends AutoCloseable {
    /** Where clients connect. */
    HostAndPort address();

    void cut();

    @Override
    void close();
  }

  /** Opens links. */
  @FunctionalInterface
  public interface Links {
    Link to(HostAndPort server) throws IOException;
  }

  /**
   * What to run.
   *
   * @param guest image or guest name; null if the options name the guest's files
   * @param links carry the logging channel and the primary's connection to the switch; null for
   *     direct connections
   * @param traced whether both replicas write their log to a trace file
   * @param options further options for both replicas
   */
  public record Settings(String guest, Links links, boolean traced, List<String> options) {
    public Settings {
      options = List.copyOf(options);
    }

    /** Begins the command line of a replica. */
    private List<String> command(String name, String... arguments) {
      List<String> command = new ArrayList<>(guest == null ? List.of(name) : List.of(name, guest));
      command.addAll(List.of(arguments));
      return command;
    }

    public Settings(String guest, String... options) {
      this(guest, null, false, List.of(options));
    }
  }

  /** Starts the backup, which waits for its primary. */
  Pair(Cluster cluster, Path folder, Settings settings) throws IOException {
    this.cluster = cluster;
    this.folder = folder;
    this.settings = settings;
    this.cable = settings.links() == null ? null : settings.links().to(cluster.switchAddress());
    List<String> command = settings.command("backup", "--listen", backupAddress.toString());
    backup = start("backup", command, cluster.switchAddress(), backupConsole, settings.options());
  }

  /** Waits until the backup accepts a primary. */
  public void awaitFirst() throws InterruptedException {
    backup.awaitReady(Cluster.START_TIMEOUT);
  }

  /**
   * Starts the primary and waits until the machine is protected.
   *
   * @throws ClusterException if a replica fails or cannot pair
   */
  public void protect() throws IOException, InterruptedException {
    protect(settings.options());
  }

  /** The same with other options for the primary. */
  public void protect(List<String> options) throws IOException, InterruptedException {
    awaitFirst();
    relay = settings.links() == null ? null : settings.links().to(backupAddress);
    String peer = (relay == null ? backupAddress : relay.address()).toString();
    List<String> command =
        settings.command("primary", "--backup", peer, "--listen", primaryAddress.toString());
    HostAndPort network = cable == null ? cluster.switchAddress() : cable.address();
    primary = start("primary", command, network, primaryConsole, options);
    primary.awaitReady(Cluster.START_TIMEOUT);
    if (primary
        .await(event -> event.facts().to() == ReplicaState.PRIMARY, Cluster.START_TIMEOUT)
        .isEmpty()) {
      throw new ClusterException(
          "primary: could not pair with the backup: "
              + primary.lastErrorLine().orElse("no message; see " + folder));
    }
  }

  /**
   * Starts a new backup in the place of a dead replica. It joins the other one, which must be live.
   */
  public void replace(VmftProcess dead) throws IOException, InterruptedException {
    boolean first = dead == primary;
    HostAndPort live = first ? backupAddress : primaryAddress;
    HostAndPort own = first ? primaryAddress : backupAddress;
    List<String> command =
        settings.command("backup", "--join", live.toString(), "--listen", own.toString());
    replacements++;
    VmftProcess replacement =
        start(
            (first ? "primary-" : "backup-") + replacements,
            command,
            cluster.switchAddress(),
            first ? primaryConsole : backupConsole,
            settings.options());
    if (first) {
      primary = replacement;
    } else {
      backup = replacement;
    }
    replacement.awaitReady(Cluster.START_TIMEOUT);
  }

  private VmftProcess start(
      String name,
      List<String> command,
      HostAndPort network,
      HostAndPort console,
      List<String> options)
      throws IOException {
    List<String> arguments = new ArrayList<>(command);
    arguments.addAll(List.of("--tas", cluster.arbiterGroup()));
    if (!options.contains("--bridge")) {
      arguments.addAll(List.of("--switch", network.toString()));
    }
    arguments.addAll(List.of("--console", console(name).toString()));
    arguments.addAll(List.of("--console-listen", console.toString()));
    if (settings.traced() && replacements == 0) {
      arguments.addAll(List.of("--trace", trace(name).toString()));
    }
    arguments.addAll(options);
    return cluster.startOn(
        console.equals(primaryConsole) ? "a" : "b", name, folder, JavaCommand.REPLICA, arguments);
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
    if (relay == null) {
      throw new IllegalStateException("the pair was started without a relay");
    }
    relay.cut();
  }

  /** Cuts the primary off from the switch, but not from the backup. */
  public void cutPrimaryFromClients() {
    cable.cut();
  }

  /** Lets the backup take over, as {@code vmft failover} does. */
  public void handOver() throws IOException {
    ReplicaReport report =
        ControlSocket.ask(primary.pid(), new Request(Kind.FAILOVER, null), Cluster.START_TIMEOUT);
    if (report.obstacle() != null) {
      throw new ClusterException("the primary cannot hand over: " + report.obstacle());
    }
  }

  /** Whether either replica could fail now without losing the machine. */
  public boolean isProtected() {
    return primary.is(ReplicaStatus::isProtected) && backup.is(ReplicaStatus::isProtected);
  }

  /** Kills both replicas. */
  @Override
  public void close() {
    Stream.of(primary, backup).filter(Objects::nonNull).forEach(VmftProcess::close);
    if (relay != null) {
      relay.close();
    }
    if (cable != null) {
      cable.close();
    }
  }
}
