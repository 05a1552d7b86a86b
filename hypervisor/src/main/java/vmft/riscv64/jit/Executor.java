package vmft.riscv64.jit;

import vmft.engine.jit.Observer;
import vmft.engine.jit.memory.Payoff;
import vmft.engine.jit.memory.Ram;
import vmft.engine.jit.platform.NativeMemory;
import vmft.engine.jit.platform.X86Assembler;
import vmft.linux.Native;
import vmft.riscv64.jit.codegen.CodeCache;
import vmft.riscv64.jit.codegen.CodeGenerator;
import vmft.riscv64.jit.codegen.Exit;
import vmft.riscv64.jit.codegen.PageLink;
import vmft.riscv64.jit.codegen.RoundingCode;
import vmft.riscv64.jit.codegen.Scout;
import vmft.riscv64.jit.codegen.Stubs;
import vmft.riscv64.jit.codegen.SystemCode;
import vmft.riscv64.jit.isa.Csrs;
import vmft.riscv64.jit.isa.Instruction;
import vmft.riscv64.jit.isa.Interpreter;
import vmft.riscv64.jit.isa.Interpreter.Next;
import vmft.riscv64.jit.isa.Mmu;
import vmft.riscv64.jit.isa.Trap;
import vmft.riscv64.jit.isa.Traps;
import vmft.riscv64.jit.memory.Access;
import vmft.riscv64.jit.memory.AddressSpaces;
import vmft.riscv64.jit.memory.Form;
import vmft.riscv64.jit.memory.Hart;
import vmft.riscv64.jit.memory.Mstatus;
import vmft.riscv64.jit.memory.Privilege;

/**
 * Runs generated code, and handles its exits: fills the TLB, translates and links blocks, and hands
 * instructions to the interpreter.
 *
 * <p>Where a run stops must not affect the guest. So a run that stops at a jump does so before it
 * translates the target's address, which may set an accessed bit.
 */
final class Executor {
  /** A position that no code has: do not run any. */
  private static final int NONE = 0;

  /** Misses of jumps between pages until one of them is linked to its present target. */
  private static final int RELINK_AFTER = 32;

  private static final int RELINK_CONTESTED_AFTER = 512;

  /** Exits without a retired instruction that no guest causes. An instruction needs a few. */
  private static final int MAX_IDLE_EXITS = 1000;

  private final Hart hart;
  private final Ram ram;
  private final Csrs csrs;
  private final AddressSpaces spaces;
  private final Mmu mmu;
  private final WindowFiller filler;
  private final Scout scout;
  private final Traps traps;
  private final Interpreter interpreter;
  private final NativeMemory code;
  private final Stubs stubs;
  private final CodeCache cache;
  private final CodeGenerator generator; // null to interpret everything
  private final SimpleRun simple; // only without a generator
  private final Observer observer;
  private final Runnable atExit;

  private Next outcome;
  private long jumpedTo; // where the last stop was, or -1 if that is unknown
  private int continuation = NONE;
  private int dropsAtStop;
  private Trap trap; // at the present pc, not taken yet
  private long lastCount = -1;
  private int idleExits; // at that count

  /**
   * @param atExit called at each exit of generated code, when the count is exact
   */
  Executor(
      Hart hart,
      Ram ram,
      Csrs csrs,
      AddressSpaces spaces,
      Mmu mmu,
      Traps traps,
      Interpreter interpreter,
      NativeMemory code,
      Stubs stubs,
      CodeCache cache,
      CodeGenerator generator,
      SimpleRun simple,
      Observer observer,
      Runnable atExit) {
    this.hart = hart;
    this.ram = ram;
    this.csrs = csrs;
    this.mmu = mmu;
    this.traps = traps;
    this.interpreter = interpreter;
    this.code = code;
    this.stubs = stubs;
    this.cache = cache;
    this.generator = generator;
    this.simple = simple;
    this.observer = observer;
    this.atExit = atExit;
    this.spaces = spaces;
    filler = new WindowFiller(hart, ram, csrs.pmp, spaces, cache);
    scout = new Scout(hart, ram, mmu);
    hart.set(Hart.FAULT_EXITS, cache.faultExits.address());
    hart.set(Hart.JAVA_MXCSR, RoundingCode.mxcsr(0));
    RoundingCode.fillTables(hart);
    hart.set(Hart.CODE_BASE, code.address());
    hart.set(Hart.RELINK_COUNTDOWN, RELINK_AFTER);
  }

