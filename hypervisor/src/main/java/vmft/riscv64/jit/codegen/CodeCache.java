package vmft.riscv64.jit.codegen;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import vmft.engine.jit.CodeSpace;
import vmft.engine.jit.Observer;
import vmft.engine.jit.memory.FaultExits;
import vmft.engine.jit.memory.Ram;
import vmft.engine.jit.platform.NativeMemory;
import vmft.engine.jit.platform.X86Assembler;
import vmft.riscv64.jit.isa.Csrs;
import vmft.riscv64.jit.isa.Instruction;
import vmft.riscv64.jit.isa.Instruction.Op;
import vmft.riscv64.jit.isa.Interpreter;
import vmft.riscv64.jit.isa.Mmu;
import vmft.riscv64.jit.memory.AddressSpaces;
import vmft.riscv64.jit.memory.CodePages;
import vmft.riscv64.jit.memory.Form;
import vmft.riscv64.jit.memory.Hart;

/**
 * Generated code by physical address. It stays until the guest or a device changes an instruction
 * in its page; then all code of the page is dropped. Memory of dropped code is not reused until the
 * whole cache is cleared.
 */
public final class CodeCache implements Mmu.CodeWatch {
  private static final int PAGE = 4096;
  private static final int SLOTS = PAGE / 2;
  private static final int LAST_SLOT = SLOTS - 1;
  private static final int TABLE_BYTES = SLOTS * 4;
  private static final int DECODED_BITS = 13;
  private static final int FORMS = Form.values().length;

  /** Each takes about 64 bytes of the Java heap until the cache is cleared. */
  private static final int MAX_DROPPED = 1 << 19;

  /** Instructions per block. */
  private static final int MAX_BLOCK = 100;

  /**
   * The number of instructions from which on a branch ends the block, so that other ways can join
   * it.
   */
  private static final int ENOUGH = 20;

  /** Writes to data beside code are slow, so after so many a page has to earn its code again. */
  private static final int MAX_HARMLESS_WRITES = 256;

  /** A page that does gets twice as many writes the next time, so many times at most. */
  private static final int MAX_PATIENCE = 6;

  /** A page with generated code. */
  private static final class Page {
    final int number;
    final BitSet covered = new BitSet(SLOTS);

    /** The page's code for each {@link Form}, or null where it has none. */
    final Code[] forms = new Code[FORMS];

    /** One bit for each 64 bytes whose accesses use the TLB in every form. */
    long checked;

    /** Writes that have changed no instruction. */
    int harmlessWrites;

    /** Whether an instruction of another page ends in this one. */
    boolean entered;

    Page(int number) {
      this.number = number;
    }
  }

  /** A page's code of one form. */
  private static final class Code {
    final int table;

    /** The instruction at the end that continues in another page, and its code. */
    int crossingWord;

    int crossingCode;

    /** How often a slice has ended at each slot. */
    final Map<Integer, Integer> samples = new HashMap<>();

    Code(int table) {
      this.table = table;
    }
  }

  private final Hart hart;
  private final Ram ram;
  private final AddressSpaces.Contexts contexts;
  private final List<AddressSpaces> spaces = new ArrayList<>();
  private final X86Assembler x;
  private final Stubs stubs;
  private final NativeMemory code;
  private final Observer observer;
  private final NativeMemory tables;

  public final FaultExits faultExits;
  public final CodeSpace space;

  /** The offset in RAM of each block that has been dropped, by the position of its code. */
  private final Map<Integer, Integer> dropped = new HashMap<>();

  private final Page[] pages;
  private final int[] tableOf;
  private final byte[] patience;

  /** Recent instructions by a hash of their words, so that changed code needs no notice. */
  private final Instruction[] decoded = new Instruction[1 << DECODED_BITS];

  /** The block that is being read. */
  private final Instruction[] read = new Instruction[MAX_BLOCK];

