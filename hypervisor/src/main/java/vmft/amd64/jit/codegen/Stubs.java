package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.ADD;
import static vmft.engine.jit.platform.X86Assembler.AND_I;
import static vmft.engine.jit.platform.X86Assembler.BELOW;
import static vmft.engine.jit.platform.X86Assembler.CMP;
import static vmft.engine.jit.platform.X86Assembler.CMP_I;
import static vmft.engine.jit.platform.X86Assembler.EQUAL;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.MOVZX_BYTE;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.OR;
import static vmft.engine.jit.platform.X86Assembler.OR_I;
import static vmft.engine.jit.platform.X86Assembler.R12;
import static vmft.engine.jit.platform.X86Assembler.R13;
import static vmft.engine.jit.platform.X86Assembler.R14;
import static vmft.engine.jit.platform.X86Assembler.R15;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RBX;
import static vmft.engine.jit.platform.X86Assembler.RCX;
import static vmft.engine.jit.platform.X86Assembler.RDX;
import static vmft.engine.jit.platform.X86Assembler.RSI;
import static vmft.engine.jit.platform.X86Assembler.RSP;
import static vmft.engine.jit.platform.X86Assembler.SHL;
import static vmft.engine.jit.platform.X86Assembler.SHR;
import static vmft.engine.jit.platform.X86Assembler.STORE;
import static vmft.engine.jit.platform.X86Assembler.TEST;
import static vmft.engine.jit.platform.X86Assembler.XOR;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.ICRegister;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.MemoryOperand;
import com.github.icedland.iced.x86.Register;
import java.util.stream.IntStream;
import vmft.amd64.Bits;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.JumpCache;
import vmft.amd64.jit.memory.Mmu;
import vmft.engine.jit.platform.X86Assembler;

/**
 * The code that all blocks share, above all the ways in from Java and back. Each {@code int} field
 * is the position of one stub.
 */
public final class Stubs {
  private static final int[] CALLEE_SAVED = {RBX, RBP, R12, R13, R14, R15};

  /**
   * The entry from Java. It takes the {@link Cpu} and the code to run, as {@link
   * vmft.linux.Native#run} passes them.
   */
  public final int enter;

  /** The entry for a single instruction of the interpreter, which uses no window. */
  final int enterStep;

  /**
   * The entry for a single integer instruction. It loads no vector registers, so the code must end
   * at {@link #leaveLight}.
   */
  final int enterLight;

  /**
   * The return to Java, which stores all registers in the {@link Cpu}. The flags must have been
   * saved.
   */
  final int leave;

  final int leaveLight;

  /** The return to Java for code whose flags are exact, but not saved yet. */
  final int leaveUnsaved;

  /**
   * A subroutine that turns the guest's stack pointer into a pointer into a window. It changes rsi.
   */
  final int translateStack;

  /**
   * A subroutine that computes the pointers for the stack, fs and gs, if the context has windows.
   * It changes rax, rsi and the flags.
   */
  final int translateBases;

  // These return to Java after a miss in a TLB. They first restore the guest's address in rsi, from
  // which the lookup has subtracted.
  final int readMiss;
  final int writeMiss;

  /** A subroutine that restores the guest's address in rsi after a miss in the TLB for stores. */
  final int restoreAddress;

  /**
   * A subroutine that stores rax at the guest's address in rsi, if that is an entry of a page table
   * that no walk has used. It returns with ZF set if it has stored, and leaves rsi as it was.
   */
  final int storeToTable;

  /** The stub that continues at the guest's address in rsi, through the jump cache. */
  public final int lookup;

  /**
   * The stub to which a wrong or empty entry of the jump cache leads; see {@link #writeSecondLook}.
   */
  final int unknownTarget;

  /** The stub that ends a run at the guest's address in rsi, because no instructions are left. */
  final int stop;

  /** The {@link #stop} for a return. It first drops the host's return address. */
  final int stopAtReturn;

  /**
   * The return address at the bottom of the host's stack. A return without a matching call arrives
   * here.
   */
  final int unknownReturn;

  /** See {@link ClockStub}. */
  final int readClock;

  final StringStubs strings;
  final X87Stubs x87;
  final VectorStubs vectors;
  final SystemCallStubs systemCalls;

  /** The first position after the stubs. */
  final int end;

  private final Emitter e;
  private final X86Assembler x;

