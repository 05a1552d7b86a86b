package vmft.replica.runtime;

import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongPredicate;
import vmft.console.ConsoleState;
import vmft.console.GuestConsole;
import vmft.protocol.ReplicaState;
import vmft.replay.ReplayableMachine;
import vmft.replica.Durability;
import vmft.replica.Replica;
import vmft.replica.ReplicaStatus;

/**
 * The thread of a replica and its duty cycle: apply what others have deposited, let the replica
 * take a turn, sleep until the next one is due or something is deposited.
 *
 * <p>{@link #deposit}, {@link #deliver} and {@link #status} are for any thread. A deposit stops a
 * running guest within microseconds.
 *
 * <p>While the replica's thread sleeps, the channel's thread handles batches and acknowledgements
 * itself, which saves a wake-up. For the same reason, the replica's thread encrypts and writes
 * small batches and frames itself when its guest stands, if the socket has room.
 *
 * <p>A primary's guest that runs on is not stopped for either. During such a shared run, the
 * alarm's thread sends the batches, and the channel's thread releases the outputs.
 */
final class ReplicaAgent implements AutoCloseable {
  /** Something that arrived for the replica; called between two of its turns. */
  @FunctionalInterface
  interface Deposit {
    void applyTo(Replica replica, long now);
  }

  /** Makes the replica take a turn. */
  static final Deposit NOTHING = (to, now) -> {};

  /**
   * The most time for deposits between two turns. The other replica suspects this one only after
   * far more.
   */
  private static final long MAX_DRAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** A status costs much of a short turn, so a busy primary makes one only this often. */
  private static final long STATUS_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final ReplayableMachine machine;
  private final GuestConsole console;
  private final Alarm alarm;
  private final Queue<Deposit> inbox = new ConcurrentLinkedQueue<>();
  private final CountDownLatch ended = new CountDownLatch(1);
  private final CompletableFuture<Void> outcome = new CompletableFuture<>();
  private Thread thread;

  private final Loan loan = new Loan(this::fail);

  /** Replaced on the agent's thread when a follower takes over. */
  private Replica replica;

  private ConsoleState consoleState = ConsoleState.START;

  /** The last one that the duty cycle has made, and when. */
  private volatile ReplicaStatus status;

  private long statusAt;

  /** That one, or a later one that a reader has made. */
  private volatile ReplicaStatus latest;

  /** Whether a turn has followed the latest status. */
  private volatile boolean outdated;

  private volatile long protectionChangedAt;
  private volatile boolean closed;
  private volatile boolean sleeping;
  private volatile Throwable failure;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();

  /** The stage of the store in the last turn; null without a store. */
  private Durability.Stage storeStage;

  /**
   * @param console learns when the state of its input changes
   */
  ReplicaAgent(ReplayableMachine machine, GuestConsole console) {
    this.machine = machine;
    this.console = console;
    this.alarm = new Alarm("alarm", this::onAlarm);
  }

  /** See {@link vmft.replica.ReplicaPorts#stopGuestAt}. */
  void stopGuestAt(long deadline) {
    alarm.setTo(deadline);
  }

  private void onAlarm() {
    if (!borrow(this::continueRun)) {
      machine.requestStop();
    }
  }

  private boolean continueRun(long now) {
    long next = loan.isRunShared() ? replica.duringRun(now) : now;
    if (next > now) {
      alarm.setTo(next);
    }
    return next > now;
  }

  void beginSharedRun() {
    loan.offer(true);
  }

  void endSharedRun() {
    loan.takeBack();
  }

  /** Makes a system call. During a shared run that comes later, or the guest might wait for it. */
  void write(Runnable call) {
    if (loan.isRunShared()) {
      loan.afterReturn(call);
    } else {
      call.run();
    }
  }

  /**
   * Uses the replica on another thread, if it is free and no earlier deposit waits.
   *
   * @param work takes the time
   * @return what the work has returned; false if it could not start
   */
  private boolean borrow(LongPredicate work) {
    return loan.borrow(() -> !closed && inbox.isEmpty() && work.test(System.nanoTime()));
  }

  /** Ends the duty cycle for a bug that another thread has met. */
  private void fail(Throwable bug) {
    failure = bug;
    closed = true;
    deposit(NOTHING);
  }

  /** Prepares the duty cycle; {@link #status} works from now on. */
  void drive(Replica first) {
    replica = first;
    protectionChangedAt = System.nanoTime();
    publish(replica.status(protectionChangedAt), protectionChangedAt);
  }

  /** Starts the duty cycle. Machine and replica belong to its thread from now on. */
  void start(String name) {
    thread = new Thread(this::run, name);
    thread.start();
  }

  void deposit(Deposit deposit) {
    inbox.add(deposit);
    machine.requestStop();
    if (sleeping) {
      LockSupport.unpark(thread);
    }
  }

  /**
   * Like {@link #deposit}, for what clients wait for. If the replica is free, the caller applies
   * it, because to wake a thread takes longer than a round trip on a fast network.
   */
  void deliver(Deposit urgent) {
    deliver(urgent, true);
  }

  private void deliver(Deposit urgent, boolean needsAnswer) {
    boolean isApplied =
        borrow(now -> {
          urgent.applyTo(replica, now);
          if (needsAnswer) {
            replica.acknowledge(now);
            if (replica.needsTurn(now)) {
              loan.afterReturn(() -> deposit(NOTHING));
            }
          }
          return true;
        });
    if (!isApplied) {
      deposit(urgent);
    }
  }

