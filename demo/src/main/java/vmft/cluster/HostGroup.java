package vmft.cluster;

import static vmft.cluster.Programs.concat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.cli.JavaCommand;
import vmft.control.Registry;
import vmft.core.DurableFile;
import vmft.core.FreePorts;
import vmft.host.commands.Checkup;
import vmft.host.decisions.Health;
import vmft.host.records.Fleet;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;
import vmft.replica.ReplicaStatus;
import vmft.run.OfferedMachine;
import vmft.tas.raft.ArbiterGroup;
import vmft.tas.raft.ArbiterServer;
import vmft.tls.CertificateAuthority;
import vmft.tls.Hosts;
import vmft.tls.Hosts.Host;
import vmft.tls.TlsSettings;

/**
 * Hosts, usually a, b and c, set up as in docs/tutorials/PROTECT.md: each has its own home folder
 * and runs {@code vmft host}. This process is their operator and their client. Confined to one
 * thread, but several may type commands.
 */
public final class HostGroup implements AutoCloseable {
  public static final List<String> NAMES = List.of("a", "b", "c");
  public static final Duration PATIENCE = Duration.ofMinutes(5);

  private final Path folder;
  private final Path authority;
  private final Site site;
  private final List<String> names;
  private final TlsSettings tls;
  private final Registry registry;
  private final Set<String> powered = new TreeSet<>();
  private final Map<String, List<String>> serviceOptions = new HashMap<>();

  /** The processes, by host and then by command. */
  private final Map<String, Map<String, VmftProcess>> processes = new HashMap<>();

  private UnaryOperator<List<String>> release = withJava();

  /** Where the hosts are. */
  public enum Site {
    /** Processes on the loopback address. A power cut kills them, and loses no written data. */
    LOOPBACK,
    /** Processes on the loopback address, with TLS between them. */
    LOOPBACK_WITH_TLS,
    /** Network namespaces, whose links can be cut. */
    LAB,
    /** Each also has a disk, which loses what was not synced. Needs root. */
    LAB_WITH_DISKS,
    /** Each also has its card in {@link Lab#BRIDGE}. */
    LAB_WITH_BRIDGES;

    public boolean isLab() {
      return this == LAB || hasDisks();
    }

    boolean hasDisks() {
      return this == LAB_WITH_DISKS || this == LAB_WITH_BRIDGES;
    }
  }

  /** Installs the hosts, and starts nothing on them. */
  public HostGroup(Path folder, Site site) throws IOException, InterruptedException {
    this(folder, site, NAMES);
  }

  /** Installs hosts with other names, which a lab does not have. */
  public HostGroup(Path folder, Site site, List<String> names)
      throws IOException, InterruptedException {
    this(folder, site, names, folder.resolve("certs"));
  }

  /**
   * Installs hosts with the folder of a certificate authority that other processes already trust.
   */
  HostGroup(Path folder, Site site, List<String> names, Path authority)
      throws IOException, InterruptedException {
    this.names = names;
    this.authority = authority.toAbsolutePath();
    powered.addAll(names);
    this.folder = DurableFile.createFolders(folder).toAbsolutePath();
    this.site = site;
    List<Host> members = names.stream().map(host -> new Host(host, newAddress(host))).toList();
    Hosts list = Hosts.create(names.get(0), members);
    for (String host : names) {
      if (site.hasDisks()) {
        Lab.run("disk", host, home(host).toString());
      }
      list.with(host, members).write(certify(host));
      connect(host);
    }
    Path own = certify(Lab.WITNESS);
    list.write(own);
    tls =
        site == Site.LOOPBACK_WITH_TLS
            ? TlsSettings.everywhere(own)
            : TlsSettings.betweenHosts(own);
    registry = new Registry(list, tls);
  }

  private String newAddress(String host) {
    return site.isLab() ? host : "127.0.0.1:" + FreePorts.next();
  }

