package vmft.engine.jit;

import static vmft.engine.jit.X86Assembler.*;

import java.util.ArrayList;
import java.util.List;
import vmft.engine.jit.Instruction.Op;

/**
 * Translates blocks to x86-64: integer arithmetic and jumps here, the rest in {@link MemoryCode},
 * {@link FloatCode} and {@link StatusCode}.
 */
final class CodeGenerator {
  private static final int PAGE = 4096;

  private final Ram ram;
  private final CodeCache cache;
  private final X86Assembler x;
  private final Stubs stubs;
  private final BlockBuilder b;
  private final MemoryCode memory;
  private final FloatCode floats;
  private final RoundingCode rounding;
  private final StatusCode status;
  private final BitCode bits;
  private int page; // any offset in the page of the block
  private boolean narrow; // whether nothing reads the upper half of the next result

  // While a loop is translated
  private Loop loop;
  private Loop.Segment segment;
  private final List<LoopExit> exits = new ArrayList<>();
  private final List<LoopJump> jumps = new ArrayList<>();

  /** A branch out of the loop; see {@link #retire}. */
  private record LoopExit(int site, int count, int target, boolean jumped) {}

  /** A jump to a segment that may have no code yet. */
  private record LoopJump(int site, int segment) {}

  CodeGenerator(Ram ram, CodeCache cache, X86Assembler x, Stubs stubs) {
    this.ram = ram;
    this.cache = cache;
    this.x = x;
    this.stubs = stubs;
    b = new BlockBuilder(x, stubs, cache);
    memory = new MemoryCode(b, ram, cache);
    rounding = new RoundingCode(b);
    floats = new FloatCode(b, rounding);
    status = new StatusCode(b);
    bits = new BitCode(b);
  }

  /** Returns the position of the code. */
  int translate(long physical) {
    int start = x.position();
    translate(physical, cache.block(physical), true);
    cache.add(physical, start);
    return start;
  }

  /**
   * As {@link #translate}, but each access is checked by itself. The cache does not know the code.
   */
  int translateUngrouped(long physical) {
    int start = x.position();
    translate(physical, cache.block(physical), false);
    return start;
  }

  /** Translates an instruction that continues in another page. */
  int translateCrossing(long physical, int word) {
    int start = x.position();
    translate(physical, List.of(cache.decode(word)), false);
    cache.addCrossing(physical, word, start);
    return start;
  }

  /** Links a jump that has left with {@link Exit#LINK}. */
  void link(int site, int target) {
    x.bind(site, target);
  }

  /** Overwrites the call that has left with {@link Exit#STALE}. */
  void redirect(int exit, int target) {
    redirectBlock(exit - X86Assembler.CALL_BYTES, target);
  }

  private void redirectBlock(int block, int target) {
    int end = x.position();
    x.position(block);
    x.jump(target);
    x.position(end);
  }

  /** Links a jump that has left with {@link Exit#LINK_PAGES}. */
  void linkPages(int link, int context, long delta, long targetDelta, int target, int miss) {
    b.linkPages(link, context, delta, targetDelta, target, miss);
  }

  private void translate(long physical, List<Instruction> block, boolean groups) {
    page = (int) (physical - ram.base);
    b.begin(page);
    memory.begin(block, groups, null);
    if (generate(block)) {
      retire(b.count, b.offset, false);
      go(b.offset);
    }
    b.finish();
    x.flush();
  }

