package vmft.riscv64.jit.memory;

import vmft.engine.jit.memory.Payoff;
import vmft.engine.jit.memory.Window;
import vmft.engine.jit.memory.WindowPool;

/** The {@link Window}s of one hart, by the address spaces of {@link Translations}. */
public final class Windows {
  public final WindowPool shared;

  private final Window[] windows = new Window[Translations.GLOBAL + 1];
  private final Payoff[] payoffs = new Payoff[windows.length];

  public Windows(WindowPool shared) {
    this.shared = shared;
  }

  /** The window that the code of this address space uses at present, or null. */
  Window of(int space) {
    boolean used = windows[space] != null && payoffs[space].isOpen() && !shared.isPaused();
    return used ? windows[space] : null;
  }

  Payoff payoff(int space) {
    return payoffs[space];
  }

  /** A slice has ended in this address space, which could use a window of this form. */
  void sliceEnded(int space, Form form) {
    if (shared.isPaused()) {
      shared.waited();
      return;
    }
    if (payoffs[space] == null) {
      payoffs[space] = shared.newPayoff();
    }
    if (windows[space] != null && windows[space].isLost()) {
      remove(space);
      payoffs[space].close();
    }
    payoffs[space].sliceEnded();
    if (payoffs[space].isOpen() && windows[space] == null) {
      windows[space] = shared.open(form.start());
      if (windows[space] == null) {
        payoffs[space].close();
      }
    }
  }

  /** The hart has forgotten a page or more; see {@link Translations.Listener}. */
  void forgot(int space, long address, int shift) {
    Window window = windows[space];
    if (window != null && shift > Window.BITS) {
      window.clear();
    } else if (window != null && window.contains(address)) {
      window.unmap(address, 1L << shift);
    }
  }

  /** Another program takes the place of this one. */
  void free(int space) {
    if (windows[space] != null) {
      remove(space);
    }
    payoffs[space] = null;
  }

  private void remove(int space) {
    shared.close(windows[space]);
    windows[space] = null;
  }

  void protect(long physical) {
    for (Window window : windows) {
      if (window != null) {
        window.protect(physical);
      }
    }
  }

  void protectAll() {
    for (Window window : windows) {
      if (window != null) {
        window.protectAll();
      }
    }
  }
}
