package vmft.replica.runtime;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The right to use a replica. Its own thread has it, and lends it to one other thread at a time:
 * while it sleeps, and while its guest runs in a shared run. Only the holder calls anything but
 * {@link #borrow}.
 */
final class Loan {
  /** Has one permit while the replica is on offer. */
  private final Semaphore free = new Semaphore(0);

  private final Consumer<Throwable> onBug;

  /** The calls that the borrower makes after it has returned the replica. */
  private final List<Runnable> afterReturn = new ArrayList<>();

  private boolean isRunShared;

  /**
   * @param onBug receives what a borrower throws, whose thread has other work and must not end
   */
  Loan(Consumer<Throwable> onBug) {
    this.onBug = onBug;
  }

  /**
   * Lets other threads borrow the replica until {@link #takeBack}.
   *
   * @param guestRuns whether the guest runs meanwhile, so that they must not touch the machine
   */
  void offer(boolean guestRuns) {
    isRunShared = guestRuns;
    free.release();
  }

  /** Waits until no other thread has the replica, and ends the offer. */
  void takeBack() {
    free.acquireUninterruptibly();
    isRunShared = false;
  }

  boolean isRunShared() {
    return isRunShared;
  }

  /** Makes a call once the present borrower has returned the replica. */
  void afterReturn(Runnable call) {
    afterReturn.add(call);
  }

  /**
   * Works with the replica on the caller's thread, if it is on offer.
   *
   * @return what the work has returned; false if it could not start, and true after a bug
   */
  boolean borrow(BooleanSupplier work) {
    if (!free.tryAcquire()) {
      return false;
    }
    try {
      return work.getAsBoolean();
    } catch (Throwable e) {
      onBug.accept(e);
      return true;
    } finally {
      List<Runnable> calls = List.copyOf(afterReturn);
      afterReturn.clear();
      free.release();
      try {
        calls.forEach(Runnable::run);
      } catch (Throwable e) {
        onBug.accept(e);
      }
    }
  }
}
