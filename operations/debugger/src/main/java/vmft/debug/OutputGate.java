package vmft.debug;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.function.Consumer;
import vmft.log.LogEntry.OutputKind;
import vmft.machine.Machine;
import vmft.machine.OutputTotals;
import vmft.replay.Output;

/**
 * Lets the outputs of a machine leave once the debugger's copy has produced them, too. Each leaves
 * once, also if the machine is set back and produces it again.
 */
final class OutputGate {
  /**
   * How far a copy has got.
   *
   * @param unsent console bytes that the guest has written, and that will begin the next output
   */
  record Progress(long count, OutputTotals totals, byte[] unsent) {
    static Progress of(Machine machine) {
      return new Progress(
          machine.count(), machine.outputTotals(), machine.board().devices().uart.unsent());
    }

    long consoleEnd() {
      return totals.consoleBytes() + unsent.length;
    }
  }

  private final Consumer<Output> world;
  private final Deque<Output> held = new ArrayDeque<>();

  /** The machine's outputs before the first one that is held. */
  private OutputTotals passed;

  /** What has left. */
  private OutputTotals left;

  /** {@link OutputTotals#others} behind the last change of a disk that has left. */
  private long diskChangedAt;

  /** The totals up to which outputs may leave, or null while the gate is open. */
  private OutputTotals limit;

  /** An open gate. */
  OutputGate(OutputTotals present, Consumer<Output> world) {
    this.world = world;
    passed = present;
    left = present;
  }

  void add(Output output) {
    held.add(output);
    release();
  }

  void open() {
    limit = null;
    release();
  }

  /**
   * @param present what the machine has produced; all of it has been {@linkplain #add added}
   */
  void close(OutputTotals present) {
    if (limit == null) {
      passed = present;
      limit = present;
      left =
          new OutputTotals(Math.max(left.consoleBytes(), present.consoleBytes()), present.others());
    }
  }

  /** Lets through what a copy has produced, if the gate is closed. */
  void follow(Progress copy) {
    if (limit == null
        || copy.totals().isWithin(limit) && copy.consoleEnd() <= left.consoleBytes()) {
      return;
    }
    limit = copy.totals();
    release();
    if (passed.equals(limit)) {
      show(copy.count(), copy.unsent());
    }
  }

  private void release() {
    while (!held.isEmpty() && (limit == null || passed.plus(held.element()).isWithin(limit))) {
      Output output = held.remove();
      if (output.kind() == OutputKind.CONSOLE) {
        show(output.count(), output.data());
      } else if (passed.others() >= left.others()) {
        left = left.plus(output);
        diskChangedAt = output.kind() == OutputKind.DISK ? left.others() : diskChangedAt;
        world.accept(output);
      }
      passed = passed.plus(output);
    }
  }

  /** Shows what is new of the console bytes that follow those that have passed. */
  private void show(long count, byte[] bytes) {
    long known = left.consoleBytes() - passed.consoleBytes();
    if (known < bytes.length) {
      Output rest =
          new Output(
              count, OutputKind.CONSOLE, Arrays.copyOfRange(bytes, (int) known, bytes.length));
      left = left.plus(rest);
      world.accept(rest);
    }
  }

  /** Whether a change has reached the disk that this copy has not made yet. */
  boolean isDiskAheadOf(Progress copy) {
    return diskChangedAt > copy.totals().others();
  }

  long heldDiskChanges() {
    return held.stream().filter(it -> it.kind() == OutputKind.DISK).count();
  }

  /**
   * The machine has been set back to where a copy stands, and drops what followed.
   *
   * @param next the machine's outputs before the one that is added next
   */
  void setBack(OutputTotals next, Progress copy) {
    held.clear();
    passed = next;
    limit = copy.totals();
    left = new OutputTotals(copy.consoleEnd(), copy.totals().others());
  }
}
