package vmft.engine.jit;

/** The {@link Window}s of one hart, by the address spaces of {@link Translations}. */
final class Windows {
  private final Ram ram;
  private final int trial;
  private final Window[] windows = new Window[Translations.GLOBAL + 1];
  private final Payoff[] payoffs = new Payoff[windows.length];

  /**
   * @param trial see {@link Payoff}
   */
  Windows(Ram ram, int trial) {
    this.ram = ram;
    this.trial = trial;
  }

  /** The window that the code of this address space uses at present, or null. */
  Window of(int space) {
    return windows[space] != null && payoffs[space].isOpen() ? windows[space] : null;
  }

  Payoff payoff(int space) {
    return payoffs[space];
  }

  /** A slice has ended in this address space, which could use a window of this form. */
  void sliceEnded(int space, Form form) {
    if (payoffs[space] == null) {
      payoffs[space] = new Payoff(trial);
    }
    payoffs[space].sliceEnded();
    if (payoffs[space].isOpen() && windows[space] == null) {
      windows[space] = Window.create(form, ram);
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
    } else if (window != null && window.form.contains(address)) {
      window.unmap(address, 1L << shift);
    }
  }

  /** Another program takes the place of this one. */
  void free(int space) {
    if (windows[space] != null) {
      windows[space].free();
    }
    windows[space] = null;
    payoffs[space] = null;
  }

  void freeAll() {
    for (int space = 0; space < windows.length; space++) {
      free(space);
    }
  }

  /** Gives all mappings back to the host. Programs that have ended may hold most of them. */
  void clearAll() {
    for (Window window : windows) {
      if (window != null) {
        window.clear();
      }
    }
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
