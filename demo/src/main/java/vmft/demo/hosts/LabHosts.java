package vmft.demo.hosts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import vmft.cli.JavaCommand;
import vmft.cluster.ClusterException;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.control.ThisHost;
import vmft.core.DurableFile;
import vmft.core.VmftException;
import vmft.fleet.Fleet;
import vmft.fleet.Health;
import vmft.fleet.HostRecord;
import vmft.replica.ReplicaStatus;
import vmft.tls.CertificateAuthority;
import vmft.tls.Hosts.Host;
import vmft.tls.TlsSettings;
import vmft.up.Checkup;
import vmft.up.RemoteCluster;

/**
 * The hosts a, b and c of {@code tools/lab}, each with its own disk, certificate and {@code vmft
 * host}. This process is their administrator and their client. Confined to one thread.
 */
public final class LabHosts implements AutoCloseable {
  public static final List<String> NAMES = List.of("a", "b", "c");
  public static final String BRIDGE = "br0";

  /** Free in the lab's network. */
  public static final String GUEST_ADDRESS = "10.77.0.50";

  public static final Duration PATIENCE = Duration.ofMinutes(5);

  /** Turns the arguments of vmft into a command line of this release. */
  public static final UnaryOperator<List<String>> THIS_RELEASE =
      arguments -> JavaCommand.of(List.of(), arguments);

  private static final String LAB = System.getenv("VMFT_LAB");
  private static final long POLL_MILLIS = 500;
  private static final String CERTS = ".config/vmft/certs";

  private final Path folder;
  private final boolean bridged;
  private final TlsSettings tls;
  private final Registry registry;
  private final Set<String> powered = new TreeSet<>();
  private Optional<TornLogs> tearing = Optional.empty();
  private List<String> environment = List.of();

  /**
   * Installs the hosts and starts nothing on them.
   *
   * @param bridged whether each host has its card in {@link #BRIDGE}
   */
  public LabHosts(Path folder, boolean bridged) throws IOException, InterruptedException {
    this.folder = folder.toAbsolutePath();
    this.bridged = bridged;
    Path certs = this.folder.resolve("certs");
    CertificateAuthority authority = CertificateAuthority.in(certs);
    for (String host : NAMES) {
      var unused = authority.certify(List.of(host));
    }
    authority.list(NAMES.stream().map(host -> new Host(host, host)).toList());
    for (String host : NAMES) {
      lab("disk", host, home(host).toString());
      Path own = DurableFile.createFolders(home(host).resolve(CERTS));
      try (Stream<Path> files = Files.list(certs.resolve(host))) {
        for (Path file : files.toList()) {
          DurableFile.replace(
              own.resolve(file.getFileName()), Files.readAllBytes(file), DurableFile.PRIVATE);
        }
      }
      connect(host);
    }
    tls = TlsSettings.betweenHosts(certs.resolve(NAMES.get(0)));
    registry = new Registry(ThisHost.hosts(tls), tls);
  }

  /** Refuses a command that was typed outside a lab. */
  public static void requireLab(String command) {
    if (LAB == null) {
      throw VmftException.badInput(
          "this needs the hosts of a lab; type as root: tools/lab up --fast ./vmft " + command);
    }
  }

  public Path home(String host) {
    return folder.resolve(host);
  }

  private void connect(String host) throws IOException, InterruptedException {
    powered.add(host);
    if (bridged) {
      String script =
          """
          set -e
          address=$(ip -4 -o address show dev eth0 | awk '{ print $4 }')
          ip link add %s address "$(ip -br link show dev eth0 | awk '{ print $3 }')" type bridge
          ip address flush dev eth0
          ip link set dev eth0 master %1$s
          ip address add "$address" dev %1$s
          ip link set dev %1$s up
          """
              .formatted(BRIDGE);
      lab("on", host, "sh", "-c", script);
    }
  }

  // ---- commands --------------------------------------------------------------------------------

  /** Runs a command of {@code tools/lab}. */
  public void lab(String... command) throws IOException, InterruptedException {
    var unused =
        Programs.output(
            new ProcessBuilder(Stream.concat(Stream.of(LAB), Stream.of(command)).toList()));
  }

  ProcessBuilder command(String host, UnaryOperator<List<String>> release, List<String> arguments) {
    List<String> line = new ArrayList<>(List.of(LAB, "on", host, "env", "-u", "XDG_DATA_HOME"));
    line.addAll(List.of("HOME=" + home(host), "VMFT_CERTS=" + home(host).resolve(CERTS)));
    line.addAll(environment);
    line.addAll(release.apply(arguments));
    return new ProcessBuilder(line);
  }

  /** Types a command of vmft on a host, and returns what it has printed. */
  public String type(String host, List<String> arguments) throws IOException, InterruptedException {
    return Programs.output(command(host, THIS_RELEASE, arguments));
  }

