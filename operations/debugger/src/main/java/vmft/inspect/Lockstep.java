package vmft.inspect;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import vmft.engine.GuestMemory;
import vmft.inspect.Narrowing.ReplayStarter;
import vmft.machine.Machine;
import vmft.playback.OfflineReplay;
import vmft.riscv64.GuestAddresses;
import vmft.riscv64.HartState;
import vmft.riscv64.jit.isa.Instruction;

/**
 * Two replays of a trace on different engines, and the first instruction that gives them different
 * results. {@link Narrowing} finds the last jump before it. From there, breakpoints stop both
 * machines behind every instruction.
 */
public record Lockstep(ReplayStarter one, ReplayStarter other) {
  private static final int BREAKPOINT = 0x9002; // c.ebreak

  /**
   * Searches for the instruction.
   *
   * @param equalAt where the two are believed to be equal
   * @param end where to stop searching
   * @return a report in lines, or empty if there is no difference
   */
  public Optional<List<String>> search(long equalAt, long end) throws IOException {
    Optional<Narrowing.Found> found = new Narrowing(one, other).search(equalAt, end);
    if (found.isEmpty()) {
      return Optional.empty();
    }
    try (OfflineReplay first = one.start();
        OfflineReplay second = other.start()) {
      Narrowing.advance(first, found.get().lastEqual());
      Narrowing.advance(second, found.get().lastEqual());
      HartState before;
      do {
        before = HartState.of(first.machine().hart());
        step(first);
        step(second);
        if (first.machine().count() > found.get().firstDifferent()) {
          return Optional.of(onlyTogether(found.get()));
        }
      } while (same(first.machine(), second.machine()));
      return Optional.of(report(before, first.machine(), second.machine()));
    }
  }

  private static boolean same(Machine one, Machine other) {
    return one.count() == other.count() && one.digest(true).equals(other.digest(true));
  }

  /** Executes one instruction, or several if it raises an exception. */
  private static void step(OfflineReplay replay) throws IOException {
    HartState hart = HartState.of(replay.machine().hart());
    GuestMemory memory = replay.machine().memory();
    Instruction instruction = instruction(hart, memory);
    Map<Long, Integer> replaced = new HashMap<>();
    breakAt(hart.pc() + instruction.length(), hart, memory, replaced);
    if (instruction.op().isBranch() && instruction.imm() > 0) {
      breakAt(hart.pc() + instruction.imm(), hart, memory, replaced);
    }
    Narrowing.advance(replay, hart.count() + 1);
    replaced.forEach(memory::putShort);
  }

  private static void breakAt(
      long address, HartState hart, GuestMemory memory, Map<Long, Integer> replaced) {
    long physical = GuestAddresses.physical(address, hart, memory);
    if (physical != 0) {
      replaced.putIfAbsent(physical, memory.getShort(physical));
      memory.putShort(physical, BREAKPOINT);
    }
  }

  /** The instruction at the pc; an illegal one if it cannot be fetched. */
  private static Instruction instruction(HartState hart, GuestMemory memory) {
    long low = GuestAddresses.physical(hart.pc(), hart, memory);
    long high = GuestAddresses.physical(hart.pc() + 2, hart, memory);
    return Instruction.decode(
        (low == 0 ? 0 : memory.getShort(low)) | (high == 0 ? 0 : memory.getShort(high) << 16));
  }

  /**
   * Reports instructions that differ only if they run together, as when code overwrites the
   * instruction that follows.
   */
  private static List<String> onlyTogether(Narrowing.Found found) {
    List<String> lines = new ArrayList<>();
    lines.add(
        String.format(
            "The instructions from count %d to %d differ, but not if they run one at a time:",
            found.lastEqual(), found.firstDifferent()));
    lines.addAll(found.details());
    return lines;
  }

  private static List<String> report(HartState before, Machine a, Machine b) {
    List<String> lines = new ArrayList<>();
    Instruction instruction = instruction(before, a.memory());
    lines.add(
        String.format(
            "The instruction after count %d differs: pc 0x%x, %s",
            before.count(), before.pc(), instruction));
    lines.add(String.format("  %-18s %-16s   %s", "", a.engineIdentity(), b.engineIdentity()));
    Map<String, String> others = b.listing();
    a.listing()
        .forEach((name, value) -> {
          String other = others.get(name);
          boolean differs = !value.equals(other);
          if (differs || name.startsWith("x") || name.equals("pc")) {
            lines.add(Narrowing.describe((differs ? "* " : "  ") + name, value, other));
          }
        });
    a.pageChecksums().differencesFrom(b.pageChecksums()).stream()
        .limit(16)
        .forEach(page -> lines.add(String.format("* memory page 0x%x", page)));
    return lines;
  }
}
