package vmft.riscv64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.*;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import vmft.engine.jit.memory.Ram;
import vmft.engine.jit.platform.X86Assembler;
import vmft.riscv64.jit.isa.Csrs;
import vmft.riscv64.jit.isa.FloatingPoint;
import vmft.riscv64.jit.isa.Instruction;
import vmft.riscv64.jit.isa.Instruction.Op;
import vmft.riscv64.jit.isa.Interpreter;
import vmft.riscv64.jit.memory.Form;
import vmft.riscv64.jit.memory.Hart;
import vmft.riscv64.jit.memory.Privilege;

/**
 * Loads, stores and atomics, through the window or the TLB.
 *
 * <p>Accesses near each other through the same base register share one check, which covers all of
 * them. If it covers more than a page, code that checks each access takes over.
 */
final class MemoryCode {
  static final int MAX_SPAN = 256;
  private static final int PAGE = 4096;

  private final BlockBuilder b;
  private final X86Assembler x;
  private final Ram ram;
  private final CodeCache cache;
  private Instruction[] block;
  private boolean groups;

  // These describe the last check of each base register: the displacements that it covers, and
  // whether it allows stores.
  private final int[] low = new int[32];
  private final int[] high = new int[32];
  private final boolean[] forStores = new boolean[32];
  private final boolean[] remembers = new boolean[32]; // in Hart.PAGES

  /** The base register whose checked address rdx still holds, or 0. */
  private int held;

  /** The host register with the address of the present access, and one to add, or -1. */
  private int pointer;

  private int distance;

  private Loop loop;

  /** See {@link #expectDistance}. */
  private long expected;

  private final List<Search> searches = new ArrayList<>();

  /**
   * A lookup in the TLB by a loop that has left the page it remembers for a base register.
   *
   * @param pointer host register with the guest register's value
   * @param count with {@code offset}, identifies the instruction; see {@link BlockBuilder}
   */
  private record Search(
      int site, int base, int pointer, int from, int size, Exit miss, int count, int offset) {}

  /** One bit for each register that is known to point into the window, or near it. */
  private int inWindow;

  /**
   * The position at which an access through the window starts over, or 0 outside such an access.
   */
  private int retry;

  /** The jump that it takes if its base register points elsewhere, or 0. */
  private int outside;

  MemoryCode(BlockBuilder b, Ram ram, CodeCache cache) {
    this.ram = ram;
    this.cache = cache;
    this.b = b;
    this.x = b.x;
  }

  /**
   * @param loop to which the instructions belong, or null
   */
  void begin(Instruction[] block, boolean groups, Loop loop) {
    this.block = block;
    this.loop = loop;
    this.groups = groups;
    Arrays.fill(high, Integer.MIN_VALUE);
    held = 0;
    inWindow = 0;
  }

  /**
   * Lets the next loop's accesses start before the TLB has answered.
   *
   * @param distance from guest to host address that most of its pages have; 0 if they differ
   */
  void expectDistance(long distance) {
    expected = distance;
  }

  /** The instruction has been generated, and may have changed a base register or translation. */
  void forget(Instruction instruction) {
    if (!keepsRdx(instruction.op())) {
      held = 0;
    }
    if (instruction.rd() > 0 && instruction.rd() < Hart.F) {
      int bit = 1 << instruction.rd();
      inWindow = staysNearWindow(instruction) ? inWindow | bit : inWindow & ~bit;
    }
    if (instruction.op() == Op.SYSTEM) {
      Arrays.fill(high, Integer.MIN_VALUE);
    } else if (instruction.rd() < 32) {
      high[instruction.rd()] = Integer.MIN_VALUE;
    }
  }

  /** The pc lies in the window, and so does address 0 or -1. Both move by at most 2 GiB here. */
  private boolean staysNearWindow(Instruction i) {
    return i.op() == Op.AUIPC
        || i.op() == Op.LUI
        || i.op() == Op.ADD && i.rs1() == 0 && (inWindow >>> i.rs2() & 1) != 0
        || i.op() == Op.ADDI && (inWindow >>> i.rs1() & 1) != 0;
  }

  private static boolean keepsRdx(Op op) {
    return op.compareTo(Op.MULH) < 0 || op.accessSize() > 0 || op.isBranch() || op == Op.FLOAT;
  }

