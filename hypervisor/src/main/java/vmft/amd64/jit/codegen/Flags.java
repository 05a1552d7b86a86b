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
 * Where the guest's status flags are at the present place in generated code: in the host's, saved
 * in the context, or both. Saved flags are exact, and each exit has them saved. The host's may hold
 * anything where an instruction has left a flag undefined, so saving clears those.
 *
 * <p>Saving and restoring change rax.
 */
final class Flags {
  private static final int COUNTS = 64;
  private static final int SIZES = 4;

  /** In place of a table. */
  private static final int NONE = 0;

  private final Emitter e;
  private final X86Assembler x;
  private final HostModel model;

  private boolean inHost;
  private boolean saved;
  private int undefined;

  /** After a shift by cl: the table that has the undefined flags for its count. */
  private int table = NONE;

  /**
   * @param saved false to start with exact flags in the host's
   */
  Flags(Emitter e, HostModel model, boolean saved) {
    this.saved = saved;
    inHost = !saved;
    this.e = e;
    this.x = e.x;
    this.model = model;
  }

  /** For the code at the other end of a branch. */
  Flags copy() {
    Flags copy = new Flags(e, model, saved);
    copy.inHost = inHost;
    copy.undefined = undefined;
    copy.table = table;
    return copy;
  }

  /** Writes the undefined flags of each shift, size and count, in the two bytes of saved flags. */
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

  private static int asSaved(int flags) {
    return flags & 0xff | ((flags & Bits.OF) != 0 ? 0x100 : 0);
  }

  boolean areSaved() {
    return saved;
  }

  /** Whether a block can start with the flags as they are. */
  boolean areExact() {
    return saved || undefined == 0 && table == NONE;
  }

  /** Copies the host's flags to the context, without clearing any. */
  static void store(X86Assembler x) {
    x.bytes(0x0f, 0x90, 0x45, Context.OVERFLOW); // seto [rbp+OVERFLOW]
    x.bytes(0x9f, 0x88, 0x65, Context.FLAGS); // lahf; mov [rbp+FLAGS],ah
  }

  /** Copies ah, as {@code lahf} has set it, to the context, and clears OF there. */
  static void storeWithoutOverflow(X86Assembler x) {
    x.bytes(0x88, 0x65, Context.FLAGS, 0xc6, 0x45, Context.OVERFLOW, 0);
  }

  /** The inverse of {@link #store}. */
  static void load(X86Assembler x) {
    x.bytes(0x80, 0x7d, Context.OVERFLOW, 0x81); // cmp byte [rbp+OVERFLOW],-127 overflows for 1
    x.bytes(0x8a, 0x65, Context.FLAGS, 0x9e); // mov ah,[rbp+FLAGS]; sahf
  }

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

  /** Clears saved flags with {@code AND_I}, or inverts them with {@code XOR_I}. */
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
          Context.OVERFLOW); // with al, ah
    }
  }

  /** Has to precede code of the engine that changes the host's flags. */
  void clobber() {
    save();
    inHost = false;
  }

  /** All flags are 0 from here on. They must have been saved. */
  void clear() {
    x.bytes(0xc6, 0x45, Context.FLAGS, Bits.ALWAYS_SET, 0xc6, 0x45, Context.OVERFLOW, 0);
  }

  /** Gives the host exact values of some flags. */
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
   * Has to precede an instruction of the guest.
   *
   * @param live the flags that may be seen after it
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
