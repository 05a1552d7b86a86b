package vmft.engine.jit;

import static vmft.engine.jit.X86Assembler.CMP;
import static vmft.engine.jit.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.X86Assembler.RBP;
import static vmft.engine.jit.X86Assembler.RCX;
import static vmft.engine.jit.X86Assembler.STORE;

import java.nio.ByteBuffer;

/**
 * A jump or call to another page. It leads to one target while the context is the same and the
 * jumping page is at the same address.
 *
 * @param miss the code for all other cases
 */
record PageLink(int position, boolean calls, int miss) {
  /** The length of the longest link. */
  static final int BYTES = 62;

  private static final int CONTEXT_AT = 7;

  /**
   * @param delta of the jumping page; see {@link Hart#DELTA}
   * @param targetDelta of the target's page
   */
  void rewrite(X86Assembler x, int context, long delta, long targetDelta, int target) {
    int end = x.position();
    x.position(position);
    write(x, context, delta, targetDelta, target);
    if (calls && x.position() != position + BYTES) {
      throw new IllegalStateException("engine: a call between pages has another length");
    }
    x.position(end);
  }

  /** The context in which the link holds, or 0 if it has none yet. */
  int context(ByteBuffer code) {
    return code.get(position) == (byte) 0xe9 ? 0 : code.getInt(position + CONTEXT_AT);
  }

  /** Reserves the space of a link. Returns the site of the jump to {@link #miss} that it holds. */
  static int reserve(X86Assembler x) {
    int end = x.position() + BYTES;
    int site = x.jump();
    x.skip(end - x.position());
    return site;
  }

  private void write(X86Assembler x, int context, long delta, long targetDelta, int target) {
    x.compareWord(RBP, Stubs.field(Hart.CONTEXT), context);
    x.jumpIf(NOT_EQUAL, miss);
    x.loadLong(RCX, delta);
    x.memory(CMP, RCX, RBP, Stubs.field(Hart.DELTA));
    x.jumpIf(NOT_EQUAL, miss);
    if (targetDelta != delta || calls) { // a call always returns to one place
      x.loadLong(RCX, targetDelta);
      x.memory(STORE, RCX, RBP, Stubs.field(Hart.DELTA));
    }
    x.bind(x.jumpOrCall(calls), target);
  }
}
