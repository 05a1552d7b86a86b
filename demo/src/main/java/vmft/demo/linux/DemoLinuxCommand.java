package vmft.demo.linux;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.cli.Ranges;
import vmft.cluster.ConsoleProcess;
import vmft.cluster.Pair;
import vmft.core.Program;
import vmft.demo.scenario.ArchitectureOption;
import vmft.demo.scenario.FailoverDemo;
import vmft.demo.scenario.Workload;
import vmft.machine.Architecture;

/** {@code vmft demo linux}: a TCP connection and a shell survive the loss of their host. */
@Command(
    name = "linux",
    description = {
      "See Debian and Redis survive the loss of their host. A client keeps one TCP connection to"
          + " Redis and a shell stays open at the console while the host fails. Without a Redis"
          + " guest, a counter made of busybox takes its place.",
      ""
    })
public final class DemoLinuxCommand extends FailoverDemo {
  private static final String REDIS = "linux-redis-server";

  @Option(
      names = {"--memory", "-m"},
      paramLabel = "MIB",
      description = "Guest memory in MiB, 64 to 4096 (default: what the guest asks for).")
  private Integer memoryMib;

  @Mixin private ArchitectureOption arch = ArchitectureOption.forLinux();

  private Path guest;

  public DemoLinuxCommand() {
    super(12, 300, "TCP connection and shell survived");
  }

  @Override
  protected void checkOptions() {
    super.checkOptions();
    if (memoryMib != null) {
      Ranges.require("--memory", memoryMib, 64, Architecture.RISCV64.maxMemoryMiB);
    }
    guest =
        LinuxBoot.guest(
            arch.addTo("linux --package redis-server"), arch.guest(REDIS), arch.guest("linux"));
  }

  @Override
  protected Workload connect(Run run) throws IOException, InterruptedException {
    List<String> options = new ArrayList<>();
    int port = CounterClient.REDIS_PORT;
    if (!guest.endsWith(arch.guest(REDIS))) {
      options.add(LinuxBoot.append(guest, "vmft.service=counter"));
      port = CounterClient.BUSYBOX_PORT;
    }
    if (memoryMib != null) {
      options.add("--memory=" + memoryMib);
    }
    HostAndPort published = run.cluster().publish(port);
    run.cluster().startServices(true);
    ConsoleProcess console = LinuxBoot.await(protect(run, guest.toString(), options), run.screen());
    run.screen().heading("A client increments a counter over one TCP connection to " + published);
    return new CounterWorkload(
        port, published.toSocketAddress(), console, run.cluster().captures(), run.seed());
  }

  @Override
  protected String[] nextSteps(Pair pair) {
    return new String[] {
      Program.named("./vmft trace stats ") + pair.trace("primary"),
      "less " + pair.console("backup") + "    # the console since the takeover",
      "ls " + folder + "    # logs, traces, and frames/port-N.pcap for Wireshark"
    };
  }
}
