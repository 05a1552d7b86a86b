package vmft.riscv64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.*;
import static vmft.riscv64.jit.memory.Hart.field;

import vmft.engine.jit.platform.X86Assembler;
import vmft.riscv64.jit.memory.CallStacks;
import vmft.riscv64.jit.memory.Hart;

/**
 * Routines that all generated code shares: the way in and out, jumps to addresses known only at run
 * time, and misses of the TLB.
 *
 * <p>Ten guest registers live in host registers, the others in memory. rbp points to the {@link
 * Hart}, r15 holds the instructions left, and rax, rcx and rdx are free. rsp points to the stack of
 * guest calls, so that the processor predicts the guest's returns.
 */
public final class Stubs {
  private static final int[] HOST = new int[64];

  static {
    java.util.Arrays.fill(HOST, -1);
    HOST[1] = R14;
    HOST[2] = R13;
    HOST[8] = RBX;
    HOST[9] = R12;
    HOST[10] = RDI;
    HOST[11] = RSI;
    HOST[12] = R8;
    HOST[13] = R9;
    HOST[14] = R10;
    HOST[15] = R11;
  }

  private final X86Assembler x;

  /** Called from Java with the hart in rdx and the code to run in rcx. */
  final int enter;

  /** Called with {@link Exit}'s words behind the call. */
  public final int exit;

  /** Jumps to the virtual address in rax, whose lowest bit does not count. */
  public final int jump;

  /** Called by what is left of a block that has been dropped. */
  final int stale;

  /** Leaves because the run has reached its limit at a return, and returns when it continues. */
  final int lastReturn;

  /** Returns to the address in ra, which is not that of the last call. */
  final int otherReturn;

  /** Handles a return without a call. */
  final int unknownReturn;

  /** Called instead of {@link #exit}, with the address in rax and the TLB entry in rcx. */
  final int missLoad;

  final int missStore;

  /** Called likewise in loops. Returns "equal" if the access may be repeated. */
  final int refillLoad;

  final int refillStore;

  final SystemStubs system;

  /** Where code of blocks may start. */
  public final int end;

  public Stubs(X86Assembler x) {
    this.x = x;
    enter = enter();
    exit = exit();
    jump = jump();
    stale = stale();
    otherReturn = otherReturn();
    lastReturn = lastReturn();
    unknownReturn = unknownReturn();
    missLoad = secondTlb(0);
    missStore = secondTlb(8);
    refillLoad = refill(0);
    refillStore = refill(8);
    system = new SystemStubs(x, jump);
    end = x.position() + 63 & -64;
  }

  /** The host register that holds this guest register outside of loops, or -1. */
  static int host(int register) {
    return HOST[register];
  }

  /** Returns the host register of each guest register outside of loops, or -1. */
  static int[] hosts() {
    return HOST.clone();
  }

  /** Displacement of a guest register's place in memory from rbp. */
  static int home(int register) {
    return field(Hart.offsetOf(register));
  }

  private int enter() {
    int start = x.position();
    for (int saved : new int[] {RBX, RBP, R12, R13, R14, R15}) {
      x.push(saved);
    }
    x.move(RBP, RDX);
    x.move(RDX, RCX);
    selectWindow(x);
    x.loadMxcsr(RBP, field(Hart.MXCSR));
    for (int r = 0; r < HOST.length; r++) {
      if (HOST[r] >= 0) {
        x.memory(MOV, HOST[r], RBP, home(r));
      }
    }
    x.memory(MOV, R15, RBP, field(Hart.LEFT));
    x.memory(MOV, RAX, RBP, field(Hart.EXIT_RAX));
    x.memory(STORE, RSP, RBP, field(Hart.HOST_STACK));
    x.memory(MOV, RSP, RBP, field(Hart.CALLS));
    x.jumpRegister(RDX);
    return start;
  }

  /** Changes rcx. */
  static void selectWindow(X86Assembler x) {
    x.memory(MOV, RCX, RBP, field(Hart.WINDOW));
    x.registers(TEST, RCX, RCX);
    int noWindow = x.jumpIf(EQUAL);
    x.bytes(0xf3, 0x48, 0x0f, 0xae, 0xd9); // wrgsbase rcx
    x.bind(noWindow);
  }

  private int exit() {
    int start = x.position();
    x.pop(RCX);
    x.memory(STORE, RCX, RBP, field(Hart.EXIT));
    x.memory(STORE, RAX, RBP, field(Hart.EXIT_RAX));
    for (int r = 0; r < HOST.length; r++) {
      if (HOST[r] >= 0) {
        x.memory(STORE, HOST[r], RBP, home(r));
      }
    }
    x.memory(STORE, R15, RBP, field(Hart.LEFT));
    x.memory(STORE, RSP, RBP, field(Hart.CALLS));
    x.memory(MOV, RSP, RBP, field(Hart.HOST_STACK));
    x.storeMxcsr(RBP, field(Hart.MXCSR));
    x.loadMxcsr(RBP, field(Hart.JAVA_MXCSR));
    for (int saved : new int[] {R15, R14, R13, R12, RBP, RBX}) {
      x.pop(saved);
    }
    x.ret();
    return start;
  }

