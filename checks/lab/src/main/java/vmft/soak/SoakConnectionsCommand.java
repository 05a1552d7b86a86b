package vmft.soak;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.cli.Ranges;
import vmft.cluster.HostGroup;
import vmft.core.VmftException;
import vmft.demo.scenario.ArchitectureOption;
import vmft.demo.scenario.FaultLoop;
import vmft.demo.scenario.Faults;
import vmft.demo.scenario.Preset;
import vmft.demo.scenario.Proof;
import vmft.soak.connections.Servers;
import vmft.soak.connections.Suite;
import vmft.soak.connections.Target;

/** {@code vmft soak connections}: machines must behave like a plain Linux socket. */
@Command(
    name = "connections",
    description = {
      "Check every byte of TCP, UDP and name lookups, over each way in and to each kind of guest."
          + " The same server on a plain host is the reference. All rules run without takeovers,"
          + " and then through them: frames are lost, the live replica is killed, and its backup"
          + " is frozen for the length of the outage.",
      "It starts a lab, unless it runs in one.",
      ""
    })
public final class SoakConnectionsCommand extends Preset {
  @Option(
      names = "--quick",
      description = "Check three machines instead of nine, with short silences and one takeover.")
  private boolean quick;

  @Option(
      names = "--way",
      paramLabel = "NAME",
      split = ",",
      description = "Check only these ways in: published, address or bridge.")
  private List<Target.Way> ways = List.of();

  @Option(names = "--bridge", description = "The same as --way bridge.")
  private boolean bridge;

  @Option(
      names = "--kind",
      paramLabel = "NAME",
      split = ",",
      description = "Check only these kinds of guest: linux, container or compose.")
  private List<Target.Kind> kinds = List.of();

  @Option(
      names = "--only",
      paramLabel = "TEXT",
      description = "Check only the rules that contain this text, such as half-close.")
  private String only = "";

  @Option(
      names = "--silence",
      paramLabel = "SECONDS",
      description = "How long quiet connections stay quiet (default 200, with --quick 5).")
  private Integer silence;

  @Option(
      names = "--outages",
      paramLabel = "SECONDS",
      split = ",",
      description =
          "Lengths of the outages, each 1 to 600 (default 1,5,30, with --quick 1). After 120, published ports refuse new clients.")
  private List<Integer> outages;

  @Option(
      names = "--times",
      paramLabel = "N",
      defaultValue = "1",
      description = "Takeovers for each length; 0 for none (default ${DEFAULT-VALUE}).")
  private int times;

  @Mixin private ArchitectureOption architecture;

  private Suite.Plan plan;
  private Servers servers;
  private Suite suite;

  @Override
  protected void checkOptions() {
    List<Integer> lengths =
        Objects.requireNonNullElse(outages, quick ? List.of(1) : List.of(1, 5, 30));
    int silentSeconds = Objects.requireNonNullElse(silence, quick ? 5 : 200);
    lengths.forEach(seconds -> Ranges.require("--outages", seconds, 1, 600));
    Ranges.require("--times", times, 0, 1000);
    Ranges.require("--silence", silentSeconds, 1, 86_400);
    List<Integer> takeovers =
        Collections.nCopies(times, lengths).stream().flatMap(List::stream).toList();
    plan = new Suite.Plan(machines(), only, Duration.ofSeconds(silentSeconds), takeovers, quick);
    if (!plan.hasRules()) {
      throw VmftException.badInput(
          "--only: no rule contains '%s'; a run with --quick lists the rules", only);
    }
  }

  private List<Target> machines() {
    boolean anyWay = ways.isEmpty() && !bridge;
    return Stream.of(Target.Way.values())
        .filter(way -> anyWay || ways.contains(way) || (bridge && way == Target.Way.BRIDGE))
        .flatMap(way -> Stream.of(Target.Kind.values()).map(kind -> new Target(way, kind)))
        .filter(it -> kinds.isEmpty() ? !quick || it.isSample() : kinds.contains(it.kind()))
        .toList();
  }

  @Override
  protected void buildGuests() throws IOException, InterruptedException {
    servers = new Servers(HostGroup.withLauncher(HOME.resolve("vmft")), architecture);
  }

  @Override
  protected HostGroup.Site site() {
    return HostGroup.Site.LAB;
  }

  @Override
  protected FaultLoop.Clients start() throws IOException, InterruptedException {
    hosts.use(withOwnCache());
    suite = keep(new Suite(plan, hosts, seed, screen));
    suite.start(servers);
    return suite;
  }

  @Override
  protected Faults faults() {
    return suite.faults();
  }

  @Override
  protected String claim(Proof proof) {
    return suite.claim(figures);
  }
}
