package vmft.amd64.jit;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import vmft.amd64.jit.codegen.Exit;
import vmft.amd64.jit.isa.InstructionSet;
import vmft.amd64.jit.isa.InstructionSet.Kind;
import vmft.amd64.jit.isa.Op;

/**
 * Measures the time that an engine spends outside generated code, by its cause. It times a sample
 * of the executor's steps. The guest cannot notice that.
 */
public final class SlowPaths {
  /**
   * The number of steps from one timed step to the next. It is a prime, so that no loop of the
   * guest keeps pace with it.
   */
  private static final int STRIDE = 61;

  /** Whether the engine prints the causes several times a second. */
  private static final boolean PRINTS = System.getProperty("vmft.slowPaths") != null;

  /**
   * The time that one measurement covers. Only the second slow one in a row warns, because a boot
   * is slow.
   */
  private static final long PERIOD_NANOS = Duration.ofMillis(PRINTS ? 200 : 30_000).toNanos();

  // These estimate what an exit has cost before Java sees it: the way out and back in, or a signal.
  private static final int EXIT_NANOS = 60;
  private static final int SIGNAL_NANOS = 2000;

  private static final int PRINTED_CAUSES = 4;

  /** The warning of the last period, for any thread. A replica's process has one machine. */
  private static volatile Warning latest = new Warning(Optional.empty(), System.nanoTime());

  private record Warning(Optional<String> text, long atNanos) {}

  /**
   * A reason to leave generated code.
   *
   * @param text continues "spends its time on"
   * @param mnemonic of an instruction that the interpreter has executed; else {@link Op#NONE}
   */
  private record Cause(String text, int mnemonic) {
    Cause(String text) {
      this(text, Op.NONE);
    }

    @Override
    public String toString() {
      return mnemonic == Op.NONE ? text : text.formatted(InstructionSet.nameOf(mnemonic));
    }
  }

  private final Map<Cause, Long> nanosByCause = new HashMap<>();
  private Optional<String> ownWarning = Optional.empty();
  private boolean wasSlow;
  private long busyNanos;
  private long periodStart;
  private long steps;
  private long nextTimed = STRIDE;

  SlowPaths(long nowNanos) {
    periodStart = nowNanos;
  }

  /** One line for the operator if a busy guest has lately spent most of its time in slow paths. */
  public static Optional<String> warning() {
    Warning warning = latest;
    return warning.text.filter(it -> System.nanoTime() - warning.atNanos < 2 * PERIOD_NANOS);
  }

  /** The warning of this engine's last period. */
  Optional<String> ownWarning() {
    return ownWarning;
  }

  /** Counts a step. Returns whether to time it. */
  boolean isDue() {
    boolean isDue = ++steps == nextTimed;
    nextTimed += isDue ? STRIDE : 0;
    return isDue;
  }

  /** Returns the number of steps so far, which is how often Java has had to act. */
  long steps() {
    return steps;
  }

  /**
   * Adds a timed step. The times are readings of {@link System#nanoTime}.
   *
   * @param exit by which generated code has returned; null if none has run
   * @param interpreted the instruction that the interpreter has executed, or null
   */
  void add(Exit exit, Op interpreted, long start, long returned, long end) {
    busyNanos += (end - start) * STRIDE;
    Cause cause = causeOf(exit, interpreted);
    if (cause != null) {
      long hidden = Math.min(returned - start, exit == Exit.WINDOW ? SIGNAL_NANOS : EXIT_NANOS);
      nanosByCause.merge(cause, (end - returned + hidden) * STRIDE, Long::sum);
    }
    if (end - periodStart >= PERIOD_NANOS) {
      endPeriod(end);
    }
  }

  /** Returns the cause of a step, or null for the end of a slice, which is no slow path. */
  private static Cause causeOf(Exit exit, Op interpreted) {
    if (exit == null) {
      return new Cause(
          interpreted == null ? "interrupts and exceptions" : "single steps and breakpoints");
    }
    return switch (exit) {
      case STOP, STOP_AT -> null;
      case LOOKUP, LINK, LINK_UNSAVED, LINK_BACK, LINK_FAR, CROSSING ->
          new Cause("code that is new or keeps changing");
      case WINDOW, READ_MISS, WRITE_MISS ->
          new Cause(
              interpreted == null || exit == Exit.WINDOW
                  ? "pages that are new or keep changing"
                  : "accesses to page tables, code, devices or watched pages");
      case CLOCK -> new Cause("reading the clock");
      case X87 -> new Cause("x87 between other slow paths, or with unmasked exceptions");
      case INTERPRET ->
          interpreted == null
              ? new Cause("interrupts and exceptions")
              : new Cause(
                  interpreted.kind == Kind.INTERPRETED || interpreted.kind == Kind.X87
                      ? "the instruction %s"
                      : "rare forms of the instruction %s",
                  interpreted.mnemonic);
    };
  }

  private void endPeriod(long now) {
    List<Map.Entry<Cause, Long>> causes =
        nanosByCause.entrySet().stream()
            .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
            .toList();
    long slowNanos = causes.stream().mapToLong(Map.Entry::getValue).sum();
    boolean isSlow = 2 * slowNanos > busyNanos && 4 * busyNanos > now - periodStart;
    ownWarning =
        isSlow && wasSlow
            ? Optional.of(
                "the guest spends %d %% of its time in slow paths, most of all on %s; see docs/internals/AMD64_ENGINE.md#slow-paths"
                    .formatted(100 * slowNanos / busyNanos, causes.get(0).getKey()))
            : Optional.empty();
    wasSlow = isSlow;
    latest = new Warning(ownWarning, now);
    if (PRINTS) {
      System.err.println(
          causes.stream()
              .limit(PRINTED_CAUSES)
              .map(it -> "; %d ms %s".formatted(it.getValue() / 1_000_000, it.getKey()))
              .collect(
                  Collectors.joining(
                      "", "slow paths: " + busyNanos / 1_000_000 + " ms in all", "")));
    }
    nanosByCause.clear();
    busyNanos = 0;
    periodStart = now;
  }
}
