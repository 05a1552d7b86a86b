package vmft.demo.scenario;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import vmft.cluster.ClusterException;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.demo.harness.Await;
import vmft.picture.PictureData.Check;
import vmft.picture.PictureData.Machine;
import vmft.picture.PictureData.Moment;
import vmft.replica.Milestone;

/**
 * Kills whichever replica is live, again and again. Each time the backup takes over, and a new
 * backup joins the running machine.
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
      implements Demo.Result {
    /** For the verdict, for example "3 failures in a row; clients waited 0.1 s, at most 0.2 s". */
    String summary() {
      return RepeatedFailover.summary(rounds);
    }
  }

  private static String summary(List<Round> rounds) {
    return String.format(
        Locale.ROOT,
        "%d failures in a row; clients waited %.2f s, at most %.2f s; protected again after %.1f"
            + " s, at most %.1f s",
        rounds.size(),
        middle(rounds, Round::pause),
        longest(rounds, Round::pause),
        middle(rounds, Round::protectedAgain),
        longest(rounds, Round::protectedAgain));
  }

  private static double middle(List<Round> rounds, ToDoubleFunction<Round> millis) {
    double[] sorted = rounds.stream().mapToDouble(millis).sorted().toArray();
    return sorted[sorted.length / 2] / 1e3;
  }

  private static double longest(List<Round> rounds, ToDoubleFunction<Round> millis) {
    return rounds.stream().mapToDouble(millis).max().orElseThrow() / 1e3;
  }

  private RepeatedFailover() {}

  /**
   * @param failures at least 1
   * @param rest before the first failure and after each; the machine must stay protected meanwhile
   * @param pair protected
   * @param workload ready to start; the guest answers
   * @throws ClusterException if the machine is lost, does not get a new backup, or loses its
   *     protection without a failure
   */
  public static Result run(int failures, Duration rest, Pair pair, Workload workload, Screen screen)
      throws IOException, InterruptedException {
    workload.start(new LiveView(screen, pair, workload));
    Incident incident = new Incident(Fault.KILL_PRIMARY);
    List<Round> rounds = new ArrayList<>();
    List<Moment> events = new ArrayList<>();
    Proof proof = new Proof();
    FaultLoop.Faults kill =
        number -> {
          rest(rest, pair, workload);
          long killed = System.currentTimeMillis();
          Round round = fail(incident, pair, workload);
          rounds.add(round);
          String event =
              String.format(
                  Locale.ROOT,
                  "killed the live replica; the backup took over after %.0f ms; protected again after"
                      + " %.1f s",
                  round.live(),
                  round.protectedAgain() / 1e3);
          events.add(new Moment(killed, "failed", event));
          return event;
        };
    FaultLoop.Clients clients =
        () -> {
          rest(rest, pair, workload);
          workload.finish(incident, proof);
          return proof.checks();
        };
    FaultLoop.run(number -> number <= failures, clients, kill, screen);
    return new Result(
        proof.passed(),
        workload.answers().count(),
        rounds,
        proof.checks(),
        List.of(
            new RunPicture(incident, pair, workload.answers())
                .machine(summary(rounds), events, proof)));
  }

  private static Round fail(Incident incident, Pair pair, Workload workload)
      throws IOException, InterruptedException {
    long killed = System.nanoTime();
    incident.killLive(pair);
    VmftProcess survivor = incident.survivor();
    double live = await(Milestone.Kind.LIVE, survivor, killed);
    pair.replace(incident.loser());
    double protectedAgain = await(Milestone.Kind.PROTECTED, survivor, killed);
    return new Round(
        live, protectedAgain, workload.answers().longestPauseMillis(killed, Long.MAX_VALUE));
  }

  /** Each replica takes over at most once before it is killed itself. */
  private static double await(Milestone.Kind kind, VmftProcess survivor, long since)
      throws InterruptedException {
    if (survivor.await(kind, TIMEOUT).isEmpty()) {
      throw new ClusterException(
          "%s did not report %s within %d s: %s"
              .formatted(
                  survivor.name(),
                  kind,
                  TIMEOUT.toSeconds(),
                  survivor.status().map(status -> status.reason()).orElse("no status")));
    }
    return (System.nanoTime() - since) / 1e6;
  }

  private static void rest(Duration rest, Pair pair, Workload workload)
      throws InterruptedException {
    long end = System.nanoTime() + rest.toNanos();
    int wanted = workload.answers().count() + ANSWERS_BETWEEN;
    Await.until(
        () -> {
          requireHealthy(workload);
          return workload.answers().count() >= wanted;
        },
        TIMEOUT,
        () -> "the machine did not give %d answers".formatted(ANSWERS_BETWEEN));
    while (System.nanoTime() < end) {
      TimeUnit.SECONDS.sleep(1);
      requireHealthy(workload);
      if (!pair.isProtected()) {
        throw new ClusterException("the machine lost its protection although no replica failed");
      }
    }
  }

  private static void requireHealthy(Workload workload) {
    if (!workload.failure().isEmpty()) {
      throw new ClusterException(workload.failure());
    }
  }
}
