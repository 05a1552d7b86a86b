package vmft.riscv64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.*;
import static vmft.engine.jit.platform.X86Assembler.CMP_I;
import static vmft.engine.jit.platform.X86Assembler.EQUAL;
import static vmft.engine.jit.platform.X86Assembler.LOAD_SCALAR;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.STORE;
import static vmft.engine.jit.platform.X86Assembler.STORE_SCALAR;
import static vmft.engine.jit.platform.X86Assembler.SUB_I;
import static vmft.engine.jit.platform.X86Assembler.XOR;

import java.util.ArrayList;
import vmft.engine.jit.platform.X86Assembler;
import vmft.riscv64.jit.memory.Form;
import vmft.riscv64.jit.memory.Hart;
import vmft.riscv64.jit.memory.Privilege;

/**
 * The block being generated: access to guest registers, and exits, whose code lies apart from that
 * of the blocks.
 */
final class BlockBuilder {
  /**
   * A place that jumps out of the block, with the details that Java needs there.
   *
   * @param site the jump, or 0 if there is none
   * @param loop what has to be left, or null
   * @param detail for {@link Exit#WINDOW}, the position of the access; else {@link
   *     Exit#ALTERNATIVE}
   */
  private record Leaving(
      int site, Exit exit, int size, int count, int offset, int code, Loop loop, int detail) {}

  private static final int NONE = -1;
  private static final int[] STANDARD = Stubs.hosts();

  final X86Assembler x;
  private final Stubs stubs;
  private final CodeCache cache;
  private final ArrayList<Leaving> leavings = new ArrayList<>();
  private int[] hosts = STANDARD;
  private Loop loop;

  /** The position of the code for each segment of the loop. */
  private int[] segments;

  /** Offset in RAM of the first instruction. */
  private int start;

  /** Offset in RAM of the present instruction. */
  int offset;

  /** Instructions before it that have not been subtracted from {@link Hart#LEFT}. */
  int count;

  // The guest register that rax still holds, as long as no code has followed
  private int inRax;
  private int inRaxUntil;

  /** Whether the next result need not be stored, because only rax is read before it is replaced. */
  boolean deadStore;

  /** The guest register whose value in memory is stale, because its last store was dead. */
  private int unstored;

  BlockBuilder(X86Assembler x, Stubs stubs, CodeCache cache) {
    this.cache = cache;
    this.x = x;
    this.stubs = stubs;
  }

  void begin(int offset) {
    this.offset = offset;
    start = offset;
    count = 0;
    inRax = NONE;
    unstored = NONE;
    loop = null;
    hosts = STANDARD;
    leavings.clear();
  }

  Form form() {
    return cache.form();
  }

  // Loops

  /** What follows belongs to the loop, until {@link #leaveLoop}. */
  void enterLoop(Loop entered) {
    loop = entered;
    hosts = entered.hosts;
    segments = new int[entered.segments.size()];
    exchange(entered, true);
  }

  /** Starts a segment of the loop, which jumps may reach. */
  void startSegment(int index) {
    segments[index] = x.position();
    offset = loop.segments.get(index).offset();
    count = 0;
    inRax = NONE;
  }

  int segment(int index) {
    return segments[index];
  }

  /** Puts the guest's registers where other code expects them. Keeps rax and rcx. */
  void leaveLoop(Loop left) {
    exchange(left, false);
    loop = null;
    hosts = STANDARD;
    inRax = NONE;
  }

  private void exchange(Loop with, boolean enter) {
    x.flush(); // a loop with many exits has much code
    for (Loop.Exchange e : with.exchanges) {
      if (enter || e.changed()) {
        x.memory(STORE, e.host(), RBP, Stubs.home(enter ? e.outside() : e.inside()));
      }
    }
    for (Loop.Exchange e : with.exchanges) {
      x.memory(MOV, e.host(), RBP, Stubs.home(enter ? e.inside() : e.outside()));
    }
    for (int f = 0; f < 32; f++) {
      if (with.xmms[f] >= 0 && (enter || with.changes(Hart.F + f))) {
        int home = Stubs.home(Hart.F + f);
        x.scalar(true, enter ? LOAD_SCALAR : STORE_SCALAR, false, with.xmms[f], RBP, home);
      }
    }
    if (enter) {
      forgetPages(with);
    }
  }

  /** Required whenever Java has run: it may have protected a page, or forgotten its translation. */
  private void forgetPages(Loop of) {
    of.steadyBases.stream()
        .forEach(base -> x.storeWord(RBP, Hart.field(Hart.PAGES + 32 * base + 16), 0));
  }

  // Guest registers

  /** The host register that belongs to this guest register, or -1. */
  int host(int register) {
    return hosts[register];
  }

  /** The xmm register that holds this floating-point register (0 to 31) in a loop, or -1. */
  int xmm(int register) {
    return loop == null ? -1 : loop.xmms[register];
  }

  /** Returns the host register that holds the value, or -1 if it is only in memory. */
  int find(int register) {
    if (register == inRax && x.position() == inRaxUntil) {
      return RAX;
    }
    if (register == unstored) {
      throw new IllegalStateException("the value of register " + register + " is gone");
    }
    return hosts[register];
  }

  /** Returns a host register with the value, which is {@code spare} if it was in none. */
  int use(int register, int spare) {
    if (register != 0 && find(register) >= 0) {
      return find(register);
    }
    copy(register, spare);
    return spare;
  }

