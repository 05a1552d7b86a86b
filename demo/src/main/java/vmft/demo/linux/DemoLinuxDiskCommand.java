package vmft.demo.linux;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.cli.Ranges;
import vmft.cluster.ConsoleProcess;
import vmft.cluster.DiskServer;
import vmft.cluster.Pair;
import vmft.demo.scenario.ArchitectureOption;
import vmft.demo.scenario.FailoverDemo;
import vmft.demo.scenario.Workload;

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
      "The disk is checked with e2fsprogs: as it was when the replica died, and after power-off."
    })
public final class DemoLinuxDiskCommand extends FailoverDemo {
  private static final int DISK_MIB = 64;

  /** The port of the guest's service {@code records}. */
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

  @Mixin private ArchitectureOption arch = ArchitectureOption.forLinux();

  private Path guest;

  public DemoLinuxDiskCommand() {
    super(10, 3600, "every acknowledged record is on the disk, the file system is clean");
  }

  @Override
  protected void checkOptions() {
    super.checkOptions();
    if (diskAway != null) {
      Ranges.require("--disk-away", diskAway, 0, MAX_AWAY_SECONDS);
    }
    guest =
        LinuxBoot.guest(arch.addTo("linux"), arch.guest("linux"), arch.guest("linux-redis-server"));
  }

  @Override
  protected Workload connect(Run run) throws IOException, InterruptedException {
    Path image = run.cluster().folder().resolve("disk.img");
    if (root) {
      Ext4Image.createFrom(image, DISK_MIB, guest.resolve("initramfs.cpio"));
    } else {
      Ext4Image.create(image, DISK_MIB);
    }
    InetSocketAddress published = run.cluster().publish(SERVER_PORT).toSocketAddress();
    run.cluster().startServices(true);
    DiskServer disk = run.cluster().startDiskServer("disk", image);
    String append =
        LinuxBoot.append(guest, (root ? "root=/dev/vda " : "") + "vmft.service=records");
    Pair pair = protect(run, guest.toString(), List.of(append, "--disk=" + disk.uri()));
    ConsoleProcess console = LinuxBoot.await(pair, run.screen());
    run.screen()
        .heading(RecordWorkload.CLIENTS + " clients store records, each over one TCP connection");
    RecordWorkload.Settings settings =
        new RecordWorkload.Settings(root ? "/data" : "", run.seed(), diskAway);
    return new RecordWorkload(pair.primary(), disk, console, published, settings);
  }

  @Override
  protected String[] nextSteps(Pair pair) {
    Path disk = folder.resolve("disk.img");
    return new String[] {
      "e2fsck -fn " + disk,
      "debugfs -R 'ls -l /' " + disk,
      "less " + pair.console("backup") + "    # the console since the takeover"
    };
  }
}
