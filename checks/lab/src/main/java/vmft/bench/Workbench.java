package vmft.bench;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import vmft.bench.Guest.Phase;
import vmft.channel.HostAndPort;
import vmft.cli.JavaCommand;
import vmft.cluster.Cluster;
import vmft.cluster.DiskServer;
import vmft.cluster.HostGroup;
import vmft.cluster.Programs;
import vmft.cluster.VmftProcess;
import vmft.core.Folders;
import vmft.event.Event;
import vmft.net.LoopbackPorts;
import vmft.net.Publication;
import vmft.net.gateway.GatewayUplink;
import vmft.net.netty.SwitchServer;
import vmft.tls.TlsSettings;

/**
 * What benchmarks share: a temporary folder, repetitions, their results, and ways to run a guest.
 */
final class Workbench implements AutoCloseable {
  /** Keeps a pair together on a busy machine. */
  static final String PATIENT = "--silence-limit=3000";

  // Names of contenders.
  static final String ALONE = "alone";
  static final String PROTECTED = "protected";

  private final Path folder = Files.createTempDirectory("vmft-bench");
  private final Cluster cluster = new Cluster(folder);
  private final Consumer<String> progress;
  private final int repetitions;
  private final boolean quick;
  private final Map<String, Sheet> sheets = new LinkedHashMap<>();
  private volatile boolean keepsLogs;

  /** One way to run a guest from power-on to power-off. */
  interface Contender {
    Transcript run() throws IOException, InterruptedException;
  }

  /** What the host does with a guest before it waits for the end of the guest's phases. */
  interface Client {
    Client NONE = session -> {};

    void use(Session session) throws IOException, InterruptedException;
  }

  /**
   * @param progress receives a line about each step
   */
  Workbench(int repetitions, boolean quick, Consumer<String> progress) throws IOException {
    this.repetitions = repetitions;
    this.quick = quick;
    this.progress = progress;
    Runtime.getRuntime().addShutdownHook(new Thread(this::closeAfterSignal, "bench-end"));
  }

  int repetitions() {
    return repetitions;
  }

  /** Whether runs are short, and begin without a warm-up. */
  boolean quick() {
    return quick;
  }

  /** The sheet with this title; it is empty at first. */
  Sheet sheet(String title, String why) {
    return sheets.computeIfAbsent(title, key -> new Sheet(title, why));
  }

  /** The results since the last call, each with these notes. */
  List<Section> takeSections(List<String> notes) {
    sheets.values().forEach(sheet -> notes.forEach(sheet::note));
    List<Section> sections = sheets.values().stream().map(Sheet::section).toList();
    sheets.clear();
    return sections;
  }

  /**
   * Repeats the contenders in turn, so that a disturbance affects all of them alike.
   *
   * @param results receives each contender's lap, for each repetition and each phase of the guest
   */
  void compare(
      Guest guest, Map<String, Contender> contenders, BiConsumer<Phase, Map<String, Lap>> results)
      throws IOException, InterruptedException {
    for (int run = 1; run <= repetitions; run++) {
      Map<Phase, Map<String, Lap>> laps = new LinkedHashMap<>();
      for (Map.Entry<String, Contender> contender : contenders.entrySet()) {
        progress("%d of %d: %s".formatted(run, repetitions, contender.getKey()));
        Transcript transcript = contender.getValue().run();
        for (Phase phase : guest.phases()) {
          laps.computeIfAbsent(phase, key -> new LinkedHashMap<>())
              .put(contender.getKey(), transcript.lap(phase));
        }
      }
      laps.forEach(results);
    }
  }

  void progress(String step) {
    progress.accept(step);
  }

  /** A path in the temporary folder. */
  Path scratch(String name) {
    return folder.resolve(name);
  }

  /** Installs three hosts, and starts nothing on them. */
  HostGroup hosts(HostGroup.Site site) throws IOException, InterruptedException {
    return new HostGroup(Files.createTempDirectory(folder, "hosts"), site);
  }

  /** Creates a file of random data, which no compression can shrink; always the same. */
  Path randomFile(int mib) throws IOException {
    Path path = Files.createTempFile(folder, "disk", ".img");
    byte[] content = new byte[1 << 20];
    Random random = new Random(1);
    try (FileOutputStream out = new FileOutputStream(path.toFile())) {
      for (int i = 0; i < mib; i++) {
        random.nextBytes(content);
        out.write(content);
      }
      out.getFD().sync();
    }
    return path;
  }

