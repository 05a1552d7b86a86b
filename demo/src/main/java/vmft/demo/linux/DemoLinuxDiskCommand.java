package vmft.demo.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cluster.Cluster;
import vmft.cluster.DiskServer;
import vmft.cluster.Pair;
import vmft.demo.harness.ConsoleProcess;
import vmft.demo.harness.Relay;
import vmft.demo.scenario.RepeatableDemo;
import vmft.demo.scenario.Scenario;
import vmft.demo.scenario.Screen;
import vmft.setup.GuestFolder;

/** {@code vmft demo linux-disk}: an ext4 file system survives the loss of its host. */
@Command(
    name = "linux-disk",
    description = {
      "See an ext4 file system on a shared disk survive the loss of its host. Clients store records"
          + " while other files are written, renamed and removed; then the host fails.",
      ""
    },
    footer = {
      "",
      "The disk is checked with e2fsprogs: as it was when the replica died, and after power-off.",
      "",
      "Exit codes: 0 proved; 1 not proved; 2 wrong usage; 3 no Linux guest. Ctrl-C ends all"
          + " processes."
    },
    mixinStandardHelpOptions = true)
public final class DemoLinuxDiskCommand extends RepeatableDemo {
  private static final int DISK_MIB = 64;

  /** Of the guest's service {@code records}. */
  private static final int SERVER_PORT = 7002;

  /** Linux complains about tasks that wait for more than two minutes. */
  private static final int MAX_AWAY_SECONDS = 100;

  @Option(
      names = "--disk-away",
      paramLabel = "SECONDS",
      description =
          "First kill the disk server and restart it after 0 to "
              + MAX_AWAY_SECONDS
              + " seconds; the guest waits.")
  private Integer diskAway;

  @Option(names = "--root", description = "Put the guest's root file system on the disk, too.")
  private boolean root;

  private Path guest;

  public DemoLinuxDiskCommand() {
    super(10);
  }

  @Override
  protected void checkOptions() {
    super.checkOptions();
    if (diskAway != null) {
      Ranges.require("--disk-away", diskAway, 0, MAX_AWAY_SECONDS);
    }
    guest = LinuxBoot.guest("linux", "linux", "linux-redis-server");
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    Path disk = folder().resolve("disk.img");
    return runAll(
        "records",
        "every acknowledged record is on the disk, and the file system is clean.",
        "e2fsck -fn " + disk,
        "debugfs -R 'ls -l /' " + disk,
        "less " + folder().resolve("backup.console") + "    # the console since the takeover");
  }

  @Override
  protected Scenario.Result run(Path folder, long seed, Screen screen)
      throws IOException, InterruptedException {
    try (Cluster cluster = new Cluster(folder)) {
      Path image = folder.resolve("disk.img");
      createDisk(image);
      HostAndPort published = cluster.publish(SERVER_PORT);
      cluster.startServices(true);
      DiskServer disk = cluster.startDiskServer("disk", image);
      disk.awaitReady();
      try (Pair pair = startPair(cluster, pairSettings(disk), screen);
          ConsoleProcess console = ConsoleProcess.attach(cluster, pair)) {
        screen.line("  primary and backup are in step; Linux boots on both");
        LinuxBoot.await(console, pair, screen);
        RecordWorkload.Settings settings =
            new RecordWorkload.Settings(folder, root ? "/data" : "", seed, diskAway);
        try (RecordWorkload workload =
            new RecordWorkload(pair, disk, console, published.toSocketAddress(), settings)) {
          screen.heading(
              "%d clients store records, each over one TCP connection (seed %d)"
                  .formatted(RecordWorkload.CLIENTS, seed));
          return runScenario(cluster, pair, workload, seed, screen);
        }
      }
    }
  }

  private void createDisk(Path image) throws IOException, InterruptedException {
    if (root) {
      Path files = Files.createDirectory(Path.of(image + ".tree"));
      Ext4Image.createFrom(image, DISK_MIB, guest.resolve("initramfs.cpio"), files);
    } else {
      Ext4Image.create(image, DISK_MIB);
    }
  }

  private Pair.Settings pairSettings(DiskServer disk) {
    String append =
        GuestFolder.read(guest).append() + (root ? " root=/dev/vda" : "") + " vmft.service=records";
    List<String> options = List.of("--append", append, "--disk", disk.uri());
    return new Pair.Settings(guest.toString(), Relay.linksIf(partitions()), !repeats(), options);
  }
}
