package vmft.amd64.jit;

import com.github.icedland.iced.x86.Mnemonic;
import vmft.amd64.Bits;
import vmft.amd64.LocalApic;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.amd64.jit.codegen.CodeCache;
import vmft.amd64.jit.codegen.CodeCache.Entry;
import vmft.amd64.jit.codegen.Exit;
import vmft.amd64.jit.codegen.Exits;
import vmft.amd64.jit.codegen.LookedUp;
import vmft.amd64.jit.isa.InstructionSet;
import vmft.amd64.jit.isa.Interpreter;
import vmft.amd64.jit.isa.Op;
import vmft.amd64.jit.isa.OpDecoder;
import vmft.amd64.jit.memory.Access;
import vmft.amd64.jit.memory.CodePage;
import vmft.amd64.jit.memory.Contexts;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Fault;
import vmft.amd64.jit.memory.Mmu;
import vmft.amd64.jit.memory.X87Loan;
import vmft.engine.jit.Observer;
import vmft.engine.jit.memory.Payoff;

/**
 * Runs generated code and handles its exits: fills the TLB, has blocks translated and linked, and
 * hands instructions to the interpreter.
 *
 * <p>Where a run stops must not affect the guest. So a run that stops at a jump does so before it
 * translates the target's address, which may set an accessed bit.
 */
final class Executor {
  /** Where a step of the executor has ended. */
  enum Outcome {
    /** The run cannot stop here. */
    GOES_ON,
    /** The same, but after an instruction that a debugger may want to see. */
    INTERPRETED,
    MAY_STOP,
    HALTED,
    PAUSED,
    /** The next instruction has a debugger's breakpoint. */
    BREAKPOINT,
    TRIPLE_FAULT
  }

  /** One hart: its registers, and what executes its instructions. */
  record Hart(Cpu cpu, Interpreter interpreter, LocalApic apic) {}

  /** A position that no code has, and an exit that no jump has. */
  private static final int NONE = 0;

  private final Contexts contexts;
  private final Mmu mmu;
  private final OpDecoder decoder;
  private final CodeCache cache;
  private final Exits exits;
  private final Observer observer;

  /** Whether the interpreter executes all instructions. */
  private final boolean interprets;

  /** Whether {@code pause} lets another hart run. */
  private final boolean pauses;

  /** How often runs have to stop at the head of a loop before it gets code of its own. */
  private final int hot;

  private Cpu cpu;
  private Interpreter interpreter;
  private LocalApic apic;

  /** Instructions that all harts have retired. */
  long count;

  // Where generated code continues, if the code has not changed meanwhile
  private int continuation = NONE;
  private int uncounted;
  private LookedUp lookedUp = LookedUp.NOTHING;
  private int codeVersion;

  /** The loan that the code at the continuation may rely on. */
  private X87Loan loan = X87Loan.NONE;

  final SlowPaths slowPaths = new SlowPaths(System.nanoTime());

  // Of a step that is timed: when and how generated code has returned, and what the interpreter has
  // executed
  private boolean isTimed;
  private long returnedAt;
  private Exit timedExit;
  private Op interpreted;

  Executor(
      Contexts contexts,
      Mmu mmu,
      OpDecoder decoder,
      CodeCache cache,
      Observer observer,
      boolean interprets,
      boolean pauses,
      int hot) {
    this.hot = hot;
    this.interprets = interprets;
    this.pauses = pauses;
    this.contexts = contexts;
    this.mmu = mmu;
    this.decoder = decoder;
    this.cache = cache;
    this.exits = cache.exits;
    this.observer = observer;
  }

  /** Starts a run. */
  void begin(Hart hart) {
    cpu = hart.cpu;
    interpreter = hart.interpreter;
    apic = hart.apic;
    continuation = NONE;
    contexts.select(cpu);
  }

  /**
   * Makes some progress.
   *
   * @param end the count from which on generated code returns at each place to stop
   */
  Outcome advance(long end) {
    isTimed = slowPaths.isDue();
    long start = isTimed ? System.nanoTime() : 0;
    returnedAt = start;
    timedExit = null;
    interpreted = null;
    Outcome outcome = proceed(end);
    if (isTimed) {
      slowPaths.add(timedExit, interpreted, start, returnedAt, System.nanoTime());
    }
    return outcome;
  }

