package vmft.demo.scenario;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;
import vmft.cli.Ranges;
import vmft.cluster.Cluster;
import vmft.cluster.Pair;
import vmft.picture.PictureData.Machine;

/** A demo in which clients work with a pair while it fails: once, in several runs, or in a row. */
public abstract class FailoverDemo extends Demo {
  private enum Victim {
    PRIMARY,
    BACKUP
  }

  /** What fails; the options exclude each other. */
  private static final class Choice {
    @Option(
        names = "--kill",
        paramLabel = "primary|backup",
        description = "Which replica to kill with SIGKILL (default: primary).")
    private Victim victim;

    @Option(
        names = "--partition",
        description = "Cut the link between the replicas instead. Both stay up; one wins.")
    private boolean partition;

    @Option(
        names = "--freeze",
        description = "Freeze the primary instead, and thaw it after the takeover.")
    private boolean freeze;

    @Option(
        names = "--hand-over",
        description = "Let the primary hand the machine over instead, as ${vmft} failover does.")
    private boolean handOver;

    @Option(
        names = "--again",
        paramLabel = "N",
        description =
            "Kill whichever replica is live, N times. A new backup joins the running machine after"
                + " each failure.")
    private int failures;

    Fault fault() {
      if (handOver) {
        return Fault.HAND_OVER;
      }
      if (partition) {
        return Fault.PARTITION;
      }
      if (freeze) {
        return Fault.FREEZE;
      }
      return victim == Victim.BACKUP ? Fault.KILL_BACKUP : Fault.KILL_PRIMARY;
    }
  }

  @ArgGroup(exclusive = true)
  private Choice choice = new Choice();

  @Option(
      names = "--seconds",
      paramLabel = "N",
      description =
          "Length of the traffic in seconds, at least 4 (default ${DEFAULT-VALUE}); the failure"
              + " comes about half-way.")
  private int seconds;

  @Option(
      names = "--times",
      paramLabel = "N",
      description = "Repeat N times with different seeds, one line each (default 1).")
  private int times = 1;

  private final int maxSeconds;
  private final String claim;
  private Pair pair;

  /** One run: it has its own processes, with their folder. */
  public record Run(Cluster cluster, long seed, Screen screen) {}

  private record Runs(boolean verdict, List<Scenario.Result> runs) implements Result {
    @Override
    public List<Machine> picture() {
      return runs.getLast().picture();
    }
  }

  /**
   * @param seconds of traffic, unless the user chooses another length
   * @param claim what a run proves, apart from the outcome of the failure
   */
  protected FailoverDemo(int seconds, int maxSeconds, String claim) {
    this.seconds = seconds;
    this.maxSeconds = maxSeconds;
    this.claim = claim;
  }

  /** Starts the cluster's services, calls {@link #protect}, and connects the clients. */
  protected abstract Workload connect(Run run) throws IOException, InterruptedException;

  /** Commands with which users can look further after a single run. */
  protected abstract String[] nextSteps(Pair pair);

  @Override
  protected void checkOptions() {
    Ranges.require("--again", choice.failures, 0, 10_000);
    Ranges.require("--times", times, 1, choice.failures > 0 ? 1 : 1_000);
    Ranges.require("--seconds", seconds, 4, maxSeconds);
  }

  /** Whether one machine meets one failure after the other. */
  protected final boolean failsAgain() {
    return choice.failures > 0;
  }

  /**
   * Prepares the hosts of a run. A partition needs replicas that are started by hand: hosts connect
   * theirs directly, so no relay could cut the link.
   */
  private Cluster newCluster(Path folder) throws IOException, InterruptedException {
    return choice.partition ? new Cluster(folder) : Cluster.ofHosts(folder);
  }

  /** Starts the machine of a run. */
  protected final Pair protect(Run run, String guest, List<String> options)
      throws IOException, InterruptedException {
    Pair.Settings settings = new Pair.Settings(guest, choice.partition, isTraced(), options);
    pair = new Pair(run.cluster, run.cluster.folder(), settings).protect();
    run.screen.announceProtection("primary and backup are in step");
    return pair;
  }

  /** Whether the replicas write traces. Those of many failures would be too large. */
  protected boolean isTraced() {
    return times == 1 && !failsAgain();
  }

  @Override
  protected Result run() throws IOException, InterruptedException {
    if (failsAgain()) {
      try (Cluster cluster = newCluster(folder);
          Workload workload = connect(new Run(cluster, seed, screen))) {
        return new RepeatedFailover(pair, workload, Duration.ZERO).run(choice.failures, screen);
      }
    }
    String proof = choice.fault().outcome() + "; " + claim;
    if (times > 1) {
      return runSeveral(proof);
    }
    Scenario.Result result = runOnce(folder, seed, screen);
    result.print(screen);
    double pause = result.longestPauseMillis() / 1e3;
    screen.verdict(
        result.verdict(),
        text(
            "%s, and clients waited at most %.2f s at the %s.",
            proof, pause, result.survivor().equals("backup") ? "takeover" : "failure"));
    screen.nextSteps(nextSteps(pair));
    return result;
  }

  private Scenario.Result runOnce(Path folder, long seed, Screen screen)
      throws IOException, InterruptedException {
    try (Cluster cluster = newCluster(folder);
        Workload workload = connect(new Run(cluster, seed, screen))) {
      return Scenario.run(
          choice.fault(), pair, workload, Scenario.Timing.of(seconds, seed), screen);
    }
  }

  /** Stops at the first run that is not proved. */
  private Result runSeveral(String proof) throws IOException, InterruptedException {
    List<Scenario.Result> results = new ArrayList<>();
    boolean proved = true;
    for (int number = 1; proved && number <= times; number++) {
      long ownSeed = seed + number - 1;
      Scenario.Result run = runOnce(folder.resolve("run-" + number), ownSeed, Screen.none());
      results.add(run);
      proved = run.verdict();
      screen.progress(
          "%3d  seed %d: the %s live after %.0f ms, longest pause %.0f ms, %d answers",
          number,
          ownSeed,
          run.survivor(),
          run.millisToLive(),
          run.longestPauseMillis(),
          run.answers());
      run.checks().stream().filter(check -> !check.passed()).forEach(screen::check);
    }
    screen.verdict(proved, "%d runs: %s.".formatted(results.size(), proof));
    return new Runs(proved, results);
  }
}
