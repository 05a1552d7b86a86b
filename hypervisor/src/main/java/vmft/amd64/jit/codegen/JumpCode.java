package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.CMP;
import static vmft.engine.jit.platform.X86Assembler.EQUAL;
import static vmft.engine.jit.platform.X86Assembler.GREATER;
import static vmft.engine.jit.platform.X86Assembler.LESS_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RCX;
import static vmft.engine.jit.platform.X86Assembler.RSI;
import static vmft.engine.jit.platform.X86Assembler.RSP;
import static vmft.engine.jit.platform.X86Assembler.STORE;
import static vmft.engine.jit.platform.X86Assembler.SUB_I;
import static vmft.engine.jit.platform.X86Assembler.TEST;

import com.github.icedland.iced.x86.ConditionCode;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.Mnemonic;
import vmft.amd64.jit.isa.Op;
import vmft.amd64.jit.memory.CodePages;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Mmu;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Translates jumps, calls and returns. Wherever a run may stop, the code subtracts its instructions
 * and exits if none are left. A call of the guest is also a call of the host, so that the host
 * predicts the return.
 */
final class JumpCode {
  /**
   * The distance in bytes from the displacement that names the expected page, in a link to another
   * page, to the site of the link's jump. It spans that displacement, a conditional jump and an
   * opcode.
   */
  static final int FIELD_TO_JUMP = 4 + 6 + 1;

  private static final int NO_CALL = 0;

  private final BlockWriter block;
  private final MemoryCode memory;
  private final Emitter e;
  private final X86Assembler x;

  JumpCode(BlockWriter block, MemoryCode memory) {
    this.block = block;
    this.memory = memory;
    this.e = block.e;
    this.x = block.x;
  }

  /** Whether {@link #write} handles the instruction. */
  static boolean handles(Op op, boolean isUser) {
    Instruction i = op.instruction;
    if (i.isJccShortOrNear()
        || i.isJmpShortOrNear()
        || i.isCallNear()
        || op.mnemonic == Mnemonic.JRCXZ) {
      return MemoryCode.fitsDisplacement(i.getNearBranch64());
    }
    return i.isJmpNearIndirect()
        || i.isCallNearIndirect()
        || op.mnemonic == Mnemonic.RET && i.getStackPointerIncrement() <= Context.STACK_STEP
        || op.mnemonic == (isUser ? Mnemonic.SYSCALL : Mnemonic.SYSRETQ);
  }

  /**
   * Whether a jump leads further on in the same page. A run cannot stop at such a jump, so its code
   * need not test the count.
   */
  static boolean leadsForward(int from, long target) {
    return target > from && target < Mmu.PAGE;
  }

  /**
   * Writes a jump, a call, a return, {@code syscall} or {@code sysret}. A return is the host's
   * {@code ret}, with the guest's return address in rsi.
   */
  void write(Op op) {
    Instruction i = op.instruction;
    // iced has decoded at address 0. The target of a direct jump may lie outside the page.
    int target = (int) (block.offset + i.getNearBranch64());
    if (i.isJccShortOrNear()) {
      block.flags.require(op.flagsRead());
      branch(i.getConditionCode() - ConditionCode.O, target); // iced's order is the processor's
    } else if (op.mnemonic == Mnemonic.JRCXZ) {
      block.flags.clobber();
      x.registers(TEST, RCX, RCX);
      branch(EQUAL, target);
    } else if (i.isJmpShortOrNear()) {
      block.uncounted++;
      jump(target);
    } else if (op.mnemonic == Mnemonic.RET) {
      block.mayExit(); // also saves the flags, which the subtraction changes
      block.access(MOV, true, RSI, memory.quadword(RSP, 0, false));
      e.moveStack(i.getStackPointerIncrement());
      subtract(block.uncounted + 1);
      x.jumpIf(LESS_EQUAL, block.stubs.stopAtReturn);
      x.ret(); // the code after the call checks the target
    } else if (op.mnemonic == Mnemonic.JMP) {
      block.mayExit();
      memory.loadIntoRsi(op);
      subtract(block.uncounted + 1);
      x.jumpIf(LESS_EQUAL, block.stubs.stop);
      e.jumpToTarget(false);
    } else if (op.mnemonic == Mnemonic.CALL) {
      call(op, target);
    } else {
      changeMode(op);
    }
  }

