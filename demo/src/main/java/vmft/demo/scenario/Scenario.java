package vmft.demo.scenario;

import static vmft.demo.scenario.Demo.text;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import vmft.cluster.Pair;
import vmft.picture.PictureData.Check;
import vmft.picture.PictureData.Machine;

/** Runs a workload on a protected machine, causes a fault, and proves that nothing was lost. */
public final class Scenario {
  /** The survivor works at least this long before the clients stop. */
  private static final long AFTERMATH_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** A frozen primary stays frozen this long after the takeover. */
  private static final long FROZEN_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** When the fault strikes and the traffic ends, in nanoseconds after its start. */
  public record Timing(long faultNanos, long endNanos) {
    /** Places the fault at random in the middle fifth, to hit the protocol in any state. */
    public static Timing of(int seconds, long seed) {
      long end = TimeUnit.SECONDS.toNanos(seconds);
      return new Timing((long) (end * (0.4 + 0.2 * new Random(seed).nextDouble())), end);
    }
  }

  /**
   * The outcome, also printed by {@code --json}.
   *
   * @param verdict whether every check passed
   * @param survivor {@code primary} or {@code backup}
   * @param millisToFirstAnswer from the fault; -1 if no client was answered
   * @param longestPauseMillis between two answers, from the fault on
   * @param longestPauseBeforeMillis the same, before the fault
   * @param figures more about this workload
   * @param picture of the machine
   */
  public record Result(
      boolean verdict,
      String fault,
      String survivor,
      double millisToLive,
      double millisToFirstAnswer,
      double longestPauseMillis,
      double longestPauseBeforeMillis,
      int answers,
      Map<String, Number> figures,
      List<Incident.Step> timeline,
      List<Check> checks,
      @JsonIgnore List<Machine> picture)
      implements Demo.Result {
    /** Prints the timeline, the pause that clients saw, and the checks. */
    public void print(Screen screen) {
      screen.heading("What happened, in milliseconds after the failure");
      timeline.forEach(step -> screen.line(step.toString()));
      screen.heading(
          text(
              "Longest pause for clients: %.0f ms from the failure on. Before it, the longest was %.0f ms.",
              longestPauseMillis, longestPauseBeforeMillis));
      screen.heading("Proof");
      checks.forEach(screen::check);
    }
  }

  private Scenario() {}

  /**
   * Runs a scenario.
   *
   * @param pair protected
   * @param workload ready to start; its guest answers
   * @throws vmft.cluster.ClusterException if the machine loses protection before the fault, or no
   *     replica survives it
   */
  public static Result run(Fault fault, Pair pair, Workload workload, Timing timing, Screen screen)
      throws IOException, InterruptedException {
    LiveView view = new LiveView(screen, pair, workload);
    workload.start(view);
    long start = System.nanoTime();
    view.showProtectedUntil(start + timing.faultNanos());
    workload.beforeFault(view);
    view.announce("--> " + fault.action());
    if (fault.isSilent()) {
      view.announce(
          "    (no connection breaks, so only the silence shows it; this takes a moment)");
    }
    Incident incident = Incident.cause(fault, pair, workload);
    view.announce(
        incident.tookOver()
            ? "<-- the backup has taken over; NOT PROTECTED"
            : "<-- the primary continues; NOT PROTECTED");
    if (incident.loser().isFrozen()) {
      view.showUntil(System.nanoTime() + FROZEN_NANOS);
      workload.beforeThaw(view);
      view.announce("--> thawed the old primary (kill -CONT)");
      incident.thaw();
    }
    view.showUntil(Math.max(start + timing.endNanos(), System.nanoTime() + AFTERMATH_NANOS));
    incident.awaitLoserHalted();
    return prove(incident, pair, workload);
  }

  private static Result prove(Incident incident, Pair pair, Workload workload)
      throws IOException, InterruptedException {
    Proof proof = new Proof();
    workload.finish(incident, proof);
    AnswerTimes answers = workload.answers();
    // Answers between the fault and going live do not count: the dead replica may have sent them.
    OptionalLong first = answers.since(incident.liveAtNanos()).findFirst();
    first.ifPresent(at ->
        incident.note(incident.toMicros(at), "client", "received the survivor's first answer"));
    double toFirstAnswer = first.isPresent() ? (first.getAsLong() - incident.atNanos()) / 1e6 : -1;
    // Earlier frames belong to an earlier machine with the same address.
    long pairStart = pair.backup().events().get(0).atMicros();
    proof.checkFailover(
        incident, toFirstAnswer, SwitchCapture.read(pair.cluster().captures(), pairStart));
    double longestPause = answers.longestPauseMillis(incident.atNanos());
    return new Result(
        proof.passed(),
        incident.fault().toString(),
        incident.survivor().name(),
        incident.millisToLive(),
        toFirstAnswer,
        longestPause,
        answers.longestPauseMillis(Long.MIN_VALUE, incident.atNanos()),
        answers.count(),
        workload.figures(),
        incident.timeline(),
        proof.checks(),
        List.of(new RunPicture(incident, pair, answers).machine(proof, longestPause)));
  }
}
