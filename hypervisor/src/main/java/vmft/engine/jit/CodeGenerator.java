package vmft.engine.jit;

import static vmft.engine.jit.X86Assembler.*;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import vmft.engine.jit.Instruction.Op;

/**
 * Translates blocks to x86-64: jumps here, the rest in {@link ArithmeticCode}, {@link IdiomCode},
 * {@link MemoryCode}, {@link FloatCode} and {@link StatusCode}.
 */
final class CodeGenerator {
  private static final int PAGE = 4096;

  /** Blocks after calls that are translated ahead, so that a return needs no jump. */
  private static final int MAX_AHEAD = 1;

  private static final int NO_JUMP = -1;

  private final Ram ram;
  private final CodeCache cache;
  private final X86Assembler x;
  private final Stubs stubs;
  private final BlockBuilder b;
  private final ArithmeticCode arithmetic;
  private final IdiomCode idioms;
  private final MemoryCode memory;
  private final FloatCode floats;
  private final RoundingCode rounding;
  private final StatusCode status;
  private final BitCode bits;
  private CryptographyCode cryptography; // null to interpret it
  private int page; // any offset in the page of the block

  // The last jump that has no target yet: its site, and the position of its block
  private int openJump = NO_JUMP;
  private int openBlock;

  /** Offset in RAM at which the call that ends the block returns, if the open jump leads there. */
  private Integer behindCall;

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
    arithmetic = new ArithmeticCode(b);
    idioms = new IdiomCode(b, arithmetic);
    memory = new MemoryCode(b, ram, cache);
    rounding = new RoundingCode(b);
    floats = new FloatCode(b, rounding);
    status = new StatusCode(b);
    bits = new BitCode(b);
  }

  /** Requires a host that {@link CryptographyCode#runsOn}. */
  void translateCryptography() {
    cryptography = new CryptographyCode(b);
  }

  /** Returns the position of the code. */
  int translate(long physical) {
    int start = translateBlock(physical);
    // Not without a window: a bare program may have variables right after a call.
    for (int i = 0; i < MAX_AHEAD && behindCall != null && cache.form() != Form.CHECKED; i++) {
      long next = ram.physical(behindCall);
      if (!cache.mayTranslate(next) || cache.find(next) != 0) {
        break;
      }
      link(openJump, next, false);
    }
    return start;
  }

  private int translateBlock(long physical) {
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

  /**
   * Links a jump that has left with {@link Exit#LINK}, and returns its target. New code takes the
   * place of the jump if nothing follows that.
   */
  int link(int site, long physical, boolean ahead) {
    int target = cache.find(physical);
    int jump = site - 1;
    boolean last = site == openJump && site + Integer.BYTES == x.position();
    if (target == 0 && last && jump - openBlock >= X86Assembler.CALL_BYTES) {
      x.position(jump);
      return ahead ? translate(physical) : translateBlock(physical);
    }
    if (target == 0) {
      target = ahead ? translate(physical) : translateBlock(physical);
    }
    x.bind(site, target);
    return target;
  }

  /** Makes a block jump to other code. */
  void redirect(int block, int target) {
    int end = x.position();
    x.position(block);
    x.jump(target);
    x.position(end);
  }

  /** Links a jump that has left with {@link Exit#LINK_PAGES}. */
  void linkPages(PageLink link, int step, int table, int target) {
    link.rewrite(x, step, table, target);
  }

  private void begin(long physical) {
    page = (int) (physical - ram.base);
    openJump = NO_JUMP;
    openBlock = x.position();
    behindCall = null;
    b.begin(page);
  }

  private void translate(long physical, List<Instruction> block, boolean groups) {
    begin(physical);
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
    begin(physical);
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
      redirect(cache.find(physical), start);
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
      int next = i + idioms.generate(block, i);
      if (next == i) {
        next++;
        arithmetic.prepare(block, i);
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

  /** Returns whether the next instruction may follow directly. */
  private boolean generate(Instruction i, Instruction previous, int index) {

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
        return arithmetic.generate(i) || left();
      }
    }
    return true;
  }

  private boolean extension(Instruction i, int index) {
    if (i.op().isCryptography()) {
      if (cryptography != null) {
        cryptography.generate(i);
      }
      return cryptography != null;
    }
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

  // Jumps

  /**
   * Counts instructions, and leaves if the run has to stop before the target.
   *
   * @param jumped whether it may stop there even if the target is in the same page
   */
  private void retire(int instructions, int target, boolean jumped) {
    boolean mayStop = jumped || !isInPage(target);
    if (instructions > 0 || mayStop) {
      x.immediate(SUB_I, R15, instructions);
    }
    if (mayStop) {
      b.leave(x.jumpIf(LESS_EQUAL), Exit.LIMIT, target, x.position());
    }
  }

  private boolean isInPage(int target) {
    return (page ^ target) >>> 12 == 0;
  }

  private void compare(int rs1, int rs2) {
    boolean inMemory = rs1 != 0 && b.find(rs1) < 0;
    if (inMemory && rs2 == 0) {
      x.memoryImmediate(CMP_I, RBP, Stubs.home(rs1), 0);
    } else if (inMemory && b.find(rs2) >= 0) {
      x.memory(X86Assembler.CMP_MEMORY, b.find(rs2), RBP, Stubs.home(rs1));
    } else {
      int s = b.use(rs1, RAX);
      if (rs2 == 0) {
        x.registers(TEST, s, s);
      } else if (b.find(rs2) < 0) {
        x.memory(CMP, s, RBP, Stubs.home(rs2));
      } else {
        x.registers(CMP, s, b.find(rs2));
      }
    }
  }

  private void branch(int condition, Instruction i) {
    int target = b.offset + i.imm();
    boolean leavesLoop = loop != null && loop.segmentAt(target) < 0;
    if (!i.mayStop() && !leavesLoop && isDirect(target)) {
      // Both ways have counted, so the host's branch leads straight to the target.
      b.retireThroughPresent();
      compare(i.rs1(), i.rs2());
      int site = x.jumpIf(condition);
      if (loop != null) {
        jumps.add(new LoopJump(site, loop.segmentAt(target)));
      } else {
        bind(site, target);
      }
      return;
    }
    compare(i.rs1(), i.rs2());
    if (leavesLoop) {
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
      arithmetic.address(i.rd(), back);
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
    transfer(i, calls -> go(target, calls));
  }

  private void jumpRegister(Instruction i, Instruction previous) {
    int back = b.offset + i.length();
    boolean returns = i.rd() == 0 && i.rs1() == 1 && i.imm() == 0;
    if (i.imm() == 0) {
      b.copy(i.rs1(), RAX);
    } else {
      x.memory(LEA, RAX, b.use(i.rs1(), RAX), i.imm());
    }
    if (i.rd() != 0) {
      int t = Stubs.host(i.rd()) >= 0 ? Stubs.host(i.rd()) : RCX;
      x.memory(MOV, t, RBP, Stubs.field(Hart.DELTA));
      x.immediate(ADD_I, t, back);
      b.define(i.rd(), t);
    }
    x.immediate(SUB_I, R15, b.count + 1);
    b.leave(x.jumpIf(LESS_EQUAL), Exit.LIMIT_INDIRECT, 0, x.position());
    if (returns) {
      x.memory(CMP, Stubs.host(1), RSP, 8);
      x.jumpIf(NOT_EQUAL, stubs.otherReturn);
      x.ret();
      return;
    }
    if (previous != null && previous.op() == Op.AUIPC && previous.rd() == i.rs1()) {
      long target = (long) b.offset - previous.length() + previous.imm() + i.imm() & -2;
      if (target == (int) target && i.rs1() != 0) {
        transfer(i, calls -> go((int) target, calls));
        return;
      }
    }
    transfer(i, b::jumpToRax);
  }

  /**
   * Pairs the guest's call with one of the host, so that the processor predicts the return.
   *
   * @param transfer writes the call, or the jump of an instruction that is none
   */
  private void transfer(Instruction i, Consumer<Boolean> transfer) {
    boolean calls = i.rd() == 1;
    if (calls) {
      x.push(Stubs.host(1));
    }
    transfer.accept(calls);
    if (calls) {
      int back = b.offset + i.length();
      x.pop(RDX);
      x.memory(LEA, RCX, Stubs.host(1), -back); // without waiting for the stack
      x.memory(STORE, RCX, RBP, Stubs.field(Hart.DELTA));
      go(back);
      behindCall = openJump == x.position() - Integer.BYTES ? back : null;
    }
  }

  /** Whether a jump can lead to this offset in RAM without a check. */
  private boolean isDirect(int target) {
    return isInPage(target) && !cache.crosses(ram.physical(target));
  }

  private void go(int target) {
    go(target, false);
  }

  /** Continues at an offset in RAM, relative to the running page. */
  private void go(int target, boolean calls) {
    if (isDirect(target)) {
      int site = x.jumpOrCall(calls);
      openJump = bind(site, target) || calls ? NO_JUMP : site;
    } else if (isInPage(target) || (target & PAGE - 1) == PAGE - 2) {
      x.memory(MOV, RAX, RBP, Stubs.field(Hart.DELTA));
      x.immediate(ADD_I, RAX, target);
      x.bind(x.jumpOrCall(calls), stubs.jump);
    } else {
      b.jumpToPage(target, calls);
    }
  }

  /** Returns whether the target has code. Otherwise the jump is linked when it is first taken. */
  private boolean bind(int site, int target) {
    int position = cache.find(ram.physical(target));
    if (position != 0) {
      x.bind(site, position);
    } else {
      b.leave(site, Exit.LINK, target, site);
    }
    return position != 0;
  }
}