  /**
   * Writes {@code syscall} or {@code sysret}. One stub checks whether generated code can execute
   * the instruction, and another one does so.
   */
  private void changeMode(Op op) {
    SystemCallStubs stubs = block.stubs.systemCalls;
    boolean calls = op.mnemonic == Mnemonic.SYSCALL;
    block.mayExit();
    x.call(calls ? stubs.mayCall : stubs.mayReturn);
    block.exitIf(NOT_EQUAL, Exit.INTERPRET, 0);
    e.addressInPage(RSI, block.page, block.offset + op.length);
    subtract(block.uncounted + 1);
    x.jump(calls ? stubs.calls : stubs.returns);
  }

  /**
   * Writes code that subtracts from the instructions that are left. Unlike {@link
   * BlockWriter#count}, it sets the host's flags for a test of the result.
   */
  private void subtract(int instructions) {
    x.immediate(SUB_I, Emitter.LEFT, instructions);
  }

  /**
   * Writes an unconditional jump to a target, which is a distance from the start of the page.
   * {@link BlockWriter#uncounted} must already include the present instruction.
   */
  void jump(int target) {
    if (!leadsForward(block.offset, target)) {
      block.flags.clobber();
      jumpAndCheck(target, block.uncounted, NO_CALL);
      return;
    }
    if (!fit(target)) {
      block.flags.save();
    }
    block.count(0);
    block.linkLater(x.jump(), target, block.flags.areSaved());
  }

  /**
   * Whether the code at a target can take the flags as they are, because they are exact or because
   * it ignores them.
   */
  private boolean fit(int target) {
    return block.flags.areExact() || block.loop != null && block.loop.ignoresFlagsAt(target);
  }

  /**
   * Writes a backward branch together with the comparison before it, which sets all flags and
   * cannot fault. The test for a stop comes before both, so the loop never has to save the flags.
   * If no instructions are left, a cold copy of the comparison decides whether the run stops at the
   * target or goes on after the branch.
   *
   * @param comparison writes the comparison; it is called twice
   */
  void closeLoop(Runnable comparison, Op branch, int target) {
    int condition = branch.instruction.getConditionCode() - ConditionCode.O;
    subtract(block.uncounted + 2);
    block.uncounted = 0;
    int ended = x.jumpIf(LESS_EQUAL);
    comparison.run();
    block.linkLater(x.jumpIf(condition), target, false);
    int notTaken = x.position();
    Flags flags = block.flags.copy();
    block.later(() -> {
      x.bind(ended);
      comparison.run();
      x.jumpIf(condition ^ 1, notTaken);
      block.leave(block.exits.add(Exit.STOP_AT, block.page.number, target, 0, 0, 0), flags);
    });
  }

  /**
   * Writes a conditional jump of the guest. A forward one with usable flags is a single jump of the
   * host. The others need code on the taken way, which saves the flags and, unless the jump leads
   * forward, tests for a stop.
   */
  private void branch(int condition, int target) {
    int uncounted = ++block.uncounted;
    boolean isForward = leadsForward(block.offset, target);
    if (isForward && fit(target)) {
      block.count(0);
      block.linkLater(x.jumpIf(condition), target, block.flags.areSaved());
      return;
    }
    Flags taken = block.flags.copy();
    if (target >= 0 && target <= block.offset) { // a loop, so the taken way is not cold
      memory.forgetRsi();
      int notTaken = x.jumpIf(condition ^ 1);
      taken.save();
      jumpAndCheck(target, uncounted, NO_CALL);
      x.bind(notTaken);
      return;
    }
    int site = x.jumpIf(condition);
    block.later(() -> {
      x.bind(site);
      taken.save();
      if (isForward) {
        e.add(Emitter.LEFT, -uncounted);
        block.linkLater(x.jump(), target, true);
      } else {
        jumpAndCheck(target, uncounted, NO_CALL);
      }
    });
  }

