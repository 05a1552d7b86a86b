package vmft.engine.jit;

import static vmft.engine.jit.X86Assembler.*;

import java.nio.ByteBuffer;

/**
 * A jump or call to another page. It holds in every context whose {@link CodePages} have the
 * target's page at the same distance from the jumping one. So one link serves all processes that
 * run a program or library, wherever they have loaded it.
 *
 * @param miss the code for all other cases
 */
record PageLink(int position, boolean calls, int miss) {
  static final int BYTES = 36;

  /**
   * @param step from the {@link Hart#DELTA} of the jumping page to that of the target's
   * @param table the target's {@link CodeCache#tableNumber}
   */
  void rewrite(X86Assembler x, int step, int table, int target) {
    int end = x.position();
    x.position(position);
    x.memory(MOV, RAX, RBP, Stubs.field(Hart.DELTA));
    x.bytes(0x48, 0x05); // add rax, with one length for all steps
    x.word(step);
    x.memory(MOV, RCX, RBP, Stubs.field(Hart.JUMPS));
    x.memory(CMP, RAX, RCX, CodePages.offsetOf(table));
    x.jumpIf(NOT_EQUAL, miss);
    x.memory(STORE, RAX, RBP, Stubs.field(Hart.DELTA));
    x.bind(x.jumpOrCall(calls), target);
    if (x.position() != position + BYTES) {
      throw new IllegalStateException("engine: a link between pages has another length");
    }
    x.position(end);
  }

  boolean hasTarget(ByteBuffer code) {
    return code.get(position) != (byte) 0xe9;
  }

  /** Reserves the space of a link. Returns the site of the jump to {@link #miss} that it holds. */
  static int reserve(X86Assembler x) {
    int end = x.position() + BYTES;
    int site = x.jump();
    x.skip(end - x.position());
    return site;
  }
}
