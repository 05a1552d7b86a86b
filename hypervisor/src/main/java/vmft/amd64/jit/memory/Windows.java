package vmft.amd64.jit.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import vmft.engine.jit.memory.Payoff;
import vmft.engine.jit.memory.Ram;
import vmft.engine.jit.memory.Window;
import vmft.engine.jit.memory.WindowPool;
import vmft.engine.jit.platform.NativeMemory;

/**
 * Decides which contexts have {@link Regions}, and fills those. It maps only pages whose accessed
 * and dirty bits are set already, so the guest cannot tell what a window holds.
 */
public final class Windows {
  private static final int PAGE = Context.PAGE;

  /**
   * The most bytes that become writable at once while RAM tracks its changed pages. All of them
   * then count as changed.
   */
  private static final int WATCHED_BYTES = 16 * PAGE;

  private final Contexts contexts;
  private final Ram ram;
  private final WindowPool pool;
  private final PageWalker walker;
  private final List<Context> open = new ArrayList<>();

  Windows(Contexts contexts, Ram ram, WindowPool pool) {
    this.contexts = contexts;
    this.ram = ram;
    this.pool = pool;
    walker = new PageWalker(ram, contexts);
  }

  /**
   * Opens or closes the windows of the context in which a slice has ended, as its {@link Payoff}
   * says.
   *
   * @param handlesFaults whether each fault of generated code continues at its exit
   */
  public void sliceEnded(Context context, BooleanSupplier handlesFaults) {
    if (pool.isPaused()) {
      pool.waited();
      return;
    }
    if (context.payoff == null) {
      context.payoff = pool.newPayoff();
    }
    context.payoff.sliceEnded();
    if (!context.payoff.isOpen()) {
      close(context);
    } else if (!context.hasWindows() && context.root != null) {
      Regions regions = handlesFaults.getAsBoolean() ? Regions.open(context, pool) : null;
      if (regions == null) {
        context.payoff.close();
      } else {
        open.add(context);
        replace(context, regions);
      }
    }
  }

  private void replace(Context context, Regions regions) {
    context.setRegions(regions);
    context.setJumps(contexts.jumpCache(context.codeMode()));
    contexts.outdateCode();
  }

  private void close(Context context) {
    if (context.hasWindows()) {
      open.remove(context);
      context.regions.close();
      replace(context, null);
    }
  }

  /** Closes the windows of a context whose program has ended, and forgets its account. */
  void release(Context context) {
    close(context);
    context.payoff = null;
  }

  /** Closes all windows, and keeps them closed for a while. */
  public void pause() {
    pool.pause();
    List.copyOf(open).forEach(this::close);
  }

  /** Brings a context's windows up to date. This has to come before generated code runs there. */
  public void settle(Context context) {
    if (context.awaitedType != null) {
      fill(context, context.awaitedAddress, context.awaitedType);
      context.awaitedType = null;
    }
    if (!context.isSettled() && !context.regions.settle()) {
      context.payoff.close();
      close(context);
    }
  }

  void protect(long physical) {
    for (int i = 0; i < open.size(); i++) {
      open.get(i).regions.protect(physical);
    }
  }

  void protectAll() {
    open.forEach(context -> context.regions.protectAll());
  }

  /** Returns the physical address of a page if a window may map it, or else -1. */
  private long physical(Context context, long page, Access type) {
    long physical = walker.peek(context, page, type);
    return allows(page, physical, type) ? physical : -1;
  }

  private boolean allows(long page, long physical, Access type) {
    return physical >= 0
        && !contexts.watched.has(page, Access.WRITE)
        && contexts.isRam(physical)
        && (type == Access.READ || !contexts.isGuarded(physical));
  }

  /**
   * Maps a page together with its neighbours in RAM. Returns false if the window has it already, or
   * must not have it.
   */
  boolean fill(Context context, long address, Access type) {
    long page = address & -PAGE;
    long physical = context.hasWindows() ? physical(context, page, type) : -1;
    if (physical < 0) {
      return false;
    }
    boolean isLarge = walker.hasFoundLargePage();
    if (!context.regions.reserve(page)) {
      context.payoff.giveUp();
      return true;
    }
    Window window = context.regions.window(page);
    long at = context.regions.offset(page);
    if (window.allows(at, type == Access.WRITE)) {
      return false;
    }
    boolean writable =
        type == Access.WRITE || !isLarge && physical(context, page, Access.WRITE) >= 0;
    Access wanted = writable ? Access.WRITE : Access.READ;
    long reach = writable && ram.isWatched() ? WATCHED_BYTES : NativeMemory.HUGE_PAGE;
    long lowest = Math.max(at & -reach, window.pieceStart(at)) - at;
    long highest = Math.min((at & -reach) + reach, window.pieceEnd(at)) - at;
    // This tests whether the page at a distance lies at the same distance in RAM. Within a large
    // page, each does.
    LongPredicate continues =
        distance ->
            allows(page + distance, physical + distance, wanted)
                && (isLarge
                    || walker.peek(context, page + distance, wanted) == physical + distance);
    long from = 0;
    while (from > lowest && continues.test(from - PAGE)) {
      from -= PAGE;
    }
    long to = PAGE;
    while (to < highest && continues.test(to)) {
      to += PAGE;
    }
    if (writable) {
      ram.changing(physical + from, to - from);
    } else {
      ram.allocate(physical + from, to - from);
    }
    context.payoff.charge(Payoff.MAPPING);
    makeRoom(context);
    if (!window.map(at + from, at + to, physical + from, writable)) {
      makeRoom(context); // if Linux has refused, the JVM needs that room
      context.payoff.giveUp();
    }
    return true;
  }

  private void makeRoom(Context needy) {
    if (needy.regions.makeRoom()) {
      open.forEach(context -> context.regions.isSettled = false);
    }
  }
}
