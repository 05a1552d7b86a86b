package vmft.amd64.jit.memory;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import vmft.engine.jit.memory.Window;
import vmft.engine.jit.memory.WindowPool;

/**
 * The windows of one {@link Context}. A guest's addresses spread further than any window, so each
 * region of 4 GiB that it uses gets a slot in one. The context's table has the delta from the
 * region to its slot. All other regions lead to slot 0, which stays empty.
 */
final class Regions {
  private static final int SHIFT = Context.REGION_SHIFT;
  private static final long SLOT_BYTES = (1L << SHIFT) + Context.GUARD;
  private static final int SLOTS = (int) (Window.BYTES / SLOT_BYTES);

  private final Context context;
  private final WindowPool pool;
  private final List<Window> windows = new ArrayList<>();

  /** The slot of each region that has one. The numbers of slots run through all windows. */
  private final Map<Integer, Integer> slots = new HashMap<>();

  private final Deque<Integer> freeSlots = new ArrayDeque<>();

  /** Whether generated code may use the windows as they are. */
  boolean isSettled = true;

  private Regions(Context context, WindowPool pool) {
    this.context = context;
    this.pool = pool;
  }

  /**
   * Opens the first window of a context, and lets all its deltas lead to the empty slot. Returns
   * null if the host has no room for a window.
   */
  static Regions open(Context context, WindowPool pool) {
    Regions regions = new Regions(context, pool);
    if (!regions.grow()) {
      return null;
    }
    regions.freeSlots.remove();
    for (int region = Short.MIN_VALUE; region <= Short.MAX_VALUE; region++) {
      context.setDelta(region, regions.delta(region, 0));
    }
    return regions;
  }

  private boolean grow() {
    Window window = pool.open(0);
    if (window != null) {
      IntStream.range(0, SLOTS).forEach(i -> freeSlots.add(windows.size() * SLOTS + i));
      windows.add(window);
    }
    return window != null;
  }

  private static int regionOf(long address) {
    return (int) (address >> SHIFT);
  }

  private Window windowOf(int slot) {
    return windows.get(slot / SLOTS);
  }

  /** Returns the offset of an address in the window that has its slot. */
  private static long offset(int slot, long address) {
    return slot % SLOTS * SLOT_BYTES + (address & (1L << SHIFT) - 1);
  }

  private long delta(int region, int slot) {
    return windowOf(slot).origin() + offset(slot, 0) - ((long) region << SHIFT);
  }

  private void lead(int region, int slot) {
    context.setDelta(region, delta(region, slot));
    context.moveCode((long) region << SHIFT, SHIFT);
  }

  /** Gives the region of an address a slot. Returns false if there is none. */
  boolean reserve(long address) {
    if (slots.containsKey(regionOf(address))) {
      return true;
    }
    if (freeSlots.isEmpty()) {
      freeEmptySlots();
      if (freeSlots.size() < SLOTS / 2 && !grow()) {
        return false;
      }
    }
    int slot = freeSlots.remove();
    slots.put(regionOf(address), slot);
    lead(regionOf(address), slot);
    return true;
  }

  /**
   * Frees the slots without a mapping. V8 takes another region for each piece of its heap, and
   * gives many back.
   */
  private void freeEmptySlots() {
    windows.forEach(Window::settle);
    isSettled = false; // a window may have been lost
    for (int region : List.copyOf(slots.keySet())) {
      int slot = slots.get(region);
      long start = offset(slot, 0);
      if (windowOf(slot).holeEnd(start - 1) >= start + (1L << SHIFT)) {
        slots.remove(region);
        freeSlots.add(slot);
        lead(region, 0);
      }
    }
  }

  /** Returns the window of a {@link #reserve reserved} address, ready to be filled. */
  Window window(long address) {
    Window window = windowOf(slots.get(regionOf(address)));
    window.settle();
    isSettled = false;
    return window;
  }

  /** Returns the offset of a reserved address in its window. */
  long offset(long address) {
    return offset(slots.get(regionOf(address)), address);
  }

  /** Removes a page of {@code 1 << shift} bytes from its window. */
  void unmap(long start, int shift) {
    Integer slot = slots.get(regionOf(start));
    if (slot != null) {
      isSettled &= !windowOf(slot).unmap(offset(slot, start), 1L << shift);
    }
  }

  void protect(long physical) {
    for (Window window : windows) {
      window.protect(physical);
      isSettled &= !window.isLost();
    }
  }

  void protectAll() {
    windows.forEach(Window::protectAll);
    isSettled = false;
  }

  /** See {@link WindowPool#makeRoomFor}. */
  boolean makeRoom() {
    return pool.makeRoomFor(windows);
  }

  /**
   * Applies the pending changes to the windows. Returns false if a window has been lost, so that
   * deltas may lead to foreign addresses.
   */
  boolean settle() {
    isSettled = true;
    for (Window window : windows) {
      window.settle();
      isSettled &= !window.isLost();
    }
    return isSettled;
  }

  void close() {
    windows.forEach(pool::close);
  }
}
