package vmft.engine.jit;

import java.util.Arrays;

/**
 * The stacks on which generated code pairs the guest's calls with the host's. Each jump cache has
 * one, so a process finds its calls again after others have run. A frame holds the host's return
 * address and the guest's.
 */
final class CallStacks {
  static final int FRAME_BYTES = 16;
  static final int STACK_BYTES = 2 << 20;

  private final Hart hart;

  // By stack
  private final long[] pointers = new long[Hart.JUMP_CACHE_COUNT];
  private final int[] contexts = new int[Hart.JUMP_CACHE_COUNT];

  private int selected;
  private long unknownReturn;

  CallStacks(Hart hart) {
    this.hart = hart;
  }

  /**
   * @param handler the code that handles a return without a call
   */
  void clear(long handler) {
    unknownReturn = handler;
    Arrays.fill(contexts, 0);
  }

  /** Empties the stack if its calls belong to another context. */
  void select(int stack, int context) {
    pointers[selected] = hart.get(Hart.CALLS);
    selected = stack;
    int top = Hart.CALL_STACKS + (stack + 1) * STACK_BYTES - 64;
    if (contexts[stack] != context) {
      contexts[stack] = context;
      pointers[stack] = hart.address + top;
      hart.set(top, unknownReturn);
      hart.set(top + 8, 1); // no return address is odd
    }
    hart.set(Hart.CALLS_TOP, hart.address + top);
    hart.set(Hart.CALLS, pointers[stack]);
    trim();
  }

  /** Makes room for the calls of a slice, at most one per instruction. */
  void trim() {
    long top = hart.get(Hart.CALLS_TOP);
    if (top - hart.get(Hart.CALLS) > STACK_BYTES / 5 * 2) {
      hart.set(Hart.CALLS, top);
    }
  }
}
