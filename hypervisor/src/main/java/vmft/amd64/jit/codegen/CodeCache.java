package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.RBP;

import com.github.icedland.iced.x86.Instruction;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import vmft.amd64.jit.isa.Host;
import vmft.amd64.jit.isa.InstructionSet.Kind;
import vmft.amd64.jit.isa.Op;
import vmft.amd64.jit.isa.OpDecoder;
import vmft.amd64.jit.memory.CodePage;
import vmft.amd64.jit.memory.CodePages;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Contexts;
import vmft.amd64.jit.memory.Cpu;
import vmft.engine.jit.CodeSpace;
import vmft.engine.jit.Observer;
import vmft.engine.jit.memory.FaultExits;
import vmft.engine.jit.platform.NativeMemory;
import vmft.engine.jit.platform.X86Assembler;
import vmft.linux.Native;

/**
 * The owner of all generated code. It finds blocks, has missing ones translated, links them, and
 * drops them.
 */
public final class CodeCache implements Host, CodePages.Owner {
  /** An upper limit for the size of the code that enters a block or a loop. */
  private static final int SMALL_BYTES = 1024;

  /** The number of useless faults in windows after which an instruction uses the TLB instead. */
  private static final int MAX_FAULTS = 4;

  /**
   * The ways in which code can arrive at a block. They differ in where the flags are, and in
   * whether the target is certain.
   */
  public enum Entry {
    SAVED_FLAGS,
    UNSAVED_FLAGS,
    /**
     * The jump cache has guessed this block. The flags are saved, and the entry compares the target
     * in rsi with the block's address.
     */
    UNCHECKED
  }

  public final Stubs stubs;
  public final Exits exits = new Exits();
  private final NativeMemory code;
  private final X86Assembler x;
  private final Emitter e;
  private final CodeSpace space;
  private final FaultExits faultExits;
  private final BlockWriter writer;
  private final Translator translator;
  private final CodeListener listener;
  private final Contexts contexts;
  private final List<Cpu> harts;

  /** The blocks of each page, indexed by {@link CodePage#number}. */
  private final Blocks[] pages = new Blocks[CodePages.MAX_PAGES];

  /**
   * The position of the code for each single instruction that the host has executed for the
   * interpreter.
   */
  private final Map<Instruction, Integer> steps = new HashMap<>();

  /**
   * The lane of {@link CodeSpace} to which new blocks go. It follows the call depth of the code
   * that ran last.
   */
  private int lane;

  public CodeCache(
      NativeMemory code,
      Contexts contexts,
      OpDecoder decoder,
      Observer observer,
      HostModel model,
      CodeListener listener,
      List<Cpu> harts) {
    this.code = code;
    this.contexts = contexts;
    this.listener = listener;
    this.harts = harts;
    x = new X86Assembler(code.bytes());
    e = new Emitter(x);
    stubs = new Stubs(e);
    listener.written(code.bytes(), 0, stubs.end, false);
    space = new CodeSpace(code, x, stubs.end);
    faultExits = new FaultExits(space.half);
    writer = new BlockWriter(e, stubs, exits, faultExits);
    translator = new Translator(writer, decoder, observer, model, harts.size() > 1);
  }

  /** Fills the code generator's parts of a new context. */
  public void prepare(Context context) {
    Flags.fillTables(context);
    context.bytes.putLong(FaultExits.TABLE_FIELD, faultExits.address());
    context.bytes.putLong(FaultExits.CODE_FIELD, code.address());
  }

  public long address(int position) {
    return code.address() + position;
  }

  /**
   * Whether there may be no room for another block. The caller then has to {@link #clear} the
   * cache.
   */
  public boolean isFull() {
    return space.isFull() || exits.isFull() || contexts.codePages.isFull();
  }

  /** Drops all code except the stubs. It also has to be called before the first use. */
  public void clear() {
    listener.clearing(code.bytes());
    space.clear();
    exits.clear();
    faultExits.clear();
    steps.clear();
    Arrays.fill(pages, null);
    contexts.codePages.clear();
    contexts.forgetJumps(address(stubs.unknownTarget));
    clearCalls();
  }

  private void clearCalls() {
    harts.forEach(cpu -> cpu.clearCalls(address(stubs.unknownReturn)));
  }

  /** Runs generated code until it exits. */
  public void run(Cpu cpu, int position) {
    run(cpu, position, stubs.enter);
    contexts.returnedIn(cpu.field(Cpu.CONTEXT));
    lane = cpu.depth() & CodeSpace.LANES - 1;
  }

  private void run(Cpu cpu, int position, int entry) {
    cpu.setField(Cpu.CONTEXT, contexts.current().base);
    Native.run(address(entry), cpu.address, address(position));
  }

  // Blocks

  private Blocks blocksOf(CodePage page) {
    if (pages[page.number] == null) {
      pages[page.number] = new Blocks();
    }
    return pages[page.number];
  }

