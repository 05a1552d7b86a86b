package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RBX;
import static vmft.engine.jit.platform.X86Assembler.RCX;
import static vmft.engine.jit.platform.X86Assembler.RDX;
import static vmft.engine.jit.platform.X86Assembler.RSP;
import static vmft.engine.jit.platform.X86Assembler.STORE;

import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.Register;
import com.github.icedland.iced.x86.info.InstructionInfoFactory;
import com.github.icedland.iced.x86.info.UsedRegister;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import vmft.amd64.Bits;
import vmft.amd64.jit.isa.InstructionSet.Kind;
import vmft.amd64.jit.isa.Op;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Mmu;

/**
 * A hot loop, which is translated a second time. It consists of the instructions of one page that
 * lie on a path from its head back to its head, without a call. Its code keeps the most used
 * registers in the host's, and looks up base registers that never change only once.
 */
final class Loop {
  private static final int MAX_INSTRUCTIONS = 400;

  /**
   * The set of registers that instructions use without naming them. They give up their home only if
   * the loop never uses them.
   */
  private static final int IMPLIED = 1 << RCX | 1 << RDX | 1 << RBX;

  /** A jump within the loop whose target has not been bound yet. */
  record Link(int site, int target, boolean saved) {}

  /**
   * A host's register that is the home of one guest's register outside the loop, and of another
   * inside.
   */
  private record Swap(int host, int outside, int inside) {}

  /** The offsets of the head and of all targets of jumps. A block of the loop ends before each. */
  final BitSet labels = new BitSet();

  final Deque<Link> links = new ArrayDeque<>();
  final int[] homes = Emitter.usualHomes();

  /** The instructions of the loop, by their offset in the page. */
  private final NavigableMap<Integer, Op> members;

  private final List<Swap> swaps = new ArrayList<>();

  /**
   * The set of base registers that the loop never changes. Their pointers are computed once, into
   * {@link Context#POINTERS}.
   */
  private int pointers;

  /**
   * Finds the loop around a head, and chooses its registers.
   *
   * @param candidates returns the instruction at an offset, or null if no loop can contain it
   */
  Loop(int head, IntFunction<Op> candidates) {
    members = reachable(head, candidates);
    keepWaysTo(head);
    labels.set(head);
    members.forEach((offset, op) -> {
      if (jumps(op)) {
        labels.set(target(offset, op));
      }
    });
    chooseRegisters();
  }

  static boolean jumps(Op op) {
    return op.instruction.isJccShortOrNear() || op.instruction.isJmpShortOrNear();
  }

  static int target(int offset, Op op) {
    return (int) (offset + op.instruction.getNearBranch64());
  }

  private static List<Integer> successors(int offset, Op op) {
    if (op.instruction.isJccShortOrNear()) {
      return List.of(offset + op.length, target(offset, op));
    }
    return List.of(jumps(op) ? target(offset, op) : offset + op.length);
  }

  /**
   * Returns the candidates that the guest can reach from the head, up to {@link #MAX_INSTRUCTIONS}.
   */
  private static NavigableMap<Integer, Op> reachable(int head, IntFunction<Op> candidates) {
    NavigableMap<Integer, Op> found = new TreeMap<>();
    Deque<Integer> next = new ArrayDeque<>(List.of(head));
    while (!next.isEmpty() && found.size() < MAX_INSTRUCTIONS) {
      int offset = next.poll();
      Op op = found.containsKey(offset) ? null : candidates.apply(offset);
      if (op != null) {
        found.put(offset, op);
        next.addAll(successors(offset, op));
      }
    }
    return found;
  }

  /** Removes the members from which no path leads back to the head. */
  private void keepWaysTo(int head) {
    BitSet kept = new BitSet();
    for (int before = -1; before != kept.cardinality(); ) {
      before = kept.cardinality();
      for (Map.Entry<Integer, Op> member : members.descendingMap().entrySet()) {
        for (int next : successors(member.getKey(), member.getValue())) {
          if (next == head || kept.get(next)) {
            kept.set(member.getKey());
          }
        }
      }
    }
    members.keySet().removeIf(offset -> !kept.get(offset));
  }

  /**
   * Estimates how often the instruction at each offset runs. Each backward jump around an
   * instruction adds to its weight.
   */
  private int[] weights() {
    int[] weights = new int[Mmu.PAGE];
    Arrays.fill(weights, 1);
    Map<Integer, Integer> ends = new HashMap<>();
    members.forEach((offset, op) -> {
      if (jumps(op) && target(offset, op) <= offset) {
        ends.put(target(offset, op), offset);
      }
    });
    ends.forEach((start, end) ->
        members.subMap(start, true, end, true).keySet().forEach(at -> weights[at] += 2));
    return weights;
  }