  /**
   * A slice has ended.
   *
   * @param hot slices that have to end at a loop before it gets code of its own
   */
  void sample(int hot) {
    if (cache.space.needsRelayout(continuation)) {
      cache.clear();
      continuation = NONE;
    }
    if (spaces.sliceEnded()) {
      continuation = NONE;
    }
    cache.select(spaces.form());
    if (jumpedTo >= 0
        && continuation != NONE
        && !cache.full()
        && cache.countSample(jumpedTo) == hot) {
      generator.translateLoop(jumpedTo, hart.pc());
    }
  }

  /** The pc, the registers or the address space have changed since the last run. */
  void forgetContinuation() {
    continuation = NONE;
    trap = null;
  }

  /** A jump at which the run has stopped must not read its register again. */
  void registersChanged() {
    continuation = NONE;
  }

  /** Windows have been paused. */
  void leaveWindow() {
    spaces.select();
    continuation = NONE;
  }

  /** Memory may have changed, so an instruction that was about to trap is tried again. */
  void forgetTrap() {
    trap = null;
  }

  /** Changes whenever generated code must not go on where it has left. */
  private int drops() {
    return cache.drops() + spaces.losses();
  }

  /** Forgets everything that depends on the past. */
  void reset() {
    forgetContinuation();
    mmu.reset();
    hart.set(Hart.RELINK_COUNTDOWN, RELINK_AFTER);
  }

  /** Runs until something has to be decided. pc and count are exact then. */
  Next run() {
    if (trap != null) {
      traps.raise(trap.cause, trap.value);
      trap = null;
      return observer.steps() ? Next.OBSERVED : Next.INSTRUCTION;
    }
    int position = continuation;
    if (position == NONE || dropsAtStop != drops()) {
      position = jumpToPc();
    }
    continuation = NONE;
    try {
      while (generator == null && position != NONE) {
        position = interpretNext();
      }
      if (position != NONE && observer.isSlow()) {
        position = lookup();
      }
      while (position != NONE) {
        position = handle(enter(position));
      }
      return outcome;
    } catch (Trap raised) {
      trap(raised);
      return outcome;
    }
  }

  /**
   * Interprets the next instructions. It finds their page in the same table as generated code
   * would.
   */
  private int interpretNext() {
    atExit.run();
    long pc = hart.pc();
    int fetch = hart.fetchEntry(pc);
    boolean known =
        hart.get(fetch) == (pc & -4096) && hart.get(fetch + 24) == hart.get(Hart.CONTEXT);
    if (!known) {
      return lookup();
    }
    long physical = ram.physical((int) (pc - hart.get(fetch + 8)));
    return simple.run(physical) ? jumpToPc() : interpret(physical, true);
  }

  private void rememberPage(long pc, long delta, long table) {
    int fetch = hart.fetchEntry(pc);
    hart.set(fetch, pc & -4096);
    hart.set(fetch + 8, delta);
    hart.set(fetch + 16, table);
    hart.set(fetch + 24, hart.get(Hart.CONTEXT));
  }

  /** The instruction at the pc raises an exception. */
  private int trap(Trap raised) {
    trap = raised;
    outcome = Next.TRAP;
    return NONE;
  }

  /**
   * @param fault as {@link Mmu} returns it
   */
  private int fault(long fault, long address) {
    return trap(new Trap((int) ~fault, address));
  }

  private int jumpToPc() {
    hart.set(Hart.EXIT_RAX, hart.pc());
    return stubs.jump;
  }

  /** Runs generated code; returns the position of the words that describe its exit. */
  private int enter(int position) {
    spaces.settleWindows();
    int privilege = hart.privilege();
    hart.set(Hart.PENDING, csrs.pending() != 0 ? Mstatus.SIE : 0);
    hart.set(Hart.FLOAT_MODE, csrs.floatMode());
    hart.set(Hart.MXCSR, RoundingCode.mxcsr(csrs.roundingMode()));
    Native.run(code.address(), hart.address + Hart.RBP, code.address() + position);
    if (hart.privilege() != privilege) {
      spaces.unparked();
    }
    csrs.addCollectedFlags(RoundingCode.guestFlags((int) hart.get(Hart.MXCSR)));
    return (int) (hart.get(Hart.EXIT) - code.address());
  }

