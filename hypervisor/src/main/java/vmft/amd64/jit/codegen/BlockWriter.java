package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.MOV;

import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import vmft.amd64.jit.memory.CodePage;
import vmft.engine.jit.memory.FaultExits;
import vmft.engine.jit.platform.X86Assembler;
import vmft.log.Invariants;

/**
 * The state that all writers of one block share, and the code of the block's exits. The package
 * defines the terms.
 *
 * <p>An exit in the middle of a block makes Java execute the present instruction again from its
 * start. So the writers have to keep these rules, which this class asserts: an instruction calls
 * {@link #mayExit} before any exit other than a fault in a window; the flags are saved at such an
 * exit; and the instruction changes no general register of the guest before its last exit. The
 * exits that stop or link at a jump or a call are different: they follow their instruction, and
 * Java continues at its target.
 */
final class BlockWriter {
  final Emitter e;
  final X86Assembler x;
  final Stubs stubs;
  final Exits exits;
  private final FaultExits faultExits;

  /**
   * The pending writers of cold code, which seldom runs and therefore lies apart from the block.
   * One writer may add another.
   */
  private final Deque<Runnable> cold = new ArrayDeque<>();

  /** The page that contains the block. */
  CodePage page;

  /** Where the guest's status flags are at the present position. */
  Flags flags;

  /**
   * The offsets of the instructions that use the TLB although the page has windows; see {@link
   * Blocks#avoided}.
   */
  BitSet avoided;

  /** The loop that contains this block, or null. */
  Loop loop;

  /** Whether the present instruction reaches memory through a window. */
  boolean usesWindow;

  /** The present instruction's offset in its page. */
  int offset;

  /**
   * The number of instructions that have retired at the present position, but that the code has not
   * yet subtracted from {@link Emitter#LEFT}. It is negative after {@link #count} has subtracted
   * some in advance.
   */
  int uncounted;

  /**
   * The bytes that a series of pushes and pops has not added to the stack pointer yet. It is 0
   * outside such a series.
   */
  int stackDebt;

  /** Whether the present instruction has already looked up an address in the TLB. */
  boolean hasTranslated;

  /**
   * The position at which the present instruction starts over after an exit. The flags are saved
   * there.
   */
  private int retry;

  /**
   * Whether the present instruction has called {@link #mayExit}, so that {@link #retry} is its own.
   */
  private boolean isReadyToExit;

  BlockWriter(Emitter e, Stubs stubs, Exits exits, FaultExits faultExits) {
    this.faultExits = faultExits;
    this.e = e;
    this.x = e.x;
    this.stubs = stubs;
    this.exits = exits;
  }

  /** Chooses the page and the loop, which may be null, for the following blocks. */
  void begin(CodePage ofBlocks, BitSet avoidedThere, Loop around) {
    check(cold.isEmpty(), "the cold code to be written before the page or the loop changes");
    page = ofBlocks;
    avoided = avoidedThere;
    loop = around;
    e.useRegisters(loop, page.usesWindows() ? stubs.translateStack : 0);
  }

  /** Starts a block at an offset in the page, with the flags as they arrive there. */
  void startBlock(int start, Flags atStart) {
    check(stackDebt == 0, "the previous block to have paid its debt to the stack pointer");
    flags = atStart;
    uncounted = 0;
    e.forgetRax();
    startInstruction(start);
  }

  /** Makes the instruction at an offset in the page the present one. */
  void startInstruction(int start) {
    offset = start;
    isReadyToExit = false;
    e.startInstruction();
  }

  private void check(boolean holds, String rule) {
    if (!holds) { // so that the usual case allocates nothing
      Invariants.check(false, "translator: expected %s; violated at offset=%d", rule, offset);
    }
  }

  /**
   * Adds a writer of cold code. It runs after the block has been written, so it must have copied
   * whatever it needs of the present instruction's state.
   */
  void later(Runnable writer) {
    cold.add(writer);
  }

  void writeColdCode() {
    while (!cold.isEmpty()) {
      cold.poll().run();
    }
  }

  /**
   * Writes code that subtracts the uncounted instructions, and {@code ahead} further ones that have
   * not retired yet. It uses {@code lea}, so the flags stay as they are.
   */
  void count(int ahead) {
    e.add(Emitter.LEFT, -(uncounted + ahead));
    uncounted = -ahead;
  }

  /**
   * Prepares the present instruction for exits: saves the flags, and notes where the instruction
   * starts over. The following code may change the host's flags.
   */
  void mayExit() {
    check(stackDebt == 0, "an exact stack pointer where an instruction may start over");
    isReadyToExit = true;
    flags.clobber();
    retry = x.position();
    hasTranslated = false;
    e.forgetRax();
  }

