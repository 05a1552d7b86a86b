package vmft.amd64.jit.codegen;

import java.nio.IntBuffer;
import vmft.amd64.jit.memory.CodePages;
import vmft.engine.jit.platform.NativeMemory;

/**
 * The table of what Java has to know about each exit of generated code, indexed by the exit's
 * number. There are about as many exits as translated instructions, so each is a row of integers
 * instead of an object.
 */
public final class Exits {
  // These are the numbers of the two exits that belong to the stubs.
  static final int LOOKUP = 0;
  static final int STOP = 1;

  private static final Exit[] KINDS = Exit.values();

  // These are the columns of a row. COUNTS holds uncounted and uncountedAtNext. The upper half of
  // OFFSET holds the packed LookedUp if the exit has a NEXT.
  private static final int KIND_AND_PAGE = 0;
  private static final int OFFSET = 1;
  private static final int COUNTS = 2;
  private static final int POSITION = 3;
  private static final int DETAIL = 4;
  private static final int NEXT = 5;
  private static final int FIELDS = 6;

  private static final int MAX_EXITS = 1 << 22;

  /**
   * The rows of all exits. They lie in native memory, because an array would be copied as it grows.
   */
  private final NativeMemory memory = NativeMemory.huge(MAX_EXITS * FIELDS * Integer.BYTES);

  private final IntBuffer fields = memory.bytes().asIntBuffer();
  private int size;

  void clear() {
    memory.discard();
    size = 0;
    add(Exit.LOOKUP, CodePages.NO_PAGE, 0, 0, 0, 0);
    add(Exit.STOP, CodePages.NO_PAGE, 0, 0, 0, 0);
  }

  boolean isFull() {
    return size > MAX_EXITS - 1000;
  }

  int size() {
    return size;
  }

  /** Adds an exit, and returns its number. The accessors explain the parameters. */
  int add(Exit kind, int page, int offset, int uncounted, int position, int detail) {
    int at = size * FIELDS;
    fields.put(at + KIND_AND_PAGE, page << 8 | kind.ordinal());
    fields.put(at + OFFSET, offset);
    fields.put(at + COUNTS, uncounted & 0xffff);
    fields.put(at + POSITION, position);
    fields.put(at + DETAIL, detail);
    fields.put(at + NEXT, 0);
    return size++;
  }

  /**
   * Records where the exits from {@code first} on can continue after the interpreter has executed
   * their instruction.
   *
   * @param position the code of the following instruction
   * @param uncounted see {@link #uncountedAtNext}
   * @param lookedUp what the code at that position expects in rsi
   */
  void continueAt(int first, int position, int uncounted, LookedUp lookedUp) {
    for (int at = first * FIELDS; at < size * FIELDS; at += FIELDS) {
      fields.put(at + NEXT, position);
      fields.put(at + OFFSET, fields.get(at + OFFSET) | lookedUp.pack() << 16);
      fields.put(at + COUNTS, fields.get(at + COUNTS) | uncounted << 16);
    }
  }

  public Exit kind(int exit) {
    return KINDS[fields.get(exit * FIELDS + KIND_AND_PAGE) & 0xff];
  }

  /** Returns the {@link CodePage#number} of the page whose code has the exit. */
  public int page(int exit) {
    return fields.get(exit * FIELDS + KIND_AND_PAGE) >> 8;
  }

  /** Returns the guest's rip at the exit, as a distance from the start of its {@link #page}. */
  public int offset(int exit) {
    int field = fields.get(exit * FIELDS + OFFSET);
    return next(exit) == 0 ? field : field & 0xffff;
  }

  /** Returns what the code at {@link #next} expects in rsi. */
  public LookedUp lookedUp(int exit) {
    return LookedUp.unpack(next(exit) == 0 ? 0 : fields.get(exit * FIELDS + OFFSET) >> 16);
  }

  /**
   * Returns the number of instructions that have retired at the exit, but that the code has not
   * subtracted yet. It may be negative.
   */
  public int uncounted(int exit) {
    return (short) fields.get(exit * FIELDS + COUNTS);
  }

  /**
   * Returns the position at which the exit's instruction starts over. For an exit that asks for a
   * link, it is the site of the jump.
   */
  public int position(int exit) {
    return fields.get(exit * FIELDS + POSITION);
  }

  /** Records that the jump at another site now leads to the exit. */
  void move(int exit, int site) {
    fields.put(exit * FIELDS + POSITION, site);
  }

  /**
   * Returns a number whose meaning depends on the exit's kind: the size of an access, the length of
   * a reading of the clock, the ordinal of a loan, or the number of the page in which an
   * instruction continues.
   */
  public int detail(int exit) {
    return fields.get(exit * FIELDS + DETAIL);
  }

  /**
   * Returns the position of the following instruction's code, or 0 if Java must not enter there.
   */
  public int next(int exit) {
    return fields.get(exit * FIELDS + NEXT);
  }

  /**
   * Returns the number of instructions that the code at {@link #next} takes to be {@link
   * #uncounted}.
   */
  public int uncountedAtNext(int exit) {
    return fields.get(exit * FIELDS + COUNTS) >> 16;
  }

  void free() {
    memory.free();
  }
}
