package vmft.debug;

import java.io.IOException;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import vmft.debug.Debugger.Reason;
import vmft.debug.Debugger.Stop;
import vmft.engine.DebugStops;
import vmft.machine.Architecture;
import vmft.playback.Moment;

/** A whole machine, whose threads are its harts. */
record MachineInferior(Debugger debugger) implements Inferior {
  @Override
  public List<Integer> threads() {
    return IntStream.range(0, debugger.machine().harts().size()).boxed().toList();
  }

  @Override
  public int running() {
    return debugger.machine().running();
  }

  @Override
  public String describe(int thread) {
    return "hart " + thread;
  }

  @Override
  public GdbRegisters registers(int thread) {
    return GdbRegisters.of(debugger.machine(), thread);
  }

  @Override
  public GdbMemory memory(int thread) {
    return GdbMemory.of(debugger.machine(), thread);
  }

  @Override
  public Stop forwards(int stepping, DebugStops stops, IntPredicate going) throws IOException {
    Stop stop =
        stepping == ANY ? debugger.resume(stops, going) : debugger.step(stepping, stops, going);
    if (passesAccess(stop)) {
      debugger.step();
    }
    return stop;
  }

  @Override
  public Stop backwards(int stepping, DebugStops stops) throws IOException {
    return backwards(stepping, stops, (hart, watched) -> true);
  }

  /** Moves backwards, and counts only the stops that {@code applies} accepts. */
  Stop backwards(int stepping, DebugStops stops, BackwardSearch.Applies applies)
      throws IOException {
    Stop stop =
        stepping == ANY ? debugger.resumeBack(stops, applies) : debugger.stepBack(stepping, stops);
    if (passesAccess(stop)) {
      debugger.stepBack();
    }
    return stop;
  }

  /**
   * Whether the move has to go on past the access. On amd64, gdb expects a watchpoint to stop after
   * it, in the direction of the move.
   */
  private boolean passesAccess(Stop stop) {
    return stop.reason() == Reason.WATCHPOINT
        && debugger.machine().architecture() == Architecture.AMD64;
  }

  @Override
  public Stop goTo(Moment moment) throws IOException {
    return debugger.goTo(moment);
  }
}
