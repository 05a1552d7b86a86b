package vmft.demo.scenario;

import static vmft.demo.scenario.Demo.text;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import vmft.cluster.ClusterException;
import vmft.cluster.Pair;
import vmft.picture.PictureData.Check;
import vmft.picture.PictureData.Machine;
import vmft.picture.PictureData.Moment;
import vmft.replica.Milestone;

/**
 * Kills whichever replica is live, again and again. Each time the backup takes over, and a new
 * backup joins the running machine. Confined to one thread.
 */
public final class RepeatedFailover {
  /** Generous, because a large guest on a busy host needs minutes to join or answer. */
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  /** Answers that clients get between two failures, so that each one hits a working machine. */
  private static final int ANSWERS_BETWEEN = 100;

  /**
   * One failure, in milliseconds after the kill.
   *
   * @param pause the longest that clients waited for an answer
   */
  public record Round(double live, double protectedAgain, double pause) {}

  /** The outcome, also printed by {@code --json}. */
  public record Result(
      boolean verdict,
      int answers,
      List<Round> rounds,
      List<Check> checks,
      @JsonIgnore List<Machine> picture)
      implements Demo.Result {}

  private final Pair pair;
  private final Workload workload;
  private final Duration rest;
  private final List<Round> rounds = new ArrayList<>();
  private final List<Moment> events = new ArrayList<>();
  private Incident incident;

  /**
   * @param pair protected
   * @param workload ready to start; the guest answers
   * @param rest before the first failure and after each; the machine must stay protected meanwhile
   */
  public RepeatedFailover(Pair pair, Workload workload, Duration rest) {
    this.pair = pair;
    this.workload = workload;
    this.rest = rest;
  }

  /**
   * Causes at least one failure, and prints each of them, the proof and the verdict.
   *
   * @throws ClusterException if the machine is lost, does not get a new backup, or loses its
   *     protection without a failure
   */
  public Result run(int failures, Screen screen) throws IOException, InterruptedException {
    workload.start(new LiveView(screen, pair, workload));
    incident = new Incident(Fault.KILL_PRIMARY);
    Proof proof = FaultLoop.run(this::audit, Faults.times(failures, _ -> fail()), screen);
    String summary =
        text(
            "%d failures in a row; clients waited %s; protected again after %s",
            rounds.size(), spread(Round::pause), spread(Round::protectedAgain));
    screen.conclude(proof, summary + "; nothing was lost");
    Machine picture =
        new RunPicture(incident, pair, workload.answers()).machine(summary, events, proof);
    return new Result(
        proof.passed(), workload.answers().count(), rounds, proof.checks(), List.of(picture));
  }

  /** The median and the maximum. */
  private String spread(ToDoubleFunction<Round> millis) {
    double[] all = rounds.stream().mapToDouble(millis).sorted().toArray();
    return text("%.2f s, at most %.2f s", all[all.length / 2] / 1e3, all[all.length - 1] / 1e3);
  }

  /** Each replica takes over at most once before it is killed itself. */
  private String fail() throws IOException, InterruptedException {
    rest();
    long epochMillis = System.currentTimeMillis();
    long killed = System.nanoTime();
    incident.killLive(pair);
    incident.survivor().require(Milestone.Kind.LIVE, TIMEOUT);
    double live = Demo.secondsSince(killed) * 1e3;
    pair.replace(incident.loser());
    incident.survivor().require(Milestone.Kind.PROTECTED, TIMEOUT);
    double seconds = Demo.secondsSince(killed);
    rounds.add(new Round(live, seconds * 1e3, workload.answers().longestPauseMillis(killed)));
    String event =
        text(
            "killed the live replica; the backup took over after %.0f ms; protected again after %.1f s",
            live, seconds);
    events.add(new Moment(epochMillis, "failed", event));
    return event;
  }

  private void audit(Proof proof) throws IOException, InterruptedException {
    rest();
    workload.finish(incident, proof);
  }

  private void rest() throws InterruptedException {
    long end = System.nanoTime() + rest.toNanos();
    workload.awaitAnswers(ANSWERS_BETWEEN, TIMEOUT);
    while (System.nanoTime() < end) {
      TimeUnit.SECONDS.sleep(1);
      workload.threads.requireUnbroken();
      if (!pair.isProtected()) {
        throw new ClusterException("the machine lost its protection although no replica failed");
      }
    }
  }
}
