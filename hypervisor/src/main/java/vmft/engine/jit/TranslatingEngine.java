package vmft.engine.jit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import vmft.engine.AddressRange;
import vmft.engine.AnswerQueue;
import vmft.engine.Answers;
import vmft.engine.Bus;
import vmft.engine.CpuEngine;
import vmft.engine.CpuState;
import vmft.engine.CycleClock;
import vmft.engine.EngineUnavailableException;
import vmft.engine.GuestClock;
import vmft.engine.GuestMemory;
import vmft.engine.LoggedAnswers;
import vmft.engine.MemorySnapshot;
import vmft.engine.StopReason;
import vmft.engine.Watchpoint;
import vmft.engine.jit.memory.Ram;
import vmft.engine.jit.platform.HostLimits;
import vmft.engine.jit.platform.NativeMemory;
import vmft.engine.jit.platform.PerfMap;
import vmft.linux.Native;

/**
 * What the engines that generate code have in common: RAM and its snapshots, the answers to clock
 * reads, and the slices between which a run notices a request to stop.
 *
 * @param <S> the registers of one hart
 */
public abstract class TranslatingEngine<S extends CpuState> implements CpuEngine<S> {
  /** Instructions between looks at {@link #requestStop}; a power of two. */
  protected static final int SLICE = 1 << 16;

  private static final int PAGE = MemorySnapshot.PAGE_BYTES;
  private static final int MAX_ANSWERS = 1 << 16;

  /**
   * The queue of answers. Only a live machine fills it, so it must not ask for attention, which the
   * guest can notice.
   */
  protected final AnswerQueue answers;

  /**
   * Has the {@link CycleClock} and the {@link LoggedAnswers}. The garbage collector frees it, so
   * they outlast {@link #close}.
   */
  private final ByteBuffer answerMemory =
      ByteBuffer.allocateDirect(AnswerQueue.bytesFor(MAX_ANSWERS));

  protected final Ram ram;
  protected final Observer observer = new Observer();
  protected final int slice;

  /** Each returns something to the host; the newest comes first. */
  protected final Deque<Runnable> releases;

  private final GuestMemory memory;

  protected volatile boolean stopRequested;

  /** Whether a device has asked the present run to stop. */
  protected boolean attention;

  /** The count at which the present slice ends. */
  protected long sliceEnd;

  private boolean replaying;
  private boolean closed;

  /**
   * @param forWindows see {@link Ram}
   * @param slice {@link #SLICE}, or a smaller power of two
   * @param releases from {@link #build}
   */
  protected TranslatingEngine(
      long ramBase, long ramBytes, boolean forWindows, int slice, Deque<Runnable> releases) {
    this.releases = releases;
    this.slice = slice;
    answers =
        new AnswerQueue(
            MAX_ANSWERS,
            answerMemory,
            System::nanoTime,
            () -> ThreadLocalRandom.current().nextInt(),
            () -> stopRequested = true);
    ram = new Ram(ramBase, ramBytes, forWindows);
    releases.push(ram::free);
    memory = new GuestMemory(ramBase, ram.bytes, new HostWrites());
  }

  /** Calls a constructor. If it fails, the host gets back what the constructor has taken. */
  protected static <E> E build(
      AddressRange ram, Bus bus, Function<Deque<Runnable>, E> constructor) {
    ram.requireWholePages("RAM", PAGE);
    bus.windows().forEach(window -> window.requireWholePages("device window", PAGE));
    HostLimits.HERE.warnAbout(ram.length());
    Deque<Runnable> releases = new ArrayDeque<>();
    try {
      return constructor.apply(releases);
    } catch (RuntimeException | OutOfMemoryError e) {
      releases.forEach(Runnable::run);
      throw e;
    }
  }

  /** Drops what the engine has derived from a range of RAM that the host is about to write. */
  protected abstract void hostWrites(long address, long length);

  /** Makes the next store to each page return to Java, which tells {@link Ram#changing}. */
  protected abstract void protectAll();

