package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.MOV;

import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import vmft.amd64.jit.memory.CodePage;
import vmft.engine.jit.memory.FaultExits;
import vmft.engine.jit.platform.X86Assembler;
import vmft.log.Invariants;

/** The state of the block that is being written, and its exits. */
final class BlockWriter {
  final Emitter e;
  final X86Assembler x;
  final Stubs stubs;
  final Exits exits;
  private final FaultExits faultExits;

  /** Writers of code that seldom runs, and so lies apart. One may add another. */
  private final Deque<Runnable> cold = new ArrayDeque<>();

  CodePage page;
  Flags flags;

  /** See {@link Blocks#avoided}. */
  BitSet avoided;

  /** To which the block belongs, or null. */
  Loop loop;

  /** Whether the present instruction reaches memory through a window. */
  boolean usesWindow;

  /** Of the present instruction in its page. */
  int offset;

  /** Instructions that have retired at this place, but that the code has not subtracted yet. */
  int uncounted;

  /** Bytes that a run of pushes or pops has not added to the stack pointer yet. */
  int stackDebt;

  /** Whether the present instruction has looked into the TLB. */
  boolean hasTranslated;

  /** Where the present instruction starts over, with saved flags. */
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

  /** The following blocks belong to this page. */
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

  void later(Runnable writer) {
    cold.add(writer);
  }

  void writeColdCode() {
    while (!cold.isEmpty()) {
      cold.poll().run();
    }
  }

  /** Subtracts all instructions so far, and so many more. Leaves the flags alone. */
  void count(int ahead) {
    e.add(Emitter.LEFT, -(uncounted + ahead));
    uncounted = -ahead;
  }

  /** Starts an instruction that may exit. It may change no register before its last exit. */
  void mayExit() {
    check(stackDebt == 0, "an exact stack pointer where an instruction may start over");
    isReadyToExit = true;
    flags.clobber();
    retry = x.position();
    hasTranslated = false;
    e.forgetRax();
  }

  /** Starts an instruction that accesses memory. Windows need no saved flags. */
  void mayAccess() {
    if (!usesWindow) {
      mayExit();
    }
  }

  /**
   * Has to come right before each access to the guest's memory.
   *
   * @param lent the guest's registers that have lent their home to the instruction
   */
  void mayFault(int lent) {
    if (usesWindow) {
      later(new FaultExit(this, x.position(), exit(Exit.WINDOW, 0), lent, stackDebt, flags.copy()));
    }
  }

  /** Loads or stores a register. */
  void access(int operation, boolean wide, int register, Address at) {
    mayFault(0);
    x.indexed(operation, wide, register, at.base(), at.index(), at.displacement());
  }

  // The frequent kinds of cold code. They are no lambdas, which Java's quick compiler creates
  // slowly.

  private record FaultExit(
      BlockWriter block, int access, int exit, int lent, int stackDebt, Flags flags)
      implements Runnable {
    @Override
    public void run() {
      block.x.bytes(0x48, 0xb8); // mov rax, which never runs. It keeps the two words from decoders
      block.faultExits.add(block.x, access);
      block.e.moveHomes(MOV, lent);
      block.e.moveStack(stackDebt);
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

  /** Lets a jump lead to an offset in the page, as soon as that has code. */
  void linkLater(int site, int target, boolean saved) {
    if (loop != null && loop.at(target) != null) {
      loop.links.add(new Loop.Link(site, target, saved));
    } else {
      later(new LinkExit(this, site, target, saved));
    }
  }

  /** Returns to Java, with these flags. */
  void leave(int exit, Flags atExit) {
    if (!atExit.areExact()) {
      atExit.save();
    }
    if (loop != null) {
      loop.leave(e);
    }
    e.exit(exit, atExit.areSaved() ? stubs.leave : stubs.leaveUnsaved);
  }

  /** Returns to Java, which lets the jump at a site lead to an offset in a page. */
  void leaveToLink(CodePage in, int site, int target, boolean saved) {
    e.exit(
        exits.add(saved ? Exit.LINK : Exit.LINK_UNSAVED, in.number, target, 0, site, 0),
        saved ? stubs.leave : stubs.leaveUnsaved);
  }

  /** Returns the number of a new exit at the present instruction. */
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

  void exitIf(int condition, Exit kind, int detail) {
    int exit = exit(kind, detail);
    int site = x.jumpIf(condition);
    int stub =
        kind == Exit.READ_MISS
            ? stubs.readMiss
            : kind == Exit.WRITE_MISS ? stubs.writeMiss : stubs.leave;
    later(new BranchExit(e, site, exit, stub));
  }

  /** Leaves the present instruction to the interpreter. */
  void interpret() {
    mayExit();
    e.exit(exit(Exit.INTERPRET, 0), stubs.leave);
  }
}
