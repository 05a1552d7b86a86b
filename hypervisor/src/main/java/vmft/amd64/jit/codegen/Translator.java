package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.STORE;

import com.github.icedland.iced.x86.FlowControl;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.Mnemonic;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import vmft.amd64.Bits;
import vmft.amd64.jit.isa.InstructionSet.Kind;
import vmft.amd64.jit.isa.Op;
import vmft.amd64.jit.isa.OpDecoder;
import vmft.amd64.jit.memory.CodePage;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Mmu;
import vmft.amd64.jit.memory.X87Loan;
import vmft.engine.jit.Observer;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Translates one block at a time: {@link #read} decodes it, and {@link #write(boolean)} chooses a
 * writer for each instruction.
 *
 * <p>A block continues past calls. It ends at a jump or a branch, where another block starts, or at
 * the end of the page. Only the blocks of a {@link Loop} continue past branches. Elsewhere, the
 * successor that the guest executes first is placed right after the block, so it needs no jump.
 */
final class Translator {
  private static final int MAX_INSTRUCTIONS = 48;

  /**
   * An upper limit for the size of one instruction's code, even with {@link HostModel#CONTRARY}.
   */
  private static final int MAX_BYTES_EACH = 240;

  private final BlockWriter block;
  private final MemoryCode memory;
  private final HostCode host;
  private final BasicCode basic;
  private final JumpCode jumps;
  private final X87Code x87;
  private final VectorCode vectors;
  private final OpDecoder decoder;
  private final Observer observer;
  private final HostModel model;
  private final boolean pauses;

  // These describe the block that has been read: its instructions, the flags that are live before
  // each, its range of offsets, and the page in which its first instruction continues, if any.
  private final List<Op> ops = new ArrayList<>();
  private final int[] liveBefore = new int[MAX_INSTRUCTIONS + 1];
  private int start;
  private int end;
  private CodePage rest;

  /**
   * Creates a translator that writes through a block writer.
   *
   * @param pauses whether the instruction PAUSE lets another hart run
   */
  Translator(
      BlockWriter block, OpDecoder decoder, Observer observer, HostModel model, boolean pauses) {
    this.block = block;
    this.decoder = decoder;
    this.observer = observer;
    this.model = model;
    this.pauses = pauses;
    memory = new MemoryCode(block);
    host = new HostCode(block);
    basic = new BasicCode(block, memory);
    jumps = new JumpCode(block, memory);
    x87 = new X87Code(block, memory, host);
    vectors = new VectorCode(block, memory, host);
  }

  /**
   * Decodes the block at an offset, and marks its bytes as translated. Returns an upper limit for
   * the size of its code.
   *
   * @param continuation the page in which the first instruction continues, or null
   * @param known the offsets at which the page has blocks
   */
  int read(int offset, CodePage continuation, BitSet known) {
    CodePage page = block.page;
    start = offset;
    rest = continuation;
    ops.clear();
    end = offset;
    Op op =
        rest == null
            ? decoder.decode(page.physical + end)
            : decoder.decodeAcross(page.physical + end, rest.physical);
    while (op != null) {
      ops.add(op);
      end += op.length;
      boolean ends =
          endsBlock(op)
              || end >= Mmu.PAGE
              || ops.size() == MAX_INSTRUCTIONS
              || known.get(end)
              || (block.loop == null
                  ? op.instruction.isJccShortOrNear()
                  : block.loop.at(end) == null);
      op = ends ? null : decoder.decode(page.physical + end);
    }
    page.markTranslated(offset, Math.min(end, Mmu.PAGE) - offset);
    if (end > Mmu.PAGE) {
      rest.markTranslated(0, end - Mmu.PAGE);
    }
    findLiveFlags();
    return (ops.size() + 1) * MAX_BYTES_EACH;
  }

  /** Returns the offset after the block that has been read, at most the end of the page. */
  int end() {
    return Math.min(end, Mmu.PAGE);
  }

  /**
   * Returns the instruction at an offset if a {@link Loop} can contain it, or else null. It must
   * have been translated before and stay within the page, and its only exits must be jumps and
   * faults in windows.
   */
  Op loopCandidate(int offset) {
    Op op = block.page.translated.get(offset) ? decoder.decode(block.page.physical + offset) : null;
    if (op == null
        || offset + op.length >= Mmu.PAGE
        || !isTranslated(op, offset)
        || !usesWindow(op, offset)) {
      return null;
    }
    long target = offset + op.instruction.getNearBranch64();
    boolean fits =
        Loop.jumps(op)
            ? target >= 0 && target < Mmu.PAGE
            : runsOnHost(op, offset) || op.kind == Kind.NOTHING || BasicCode.isSimple(op);
    return fits ? op : null;
  }

  private boolean usesWindow(Op op, int offset) {
    return block.page.usesWindows() && !block.avoided.get(offset) && MemoryCode.fitsWindows(op);
  }

  /** Whether the instruction's code has no exit, provided that it is translated. */
  static boolean isPlain(Op op) {
    return switch (op.kind) {
      case INTEGER, VECTOR -> op.memory == Op.NONE;
      case NOTHING -> true;
      default -> op.mnemonic == Mnemonic.LEA && op.sizeOf(0) > Short.BYTES;
    };
  }

  private static boolean endsBlock(Op op) {
    return op.mnemonic == Mnemonic.SYSCALL
        || switch (op.instruction.getFlowControl()) {
          case FlowControl.NEXT,
              FlowControl.CONDITIONAL_BRANCH,
              FlowControl.CALL,
              FlowControl.INDIRECT_CALL ->
              false;
          default -> true;
        };
  }

  /**
   * Whether the host executes the instruction itself, through {@link HostCode}. A vector
   * instruction needs a guest that has enabled the unit, and arithmetic also needs all exceptions
   * masked.
   */
  private boolean runsOnHost(Op op, int offset) {
    return (op.kind == Kind.INTEGER
            || op.kind == Kind.VECTOR
                && !hasMode(Context.CAREFUL)
                && !(hasMode(Context.UNMASKED) && VectorCode.dependsOnMasks(op)))
        && isTranslated(op, offset);
  }

  private boolean hasMode(int mode) {
    return (block.page.mode & mode) != 0;
  }

  /**
   * Whether the instruction may get code of its own: its address can be computed, and no debugger
   * needs the interpreter there.
   */
  private boolean isTranslated(Op op, int offset) {
    return MemoryCode.handles(op) && !observer.interprets(offset);
  }

  /**
   * Computes {@link #liveBefore}, from the block's end backwards. A flag is live if an instruction
   * may read it, or if an exit may come before its next change.
   */
  private void findLiveFlags() {
    liveBefore[ops.size()] = Bits.STATUS;
    int offset = end;
    for (int i = ops.size() - 1; i >= 0; i--) {
      Op op = ops.get(i);
      offset -= op.length;
      boolean isPlain =
          isPlain(op)
              && (op.kind == Kind.VECTOR ? runsOnHost(op, offset) : isTranslated(op, offset));
      liveBefore[i] =
          isPlain && rest == null
              ? liveBefore[i + 1] & ~op.flagsWritten() | op.flagsRead()
              : Bits.STATUS;
    }
  }

  /** Whether the block that has been read needs the flags that it starts with. */
  boolean needsFlags() {
    return liveBefore[0] != 0;
  }

  /**
   * Writes the block that has been read. If its first instruction crosses into another page, the
   * code first checks that the same page still follows.
   *
   * @param saved whether the block starts with saved flags
   * @return whether it ends with a jump that the target's code may replace
   */
  boolean write(boolean saved) {
    int first = block.x.position();
    block.startBlock(start, new Flags(block.e, model, saved));
    memory.forgetRsi();
    x87.forgetLoan();
    if (rest != null) {
      block.mayExit();
      jumps.compareWithPage(Mmu.PAGE, rest.number);
      block.exitIf(NOT_EQUAL, Exit.CROSSING, rest.number);
    }
    int offset = start;
    for (int i = 0; i < ops.size(); i++) {
      block.startInstruction(offset);
      offset += ops.get(i).length;
      if (closesLoop(i)) {
        closeLoop(ops.get(i), ops.get(++i), offset);
        offset += ops.get(i).length;
      } else {
        write(i);
      }
    }
    if (endsBlock(ops.getLast())) {
      return false;
    }
    if (block.x.position() == first) {
      block.x.put(0x90); // a nop: with the count, it makes room for the jump that drops the block
    }
    jumps.jump(offset);
    return offset < Mmu.PAGE;
  }

  /** Whether {@link JumpCode#closeLoop} handles an instruction and the next one. */
  private boolean closesLoop(int index) {
    Op op = ops.get(index);
    int next = block.offset + op.length;
    if (!block.page.usesWindows()
        || index + 1 == ops.size()
        || !ops.get(index + 1).instruction.isJccShortOrNear()) {
      return false;
    }
    long target = next + ops.get(index + 1).instruction.getNearBranch64();
    return target >= 0
        && target <= next
        && op.kind == Kind.INTEGER
        && liveBefore[index] == 0
        && op.flagsUndefined(0) == 0
        && isTranslated(ops.get(index + 1), next);
  }

  private void closeLoop(Op comparison, Op branch, int branchOffset) {
    Flags flags = block.flags;
    jumps.closeLoop(
        () -> {
          host.write(comparison, Address.IN_RSI);
          flags.after(comparison);
        },
        branch,
        Loop.target(branchOffset, branch));
    block.startInstruction(branchOffset);
    memory.forgetRsi();
  }

  /**
   * Writes the instruction with this index, through the first writer that can translate it. If none
   * can, it writes an exit to the interpreter.
   */
  private void write(int index) {
    Op op = ops.get(index);
    boolean isTranslated = isTranslated(op, block.offset);
    block.usesWindow = rest == null && usesWindow(op, block.offset);
    if (isTranslated && JumpCode.handles(op, hasMode(Context.USER))) {
      jumps.write(op);
      x87.forgetLoan();
      memory.changed(op.instruction.isJccShortOrNear() ? Changed.NOTHING : Changed.HOST_RSI);
      return;
    }
    int firstExit = block.exits.size();
    boolean hasUnits = isTranslated && !hasMode(Context.CAREFUL);
    if (runsOnHost(op, block.offset)) {
      writeForHost(op, index);
    } else if (hasUnits && X87Code.handles(op)) {
      x87.write(op, liveBefore[index + 1]);
      plantFault(op);
    } else if (hasUnits && VectorCode.handles(op)) {
      vectors.write(op);
    } else if (block.usesWindow && isInSeries(index, block.offset)) {
      basic.pushOrPopInSeries(op, !isInSeries(index + 1, block.offset + op.length));
    } else if (isTranslated && op.kind == Kind.NOTHING) {
      memory.prefetch(op);
    } else {
      if (!isTranslated || !basic.write(op, pauses)) {
        block.interpret();
      }
      x87.forgetLoan();
      memory.changed(isTranslated && BasicCode.isSimple(op) ? Changed.NOTHING : Changed.HOST_RSI);
    }
    block.uncounted++;
    // After one of this instruction's exits, Java may continue with the next instruction's code. It
    // cannot in a loop, whose registers differ, or if that code relies on rax or on a stack debt.
    if (!endsBlock(op) && block.loop == null && block.stackDebt == 0 && !block.e.remembersRax()) {
      block.exits.continueAt(firstExit, block.x.position(), block.uncounted, memory.lookedUp());
    }
  }

  /** Writes the difference of {@link HostModel#FAULTY_X87}, which tests have to find. */
  private void plantFault(Op op) {
    if (model == HostModel.FAULTY_X87 && op.mnemonic == Mnemonic.FCOMI) {
      block.x.bytes(0xd9, 0xf7, 0xd9, 0xf6); // fincstp; fdecstp
    }
  }

  /**
   * Whether the instruction with this index can be part of a series of pushes and pops, which moves
   * rsp only once.
   */
  private boolean isInSeries(int index, int offset) {
    return index < ops.size()
        && BasicCode.fitsSeries(ops.get(index))
        && isTranslated(ops.get(index), offset)
        && usesWindow(ops.get(index), offset);
  }

  /**
   * Writes an instruction that the host executes itself, with its lookup and the code for its
   * flags. A lookup in the TLB changes the host's flags, so it comes before they are prepared. A
   * lookup for a window comes afterwards, because it needs rax, which the code for the flags
   * changes.
   */
  private void writeForHost(Op op, int index) {
    int live = liveBefore[index + 1];
    if (block.page.usesWindows() && BasicCode.stepsStack(op)) {
      basic.stepStack(op, live != 0);
      block.flags.after(op);
      return;
    }
    if (!block.usesWindow && !hasMode(Context.USER) && MemoryCode.storesQuadword(op)) {
      memory.storeQuadword(op);
      x87.forgetLoan();
      return;
    }
    Address address = Address.IN_RSI;
    if (op.memory != Op.NONE && !block.usesWindow) {
      block.mayExit();
      address = memory.operand(op, op.writes(op.memory));
    }
    if (op.addressesBit()) {
      block.x.memory(STORE, RAX, RBP, Context.TEMPORARY);
    }
    // A shift by cl overwrites the stored count of an earlier one. If it then faults, the exit
    // needs the earlier shift's flags, so all flags are made exact first.
    boolean hidesCount = op.shiftsByCl() && op.memory != Op.NONE && block.usesWindow;
    block.flags.before(op, hidesCount ? Bits.STATUS : live);
    if (op.addressesBit()) {
      block.x.memory(MOV, RAX, RBP, Context.TEMPORARY);
    }
    if (op.memory != Op.NONE && block.usesWindow) {
      address = memory.operand(op, op.writes(op.memory));
    }
    int next = block.offset + op.length;
    Instruction following = index + 1 < ops.size() ? ops.get(index + 1).instruction : null;
    if (following != null
        && following.isJccShortOrNear()
        && JumpCode.leadsForward(next, next + following.getNearBranch64())) {
      block.count(2); // count before the comparison, so that the host can fuse it with the branch
    }
    memory.changed(host.write(op, address));
    block.flags.after(op);
  }

  /**
   * Writes the code with which the host executes one instruction for the interpreter; see {@link
   * Host#execute}. Its memory operand is a buffer in the context.
   */
  void writeStep(Op op) {
    Flags flags = new Flags(block.e, model, true);
    block.usesWindow = false;
    block.e.useRegisters(null, 0);
    memory.keepBitInOperand(op);
    block.x.memory(STORE, RAX, RBP, Context.TEMPORARY);
    if (op.kind == Kind.X87) { // the interpreter always has this loan, but the verifier asks for it
      X87Code.compareLoan(block.x, X87Loan.ARITHMETIC);
      block.x.jumpIf(X86Assembler.BELOW, block.stubs.leave);
    }
    flags.before(op, Bits.STATUS);
    flags.require(Bits.STATUS);
    block.x.memory(MOV, RAX, RBP, Context.TEMPORARY);
    plantFault(op); // this comes first, because an exception may be pending afterwards
    host.write(op, new Address(RBP, Context.OPERAND));
    flags.after(op);
    Flags.store(block.x);
    block.x.jump(op.kind == Kind.INTEGER ? block.stubs.leaveLight : block.stubs.leave);
  }
}
