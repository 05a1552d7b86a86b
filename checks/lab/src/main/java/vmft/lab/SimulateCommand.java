package vmft.lab;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import vmft.cli.ExitStatus;
import vmft.cli.Main;
import vmft.cli.Seeds;
import vmft.cli.Subcommand;
import vmft.sim.Report;
import vmft.sim.Rule;
import vmft.sim.Simulation;
import vmft.sim.Story;
import vmft.sim.Waiver;
import vmft.sim.WaiverCounts;
import vmft.sim.WaiverCounts.Kind;
import vmft.sim.fleet.ArbiterLoad;
import vmft.sim.fleet.FleetSimulation;
import vmft.sim.fleet.FleetSimulation.Focus;
import vmft.sim.volume.VolumeSimulation;

@Command(
    name = "simulate",
    description = "Test the failover protocol in simulated runs with random faults.",
    footer = {
      "",
      "A seed determines a whole run: its faults, delays and settings. Without options,"
          + " the command runs 1000 new seeds and stops at the first failure. It also fails if a waiver excuses too many seeds."
    })
final class SimulateCommand extends Subcommand {
  private static final long DEFAULT_COUNT = 1_000;
  private static final int LOAD_MACHINES = 1_000;
  private static final int LOAD_HOSTS = 100;

  private static final class RuleConverter implements ITypeConverter<Rule> {
    @Override
    public Rule convert(String text) {
      return new Main.Parser<>(Rule::parse).convert(text);
    }
  }

  private static final class Which {
    @Option(names = "--seed", paramLabel = "N", description = "Run one seed.")
    private Long seed;

    @Option(names = "--seeds", paramLabel = "FIRST..LAST", description = "Run a range of seeds.")
    private Seeds seeds;

    @Option(names = "--count", paramLabel = "N", description = "Run N new seeds (default: 1000).")
    private Long count;

    @Option(
        names = "--without",
        paramLabel = "RULE",
        converter = RuleConverter.class,
        description =
            "Switch off one rule of the protocol, and print the shortest story in which a client is"
                + " lied to. Rules: ${COMPLETION-CANDIDATES}.")
    private Rule rule;

    @Option(
        names = "--load",
        description = "With --fleet: print the arbiter's load for 1000 machines on 100 hosts.")
    private boolean load;
  }

  @ArgGroup private Which which = new Which();

  @Option(
      names = {"-v", "--verbose"},
      description = "Print every event of the run; requires --seed.")
  private boolean verbose;

  @Option(
      names = "--fleet",
      description = "Simulate hosts, machines and operators instead of one pair of replicas.")
  private boolean fleet;

  @Option(
      names = "--stores",
      description = "Simulate a durable machine whose hosts lose power, and whose disks fail.")
  private boolean stores;

  @Option(
      names = "--volumes",
      description = "Simulate two copies of a volume on disks that damage data.")
  private boolean volumes;

  @Override
  public Integer call() {
    if (volumes && (stores || fleet || which.rule != null)) {
      throw new ParameterException(
          spec.commandLine(), "--volumes cannot be combined with --stores, --fleet or --without");
    }
    if (stores && (fleet || which.rule != null)) {
      throw new ParameterException(
          spec.commandLine(), "--stores cannot be combined with --fleet or --without");
    }
    if (fleet ? which.rule != null : which.load) {
      throw new ParameterException(
          spec.commandLine(),
          fleet ? "--without cannot be combined with --fleet" : "--load needs --fleet");
    }
    if (which.load) {
      println(ArbiterLoad.of(LOAD_MACHINES, LOAD_HOSTS));
      return ExitStatus.OK.code();
    }
    if (which.rule != null) {
      println(Story.shortest(which.rule).orElseThrow());
      return ExitStatus.OK.code();
    }
    if (which.seed != null) {
      return print(run(which.seed, verbose));
    }
    if (which.seeds != null) {
      return runAll(which.seeds);
    }
    return runAll(Seeds.random(which.count == null ? DEFAULT_COUNT : Math.max(1, which.count)));
  }

  private Report run(long seed, boolean tells) {
    Consumer<String> story = tells ? this::println : null;
    if (volumes) {
      return VolumeSimulation.run(seed, story);
    }
    return fleet || stores
        ? FleetSimulation.run(seed, fleet ? Focus.FLEET : Focus.STORES, story)
        : Simulation.run(seed, story);
  }

  private int runAll(Seeds seeds) {
    Seeds.Progress progress = new Seeds.Progress(seeds);
    WaiverCounts waived =
        new WaiverCounts(volumes ? Kind.VOLUMES : stores ? Kind.STORES : Kind.FLEET);
    Optional<Report> failure =
        LongStream.rangeClosed(seeds.first(), seeds.last())
            .parallel()
            .mapToObj(seed -> run(seed, false))
            .peek(report -> progress.seedDone())
            .peek(waived::add)
            .filter(report -> !report.passed())
            .findAny();
    progress.clear();
    if (failure.isPresent()) {
      return print(failure.get());
    }
    printf("All seeds passed: %d..%d (%s)%n", seeds.first(), seeds.last(), progress);
    return fleet || stores || volumes ? check(waived) : ExitStatus.OK.code();
  }

  private int check(WaiverCounts waived) {
    println(
        "Seeds in which a check was waived; docs/internals/CONTROL_PLANE.md explains each waiver:");
    waived.table().forEach(this::println);
    List<Waiver> excessive = waived.excessive();
    if (excessive.isEmpty()) {
      return ExitStatus.OK.code();
    }
    println("FAILED: these waivers exceed their limits, and may hide a bug: " + excessive);
    return ExitStatus.FAILED.code();
  }

  private int print(Report report) {
    println(report);
    return (report.passed() ? ExitStatus.OK : ExitStatus.FAILED).code();
  }
}
