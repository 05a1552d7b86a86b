package vmft.riscv64.jit.codegen;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import vmft.riscv64.jit.isa.Instruction;
import vmft.riscv64.jit.isa.Instruction.Op;
import vmft.riscv64.jit.memory.Hart;

/**
 * A loop of one page, from its first instruction to its last jump back, and the host registers for
 * the guest registers that it uses most.
 */
final class Loop {
  /**
   * Instructions that run in order. Jumps within the loop lead only to the first one.
   *
   * @param offset in RAM
   * @param back in a function that the loop calls: where it returns to; else 0
   */
  record Segment(int offset, List<Instruction> instructions, int back) {
    /** Offset of what follows. */
    int end() {
      return offset + lengthOf(instructions);
    }

    private boolean contains(int other) {
      return other >= offset && other < end();
    }
  }

  /**
   * A host register that holds another guest register in the loop than outside.
   *
   * @param changed whether the loop writes the guest register {@code inside}
   */
  record Exchange(int host, int outside, int inside, boolean changed) {}

  /** Generated code computes in those before. */
  private static final int FIRST_XMM = 2;

  private static final int PAGE = 4096;

  /**
   * The largest step of a base register. With larger ones, looking for the next page takes longer
   * than it saves.
   */
  private static final int MAX_STEP = 128;

  /** Instructions. */
  static final int MAX_SIZE = 200;

  final List<Segment> segments = new ArrayList<>();
  final List<Exchange> exchanges = new ArrayList<>();

  /** The host register of each guest register in the loop, or -1. */
  final int[] hosts = Stubs.hosts();

  /** The xmm register of each floating-point register in the loop, or -1. */
  final int[] xmms = new int[32];

  /** The base registers of accesses that are {@linkplain #isSteady steady}. */
  final BitSet steadyBases = new BitSet();

  private final Set<Integer> steady = new HashSet<>();
  private final BitSet storing = new BitSet();
  private final int[] rooms = new int[32];

  // These hold each instruction, the number of jumps back across it, and the ends of its innermost
  // loop.
  private final List<Instruction> code = new ArrayList<>();
  private final int[] depths;
  private final int[][] inner;

  private final long[] uses = new long[64];
  private final boolean[] changed = new boolean[64];

  private Loop(List<Segment> parts) {
    parts.forEach(part -> code.addAll(part.instructions));
    depths = new int[code.size()];
    inner = new int[code.size()][];
    Arrays.fill(inner, new int[] {0, code.size() - 1});
    Map<Integer, Integer> depthOfCall = new HashMap<>();
    Set<Integer> targets = new HashSet<>();
    int next = 0;
    for (Segment part : parts) {
      int first = next;
      int outer = depthOfCall.getOrDefault(part.offset, 0);
      int at = part.offset;
      for (Instruction i : part.instructions) {
        depths[next] += outer;
        if (jumps(i)) {
          targets.add(at + i.imm());
          findInner(first, next, -i.imm());
          depthOfCall.put(at + i.imm(), depths[next]);
        }
        at += i.length();
        next++;
      }
      targets.add(part.back);
    }
    parts.forEach(part -> divide(part, targets));
    countUses();
    findSteady(parts);
    chooseHosts();
    chooseXmms();
  }

  /** Notes a jump back over so many bytes, unless that is negative. */
  private void findInner(int first, int jump, int back) {
    int start = jump;
    for (int left = back; left > 0 && start > first; start--) {
      left -= code.get(start - 1).length();
    }
    for (int i = start; i <= jump && back >= 0; i++) {
      depths[i]++;
      if (jump - start < inner[i][1] - inner[i][0]) {
        inner[i] = new int[] {start, jump};
      }
    }
  }

  private void divide(Segment part, Set<Integer> targets) {
    int from = 0;
    int start = part.offset;
    int at = part.offset;
    for (int i = 0; i <= part.instructions.size(); i++) {
      boolean ends = i == part.instructions.size();
      if (i > 0 && (ends || targets.contains(at))) {
        segments.add(new Segment(start, part.instructions.subList(from, i), part.back));
        from = i;
        start = at;
      }
      at += ends ? 0 : part.instructions.get(i).length();
    }
  }