  /** Serves a new {@link #randomFile}. */
  DiskServer startDisk(int mib) throws IOException, InterruptedException {
    return startDisk(randomFile(mib));
  }

  DiskServer startDisk(Path image) throws IOException, InterruptedException {
    return cluster.startDiskServer("disk", image);
  }

  /** Runs a guest, alone or as a pair, behind a switch and a gateway in this process. */
  Transcript runOnNetwork(
      Guest guest, boolean guarded, List<Publication> ports, List<String> options, Client client)
      throws IOException, InterruptedException {
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (SwitchServer ethernet =
            SwitchServer.start(anyPort, TlsSettings.LOCAL_ONLY, Optional.empty());
        GatewayUplink uplink =
            GatewayUplink.start(
                ports, LoopbackPorts.ALL, GatewayUplink.Site.SINGLE_SWITCH, ethernet, progress)) {
      List<String> all =
          Programs.concat(options, List.of("--switch=" + HostAndPort.of(ethernet.address())));
      return guarded ? runPair(guest, all, all, client) : run(guest, all, () -> 0, client);
    }
  }

  /** Runs a guest without protection. */
  Transcript run(Guest guest, List<String> options, LongSupplier logBytes)
      throws IOException, InterruptedException {
    return run(guest, options, logBytes, Client.NONE);
  }

  private Transcript run(Guest guest, List<String> options, LongSupplier logBytes, Client client)
      throws IOException, InterruptedException {
    List<String> command = JavaCommand.of(List.of(), guest.arguments("run", options));
    return time(ALONE, "replica", command, guest, logBytes, client);
  }

  /**
   * Runs a primary and a backup over loopback and measures the primary. They are single parts,
   * because hosts would take CPU time meanwhile, and start the guest before it has a backup. The
   * log is what goes over the logging channel in both directions, with framing.
   */
  Transcript runPair(Guest guest, List<String> primaryOptions, List<String> backupOptions)
      throws IOException, InterruptedException {
    return runPair(guest, primaryOptions, backupOptions, Client.NONE);
  }

  private Transcript runPair(
      Guest guest, List<String> primaryOptions, List<String> backupOptions, Client client)
      throws IOException, InterruptedException {
    if (cluster.arbiter().isEmpty()) {
      cluster.startArbiter();
      cluster.awaitServices();
    }
    HostAndPort listen = Cluster.freePort();
    List<String> both = List.of(PATIENT, "--tas=" + cluster.arbiterGroup());
    List<String> first =
        guest.arguments("backup", both, backupOptions, List.of("--listen=" + listen));
    List<String> second =
        guest.arguments("primary", both, primaryOptions, List.of("--backup=" + listen));
    try (VmftProcess backup = cluster.start("backup", List.of(), first)) {
      backup.awaitReady(HostGroup.PATIENCE);
      LongSupplier logBytes = () -> backup.lastSample().map(Event::channelBytes).orElse(0L);
      return time(PROTECTED, "primary", JavaCommand.of(List.of(), second), guest, logBytes, client);
    }
  }

  /** Runs a process with the guest's console on stdout; see {@link Session}. */
  Transcript time(
      String name,
      String thread,
      List<String> command,
      Guest guest,
      LongSupplier logBytes,
      Client client)
      throws IOException, InterruptedException {
    try (Session session = new Session(name, command, thread, logBytes)) {
      client.use(session);
      return session.measure(guest.phases());
    }
  }

  static boolean isInstalled(String program) {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
        .anyMatch(folder -> Path.of(folder, program).toFile().canExecute());
  }

  private void closeAfterSignal() {
    if (Files.exists(folder)) {
      ProcessHandle.current().descendants().toList().forEach(ProcessHandle::destroyForcibly);
      try {
        close();
      } catch (IOException e) {
        progress("cannot delete " + folder + ": " + e.getMessage());
      }
    }
  }

  /** An error may name one of them. */
  void keepLogs() {
    keepsLogs = true;
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    if (!keepsLogs) {
      Folders.delete(folder);
      return;
    }
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (!file.toString().endsWith(".log")) {
          Files.deleteIfExists(file);
        }
      }
    }
  }
}
