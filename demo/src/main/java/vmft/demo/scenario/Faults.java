package vmft.demo.scenario;

import java.io.IOException;
import java.util.function.IntPredicate;

/**
 * What goes wrong in a {@link FaultLoop}, in rounds that count from 1.
 *
 * @param more whether there is a round with this number
 */
public record Faults(IntPredicate more, Strike strike) {
  /** Causes a fault, and returns when the machine works again. */
  @FunctionalInterface
  public interface Strike {
    /** Returns one line about what has happened; empty if it has told that itself. */
    String in(int round) throws IOException, InterruptedException;
  }

  /** A fault that strikes once, and tells itself what happens. */
  @FunctionalInterface
  public interface Step {
    void take() throws IOException, InterruptedException;
  }

  public static Faults times(int rounds, Strike strike) {
    return new Faults(round -> round <= rounds, strike);
  }

  public static Faults inTurn(Step... steps) {
    return times(
        steps.length,
        round -> {
          steps[round - 1].take();
          return "";
        });
  }
}
