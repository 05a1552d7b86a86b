package vmft.engine;

import java.util.List;
import java.util.Set;

/**
 * Where a debugger wants a hart to stop, beyond the places that {@link CpuEngine} allows.
 *
 * @param step behind each instruction, and where a trap handler begins
 * @param breakpoints virtual addresses of instructions to stop before
 * @param watchpoints the hart stops after an instruction that touches one
 */
public record DebugStops(boolean step, Set<Long> breakpoints, List<Watchpoint> watchpoints) {
  public static final DebugStops NONE = new DebugStops(false, Set.of(), List.of());
  public static final DebugStops STEP = NONE.stepping();

  public static DebugStops at(Watchpoint watchpoint) {
    return new DebugStops(false, Set.of(), List.of(watchpoint));
  }

  public boolean watches() {
    return !watchpoints.isEmpty();
  }

  /** One step with the same watchpoints. */
  public DebugStops stepping() {
    return new DebugStops(true, Set.of(), watchpoints);
  }
}