  /**
   * Returns the position of an entry to the block at an offset, or 0 if there is no such block. An
   * entry that needs code of its own is written on first use.
   */
  public int find(CodePage page, int offset, Entry entry) {
    Block block = blocksOf(page).get(offset, entry != Entry.UNSAVED_FLAGS);
    if (block == null) {
      return 0;
    }
    if (block.entries[entry.ordinal()] == 0) {
      boolean converts = entry == Entry.UNSAVED_FLAGS && block.needsFlags;
      block.entries[entry.ordinal()] =
          entry != Entry.UNCHECKED && !converts
              ? block.start
              : writeApart(
                  page.usesWindows(),
                  () -> {
                    writeEntry(page, offset, entry);
                    x.jump(block.start);
                  });
      block.getsUnsavedFlags |= entry == Entry.UNSAVED_FLAGS && !converts;
      block.getsSavedFlags |= entry != Entry.UNSAVED_FLAGS;
    }
    return block.entries[entry.ordinal()];
  }

  /** Writes the code that turns an arrival into one with saved flags at the right address. */
  private void writeEntry(CodePage page, int offset, Entry entry) {
    if (entry == Entry.UNSAVED_FLAGS) {
      Flags.store(x);
    } else if (entry == Entry.UNCHECKED) {
      e.checkTarget(page, offset, stubs.unknownTarget);
    }
  }

  /** Runs a writer in the area for cold code, and returns the position of what it has written. */
  private int writeApart(boolean usesWindows, Runnable action) {
    int[] range = new int[2];
    space.writeApart(() -> {
      range[0] = x.position();
      action.run();
      range[1] = x.position();
    });
    listener.written(code.bytes(), range[0], range[1], usesWindows);
    return range[0];
  }

  /**
   * Translates a block, and returns the position of the requested entry. Code for the TLB saves the
   * flags at each access, so it gets only one version, which starts with saved flags.
   *
   * @param rest the page in which the first instruction continues, or null
   * @param site a jump that is to lead to that entry, or 0
   */
  public int translate(CodePage page, int offset, CodePage rest, Entry entry, int site) {
    Blocks blocks = blocksOf(page);
    writer.begin(page, blocks.avoided, null);
    int first = space.begin(lane, translator.read(offset, rest, blocks.starts) + SMALL_BYTES, site);
    boolean needsFlags = translator.needsFlags();
    boolean saved = entry != Entry.UNSAVED_FLAGS || needsFlags && !page.usesWindows();
    if (saved) {
      writeEntry(page, offset, entry);
    }
    Block block = new Block(offset, translator.end(), x.position(), needsFlags);
    block.entries[entry.ordinal()] = first;
    block.getsSavedFlags = saved;
    block.getsUnsavedFlags = !saved;
    finish(first, offset, translator.write(saved));
    blocks.add(block, saved);
    if (!needsFlags || !page.usesWindows()) {
      blocks.share(block, !saved);
    }
    if (rest != null) {
      blocks.isEntangled = true;
      blocksOf(rest).isEntangled = true;
    }
    return first;
  }

  /**
   * Ends the block that has just been written: writes its cold code, and shows both parts to the
   * listener.
   */
  private void finish(int first, int offset, boolean withOpenJump) {
    space.end(withOpenJump, contexts.current().addressOf(writer.page) + offset);
    int end = x.position();
    writeApart(writer.page.usesWindows(), writer::writeColdCode);
    listener.written(code.bytes(), first, end, writer.page.usesWindows());
  }

  /**
   * Returns the site of the jump that leads to an exit, whose target is about to be translated.
   *
   * <p>A block that ends with a branch has a conditional jump and then an unconditional one, and
   * only the latter can be replaced by new code. So if the guest takes the conditional jump at the
   * end of a lane, this inverts its condition and swaps the two targets. The way that the guest
   * takes first then needs no jump.
   */
  public int siteForNewCode(int exit) {
    int branch = exits.position(exit);
    int jump = branch + Integer.BYTES + 1;
    int opcode = code.bytes().get(branch - 1) & 0xff;
    if (!space.isOpen(lane, jump) || opcode >> 4 != 8 || exits.position(exit + 1) != jump) {
      return branch;
    }
    code.bytes().put(branch - 1, (byte) (opcode ^ 1));
    link(branch, jump + Integer.BYTES + code.bytes().getInt(jump));
    exits.move(exit + 1, branch);
    return jump;
  }

  /**
   * Notes that a slice has ended at an exit. Returns whether all code should be dropped and
   * translated again, so that the code in use lies close together.
   */
  public boolean needsRelayout(int exit) {
    return space.needsRelayout(exits.position(exit));
  }

  /** Patches the jump at a site so that it leads to a position. */
  public void link(int site, int position) {
    patch(site, position - site - Integer.BYTES);
  }

  /**
   * Patches a jump to another page, and the check before it, which from now on expects this page at
   * the target's address.
   */
  public void linkFar(int site, CodePage page, int position) {
    patch(site - JumpCode.FIELD_TO_JUMP, Context.addressField(page.number));
    link(site, position);
  }