  private int word(int position) {
    return code.bytes().getInt(position);
  }

  /** Returns where to continue. */
  private int handle(int exit) {
    int word = word(exit + Exit.KIND);
    Exit kind = Exit.of(word);
    int count = Exit.count(word);
    hart.set(Hart.LEFT, hart.get(Hart.LEFT) - count);
    atExit.run();
    if (kind == Exit.SYSTEM && readTime(word(exit + Exit.ALTERNATIVE))) {
      return exit + word(exit + Exit.CODE);
    }
    cache.select(spaces.form());
    if (isStuck()) {
      // A fault of the engine. It ends this replica and not the guest, because the other replica
      // has other caches and may get further.
      throw new IllegalStateException(
          String.format("engine: no progress at count %d, pc 0x%x", hart.count(), hart.pc()));
    }
    if (kind == Exit.LOOKUP) {
      hart.set(Hart.PC, hart.get(Hart.EXIT_RAX));
      return lookup();
    }
    if (kind == Exit.STALE) {
      return replaced((int) (hart.get(Hart.EXIT_RAX) - code.address()) - X86Assembler.CALL_BYTES);
    }
    int offset = word(exit + Exit.OFFSET);
    long physical = ram.physical(offset);
    hart.set(Hart.PC, hart.get(Hart.DELTA) + offset);
    int target = exit + word(exit + Exit.CODE);
    switch (kind) {
      case LIMIT_INDIRECT:
        jumpedTo = -1;
        hart.set(Hart.PC, hart.get(Hart.EXIT_RAX) & -2);
        return stop(target);
      case LIMIT:
        jumpedTo = ram.contains(physical) ? physical : -1; // another page may lie anywhere
        return stop(target);
      case LINK:
        return link(target, physical);
      case LINK_PAGES:
        hart.set(Hart.PC, hart.get(Hart.EXIT_RAX) & -2);
        return linkPages(new PageLink(code.bytes(), exit));
      case BRANCH:
        return linkBranch(
            target, count, word(exit + Exit.ALTERNATIVE), offset, Exit.accessSize(word) != 0);
      case SYSTEM:
        return system(word(exit + Exit.ALTERNATIVE), target);
      case WINDOW:
        return missInWindow(physical, count, target);
      default:
        break;
    }
    if (kind == Exit.INTERPRET) {
      return interpret(physical);
    }
    return miss(kind, exit, physical, Exit.accessSize(word), count, target);
  }

  /**
   * Executes an instruction if it reads the time, and returns whether it has retired. Half of a
   * live server's exits are such reads.
   */
  private boolean readTime(int word) {
    if (!SystemCode.readsTime(word) || !csrs.readTime(word >> 7 & 31)) {
      return false;
    }
    hart.set(Hart.LEFT, hart.get(Hart.LEFT) - 1);
    return true;
  }

  /** Whether exits follow each other without an end, so that no stop would ever be reached. */
  private boolean isStuck() {
    long count = hart.count();
    idleExits = count == lastCount ? idleExits + 1 : 0;
    lastCount = count;
    return idleExits > MAX_IDLE_EXITS;
  }

  /** Makes the remains of replaced code jump to the new code, for callers that are still linked. */
  private int replaced(int block) {
    int offset = cache.offsetOfDropped(block);
    hart.set(Hart.PC, hart.get(Hart.DELTA) + offset);
    int drops = drops();
    Form form = spaces.form();
    int position = lookup();
    boolean same = drops == drops() && form == spaces.form();
    if (position != NONE && same && position == cache.find(ram.physical(offset))) {
      generator.redirect(block, position);
    }
    return position;
  }

  private int stop(int target) {
    continuation = target;
    dropsAtStop = drops();
    outcome = Next.MAY_STOP;
    return NONE;
  }