  /**
   * Translates the loop that starts with this instruction, if there is one. All jumps to it run the
   * new code.
   *
   * @param unmapped whether it runs at its physical address, so that its data probably lies there,
   *     too. This affects only speed
   */
  void translateLoop(long physical, boolean unmapped) {
    page = (int) (physical - ram.base);
    loop = Loop.find(page, offset -> cache.loop(ram.physical(offset)));
    if (loop == null) {
      return;
    }
    if (cache.form() != Form.CHECKED) {
      loop.rememberNoPages();
    }
    int start = x.position();
    b.begin(page);
    b.enterLoop(loop);
    memory.expectDistance(unmapped ? ram.address - ram.base : 0);
    for (int i = 0; i < loop.segments.size(); i++) {
      segment = loop.segments.get(i);
      b.startSegment(i);
      memory.begin(segment.instructions(), true, loop);
      cache.cover(ram.physical(segment.offset()), segment.end() - segment.offset());
      if (!generate(segment.instructions())) {
        continue;
      }
      if (!loop.continuesInNext(i)) {
        exits.add(new LoopExit(x.jump(), b.count, b.offset, false));
      } else if (b.count > 0) {
        x.immediate(SUB_I, R15, b.count);
      }
    }
    memory.finishLoop();
    jumps.forEach(jump -> x.bind(jump.site, b.segment(jump.segment)));
    for (LoopExit exit : exits) {
      x.bind(exit.site);
      b.leaveLoop(loop);
      retire(exit.count, exit.target, exit.jumped);
      go(exit.target);
    }
    jumps.clear();
    exits.clear();
    loop = null;
    b.finish();
    if (cache.find(physical) != 0) {
      redirectBlock(cache.find(physical), start);
    }
    cache.add(physical, start);
    x.flush();
  }

  /** Returns whether the guest continues behind these instructions. */
  private boolean generate(List<Instruction> block) {
    boolean floatChecked = false;
    boolean open = true;
    for (int i = 0; i < block.size() && open; ) {
      Instruction instruction = block.get(i);
      if (instruction.isFloat() && !floatChecked) {
        floatChecked = checkFloat(instruction);
      }
      floatChecked &= instruction.op() != Op.SYSTEM;
      int next = i + 3;
      if (!rotate(block, i)) {
        next = i + 1;
        b.deadStore = isDeadStore(block, i);
        narrow = instruction.op().isWord() && isReadAsWord(block, i);
        open = generate(instruction, i == 0 ? null : block.get(i - 1), i);
      }
      for (; i < next; i++) {
        memory.forget(block.get(i));
        b.offset += block.get(i).length();
        b.count++;
      }
    }
    return open;
  }

  /**
   * Leaves the instruction to the interpreter if floating point is not ready. A store only needs it
   * to be on. Returns whether all instructions are checked now.
   */
  private boolean checkFloat(Instruction instruction) {
    if (instruction.op().isStore()) {
      x.memory(MOV, false, RAX, RBP, Stubs.field(Hart.MSTATUS));
      x.immediate(AND_I, false, RAX, (int) Csrs.FS);
    } else {
      x.memoryImmediate(CMP_I, RBP, Stubs.field(Hart.FLOAT_MODE), 0);
    }
    b.interpretIf(EQUAL);
    return !instruction.op().isStore();
  }

  /**
   * Whether only the next instruction reads the result, and a later one overwrites it before the
   * guest could stop.
   */
  private boolean isDeadStore(List<Instruction> block, int index) {
    Op op = block.get(index).op();
    int register = block.get(index).rd();
    if (register == 0
        || b.host(register) >= 0
        || index + 1 == block.size()
        || !op.neverStops() && (op.accessSize() == 0 || op == Op.FLW || op == Op.FLH)) {
      return false;
    }
    Instruction next = block.get(index + 1);
    return next.op().neverStops()
        && (!next.reads(register) || findsInRax(next, register))
        && (next.rd() == register || isOverwritten(register, block, index + 2));
  }

  /** Whether a register gets a new value before an instruction reads it or the guest could stop. */
  private static boolean isOverwritten(int register, List<Instruction> block, int from) {
    for (int i = from; i < block.size() && block.get(i).op().neverStops(); i++) {
      if (block.get(i).reads(register)) {
        return false;
      }
      if (block.get(i).rd() == register) {
        return true;
      }
    }
    return false;
  }

  /** Whether only the lower half of a result is read before a later instruction overwrites it. */
  private static boolean isReadAsWord(List<Instruction> block, int index) {
    int register = block.get(index).rd();
    for (int i = index + 1; i < block.size() && block.get(i).op().neverStops(); i++) {
      if (block.get(i).reads(register) && !block.get(i).op().isWord()) {
        return false;
      }
      if (block.get(i).rd() == register) {
        return true;
      }
    }
    return false;
  }

  /** Whether the code for an instruction reads a register before it changes rax. */
  private boolean findsInRax(Instruction i, int register) {
    return i.rs1() == register
        || switch (i.op()) {
          case SUB, SUBW -> b.host(i.rd()) >= 0;
          case SLT, SLTU -> b.host(i.rs1()) >= 0;
          default -> true;
        };
  }

