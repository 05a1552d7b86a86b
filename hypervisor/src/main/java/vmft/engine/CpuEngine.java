package vmft.engine;

import java.util.BitSet;

/**
 * The virtual CPUs of a machine, called harts, and their RAM. One of them runs at a time. Record
 * and replay rest on three guarantees that every implementation must give:
 *
 * <ul>
 *   <li><b>Determinism.</b> Equal states with equal inputs reach equal states. The inputs are the
 *       interrupt lines and host writes to RAM at given counts, the values that {@link Bus} reads
 *       return, and the {@link Answers} to clock and seed reads. The guest can observe nothing else
 *       of the host, and not where a run was interrupted.
 *   <li><b>Exact counts.</b> {@link #count} is the number of instructions retired since power-on.
 *       An instruction that the engine emulates retires like any other.
 *   <li><b>One point per count.</b> The engine stops only at points that the guest's code defines.
 *       So a count names exactly one point in the guest's execution, and it is the same on every
 *       engine of the architecture. No two possible points are more than {@link #longestBlock}
 *       instructions apart, whatever the guest does.
 * </ul>
 *
 * <p>One thread owns the engine and makes all calls except {@link #requestStop}. Unless a method
 * says otherwise, it may be called only while the hart is stopped, that is, not from {@link Bus}.
 *
 * @param <S> the registers of one hart
 */
public interface CpuEngine<S extends CpuState> extends AutoCloseable {
  /**
   * Name and version, e.g. {@code unicorn 2.1.4}. Different engines give equal results, but
   * different versions of one engine might not.
   */
  String identity();

  /** Guest RAM. */
  GuestMemory memory();

  /** Instructions retired. During a {@link Bus} call, those before the accessing instruction. */
  long count();

  /** How often generated code has needed Java so far; 0 if the engine does not count that. */
  default long returnsToJava() {
    return 0;
  }

  // Running and stopping

  /**
   * Runs to the first possible point with a count of {@code limit} or more, or until another {@link
   * StopReason} applies. Returns at once if the count has already reached the limit. After {@link
   * StopReason#WAIT_FOR_INTERRUPT}, the next call continues after the instruction that waits.
   */
  StopReason run(long limit);

  /**
   * Runs as {@link #run} does, but stops at {@code end} at the latest, even if that is no possible
   * point. The guest notices nothing as long as all replicas do the same.
   *
   * @param limit at most {@code end}
   */
  default StopReason runExactly(long limit, long end) {
    throw new EngineUnavailableException(
        "engine " + identity() + ": cannot stop behind every instruction; use --engine jit");
  }

  /**
   * Makes {@link #run} return at the next possible point. Callable from any thread at any time. A
   * request made while the hart is stopped ends the next run immediately. An engine may treat an
   * interrupt of its thread as a request.
   */
  void requestStop();

  /**
   * Makes {@link #run} return with {@link StopReason#ATTENTION} at the next possible point. Only
   * from {@link Bus} calls. Another reason may apply before that, so callers must service devices
   * after every stop.
   */
  void stopForAttention();

  /** One line that explains the last {@link StopReason#DEAD} or {@link StopReason#DIVERGED}. */
  String stopDetail();

  /** Whether an enabled interrupt is pending, so that a waiting hart would continue. */
  boolean interruptPending();

  // Several harts

  /**
   * Makes {@link #run} and all methods for registers, interrupts and address translations refer to
   * this hart. The guest notices nothing. Hart 0 is selected first.
   */
  void select(int hart);

  /** Ends the turn of the selected hart, because another one will run now. */
  void park();

  // Debugging

  /**
   * Makes {@link #run} return with {@link StopReason#DEBUGGER} where a debugger wants to stop. This
   * may set accessed bits in page tables earlier, so it is for copies of a machine only.
   */
  default void stopAt(DebugStops stops) {
    throw new UnsupportedOperationException(identity() + " cannot stop for a debugger");
  }

  /** The watchpoint that guest or host have touched since the last call, or null. */
  default Watchpoint takeWatched() {
    return null;
  }

  /** No two possible stops of a run are further apart, in instructions. */
  long longestBlock();

  /** Number of trap handlers that the hart has entered at the present {@link #count}. */
  default int trapsTaken() {
    return 0;
  }

  // Saving and restoring

  S exportState();

  /**
   * Loads a state as {@link #importState} does, but keeps the code that is generated for unchanged
   * memory. The guest could see that in accessed bits, so this is for copies of a machine only.
   */
  default void returnTo(S state) {
    importState(state);
  }

  /**
   * Sets registers and count. RAM is the caller's responsibility. The interrupt lines keep their
   * levels.
   */
  void importState(S state);

  /**
   * Drops everything the engine caches beyond the architectural state, so that it continues exactly
   * like an engine that has just imported this state. Both ends of a state transfer must call it at
   * the same count.
   */
  void dropCaches();

  /**
   * Returns RAM as it is now, for another thread to read while the guest runs on. The guest cannot
   * notice this. The caller closes the snapshot.
   *
   * @param since number of an earlier snapshot of this engine, counted from 1, with which {@link
   *     MemorySnapshot#nextChanged} compares; 0 for none
   */
  default MemorySnapshot snapshotMemory(int since) {
    return MemorySnapshot.copyOf(memory());
  }

  /**
   * Fills RAM with zeros, as it was when the engine was created, and drops all caches. The host
   * takes back the pages that the guest has used, so the cost does not depend on the size of RAM.
   */
  void clearMemory();

  /**
   * Lets the host allocate pages of RAM that are about to be written, which takes longer than to
   * write them. It is a hint, for any thread and any numbers.
   */
  default void reservePages(long[] numbers) {}

  /**
   * Numbers of the pages that may have changed since the last call, or since RAM was last full of
   * zeros: at the creation of the engine or {@link #clearMemory}. Has no effect on the guest.
   */
  default BitSet takeChangedPages() {
    BitSet all = new BitSet();
    all.set(0, (int) (memory().size() / MemorySnapshot.PAGE_BYTES));
    return all;
  }

  // Clock and seed reads: answered live and recorded, or replayed from the log

  /**
   * Answers clock reads from {@code clock}, which shows {@link System#nanoTime}, and seed reads
   * from the host. The guest's clock never runs backwards, not even after a change of clocks.
   */
  void answerLive(GuestClock clock);

  /**
   * Answers clock and seed reads with the values from {@link #offerAnswer}, in order. A read
   * without a matching answer stops the run with {@link StopReason#DIVERGED}. Forgets the answers
   * offered so far.
   */
  void answerFromLog();

  /** Hands over the live answers since the last call, oldest first. */
  void drainAnswers(Answers consumer);

  /**
   * Queues an answer from the log.
   *
   * @return false if the queue is full; offer it again after the guest has consumed some
   */
  boolean offerAnswer(Answers.Kind kind, long count, long value);

  /** Answers offered but not yet consumed. */
  int answersQueued();

  /**
   * Reads the clock on behalf of a device register, in ticks of 100 ns since power-on. Recorded and
   * replayed like a read by an instruction. Only from {@link Bus} calls.
   */
  long readClock();

  /** The last value that a clock read has returned, without an offset. Also from Bus calls. */
  long lastClock();

  /** Returns {@link #lastClock} to that of a checkpoint, unless the board's state includes it. */
  default void restoreLastClock(long ticks) {}

  /** Frees guest RAM. */
  @Override
  void close();
}