  private Outcome proceed(long end) {
    contexts.windows.settle(contexts.current());
    int position = codeVersion == contexts.codeVersion() ? continuation : NONE;
    continuation = NONE;
    if (cpu.get(Reg.SHADOW) == 0 && interpreter.isInterrupted()) {
      return entered(interpreter.takeInterrupt());
    }
    try {
      if (interprets || interpreter.isRequired() || observer.isSlow()) {
        return step();
      }
      if (position != NONE && loan != X87Loan.NONE && !renewLoan()) {
        position = NONE;
      }
      cpu.setField(Cpu.END, end);
      cpu.setField(Cpu.LEFT, end - count + (position == NONE ? 0 : uncounted));
      cpu.setField(Cpu.PENDING, apic.pending() == LocalApic.NONE ? 0 : 1);
      cpu.setField(Cpu.OTHER_CONTEXT, cpu.has(Reg.EFER, Bits.EFER_SCE) ? contexts.otherBase() : 0);
      cpu.setField(Cpu.EXIT_ADDRESS, position == NONE ? cpu.get(Reg.RIP) : expectedInRsi());
      cpu.trimCalls();
      cache.run(cpu, position == NONE ? cache.stubs.lookup : position);
      int exit = lastExit();
      if (isTimed) {
        returnedAt = System.nanoTime();
        timedExit = exits.kind(exit);
      }
      loan = interpreter.x87.endLoan();
      count = end - cpu.field(Cpu.LEFT) + exits.uncounted(exit);
      return handle(exit, count >= end);
    } catch (Fault fault) {
      return entered(interpreter.raise(fault));
    }
  }

  private boolean renewLoan() {
    X87Loan possible = interpreter.x87.possibleLoan();
    if (possible.covers(loan)) {
      interpreter.x87.beginLoan(possible);
    }
    return possible.covers(loan);
  }

  /** Where generated code has left. */
  int lastExit() {
    return (int) cpu.field(Cpu.EXIT);
  }

  /** See {@link Exits#lookedUp}. An entry from the jump cache expects its address. */
  private long expectedInRsi() {
    return lookedUp.valueOfRsi(cpu, contexts.current());
  }

  /** The hart has entered a handler, or has failed to. */
  private Outcome entered(boolean succeeded) {
    count++;
    contexts.select(cpu);
    return succeeded ? Outcome.MAY_STOP : Outcome.TRIPLE_FAULT;
  }

  private Outcome continueAt(int position, int uncountedThere) {
    continuation = position;
    uncounted = uncountedThere;
    lookedUp = LookedUp.NOTHING;
    codeVersion = contexts.codeVersion();
    return Outcome.GOES_ON;
  }

  /**
   * @param isDue whether no instructions are left
   */
  private Outcome handle(int exit, boolean isDue) {
    Exit kind = exits.kind(exit);
    CodePage page = contexts.codePages.get(exits.page(exit));
    long pc =
        page == null
            ? cpu.field(Cpu.EXIT_ADDRESS)
            : contexts.current().addressOf(page) + exits.offset(exit);
    cpu.set(Reg.RIP, pc);
    return switch (kind) {
      case STOP -> Outcome.MAY_STOP;
      case STOP_AT -> stopAtLoop(page);
      case WINDOW -> missInWindow(exit, page);
      case LOOKUP -> lookUp(pc);
      case READ_MISS -> miss(exit, page, Access.READ);
      case WRITE_MISS -> miss(exit, page, Access.WRITE);
      case CLOCK -> readClock(exit);
      case INTERPRET -> interpret(exit, page);
      case X87 -> lend(exit);
      case LINK -> link(exit, page, Entry.SAVED_FLAGS);
      case LINK_UNSAVED -> link(exit, page, Entry.UNSAVED_FLAGS);
      case LINK_BACK -> isDue ? stopAtLoop(page) : link(exit, page, Entry.SAVED_FLAGS);
      case LINK_FAR -> isDue ? Outcome.MAY_STOP : linkFar(exit, codeAt(pc));
      case CROSSING -> cross(exit, page);
    };
  }

  // Blocks

  private Outcome stopAtLoop(CodePage page) {
    cache.sample(page, offset(), hot);
    return Outcome.MAY_STOP;
  }

  /** Where there is no RAM, the guest would read ones, which are no instruction. */
  private CodePage codeAt(long address) {
    CodePage page = mmu.codeAt(address);
    Fault.requireDefined(page != null);
    return page;
  }

  private int offset() {
    return (int) cpu.get(Reg.RIP) & Mmu.PAGE - 1;
  }

  /**
   * Finds or translates the block at rip, and lets a jump lead there.
   *
   * @param exit of that jump, or {@link #NONE}
   * @return {@link #NONE} if only the interpreter can execute its first instruction
   */
  private int block(CodePage page, Entry entry, int exit) {
    int position = cache.find(page, offset(), entry);
    if (position != NONE) {
      if (exit != NONE) {
        cache.link(exits.position(exit), position);
      }
      return position;
    }
    boolean crosses =
        Mmu.PAGE - offset() < Op.MAX_BYTES && decoder.decode(page.physical + offset()) == null;
    CodePage rest = crosses ? nextPage() : null;
    if (crosses && rest == null) {
      return NONE;
    }
    return cache.translate(
        page, offset(), rest, entry, exit == NONE ? 0 : cache.siteForNewCode(exit));
  }

  /** The page after that of rip; null if finding it has outdated code, as when both are one. */
  private CodePage nextPage() {
    int version = contexts.codeVersion();
    CodePage next = codeAt(cpu.get(Reg.RIP) - offset() + Mmu.PAGE);
    return version == contexts.codeVersion() ? next : null;
  }

  private Outcome lookUp(long pc) {
    CodePage page = codeAt(pc);
    int position = block(page, Entry.UNCHECKED, NONE);
    if (position == NONE) {
      return step();
    }
    contexts.current().jumps().remember(pc, page, cache.address(position));
    return continueAt(position, 0);
  }