  /** Returns whether the next instruction may follow directly. */
  private boolean generate(Instruction i, Instruction previous, int index) {
    int rd = i.rd();
    int rs1 = i.rs1();
    int rs2 = i.rs2();
    int imm = i.imm();
    if (loop != null && Loop.isReturn(i) && segment.back() != 0) {
      jumpInLoop(segment.back(), true);
      return false;
    }
    if (loop != null && Loop.isLeftTo(i)) {
      exits.add(new LoopExit(x.jump(), b.count, b.offset, false));
      return false;
    }
    if (i.op().isExtension()) {
      return extension(i, index) || left();
    }
    switch (i.op()) {
      case NOP -> {}
      case LUI -> {
        int t = b.target(rd);
        x.load(t, imm);
        b.define(rd, t);
      }
      case AUIPC -> address(rd, (long) b.offset + imm);
      case ADDI -> add(rd, rs1, imm);
      case XORI -> immediate(XOR_I, rd, rs1, imm);
      case ORI -> immediate(OR_I, rd, rs1, imm);
      case ANDI -> immediate(AND_I, rd, rs1, imm);
      case SLTI -> setImmediate(LESS, rd, rs1, imm);
      case SLTIU -> setImmediate(BELOW, rd, rs1, imm);
      case SLT -> set(LESS, rd, rs1, rs2);
      case SLTU -> set(BELOW, rd, rs1, rs2);
      case SLLI -> shift(SHL, true, rd, rs1, imm);
      case SRLI -> shift(SHR, true, rd, rs1, imm);
      case SRAI -> shift(SAR, true, rd, rs1, imm);
      case SLLIW -> shift(SHL, false, rd, rs1, imm);
      case SRLIW -> shift(SHR, false, rd, rs1, imm);
      case SRAIW -> shift(SAR, false, rd, rs1, imm);
      case ADDIW -> addWord(rd, rs1, imm);
      case ADD -> binary(ADD, true, rd, rs1, rs2);
      case SUB -> binary(SUB, true, rd, rs1, rs2);
      case XOR -> binary(XOR, true, rd, rs1, rs2);
      case OR -> binary(OR, true, rd, rs1, rs2);
      case AND -> binary(AND, true, rd, rs1, rs2);
      case MUL -> binary(IMUL, true, rd, rs1, rs2);
      case ADDW -> binary(ADD, false, rd, rs1, rs2);
      case SUBW -> binary(SUB, false, rd, rs1, rs2);
      case MULW -> binary(IMUL, false, rd, rs1, rs2);
      case SLL -> shiftBy(SHL, true, rd, rs1, rs2);
      case SRL -> shiftBy(SHR, true, rd, rs1, rs2);
      case SRA -> shiftBy(SAR, true, rd, rs1, rs2);
      case SLLW -> shiftBy(SHL, false, rd, rs1, rs2);
      case SRLW -> shiftBy(SHR, false, rd, rs1, rs2);
      case SRAW -> shiftBy(SAR, false, rd, rs1, rs2);
      case MULH -> multiplyHigh(IMUL_RAX, rd, rs1, rs2);
      case MULHU -> multiplyHigh(MUL_RAX, rd, rs1, rs2);
      case DIV -> divide(true, true, RAX, rd, rs1, rs2);
      case DIVU -> divide(true, false, RAX, rd, rs1, rs2);
      case REM -> divide(true, true, RDX, rd, rs1, rs2);
      case REMU -> divide(true, false, RDX, rd, rs1, rs2);
      case DIVW -> divide(false, true, RAX, rd, rs1, rs2);
      case DIVUW -> divide(false, false, RAX, rd, rs1, rs2);
      case REMW -> divide(false, true, RDX, rd, rs1, rs2);
      case REMUW -> divide(false, false, RDX, rd, rs1, rs2);
      case LB, LH, LW, LD, LBU, LHU, LWU, FLW -> memory.load(i, index);
      case SB, SH, SW, SD -> memory.store(i, index);
      case BEQ -> branch(EQUAL, i);
      case BNE -> branch(NOT_EQUAL, i);
      case BLT -> branch(LESS, i);
      case BGE -> branch(GREATER_EQUAL, i);
      case BLTU -> branch(BELOW, i);
      case BGEU -> branch(ABOVE_EQUAL, i);
      case JAL -> {
        jump(i);
        return false;
      }
      case JALR -> {
        jumpRegister(i, previous);
        return false;
      }
      case ATOMIC -> {
        return memory.atomic(i, cache.hasExtensions()) || left();
      }
      case FLOAT -> {
        return floats.generate(i) || left();
      }
      case SYSTEM -> {
        return RoundingCode.knows(i) ? rounding.access(i) : status.generate(i) || left();
      }
      default -> {
        return left();
      }
    }
    return true;
  }

