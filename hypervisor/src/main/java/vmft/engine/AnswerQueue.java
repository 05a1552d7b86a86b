package vmft.engine;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.LongSupplier;
import vmft.engine.Answers.Kind;

/**
 * Answers reads of the clock and of random seeds, the only instructions that are not deterministic:
 * live from the host, or from the log. A read that does not match the next logged answer is a
 * divergence.
 */
public final class AnswerQueue {
  private record Answer(Kind kind, long count, long value) {}

  private final int capacity;
  private final LongSupplier hostNanos;
  private final LongSupplier seeds;
  private final Runnable whenFull;
  private final Queue<Answer> given = new ArrayDeque<>();
  private final LoggedAnswers offered;
  private final CycleClock cycles;
  private final Answers keeper = (kind, count, value) -> given.add(new Answer(kind, count, value));
  private GuestClock clock; // null if answers come from the log

  private long deviceReadCount = -1;
  private String divergence;

  /**
   * @param capacity for logged answers. Answers given beyond it still fit, but should be drained
   * @param hostNanos the host's monotonic clock
   * @param seeds random numbers, of which 16 bits are used
   * @param whenFull called when the answers given should be drained
   */
  public AnswerQueue(int capacity, LongSupplier hostNanos, LongSupplier seeds, Runnable whenFull) {
    this(capacity, ByteBuffer.allocate(bytesFor(capacity)), hostNanos, seeds, whenFull);
  }

  /**
   * @param memory for the {@link CycleClock}, and after that for the {@link LoggedAnswers}
   */
  public AnswerQueue(
      int capacity,
      ByteBuffer memory,
      LongSupplier hostNanos,
      LongSupplier seeds,
      Runnable whenFull) {
    this.offered =
        new LoggedAnswers(
            capacity, memory.slice(CycleClock.BYTES, LoggedAnswers.bytesFor(capacity)));
    this.cycles = new CycleClock(memory);
    this.capacity = capacity;
    this.hostNanos = hostNanos;
    this.seeds = seeds;
    this.whenFull = whenFull;
  }

  public static int bytesFor(int capacity) {
    return CycleClock.BYTES + LoggedAnswers.bytesFor(capacity);
  }

  public void answerLive(GuestClock live) {
    cycles.dropAnchor();
    clock = live;
    offered.clear();
  }

  public void answerFromLog() {
    answerLive(null);
  }

  /** Has to precede a run in which generated code uses the {@link CycleClock}. */
  public void beforeRun() {
    if (clock != null) {
      cycles.show(Math.max(lastClock(), clock.seenTicks()), clock.seenCount());
    }
  }

  /** Has to follow that run. */
  public void afterRun() {
    cycles.collect(clock, keeper);
  }

  /** What differed from the log, or null. */
  public String divergence() {
    return divergence;
  }

  public void forgetDivergence() {
    divergence = null;
  }

  public void forgetDeviceRead() {
    deviceReadCount = -1;
  }

  /** Ticks of 100 ns. Meaningless after a divergence. */
  public long clock(long count) {
    long live = 0;
    if (clock != null) {
      afterRun();
      long now = hostNanos.getAsLong();
      live = clock.read(now, count);
      cycles.anchor(clock, now);
    }
    long ticks = answer(Kind.CLOCK, count, Math.max(lastClock(), live));
    offered.set(LoggedAnswers.LAST_TICKS, ticks);
    beforeRun();
    return ticks;
  }

  /** The clock plus the offset that the guest has set. */
  public long time(long count) {
    return clock(count) + offered.get(LoggedAnswers.TIME_OFFSET);
  }

  public long lastClock() {
    return offered.get(LoggedAnswers.LAST_TICKS);
  }

  public void setClock(long last, long newOffset) {
    offered.set(LoggedAnswers.LAST_TICKS, last);
    offered.set(LoggedAnswers.TIME_OFFSET, newOffset);
  }

  /** A device sees one value per instruction, so that both halves of a 64-bit read match. */
  public long deviceClock(long count) {
    if (count == deviceReadCount) {
      return lastClock();
    }
    long ticks = clock(count);
    deviceReadCount = divergence == null ? count : -1;
    return ticks;
  }

  /** 16 random bits. */
  public long seed(long count) {
    afterRun(); // keeps the order
    long random = clock != null ? clock.seed(count, seeds) & 0xffff : 0;
    return answer(Kind.SEED, count, random) & 0xffff;
  }

  private long answer(Kind kind, long count, long fromHost) {
    if (clock != null) {
      given.add(new Answer(kind, count, fromHost));
      if (given.size() >= capacity) {
        whenFull.run();
      }
      return fromHost;
    }
    if (offered.size() == 0) {
      diverge("expected no read of the %s at count %d, found one not logged", name(kind), count);
    } else if (offered.nextKind() != kind || offered.nextCount() != count) {
      diverge(
          "expected a read of the %s at count %d, found one of the %s at %d",
          name(offered.nextKind()), offered.nextCount(), name(kind), count);
    } else {
      return offered.remove();
    }
    return fromHost;
  }

  private void diverge(String format, Object... arguments) {
    if (divergence == null) {
      divergence = "replay: " + String.format(format, arguments);
    }
  }

  private static String name(Kind kind) {
    return kind == Kind.CLOCK ? "clock" : "seed";
  }

  public void drain(Answers consumer) {
    Answer answer;
    while ((answer = given.poll()) != null) {
      consumer.answered(answer.kind, answer.count, answer.value);
    }
  }

  public boolean offer(Kind kind, long count, long value) {
    return offered.add(kind, count, value);
  }

  public int queued() {
    return offered.size();
  }
}