  /**
   * Writes 32 bits of code, unless they are there already. A store to code slows the host down even
   * if it changes nothing.
   */
  private void patch(int position, int word) {
    if (code.bytes().getInt(position) != word) {
      code.bytes().putInt(position, word);
    }
  }

  /** Overwrites the five bytes at a position with a jump to a target. */
  public void redirect(int position, int target) {
    listener.redirecting(position);
    code.bytes().put(position, (byte) 0xe9);
    link(position + 1, target);
  }

  // Dropping blocks

  @Override
  public boolean dropBlocks(CodePage page, int offset, int length) {
    Blocks blocks = blocksOf(page);
    List<Block> outdated = blocks.covering(offset, length);
    if (blocks.isEntangled
        || isFull()
        || outdated.stream().anyMatch(block -> block.getsSavedFlags && block.getsUnsavedFlags)) {
      return false;
    }
    drop(page, outdated);
    blocks.update(page);
    return !page.translated.isEmpty();
  }

  /**
   * Drops blocks of a page. The start of each becomes a jump to an exit, so that code which is
   * linked to it has it translated again.
   */
  private void drop(CodePage page, List<Block> outdated) {
    for (Block block : outdated) {
      blocksOf(page).remove(block);
      boolean saved = block.getsSavedFlags;
      redirect(
          block.start,
          writeApart(
              page.usesWindows(),
              () -> writer.leaveToLink(page, block.start + 1, block.offset, saved)));
    }
    x.flush();
    clearCalls(); // the host's return addresses lead into the middle of blocks
    contexts.outdateCode();
  }

  /**
   * Notes that an instruction has faulted in a window, and that no page could be mapped for it.
   * After {@link #MAX_FAULTS}, its blocks are dropped and their new code uses the TLB for it.
   */
  public void onUselessFault(CodePage page, int offset) {
    Blocks blocks = blocksOf(page);
    if (blocks.countFault(offset) >= MAX_FAULTS) {
      List<Block> outdated = blocks.covering(offset, 1);
      blocks.isEntangled |= outdated.stream().anyMatch(block -> !block.needsFlags);
      blocks.avoided.set(offset);
      drop(page, outdated);
    }
  }

  // Loops

  /**
   * Notes that a run has stopped at the target of a backward jump. If that happens often, the
   * {@link Loop} there is translated again, and the old blocks at its head jump to the new code.
   *
   * @param hotLoopStops the number of stops that makes a loop hot
   */
  public void sample(CodePage page, int head, int hotLoopStops) {
    Blocks blocks = blocksOf(page);
    if (!page.usesWindows() || blocks.countSample(head) != hotLoopStops) {
      return;
    }
    writer.begin(page, blocks.avoided, null);
    Loop loop = new Loop(head, translator::loopCandidate);
    if (!loop.gains()) {
      return;
    }
    blocks.isEntangled = true;
    writer.begin(page, blocks.avoided, loop);
    for (Block block : blocks.covering(head, 1)) {
      if (block.offset == head) {
        int first = space.begin(lane, SMALL_BYTES, 0);
        loop.enter(e);
        loop.links.push(new Loop.Link(x.jump(), head, block.getsSavedFlags));
        finish(first, head, true);
        redirect(block.start, first);
        block.from = Math.min(block.from, loop.from());
        block.to = Math.max(block.to, loop.to());
      }
    }
    translate(loop);
  }

  /** Translates the blocks of a loop, until each jump within it has a target. */
  private void translate(Loop loop) {
    Map<Integer, Integer> positions = new HashMap<>();
    while (!loop.links.isEmpty()) {
      Loop.Link link = loop.links.pop();
      Integer known = positions.get(Blocks.key(link.target(), link.saved()));
      if (known != null) {
        link(link.site(), known);
        continue;
      }
      int first = space.begin(lane, translator.read(link.target(), null, loop.labels), link.site());
      positions.put(Blocks.key(link.target(), link.saved()), first);
      if (!translator.needsFlags()) {
        positions.put(Blocks.key(link.target(), !link.saved()), first);
      }
      boolean withOpenJump = translator.write(link.saved());
      if (!loop.links.isEmpty() && loop.links.peekLast().site() + Integer.BYTES == x.position()) {
        loop.links.push(loop.links.removeLast()); // the last jump's target comes next
      }
      finish(first, link.target(), withOpenJump);
    }
  }

  // The interpreter's host

  @Override
  public void execute(Op op, Cpu cpu) {
    int position =
        steps.computeIfAbsent(
            HostCode.plain(op, new Address(RBP, 0)),
            plain -> writeApart(false, () -> translator.writeStep(op)));
    run(cpu, position, op.kind == Kind.INTEGER ? stubs.enterLight : stubs.enterStep);
  }

  @Override
  public ByteBuffer buffers() {
    return contexts.current().bytes;
  }

  /** Lets the listener check the remaining code before the engine closes. */
  public void showRest() {
    listener.clearing(code.bytes());
  }

  public void close() {
    space.close();
    faultExits.free();
    exits.free();
  }
}
