package vmft.engine.jit.memory;

import java.util.ArrayList;
import java.util.List;

/** The {@link Window}s of one machine. */
public final class WindowPool {
  /**
   * The length of a pause, in multiples of the trial. It is about 4 billion instructions, in which
   * a backup can join.
   */
  private static final int PAUSE = 64;

  private final Ram ram;
  private final HostMmu mmu;
  private final int trial;
  private final List<Window> all = new ArrayList<>();
  private int pausedSlices;

  /**
   * @param trial see {@link Payoff}
   */
  public WindowPool(Ram ram, HostMmu mmu, int trial) {
    this.ram = ram;
    this.mmu = mmu;
    this.trial = trial;
  }

  /** The account of a new address space. */
  public Payoff newPayoff() {
    return new Payoff(trial);
  }

  /** Returns null if the host has no room for another window. */
  public Window open(long start) {
    HostMmu.Place place = mmu.place();
    if (place == null) {
      return null;
    }
    Window window = new Window(start, ram, place);
    all.add(window);
    return window;
  }

  public void close(Window window) {
    window.free();
    all.remove(window);
  }

  public boolean areInUse() {
    return !isPaused() && !all.isEmpty();
  }

  /** Whether another library has taken the faults of windows that are in use. */
  public boolean haveLostTheirHandler() {
    return areInUse() && WindowRules.sharesProcess() && !HostMmu.handlesFaults();
  }

  /** No window may be used for a while. Each hart has to select its address space again. */
  public void pause() {
    pausedSlices = PAUSE * trial;
  }

  public boolean isPaused() {
    return pausedSlices > 0;
  }

  /** A slice has ended during a pause. */
  public void waited() {
    if (--pausedSlices == 0) {
      all.forEach(Window::clear);
      pausedSlices = HostMmu.handlesFaults() ? 0 : Integer.MAX_VALUE;
    }
  }

  /**
   * Empties the other windows if the budget is used up. Ended programs may hold most of it. Returns
   * whether it has.
   */
  public boolean makeRoomFor(List<Window> needy) {
    if (mmu.hasRoom()) {
      return false;
    }
    all.stream().filter(it -> !needy.contains(it)).forEach(Window::clear);
    if (mmu.lacksMappings()) {
      WindowRules.lackMappings();
    }
    return true;
  }

  /** Frees all windows, which must not be used afterwards. */
  public void free() {
    all.forEach(Window::free);
  }
}