  /**
   * Finds the loop that starts at this offset in RAM, with the small functions that it calls.
   *
   * @param code reads the rest of a page
   * @return null if there is no loop, or none that can have code of its own
   */
  static Loop find(int offset, IntFunction<List<Instruction>> code) {
    List<Instruction> body = body(code.apply(offset));
    if (body.isEmpty() || isLeftTo(body.get(0))) {
      return null;
    }
    List<Segment> parts = new ArrayList<>(List.of(new Segment(offset, body, 0)));
    int at = offset;
    for (Instruction i : body) {
      int target = at + i.imm();
      at += i.length();
      if (i.rd() != 0 && (i.op() == Op.JAL || i.op() == Op.JALR)) {
        boolean near = i.op() == Op.JAL && i.rd() == 1 && (target ^ offset) >>> 12 == 0;
        List<Instruction> function = near ? function(code.apply(target)) : List.of();
        if (function.isEmpty()) {
          return null;
        }
        parts.add(new Segment(target, function, at));
      }
    }
    int size = 0;
    for (Segment part : parts) {
      size += part.instructions.size();
    }
    return size <= MAX_SIZE && areSeparate(parts) ? new Loop(parts) : null;
  }

  /** The instructions from the first one to the last jump back. */
  private static List<Instruction> body(List<Instruction> code) {
    int length = 0;
    int count = 0;
    int at = 0;
    for (int i = 0; i < code.size(); i++) {
      int target = at + code.get(i).imm();
      boolean back = jumps(code.get(i)) && target <= at;
      at += code.get(i).length();
      if (back && (target == 0 || target > 0 && target < length)) {
        length = at;
        count = i + 1;
      }
    }
    return code.subList(0, count);
  }

  /**
   * The function that starts here, or nothing if it is large, calls others, or saves {@code ra}.
   */
  private static List<Instruction> function(List<Instruction> code) {
    int end = 0;
    int at = 0;
    for (int i = 0; i < code.size(); i++) {
      Instruction instruction = code.get(i);
      boolean returns = isReturn(instruction);
      boolean calls = instruction.op() == Op.JAL && instruction.rd() != 0;
      if (calls || instruction.registers()[0] == 1 || isLeftTo(instruction) && !returns) {
        return List.of();
      }
      end = Math.max(end, jumps(instruction) ? at + instruction.imm() : 0);
      at += instruction.length();
      if (at > end && (returns || instruction.op() == Op.JAL)) {
        return code.subList(0, i + 1);
      }
    }
    return List.of();
  }

  /** Whether only calls lead from one part to another, and each function has one. */
  private static boolean areSeparate(List<Segment> parts) {
    for (Segment part : parts) {
      int at = part.offset;
      for (Instruction i : part.instructions) {
        if (jumps(i)
            && i.rd() == 0
            && !part.contains(at + i.imm())
            && anyContains(parts, at + i.imm())) {
          return false;
        }
        at += i.length();
      }
      if (parts.stream().filter(other -> other.contains(part.offset)).count() > 1) {
        return false;
      }
    }
    return true;
  }

  private static boolean anyContains(List<Segment> parts, int offset) {
    return parts.stream().anyMatch(part -> part.contains(offset));
  }

  private static int lengthOf(List<Instruction> code) {
    int length = 0;
    for (Instruction i : code) {
      length += i.length();
    }
    return length;
  }

  static boolean isReturn(Instruction i) {
    return i.op() == Op.JALR && i.rd() == 0 && i.rs1() == 1 && i.imm() == 0;
  }

  /** Whether the loop has to be left before this instruction. */
  static boolean isLeftTo(Instruction i) {
    return i.op() == Op.JALR || i.op() == Op.SYSTEM && !RoundingCode.knows(i);
  }

  private static boolean jumps(Instruction i) {
    return i.op().isBranch() || i.op() == Op.JAL;
  }

