package vmft.debug;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.api.Hart;
import vmft.debug.Debugger.Reason;
import vmft.debug.Debugger.Stop;
import vmft.engine.DebugStops;
import vmft.engine.Watchpoint;
import vmft.machine.Machine;
import vmft.playback.Moment;

/**
 * One process of a recorded Linux. Its stops apply only while one of its threads has the hart, and
 * its steps pass through the kernel. A thread's number is its ID less one.
 */
final class ProcessInferior implements Inferior {
  /** The kernel notes the cause of an end, or a program's first registers, within so many steps. */
  private static final int SETTLING_STEPS = 100;

  /** gdb's numbers of Linux's signals from 0 on. */
  private static final int[] SIGNALS = {
    0, 1, 2, 3, 4, 5, 6, 10, 8, 9, 30, 11, 31, 13, 14, 15, 143, 20, 19, 17, 18, 21, 22, 16, 24, 25,
    26, 27, 28, 23, 32, 12
  };

  private final Debugger debugger;
  private final Machine machine;
  private final MachineInferior harts;
  private final Tasks tasks;
  private final long process;
  private final int id;
  private final Optional<Path> disk;

  /**
   * The program and its libraries; null until gdb asks, because the search may find a process
   * before the kernel has loaded them.
   */
  private ProgramFiles files;

  private ProcessInferior(Debugger debugger, Tasks tasks, long process, Optional<Path> disk) {
    this.debugger = debugger;
    this.machine = debugger.machine();
    this.harts = new MachineInferior(debugger);
    this.tasks = tasks;
    this.process = process;
    this.id = tasks.id(process);
    this.disk = disk;
  }

  private ProgramFiles files() {
    if (files == null) {
      files = new ProgramFiles(disk, () -> tasks.memoryOf(process), tasks.auxiliaryVector(process));
    }
    return files;
  }

  /**
   * Goes to the process at a moment, or else to the end of the last one with that name.
   *
   * @param name as {@code ps} shows it, or an ID
   * @param at null for none
   * @param disk with the images of the guest's services
   * @param notes gets a line before a long search
   */
  static ProcessInferior attach(
      Debugger debugger, String name, Moment at, Optional<Path> disk, Consumer<String> notes)
      throws IOException {
    debugger.goTo(at == null ? Moment.END : at);
    Tasks tasks = Tasks.of(debugger.machine());
    ProcessSearch search = new ProcessSearch(debugger, tasks, name);
    if (at != null) {
      return new ProcessInferior(debugger, tasks, search.here(), disk);
    }
    ProcessInferior inferior = new ProcessInferior(debugger, tasks, search.before(notes), disk);
    inferior.forwards(ANY, DebugStops.NONE, any -> true);
    return inferior;
  }

  /** One line for the user. */
  String state() throws IOException {
    int status = tasks.exitStatus(process);
    String how =
        !tasks.isEnding(process)
            ? "runs"
            : (status & 0x7f) != 0
                ? "has got signal " + (status & 0x7f)
                : "exits with " + (status >> 8 & 0xff);
    return "Process %d (%s) %s at %s".formatted(id, tasks.name(process), how, debugger.when());
  }

  boolean hasFiles() {
    return disk.isPresent();
  }

  private boolean isOurs(int hart) {
    return tasks.leaderOf(tasks.runningOn(hart)) == process && tasks.id(process) == id;
  }

  private int threadOn(int hart) {
    return isOurs(hart) ? tasks.id(tasks.runningOn(hart)) - 1 : id - 1;
  }

  private long task(int thread) {
    return tasks.threadsOf(process).stream()
        .filter(it -> tasks.id(it) == thread + 1)
        .findFirst()
        .orElse(process);
  }

  /** The hart on which a thread is in user mode. */
  private OptionalInt userHart(long task) {
    return tasks.hartOf(task).stream().filter(tasks::isInUserMode).findFirst();
  }

  @Override
  public List<Integer> threads() {
    return Stream.concat(Stream.of(id), tasks.threadsOf(process).stream().map(tasks::id))
        .filter(it -> it > 0)
        .distinct()
        .map(it -> it - 1)
        .toList();
  }

  @Override
  public int running() {
    return threadOn(machine.running());
  }

  @Override
  public String describe(int thread) {
    return tasks.name(task(thread));
  }

  @Override
  public GdbRegisters registers(int thread) {
    return new GdbRegisters(
        Amd64Registers.OF_PROCESS, machine, machine.running(), tasks.registersOf(task(thread)));
  }

  @Override
  public GdbMemory memory(int thread) {
    return tasks.memoryOf(process);
  }

  private Stop ofThread(Stop stop) {
    return new Stop(stop.reason(), threadOn(stop.hart()), stop.watched());
  }

  private static DebugStops with(DebugStops stops, Set<Long> breakpoints, Watchpoint watchpoint) {
    return new DebugStops(
        false,
        Stream.concat(stops.breakpoints().stream(), breakpoints.stream())
            .collect(Collectors.toSet()),
        Stream.concat(Stream.of(watchpoint), stops.watchpoints().stream()).toList());
  }