  /** Tries the jump cache, then the page's table of code, then Java. */
  private int jump() {
    int start = x.position();
    x.immediate(AND_I, RAX, -2);
    x.bind(throughJumpCache(x, false));
    x.memory(MOV, RDX, RBP, field(Hart.CONTEXT));
    jumpThroughPage();
    return start;
  }

  /**
   * Jumps to the virtual address in rax, or calls it. Returns the jump that is taken if the jump
   * cache lacks it: with its entry in rcx. It never has odd addresses.
   */
  static int throughJumpCache(X86Assembler x, boolean calls) {

    x.registers(0x69, false, RCX, RAX); // imul
    x.word(Hart.JUMP_HASH);
    x.shift(SHR, false, RCX, Integer.SIZE - Hart.JUMP_BITS);
    x.shift(SHL, false, RCX, 5);
    x.memory(ADD, RCX, RBP, field(Hart.JUMPS));
    x.memory(CMP, RAX, RCX, 0);
    x.skipIf(NOT_EQUAL, 8); // to the next jump
    x.memory(MOV, RDX, RBP, field(Hart.CONTEXT));
    x.memory(CMP, RDX, RCX, 24);
    int miss = x.jumpIf(NOT_EQUAL);
    x.memory(MOV, RDX, RCX, 16);
    x.memory(STORE, RDX, RBP, field(Hart.DELTA));
    x.jumpThrough(RCX, 8, calls);
    return miss;
  }

  /** Passes on where it was called, in rax. */
  private int stale() {
    int start = x.position();
    x.pop(RAX);
    x.call(exit);
    x.word(Exit.STALE.word(0, 0));
    return start;
  }

  /**
   * Writes a jump that finds its target through the target's page. It also enters the address into
   * the jump cache, whose entry is at rcx.
   */
  private void jumpThroughPage() {
    x.push(R15);
    x.move(R15, RCX);
    x.move(RCX, RAX);
    x.shift(SHR, true, RCX, 7);
    x.immediate(AND_I, false, RCX, (Hart.FETCH_ENTRIES - 1) << 5);
    x.memory(ADD, RCX, RBP, field(Hart.JUMPS));
    int page = Hart.FETCHES;
    x.memory(CMP, RDX, RCX, page + 24);
    int otherContext = x.jumpIf(NOT_EQUAL);
    x.move(RDX, RAX);
    x.immediate(AND_I, RDX, -4096);
    x.memory(CMP, RDX, RCX, page);
    int otherPage = x.jumpIf(NOT_EQUAL);
    x.move(RDX, RAX);
    x.immediate(AND_I, false, RDX, 4094);
    x.registers(ADD, RDX, RDX);
    x.memory(ADD, RDX, RCX, page + 16);
    x.memory(MOV, false, RDX, RDX, 0);
    x.registers(TEST, RDX, RDX);
    int none = x.jumpIf(EQUAL);
    x.memory(ADD, RDX, RBP, field(Hart.CODE_BASE));
    x.memory(MOV, RCX, RCX, page + 8);
    x.memory(STORE, RCX, RBP, field(Hart.DELTA));
    x.memory(STORE, RAX, R15, 0);
    x.memory(STORE, RDX, R15, 8);
    x.memory(STORE, RCX, R15, 16);
    x.memory(MOV, RCX, RBP, field(Hart.CONTEXT));
    x.memory(STORE, RCX, R15, 24);
    x.pop(R15);
    x.jumpRegister(RDX);
    x.bind(otherContext);
    x.bind(otherPage);
    x.bind(none);
    x.pop(R15);
    x.call(exit);
    x.word(Exit.LOOKUP.word(0, 0));
  }

  /** Writes a return to the address in ra. */
  void returnToCaller() {
    x.memory(CMP, HOST[1], RSP, 8);
    x.jumpIf(NOT_EQUAL, otherReturn);
    x.ret();
  }

  private int lastReturn() {
    int start = x.position();
    x.move(RAX, HOST[1]);
    x.call(exit);
    x.word(Exit.LIMIT_INDIRECT.word(0, 0));
    x.word(0);
    x.word(Exit.SIZE);
    x.word(0);
    returnToCaller();
    return start;
  }

  private int otherReturn() {
    int start = x.position();
    x.move(RAX, HOST[1]);
    x.memory(CMP, RSP, RBP, field(Hart.CALLS_TOP));
    x.jumpIf(ABOVE_EQUAL, jump);
    x.immediate(ADD_I, RSP, CallStacks.FRAME_BYTES);
    x.jump(jump);
    return start;
  }