  /** The instruction at the pc accesses a page that the TLB lacks. */
  private int miss(Exit kind, int exit, long physical, int size, int count, int retry) {
    long address = hart.get(Hart.EXIT_RAX);
    int drops = drops();
    Access type = kind == Exit.LOAD || kind == Exit.LOAD_GROUP ? Access.LOAD : Access.STORE;
    // Only the host knows when it protects pages. So this comes first, and the access starts over.
    if (type == Access.STORE && mmu.unprotect(address, size)) {
      return retry(retry, count);
    }
    if (kind == Exit.LOAD_GROUP || kind == Exit.STORE_GROUP) {
      if (Mmu.spansPages(address, size)) {
        if (cache.full()) {
          return interpret(physical); // the next lookup clears the cache
        }
        // If only the TLB has missed, the code exists.
        int position = word(exit + Exit.ALTERNATIVE);
        if (position == 0) {
          position = generator.translateUngrouped(physical, scout.start());
          code.bytes().putInt(exit + Exit.ALTERNATIVE, position);
        }
        return position;
      }
      // The whole group lies in one page, so translating its first access is enough.
      Instruction first = cache.decode(cache.word(physical));
      address = hart.x(first.rs1()) + first.imm();
      size = first.op().accessSize();
    }
    long result = mmu.fill(address, size, type);
    if (result == 0 && drops == drops()) {
      return retry(retry, count);
    }
    // The address of a cache block is not the one that a fault reports.
    boolean block = size == Interpreter.CACHE_BLOCK_BYTES;
    return result == 0 || result == Mmu.UNCACHED || block
        ? interpret(physical)
        : fault(result, address);
  }

  /** The instruction at the pc has not reached its page through the window. */
  private int missInWindow(long physical, int count, int retry) {
    Instruction access = cache.decode(cache.word(physical));
    Access type = access.needsWritePermission() ? Access.STORE : Access.LOAD;
    long base = hart.x(access.rs1());
    long address = access.op() == Instruction.Op.ATOMIC ? base : base + access.imm();
    long last = address + access.accessSize() - 1;
    boolean spans = Mmu.spansPages(address, access.accessSize());
    int drops = drops();
    spaces.payoff().charge(Payoff.SIGNAL);
    // Only the interpreter walks for two pages, because it knows in which order they fault.
    long result = spans ? 0 : mmu.translate(address, type, hart.privilege());
    if (result < 0) {
      return fault(result, address);
    }
    if (!spaces.form().contains(base) || !spans && !filler.mayMap(address, type)) {
      cache.avoidWindow(physical);
    } else if (filler.map(address, type)
        && (!spans || filler.map(last, type))
        && drops == drops()) {
      return retry(retry, count);
    }
    return interpret(physical);
  }

  /** Returns into a block, which counts its instructions again when it ends. */
  private int retry(int position, int count) {
    hart.set(Hart.LEFT, hart.get(Hart.LEFT) + count);
    return position;
  }

  private int link(int site, long physical) {
    // The target may have changed since the jump was translated, and continue in another page now.
    return cache.mayTranslate(physical) ? generator.link(site, physical, scout.start()) : lookup();
  }

  private int linkBranch(int site, int count, int from, int target, boolean back) {
    if (!cache.full()) {
      return retry(generator.linkBranch(site, count, from, target, back, scout.start()), count);
    }
    boolean mayStop = back || (from ^ target) >>> 12 != 0;
    return mayStop && hart.get(Hart.LEFT) <= 0 ? stop(NONE) : lookup();
  }

  private int linkPages(PageLink link) {
    // Processes with different targets would take the link from each other again and again.
    hart.set(Hart.RELINK_COUNTDOWN, link.isLinked() ? RELINK_CONTESTED_AFTER : RELINK_AFTER);
    if (!link.isLinked()) {
      generator.postpone(link);
    }
    long delta = hart.get(Hart.DELTA);
    Form form = spaces.form();
    int drops = drops();
    int position = lookup();
    if (position >= stubs.end && drops == drops() && form == spaces.form()) {
      long next = hart.get(Hart.DELTA);
      generator.linkPages(link, (int) (hart.pc() - next), next - delta, position);
    }
    return position;
  }