  private boolean extension(Instruction i, int index) {
    switch (i.op()) {
      case CACHE_BLOCK -> {
        return memory.zeroBlock(i);
      }
      case FLH -> memory.load(i, index);
      case FSH -> memory.store(i, index);
      default -> bits.generate(i);
    }
    return true;
  }

  private boolean left() {
    b.interpret();
    return false;
  }

  // Arithmetic

  /**
   * Generates two shifts and a disjunction as what they are in code for hashes and ciphers: one
   * rotation. Returns false if there is none at this place.
   */
  private boolean rotate(List<Instruction> block, int index) {
    if (index + 2 >= block.size()) {
      return false;
    }
    Instruction one = block.get(index);
    Instruction two = block.get(index + 1);
    Instruction both = block.get(index + 2);
    boolean wide = one.op() == Op.SLLI || one.op() == Op.SRLI;
    boolean left = one.op() == Op.SLLI || one.op() == Op.SLLIW;
    Op opposite = wide ? left ? Op.SRLI : Op.SLLI : left ? Op.SRLIW : Op.SLLIW;
    if (!left && !wide && one.op() != Op.SRLIW
        || two.op() != opposite
        || both.op() != Op.OR
        || one.imm() + two.imm() != (wide ? 64 : 32)
        || one.rs1() != two.rs1()
        || one.rd() == one.rs1()
        || one.rd() == two.rd()
        || one.rd() == 0
        || two.rd() == 0
        || !both.reads(one.rd())
        || !both.reads(two.rd())
        || both.rd() != one.rd() && !isOverwritten(one.rd(), block, index + 3)
        || both.rd() != two.rd() && !isOverwritten(two.rd(), block, index + 3)) {
      return false;
    }
    b.deadStore = isDeadStore(block, index + 2);
    narrow = false;
    int t = b.target(both.rd());
    b.copy(one.rs1(), t);
    x.shift(ROL, wide, t, left ? one.imm() : two.imm());
    extend(wide, t);
    b.define(both.rd(), t);
    return true;
  }

  /** Sets a register to the virtual address of an offset in RAM, relative to the running page. */
  private void address(int rd, long offset) {
    int t = b.target(rd);
    x.memory(MOV, t, RBP, Stubs.field(Hart.DELTA));
    if (offset == (int) offset) {
      x.immediate(ADD_I, t, (int) offset);
    } else {
      x.load(RCX, offset);
      x.registers(ADD, t, RCX);
    }
    b.define(rd, t);
  }

  private void binary(int op, boolean wide, int rd, int rs1, int rs2) {
    if (rd == rs2 && rd != rs1 && op != SUB && b.host(rd) >= 0) {
      binary(op, wide, rd, rs2, rs1);
      return;
    }
    int t = rd != rs1 && rd == rs2 ? RAX : b.target(rd);
    if (t == RAX && rs1 != rs2 && rs2 != 0 && op != SUB && b.find(rs2) == RAX) {
      binary(op, wide, rd, rs2, rs1);
      return;
    }
    b.copy(rs1, t);
    if (rs2 != 0 && b.find(rs2) < 0) {
      x.memory(op, wide, t, RBP, Stubs.home(rs2));
    } else {
      x.registers(op, wide, t, b.use(rs2, RCX));
    }
    extend(wide, t);
    b.define(rd, t);
  }

  /** Sign-extends the result of a 32-bit operation. */
  private void extend(boolean wide, int register) {
    if (!wide && !narrow) {
      x.registers(MOVSXD, register, register);
    }
  }

  private void immediate(int operation, int rd, int rs1, int imm) {
    int t = b.target(rd);
    b.copy(rs1, t);
    x.immediate(operation, t, imm);
    b.define(rd, t);
  }