  @Override
  public Stop forwards(int stepping, DebugStops stops, IntPredicate going) throws IOException {
    if (stepping == ANY) {
      return ofThread(resume(stops, Set.of(), going));
    }
    long task = task(stepping);
    while (true) {
      long next = registers(stepping).state().pc();
      boolean calls = tasks.isInSystemCall(task);
      OptionalInt hart = userHart(task);
      if (hart.isPresent()) {
        Stop stop = harts.forwards(hart.getAsInt(), stops, it -> it == hart.getAsInt());
        if (stop.reason() != Reason.STEPPED || userHart(task).isPresent()) {
          return ofThread(stop);
        }
        Hart entered = debugger.view().harts().get(hart.getAsInt());
        calls = entered.pc() == tasks.systemCallEntry();
        next = calls ? entered.x(1) : next; // rcx
      }
      Stop stop = resumeUntil(stepping, next, stops, going);
      if (stop.reason() != Reason.STEPPED || calls) { // an interrupt or a fault is no step
        return stop;
      }
    }
  }

  /** Runs until a thread returns from the kernel to this address, or a stop applies. */
  private Stop resumeUntil(int thread, long pc, DebugStops stops, IntPredicate going)
      throws IOException {
    while (true) {
      Stop stop = ofThread(resume(stops, Set.of(pc), going));
      if (stop.reason() == Reason.BREAKPOINT
          && stop.hart() == thread
          && machine.hart().pc() == pc) {
        return new Stop(Reason.STEPPED, thread, null);
      }
      if (stop.reason() != Reason.BREAKPOINT || stops.breakpoints().contains(machine.hart().pc())) {
        return stop;
      }
    }
  }

  /** The history of the process ends where it begins to end, because it still has its memory. */
  private Stop resume(DebugStops stops, Set<Long> more, IntPredicate going) throws IOException {
    Watchpoint end = tasks.onEnd(process);
    while (!tasks.isEnding(process)) {
      Stop stop =
          harts.forwards(
              ANY,
              with(stops, more, end),
              hart -> tasks.isEnding(process) || (isOurs(hart) && going.test(threadOn(hart))));
      if (!end.equals(stop.watched())) {
        return stop;
      }
      for (int i = 0;
          i < SETTLING_STEPS && tasks.isEnding(process) && tasks.exitStatus(process) == 0;
          i++) {
        debugger.step();
      }
    }
    return new Stop(Reason.END_OF_RECORDING, machine.running(), null);
  }

  @Override
  public Stop backwards(int stepping, DebugStops stops) throws IOException {
    if (stepping == ANY) {
      return ofThread(resumeBack(stops, Set.of(), this::isOurs));
    }
    long task = task(stepping);
    while (true) {
      OptionalInt hart = userHart(task);
      if (hart.isEmpty()) {
        Stop entry =
            resumeBack(DebugStops.NONE, tasks.entries(), it -> tasks.runningOn(it) == task);
        if (entry.reason() != Reason.BREAKPOINT) {
          return ofThread(entry);
        }
      }
      boolean isStep = hart.isPresent() || machine.hart().pc() == tasks.systemCallEntry();
      Stop stop =
          harts.backwards(
              hart.orElse(machine.running()), hart.isPresent() ? stops : DebugStops.NONE);
      if (stop.reason() != Reason.STEPPED || (isStep && userHart(task).isPresent())) {
        return ofThread(stop);
      }
    }
  }

  /** The history of the process begins where it is about to enter its program. */
  private Stop resumeBack(DebugStops stops, Set<Long> more, IntPredicate applies)
      throws IOException {
    Watchpoint start = tasks.onStart(process);
    Stop stop =
        harts.backwards(
            ANY,
            with(stops, more, start),
            (hart, watched) -> start.equals(watched) || applies.test(hart));
    if (!start.equals(stop.watched())) {
      return stop;
    }
    debugger.step();
    List<Watchpoint> entryOrEnd = List.of(tasks.onEntry(process), tasks.onEnd(process));
    harts.forwards(ANY, new DebugStops(false, Set.of(), entryOrEnd), any -> true);
    for (int i = 0; i < SETTLING_STEPS; i++) {
      debugger.step();
    }
    return new Stop(Reason.START_OF_RECORDING, stop.hart(), null);
  }

  @Override
  public boolean movesPages() {
    return true;
  }

  @Override
  public Stop goTo(Moment moment) throws IOException {
    long before = debugger.position().count();
    Stop stop = debugger.goTo(moment);
    if (tasks.processes().contains(process) && tasks.id(process) == id) {
      return ofThread(stop);
    }
    boolean isLater = debugger.position().count() > before;
    debugger.goTo(before);
    return isLater ? forwards(ANY, DebugStops.NONE, any -> true) : backwards(ANY, DebugStops.NONE);
  }

  @Override
  public OptionalInt fatalSignal() {
    int signal = tasks.isEnding(process) ? tasks.exitStatus(process) & 0x7f : 0;
    return signal > 0 && signal < SIGNALS.length
        ? OptionalInt.of(SIGNALS[signal])
        : OptionalInt.empty();
  }

  @Override
  public Map<String, byte[]> objects() {
    return files().objects();
  }

  @Override
  public String file(String request) throws IOException {
    return files().answer(request);
  }
}