  private int unknownReturn() {
    int start = x.position();
    x.immediate(SUB_I, RSP, 8);
    x.move(RAX, HOST[1]);
    x.jump(jump);
    return start;
  }

  /**
   * Copies the entry from the second part of the TLB into the first and retries, or leaves.
   *
   * @param tag of the entry's two pages, the one to compare
   */
  private int secondTlb(int tag) {
    int start = x.position();
    x.move(RDX, RAX);
    x.immediate(AND_I, RDX, -4096);
    x.memory(CMP, RDX, RCX, tag);
    int spansPages = x.jumpIf(EQUAL);
    int miss = copyEntry(tag);
    x.pop(RCX);
    x.memory(MOVSXD, RDX, RCX, Exit.CODE);
    x.registers(ADD, RCX, RDX);
    x.jumpRegister(RCX);
    x.bind(miss);
    x.pop(RCX);
    x.jump(exit);
    x.bind(spansPages);
    x.memory(MOV, RDX, RSP, 0);
    x.memory(MOVSXD, RDX, RDX, Exit.ALTERNATIVE);
    x.registers(TEST, RDX, RDX);
    int single = x.jumpIf(LESS);
    x.pop(RCX);
    int none = x.jumpIf(EQUAL);
    x.memory(MOV, false, RCX, RCX, Exit.KIND);
    x.shift(SHR, false, RCX, Exit.COUNT_SHIFT);
    x.registers(SUB, R15, RCX);
    x.memory(ADD, RDX, RBP, field(Hart.CODE_BASE));
    x.jumpRegister(RDX);
    x.bind(none);
    x.push(RCX);
    x.jump(exit);
    x.bind(single);
    acrossPages(tag);
    return start;
  }

  /**
   * Lets a misaligned access go on if the TLB has its second page too, and that page follows the
   * first one in RAM. The first one's entry is at rcx.
   */
  private void acrossPages(int tag) {
    x.push(RCX);
    x.memory(LEA, RDX, RAX, 4096);
    x.immediate(AND_I, RDX, -4096);
    x.registers(MOV, false, RCX, RDX);
    x.shift(SHR, false, RCX, 7);
    x.immediate(AND_I, false, RCX, Hart.TLB_MASK);
    x.memory(ADD, RCX, RBP, field(Hart.TLB));
    x.memory(CMP, RDX, RCX, tag);
    x.memory(MOV, RDX, RCX, 16);
    x.pop(RCX);
    x.jumpIf(NOT_EQUAL, exit);
    x.memory(CMP, RDX, RCX, 16);
    x.jumpIf(NOT_EQUAL, exit);
    x.pop(RDX);
    x.memory(MOVSXD, RDX, RDX, Exit.ALTERNATIVE);
    x.push(RDX);
    x.memory(MOV, RDX, RBP, field(Hart.CODE_BASE));
    x.memory(SUB, RDX, RSP, 0);
    x.immediate(ADD_I, RSP, 8);
    x.jumpRegister(RDX);
  }

  /** Sets rcx to the second TLB entry for the address in rax, less {@link Hart#TLB_SECOND}. */
  private void secondEntry() {
    x.move(RCX, RAX);
    x.shift(SHR, true, RCX, 10);
    x.registers(XOR, RCX, RAX);
    x.shift(SHR, true, RCX, 7);
    x.immediate(AND_I, false, RCX, Hart.TLB_SECOND_MASK);
    x.memory(ADD, RCX, RBP, field(Hart.TLB));
  }

  /** Pushes the entry's address. What it returns is a jump that leaves it there. */
  private int copyEntry(int tag) {
    x.push(RCX);
    secondEntry();
    x.memory(CMP, RDX, RCX, Hart.TLB_SECOND + tag);
    int miss = x.jumpIf(NOT_EQUAL);
    x.pop(RDX);
    x.memory(MOVUPS_LOAD, false, 0, RCX, Hart.TLB_SECOND);
    x.memory(MOVUPS_LOAD, false, 1, RCX, Hart.TLB_SECOND + 16);
    x.memory(MOVUPS_STORE, false, 0, RDX, 0);
    x.memory(MOVUPS_STORE, false, 1, RDX, 16);
    return miss;
  }

  private int refill(int tag) {
    int start = x.position();
    x.move(RDX, RAX);
    x.immediate(AND_I, RDX, -4096);
    x.memory(CMP, RDX, RCX, tag);
    int spansPages = x.jumpIf(EQUAL);
    int miss = copyEntry(tag);
    x.registers(CMP, RAX, RAX);
    x.ret();
    x.bind(miss);
    x.pop(RCX);
    x.ret();
    x.bind(spansPages);
    x.registers(TEST, RSP, RSP); // "not equal"
    x.ret();
    return start;
  }
}
