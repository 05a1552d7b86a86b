package vmft.soak;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cluster.Cluster;
import vmft.cluster.DiskServer;
import vmft.cluster.Pair;
import vmft.demo.harness.ConsoleProcess;
import vmft.demo.linux.Ext4Image;
import vmft.demo.linux.LinuxBoot;
import vmft.demo.linux.SshAccess;
import vmft.demo.scenario.Demo;
import vmft.machine.MachineConfig;

/** {@code vmft soak compilers}: programs that generate code, while one host fails after another. */
@Command(
    name = "compilers",
    description = {
      "Run OpenJDK, Node.js and gcc on a protected Debian, and kill the live replica again and"
          + " again. These programs generate code without end, so vmft's translated code fills its"
          + " cache all the time.",
      ""
    },
    footer = {
      "",
      "Every result is compared with the same program's on this computer.",
      "",
      "Exit codes: 0 all results were right, and no replica took over without a cause; 1 otherwise;"
          + " 2 wrong usage; 3 no such guest."
    },
    mixinStandardHelpOptions = true)
public final class SoakCompilersCommand extends Demo {
  private static final String GUEST = "debian-compilers";

  @Option(
      names = "--minutes",
      paramLabel = "N",
      defaultValue = "60",
      description = "Minutes of work, 1 to 1440 (default ${DEFAULT-VALUE}).")
  private int minutes;

  @Option(
      names = "--kill-every",
      paramLabel = "N",
      defaultValue = "5",
      description = "Minutes between two failures (default ${DEFAULT-VALUE}).")
  private int killEvery;

  @Option(
      names = "--smp",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "Number of harts, up to " + MachineConfig.MAX_HARTS + " (default ${DEFAULT-VALUE}).")
  private int harts;

  private Path guest;

  @Override
  protected void checkOptions() {
    Ranges.require("--minutes", minutes, 1, 1440);
    Ranges.require("--kill-every", killEvery, 1, minutes);
    Ranges.require("--smp", harts, 1, MachineConfig.MAX_HARTS);
    guest =
        LinuxBoot.guest(
            "debian --name "
                + GUEST
                + " --memory 1536 --size 8G --package openjdk-21-jdk-headless --package nodejs"
                + " --package gcc --package libc6-dev",
            GUEST);
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    printStart("eight");
    Ext4Image image = SshAccess.prepareDisk(guest, folder());
    CompilerWorkload.install(image);
    try (Cluster cluster = new Cluster(folder())) {
      HostAndPort ssh = cluster.publish(22);
      cluster.startServices(false);
      DiskServer disk = cluster.startDiskServer("disk", image.file());
      disk.awaitReady();
      Pair.Settings settings =
          new Pair.Settings(guest.toString(), "--disk", disk.uri(), "--smp", String.valueOf(harts));
      try (Pair pair = startPair(cluster, settings, screen());
          ConsoleProcess console = ConsoleProcess.attach(cluster, pair)) {
        printProtected("primary and backup are in step; Debian boots on both");
        LinuxBoot.await(GUEST + " ttyS0", console, pair, screen());
        try (CompilerWorkload workload =
            CompilerWorkload.connect(
                cluster, SshAccess.command(folder(), ssh), folder().resolve("ssh.log"))) {
          screen()
              .heading(
                  "%d min of work; the live replica dies every %d".formatted(minutes, killEvery));
          return runRepeatedFailover(
              Math.max(1, minutes / killEvery - 1), Duration.ofMinutes(killEvery), pair, workload);
        }
      }
    }
  }
}
