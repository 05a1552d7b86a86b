package vmft.soak;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.cli.Ranges;
import vmft.cluster.Cluster;
import vmft.cluster.Pair;
import vmft.demo.linux.Debian;
import vmft.demo.linux.LinuxBoot;
import vmft.demo.scenario.ArchitectureOption;
import vmft.demo.scenario.Demo;
import vmft.demo.scenario.RepeatedFailover;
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
    footer = {"", "Every result is compared with the same program's on this computer."})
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
          "Number of CPUs, up to " + MachineConfig.MAX_HARTS + " (default ${DEFAULT-VALUE}).")
  private int harts;

  @Mixin private ArchitectureOption arch;

  private Path guest;

  @Override
  protected void checkOptions() {
    Ranges.require("--minutes", minutes, 1, 1440);
    Ranges.require("--kill-every", killEvery, 1, minutes);
    Ranges.require("--smp", harts, 1, MachineConfig.MAX_HARTS);
    guest =
        LinuxBoot.guest(
            arch.addTo("debian")
                + " --name "
                + arch.guest(GUEST)
                + " --memory 1536 --size 8G --package openjdk-21-jdk-headless --package nodejs"
                + " --package gcc --package libc6-dev",
            arch.guest(GUEST));
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    try (Cluster cluster = new Cluster(folder)) {
      Debian debian = new Debian(guest, cluster);
      CompilerWorkload.install(debian.disk());
      cluster.startServices(false);
      Pair.Settings settings =
          new Pair.Settings(guest.toString(), debian.serveDisk(), "--smp=" + harts);
      Pair pair = new Pair(cluster, folder, settings).protect();
      debian.awaitLogin(pair, screen);
      try (CompilerWorkload workload = new CompilerWorkload(debian, folder)) {
        screen.heading(
            "%d min of work; the live replica dies every %d".formatted(minutes, killEvery));
        int failures = Math.max(1, minutes / killEvery - 1);
        return new RepeatedFailover(pair, workload, Duration.ofMinutes(killEvery))
            .run(failures, screen);
      }
    }
  }
}
