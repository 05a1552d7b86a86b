package vmft.bench;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import vmft.bench.Guest.Phase;
import vmft.channel.HostAndPort;
import vmft.cli.JavaCommand;
import vmft.cluster.ChildProcess;
import vmft.cluster.Cluster;
import vmft.cluster.ClusterException;
import vmft.cluster.VmftProcess;
import vmft.event.Event;
import vmft.tls.CertificateAuthority;
import vmft.tls.TlsSettings;

/** Runs guests alone and protected, in a cluster of its own, and measures them. */
final class Workbench implements AutoCloseable {
  private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration GUEST_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(10);

  /** Keeps a pair together on a busy machine. */
  static final List<String> PATIENT = List.of("--silence-limit", "3000");

  private final Path folder;
  private final Consumer<String> progress;
  private final TlsSettings tls;
  private final List<String> tlsOptions;
  private final Cluster cluster;

  /**
   * @param progress receives a line about each step
   * @param encrypted whether all connections use TLS, as between hosts
   */
  Workbench(Consumer<String> progress, boolean encrypted) throws IOException {
    this.folder = Files.createTempDirectory("vmft-bench");
    this.progress = progress;
    if (encrypted) {
      Path certificate =
          CertificateAuthority.in(folder.resolve("certs")).certify(List.of("127.0.0.1"));
      this.tls = TlsSettings.everywhere(certificate);
      this.tlsOptions = List.of("--certs", certificate.toString());
    } else {
      this.tls = TlsSettings.LOCAL_ONLY;
      this.tlsOptions = List.of();
    }
    this.cluster = new Cluster(folder, tlsOptions.toArray(String[]::new));
  }

  /** Starts the arbiter, which pairs need, and waits until it is ready. */
  Workbench withArbiter() throws IOException, InterruptedException {
    if (cluster.arbiter().isEmpty()) {
      cluster.startArbiter();
      cluster.awaitArbiter();
    }
    return this;
  }

  void progress(String step) {
    progress.accept(step);
  }

  TlsSettings tls() {
    return tls;
  }

  Cluster cluster() {
    return cluster;
  }

  /** A path in the temporary folder. */
  Path scratch(String name) {
    return folder.resolve(name);
  }

  /** The file for a process's stderr. */
  Path log(String process) {
    return folder.resolve(process.replaceAll("[^a-z0-9]+", "-") + ".log");
  }

  /** Creates a file of random data, which no compression can shrink; always the same. */
  Path randomFile(String name, int mib) throws IOException {
    Path path = scratch(name + ".img");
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

  static String loadNote() {
    return "load average at the start: %.1f"
        .formatted(ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
  }

  /** Starts a process that reports events. */
  VmftProcess start(String command, Guest guest, List<String> options) throws IOException {
    List<String> arguments = concat(List.of(command), concat(guest.vmftOptions(), options));
    return cluster.start(command, folder, List.of(), arguments);
  }

  /** Starts a backup and waits until a primary can pair with it. */
  VmftProcess startBackup(Guest guest, HostAndPort listen, List<String> options)
      throws IOException, InterruptedException {
    List<String> own = List.of("--listen", listen.toString(), "--tas", cluster.arbiterGroup());
    VmftProcess backup = start("backup", guest, concat(options, own));
    backup.awaitReady(READY_TIMEOUT);
    return backup;
  }

  /** The options of a primary that pairs with this backup. */
  List<String> primaryOptions(HostAndPort backup, List<String> options) {
    return concat(options, List.of("--backup", backup.toString(), "--tas", cluster.arbiterGroup()));
  }

  /** Runs a guest without protection. */
  Map<Phase, Lap> run(String name, Guest guest, List<String> options)
      throws IOException, InterruptedException {
    return time(name, "replica", vmft("run", guest, options), guest.phases(), () -> 0);
  }

  /** {@code vmft run --trace}. */
  Row recording(Guest guest) {
    Path trace = scratch("recording.trace");
    List<String> command = vmft("run", guest, List.of("--trace", trace.toString()));
    return new Row(
        "recording",
        () -> time("recording", "replica", command, guest.phases(), trace.toFile()::length));
  }

  /**
   * Runs a primary and a backup over loopback and measures the primary. The log is what goes over
   * the logging channel in both directions, with framing.
   */
  Map<Phase, Lap> runPair(
      String name, Guest guest, List<String> primaryOptions, List<String> backupOptions)
      throws IOException, InterruptedException {
    HostAndPort listen = Cluster.freePort();
    try (VmftProcess backup = startBackup(guest, listen, concat(backupOptions, PATIENT))) {
      return time(
          name,
          "primary",
          vmft("primary", guest, primaryOptions(listen, concat(primaryOptions, PATIENT))),
          guest.phases(),
          () -> backup.lastSample().map(Event::channelBytes).orElse(0L));
    }
  }

  /** The command line of a process with the guest's console on stdout. */
  private List<String> vmft(String command, Guest guest, List<String> options) {
    List<String> common = concat(tlsOptions, List.of("--stop-with-stdin"));
    List<String> arguments = concat(guest.vmftOptions(), concat(options, common));
    return JavaCommand.of(List.of(), concat(List.of(command), arguments));
  }

  static List<String> concat(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  /**
   * Runs a process with the guest's console on stdout.
   *
   * @param thread part of the name of the thread that runs the guest
   */
  Map<Phase, Lap> time(
      String name, String thread, List<String> command, List<Phase> phases, LongSupplier logBytes)
      throws IOException, InterruptedException {
    try (ChildProcess child = new ChildProcess(name, command, log(name))) {
      LongSupplier guestCpu = GuestThread.cpuNanos(child.pid(), thread);
      PhaseClock clock =
          new PhaseClock(
              phases,
              () ->
                  new Lap(
                      System.nanoTime(),
                      guestCpu.getAsLong(),
                      child.cpuNanos(),
                      logBytes.getAsLong()));
      child.read(clock::line, () -> clock.end("the process ended"));
      try {
        Map<Phase, Lap> laps = clock.await(GUEST_TIMEOUT);
        child.awaitExit(EXIT_TIMEOUT);
        return laps;
      } catch (ClusterException e) {
        // The log is deleted with everything else.
        String reason = child.lastErrorLine().map("; "::concat).orElse("");
        throw new ClusterException(name + ": " + e.getMessage() + reason, e);
      }
    }
  }

  @Override
  public void close() {
    cluster.close();
    try (Stream<Path> files = Files.walk(folder)) {
      files.map(Path::toFile).sorted(Comparator.reverseOrder()).forEach(File::delete);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