  void load(Instruction i, int index) {
    int at = access(i, index);
    int rd = i.rd();
    if (rd >= Hart.F && b.xmm(rd - Hart.F) >= 0) {
      transfer(0xf2, 0x0f00 | LOAD_SCALAR, false, b.xmm(rd - Hart.F), at);
      return;
    }
    int t = b.target(rd);
    switch (i.op()) {
      case LD -> transfer(0, MOV, true, t, at);
      case LW -> transfer(0, MOVSXD, true, t, at);
      case LWU, FLW -> transfer(0, MOV, false, t, at);
      case LH -> transfer(0, MOVSX_WORD, true, t, at);
      case LHU, FLH -> transfer(0, MOVZX_WORD, false, t, at);
      case LB -> transfer(0, MOVSX_BYTE, true, t, at);
      default -> transfer(0, MOVZX_BYTE, false, t, at);
    }
    if (i.op() == Op.FLW || i.op() == Op.FLH) {
      x.load(RCX, i.op() == Op.FLW ? FloatingPoint.BOX : FloatingPoint.HALF_BOX);
      x.registers(OR, t, RCX);
    }
    b.define(rd, t);
  }

  void store(Instruction i, int index) {
    int at = access(i, index);
    if (i.rs2() >= Hart.F && b.xmm(i.rs2() - Hart.F) >= 0) {
      transfer(0xf2, 0x0f00 | STORE_SCALAR, false, b.xmm(i.rs2() - Hart.F), at);
      return;
    }
    int value = b.use(i.rs2(), RCX);
    switch (i.op()) {
      case SB -> transfer(0, STORE_BYTE, false, value, at);
      case SH, FSH -> transfer(0x66, STORE, false, value, at);
      case SW -> transfer(0, STORE, false, value, at);
      default -> transfer(0, STORE, true, value, at);
    }
  }

  /**
   * Writes the instruction that touches the guest's memory.
   *
   * @param prefix or 0
   */
  private void transfer(int prefix, int op, boolean wide, int register, int at) {
    if (retry != 0) {
      b.mayFault(outside, retry);
      outside = 0;
      x.put(0x65); // gs
    }
    if (prefix != 0) {
      x.bytes(prefix);
    }
    x.indexed(op, wide, register, pointer, distance, at);
  }

  /**
   * A base register that points into the window cannot reach beyond its guards, so the host's MMU
   * checks everything else.
   */
  private int throughWindow(Instruction i, int base) {
    pointer = base;
    retry = x.position();
    outside = 0;
    held = 0;
    if ((inWindow >>> i.rs1() & 1) == 0) {
      boolean lower = cache.form() == Form.LOWER;
      x.memory(CMP, pointer, RBP, Hart.field(Hart.WINDOW_EDGE));
      outside = x.jumpIf(lower ? ABOVE_EQUAL : X86Assembler.BELOW);
      inWindow |= 1 << i.rs1();
    }
    return i.imm();
  }

  private boolean usesWindow() {
    return groups && cache.usesWindow(ram.physical(b.offset));
  }

  /** Leaves an address in {@link #pointer}, and returns the displacement from there. */
  private int access(Instruction i, int index) {
    int base = i.rs1();
    int size = i.op().accessSize();
    boolean store = i.op().isStore();
    distance = -1;
    retry = 0;
    if (cache.form() != Form.CHECKED) {
      return usesWindow() ? throughWindow(i, b.use(base, RAX)) : single(i, size, store);
    }
    if (isChecked(i, size, store) && remembers[base]) {
      pointer = b.use(base, RAX);
      return remembered(i);
    }
    if (base == 0 || !groups) {
      return single(i, size, store);
    }
    int checked = Hart.field(Hart.GROUPS + 8 * base);
    if (isChecked(i, size, store)) {
      if (held != base) {
        x.memory(MOV, RDX, RBP, checked);
      }
      hold(base);
      return i.imm() - low[base];
    }
    int from = i.imm();
    int to = i.imm() + size;
    boolean shared = false;
    for (int next = index + 1; next < block.length && i.rd() != base; next++) {
      Instruction other = block[next];
      int otherSize = other.op().accessSize();
      if (other.op() == Op.SYSTEM) {
        break;
      }
      if (otherSize > 0 && other.rs1() == base && (store || !other.op().isStore())) {
        int newFrom = Math.min(from, other.imm());
        int newTo = Math.max(to, other.imm() + otherSize);
        if (newTo - newFrom <= MAX_SPAN) {
          from = newFrom;
          to = newTo;
          shared = true;
        }
      }
      if (other.rd() == base) {
        break;
      }
    }
    boolean steady = loop != null && loop.isSteady(b.offset);
    if (!shared && !steady) {
      return single(i, size, store);
    }
    held = remembers[base] ? held : 0; // rdx has the address of a group, not the distance of a page
    remembers[base] = steady;
    low[base] = from;
    high[base] = to;
    forStores[base] = store;
    if (steady) {
      checkRemembered(i, from, to - from, shared, store);
      return remembered(i);
    }
    address(base, from);
    findEntry(store ? Exit.STORE_GROUP : Exit.LOAD_GROUP, to - from);
    x.memory(ADD, RDX, RCX, 24);
    x.memory(STORE, RDX, RBP, checked);
    hold(base);
    return i.imm() - from;
  }