  /** Finds or generates the code at the pc, and enters it into the jump cache. */
  private int lookup() {
    if (cache.full()) {
      // The logger is loaded here, because most guests end before.
      System.getLogger(Executor.class.getName())
          .log(
              System.Logger.Level.DEBUG,
              "generated code has filled its cache at instruction {0}",
              hart.count());
      cache.clear();
    }
    long pc = hart.pc();
    spaces.runsAt(pc);
    cache.select(spaces.form());
    long physical = mmu.fetch(pc);
    if (physical < 0 && observer.breaksAt(pc)) { // gdb lets its calls return to the stack
      outcome = Next.OBSERVED;
      return NONE;
    }
    if (physical < 0) {
      return fault(physical, pc);
    }
    boolean translatable = mmu.translatable(physical);
    long delta = pc - (int) (physical - ram.base);
    if (generator == null && translatable) {
      rememberPage(pc, delta, 0);
    }
    int position = translatable ? translated(physical, pc) : NONE;
    if (position == NONE) {
      return interpret(physical, translatable);
    }
    long context = hart.get(Hart.CONTEXT);
    hart.set(Hart.DELTA, delta);
    int jump = hart.jumpEntry(pc);
    hart.set(jump, pc);
    hart.set(jump + 8, code.address() + position);
    hart.set(jump + 16, delta);
    hart.set(jump + 24, context);
    rememberPage(pc, delta, cache.tableAddress(physical));
    spaces.codePages().add(cache.tableNumber(physical), delta);
    return position;
  }

  private int translated(long physical, long pc) {
    if (generator == null || observer.interprets(physical)) {
      return NONE;
    }
    if (!cache.crosses(physical)) {
      int position = cache.find(physical);
      return position != 0 ? position : generator.translate(physical, scout.start());
    }
    int losses = spaces.losses();
    long next = mmu.fetch(pc + 2);
    if (next < 0 || !mmu.translatable(next) || losses != spaces.losses()) {
      return NONE; // the interpreter raises the fault, and enters nothing into the jump cache
    }
    int word = ram.half(physical) | ram.half(next) << 16;
    int position = cache.findCrossing(physical, next, word);
    return position != 0 ? position : generator.translateCrossing(physical, word, scout.start());
  }

  /** Executes the instruction at the pc. */
  private int interpret(long physical) {
    return interpret(physical, mmu.translatable(physical));
  }

  private int interpret(long physical, boolean translatable) {
    if (observer.breaksAt(hart.pc())) {
      outcome = Next.OBSERVED;
      return NONE;
    }
    int word;
    if (cache.crosses(physical) || !translatable && cache.isLong(physical)) {
      long rest = mmu.fetch(hart.pc() + 2);
      if (rest < 0) {
        return fault(rest, hart.pc() + 2);
      }
      word = ram.half(physical) | ram.half(rest) << 16;
    } else {
      word = cache.word(physical);
    }
    return execute(word);
  }

  /**
   * Reads neither the guest's code nor the jump cache, which are seldom in the host's caches.
   *
   * @param next the code for the following instruction
   */
  private int system(int word, int next) {
    long following = hart.pc() + Instruction.lengthOf(word);
    long context = hart.get(Hart.CONTEXT);
    int position = execute(word);
    boolean goesOn =
        position != NONE && hart.pc() == following && hart.get(Hart.CONTEXT) == context;
    return goesOn ? next : position;
  }

  private int execute(int word) {
    if (word == Interpreter.ECALL && hart.privilege() == Privilege.USER) {
      return trap(new Trap(Trap.ECALL, 0)); // to throw it takes longer than most system calls
    }
    Instruction instruction = cache.decodeOften(word);
    long following = hart.pc() + instruction.length();
    long page = hart.pc() & -4096;
    outcome = interpreter.execute(instruction);
    if (outcome == Next.INSTRUCTION || outcome == Next.MAY_STOP) {
      traps.takeInterrupt();
      boolean isFurtherOn = hart.pc() >= following && (hart.pc() & -4096) == page;
      if (hart.get(Hart.LEFT) > 0 || outcome == Next.INSTRUCTION && isFurtherOn) {
        if (!observer.isSlow() && !observer.isTouched()) {
          return jumpToPc();
        }
        outcome = Next.OBSERVED;
        return NONE;
      }
      outcome = Next.MAY_STOP;
    }
    return NONE;
  }
}