  Stubs(Emitter e) {
    this.e = e;
    this.x = e.x;
    x.put(0xcc); // no code has position 0
    translateBases = x.position();
    translateStack = writeTranslation();
    enter = writeEntry(true, true);
    enterStep = writeEntry(true, false);
    enterLight = writeEntry(false, false);
    leaveUnsaved = x.position();
    Flags.store(x);
    leave = writeExit(true);
    leaveLight = writeExit(false);
    readMiss = writeMissExit(Context.READ_TLB);
    writeMiss = writeMissExit(Context.WRITE_TLB);
    restoreAddress = x.position();
    x.indexed(ADD, true, RSI, RBP, RAX, Context.WRITE_TLB);
    x.ret();
    storeToTable = writeStoreToTable();
    unknownTarget = x.position();
    writeSecondLook();
    stopAtReturn = x.position();
    e.add(RSP, Long.BYTES); // Java repairs a stack that has lost its bottom
    stop = x.position();
    e.exit(Exits.STOP, leave);
    unknownReturn = x.position();
    e.add(RSP, -Long.BYTES); // the bottom of the stack stays
    lookup = x.position();
    e.jumpToTarget(false);
    readClock = ClockStub.write(x);
    strings = new StringStubs(e);
    x87 = new X87Stubs(x);
    vectors = new VectorStubs(e);
    systemCalls = new SystemCallStubs(e, this);
    end = x.position();
    x.flush();
  }

  /**
   * Writes {@link #translateBases}, and returns the position of its last part, which is {@link
   * #translateStack}. That part also stores the negated delta, from which code recovers the guest's
   * rsp.
   */
  private int writeTranslation() {
    x.storeWord(RBP, Context.STACK_OFFSET, 0);
    x.memoryImmediate(CMP_I, RBP, Context.HAS_WINDOWS, 0);
    int without = x.jumpIf(EQUAL);
    x.memory(MOV, RAX, RBP, Context.FS_BASE);
    e.storePointer(Context.FS_POINTER, RAX);
    x.memory(MOV, RAX, RBP, Context.GS_BASE);
    e.storePointer(Context.GS_POINTER, RAX);
    int forStack = x.position();
    e.lookUp(Emitter.STACK);
    x.scaledSum(Emitter.STACK, Emitter.STACK, RSI, 0);
    x.unary(X86Assembler.NOT, true, RSI);
    e.add(RSI, 1);
    x.memory(STORE, RSI, RBP, Context.STACK_OFFSET);
    x.bind(without);
    x.ret();
    return forStack;
  }

  /**
   * Writes the stub that looks for the target in rsi in {@link JumpCache#PLACES}, after the first
   * table has failed. It copies what it finds to the first table, and jumps there. It exits if it
   * finds nothing, or the very code that has just refused the target.
   */
  private void writeSecondLook() {
    x.push(RCX);
    x.move(RAX, RSI);
    x.shift(SHR, false, RAX, PageEntry.PAGE_SHIFT);
    x.immediate(AND_I, false, RAX, Context.RECENT_PAGES - 1);
    x.move(RCX, RSI);
    x.immediate(AND_I, false, RCX, Mmu.PAGE - 1);
    e.scaled(OR, false, RCX, RBP, RAX, 2, Context.RECENT_CODE);
    e.hash(RCX, JumpCache.PLACE_BITS);
    x.registers(ADD, false, RAX, RAX);
    x.memory(ADD, RAX, RBP, Context.JUMP_CACHE);
    e.scaled(CMP, true, RCX, RBP, RAX, 3, JumpCache.PLACES);
    e.scaled(MOV, true, RAX, RBP, RAX, 3, JumpCache.PLACES + Long.BYTES);
    x.pop(RCX);
    int unknown = x.jumpIf(NOT_EQUAL);
    x.push(RCX);
    x.move(RCX, RAX);
    e.hashTarget();
    e.scaled(CMP, true, RCX, RBP, RAX, 3, JumpCache.JUMPS);
    e.scaled(STORE, true, RCX, RBP, RAX, 3, JumpCache.JUMPS);
    x.move(RAX, RCX);
    x.pop(RCX);
    int failed = x.jumpIf(EQUAL);
    x.jumpRegister(RAX);
    x.bind(unknown);
    x.bind(failed);
    e.exit(Exits.LOOKUP, leave);
  }

