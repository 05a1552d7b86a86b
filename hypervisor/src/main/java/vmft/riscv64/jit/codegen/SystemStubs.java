package vmft.riscv64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.ADD;
import static vmft.engine.jit.platform.X86Assembler.ADD_I;
import static vmft.engine.jit.platform.X86Assembler.AND;
import static vmft.engine.jit.platform.X86Assembler.AND_I;
import static vmft.engine.jit.platform.X86Assembler.CMP;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.NOT;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.OR;
import static vmft.engine.jit.platform.X86Assembler.OR_I;
import static vmft.engine.jit.platform.X86Assembler.R15;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RCX;
import static vmft.engine.jit.platform.X86Assembler.RDX;
import static vmft.engine.jit.platform.X86Assembler.RSP;
import static vmft.engine.jit.platform.X86Assembler.SHL;
import static vmft.engine.jit.platform.X86Assembler.SHR;
import static vmft.engine.jit.platform.X86Assembler.STORE;
import static vmft.engine.jit.platform.X86Assembler.SUB;
import static vmft.riscv64.jit.memory.Hart.field;

import vmft.engine.LoggedAnswers;
import vmft.engine.jit.platform.X86Assembler;
import vmft.riscv64.jit.isa.Csrs;
import vmft.riscv64.jit.isa.Trap;
import vmft.riscv64.jit.memory.CallStacks;
import vmft.riscv64.jit.memory.Hart;
import vmft.riscv64.jit.memory.Mstatus;
import vmft.riscv64.jit.memory.Privilege;

/**
 * The parts of {@link SystemCode} and {@link StatusCode} that all code shares. They change rcx and
 * rdx.
 */
final class SystemStubs {
  private static final int STATUS = field(Hart.MSTATUS);

  /** The distance in bits from SIE to SPIE. */
  private static final int ENABLE_SHIFT = 4;

  /** The bit in {@code mcounteren} and {@code scounteren} that allows reading the time. */
  private static final int TIME_ENABLED = 2;

  private final X86Assembler x;

  /** Enters the supervisor's handler for the {@code ecall} of a user at the address in rax. */
  final int systemCall;

  /** Executes {@code sret}. */
  final int trapReturn;

  /** Called when {@code mstatus.FS} has changed. */
  final int floatMode;

  /**
   * Called with the instructions in rax that the block has not counted yet. Returns "equal" and the
   * time in rax, if the log has it.
   */
  final int loggedTime;

  /**
   * @param jump see {@link Stubs#jump}
   */
  SystemStubs(X86Assembler x, int jump) {
    this.x = x;
    systemCall = systemCall(jump);
    trapReturn = trapReturn(jump);
    floatMode = floatMode();
    loggedTime = loggedTime();
  }

  static int csr(int csr) {
    return field(Hart.CSRS + Long.BYTES * csr);
  }

  /** Writes the stub for a system call, which does what {@code Traps.raise} does. */
  private int systemCall(int jump) {
    int start = x.position();
    x.memory(STORE, RAX, RBP, csr(Csrs.SEPC));
    x.storeWord(RBP, csr(Csrs.SCAUSE), Trap.ECALL);
    x.storeWord(RBP, csr(Csrs.STVAL), 0);
    x.memory(MOV, RAX, RBP, field(Hart.END));
    x.registers(SUB, RAX, R15);
    x.memory(STORE, RAX, RBP, field(Hart.TRAPPED_AT));
    x.storeWord(RBP, field(Hart.TRAPS), 1);
    unpark(Privilege.SUPERVISOR);
    x.memory(MOV, RCX, RBP, STATUS);
    x.move(RDX, RCX);
    x.immediate(AND_I, RDX, (int) Mstatus.SIE);
    x.shift(SHL, true, RDX, ENABLE_SHIFT);
    x.immediate(AND_I, RCX, (int) ~(Mstatus.SIE | Mstatus.SPIE | Mstatus.SPP));
    x.registers(OR, RCX, RDX);
    x.memory(STORE, RCX, RBP, STATUS);
    x.memory(MOV, RAX, RBP, csr(Csrs.STVEC));
    x.immediate(AND_I, RAX, -4);
    continueAtRax(jump);
    return start;
  }