  /** Like {@link #deliver}, for what only moves a deadline to later, and so needs no turn. */
  void deliverQuietly(Deposit sign) {
    deliver(sign, false);
  }

  /** See {@link RunningReplica#onChange}. */
  void onChange(Runnable listener) {
    listeners.add(listener);
  }

  /** A recent status. While the replica sleeps, it includes the last turn. */
  ReplicaStatus status() {
    if (outdated && sleeping) {
      var _ = loan.borrow(this::renewStatus);
    }
    return latest;
  }

  private boolean renewStatus() {
    if (!loan.isRunShared()) {
      latest = replica.status(System.nanoTime());
      outdated = false;
    }
    return true;
  }

  /** When the machine became protected or lost its protection, in monotonic nanoseconds. */
  long protectionChangedAt() {
    return protectionChangedAt;
  }

  /** Waits while the machine is protected, but not longer than a timeout. */
  synchronized void awaitUnprotected(Duration timeout) throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    for (long left = timeout.toNanos(); left > 0 && status.isProtected(); ) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
      left = end - System.nanoTime();
    }
  }

  /**
   * Waits until the replica has reached a final state or the agent is closed.
   *
   * @throws IllegalStateException if the replica's thread failed
   */
  void awaitEnd() throws InterruptedException {
    ended.await();
    if (failure != null) {
      throw new IllegalStateException("the replica's thread failed: " + failure, failure);
    }
  }

  boolean hasEnded() {
    return ended.getCount() == 0;
  }

  /** Returns whether the replica has ended within the timeout. */
  boolean awaitEnd(Duration timeout) throws InterruptedException {
    return ended.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Completes when the duty cycle has ended; exceptionally if the replica's thread failed. */
  CompletionStage<Void> whenEnded() {
    return outcome;
  }

  private void onEnded() {
    alarm.close();
    ended.countDown();
    if (failure == null) {
      outcome.complete(null);
    } else {
      outcome.completeExceptionally(failure);
    }
  }

  private void run() {
    try {
      while (!closed && !status.state().isFinal()) {
        cycle();
      }
    } catch (Throwable e) { // a bug: the process must not continue half alive
      failure = e;
    } finally {
      long now = System.nanoTime();
      publish(replica.status(now), now);
      onEnded();
    }
  }

  private void cycle() {
    drainInbox();
    if (closed) {
      return;
    }
    long due = replica.turn(System.nanoTime());
    replica = replica.successor();
    long after = System.nanoTime();
    if (status.state() == ReplicaState.PRIMARY
        && replica.state() == ReplicaState.PRIMARY
        && replica.storeStage() == storeStage
        && after - statusAt < STATUS_NANOS) {
      outdated = true; // the next heartbeat causes a turn, at the latest
    } else {
      updateStatus(after);
    }
    updateConsole();
    if (due > after && !replica.state().isFinal()) {
      sleepUntil(due, after);
    }
  }

  private void updateStatus(long now) {
    ReplicaStatus next = replica.status(now);
    boolean changed =
        next.state() != status.state()
            || next.term() != status.term()
            || next.roster().backups().size() != status.roster().backups().size()
            || replica.storeStage() != storeStage;
    if (next.isProtected() != status.isProtected()) {
      onProtectionChanged(next, now);
      changed = true;
    }
    publish(next, now);
    storeStage = replica.storeStage();
    if (changed) {
      listeners.forEach(Runnable::run);
    }
  }

  private void publish(ReplicaStatus next, long now) {
    status = next;
    statusAt = now;
    latest = next;
    outdated = false;
  }

  private synchronized void onProtectionChanged(ReplicaStatus next, long now) {
    protectionChangedAt = now;
    publish(next, now);
    notifyAll();
  }

  private void updateConsole() {
    ConsoleState state = replica.console();
    if (!state.equals(consoleState)) {
      consoleState = state;
      console.changed(state);
    }
  }

  /**
   * Applies what has arrived, but not longer than a turn may wait: the state of a large machine
   * arrives faster than a busy host restores it. Reads the clock for each deposit, because an
   * acknowledgement counts only while it is fresh.
   */
  private void drainInbox() {
    long now = System.nanoTime();
    long end = now + MAX_DRAIN_NANOS;
    for (Deposit deposit = next(now, end); deposit != null; deposit = next(now, end)) {
      deposit.applyTo(replica, now);
      now = System.nanoTime();
    }
  }

  private Deposit next(long now, long end) {
    return now < end && !closed ? inbox.poll() : null;
  }

  private void sleepUntil(long due, long now) {
    sleeping = true;
    if (inbox.isEmpty() && !closed) { // later deposits see "sleeping" and wake this thread
      loan.offer(false);
      if (due == Long.MAX_VALUE) {
        LockSupport.park(this);
      } else {
        LockSupport.parkNanos(this, due - now);
      }
      loan.takeBack();
    }
    sleeping = false;
  }

  /** Ends the duty cycle before the next turn. Only for deposits. */
  void end() {
    closed = true;
  }

  /** Ends the duty cycle and waits for it. */
  @Override
  public void close() {
    closed = true;
    machine.requestStop();
    if (thread == null) { // never started
      onEnded();
      return;
    }
    LockSupport.unpark(thread);
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