  private int tablesUsed;
  private int drops;
  private boolean cryptography;
  private Form form = Form.CHECKED;

  /**
   * @param hart any of the machine's: they have one instruction set
   */
  public CodeCache(
      Hart hart,
      Ram ram,
      AddressSpaces.Contexts contexts,
      NativeMemory code,
      X86Assembler x,
      Stubs stubs,
      Observer observer) {
    this.hart = hart;
    this.ram = ram;
    this.contexts = contexts;
    this.code = code;
    this.x = x;
    this.stubs = stubs;
    this.observer = observer;
    pages = new Page[(int) (ram.size / PAGE)];
    tableOf = new int[FORMS * pages.length];
    patience = new byte[pages.length];
    space = new CodeSpace(code, x, stubs.end);
    tables = NativeMemory.huge(Math.min(tableOf.length + 3, CodePages.MAX_PAGES) * TABLE_BYTES);
    try {
      faultExits = new FaultExits(space.half);
    } catch (RuntimeException e) {
      tables.free();
      throw e;
    }
    clear();
  }

  /** Lets one more hart run the code. */
  public void add(AddressSpaces hart) {
    spaces.add(hart);
    hart.forgetCode(code.address() + stubs.unknownReturn);
  }

  /** Drops all code. */
  public void clear() {
    drops++;
    Arrays.fill(pages, null);
    Arrays.fill(decoded, null);
    Arrays.fill(tableOf, 0);
    Arrays.fill(patience, (byte) 0);
    tables.discard(); // to zeros
    tablesUsed = 1; // a table of 0 means none
    space.clear();
    faultExits.clear();
    dropped.clear();
    contexts.reset();
    spaces.forEach(hart -> hart.forgetCode(code.address() + stubs.unknownReturn));
  }

  public boolean full() {
    return space.isFull()
        || (tablesUsed + 2) * TABLE_BYTES > tables.bytes().capacity()
        || dropped.size() > MAX_DROPPED
        || contexts.exhausted();
  }

  /** Changes whenever code is dropped. */
  public int drops() {
    return drops;
  }

  @Override
  public boolean isCode(long physical) {
    return pages[number(physical)] != null;
  }

  private int number(long physical) {
    return (int) (physical - ram.base >>> 12);
  }

  private static int slot(long physical) {
    return (int) (physical & PAGE - 1) >> 1;
  }

  private Page page(long physical) {
    int number = number(physical);
    if (pages[number] == null) {
      pages[number] = new Page(number);
      for (AddressSpaces hart : spaces) {
        hart.protect(physical & -PAGE);
      }
    }
    return pages[number];
  }

  /** Chooses the form of the code that is found and added from now on. */
  public void select(Form next) {
    form = next;
  }

  Form form() {
    return form;
  }

  private Code code(long physical) {
    Code[] forms = page(physical).forms;
    if (forms[form.ordinal()] == null) {
      int index = FORMS * number(physical) + form.ordinal();
      if (tableOf[index] == 0) {
        tableOf[index] = tablesUsed++ * TABLE_BYTES;
      }
      forms[form.ordinal()] = new Code(tableOf[index]);
    }
    return forms[form.ordinal()];
  }

  /** Returns the code of the page at an address in the present form, or null if there is none. */
  private Code existing(long physical) {
    Page page = pages[number(physical)];
    return page == null ? null : page.forms[form.ordinal()];
  }

  /** Address of the table with the page's code by halfword, for {@link Stubs#jump}. */
  public long tableAddress(long physical) {
    return tables.address() + code(physical).table;
  }

  /** Identifies the page and the present form, until the cache is cleared. */
  public int tableNumber(long physical) {
    return code(physical).table / TABLE_BYTES;
  }

  /** Position of the code for an instruction that lies within its page, or 0. */
  public int find(long physical) {
    Code found = existing(physical);
    return found == null ? 0 : find(found.table, physical);
  }

