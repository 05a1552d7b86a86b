package vmft.engine;

import java.util.BitSet;

/**
 * RISC-V harts and their RAM. One of them runs at a time. Record and replay rest on three
 * guarantees that every implementation must give:
 *
 * <ul>
 *   <li><b>Determinism.</b> Equal states with equal inputs reach equal states. The inputs are the
 *       interrupt lines and host writes to RAM at given counts, the values that {@link Bus} reads
 *       return, and the {@link Answers} to clock and seed reads. The guest can observe nothing else
 *       of the host, and not where a run was interrupted.
 *   <li><b>Exact counts.</b> {@link #count} is the number of instructions retired since power-on. A
 *       trapping instruction does not retire. An instruction that the engine emulates does.
 *   <li><b>One point per count.</b> The engine stops only in these places: behind a jump or a
 *       return from a trap; behind any other instruction if the next one is not further on in the
 *       same page; and, at a count without such a place, before an instruction that raises an
 *       exception. Entering the handler of an exception is none of them. So a count names exactly
 *       one point in the guest's execution, and it is the same on every engine. No two possible
 *       points are more than 2048 instructions apart, whatever the guest does.
 * </ul>
 *
 * <p>One thread owns the engine and makes all calls except {@link #requestStop}. Unless a method
 * says otherwise, it may be called only while the hart is stopped, that is, not from {@link Bus}.
 */
public interface CpuEngine extends AutoCloseable {
  // Bits of mip, for setInterruptLines (privileged specification, section 3.1.9).
  int MSIP = 1 << 3;
  int STIP = 1 << 5;
  int MTIP = 1 << 7;
  int SEIP = 1 << 9;
  int MEIP = 1 << 11;

  /** The instruction set that all engines have in common. */
  String RV64GC = "rv64imafdc_zicntr_zicsr_zifencei_zihpm";

  /** Creates the harts and RAM of a machine. */
  @FunctionalInterface
  interface Factory {
    /**
     * @param ramBase physical address, page-aligned
     * @param ramBytes a multiple of the page size; RAM starts out zeroed
     * @return an engine in reset state at count 0, which replays answers until {@link #answerLive}
     */
    CpuEngine create(long ramBase, long ramBytes, Bus bus);
  }

  /**
   * Name and version, e.g. {@code unicorn 2.1.4}. Different engines give equal results, but
   * different versions of one engine might not.
   */
  String identity();

  /** The instruction set, written as in a device tree's {@code riscv,isa}. */
  String isa();

  /**
   * Removes all extensions beyond {@link #RV64GC}, so that the guest runs alike on every engine.
   * Only in reset state.
   */
  void restrictToRv64gc();

  /**
   * Adds the extensions for AES and carry-less multiplication. Only in reset state, and only if
   * {@link #isa} is more than {@link #RV64GC}.
   */
  default void addCryptography() {
    throw new IllegalStateException("no extensions: engine=" + identity());
  }

  /** Guest RAM. */
  GuestMemory memory();

  /** Instructions retired. During a {@link Bus} call, those before the accessing instruction. */
  long count();

  // Running and stopping

  /**
   * Runs to the first possible point with a count of {@code limit} or more, or until another {@link
   * StopReason} applies. Returns at once if the count has already reached the limit. After {@link
   * StopReason#WAIT_FOR_INTERRUPT}, the next call continues behind the WFI.
   */
  StopReason run(long limit);

  /**
   * As {@link #run}, but stops at {@code end} at the latest, which may be none of the possible
   * points. The guest notices nothing as long as all replicas do the same.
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

  // Interrupts

  /**
   * Sets the levels of the platform's interrupt lines: {@link #MSIP}, {@link #MTIP}, {@link #SEIP}
   * and {@link #MEIP}, plus {@link #STIP} after {@link #stopAtFirmwareCalls} and with Sstc. Leaves
   * the bits of {@code mip} that software owns alone. Bus calls may lower lines.
   */
  void setInterruptLines(int mip);

  /** Whether an enabled interrupt is pending ({@code mip & mie}), so that WFI would not wait. */
  boolean interruptPending();

  // Several harts

  /**
   * Sets the number of harts, which is 1 at first. They share RAM, the count and the clock. Only in
   * reset state, and before all other settings.
   */
  void setHarts(int number);

  /**
   * Makes {@link #run} and all methods for registers, interrupts and address translations refer to
   * this hart. The guest notices nothing. Hart 0 is selected first.
   */
  void select(int hart);

  /** Ends the reservation of the selected hart, because another one will run now. */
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
  long LONGEST_BLOCK = 2048;

  /** Number of trap handlers that the hart has entered at the present {@link #count}. */
  default int trapsTaken() {
    return 0;
  }

  // Firmware outside the guest

  /**
   * Makes the caller the guest's firmware. From now on the guest runs only in supervisor and user
   * mode. An {@code ecall} from supervisor mode stops the run with {@link
   * StopReason#FIRMWARE_CALL}; any other trap to machine mode is fatal to the guest.
   */
  void stopAtFirmwareCalls();

  /** From now on a call of semihosting stops the run with {@link StopReason#HOST_CALL}. */
  default void stopAtHostCalls() {
    throw new EngineUnavailableException(
        "engine " + identity() + ": has no semihosting; use --engine jit");
  }

  /** Reads integer registers, starting with number {@code first}, until {@code into} is full. */
  void readRegisters(int first, long[] into);

  void writeRegister(int number, long value);

  /** Sets SSIP in {@code mip}. The supervisor clears it. */
  void raiseSupervisorSoftwareInterrupt();

  /** Executes SFENCE.VMA for all addresses and address spaces. */
  void flushAddressTranslations();

  // Saving and restoring

  HartState exportState();

  /**
   * As {@link #importState}, but keeps the code that is generated for unchanged memory. The guest
   * could see that in accessed bits, so this is for copies of a machine only.
   */
  default void returnTo(HartState state) {
    importState(state);
  }

  /**
   * Sets registers and count. RAM is the caller's responsibility. The interrupt lines keep their
   * levels: {@code mip} does not show them all, because software can also set SEIP.
   */
  void importState(HartState state);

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
   *     MemorySnapshot#isChanged} compares; 0 for none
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
   * replayed like {@code rdtime}. Only from {@link Bus} calls.
   */
  long readClock();

  /** The last value that a clock read has returned, without an offset. Also from Bus calls. */
  long lastClock();

  /**
   * Sets {@link #lastClock}, and what {@code rdtime} adds to the clock since the guest has set it.
   * Also from Bus calls.
   */
  void setClock(long last, long offset);

  /** Frees guest RAM. */
  @Override
  void close();
}