  /**
   * Writes {@link #storeToTable}. The address must be aligned and in the TLB for loads, its page
   * must be marked in {@link Context#OPEN_TABLES}, and its bit in {@link Context#GUARDS} must be
   * clear.
   */
  private int writeStoreToTable() {
    int fails = x.position();
    x.pop(RAX);
    x.pop(RSI);
    x.immediate(OR_I, false, RAX, 1);
    x.ret();
    int start = x.position();
    x.push(RSI);
    x.push(RAX);
    e.findInTlb(Context.READ_TLB);
    x.registers(0xf7, true, 0, RSI); // test: in the page, and aligned
    x.word(~(Mmu.PAGE - Long.BYTES));
    x.jumpIf(NOT_EQUAL, fails);
    x.indexed(ADD, true, RSI, RBP, RAX, Context.READ_TLB + Long.BYTES);
    x.shift(SHR, false, RAX, Integer.numberOfTrailingZeros(Context.TLB_ENTRY_BYTES));
    x.indexed(MOVZX_BYTE, false, RAX, RBP, RAX, Context.OPEN_TABLES);
    x.registers(TEST, false, RAX, RAX);
    x.jumpIf(EQUAL, fails);
    x.move(RAX, RSI);
    x.shift(SHR, true, RAX, Context.GUARDS_SHIFT);
    x.memory(ADD, RAX, RBP, Context.GUARDS);
    x.memory(MOVZX_BYTE, false, RAX, RAX, 0);
    x.push(RSI);
    x.shift(SHR, false, RSI, Integer.numberOfTrailingZeros(Long.BYTES));
    x.immediate(AND_I, false, RSI, Byte.SIZE - 1);
    x.registers(0x0fa3, false, RSI, RAX); // bt eax,esi
    x.pop(RSI);
    x.jumpIf(BELOW, fails);
    x.pop(RAX);
    x.memory(STORE, RAX, RSI, 0);
    x.pop(RSI);
    x.registers(XOR, false, RAX, RAX);
    x.ret();
    return start;
  }

  private int writeMissExit(int tlb) {
    int start = x.position();
    x.indexed(ADD, true, RSI, RBP, RAX, tlb);
    x.jump(leave);
    return start;
  }

  private void copy(int toBase, int to, int fromBase, int from, int through) {
    x.memory(MOV, through, fromBase, from);
    x.memory(STORE, through, toBase, to);
  }

  /**
   * Writes an entry from Java, and returns its position. The entry switches to the stack of the
   * guest's calls, loads registers and flags from the {@link Cpu}, and jumps to the code.
   */
  private int writeEntry(boolean withVectors, boolean withWindows) {
    int start = x.position();
    IntStream.of(CALLEE_SAVED).forEach(x::push);
    x.move(RSI, RDX);
    x.memory(MOV, RBP, RSI, Cpu.CONTEXT);
    x.memory(STORE, RSI, RBP, Context.CPU);
    x.memory(STORE, RCX, RBP, Context.ENTRY);
    x.memory(STORE, RSP, RBP, Context.HOST_STACK);
    x.memory(MOV, RSP, RSI, Cpu.CALLS);
    x.memory(MOV, Emitter.LEFT, RSI, Cpu.LEFT);
    if (withVectors) {
      VectorStubs.loadMxcsr(x);
      X87Stubs.moveUnit(x, RSI, true);
      loadVectors();
    }
    copy(RBP, Context.FS_BASE, RSI, Cpu.offsetOf(Reg.FS_BASE), RAX);
    copy(RBP, Context.GS_BASE, RSI, Cpu.offsetOf(Reg.GS_BASE), RAX);
    copy(RBP, Context.KERNEL_GS_BASE, RSI, Cpu.offsetOf(Reg.KERNEL_GS_BASE), RAX);
    x.memory(MOV, RAX, RSI, Cpu.offsetOf(Reg.RFLAGS));
    splitFlags(x);
    for (int guest = 0; guest < 16; guest++) {
      int host = e.home(guest) == Emitter.NONE ? RAX : e.home(guest);
      x.memory(MOV, host, RSI, guest * Long.BYTES);
      e.storeGuest(guest, host);
    }
    if (withWindows) {
      x.call(translateBases);
    } else {
      x.storeWord(RBP, Context.STACK_OFFSET, 0);
    }
    Flags.load(x);
    x.memory(MOV, RSI, RBP, Context.CPU);
    x.memory(MOV, RSI, RSI, Cpu.EXIT_ADDRESS);
    x.jumpThrough(RBP, Context.ENTRY, false);
    return start;
  }

