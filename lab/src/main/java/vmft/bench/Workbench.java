package vmft.bench;

import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import vmft.bench.Guest.Phase;
import vmft.channel.HostAndPort;
import vmft.cli.JavaCommand;
import vmft.cluster.Cluster;
import vmft.cluster.DiskServer;
import vmft.cluster.VmftProcess;
import vmft.core.Folders;
import vmft.demo.harness.HostGroup;
import vmft.event.Event;

/** The temporary folder of benchmarks, and the runs of a guest from power-on to power-off. */
final class Workbench implements AutoCloseable {
  /** Keeps a pair together on a busy machine. */
  static final String PATIENT = "--silence-limit=3000";

  private final Path folder = Files.createTempDirectory("vmft-bench");
  private final Cluster cluster = new Cluster(folder);
  private final Consumer<String> progress;

  /**
   * @param progress receives a line about each step
   */
  Workbench(Consumer<String> progress) throws IOException {
    this.progress = progress;
  }

  void progress(String step) {
    progress.accept(step);
  }

  /** A path in the temporary folder. */
  Path scratch(String name) {
    return folder.resolve(name);
  }

  /** The file for a process's stderr. */
  Path log(String process) {
    return folder.resolve(process.replaceAll("[^a-z0-9]+", "-") + ".log");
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
    DiskServer disk = cluster.startDiskServer("disk", randomFile(mib));
    disk.awaitReady();
    return disk;
  }

  static String loadNote() {
    return "load average at the start: %.1f"
        .formatted(ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
  }

  /** Runs a guest without protection. */
  Map<Phase, Lap> run(String name, Guest guest, List<String> options)
      throws IOException, InterruptedException {
    return time(
        name,
        "replica",
        JavaCommand.of(List.of(), guest.arguments("run", options)),
        guest,
        () -> 0);
  }

  /** {@code vmft run --trace}. */
  Row recording(Guest guest) {
    Path trace = scratch("recording.trace");
    List<String> command =
        JavaCommand.of(List.of(), guest.arguments("run", List.of("--trace=" + trace)));
    return new Row(
        "recording", () -> time("recording", "replica", command, guest, trace.toFile()::length));
  }

  /**
   * Runs a primary and a backup over loopback and measures the primary. They are single parts,
   * because hosts would take CPU time meanwhile, and start the guest before it has a backup. The
   * log is what goes over the logging channel in both directions, with framing.
   */
  Map<Phase, Lap> runPair(
      String name, Guest guest, List<String> primaryOptions, List<String> backupOptions)
      throws IOException, InterruptedException {
    if (cluster.arbiter().isEmpty()) {
      cluster.startArbiter();
      cluster.awaitArbiter();
    }
    HostAndPort listen = Cluster.freePort();
    String arbiter = "--tas=" + cluster.arbiterGroup();
    List<String> first =
        guest.arguments(
            "backup", concat(backupOptions, List.of(PATIENT, arbiter, "--listen=" + listen)));
    List<String> second =
        guest.arguments(
            "primary", concat(primaryOptions, List.of(PATIENT, arbiter, "--backup=" + listen)));
    try (VmftProcess backup = cluster.start("backup", folder, List.of(), first)) {
      backup.awaitReady(HostGroup.PATIENCE);
      return time(
          name,
          "primary",
          JavaCommand.of(List.of(), second),
          guest,
          () -> backup.lastSample().map(Event::channelBytes).orElse(0L));
    }
  }

  /** Runs a process with the guest's console on stdout; see {@link Session}. */
  Map<Phase, Lap> time(
      String name, String thread, List<String> command, Guest guest, LongSupplier logBytes)
      throws IOException, InterruptedException {
    try (Session session = new Session(this, name, command, thread, logBytes)) {
      return session.measure(guest.phases());
    }
  }

  static List<String> concat(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  @Override
  public void close() throws IOException {
    cluster.close();
    Folders.delete(folder);
  }
}
