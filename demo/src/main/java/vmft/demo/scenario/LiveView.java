package vmft.demo.scenario;

import static vmft.demo.scenario.Demo.text;

import java.util.List;
import java.util.concurrent.TimeUnit;
import vmft.cluster.ClusterException;
import vmft.cluster.Pair;
import vmft.cluster.VmftProcess;
import vmft.replica.Milestone;
import vmft.replica.ReplicaStatus;

/** Shows one status line a second while a scenario runs. Confined to one thread. */
public final class LiveView {
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The exit code of a replica that lost at the arbiter. */
  static final int LOST = 4;

  private final Screen screen;
  private final Pair pair;
  private final Workload workload;
  private final long startNanos = System.nanoTime();
  private long lastNanos = startNanos;
  private int lastAnswers;

  LiveView(Screen screen, Pair pair, Workload workload) {
    this.screen = screen;
    this.pair = pair;
    this.workload = workload;
    this.lastAnswers = workload.answers().count();
  }

  /** Prints a line about something that the scenario does. */
  public void announce(String line) {
    screen.line("  " + screen.styled(Screen.Style.BOLD, line));
  }

  /** Shows the status until a moment of the monotonic clock. */
  public void showUntil(long nanoTime) throws InterruptedException {
    for (long left = nanoTime - System.nanoTime(); left > 0; left = nanoTime - System.nanoTime()) {
      TimeUnit.NANOSECONDS.sleep(Math.min(left, PERIOD_NANOS));
      screen.status(line());
    }
  }

  /**
   * Shows the status until a moment, and makes sure that the machine is protected throughout.
   *
   * @throws ClusterException if it is not; the message says why
   */
  void showProtectedUntil(long nanoTime) throws InterruptedException {
    do {
      showUntil(Math.min(nanoTime, System.nanoTime() + PERIOD_NANOS));
      if (!pair.isProtected()) {
        throw new ClusterException(whyUnprotected());
      }
    } while (System.nanoTime() < nanoTime);
  }

  private String whyUnprotected() {
    for (VmftProcess replica : List.of(pair.primary(), pair.backup())) {
      if (replica.exitCode().orElse(LOST) != LOST) {
        return replica.exitReason();
      }
    }
    for (VmftProcess replica : List.of(pair.backup(), pair.primary())) {
      if (replica.first(Milestone.Kind.SUSPECTED).isPresent()) {
        return "the %s before the planned failure, because this computer was too busy to send a"
                .formatted(
                    replica == pair.backup() ? "backup took over" : "primary gave up its backup")
            + " heartbeat in time. Nothing is broken. Close other programs and repeat the command";
      }
    }
    return "the machine was not protected before the planned failure: %s; see %s"
        .formatted(
            pair.primary().status().map(ReplicaStatus::reason).orElse("no status"), pair.folder());
  }

  private String line() {
    long now = System.nanoTime();
    int answers = workload.answers().count();
    double rate = (answers - lastAnswers) * 1e9 / Math.max(1, now - lastNanos);
    lastNanos = now;
    lastAnswers = answers;
    boolean isProtected = pair.isProtected() && !pair.primary().isFrozen();
    String state = isProtected ? "PROTECTED" : "NOT PROTECTED";
    String line =
        text(
            "%6.1f s  %-13s %5.0f %s/s  %s%s",
            (now - startNanos) / 1e9,
            state,
            rate,
            workload.unit(),
            isProtected
                ? lag(pair.live().status().orElseThrow())
                : "primary " + state(pair.primary()) + ", backup " + state(pair.backup()),
            workload.status());
    return line.substring(0, Math.min(line.length(), Screen.STATUS_WIDTH))
        .replace(
            state, screen.styled(isProtected ? Screen.Style.GREEN : Screen.Style.YELLOW, state));
  }

  /** How far the backup is behind, and whether the guest is slowed down for it. */
  private static String lag(ReplicaStatus status) {
    String lag = "backup %d ms behind".formatted(status.pace().lagNanos() / 1_000_000);
    return status.pace().cpuShare() < 1
        ? lag + ", guest at %.0f %%".formatted(100 * status.pace().cpuShare())
        : lag;
  }

  private static String state(VmftProcess replica) {
    if (replica.isFrozen()) {
      return "frozen";
    }
    if (replica.first(Milestone.Kind.HALTED).isPresent()) {
      return "halted";
    }
    if (!replica.isAlive()) {
      return "dead";
    }
    return replica.first(Milestone.Kind.LIVE).isPresent() ? "live" : "running";
  }
}
