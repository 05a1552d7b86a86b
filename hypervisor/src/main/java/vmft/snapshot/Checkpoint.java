package vmft.snapshot;

/**
 * Where a machine stood when its snapshot was taken. A replica needs this beside the snapshot to
 * continue the machine.
 *
 * @param count instructions retired
 * @param guestTicks guest time that the machine had seen, in ticks of 100 ns
 * @param consoleTaken console bytes that the machine had taken since power-on
 */
public record Checkpoint(long count, long guestTicks, long consoleTaken) {
  public Checkpoint {
    if (count < 0 || guestTicks < 0 || consoleTaken < 0) {
      throw new IllegalArgumentException(
          String.format(
              "checkpoint: expected no negative numbers, found count=%d ticks=%d console=%d",
              count, guestTicks, consoleTaken));
    }
  }
}