  private boolean isChecked(Instruction i, int size, boolean store) {
    int base = i.rs1();
    return i.imm() >= low[base] && i.imm() + size <= high[base] && (forStores[base] || !store);
  }

  // Loops remember the page that a steady base register points to, until they are left

  /** Checks that the accesses lie in the page that the loop remembers. */
  private void checkRemembered(Instruction i, int from, int size, boolean shared, boolean store) {
    pointer = b.use(i.rs1(), RAX);
    x.memory(LEA, RCX, pointer, from);
    x.memory(SUB, RCX, RBP, page(i.rs1()));
    x.memory(CMP, RCX, RBP, page(i.rs1()) + 16);
    Exit miss =
        shared ? store ? Exit.STORE_GROUP : Exit.LOAD_GROUP : store ? Exit.STORE : Exit.LOAD;
    int site = x.jumpIf(ABOVE_EQUAL);
    searches.add(new Search(site, i.rs1(), pointer, from, size, miss, b.count, b.offset));
  }

  private static int page(int base) {
    return Hart.field(Hart.PAGES + 32 * base);
  }

  private int remembered(Instruction i) {
    if (held != i.rs1()) {
      x.memory(MOV, RDX, RBP, page(i.rs1()) + 8);
    }
    held = i.rs1();
    distance = RDX;
    return i.imm();
  }

  /** Writes the code for the searches of a loop. */
  void finishLoop() {
    for (Search search : searches) {
      x.bind(search.site);
      b.count = search.count;
      b.offset = search.offset;
      x.memory(LEA, RAX, search.pointer, search.from);
      findEntry(search.miss, search.size);
      int page = page(search.base);
      boolean store = search.miss == Exit.STORE || search.miss == Exit.STORE_GROUP;
      x.memory(MOV, RDX, RCX, store ? 8 : 0);
      x.memory(STORE, RDX, RBP, page);
      x.storeWord(RBP, page + 16, loop.room(search.base));
      if (!store && loop.storesThrough(search.base)) {
        x.memory(CMP, RDX, RCX, 8);
        int writable = x.jumpIf(EQUAL);
        x.storeWord(RBP, page + 16, 0);
        x.bind(writable);
      }
      x.memory(MOV, RDX, RCX, 16);
      x.memory(STORE, RDX, RBP, page + 8);
      if (search.pointer == RAX) {
        x.memory(LEA, RAX, RAX, -search.from);
      }
      x.jump(search.site + 4);
    }
    searches.clear();
  }

  private void hold(int base) {
    held = base;
    pointer = RDX;
  }

  private int single(Instruction i, int size, boolean store) {
    address(i.rs1(), i.imm());
    if (loop != null && expected != 0) {
      findEntry(store ? Exit.STORE : Exit.LOAD, size);
      predictDistance();
    } else {
      check(store ? Exit.STORE : Exit.LOAD, size);
    }
    held = 0;
    pointer = RAX;
    return 0;
  }

  /** The processor predicts the comparison, so the address does not wait for the entry at rcx. */
  private void predictDistance() {
    x.loadLong(RDX, expected);
    x.memory(CMP, RDX, RCX, 16);
    int right = x.jumpIf(EQUAL);
    x.memory(MOV, RDX, RCX, 16);
    x.bind(right);
    distance = RDX;
  }

  private void address(int base, int displacement) {
    int s = b.use(base, RAX);
    if (displacement != 0) {
      x.memory(LEA, RAX, s, displacement);
    } else {
      x.move(RAX, s);
    }
  }

  /** Turns the guest address in rax into a host address. */
  private void check(Exit miss, int size) {
    findEntry(miss, size);
    x.memory(ADD, RAX, RCX, 16);
  }

  /**
   * Leaves the TLB entry for the guest address in rax in rcx, and the offset in its page in rdx.
   */
  private void findEntry(Exit miss, int size) {
    findEntry(miss, size, x.position());
  }

  private void findEntry(Exit miss, int size, int retry) {
    x.registers(MOV, false, RCX, RAX);
    x.shift(SHR, false, RCX, 7);
    x.immediate(AND_I, false, RCX, Hart.TLB_MASK);
    x.memory(ADD, RCX, RBP, Hart.field(Hart.TLB));
    compareEntry(miss, size);
    b.miss(x.jumpIf(ABOVE), miss, size, retry);
  }

