package vmft.demo.scenario;

import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import vmft.cluster.Pair;

/** A failure that a scenario causes. */
public enum Fault {
  KILL_PRIMARY("killed the primary (kill -9)", "the backup took over"),
  KILL_BACKUP("killed the backup (kill -9)", "the primary kept running, unprotected"),
  /** Cuts the logging channel between two healthy replicas. */
  PARTITION("cut the link between primary and backup", "one replica won, the other one halted"),
  /** Stops the primary with SIGSTOP and continues it once the backup has taken over. */
  FREEZE(
      "froze the primary (kill -STOP)",
      "the backup took over, and the old primary halted without a word"),
  /** A planned hand-over, as before maintenance, instead of a failure. */
  HAND_OVER("asked the primary to hand over (vmft failover)", "the backup took over");

  private final String action;
  private final String outcome;

  Fault(String action, String outcome) {
    this.action = action;
    this.outcome = outcome;
  }

  void strike(Pair pair) throws IOException, InterruptedException {
    switch (this) {
      case KILL_PRIMARY -> pair.primary().kill();
      case KILL_BACKUP -> pair.backup().kill();
      case PARTITION -> pair.partition();
      case FREEZE -> pair.primary().freeze();
      case HAND_OVER -> pair.primary().handOver(Duration.ofMinutes(3));
    }
  }

  /** What the demo did, for the timeline. */
  String action() {
    return action;
  }

  /** What must follow from it, for the verdict. */
  public String outcome() {
    return outcome;
  }

  /** Whether a replica dies at once. Otherwise both run on, and the loser has to halt itself. */
  public boolean kills() {
    return this == KILL_PRIMARY || this == KILL_BACKUP;
  }

  /** Whether no connection breaks, so that only silence shows the fault. */
  boolean isSilent() {
    return this == PARTITION || this == FREEZE;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