  /** Does without windows for a while, if any are in use. */
  protected abstract void avoidWindows();

  private final class HostWrites implements GuestMemory.WriteListener {
    @Override
    public void writing(long address, long length) {
      ram.changing(address, length);
      announce(address, length);
    }

    private void announce(long address, long length) {
      hostWrites(address, length);
      observer.hostWrites(address, length);
    }

    @Override
    public boolean release(long block) {
      announce(block, GuestMemory.BLOCK_BYTES);
      if (!ram.isBlank(block)) {
        protectAll();
        ram.release(block);
      }
      return true;
    }

    @Override
    public boolean isBlank(long address) {
      return ram.isBlank(address);
    }
  }

  /** Where generated code finds the {@link LoggedAnswers}. */
  protected final long answersAddress() {
    return cycleClockAddress() + CycleClock.BYTES;
  }

  /** Where generated code finds the {@link CycleClock}, which the answers follow. */
  protected final long cycleClockAddress() {
    return Native.addressOf(answerMemory);
  }

  protected final void nextSlice() {
    sliceEnd = (count() | slice - 1) + 1;
  }

  @Override
  public MemorySnapshot snapshotMemory(int since) {
    checkOpen();
    protectAll();
    return ram.snapshot(since);
  }

  @Override
  public BitSet takeChangedPages() {
    checkOpen();
    protectAll();
    return ram.takeChangedPages();
  }

  @Override
  public void answerLive(GuestClock clock) {
    // If windows have crashed the machine that wrote the log, the guest is about to repeat that.
    if (replaying) {
      avoidWindows();
    }
    replaying = false;
    answers.answerLive(clock);
  }

  @Override
  public void answerFromLog() {
    replaying = true;
    answers.answerFromLog();
  }

  @Override
  public GuestMemory memory() {
    return memory;
  }

  @Override
  public StopReason runExactly(long limit, long end) {
    observer.endExactlyAt(end);
    try {
      return run(limit);
    } finally {
      observer.endExactlyAt(Long.MAX_VALUE);
    }
  }

  @Override
  public Watchpoint takeWatched() {
    return observer.takeTouched();
  }

  @Override
  public void requestStop() {
    stopRequested = true;
  }

  @Override
  public void reservePages(long[] numbers) {
    for (long number : numbers) {
      if (number >= 0 && number < ram.size / PAGE) {
        ram.allocate(ram.base + number * PAGE, PAGE);
      }
    }
  }

  @Override
  public void drainAnswers(Answers consumer) {
    answers.drain(consumer);
  }

  @Override
  public boolean offerAnswer(Answers.Kind kind, long count, long value) {
    return answers.offer(kind, count, value);
  }

  @Override
  public int answersQueued() {
    return answers.queued();
  }

  @Override
  public long readClock() {
    long ticks = answers.deviceClock(count());
    if (answers.divergence() != null) {
      stopForAttention();
    }
    return ticks;
  }

  @Override
  public long lastClock() {
    return answers.lastClock();
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      releases.forEach(Runnable::run);
    }
  }

  protected final void checkOpen() {
    if (closed) {
      throw new IllegalStateException("engine: expected to be open, found closed");
    }
  }

  /** Why a run stops at a possible point; null if it continues. */
  protected final StopReason stopReason(long limit) {
    if (attention) {
      return StopReason.ATTENTION;
    }
    if (count() >= limit) {
      return StopReason.LIMIT;
    }
    if (stopRequested) {
      stopRequested = false;
      return StopReason.REQUESTED;
    }
    return null;
  }

  protected static NativeMemory codeMemory(int size) {
    return PerfMap.ON ? NativeMemory.anonymousCode(size) : NativeMemory.code("vmft-code", size);
  }

  /** The text of /proc/cpuinfo. */
  public static String processorFlags() {
    try {
      return Files.readString(Path.of("/proc/cpuinfo"));
    } catch (IOException e) {
      throw new EngineUnavailableException(
          "engine jit: cannot read the processor's features: " + e.getMessage());
    }
  }
}