  /**
   * Prepares the present instruction for an access to memory. A lookup in the TLB changes the
   * host's flags and may exit. A lookup for a window does neither, so it needs no preparation.
   */
  void mayAccess() {
    if (!usesWindow) {
      mayExit();
    }
  }

  /**
   * Gives the next instruction of the host an exit for a fault, if it uses a window. This call has
   * to come right before each access to the guest's memory.
   *
   * @param lent the set of the guest's registers that have lent their home to the instruction. The
   *     exit reloads them
   */
  void mayFault(int lent) {
    if (usesWindow) {
      later(new FaultExit(this, x.position(), exit(Exit.WINDOW, 0), lent, stackDebt, flags.copy()));
    }
  }

  /**
   * Writes a load or a store of a host's register in the guest's memory, with its exit for a fault.
   */
  void access(int operation, boolean wide, int register, Address at) {
    mayFault(0);
    x.indexed(operation, wide, register, at.base(), at.index(), at.displacement());
  }

  // These records write the frequent kinds of cold code. They are not lambdas, because code from
  // Java's quick compiler C1 creates lambdas slowly.

  private record FaultExit(
      BlockWriter block, int access, int exit, int lent, int stackDebt, Flags flags)
      implements Runnable {
    @Override
    public void run() {
      // FaultExits puts two 32-bit values before the exit. This opcode makes them the constant of a
      // mov rax that never runs, so that the verifier can decode the code.
      block.x.bytes(0x48, 0xb8);
      block.faultExits.add(block.x, access);
      block.e.moveHomes(MOV, lent);
      block.e.moveStack(stackDebt); // Java needs the exact stack pointer
      block.leave(exit, flags);
    }
  }

  private record BranchExit(Emitter e, int site, int exit, int stub) implements Runnable {
    @Override
    public void run() {
      e.x.bind(site);
      e.exit(exit, stub);
    }
  }

  private record LinkExit(BlockWriter block, int site, int target, boolean saved)
      implements Runnable {
    @Override
    public void run() {
      block.x.bind(site);
      int outside = site;
      if (block.loop != null) {
        block.loop.leave(block.e);
        outside = block.x.jump();
      }
      block.leaveToLink(block.page, outside, target, saved);
    }
  }

  /**
   * Directs a jump to an offset in the same page. Within a loop, {@link CodeCache} binds it when it
   * translates the loop's next block. Any other jump leads to an exit at first, and Java links it
   * when the guest takes it.
   *
   * @param saved whether the flags are saved at the jump
   */
  void linkLater(int site, int target, boolean saved) {
    if (loop != null && loop.at(target) != null) {
      loop.links.add(new Loop.Link(site, target, saved));
    } else {
      later(new LinkExit(this, site, target, saved));
    }
  }

  /**
   * Writes a return to Java through an existing exit. It first saves flags that are not exact, and
   * undoes a loop's choice of registers.
   */
  void leave(int exit, Flags atExit) {
    if (!atExit.areExact()) {
      atExit.save();
    }
    if (loop != null) {
      loop.leave(e);
    }
    e.exit(exit, atExit.areSaved() ? stubs.leave : stubs.leaveUnsaved);
  }

  /**
   * Writes a new exit at which Java links the jump at a site to an offset in a page. The caller
   * leads the jump here, with all instructions counted and the usual homes. The start of a dropped
   * block becomes such a jump, too.
   *
   * @param saved whether the flags are in the context, and not in the host's flags
   */
  void leaveToLink(CodePage in, int site, int target, boolean saved) {
    e.exit(
        exits.add(saved ? Exit.LINK : Exit.LINK_UNSAVED, in.number, target, 0, site, 0),
        saved ? stubs.leave : stubs.leaveUnsaved);
  }

  /** Records a new exit at the present instruction, and returns its number. It writes no code. */
  int exit(Exit kind, int detail) {
    check(!e.hasChangedGuest(), "an instruction to change no register before its last exit");
    if (kind == Exit.WINDOW) {
      check(page.usesWindows(), "an access to a window only in code for windows");
    } else {
      check(isReadyToExit, "mayExit before an exit");
      check(flags.areSaved(), "saved flags at an exit");
    }
    return exits.add(kind, page.number, offset, uncounted, retry, detail);
  }

  /**
   * Writes a conditional jump to a new exit at the present instruction. The exit's code is cold.
   */
  void exitIf(int condition, Exit kind, int detail) {
    int exit = exit(kind, detail);
    int site = x.jumpIf(condition);
    int stub =
        kind == Exit.READ_MISS
            ? stubs.readMiss
            : kind == Exit.WRITE_MISS ? stubs.writeMiss : stubs.leave;
    later(new BranchExit(e, site, exit, stub));
  }

  /** Writes an unconditional exit, so that the interpreter executes the present instruction. */
  void interpret() {
    mayExit();
    e.exit(exit(Exit.INTERPRET, 0), stubs.leave);
  }
}
