package vmft.debug;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import vmft.amd64.Amd64State;
import vmft.amd64.Reg;
import vmft.api.Hart;
import vmft.core.VmftException;
import vmft.engine.CpuState;
import vmft.engine.Watchpoint;
import vmft.machine.Architecture;
import vmft.machine.Machine;

/** The threads of an amd64 Linux, by the addresses of their {@code task_struct}. */
final class Tasks {
  private static final Set<String> STRUCTURES =
      Set.of("task_struct", "thread_struct", "signal_struct", "mm_struct", "pcpu_hot", "rq");

  /** A list of a hostile guest may have no end. */
  private static final int MAX_TASKS = 100_000;

  private static final int NAME_BYTES = 16;
  private static final int AUXILIARY_BYTES = 400;

  /** The words of {@code pt_regs}. In place of the shadow, it has the number of a system call. */
  private static final List<Reg> SAVED =
      Stream.of(
              "R15 R14 R13 R12 RBP RBX R11 R10 R9 R8 RAX RCX RDX RSI RDI SHADOW RIP CS RFLAGS RSP SS"
                  .split(" "))
          .map(Reg::valueOf)
          .toList();

  private final Machine machine;
  private final KernelTypes types;

  private Tasks(Machine machine, KernelTypes types) {
    this.machine = machine;
    this.types = types;
  }

  static Tasks of(Machine machine) {
    if (machine.architecture() != Architecture.AMD64) {
      throw VmftException.badInput(
          "--process needs an amd64 machine, found %s; record with --arch amd64",
          machine.architecture());
    }
    return new Tasks(
        machine,
        KernelTypes.find(machine.memory(), STRUCTURES)
            .orElseThrow(() ->
                VmftException.badInput(
                    "--process needs a Linux with CONFIG_DEBUG_INFO_BTF, such as Debian's")));
  }

  private Amd64State hart(int number) {
    return (Amd64State) machine.harts().get(number);
  }

  /** Every address space has the kernel's memory. */
  private long physical(long address) {
    return machine.hart().physical(address, machine.memory());
  }

  /** Reads 64 bits at a virtual address, or returns 0 if no RAM is there. */
  private long word(long address) {
    long physical = physical(address);
    return machine.memory().contains(physical, Long.BYTES) ? machine.memory().getLong(physical) : 0;
  }

  private long word(long structure, String member) {
    return word(structure + types.offset(member));
  }

  private byte[] bytes(long structure, String member, int length) {
    return GdbMemory.of(machine, machine.running()).read(structure + types.offset(member), length);
  }

  /** The address of a variable that each processor has. */
  private long variable(int hart, String name) {
    Amd64State state = hart(hart);
    long own =
        !isInUserMode(hart) && state.get(Reg.GS_BASE) < 0
            ? state.get(Reg.GS_BASE)
            : state.get(Reg.KERNEL_GS_BASE);
    return own + types.offset(name);
  }

  private long ofProcessor(int hart, String member) {
    return word(variable(hart, "pcpu_hot"), member);
  }

  /** Notices when a thread is about to give up its hart. */
  List<Watchpoint> onSwitches() {
    return IntStream.range(0, machine.harts().size())
        .mapToLong(it -> physical(variable(it, "runqueues") + types.offset("rq.nr_switches")))
        .filter(it -> machine.memory().contains(it, 1))
        .mapToObj(it -> Watchpoint.onChange(it, 1))
        .toList();
  }

  boolean isInUserMode(int hart) {
    return hart(hart).asHart(hart).mode() == Hart.Mode.USER;
  }

  long runningOn(int hart) {
    return ofProcessor(hart, "pcpu_hot.current_task");
  }

  OptionalInt hartOf(long task) {
    return IntStream.range(0, machine.harts().size())
        .filter(it -> runningOn(it) == task)
        .findFirst();
  }

  /** The first threads of all processes that have not begun to end. */
  List<Long> processes() {
    long own = leaderOf(runningOn(machine.running()));
    int link = types.offset("task_struct.tasks");
    return Stream.concat(Stream.of(own), list(own + link, link).stream())
        .filter(it -> word(it, "task_struct.mm") != 0 && !isEnding(it))
        .toList();
  }

  List<Long> threadsOf(long process) {
    return list(
        word(process, "task_struct.signal") + types.offset("signal_struct.thread_head"),
        types.offset("task_struct.thread_node"));
  }

