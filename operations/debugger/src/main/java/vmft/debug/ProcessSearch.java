package vmft.debug;

import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import vmft.core.VmftException;
import vmft.debug.Debugger.Reason;
import vmft.debug.Debugger.Stop;
import vmft.engine.DebugStops;

/**
 * Finds a process in a recorded Linux, and leaves the debugger at a moment of its life.
 *
 * @param name as {@code ps} shows it, or an ID
 */
record ProcessSearch(Debugger debugger, Tasks tasks, String name) {
  /** The quick search looks at moments that are so far apart, or a tenth of the way. */
  private static final long LEAST_STRIDE = 2_000_000;

  /** Linux keeps so many letters of a name. */
  private static final int NAME_LETTERS = 15;

  /** The process at the present moment. */
  long here() {
    Set<String> seen = new TreeSet<>();
    return look(seen)
        .orElseThrow(() ->
            VmftException.badInput(
                "--process: found no %s at that moment, but: %s", name, String.join(", ", seen)));
  }

  /**
   * A process before the present moment, usually the last one.
   *
   * @param notes gets a line before a long search
   */
  long before(Consumer<String> notes) throws IOException {
    long end = debugger.position().count();
    Set<String> seen = new TreeSet<>();
    for (long count = end; count > 0; count -= Math.max(LEAST_STRIDE, (end - count) / 10)) {
      debugger.goTo(count);
      OptionalLong found = look(seen);
      if (found.isPresent()) {
        return found.getAsLong();
      }
    }
    notes.accept(
        "Replaying everything to find %s. These processes ran for longer: %s"
            .formatted(name, String.join(", ", seen)));
    debugger.goTo(end);
    return lastToRun()
        .orElseThrow(() ->
            VmftException.badInput(
                "--process: no %s has run in this recording; expected a name as ps shows it",
                name));
  }

  private OptionalLong look(Set<String> seen) {
    List<Long> all = tasks.processes();
    all.forEach(it -> seen.add(tasks.name(it)));
    List<Long> found = all.stream().filter(this::isNamed).toList();
    if (found.size() > 1) {
      throw VmftException.badInput(
          "--process: several processes are named %s; choose one of %s",
          name, found.stream().map(tasks::id).sorted().toList());
    }
    return found.stream().mapToLong(it -> it).findFirst();
  }

  /** The last such process that gave up a hart. Even the shortest one does that at its end. */
  private OptionalLong lastToRun() throws IOException {
    Stop stop =
        debugger.resumeBack(
            new DebugStops(false, Set.of(), tasks.onSwitches()),
            (hart, watched) -> isNamed(tasks.leaderOf(tasks.runningOn(hart))));
    long process = tasks.leaderOf(tasks.runningOn(stop.hart()));
    while (stop.reason() == Reason.WATCHPOINT && tasks.isEnding(process)) {
      stop = debugger.resumeBack(DebugStops.at(tasks.onEnd(process)));
      debugger.stepBack();
    }
    return stop.reason() == Reason.WATCHPOINT && tasks.processes().contains(process)
        ? OptionalLong.of(process)
        : OptionalLong.empty();
  }

  private boolean isNamed(long process) {
    return name.equals(Integer.toString(tasks.id(process)))
        || tasks.name(process).equals(name.substring(0, Math.min(name.length(), NAME_LETTERS)));
  }
}