  /** An instruction in an inner loop counts as often as eight others. */
  private void countUses() {
    for (int i = 0; i < code.size(); i++) {
      for (int register : code.get(i).registers()) {
        uses[register] += 1L << 3 * Math.min(depths[i], 8);
      }
      changed[code.get(i).registers()[0]] = true;
    }
    uses[0] = 0;
  }

  private void findSteady(List<Segment> parts) {
    int[] low = new int[32];
    int[] high = new int[32];
    int next = 0;
    for (Segment part : parts) {
      int at = part.offset;
      for (Instruction i : part.instructions) {
        int base = i.rs1();
        if (i.op().accessSize() > 0 && base != 0) {
          boolean first = rooms[base] == 0;
          low[base] = first ? i.imm() : Math.min(low[base], i.imm());
          high[base] = Math.max(first ? i.imm() : high[base], i.imm() + i.op().accessSize());
          rooms[base] = PAGE + 1 - Math.min(high[base] - low[base], MemoryCode.MAX_SPAN);
          storing.set(base, storing.get(base) || i.op().isStore());
          if (changesInSteps(base, inner[next])) {
            steady.add(at);
            steadyBases.set(base);
          }
        }
        at += i.length();
        next++;
      }
    }
  }

  private boolean changesInSteps(int register, int[] range) {
    for (int i = range[0]; i <= range[1]; i++) {
      if (code.get(i).registers()[0] == register && !isStep(code.get(i))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isStep(Instruction i) {
    return i.op() == Op.ADDI && i.rd() == i.rs1() && Math.abs(i.imm()) <= MAX_STEP;
  }

  /** Whether the access at this offset stays in one page for a while. */
  boolean isSteady(int offset) {
    return steady.contains(offset);
  }

  void rememberNoPages() {
    steady.clear();
    steadyBases.clear();
  }

  boolean storesThrough(int base) {
    return storing.get(base);
  }

  /** The number of places in a page where no access through this register reaches its end. */
  int room(int base) {
    return rooms[base];
  }

  /** The busiest registers get host registers, and stay where they are if they have one. */
  private void chooseHosts() {
    while (true) {
      int busiest = 0;
      int idlest = 0;
      for (int r = 1; r < Hart.F; r++) {
        if (hosts[r] < 0 && uses[r] > uses[busiest]) {
          busiest = r;
        }
        if (hosts[r] >= 0 && (idlest == 0 || uses[r] < uses[idlest])) {
          idlest = r;
        }
      }
      if (uses[busiest] <= uses[idlest]) {
        return;
      }
      exchanges.add(new Exchange(hosts[idlest], idlest, busiest, changed[busiest]));
      hosts[busiest] = hosts[idlest];
      hosts[idlest] = -1;
    }
  }

  /**
   * Gives xmm registers to the floating-point registers that the loop uses. It does so only for
   * doubles, because singles need a check of their upper half.
   */
  private void chooseXmms() {
    Arrays.fill(xmms, -1);
    int next = FIRST_XMM;
    for (int f = 0; f < 32 && code.stream().noneMatch(Loop::hasOtherFormat); f++) {
      if (uses[Hart.F + f] > 0 && next < 16) {
        xmms[f] = next++;
      }
    }
  }

  private static boolean hasOtherFormat(Instruction i) {
    if (i.op() == Op.FLOAT) {
      boolean converts = (i.imm() & 127) == 0x53 && i.imm() >>> 27 == 8;
      return (i.imm() >>> 25 & 3) != 1 || converts;
    }
    return i.isFloat() && i.op() != Op.LD && i.op() != Op.SD;
  }

  boolean changes(int register) {
    return changed[register];
  }

  /** Whether the next segment follows this one. Only its call leads into a function. */
  boolean continuesInNext(int index) {
    return index + 1 < segments.size() && segments.get(index + 1).back == segments.get(index).back;
  }

  /** Index of the segment that starts at this offset in RAM, or -1. */
  int segmentAt(int offset) {
    for (int i = 0; i < segments.size(); i++) {
      if (segments.get(i).offset == offset) {
        return i;
      }
    }
    return -1;
  }
}
