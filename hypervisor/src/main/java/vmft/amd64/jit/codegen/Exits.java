package vmft.amd64.jit.codegen;

import java.nio.IntBuffer;
import vmft.amd64.jit.memory.CodePages;
import vmft.engine.jit.platform.NativeMemory;

/**
 * What Java has to know about each exit of generated code, by the exit's number. There are about as
 * many as translated instructions, so they are no objects.
 */
public final class Exits {
  // Exits of the stubs
  static final int LOOKUP = 0;
  static final int STOP = 1;

  private static final Exit[] KINDS = Exit.values();

  // Fields
  private static final int KIND_AND_PAGE = 0;
  private static final int OFFSET = 1;
  private static final int COUNTS = 2;
  private static final int POSITION = 3;
  private static final int DETAIL = 4;
  private static final int NEXT = 5;
  private static final int FIELDS = 6;

  private static final int MAX_EXITS = 1 << 22;

  /** The fields of all exits. In the heap, they would be copied as they grow. */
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

  /** Returns its number. */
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
   * Lets the exits from {@code first} on continue at the code of the following instruction.
   *
   * @param lookedUp see {@link #lookedUp}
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

  /** The {@link CodePage#number} of the code that has the exit. */
  public int page(int exit) {
    return fields.get(exit * FIELDS + KIND_AND_PAGE) >> 8;
  }

  /** Where the guest stands, from the start of that page. */
  public int offset(int exit) {
    int field = fields.get(exit * FIELDS + OFFSET);
    return next(exit) == 0 ? field : field & 0xffff;
  }

  /** Returns what the code at {@link #next} expects in rsi. */
  public LookedUp lookedUp(int exit) {
    return LookedUp.unpack(next(exit) == 0 ? 0 : fields.get(exit * FIELDS + OFFSET) >> 16);
  }

  /** Instructions that have retired, but that the code has not subtracted yet. May be negative. */
  public int uncounted(int exit) {
    return (short) fields.get(exit * FIELDS + COUNTS);
  }

  /** The code that tries the instruction again, or the jump to link. */
  public int position(int exit) {
    return fields.get(exit * FIELDS + POSITION);
  }

  /** Another jump leads to the exit from now on. */
  void move(int exit, int site) {
    fields.put(exit * FIELDS + POSITION, site);
  }

  /**
   * The size of an access or of a reading of the clock, or the number of the page in which an
   * instruction continues.
   */
  public int detail(int exit) {
    return fields.get(exit * FIELDS + DETAIL);
  }

  /** The code of the following instruction; 0 if there is none. */
  public int next(int exit) {
    return fields.get(exit * FIELDS + NEXT);
  }

  /** As {@link #uncounted}, at {@link #next}. */
  public int uncountedAtNext(int exit) {
    return fields.get(exit * FIELDS + COUNTS) >> 16;
  }

  void free() {
    memory.free();
  }
}