  /** Returns the host's home folder, with the certificate that it needs. */
  private Path certify(String host) throws IOException {
    Path home = DurableFile.createFolders(home(host));
    if (site.isLab() || site == Site.LOOPBACK_WITH_TLS) {
      Path issued = authority.resolve(host);
      if (!Files.exists(issued)) {
        issued = CertificateAuthority.in(authority).certify(List.of(host));
      }
      for (String file : List.of("ca.pem", "cert.pem", "key.pem")) {
        DurableFile.replace(
            home.resolve(file), Files.readAllBytes(issued.resolve(file)), DurableFile.PRIVATE);
      }
    }
    return home;
  }

  private void connect(String host) throws IOException, InterruptedException {
    if (site == Site.LAB_WITH_BRIDGES) {
      Lab.addBridge(host);
    }
  }

  public Path folder() {
    return folder;
  }

  public Path home(String host) {
    return folder.resolve(host);
  }

  /** Returns the TLS settings for this process's connections. */
  public TlsSettings tls() {
    return tls;
  }

  // ---- commands --------------------------------------------------------------------------------

  /** Turns the arguments of vmft into a command line of this release, with these JVM options. */
  public static UnaryOperator<List<String>> withJava(String... options) {
    return arguments -> JavaCommand.of(List.of(options), arguments);
  }

  /** The release that a launcher starts, without what this one's has exported; see java.sh. */
  public static UnaryOperator<List<String>> withLauncher(Path launcher) {
    List<String> line = new ArrayList<>(List.of("env"));
    Stream.of("HOME", "JAVA_OPTS", "CLASSPATH", "NATIVE", "GUESTS")
        .forEach(it -> line.add("--unset=VMFT_" + it));
    line.add(launcher.toAbsolutePath().toString());
    return arguments -> concat(line, arguments);
  }

  /** This release, pretending that the version of its machine is so much higher. */
  public static UnaryOperator<List<String>> laterRelease(int later) {
    return withJava("-Dvmft.later=" + later);
  }

  /** Chooses how the arguments of all later commands become a command line. */
  public void use(UnaryOperator<List<String>> next) {
    release = next;
  }

  /** A command of vmft on a host, or on {@link Lab#WITNESS}. */
  public ProcessBuilder command(String host, List<String> arguments) {
    return command(host, arguments, release);
  }

  /** Returns a command on a host, whose command line the given release makes. */
  ProcessBuilder command(String host, List<String> arguments, UnaryOperator<List<String>> release) {
    List<String> line = new ArrayList<>(site.isLab() ? Lab.on(host) : List.of());
    if (site.isLab() && arguments.indexOf("host") == 0) {
      line.add(
          "setsid"); // Linux shares the processors among sessions, and each replica has its own
    }
    line.addAll(
        List.of("env", "-u", "XDG_DATA_HOME", "HOME=" + home(host), "VMFT_CERTS=" + home(host)));
    line.addAll(release.apply(arguments));
    if (site == Site.LOOPBACK_WITH_TLS) {
      line.add("--certs=" + home(host));
    }
    return new ProcessBuilder(line);
  }

  /** Runs a command to its end, and returns what it has printed. */
  public String type(String host, String... arguments) throws IOException, InterruptedException {
    return Programs.output(command(host, List.of(arguments)));
  }

  /** Describes a machine with {@code up --detach}, and returns when it is protected. */
  public String up(String host, List<String> arguments) throws IOException, InterruptedException {
    return Programs.output(command(host, concat(List.of("up", "--detach"), arguments)));
  }

  /** Starts a command that runs on. Each host runs each command at most once at a time. */
  public VmftProcess start(String host, List<String> command) throws IOException {
    // A lab ends its processes by itself, and its replicas can then outlive their service.
    List<String> own = site.isLab() ? List.of("--json") : List.of("--json", "--stop-with-stdin");
    VmftProcess process =
        VmftProcess.start(command.get(0) + "-" + host, command(host, concat(command, own)), folder);
    processes.computeIfAbsent(host, name -> new HashMap<>()).put(command.get(0), process);
    return process;
  }

  /** The process that was started last for this command. */
  public VmftProcess process(String host, String command) {
    return processes.get(host).get(command);
  }

  /** Sets the options of a host's {@code vmft host}, for its later starts. */
  public void configure(String host, List<String> options) {
    serviceOptions.put(host, List.copyOf(options));
  }