  private void add(int rd, int rs1, int imm) {
    int t = b.target(rd);
    if (rs1 == 0) {
      x.load(t, imm);
    } else if (imm == 0) {
      t = b.use(rs1, RAX);
    } else if (rd == rs1) {
      b.copy(rs1, t);
      x.immediate(ADD_I, t, imm);
    } else {
      x.memory(LEA, t, b.use(rs1, RAX), imm);
    }
    b.define(rd, t);
  }

  private void addWord(int rd, int rs1, int imm) {
    int t = b.target(rd);
    if (rs1 == 0) {
      x.load(t, imm);
    } else if (imm == 0 && b.find(rs1) < 0) {
      x.memory(MOVSXD, t, RBP, Stubs.home(rs1));
    } else if (imm == 0) {
      x.registers(MOVSXD, t, b.find(rs1));
    } else {
      x.memory(LEA, false, t, b.use(rs1, RAX), imm);
      extend(false, t);
    }
    b.define(rd, t);
  }

  private void shift(int operation, boolean wide, int rd, int rs1, int distance) {
    int t = b.target(rd);
    b.copy(rs1, t);
    x.shift(operation, wide, t, distance);
    extend(wide || operation == SHR && distance > 0, t);
    b.define(rd, t);
  }

  private void shiftBy(int operation, boolean wide, int rd, int rs1, int rs2) {
    b.copy(rs2, RCX);
    b.copy(rs1, RAX);
    x.shift(operation, wide, RAX);
    extend(wide, RAX);
    b.define(rd, RAX);
  }

  private void set(int condition, int rd, int rs1, int rs2) {
    x.registers(CMP, b.use(rs1, RAX), b.use(rs2, RCX));
    x.setRax(condition);
    b.define(rd, RAX);
  }

  private void setImmediate(int condition, int rd, int rs1, int imm) {
    x.immediate(CMP_I, b.use(rs1, RAX), imm);
    x.setRax(condition);
    b.define(rd, RAX);
  }

  private void multiplyHigh(int operation, int rd, int rs1, int rs2) {
    b.copy(rs2, RCX);
    b.copy(rs1, RAX);
    x.unary(operation, true, RCX);
    b.define(rd, RDX);
  }

  /** The interpreter divides by 0 and -1, on which the processor traps. */
  private void divide(boolean wide, boolean signed, int result, int rd, int rs1, int rs2) {
    if (rs2 == 0 && result == RAX) { // how Linux waits a little
      x.load(RAX, -1);
      b.define(rd, RAX);
      return;
    }
    b.copy(rs2, RCX);
    b.copy(rs1, RAX);
    if (signed) {
      x.memory(LEA, wide, RDX, RCX, 1);
      x.immediate(CMP_I, wide, RDX, 1);
      b.interpretIf(BELOW_EQUAL);
      if (wide) {
        x.bytes(0x48);
      }
      x.bytes(0x99); // sign of rax to rdx
      x.unary(IDIV_RAX, wide, RCX);
    } else {
      x.registers(TEST, wide, RCX, RCX);
      b.interpretIf(EQUAL);
      x.registers(XOR, false, RDX, RDX);
      x.unary(DIV_RAX, wide, RCX);
    }
    extend(wide, result);
    b.define(rd, result);
  }

  // Jumps

  /**
   * Counts instructions, and leaves if the run has to stop before the target.
   *
   * @param jumped whether it may stop there even if the target is in the same page
   */
  private void retire(int instructions, int target, boolean jumped) {
    x.immediate(SUB_I, R15, instructions);
    if (jumped || !isInPage(target)) {
      b.leave(x.jumpIf(LESS_EQUAL), Exit.LIMIT, target, x.position());
    }
  }

  private boolean isInPage(int target) {
    return (page ^ target) >>> 12 == 0;
  }

