package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.AND_I;
import static vmft.engine.jit.platform.X86Assembler.MOVZX_BYTE;
import static vmft.engine.jit.platform.X86Assembler.MOVZX_WORD;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.XOR_I;

import vmft.amd64.Bits;
import vmft.amd64.jit.isa.Op;
import vmft.amd64.jit.isa.Shift;
import vmft.amd64.jit.memory.Context;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Tracks where the guest's six status flags are at the present position of generated code: in the
 * host's flags, saved in the context, or both.
 *
 * <p>Many instructions leave some flags undefined (Intel SDM 1, "EFLAGS Cross-Reference"), and
 * processors differ in their values. This machine defines them as 0. So the host's flags may be
 * wrong in the bits that are {@link #undefined}, and saving clears those. Saved flags are always
 * exact, and Java sees only saved flags.
 *
 * <p>Saving and restoring change rax.
 */
final class Flags {
  private static final int COUNTS = 64;
  private static final int SIZES = 4;

  /** The value of {@link #table} when there is none. */
  private static final int NONE = 0;

  private final Emitter e;
  private final X86Assembler x;
  private final HostModel model;

  /** Whether the host's flags hold the guest's, apart from the undefined ones. */
  private boolean inHost;

  /** Whether the context holds the guest's flags. */
  private boolean saved;

  /** The bits of RFLAGS that may be wrong in the host's flags, and that are 0 for the guest. */
  private int undefined;

  /**
   * The field of the table with the undefined flags for each count, after a shift by cl. The count
   * is known only at run time.
   */
  private int table = NONE;

  /**
   * Starts to track the flags of a block.
   *
   * @param saved true if they arrive in the context; false if they arrive, exact, in the host's
   *     flags
   */
  Flags(Emitter e, HostModel model, boolean saved) {
    this.saved = saved;
    inHost = !saved;
    this.e = e;
    this.x = e.x;
    this.model = model;
  }

  /** Returns a copy of this state, for the code at the other end of a branch. */
  Flags copy() {
    Flags copy = new Flags(e, model, saved);
    copy.inHost = inHost;
    copy.undefined = undefined;
    copy.table = table;
    return copy;
  }

  /**
   * Fills a context's tables of the flags that a shift leaves undefined, for each kind, size and
   * count. An entry has the layout of saved flags.
   */
  static void fillTables(Context context) {
    for (Shift shift : Shift.values()) {
      for (int size = 1; size <= Long.BYTES; size *= 2) {
        for (int count = 0; count < COUNTS; count++) {
          context.bytes.putShort(
              tableOf(shift, size) + 2 * count, (short) asSaved(shift.undefined(size, count)));
        }
      }
    }
  }

  private static int tableOf(Shift shift, int size) {
    return Context.TABLES
        + (shift.ordinal() * SIZES + Integer.numberOfTrailingZeros(size)) * COUNTS * 2;
  }

  /**
   * Converts bits of RFLAGS to the layout of saved flags: the byte of {@code lahf}, and then a byte
   * with OF.
   */
  private static int asSaved(int flags) {
    return flags & 0xff | ((flags & Bits.OF) != 0 ? 0x100 : 0);
  }

  boolean areSaved() {
    return saved;
  }

  /**
   * Whether the flags are right in all bits, wherever they are. Only then can any block start with
   * them.
   */
  boolean areExact() {
    return saved || undefined == 0 && table == NONE;
  }

  /**
   * Writes code that copies the host's flags to the context, without clearing any. {@code lahf}
   * copies all status flags except OF (Intel SDM 2, "LAHF").
   */
  static void store(X86Assembler x) {
    x.bytes(0x0f, 0x90, 0x45, Context.OVERFLOW); // seto [rbp+OVERFLOW]
    x.bytes(0x9f, 0x88, 0x65, Context.FLAGS); // lahf; mov [rbp+FLAGS],ah
  }

  /** Writes code that saves the flags that {@code lahf} has left in ah, with OF as 0. */
  static void storeWithoutOverflow(X86Assembler x) {
    x.bytes(0x88, 0x65, Context.FLAGS, 0xc6, 0x45, Context.OVERFLOW, 0);
  }

  /** Writes code that copies the saved flags to the host's flags. */
  static void load(X86Assembler x) {
    x.bytes(0x80, 0x7d, Context.OVERFLOW, 0x81); // cmp byte [rbp+OVERFLOW],-127 overflows for 1
    x.bytes(0x8a, 0x65, Context.FLAGS, 0x9e); // mov ah,[rbp+FLAGS]; sahf
  }

  /**
   * Writes code that saves the flags and clears the undefined ones, unless they are saved already.
   * The clearing destroys the host's flags.
   */
  void save() {
    if (!saved) {
      store(x);
      boolean changes = undefined != 0 || table != NONE;
      change(AND_I, undefined, table);
      inHost = !changes;
      saved = true;
      undefined = 0;
      table = NONE;
    }
  }

  /**
   * Writes code that clears saved flags ({@code AND_I}) or inverts them ({@code XOR_I}).
   *
   * @param flags the bits of RFLAGS to change
   * @param byCount the table with further bits for the last shift's count, or {@link #NONE}
   */
  private void change(int operation, int flags, int byCount) {
    int inverse = operation == AND_I ? -1 : 0;
    for (int i = 0; i < 2; i++) {
      if ((asSaved(flags) >> 8 * i & 0xff) != 0) {
        x.bytes(0x80, 0x45 | operation << 3, Context.FLAGS + i, asSaved(flags) >> 8 * i ^ inverse);
      }
    }
    if (byCount != NONE) {
      x.memory(MOVZX_BYTE, false, RAX, RBP, Context.SHIFT_COUNT);
      x.immediate(AND_I, false, RAX, COUNTS - 1);
      e.scaled(MOVZX_WORD, false, RAX, RBP, RAX, 1, byCount);
      x.immediate(XOR_I, false, RAX, inverse);
      x.bytes(
          operation << 3,
          0x45,
          Context.FLAGS,
          operation << 3,
          0x65,
          Context.OVERFLOW); // the operation with al and ah
    }
  }

  /**
   * Saves the flags and gives up the host's copy. It has to precede code of the engine that changes
   * the host's flags.
   */
  void clobber() {
    save();
    inHost = false;
  }

  /** Writes code that sets all saved flags to 0. It needs a {@link #clobber} before it. */
  void clear() {
    x.bytes(0xc6, 0x45, Context.FLAGS, Bits.ALWAYS_SET, 0xc6, 0x45, Context.OVERFLOW, 0);
  }

  /** Writes code that makes these flags exact in the host's flags, unless they are already. */
  void require(int flags) {
    if (flags != 0 && (table != NONE || (undefined & flags) != 0)) {
      save();
    }
    if (flags != 0 && !inHost) {
      load(x);
      inHost = true;
    }
  }

  /**
   * Prepares the host's flags for an instruction of the guest. They must hold the flags that it
   * reads. If it writes only some flags, they must also hold the live ones that it keeps, because
   * all are saved together later. A shift by cl may keep all, because a count of 0 changes no flag
   * (Intel SDM 2, "SAL/SAR/SHL/SHR").
   *
   * @param live the flags that may be seen after the instruction
   */
  void before(Op op, int live) {
    if (op.shiftsByCl()) {
      require(op.flagsRead() | live);
      x.bytes(0x88, 0x4d, Context.SHIFT_COUNT); // mov [rbp+SHIFT_COUNT],cl
      return;
    }
    int kept = op.flagsWritten() == 0 ? 0 : live & ~op.flagsWritten();
    require(op.flagsRead() | (inHost && table == NONE ? 0 : kept));
  }

  /**
   * Notes which flags an instruction of the guest has just written, and which of them are
   * undefined. For a {@link HostModel} of tests, it also writes code that inverts the undefined
   * ones.
   */
  void after(Op op) {
    if (op.flagsWritten() == 0 && !op.shiftsByCl()) {
      return;
    }
    table = op.shiftsByCl() ? tableOf(Shift.of(op.mnemonic), op.sizeOf(0)) : NONE;
    undefined = op.shiftsByCl() ? 0 : undefined & ~op.flagsWritten() | op.flagsUndefined(0);
    inHost = true;
    saved = false;
    if (model != HostModel.REAL && (table != NONE || model.inverted(op) != 0)) {
      store(x);
      change(XOR_I, table == NONE ? model.inverted(op) : 0, table);
      load(x);
    }
  }
}