  /**
   * Writes code that loads the vector registers. SSE is slow while the upper halves are in use
   * (Intel's optimization manual, "Mixing AVX Code with SSE Code"), so they are loaded only if one
   * is not 0.
   */
  private void loadVectors() {
    ICRegister xmm0 = new ICRegister(Register.XMM0);
    e.encode(Instruction.create(Code.VEX_VZEROUPPER));
    e.encode(Instruction.create(Code.VEX_VPXOR_XMM_XMM_XMMM128, xmm0, xmm0, xmm0));
    for (int i = 0; i < 16; i++) {
      e.encode(
          Instruction.create(
              Code.VEX_VPOR_XMM_XMM_XMMM128,
              xmm0,
              xmm0,
              vector(RSI, i, VectorStubs.YMM_BYTES / 2)));
    }
    e.encode(Instruction.create(Code.VEX_VPTEST_XMM_XMMM128, xmm0, xmm0));
    int narrow = x.jumpIf(EQUAL);
    for (int i = 0; i < 16; i++) {
      e.encode(
          Instruction.create(
              Code.VEX_VMOVDQU_YMM_YMMM256, new ICRegister(Register.YMM0 + i), vector(RSI, i, 0)));
    }
    int done = x.jump();
    x.bind(narrow);
    for (int i = 0; i < 16; i++) {
      e.encode(
          Instruction.create(
              Code.VEX_VMOVDQU_XMM_XMMM128, new ICRegister(Register.XMM0 + i), vector(RSI, i, 0)));
    }
    x.bind(done);
  }

  private static MemoryOperand vector(int cpu, int number, int offset) {
    return new MemoryOperand(
        new ICRegister(Register.RAX + cpu),
        Cpu.VECTORS + (long) number * VectorStubs.YMM_BYTES + offset);
  }

  /**
   * Writes a return to Java, and returns its position. It stores the registers, the flags, rsi and
   * the exit's number in the {@link Cpu}, and switches back to Java's stack.
   */
  private int writeExit(boolean withVectors) {
    int start = x.position();
    x.memory(MOV, RAX, RBP, Context.CPU);
    x.memory(STORE, RSI, RAX, Cpu.EXIT_ADDRESS);
    x.memory(ADD, Emitter.STACK, RBP, Context.STACK_OFFSET);
    for (int guest = 0; guest < 16; guest++) {
      x.memory(STORE, e.valueOf(guest, RSI), RAX, guest * Long.BYTES);
    }
    x.memory(STORE, Emitter.LEFT, RAX, Cpu.LEFT);
    x.memory(STORE, RSP, RAX, Cpu.CALLS);
    x.memory(MOV, false, RSI, RBP, Context.EXIT);
    x.memory(STORE, RSI, RAX, Cpu.EXIT);
    copy(RAX, Cpu.offsetOf(Reg.FS_BASE), RBP, Context.FS_BASE, RSI);
    copy(RAX, Cpu.offsetOf(Reg.GS_BASE), RBP, Context.GS_BASE, RSI);
    copy(RAX, Cpu.offsetOf(Reg.KERNEL_GS_BASE), RBP, Context.KERNEL_GS_BASE, RSI);
    composeFlags(x, RSI);
    x.memory(STORE, RSI, RAX, Cpu.offsetOf(Reg.RFLAGS));
    if (withVectors) {
      storeVectors();
      VectorStubs.storeMxcsr(x);
      X87Stubs.moveUnit(x, RAX, false);
    }
    x.bytes(0x0f, 0xae, 0xf8); // sfence: other threads read what non-temporal stores have written
    x.memory(MOV, RSP, RBP, Context.HOST_STACK);
    for (int i = CALLEE_SAVED.length - 1; i >= 0; i--) {
      x.pop(CALLEE_SAVED[i]);
    }
    x.ret();
    return start;
  }

  /** Writes code that sets rax or rsi to the guest's RFLAGS. The flags must have been saved. */
  static void composeFlags(X86Assembler x, int register) {
    x.memory(MOVZX_BYTE, false, register, RBP, Context.OVERFLOW);
    x.shift(SHL, false, register, Integer.numberOfTrailingZeros(Bits.OF));
    x.memory(OR, false, register, RBP, Context.OTHER_FLAGS);
    x.bytes(0x40, 0x0a, 0x45 | register << 3, Context.FLAGS); // or with the low byte
  }

  /**
   * Writes code that splits the RFLAGS in rax into the saved status flags and the other flags of
   * the context.
   */
  static void splitFlags(X86Assembler x) {
    x.memory(X86Assembler.STORE_BYTE, false, RAX, RBP, Context.FLAGS);
    x.bytes(0xf6, 0xc4, Bits.OF >> 8); // test ah
    x.memory(0x0f90 | NOT_EQUAL, false, 0, RBP, Context.OVERFLOW); // setne
    x.immediate(AND_I, RAX, ~Bits.STATUS);
    x.memory(STORE, RAX, RBP, Context.OTHER_FLAGS);
  }

  private void storeVectors() {
    for (int i = 0; i < 16; i++) {
      e.encode(
          Instruction.create(
              Code.VEX_VMOVDQU_YMMM256_YMM, vector(RAX, i, 0), new ICRegister(Register.YMM0 + i)));
    }
    e.encode(Instruction.create(Code.VEX_VZEROUPPER));
  }
}
