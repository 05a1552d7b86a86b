package vmft.riscv64.jit;

import java.nio.ByteBuffer;
import vmft.engine.LargeBuffer;
import vmft.engine.jit.Observer;
import vmft.engine.jit.memory.Ram;
import vmft.riscv64.jit.codegen.CodeCache;
import vmft.riscv64.jit.isa.Instruction;
import vmft.riscv64.jit.isa.Interpreter;
import vmft.riscv64.jit.isa.Mmu;
import vmft.riscv64.jit.memory.Access;
import vmft.riscv64.jit.memory.AddressSpaces;
import vmft.riscv64.jit.memory.Hart;

/**
 * Takes the place of generated code on hosts that cannot run any: interprets the integer
 * instructions of one page for as long as none can trap, reach a device, or end the run.
 */
final class SimpleRun {
  private static final int PAGE = 4096;

  /** The result for an instruction that is not simple. It cannot be a pc, which is never odd. */
  private static final long NOT_SIMPLE = 1;

  private final Hart hart;
  private final Ram ram;
  private final AddressSpaces spaces;
  private final CodeCache cache;
  private final Observer observer;

  SimpleRun(Hart hart, Ram ram, AddressSpaces spaces, CodeCache cache, Observer observer) {
    this.hart = hart;
    this.ram = ram;
    this.spaces = spaces;
    this.cache = cache;
    this.observer = observer;
  }

  /**
   * Runs from the pc on.
   *
   * @param physical where the pc is, in a page that may be executed as a whole
   * @return whether it has executed anything
   */
  boolean run(long physical) {
    if (observer.isSlow() || observer.isTouched()) {
      return false;
    }
    long offset = physical - ram.base & -PAGE;
    ByteBuffer code = ram.bytes.part(offset);
    int start = LargeBuffer.index(offset);
    long page = hart.pc() & -PAGE;
    long pc = hart.pc();
    long allowed = hart.get(Hart.LEFT);
    long left = allowed;
    boolean breaks = observer.hasBreakpoints();
    for (;
        left > 1 && pc - page >= 0 && pc - page <= PAGE - 4 && !(breaks && observer.interprets(pc));
        left--) {
      int word = code.getInt(start + (int) (pc - page));
      long next = execute(cache.decodeOften((word & 3) == 3 ? word : word & 0xffff), pc);
      if (next == NOT_SIMPLE) {
        break;
      }
      pc = next;
    }
    hart.set(Hart.PC, pc);
    hart.set(Hart.LEFT, left);
    return left != allowed;
  }

  /** Returns the next pc. */
  private long execute(Instruction i, long pc) {
    long next = pc + i.length();
    if (i.rd() >= Hart.F || i.rs2() >= Hart.F) {
      return NOT_SIMPLE;
    }
    long a = hart.x(i.rs1());
    switch (i.op()) {
      case ADDI -> hart.setX(i.rd(), a + i.imm());
      case BEQ, BNE, BLT, BGE, BLTU, BGEU ->
          next = Interpreter.taken(i, a, hart.x(i.rs2())) ? pc + i.imm() : next;
      case LB, LH, LW, LD, LBU, LHU, LWU -> next = load(i, a + i.imm()) ? next : NOT_SIMPLE;
      case SB, SH, SW, SD -> next = store(i, a + i.imm()) ? next : NOT_SIMPLE;
      case JAL -> {
        hart.setX(i.rd(), next);
        next = pc + i.imm();
      }
      case JALR -> {
        hart.setX(i.rd(), next);
        next = a + i.imm() & ~1L;
      }
      case AUIPC -> hart.setX(i.rd(), pc + i.imm());
      case NOP -> {}
      case FLH, FLW, FSH, ATOMIC, CACHE_BLOCK, FLOAT, SYSTEM, ILLEGAL -> next = NOT_SIMPLE;
      default -> hart.setX(i.rd(), Interpreter.compute(i, a, hart.x(i.rs2())));
    }
    return next;
  }

  private boolean load(Instruction i, long address) {
    int size = i.op().accessSize();
    long host = Mmu.spansPages(address, size) ? 0 : spaces.tlbs.find(address, Access.LOAD);
    if (host != 0) {
      hart.setX(i.rd(), Interpreter.loaded(i, ram.read(host - ram.address + ram.base, size)));
    }
    return host != 0;
  }

  private boolean store(Instruction i, long address) {
    int size = i.op().accessSize();
    long host = Mmu.spansPages(address, size) ? 0 : spaces.tlbs.find(address, Access.STORE);
    if (host != 0) {
      ram.put(host - ram.address + ram.base, size, hart.x(i.rs2()));
    }
    return host != 0;
  }
}