  /** Starts {@code vmft host}, as systemd would. */
  public void startService(String host) throws IOException {
    start(host, concat(List.of("host"), serviceOptions.getOrDefault(host, List.of())));
  }

  /** Starts a host's service again, with the release that the hosts use now. */
  public void restartService(String host) throws IOException, InterruptedException {
    VmftProcess old = process(host, "host");
    old.terminate();
    Await.until(() -> !old.isAlive(), PATIENCE, () -> old.name() + " did not end; see " + folder);
    startService(host);
    process(host, "host").awaitReady(PATIENCE);
  }

  /**
   * Starts {@code vmft host} with these further options on every host, and waits until all vote.
   */
  public HostGroup startAll(String... options) throws IOException, InterruptedException {
    for (String host : names) {
      configure(host, concat(serviceOptions.getOrDefault(host, List.of()), options));
      startService(host);
    }
    for (String host : names) {
      process(host, "host").awaitReady(PATIENCE);
    }
    awaitFleet(
        "the hosts did not vote", fleet -> fleet.hosts().stream().allMatch(HostRecord::votes));
    return this;
  }

  /**
   * Starts a switch outside the hosts. Its name differs from their addresses, because a machine
   * whose switch is on one of them is not protected.
   */
  public HostAndPort startSwitch(String... options) throws IOException, InterruptedException {
    HostAndPort address =
        new HostAndPort(site.isLab() ? Lab.WITNESS : "localhost", FreePorts.next());
    start(Lab.WITNESS, concat(List.of("switch", "--listen=" + address), options))
        .awaitReady(PATIENCE);
    return address;
  }

  // ---- power -----------------------------------------------------------------------------------

  /** Cuts the power of all hosts at the same moment. */
  public void cutPower() throws IOException, InterruptedException {
    List<String> on = List.copyOf(powered);
    // A cut takes longer than a takeover, so all hosts stop first.
    if (site.isLab()) {
      Lab.freeze(on);
    } else {
      kill(names);
    }
    for (String host : on) {
      cutPower(host);
    }
  }

  public void cutPower(String host) throws IOException, InterruptedException {
    powered.remove(host);
    if (site.isLab()) {
      saveLogs(host);
      Lab.run("off", host);
    } else {
      kill(List.of(host));
    }
  }

  /** Kills all processes of a host, which closes their connections. Does not wait for their end. */
  public void kill(String host) {
    processesOn(List.of(host)).forEach(ProcessHandle::destroyForcibly);
  }

  /** Lets a host lead the arbiter. */
  public void giveLeadTo(String host) throws InterruptedException {
    Await.success(
        () -> {
          ArbiterServer.giveLeadTo(ArbiterGroup.of(registry.hosts()), tls, host);
          return host;
        },
        PATIENCE,
        host + " did not become the arbiter's leader");
  }

  /** Stops all processes of a host. Like a host without power, it closes no connection. */
  public void freeze(String host) throws IOException, InterruptedException {
    signal(host, "freeze", "STOP");
  }

  public void thaw(String host) throws IOException, InterruptedException {
    signal(host, "thaw", "CONT");
  }

  private void signal(String host, String inLab, String signal)
      throws IOException, InterruptedException {
    if (site.isLab()) {
      Lab.run(inLab, host);
    } else {
      List<String> numbers =
          processesOn(List.of(host)).stream().map(it -> Long.toString(it.pid())).toList();
      // Some end meanwhile.
      Programs.run("sh", "-c", "kill -%s %s || true".formatted(signal, String.join(" ", numbers)));
    }
  }

  private List<ProcessHandle> processesOn(List<String> hosts) {
    return hosts.stream()
        .flatMap(host -> processes.getOrDefault(host, Map.of()).values().stream())
        .flatMap(process -> process.tree().stream())
        .toList();
  }

  private void kill(List<String> hosts) {
    List<ProcessHandle> all = processesOn(hosts);
    all.forEach(ProcessHandle::destroyForcibly);
    all.forEach(process -> process.onExit().join());
  }

  /** The replicas' logs are not synced, and their disk is not mounted after the run. */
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

  /** Gives a host its power back, and starts nothing on it. */
  public void powerOn(String host) throws IOException, InterruptedException {
    if (site.isLab()) {
      Lab.run("boot", host);
    }
    powered.add(host);
    connect(host);
  }

