package vmft.demo.scenario;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;
import vmft.cli.Ranges;
import vmft.cluster.Cluster;
import vmft.cluster.Pair;
import vmft.picture.PictureData.Machine;

/** A demo of one failure that can repeat itself with other seeds. */
public abstract class RepeatableDemo extends Demo {
  @ArgGroup(exclusive = true)
  private FaultOption fault = new FaultOption();

  @Option(
      names = "--seconds",
      paramLabel = "N",
      description =
          "Length of the traffic in seconds, 4 to 3600 (default ${DEFAULT-VALUE}); the failure"
              + " comes about half-way.")
  private int seconds;

  @Option(
      names = "--times",
      paramLabel = "N",
      defaultValue = "1",
      description = "Repeat N times with different seeds, one line each (default 1).")
  private int times;

  private record Repeated(boolean verdict, List<Scenario.Result> runs) implements Result {
    @Override
    public List<Machine> picture() {
      return runs.get(runs.size() - 1).picture();
    }
  }

  /**
   * @param seconds of traffic, unless the user chooses another length
   */
  protected RepeatableDemo(int seconds) {
    this.seconds = seconds;
  }

  /** Runs once and leaves its files in a folder. */
  protected abstract Scenario.Result run(Path folder, long seed, Screen screen)
      throws IOException, InterruptedException;

  @Override
  protected void checkOptions() {
    Ranges.require("--times", times, 1, 1_000);
    Ranges.require("--seconds", seconds, 4, 3600);
  }

  protected final boolean repeats() {
    return times > 1;
  }

  /** Whether the link between the replicas will be cut. */
  protected final boolean partitions() {
    return fault.fault() == Fault.PARTITION;
  }

  /** Lets clients work while the chosen failure happens. */
  protected final Scenario.Result runScenario(
      Cluster cluster, Pair pair, Workload workload, long seed, Screen screen)
      throws IOException, InterruptedException {
    Scenario.Timing timing = Scenario.Timing.of(seconds, seed);
    return Scenario.run(fault.fault(), cluster, pair, workload, timing, screen);
  }

  /**
   * Runs once and explains it, or with one seed after the other, one line each. Stops at the first
   * run that is not proved.
   *
   * @param unit what clients count
   * @param claim what each run proves, apart from the outcome of the failure
   * @param nextSteps commands with which users can look further after a single run
   */
  protected final Result runAll(String unit, String claim, String... nextSteps)
      throws IOException, InterruptedException {
    String proof = fault.fault().outcome() + "; " + claim;
    if (!repeats()) {
      printStart("eight");
      return explain(run(folder(), seed(), screen()), proof, nextSteps);
    }
    screen().line("%d runs; files go to %s".formatted(times, folder()));
    List<Scenario.Result> results = new ArrayList<>();
    boolean proved = true;
    for (int number = 1; proved && number <= times; number++) {
      long seed = seed() + number - 1;
      Scenario.Result result = run(folder().resolve("run-" + number), seed, Screen.none());
      results.add(result);
      proved = result.verdict();
      screen()
          .line(
              String.format(
                  Locale.ROOT,
                  "%4d  seed %d: the %s live after %.0f ms, longest pause %.0f ms, %d %s: %s",
                  number,
                  seed,
                  result.survivor(),
                  result.millisToLive(),
                  result.longestPauseMillis(),
                  result.answers(),
                  unit,
                  proved ? "ok" : "FAILED"));
      result.checks().stream().filter(check -> !check.passed()).forEach(screen()::check);
    }
    printVerdict(proved, "%d runs: %s".formatted(results.size(), proof));
    return new Repeated(proved, results);
  }
}
