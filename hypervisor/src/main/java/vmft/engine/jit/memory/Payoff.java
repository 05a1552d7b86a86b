package vmft.engine.jit.memory;

/**
 * Decides whether an address space uses a {@link Window}. A slice of instructions runs faster
 * there, by about the time that the host needs to map one page. So a window pays once a program has
 * run for a while, and as long as it has fewer faults than slices.
 *
 * <p>A program earns its window again after a checkpoint, because a database touches so many pages
 * that mapping them costs as much as it saves.
 */
public final class Payoff {
  /** What a slice gains. */
  private static final int SLICE = 4;

  // What faults cost
  public static final int SIGNAL = 1;
  public static final int MAPPING = 3;

  /**
   * The debt at which a window closes, in multiples of the trial. {@link #CREDIT} is the largest
   * credit, in the same unit.
   */
  private static final int DEBT = 4;

  private static final int CREDIT = 16;
  private static final int MAX_PENALTY = 32;

  private final long trial;
  private long balance;
  private int penalty = 1;
  private boolean open;

  /**
   * @param slices how long a program runs before it gets a window; 0 for one that opens at once,
   *     and never runs into debt
   */
  public Payoff(int slices) {
    trial = (long) slices * SLICE;
  }

  public boolean isOpen() {
    return open;
  }

  public void charge(int cost) {
    balance -= trial == 0 ? 0 : cost;
  }

  /** Opens or closes. */
  public void sliceEnded() {
    balance = Math.min(balance + SLICE, CREDIT * trial);
    penalty = balance == CREDIT * trial ? 1 : penalty;
    if (open && balance < -DEBT * trial) {
      close();
    } else if (balance >= trial) {
      open = true;
    }
  }

  /** Each time, it takes longer until the window opens again. */
  public void close() {
    open = false;
    balance = -DEBT * trial * penalty;
    penalty = Math.min(2 * penalty, MAX_PENALTY);
  }

  /** Lets the window close when the slice ends. */
  public void giveUp() {
    balance = -DEBT * trial - 2 * SLICE;
  }
}
