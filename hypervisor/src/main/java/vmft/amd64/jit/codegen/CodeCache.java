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
import vmft.engine.jit.platform.NativeCall;
import vmft.engine.jit.platform.NativeMemory;
import vmft.engine.jit.platform.X86Assembler;

/** All generated code: finds blocks, has missing ones translated, links them, and drops them. */
public final class CodeCache implements Host, CodePages.Owner {
  /**
   * More than the code before a block or a loop needs, or that of one instruction for the
   * interpreter.
   */
  private static final int SMALL_BYTES = 1024;

  /** After so many useless faults in windows, an instruction uses the TLB. */
  private static final int MAX_FAULTS = 4;

  /** How code arrives at a block. */
  public enum Entry {
    SAVED_FLAGS,
    UNSAVED_FLAGS,
    /** From the jump cache: with saved flags, and a target in rsi that may be another. */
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

  /** By {@link CodePage#number}. */
  private final Blocks[] pages = new Blocks[CodePages.MAX_PAGES];

  /** The code of single instructions for the interpreter. */
  private final Map<Instruction, Integer> steps = new HashMap<>();

  /** Where new blocks go: the lane of the code that has run last. */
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

  /** Whether the next instruction may not get its code. */
  public boolean isFull() {
    return space.isFull() || exits.isFull() || contexts.codePages.isFull();
  }

  /** Drops all code. Has to come before the first use, too. */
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
    NativeCall.enter(cpu.address, address(position), address(entry));
  }

  // Blocks

  private Blocks blocksOf(CodePage page) {
    if (pages[page.number] == null) {
      pages[page.number] = new Blocks();
    }
    return pages[page.number];
  }

  /** The position of an entry to a block; 0 if there is no block. */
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

  private void writeEntry(CodePage page, int offset, Entry entry) {
    if (entry == Entry.UNSAVED_FLAGS) {
      Flags.store(x);
    } else if (entry == Entry.UNCHECKED) {
      e.checkTarget(page, offset, stubs.unknownTarget);
    }
  }

  /** Returns the position of the code. */
  private int writeApart(boolean usesWindows, Runnable action) {
    int[] range = new int[2];
    space.writeApart(
        () -> {
          range[0] = x.position();
          action.run();
          range[1] = x.position();
        });
    listener.written(code.bytes(), range[0], range[1], usesWindows);
    return range[0];
  }

  /**
   * Translates a block. Returns the position of the entry that it starts with. Code for the TLB
   * saves flags all the time, so one version with saved flags is enough.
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

  private void finish(int first, int offset, boolean withOpenJump) {
    space.end(withOpenJump, contexts.current().addressOf(writer.page) + offset);
    int end = x.position();
    writeApart(writer.page.usesWindows(), writer::writeColdCode);
    listener.written(code.bytes(), first, end, writer.page.usesWindows());
  }

  /**
   * Returns the site of the jump to an exit whose target is to be translated. If that is a branch
   * at the end of a lane, it swaps its target with the jump behind it, which new code can replace.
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

  /** A slice has ended at an exit. Returns whether all code should be dropped for its layout. */
  public boolean needsRelayout(int exit) {
    return space.needsRelayout(exits.position(exit));
  }

  /** Lets a jump lead to a position. */
  public void link(int site, int position) {
    patch(site, position - site - Integer.BYTES);
  }

  /** The same for a jump to another page, which first checks that it is this one. */
  public void linkFar(int site, CodePage page, int position) {
    patch(site - JumpCode.FIELD_TO_JUMP, Context.addressField(page.number));
    link(site, position);
  }

  /** Code that has changed is slow to run, so this avoids a change. */
  private void patch(int position, int word) {
    if (code.bytes().getInt(position) != word) {
      code.bytes().putInt(position, word);
    }
  }

  /** Lets the block at a position continue in another one. */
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

  /** Whatever leads to these blocks has them translated again. */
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
    clearCalls(); // returns lead into the middle of blocks
    contexts.outdateCode();
  }

  /** An instruction has failed in a window, and filling that will not help. */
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
   * A run has stopped at a backward jump.
   *
   * @param hotLoopStops how often that has to happen before the loop gets code of its own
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
        loop.links.push(loop.links.removeLast()); // so that its target follows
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

  /** Lets the listener see the code that is left. */
  public void showRest() {
    listener.clearing(code.bytes());
  }

  public void close() {
    space.close();
    faultExits.free();
    exits.free();
  }
}