  private void branch(int condition, Instruction i) {
    int s = b.use(i.rs1(), RAX);
    if (i.rs2() == 0) {
      x.registers(TEST, s, s);
    } else if (b.find(i.rs2()) < 0) {
      x.memory(CMP, s, RBP, Stubs.home(i.rs2()));
    } else {
      x.registers(CMP, s, b.find(i.rs2()));
    }
    int target = b.offset + i.imm();
    if (loop != null && loop.segmentAt(target) < 0) {
      exits.add(new LoopExit(x.jumpIf(condition), b.count + 1, target, i.mayStop()));
      return;
    }
    int notTaken = x.jumpIf(condition ^ 1);
    if (loop != null) {
      jumpInLoop(target, i.mayStop());
      x.bind(notTaken);
      return;
    }
    retire(b.count + 1, target, i.mayStop());
    go(target);
    x.bind(notTaken);
  }

  private void jumpInLoop(int target, boolean mayStop) {
    int segment = loop.segmentAt(target);
    x.immediate(SUB_I, R15, b.count + 1);
    if (mayStop) {
      jumps.add(new LoopJump(x.jumpIf(GREATER), segment));
      b.leave(x.jump(), Exit.LIMIT, target, segment);
    } else {
      jumps.add(new LoopJump(x.jump(), segment));
    }
  }

  private void jump(Instruction i) {
    int target = b.offset + i.imm();
    int back = b.offset + i.length();
    if (target != (long) b.offset + i.imm()) { // across the middle; see Mmu.translatable
      b.interpret();
      return;
    }
    if (i.rd() != 0) {
      address(i.rd(), back);
    }
    if (loop != null) {
      if (loop.segmentAt(target) >= 0) {
        jumpInLoop(target, true);
      } else {
        exits.add(new LoopExit(x.jump(), b.count + 1, target, true));
      }
      return;
    }
    retire(b.count + 1, target, true);
    if (i.rd() == 1) {
      call(back);
    }
    go(target);
  }

  private void jumpRegister(Instruction i, Instruction previous) {
    int back = b.offset + i.length();
    boolean returns = i.rd() == 0 && i.rs1() == 1 && i.imm() == 0;
    if (returns) {
      x.move(RAX, Stubs.host(1));
    } else {
      x.memory(LEA, RAX, b.use(i.rs1(), RAX), i.imm());
      x.immediate(AND_I, RAX, -2);
    }
    if (i.rd() != 0) {
      int t = Stubs.host(i.rd()) >= 0 ? Stubs.host(i.rd()) : RCX;
      x.memory(MOV, t, RBP, Stubs.field(Hart.DELTA));
      x.immediate(ADD_I, t, back);
      b.define(i.rd(), t);
    }
    x.immediate(SUB_I, R15, b.count + 1);
    b.leave(x.jumpIf(LESS_EQUAL), Exit.LIMIT_INDIRECT, 0, x.position());
    if (i.rd() == 1) {
      call(back);
    } else if (returns) {
      x.memory(CMP, Stubs.host(1), RSP, 8);
      x.jumpIf(NOT_EQUAL, stubs.otherReturn);
      x.ret();
      return;
    }
    if (previous != null && previous.op() == Op.AUIPC && previous.rd() == i.rs1()) {
      long target = (long) b.offset - previous.length() + previous.imm() + i.imm() & -2;
      if (target == (int) target && i.rs1() != 0) {
        go((int) target);
        return;
      }
    }
    x.jump(stubs.jump);
  }

  /**
   * Pairs the guest's call with one of the host. What follows leads to the function. Its return
   * arrives at the code written here.
   */
  private void call(int back) {
    x.push(Stubs.host(1));
    int function = x.call();
    x.pop(RDX);
    x.memory(LEA, RCX, Stubs.host(1), -back); // without waiting for the stack
    x.memory(STORE, RCX, RBP, Stubs.field(Hart.DELTA));
    go(back);
    x.bind(function);
  }

  /** Continues at an offset in RAM, relative to the running page. */
  private void go(int target) {
    boolean samePage = isInPage(target);
    boolean crosses =
        samePage ? cache.crosses(ram.physical(target)) : (target & PAGE - 1) == PAGE - 2;
    if (crosses) {
      x.memory(MOV, RAX, RBP, Stubs.field(Hart.DELTA));
      x.immediate(ADD_I, RAX, target);
      x.jump(stubs.jump);
    } else if (!samePage) {
      b.jumpToPage(target);
    } else if (cache.find(ram.physical(target)) != 0) {
      x.jump(cache.find(ram.physical(target)));
    } else {
      int site = x.jump();
      b.leave(site, Exit.LINK, target, site);
    }
  }
}