  /**
   * Writes a direct jump or call after which a run may stop. It subtracts the instructions, exits
   * if none are left, checks the page of a far target, and then jumps. Until Java links it, the
   * jump leads to the same exit. The flags must have been saved.
   *
   * @param returnsTo for a call, the offset after it, whose address is in rax; else {@link
   *     #NO_CALL}
   */
  private void jumpAndCheck(int target, int instructions, int returnsTo) {
    boolean calls = returnsTo != NO_CALL;
    boolean isFar = target < 0 || target >= Mmu.PAGE;
    subtract(instructions);
    if (!isFar && !calls) {
      int site = x.jumpIf(GREATER); // until it is linked, it leads to the exit that follows
      if (block.loop != null) {
        block.linkLater(site, target, true);
        block.loop.leave(e);
      }
      Exit kind = block.loop == null ? Exit.LINK_BACK : Exit.STOP_AT;
      e.exit(block.exits.add(kind, block.page.number, target, 0, site, 0), block.stubs.leave);
      return;
    }
    int ended = x.jumpIf(LESS_EQUAL);
    int unknown = isFar ? checkPage(target & -Mmu.PAGE, returnsTo) : ended;
    int site = x.jumpOrCall(calls);
    int exit =
        block.exits.add(
            isFar ? Exit.LINK_FAR : Exit.LINK_BACK, block.page.number, target, 0, site, 0);
    int back = x.position();
    block.later(() -> {
      x.bind(ended);
      x.bind(unknown);
      if (calls) {
        callAndReturnTo(back);
      }
      x.bind(site);
      e.exit(exit, block.stubs.leave);
    });
  }

  /**
   * Writes the check that the page at a distance from this one is still the page to which the jump
   * was linked. Until {@link CodeCache#linkFar} patches it, the check fails. Returns the site of
   * the jump that is taken if it fails.
   */
  private int checkPage(int distance, int returnsTo) {
    if (returnsTo == NO_CALL) {
      compareWithPage(distance, CodePages.NO_PAGE);
    } else {
      e.add(RAX, distance - returnsTo);
      x.memory(CMP, RAX, RBP, Context.addressField(CodePages.NO_PAGE));
    }
    return x.jumpIf(NOT_EQUAL);
  }

  /**
   * Writes code that sets ZF if the code page with the expected number lies at a distance from this
   * one in the present address space. It changes rsi.
   */
  void compareWithPage(int distance, int expected) {
    e.addressInPage(RSI, block.page, distance);
    x.memory(CMP, RSI, RBP, Context.addressField(expected));
  }

  /**
   * Writes a call of the code that follows it, which returns to {@code back}. An exit at a guest's
   * call needs that, so that the host's stack has a return address for each one of the guest.
   */
  private void callAndReturnTo(int back) {
    int site = x.call();
    x.jump(back);
    x.bind(site);
  }

  /**
   * Writes a direct or indirect call. It pushes the guest's return address, and then calls the
   * target's code. The code after the call checks that the guest has really returned there, and
   * otherwise looks the target up.
   */
  private void call(Op op, int target) {
    boolean isDirect = op.instruction.isCallNear();
    int next = block.offset + op.length;
    block.mayExit();
    if (!isDirect) {
      memory.loadIntoRsi(op);
    }
    if (!isDirect && !block.usesWindow) {
      x.memory(STORE, RSI, RBP, Context.TEMPORARY);
    }
    Address top = memory.quadword(RSP, -Long.BYTES, true);
    e.addressInPage(RAX, block.page, next);
    block.access(STORE, true, RAX, top);
    e.moveStack(-Long.BYTES);
    if (isDirect) {
      jumpAndCheck(target, block.uncounted + 1, next);
    } else {
      if (!block.usesWindow) {
        x.memory(MOV, RSI, RBP, Context.TEMPORARY);
      }
      subtract(block.uncounted + 1);
      int ended = x.jumpIf(LESS_EQUAL);
      e.jumpToTarget(true);
      int back = x.position();
      block.later(() -> {
        x.bind(ended);
        callAndReturnTo(back);
        x.jump(block.stubs.stop);
      });
    }
    block.uncounted = 0;
    e.checkTarget(block.page, next, block.stubs.lookup);
  }
}