  private int find(int table, long physical) {
    return tables.bytes().getInt(table + 4 * slot(physical));
  }

  public void add(long physical, int position) {
    tables.bytes().putInt(code(physical).table + 4 * slot(physical), position);
  }

  /** Whether the access at this address uses the window. */
  boolean usesWindow(long physical) {
    return form != Form.CHECKED && (page(physical).checked & line(physical)) == 0;
  }

  /** The access at this address has reached what no window has, and probably will again. */
  public void avoidWindow(long physical) {
    Page page = page(physical);
    page.checked |= line(physical);
    drops++;
    drop(page, form.ordinal());
  }

  private static long line(long physical) {
    return 1L << (physical & PAGE - 1) / 64;
  }

  /** Whether there may be a block that starts here. */
  public boolean mayTranslate(long physical) {
    return !full() && !crosses(physical) && !observer.interprets(physical);
  }

  /** Whether this address holds the first half of an instruction that ends in another page. */
  public boolean crosses(long physical) {
    return slot(physical) == LAST_SLOT && isLong(physical);
  }

  public boolean isLong(long physical) {
    return Instruction.lengthOf(ram.half(physical)) == 4;
  }

  /** Finds code as {@link #find} does, for an instruction whose second half is at {@code next}. */
  public int findCrossing(long physical, long next, int word) {
    page(next).entered = true;
    Code found = code(physical);
    return found.crossingWord == word ? found.crossingCode : 0;
  }

  void addCrossing(long physical, int word, int position) {
    page(physical).covered.set(LAST_SLOT);
    code(physical).crossingWord = word;
    code(physical).crossingCode = position;
  }

  /** The instruction at this address, which lies within its page. */
  public int word(long physical) {
    int word = ram.half(physical);
    return Instruction.lengthOf(word) == 4 ? word | ram.half(physical + 2) << 16 : word;
  }

  /** Makes the instructions of {@code Cryptography} legal. */
  public void addCryptography() {
    cryptography = true;
    clear();
  }

  public boolean hasCryptography() {
    return cryptography;
  }

  boolean hasExtensions() {
    return Csrs.hasExtensions(hart);
  }

  /** Decodes a word through a cache, for instructions that are interpreted repeatedly. */
  public Instruction decodeOften(int word) {
    int index = word * 0x9e3779b9 >>> Integer.SIZE - DECODED_BITS;
    Instruction known = decoded[index];
    if (known == null || known.word() != word) {
      known = decode(word);
      decoded[index] = known;
    }
    return known;
  }

  /** Decodes an instruction, which is illegal if the hart lacks its extension. */
  public Instruction decode(int word) {
    boolean extensions = hasExtensions();
    return extensions && spaces.size() > 1 && Interpreter.isPause(word)
        ? new Instruction(Op.SYSTEM, 0, 0, 0, word, 4, word)
        : Instruction.decode(word, extensions, cryptography);
  }

  /**
   * Reads the block at this address, along the branches that the scout takes. It ends at a jump, at
   * what only the interpreter executes, at the page's end, or at known code.
   */
  Block block(long physical, Scout scout) {
    int table = code(physical).table;
    BitSet covered = page(physical).covered;
    int size = 0;
    BitSet taken = new BitSet();
    long end = (physical | PAGE - 1) + 1;
    long at = physical;
    while (at < end && size < MAX_BLOCK && !crosses(at)) {
      boolean known = covered.get(slot(at)) && find(table, at) != 0;
      if (at != physical && (known || observer.interprets(at))) {
        break;
      }
      Instruction instruction = decode(word(at));
      read[size++] = instruction;
      covered.set(slot(at), slot(at) + instruction.length() / 2);
      boolean takes = scout.pass(instruction, at);
      if (takes) {
        taken.set(size - 1);
      }
      at += takes ? instruction.imm() : instruction.length();
      Op op = instruction.op();
      boolean interpreted =
          op == Op.ILLEGAL
              || op == Op.SYSTEM
                  && !StatusCode.knows(instruction)
                  && !RoundingCode.knows(instruction);
      boolean jumps = op == Op.JAL || op == Op.JALR || takes && instruction.mayStop();
      if (jumps || interpreted || op.isBranch() && (size >= ENOUGH || scout.isLost())) {
        break;
      }
    }
    Instruction[] block = new Instruction[size];
    System.arraycopy(read, 0, block, 0, size);
    return new Block(block, taken);
  }

