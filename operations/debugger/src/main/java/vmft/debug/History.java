package vmft.debug;

import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import vmft.log.LogEntry.Edit;
import vmft.machine.Machine;
import vmft.machine.MachineCheckpoint;
import vmft.playback.Recording;

/** What a machine has done: its log, and exact checkpoints from which a copy can replay it. */
interface History extends AutoCloseable {
  Recording log();

  /** The first count that a debugger can reach. */
  long start();

  /** The last checkpoint at this count or before. */
  MachineCheckpoint before(long count) throws IOException;

  /** The next checkpoint behind this count, or null. */
  MachineCheckpoint after(long count) throws IOException;

  /** Whether {@link #before} returns a near checkpoint. */
  default boolean knows(long count) throws IOException {
    return true;
  }

  /**
   * Makes some of the checkpoints that follow this count.
   *
   * @return false if there are no more to make
   */
  default boolean advance(long count) throws IOException {
    return false;
  }

  // ---- For a machine that still runs -----------------------------------------------------------

  /** Whether the machine has not ended, or waits for the debugger at its end. */
  default boolean isLive() {
    return false;
  }

  /** Whether the log will not grow any more. */
  default boolean hasEnded() {
    return true;
  }

  /** Reports that the copy has reached its present count, and runs on at full speed. */
  default void onProgress(Machine copy) {}

  /** The copy has replayed the whole log. Waits for more, but not for long. */
  default void awaitMore(Machine copy) throws IOException {}

  /** The copy stays here. */
  default void resting(Machine copy) {}

  /**
   * Lets the machine run without the copy, until it ends or the user interrupts it.
   *
   * @return the count that it has reached; empty if it does not run any more
   */
  default OptionalLong runFreely(BooleanSupplier interrupted) throws IOException {
    return OptionalLong.empty();
  }

  /**
   * Changes the machine where the copy stands, and forgets what has followed there. Afterwards the
   * copy may stand anywhere.
   *
   * @return whether checkpoints and log have changed before that count, too
   * @throws RefusedChange also if {@code copy} has been moved
   */
  default boolean change(Machine copy, List<Edit> edits) throws IOException, RefusedChange {
    throw new RefusedChange(
        "a recording stays as it is. To change its machine: vmft run --from TRACE --at %d --gdb PORT --stopped"
            .formatted(copy.count()));
  }

  @Override
  void close();
}