  /** "Above" unless the entry at rcx allows the access. */
  private void compareEntry(Exit miss, int size) {
    x.move(RDX, RAX);
    x.memory(SUB, RDX, RCX, miss == Exit.STORE || miss == Exit.STORE_GROUP ? 8 : 0);
    x.immediate(CMP_I, RDX, PAGE - size);
  }

  /**
   * Zeroes a cache block, which is how Linux clears pages. Returns false for what the interpreter
   * has to do: the other operations on cache blocks.
   */
  boolean zeroBlock(Instruction i) {
    if (i.imm() != Interpreter.ZERO_BLOCK) {
      return false;
    }
    x.memory(MOV, RCX, RBP, Hart.field(Hart.CSRS + 8 * Csrs.MENVCFG));
    x.memoryImmediate(CMP_I, RBP, Hart.field(Hart.PRIVILEGE), Privilege.SUPERVISOR);
    int supervisor = x.jumpIf(EQUAL);
    x.memory(AND, RCX, RBP, Hart.field(Hart.CSRS + 8 * Csrs.SENVCFG));
    x.bind(supervisor);
    x.immediate(AND_I, RCX, (int) Csrs.CBZE);
    b.interpretIf(EQUAL);
    b.copy(i.rs1(), RAX);
    x.immediate(AND_I, RAX, -Interpreter.CACHE_BLOCK_BYTES);
    check(Exit.STORE, Interpreter.CACHE_BLOCK_BYTES);
    x.bytes(0x0f, 0x57, 0xc0); // xorps xmm0, xmm0
    for (int at = 0; at < Interpreter.CACHE_BLOCK_BYTES; at += 16) {
      x.memory(MOVUPS_STORE, false, 0, RAX, at);
    }
    return true;
  }

  /**
   * Returns false for what the interpreter has to do.
   *
   * @param alwaysChecks whether a store conditional checks its address even without a reservation.
   *     Linux executes such a store before each return from a trap
   */
  boolean atomic(Instruction i, boolean alwaysChecks) {
    int function = i.imm() >>> 27;
    int size = i.accessSize();
    boolean wide = size == 8;
    boolean reserve = !i.needsWritePermission();
    boolean conditional = function == 3;
    if (function > 4 && function != 8 && function != 12 || reserve && i.rs2() != 0) {
      return false;
    }
    b.copy(i.rs1(), RAX);
    x.bytes(0xa8, size - 1); // test al
    b.interpretIf(NOT_EQUAL);
    if (conditional && !alwaysChecks) {
      x.memory(CMP, RAX, RBP, Hart.field(Hart.RESERVATION));
      b.interpretIf(NOT_EQUAL);
    }
    distance = -1;
    if (usesWindow()) {
      throughWindow(i, RAX);
    } else {
      check(reserve ? Exit.LOAD : Exit.STORE, size);
      pointer = RAX;
      retry = 0;
    }
    transfer(0, wide ? MOV : MOVSXD, true, RDX, 0);
    if (reserve) {
      x.memory(STORE, b.use(i.rs1(), RCX), RBP, Hart.field(Hart.RESERVATION));
      x.memory(STORE, RDX, RBP, Hart.field(Hart.RESERVED_VALUE));
    } else if (conditional) {
      storeConditional(i, wide);
    } else {
      b.copy(i.rs2(), RCX);
      switch (function) {
        case 0 -> x.registers(ADD, RCX, RDX);
        case 4 -> x.registers(XOR, RCX, RDX);
        case 8 -> x.registers(OR, RCX, RDX);
        case 12 -> x.registers(AND, RCX, RDX);
        default -> {} // swap
      }
      transfer(0, STORE, wide, RCX, 0);
    }
    b.define(i.rd(), conditional ? RAX : RDX);
    return true;
  }

  /**
   * Expects the old value in rdx, and leaves the result in rax. A failure stores the old value
   * again, so that a window checks the permission.
   */
  private void storeConditional(Instruction i, boolean wide) {
    x.memory(CMP, b.use(i.rs1(), RCX), RBP, Hart.field(Hart.RESERVATION));
    int otherAddress = x.jumpIf(NOT_EQUAL);
    x.memory(CMP, RDX, RBP, Hart.field(Hart.RESERVED_VALUE));
    int otherValue = x.jumpIf(NOT_EQUAL);
    b.copy(i.rs2(), RDX); // stays "equal", even for x0
    x.bind(otherAddress);
    x.bind(otherValue);
    transfer(0, STORE, wide, RDX, 0);
    x.setRax(NOT_EQUAL);
    x.memoryImmediate(OR_I, RBP, Hart.field(Hart.RESERVATION), -1);
  }
}