  void copy(int register, int to) {
    boolean keepsRax = to != RAX && x.position() == inRaxUntil;
    if (register == 0) {
      x.registers(XOR, false, to, to);
    } else if (find(register) >= 0) {
      x.move(to, find(register));
    } else {
      x.memory(MOV, to, RBP, Stubs.home(register));
    }
    if (keepsRax) {
      inRaxUntil = x.position();
    }
  }

  /** Where a new value for the register is best computed; {@link #define} follows. */
  int target(int register) {
    return hosts[register] >= 0 ? hosts[register] : RAX;
  }

  void define(int register, int from) {
    if (hosts[register] >= 0) {
      x.move(hosts[register], from);
    } else if (register != 0) {
      if (deadStore && from == RAX) {
        unstored = register;
      } else {
        x.memory(STORE, from, RBP, Stubs.home(register));
        unstored = unstored == register ? NONE : unstored;
      }
      inRax = from == RAX ? register : NONE;
      inRaxUntil = x.position();
    }
  }

  /** Subtracts the instructions up to the end of the present one, which must not leave any more. */
  void retireThroughPresent() {
    boolean keepsRax = x.position() == inRaxUntil;
    x.immediate(SUB_I, X86Assembler.R15, count + 1);
    count = -1;
    inRaxUntil = keepsRax ? x.position() : inRaxUntil;
  }

  // Exits

  /** Leaves the present instruction to the interpreter. */
  void interpret() {
    interpretAt(x.jump());
  }

  /** Leaves the present instruction to the interpreter if the condition holds. */
  void interpretIf(int condition) {
    interpretAt(x.jumpIf(condition));
  }

  /** Leaves the present instruction to the interpreter in any mode but this one. */
  void requirePrivilege(int privilege) {
    if (form() != (privilege == Privilege.USER ? Form.LOWER : Form.UPPER)) {
      x.memoryImmediate(CMP_I, RBP, Hart.field(Hart.PRIVILEGE), privilege);
      interpretIf(NOT_EQUAL);
    }
  }

  /**
   * Lets a jump leave a system instruction to the interpreter. The code for the next one has to
   * follow.
   */
  void interpretSystem(int site, int word) {
    leavings.add(new Leaving(site, Exit.SYSTEM, 0, count, offset, x.position(), null, word));
  }

  private void interpretAt(int site) {
    leavings.add(new Leaving(site, Exit.INTERPRET, 0, count, offset, 0, loop, 0));
  }

  /**
   * Leaves to another instruction.
   *
   * @param code what to continue or link; see {@link Exit}
   */
  void leave(int site, Exit exit, int target, int code) {
    leavings.add(new Leaving(site, exit, 0, 0, target, code, loop, 0));
  }

  /**
   * Leaves after the present instruction, which is a branch.
   *
   * @param back whether the run may stop before the target
   */
  void branchOff(int site, int target, boolean back) {
    leavings.add(
        new Leaving(site, Exit.BRANCH, back ? 1 : 0, count + 1, target, site, null, start));
  }

  /** Leaves because the TLB misses, with the address in rax and the entry in rcx. */
  void miss(int site, Exit exit, int size, int retry) {
    boolean single = (exit == Exit.LOAD || exit == Exit.STORE) && loop == null;
    int detail = single ? -(site + Integer.BYTES) : 0;
    leavings.add(new Leaving(site, exit, size, count, offset, retry, loop, detail));
  }

  /**
   * Leaves if the next instruction of the host faults. Only rax is kept until the retry.
   *
   * @param outside a jump that leaves in the same way, or 0
   */
  void mayFault(int outside, int retry) {
    leavings.add(new Leaving(outside, Exit.WINDOW, 0, count, offset, retry, loop, x.position()));
  }

  /** Writes the code for all exits. */
  void finish() {
    cache.space.writeApart(this::writeExits);
  }

  private void writeExits() {
    for (int i = 0; i < leavings.size(); i++) {
      Leaving leaving = leavings.get(i);
      if (leaving.exit == Exit.WINDOW) {
        cache.faultExits.add(x, leaving.detail);
      }
      if (leaving.site != 0) {
        x.bind(leaving.site);
      }
      if (leaving.exit == Exit.LINK_PAGES) {
        PageLink.writeExit(x, stubs, leaving.code, leaving.size, leaving.offset);
        continue;
      }
      boolean load = leaving.exit == Exit.LOAD || leaving.exit == Exit.LOAD_GROUP;
      boolean store = leaving.exit == Exit.STORE || leaving.exit == Exit.STORE_GROUP;
      if (leaving.loop != null) {
        if (load || store) {
          x.call(load ? stubs.refillLoad : stubs.refillStore);
          x.jumpIf(EQUAL, leaving.code);
        }
        exchange(leaving.loop, false);
      }
      x.call(load ? stubs.missLoad : store ? stubs.missStore : stubs.exit);
      int words = x.position();
      x.word(leaving.exit.word(leaving.size, leaving.count));
      x.word(leaving.offset);
      x.word(leaving.loop != null ? Exit.SIZE : leaving.code - words);
      if (leaving.loop != null || leaving.exit.hasAlternative()) {
        x.word(leaving.detail);
      }
      if (leaving.loop != null && leaving.exit != Exit.INTERPRET) {
        exchange(leaving.loop, true);
        x.jump(leaving.exit == Exit.LIMIT ? segments[leaving.code] : leaving.code);
      }
    }
  }

  /** Writes a {@link PageLink}. */
  void link(int flags, int target) {
    int link = x.position();
    int site = PageLink.reserve(x, flags);
    leavings.add(new Leaving(site, Exit.LINK_PAGES, flags, 0, target, link, null, 0));
  }
}