  /**
   * Weighs the uses of each register, and chooses {@link #pointers} and {@link #swaps}. A write
   * counts twice. A use as a constant base does not count, because the pointer replaces it.
   */
  private void chooseRegisters() {
    int[] weights = weights();
    int[] uses = new int[homes.length];
    int[] asBase = new int[homes.length];
    int written = 1 << RSP;
    InstructionInfoFactory infos = new InstructionInfoFactory();
    for (Map.Entry<Integer, Op> member : members.entrySet()) {
      Op op = member.getValue();
      int weight = weights[member.getKey()];
      for (UsedRegister used : infos.getInfo(op.instruction).getUsedRegisters()) {
        if (op.kind != Kind.NOTHING && Register.isGPR(used.getRegister())) {
          int guest = Emitter.number(used.getRegister());
          boolean writes = Op.isWrite(used.getAccess());
          uses[guest] += writes ? 2 * weight : weight;
          written |= writes ? 1 << guest : 0;
        }
      }
      if (op.mnemonic != Mnemonic.LEA && MemoryCode.isBased(op)) {
        asBase[Emitter.number(op.instruction.getMemoryBase())] += weight;
      }
    }
    for (int guest = 0; guest < homes.length; guest++) {
      if (asBase[guest] > 0 && (written >> guest & 1) == 0) {
        pointers |= 1 << guest;
        uses[guest] -= asBase[guest];
      }
    }
    swapWhileItPays(uses);
  }

  /**
   * Gives the homes of the least used registers to the most used ones that have none, for as long
   * as those are used more.
   */
  private void swapWhileItPays(int[] uses) {
    List<Integer> byUse =
        IntStream.range(0, homes.length)
            .boxed()
            .sorted(Comparator.comparingInt(it -> uses[it]))
            .toList();
    Deque<Integer> homeless = new ArrayDeque<>();
    byUse.stream().filter(guest -> homes[guest] == Emitter.NONE).forEach(homeless::push);
    for (int guest : byUse) {
      boolean stays =
          guest == RAX || guest == RSP || (IMPLIED >> guest & 1) != 0 && uses[guest] > 0;
      if (!stays
          && homes[guest] != Emitter.NONE
          && !homeless.isEmpty()
          && uses[guest] < uses[homeless.peek()]) {
        swaps.add(new Swap(homes[guest], guest, homeless.peek()));
        homes[homeless.pop()] = homes[guest];
        homes[guest] = Emitter.NONE;
      }
    }
  }

  /** Whether code for this loop would be faster than the usual blocks. */
  boolean gains() {
    return pointers != 0 || !swaps.isEmpty();
  }

  /** Returns the instruction at an offset, or null if it is not in the loop. */
  Op at(int offset) {
    return members.get(offset);
  }

  int from() {
    return members.firstKey();
  }

  int to() {
    return members.lastKey() + members.lastEntry().getValue().length;
  }

  boolean hasPointer(int guest) {
    return (pointers >> guest & 1) != 0;
  }

  /** Whether the flags at an offset are overwritten before anything can see them. */
  boolean ignoresFlagsAt(int offset) {
    int live = Bits.STATUS;
    for (int at = offset; live != 0; at += at(at).length) {
      Op op = at(at);
      if (op == null || !Translator.isPlain(op) || (op.flagsRead() & live) != 0) {
        return false;
      }
      live &= ~op.flagsWritten();
    }
    return true;
  }

  // The code of the following methods leaves the flags alone.

  /**
   * Writes the code that enters the loop: it swaps the registers, and computes the pointers. The
   * emitter must already use the loop's {@link #homes}.
   */
  void enter(Emitter e) {
    swaps.forEach(swap -> exchange(e, swap.host, swap.outside, swap.inside));
    for (int guest = 0; guest < homes.length; guest++) {
      if (hasPointer(guest)) {
        e.storePointer(Context.POINTERS + Long.BYTES * guest, e.valueOf(guest, RAX));
      }
    }
  }

  /** Writes the code that gives the registers their usual homes again. */
  void leave(Emitter e) {
    swaps.forEach(swap -> exchange(e, swap.host, swap.inside, swap.outside));
  }

  private static void exchange(Emitter e, int host, int old, int next) {
    e.x.memory(STORE, host, RBP, Emitter.slot(old));
    e.x.memory(MOV, host, RBP, Emitter.slot(next));
  }
}