  /** Starts a command that runs on. What it prints goes to {@code COMMAND-HOST.log}. */
  public Process start(String host, UnaryOperator<List<String>> release, List<String> arguments)
      throws IOException {
    Path log = folder.resolve(arguments.get(0) + "-" + host + ".log");
    return command(host, release, arguments)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
        .start();
  }

  /** Starts {@code vmft host} on every host, and waits until all vote. */
  public void startAll(List<String> service) throws IOException, InterruptedException {
    for (String host : NAMES) {
      var unused = start(host, THIS_RELEASE, service);
    }
    await(
        "the hosts did not start",
        () ->
            Optional.of(registry.read())
                .filter(it -> it.hosts().stream().allMatch(HostRecord::votes)));
  }

  // ---- power -----------------------------------------------------------------------------------

  /** Power cuts tear what stores have not synced, from now on. */
  public void tear(TornLogs logs) {
    tearing = Optional.of(logs);
  }

  /** Sets variables, such as {@code A=b}, in every process that starts from now on. */
  public void setEnvironment(List<String> variables) {
    environment = List.copyOf(variables);
  }

  /** All at the same moment, as far as processes can tell. */
  public void freezeAll() throws IOException, InterruptedException {
    var unused =
        Programs.output(
            new ProcessBuilder(
                "sh", "-c", "for host in a b c; do \"$0\" freeze $host & done; wait", LAB));
  }

  public void cutPower(String host) throws IOException, InterruptedException {
    if (tearing.isPresent()) {
      lab("freeze", host);
      tearing.get().beforeCut(home(host));
    }
    saveLogs(host);
    powered.remove(host);
    lab("off", host);
  }

  /** The host starts {@code vmft host}, as systemd would. */
  public void boot(String host, List<String> service) throws IOException, InterruptedException {
    lab("boot", host);
    if (tearing.isPresent()) {
      tearing.get().afterBoot(home(host));
    }
    connect(host);
    var unused = start(host, THIS_RELEASE, service);
  }

  /** The replicas' logs are not synced, and their disk is not mounted after the campaign. */
  private void saveLogs(String host) throws IOException {
    Path machines = home(host).resolve(".local/share/vmft/hosts");
    if (!Files.exists(machines)) {
      return;
    }
    try (Stream<Path> logs = Files.find(machines, 3, (file, is) -> file.endsWith("replica.log"))) {
      for (Path log : logs.toList()) {
        Path saved = folder.resolve(log.getParent().getFileName() + "-" + host + ".log");
        Files.write(
            saved, Files.readAllBytes(log), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        Files.write(log, new byte[0]);
      }
    }
  }

  // ---- what vmft status says -------------------------------------------------------------------

  /** Something that may not be there yet. */
  @FunctionalInterface
  public interface Look<T> {
    Optional<T> take() throws IOException, InterruptedException;
  }

  /** Looks until it is there. Hosts without a majority are asked again. */
  public <T> T await(String problem, Look<T> look) throws InterruptedException {
    long end = System.nanoTime() + PATIENCE.toNanos();
    String failure = "";
    while (System.nanoTime() < end) {
      try {
        Optional<T> found = look.take();
        if (found.isPresent()) {
          return found.get();
        }
        failure = "";
      } catch (IOException e) {
        failure = " (" + e.getMessage() + ")";
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    throw new ClusterException(
        "%s within %d s%s; see %s".formatted(problem, PATIENCE.toSeconds(), failure, folder));
  }

  public Fleet fleet() throws IOException {
    return registry.read();
  }

  /** What a machine's live replica says. Unlike {@link #status}, it asks no silent host. */
  public Optional<ReplicaStatus> holder(String machine) throws IOException {
    return RemoteCluster.observe(registry, tls, machine, false, Duration.ofSeconds(1))
        .holder()
        .map(ReplicaReport::status);
  }

  private List<Checkup> status() throws IOException {
    Fleet fleet = fleet();
    return Checkup.ofAll(registry, fleet, fleet.names(), tls);
  }

  /** Waits until every machine's status is as wanted, and returns the first one. */
  public Checkup awaitStatus(Predicate<Checkup> wanted) throws InterruptedException {
    return await(
        "vmft status did not say what it should",
        () -> {
          List<Checkup> machines = status();
          for (Checkup machine : machines) {
            if (!wanted.test(machine)) {
              throw new IOException(machine.sentence());
            }
          }
          return machines.stream().findFirst();
        });
  }

  /** Waits until every machine is PROTECTED, and reached through every host. */
  public Checkup awaitProtection() throws InterruptedException {
    return awaitStatus(
        it ->
            it.health().level() == Health.Level.PROTECTED
                && it.holder().orElseThrow().reach().gateways().stream()
                    .allMatch(gateway -> gateway.fault() == null));
  }

  @Override
  public void close() throws IOException, InterruptedException {
    registry.close();
    for (String host : List.copyOf(powered)) {
      cutPower(host);
    }
  }
}