  /** Java enters code with both kinds of flags, so any entry will do for that. */
  private Outcome link(int exit, CodePage page, Entry entry) {
    int position = block(page, entry, exit);
    return position == NONE ? step() : continueAt(position, 0);
  }

  private Outcome linkFar(int exit, CodePage page) {
    int position = block(page, Entry.SAVED_FLAGS, NONE);
    if (position == NONE) {
      return step();
    }
    cache.linkFar(exits.position(exit), page, position);
    return continueAt(position, 0);
  }

  private Outcome cross(int exit, CodePage page) {
    CodePage rest = nextPage();
    if (rest == null) {
      return step();
    }
    if (rest.number != exits.detail(exit)) {
      cache.redirect(
          exits.position(exit), cache.translate(page, offset(), rest, Entry.SAVED_FLAGS, 0));
    }
    return continueAt(exits.position(exit), 0);
  }

  // Single instructions

  private Outcome miss(int exit, CodePage page, Access type) {
    int version = contexts.codeVersion();
    long address = cpu.field(Cpu.EXIT_ADDRESS);
    int result = mmu.fill(address, exits.detail(exit), type);
    if (version != contexts.codeVersion()) {
      return step();
    }
    return switch (result) {
      case Mmu.FILLED -> continueAt(exits.position(exit), exits.uncounted(exit));
      case Mmu.UNCACHED -> interpret(exit, page);
      default -> entered(interpreter.raise(new Fault(Fault.PAGE, result, address)));
    };
  }

  /** Executes a reading of the clock that generated code could not answer, without decoding it. */
  private Outcome readClock(int exit) {
    int length = exits.detail(exit);
    interpreter.readTime(length == Exit.RDTSC_BYTES ? Mnemonic.RDTSC : Mnemonic.RDTSCP);
    cpu.set(Reg.RIP, cpu.get(Reg.RIP) + length);
    count++;
    continueAt(exits.next(exit), exits.uncountedAtNext(exit));
    return Outcome.INTERPRETED;
  }

  /**
   * Lets an instruction start over with the loan that it needs, if the guest's masks allow that.
   */
  private Outcome lend(int exit) {
    loan = X87Loan.of(exits.detail(exit));
    return interpreter.x87.possibleLoan().covers(loan)
        ? continueAt(exits.position(exit), exits.uncounted(exit))
        : step();
  }

  /** The interpreter fills the window with what the instruction needs. */
  private Outcome missInWindow(int exit, CodePage page) {
    contexts.current().charge(Payoff.SIGNAL);
    mmu.beginFilling();
    try {
      return interpret(exit, page);
    } finally {
      if (!mmu.endFilling()) {
        cache.onUselessFault(page, exits.offset(exit));
      }
    }
  }

  /** Executes the instruction of an exit, and returns into its block if possible. */
  private Outcome interpret(int exit, CodePage page) {
    long pc = cpu.get(Reg.RIP);
    Op op = decoder.decodeOften(page.physical + offset());
    if (op == null || observer.breaksAt(pc)) {
      return step();
    }
    continueAt(NONE, exits.uncountedAtNext(exit));
    lookedUp = exits.lookedUp(exit);
    Outcome outcome = execute(op);
    continuation =
        cpu.get(Reg.RIP) == pc + op.length && outcome == Outcome.INTERPRETED
            ? exits.next(exit)
            : NONE;
    return outcome;
  }

  /** Fetches the instruction at rip, and executes it. */
  private Outcome step() {
    long pc = cpu.get(Reg.RIP);
    if (observer.breaksAt(pc)) {
      return Outcome.BREAKPOINT;
    }
    interpreter.checkBreakpoints();
    long physical = fetch(pc);
    Op op = decoder.decodeOften(physical);
    return execute(op != null ? op : decoder.decodeAcross(physical, fetch(pc + Mmu.room(pc))));
  }

  private long fetch(long address) {
    long physical = mmu.physical(address, Access.FETCH);
    Fault.requireDefined(mmu.isRam(physical));
    return physical;
  }

  private Outcome execute(Op op) {
    long pc = cpu.get(Reg.RIP);
    if (isTimed) {
      interpreted = op;
    }
    Fault trap = interpreter.execute(op);
    count++;
    if (op.kind == InstructionSet.Kind.INTERPRETED) {
      contexts.select(cpu);
    }
    if (trap != null) {
      return entered(interpreter.raise(trap));
    }
    if (op.mnemonic == Mnemonic.HLT) {
      return interpreter.isInterrupted() ? Outcome.MAY_STOP : Outcome.HALTED;
    }
    if (op.mnemonic == Mnemonic.PAUSE && pauses) {
      return Outcome.PAUSED;
    }
    long next = cpu.get(Reg.RIP);
    boolean isFurtherOn = (next ^ pc) >>> PageEntry.PAGE_SHIFT == 0 && next > pc;
    return isFurtherOn && !op.isAlwaysAStop() ? Outcome.INTERPRETED : Outcome.MAY_STOP;
  }
}
