package vmft.demo.scenario;

import java.io.IOException;
import vmft.cluster.ClusterException;

/** The loop of every soak test: clients work, a fault strikes, and the clients' data is checked. */
public final class FaultLoop {
  /** The clients of a machine, who know what it has confirmed to them. */
  public interface Clients {
    /**
     * Starts clients unless they still work, and returns when the machine has something to lose.
     */
    default void work() throws IOException, InterruptedException {}

    /** Checks what can be checked after each fault; the clients may go on. */
    default void check(Proof proof) throws IOException, InterruptedException {}

    /** Ends the clients, and compares what they were told with what the machine has. */
    void audit(Proof proof) throws IOException, InterruptedException;
  }

  private FaultLoop() {}

  /**
   * Plays rounds until there are no more, or a check fails.
   *
   * @return the checks of the round that has failed, or else those of the final audit
   */
  public static Proof run(Clients clients, Faults faults, Screen screen)
      throws IOException, InterruptedException {
    for (int round = 1; faults.more().test(round); round++) {
      try {
        clients.work();
        String event = faults.strike().in(round);
        if (!event.isEmpty()) {
          screen.line("%5d  %s".formatted(round, event));
        }
        Proof proof = new Proof();
        clients.check(proof);
        if (proof.failure().isPresent()) {
          return proof;
        }
      } catch (ClusterException e) {
        throw new ClusterException("round %d: %s".formatted(round, e.getMessage()), e);
      }
    }
    Proof proof = new Proof();
    clients.audit(proof);
    return proof;
  }
}
