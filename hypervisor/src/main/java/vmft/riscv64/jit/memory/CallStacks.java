package vmft.riscv64.jit.memory;

import java.util.Arrays;

/**
 * The stacks on which generated code pairs the guest's calls with the host's. Each jump cache has
 * one, so a process finds its calls again after others have run. A frame holds the host's return
 * address and the guest's.
 */
public final class CallStacks {
  public static final int FRAME_BYTES = 16;
  static final int STACK_BYTES = 2 << 20;

  /** The offset, from the top of a stack that is not selected, at which its pointer is saved. */
  public static final int SAVED_POINTER = FRAME_BYTES;

  private final Hart hart;

  /** The context to which each stack belongs. */
  private final int[] contexts = new int[Hart.JUMP_CACHE_COUNT];

  private long unknownReturn;

  CallStacks(Hart hart) {
    this.hart = hart;
    hart.set(Hart.CALLS_TOP, hart.address + top(0));
  }

  private static int top(int stack) {
    return Hart.CALL_STACKS + (stack + 1) * STACK_BYTES - 64;
  }

  private int savedPointer(int topField) {
    return (int) (hart.get(topField) - hart.address) + SAVED_POINTER;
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
    hart.set(savedPointer(Hart.CALLS_TOP), hart.get(Hart.CALLS));
    int top = top(stack);
    if (contexts[stack] != context) {
      contexts[stack] = context;
      hart.set(top + SAVED_POINTER, hart.address + top);
      hart.set(top, unknownReturn);
      hart.set(top + 8, 1); // no return address is odd
    }
    hart.set(Hart.CALLS_TOP, hart.address + top);
    hart.set(Hart.CALLS, hart.get(top + SAVED_POINTER));
    trim();
  }

  /** Makes room for the calls of a slice, at most one per instruction. */
  public void trim() {
    trim(Hart.CALLS, hart.get(Hart.CALLS_TOP));
    if (hart.get(Hart.PARKED) != 0) {
      trim(savedPointer(Hart.PARKED_CALLS_TOP), hart.get(Hart.PARKED_CALLS_TOP));
    }
  }

  private void trim(int pointer, long top) {
    if (top - hart.get(pointer) > STACK_BYTES / 5 * 2) {
      hart.set(pointer, top);
    }
  }
}