  /** Writes the stub that does what {@code Traps.returnFromSupervisor} does. */
  private int trapReturn(int jump) {
    int start = x.position();
    x.memory(MOV, RAX, RBP, STATUS);
    x.move(RCX, RAX);
    x.move(RDX, RAX);
    x.immediate(AND_I, RDX, (int) Mstatus.SPIE);
    x.shift(SHR, true, RDX, ENABLE_SHIFT);
    x.immediate(AND_I, RCX, (int) ~(Mstatus.SIE | Mstatus.SPP));
    x.immediate(OR_I, RCX, (int) Mstatus.SPIE);
    x.registers(OR, RCX, RDX);
    x.memory(STORE, RCX, RBP, STATUS);
    x.immediate(AND_I, RAX, (int) Mstatus.SPP);
    int staysSupervisor = x.jumpIf(NOT_EQUAL);
    unpark(Privilege.USER);
    x.bind(staysSupervisor);
    x.memory(MOV, RAX, RBP, csr(Csrs.SEPC));
    continueAtRax(jump);
    return start;
  }

  private void continueAtRax(int jump) {
    x.storeWord(RBP, field(Hart.RESERVATION), -1);
    x.bind(Stubs.throughJumpCache(x, false), jump);
  }

  /** Exchanges the selected caches with the {@link Hart#PARKED} ones. */
  private void unpark(int privilege) {
    x.storeWord(RBP, field(Hart.PRIVILEGE), privilege);
    x.memory(MOV, RCX, RBP, field(Hart.CALLS_TOP));
    x.memory(STORE, RSP, RCX, CallStacks.SAVED_POINTER);
    int[] selection = Hart.selection();
    for (int i = 0; i < selection.length; i++) {
      int selected = field(selection[i]);
      int parked = field(Hart.PARKED + Long.BYTES * i);
      x.memory(MOV, RCX, RBP, selected);
      x.memory(MOV, RDX, RBP, parked);
      x.memory(STORE, RCX, RBP, parked);
      x.memory(STORE, RDX, RBP, selected);
    }
    x.memory(MOV, RCX, RBP, field(Hart.CALLS_TOP));
    x.memory(MOV, RSP, RCX, CallStacks.SAVED_POINTER);
    Stubs.selectWindow(x);
  }

  /** Writes the stub that computes {@link Csrs#floatMode}. */
  private int floatMode() {
    int start = x.position();
    x.load(RDX, 0);
    x.memory(MOV, RCX, RBP, STATUS);
    x.unary(NOT, true, RCX);
    x.immediate(AND_I, RCX, (int) Mstatus.FS);
    int notDirty = x.jumpIf(NOT_EQUAL);
    x.memory(MOV, RCX, RBP, field(Hart.FCSR));
    x.immediate(AND_I, RCX, 0xe0);
    x.indexed(MOV, true, RDX, RBP, RCX, field(Hart.MODES) + Long.BYTES);
    x.bind(notDirty);
    x.memory(STORE, RDX, RBP, field(Hart.FLOAT_MODE));
    x.ret();
    return start;
  }

  /**
   * Writes the stub that does what {@link Csrs#readTime} does in a replay, if every mode may read
   * the time.
   */
  private int loggedTime() {
    int start = x.position();
    x.memory(ADD, RAX, RBP, field(Hart.END));
    x.registers(SUB, RAX, R15);
    x.memory(MOV, RDX, RBP, field(Hart.ANSWERS));
    x.memory(MOV, RCX, RDX, LoggedAnswers.HEAD);
    x.indexed(CMP, true, RAX, RDX, RCX, LoggedAnswers.KEY);
    int notLogged = x.jumpIf(NOT_EQUAL);
    x.memory(MOV, RAX, RBP, csr(Csrs.MCOUNTEREN));
    x.memory(AND, RAX, RBP, csr(Csrs.SCOUNTEREN));
    x.unary(NOT, true, RAX);
    x.immediate(AND_I, RAX, TIME_ENABLED);
    int restricted = x.jumpIf(NOT_EQUAL);
    x.indexed(MOV, true, RAX, RDX, RCX, LoggedAnswers.VALUE);
    x.memoryImmediate(ADD_I, RDX, LoggedAnswers.HEAD, LoggedAnswers.ENTRY_BYTES);
    x.memory(STORE, RAX, RDX, LoggedAnswers.LAST_TICKS);
    x.memory(ADD, RAX, RDX, LoggedAnswers.TIME_OFFSET);
    x.registers(CMP, RAX, RAX);
    x.bind(notLogged);
    x.bind(restricted);
    x.ret();
    return start;
  }
}