  private List<Long> list(long head, int link) {
    List<Long> tasks = new ArrayList<>();
    for (long next = word(head);
        next != head && next < 0 && tasks.size() < MAX_TASKS;
        next = word(next)) {
      tasks.add(next - link);
    }
    return tasks;
  }

  long leaderOf(long task) {
    return word(task, "task_struct.group_leader");
  }

  int id(long task) {
    return (int) word(task, "task_struct.pid") & 0x3f_ffff;
  }

  String name(long task) {
    return new String(bytes(task, "task_struct.comm", NAME_BYTES), StandardCharsets.US_ASCII)
        .replaceFirst("(?s)\0.*", "")
        .replaceAll("[^ -~]", "?");
  }

  /** Whether it has the flag {@code SIGNAL_GROUP_EXIT}. */
  boolean isEnding(long process) {
    return (word(word(process, "task_struct.signal"), "signal_struct.flags") & 4) != 0;
  }

  /** Returns a process's exit status, as {@code wait} reports it. */
  int exitStatus(long process) {
    return (int) word(word(process, "task_struct.signal"), "signal_struct.group_exit_code");
  }

  /** Notices when a process begins to end. */
  Watchpoint onEnd(long process) {
    return Watchpoint.onChange(
        physical(word(process, "task_struct.signal") + types.offset("signal_struct.flags")), 1);
  }

  /** Notices when a process gets its program. */
  Watchpoint onStart(long process) {
    return Watchpoint.onChange(physical(process + types.offset("task_struct.mm")), Long.BYTES);
  }

  /**
   * Returns a watchpoint that notices when the kernel sets the address at which a new program
   * begins.
   */
  Watchpoint onEntry(long process) {
    return Watchpoint.onChange(physical(savedAt(process, Reg.RIP)), Long.BYTES);
  }

  /** What the kernel has told the program at its start. */
  byte[] auxiliaryVector(long process) {
    return bytes(word(process, "task_struct.mm"), "mm_struct.saved_auxv", AUXILIARY_BYTES);
  }

  GdbMemory memoryOf(long process) {
    long root = physical(word(word(process, "task_struct.mm"), "mm_struct.pgd"));
    return new GdbMemory(
        machine,
        address ->
            address < 0 ? CpuState.UNMAPPED : Amd64State.physical(address, root, machine.memory()));
  }

  /** What a thread has in user mode. Of one that has no hart, the vector registers read as 0. */
  Amd64State registersOf(long task) {
    OptionalInt hart = hartOf(task);
    if (hart.isPresent() && isInUserMode(hart.getAsInt())) {
      return hart(hart.getAsInt());
    }
    Amd64State state =
        hart.isPresent()
            ? hart(hart.getAsInt())
            : Amd64State.initial(machine.count())
                .with(
                    Reg.FS_BASE,
                    word(task + types.offset("task_struct.thread"), "thread_struct.fsbase"));
    for (Reg each : SAVED) {
      state = state.with(each, each == Reg.SHADOW ? 0 : saved(task, each));
    }
    return state;
  }

  /** Whether a thread that is in the kernel has entered it by a system call. */
  boolean isInSystemCall(long task) {
    return saved(task, Reg.SHADOW) >= 0;
  }

  private long saved(long task, Reg register) {
    return word(savedAt(task, register));
  }

  private long savedAt(long task, Reg register) {
    int any = machine.running();
    long stackBytes =
        ofProcessor(any, "pcpu_hot.top_of_stack") - word(runningOn(any), "task_struct.stack");
    return word(task, "task_struct.stack")
        + stackBytes
        - (long) Long.BYTES * (SAVED.size() - SAVED.indexOf(register));
  }

  long systemCallEntry() {
    return hart(machine.running()).get(Reg.LSTAR);
  }

  /** The addresses at which a hart arrives in the kernel. */
  Set<Long> entries() {
    Set<Long> entries = new HashSet<>(Set.of(systemCallEntry()));
    long table = hart(machine.running()).get(Reg.IDT_BASE);
    for (long gate = table; gate - table < 256 * 16; gate += 16) {
      entries.add(word(gate) & 0xffff | word(gate) >>> 48 << 16 | word(gate + 8) << 32);
    }
    return entries;
  }
}