  /** Reads the instructions from here on that a loop may have. */
  List<Instruction> loop(long physical) {
    Page page = page(physical);
    List<Instruction> found = new ArrayList<>();
    long at = physical;
    while (number(at) == page.number
        && found.size() < Loop.MAX_SIZE
        && !crosses(at)
        && !observer.interprets(at)) {
      found.add(decode(word(at)));
      at += found.getLast().length();
    }
    return found;
  }

  /** Marks instructions that generated code depends on. */
  void cover(long physical, int length) {
    page(physical).covered.set(slot(physical), slot(physical) + length / 2);
  }

  /**
   * Notes that a slice has ended at a jump to this address.
   *
   * @return how often that has happened there
   */
  public int countSample(long physical) {
    Code found = existing(physical);
    return found == null ? 0 : found.samples.merge(slot(physical), 1, Integer::sum);
  }

  @Override
  public void written(long physical, int size) {
    Page page = pages[number(physical)];
    if (page == null) {
      return;
    }
    boolean hit = page.entered && slot(physical) == 0;
    for (int slot = slot(physical); slot <= slot(physical + size - 1) && !hit; slot++) {
      hit = page.covered.get(slot);
    }
    if (hit) {
      drop(page);
    } else if (++page.harmlessWrites == MAX_HARMLESS_WRITES << patience[page.number]) {
      patience[page.number] = (byte) Math.min(patience[page.number] + 1, MAX_PATIENCE);
      drop(page);
    }
  }

  /** A device or a loader has written to RAM. */
  public void hostWrote(long physical, long length) {
    for (int i = number(physical); length > 0 && i <= number(physical + length - 1); i++) {
      if (pages[i] != null) {
        drop(pages[i]);
      }
    }
  }

  private void drop(Page page) {
    drops++;
    for (int i = 0; i < FORMS; i++) {
      drop(page, i);
    }
    for (int other = 0; page.entered && other < pages.length; other++) {
      for (int i = 0; pages[other] != null && i < FORMS; i++) {
        dropCrossing(pages[other], i);
      }
    }
    pages[page.number] = null;
  }

  private void drop(Page page, int ofForm) {
    if (page.forms[ofForm] == null) {
      return;
    }
    int table = page.forms[ofForm].table;
    for (int slot = page.covered.nextSetBit(0);
        slot >= 0;
        slot = page.covered.nextSetBit(slot + 1)) {
      redirect(tables.bytes().getInt(table + 4 * slot), page.number * PAGE + 2 * slot);
    }
    tables.bytes().put(table, new byte[TABLE_BYTES]);
    dropCrossing(page, ofForm);
    page.forms[ofForm] = null;
  }

  private void dropCrossing(Page page, int ofForm) {
    if (page.forms[ofForm] != null) {
      redirect(page.forms[ofForm].crossingCode, page.number * PAGE + 2 * LAST_SLOT);
      page.forms[ofForm].crossingCode = 0;
    }
  }

  /** Makes jumps to this code return to Java, which finds the new code. */
  private void redirect(int position, int offset) {
    if (position != 0) {
      x.position(position);
      x.call(stubs.stale);
      dropped.put(position, offset);
      x.flush();
    }
  }

  /** Offset in RAM of the dropped block at this position. */
  public int offsetOfDropped(int position) {
    return dropped.get(position);
  }

  public void free() {
    space.close();
    faultExits.free();
    tables.free();
  }
}
