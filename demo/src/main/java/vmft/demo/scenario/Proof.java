package vmft.demo.scenario;

import static vmft.demo.scenario.Demo.text;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import vmft.cluster.ChildProcess;
import vmft.event.Event;
import vmft.picture.PictureData.Check;
import vmft.replica.Milestone;

/** A list of checks, each made from outside the machine. Confined to one thread. */
public final class Proof {
  private final List<Check> checks = new ArrayList<>();

  public void check(boolean passed, String claim, String evidence) {
    add(new Check(passed, claim, evidence));
  }

  /** A check that passes if the problem is empty. Otherwise the problem is its evidence. */
  public void checkNo(String problem, String claim, String evidence) {
    check(problem.isEmpty(), claim, problem.isEmpty() ? evidence : problem);
  }

  /**
   * Adds a check that passes if there is no problem. Otherwise the first problem is its evidence.
   */
  public void checkNo(List<?> problems, String claim, String evidence) {
    checkNo(problems.isEmpty() ? "" : problems.get(0).toString(), claim, evidence);
  }

  /** Waits until a process ends, and checks that it has succeeded. */
  public void checkExit(ChildProcess process, Duration timeout, String claim)
      throws InterruptedException {
    OptionalInt exit = process.awaitExit(timeout);
    check(exit.equals(OptionalInt.of(0)), claim, describe(exit));
  }

  public static String describe(OptionalInt exit) {
    return exit.isPresent() ? "exit code " + exit.getAsInt() : "still running";
  }

  public void add(Check check) {
    checks.add(check);
  }

  public List<Check> checks() {
    return List.copyOf(checks);
  }

  public Optional<Check> failure() {
    return checks.stream().filter(check -> !check.passed()).findFirst();
  }

  public boolean passed() {
    return !checks.isEmpty() && failure().isEmpty();
  }

  /** What must hold after any fault, whatever the guest does. */
  void checkFailover(Incident incident, double millisToFirstAnswer, SwitchCapture capture) {
    check(
        millisToFirstAnswer >= 0,
        "the survivor answers clients",
        millisToFirstAnswer >= 0
            ? text("first answer %.0f ms after the failure", millisToFirstAnswer)
            : "no answer");
    if (incident.tookOver()) {
      checkSuccession(incident, capture);
    } else {
      check(
          capture.senders() == 1,
          "only the primary ever sent for the machine",
          "%d frames from the primary, %d from others"
              .formatted(capture.original().size(), capture.successor().size()));
    }
    if (!incident.fault().kills()) {
      checkLoser(incident);
    }
    if (incident.thawedAtMicros() != 0) {
      int frames = capture.framesOfOriginalSince(incident.thawedAtMicros());
      check(
          frames == 0,
          "the thawed primary reached no one before it halted",
          frames + " frames forwarded" + fenced(capture));
    }
  }

  /** One replica sends at a time, and the new one first says where it is. */
  private void checkSuccession(Incident incident, SwitchCapture capture) {
    long start = capture.successorStartMicros().orElse(0);
    boolean silent = capture.senders() == 2 && start >= incident.liveAtMicros();
    check(
        silent,
        "the backup sent nothing before it took over",
        silent
            ? "first of %d frames %.1f ms after going live"
                .formatted(capture.successor().size(), (start - incident.liveAtMicros()) / 1e3)
            : "%d replicas sent; the second began at %d µs and went live at %d µs"
                .formatted(capture.senders(), start, incident.liveAtMicros()));
    check(
        capture.successorAnnouncedItself(),
        "it announced its new location before anything else",
        capture.successorAnnouncedItself() ? "gratuitous ARP" : "another frame came first");
    check(
        capture.lateFrames() == 0,
        "nothing arrived from the old primary after that",
        "%d of its %d frames came later%s"
            .formatted(capture.lateFrames(), capture.original().size(), fenced(capture)));
  }

  private void checkLoser(Incident incident) {
    OptionalInt exit = incident.loser().exitCode();
    Optional<Event> halt = incident.loser().first(Milestone.Kind.HALTED);
    check(
        halt.isPresent() && (!incident.loserExits() || exit.equals(OptionalInt.of(LiveView.LOST))),
        "the " + incident.loser().name() + " halted itself and said why",
        halt.map(Event::detail).orElse("no reason given")
            + (incident.loserExits() ? "; " + describe(exit) : ""));
  }

  private static String fenced(SwitchCapture capture) {
    return capture.fencedFrames() == 0 ? "" : "; the switch fenced off " + capture.fencedFrames();
  }
}