  /** Gives a host its power back, and starts its service. */
  public void boot(String host) throws IOException, InterruptedException {
    powerOn(host);
    startService(host);
  }

  /** Gives every host its power back, and starts its service. */
  public void bootAll() throws IOException, InterruptedException {
    for (String host : names) {
      boot(host);
    }
  }

  // ---- what vmft status says -------------------------------------------------------------------

  /** The arbiter's records, as soon as it answers. */
  public Fleet fleet() throws InterruptedException {
    return awaitFleet("the arbiter did not answer", any -> true);
  }

  /** Waits until the arbiter's records are as wanted. */
  public Fleet awaitFleet(String problem, Predicate<Fleet> wanted) throws InterruptedException {
    return await(registry::read, problem, wanted);
  }

  /** What a machine's live replica says. Unlike {@link #awaitStatus}, it asks no silent host. */
  public ReplicaStatus holder(String name) throws IOException {
    HostAndPort address =
        registry
            .read(name)
            .machine(name)
            .holder()
            .address()
            .orElseThrow(() -> new IOException(name + " has no replica"));
    return OfferedMachine.status(address, tls, Duration.ofSeconds(1)).status();
  }

  /** Refuses a machine that has no backup now, such as one that would look faster for that. */
  public void requireProtection(String name) throws IOException {
    if (!holder(name).isProtected()) {
      throw new ClusterException(name + " has lost its protection");
    }
  }

  /** Waits until a machine's live replica says what is wanted. */
  public void awaitHolder(String name, String problem, Predicate<ReplicaStatus> wanted)
      throws InterruptedException {
    await(() -> holder(name), problem, wanted);
  }

  private <T> T await(Await.Attempt<T> look, String problem, Predicate<T> wanted)
      throws InterruptedException {
    return Await.success(
        () ->
            Optional.of(look.get())
                .filter(wanted)
                .orElseThrow(() -> new IOException("see " + folder)),
        PATIENCE,
        problem);
  }

  /** What {@code vmft status} says about a machine of a fleet that has just been read. */
  public Checkup status(Fleet fleet, String name) {
    return Checkup.of(registry, fleet, name);
  }

  /** Waits until every machine's status is as wanted, and returns the first one. */
  public Checkup awaitStatus(Predicate<Checkup> wanted) throws InterruptedException {
    return awaitAll(wanted).get(0);
  }

  private List<Checkup> awaitAll(Predicate<Checkup> wanted) throws InterruptedException {
    return Await.success(
        () -> {
          Fleet fleet = registry.read();
          List<Checkup> machines = Checkup.ofAll(registry, fleet, fleet.names());
          for (Checkup machine : machines) {
            if (!wanted.test(machine)) {
              throw new IOException(machine.sentence());
            }
          }
          if (machines.isEmpty()) {
            throw new IOException("no machine");
          }
          return machines;
        },
        PATIENCE,
        "vmft status did not say what it should");
  }

  /** Waits until every machine is PROTECTED, and reached through every host. */
  public Checkup awaitProtection() throws InterruptedException {
    return awaitProtectionOfAll().get(0);
  }

  /**
   * Waits until every machine is PROTECTED and reached through every host, and returns the status
   * of each.
   */
  public List<Checkup> awaitProtectionOfAll() throws InterruptedException {
    return awaitAll(it ->
        it.health().level() == Health.Level.PROTECTED
            && it.holder().orElseThrow().reach().gateways().stream()
                .allMatch(gateway -> gateway.fault() == null));
  }

  /** What a host is for a protected machine: primary, backup or spare. */
  public static String roleOf(String host, MachineRecord machine) {
    if (machine.holder().host().equals(host)) {
      return "primary";
    }
    return machine.backupHosts().contains(host) ? "backup" : "spare";
  }

  /** Replaces {@link #close} if the caller has started all processes. A lab keeps its power. */
  void disconnect() {
    registry.close();
  }

  @Override
  public void close() throws IOException, InterruptedException {
    registry.close();
    kill(List.of(Lab.WITNESS));
    cutPower();
  }
}
