package vmft.explore;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import vmft.api.MachineException;
import vmft.api.VirtualMachine;
import vmft.core.Daemon;
import vmft.library.LiveMachine;
import vmft.library.Origin;
import vmft.library.VirtualClock;
import vmft.log.Invariants;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.Control;
import vmft.machine.Machine;
import vmft.machine.MachineCheckpoint;
import vmft.replay.DigestSchedule;

/**
 * Runs of one guest from one state, each with another seed, several at a time. Starting again takes
 * some milliseconds, because only changed memory is restored.
 */
public final class Exploration {
  /**
   * A run that went wrong.
   *
   * @param seconds of guest time since the start
   * @param disturbances interrupts, turns and frames whose moments the seed has chosen
   * @param disturbedAt the count at the last of them
   */
  public record Found(
      long seed,
      End end,
      double seconds,
      int disturbances,
      long disturbedAt,
      List<String> lastLines) {}

  private final Supplier<Machine> machines;
  private final Origin origin;
  private final Goal goal;
  private final MachineCheckpoint start;
  private final Strategy strategy;
  private final long usualLength;

  /** Called after each run, on any thread. */
  private final Runnable onRun;

  /**
   * @param machines creates equal machines
   * @param booted one of them, which stands where all runs start
   */
  public Exploration(
      Supplier<Machine> machines,
      Machine booted,
      Origin origin,
      Goal goal,
      Strategy strategy,
      Runnable onRun) {
    this.machines = machines;
    this.origin = origin;
    this.goal = goal;
    this.start = booted.checkpoint(null);
    this.onRun = onRun;
    this.strategy = strategy;
    if (strategy == Strategy.PCT) {
      restart(booted);
      new Run(booted, origin, goal, Run.Plan.UNDISTURBED).toEnd();
    }
    usualLength = booted.count() - start.count();
  }

  /**
   * Lets a machine boot.
   *
   * @param machine switched on
   * @param ready the text that it prints in the end
   * @param limit in guest time
   * @return whether it has
   */
  public static boolean boot(Machine machine, Origin origin, String ready, Duration limit) {
    VirtualMachine guest =
        new LiveMachine(machine, origin, new VirtualClock(0, 0, 0), DigestSchedule.OFF, null);
    try {
      guest.runUntil(ready, limit);
    } catch (MachineException e) {
      if (e.reason() != MachineException.Reason.NOT_REACHED) {
        throw e;
      }
      return false;
    }
    if (guest.exitCode().isPresent()) {
      return false;
    }
    forgetPast(machine);
    return true;
  }

  /** The machine continues exactly like one that is restored from a snapshot taken here. */
  private static void forgetPast(Machine machine) {
    machine.apply(new Control(machine.count(), Command.CHECKPOINT));
    machine.takeOutputs();
  }

  /** Brings a machine to the state in which all runs start. */
  private void restart(Machine machine) {
    machine.returnTo(start);
    forgetPast(machine);
  }

  /** Runs until a run goes wrong, or all seeds have been used. */
  public Optional<Found> search(long firstSeed, long lastSeed, int threads)
      throws InterruptedException {
    AtomicLong next = new AtomicLong(firstSeed);
    AtomicReference<Found> found = new AtomicReference<>();
    ExecutorService pool = Executors.newFixedThreadPool(threads, Daemon.threads("explore"));
    try {
      List<Future<?>> running = new ArrayList<>();
      for (int i = 0; i < threads; i++) {
        running.add(pool.submit(() -> search(next, lastSeed, found)));
      }
      for (Future<?> thread : running) {
        thread.get();
      }
      return Optional.ofNullable(found.get());
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException bug ? bug : new IllegalStateException(e);
    } finally {
      pool.shutdownNow();
    }
  }

  private void search(AtomicLong next, long lastSeed, AtomicReference<Found> found) {
    try (Machine machine = machines.get()) {
      long seed = next.getAndIncrement();
      while (seed <= lastSeed && found.get() == null) {
        run(machine, seed, Integer.MAX_VALUE).ifPresent(wrong -> found.compareAndSet(null, wrong));
        onRun.run();
        seed = next.getAndIncrement();
      }
    }
  }

  /**
   * Leaves out the disturbances at the end of a run that it does not need. Without the last one
   * that remains, it would not go wrong in the same way.
   */
  public Found shorten(Found found, Machine machine) {
    Found shortest = found;
    int tooFew = -1;
    while (tooFew + 1 < shortest.disturbances) {
      int middle = (tooFew + shortest.disturbances) / 2;
      Optional<Found> shorter =
          run(machine, found.seed, middle).filter(run -> run.end == found.end);
      shortest = shorter.orElse(shortest);
      tooFew = shorter.isPresent() ? tooFew : middle;
    }
    return shortest;
  }

  /**
   * Repeats a run and writes its trace, with the state in which it starts unless that is power-on.
   */
  public void record(Found found, Machine machine, Path trace) {
    End end = prepare(machine, found.seed, found.disturbances).recordToEnd(trace);
    Invariants.check(
        end == found.end, "equal seeds make equal runs: first=%s then=%s", found.end, end);
  }

  private Run prepare(Machine machine, long seed, int maxDisturbances) {
    restart(machine);
    return new Run(
        machine, origin, goal, new Run.Plan(seed, strategy, usualLength, maxDisturbances));
  }

  /** Runs one seed, and returns how it has failed, or empty if it has not. */
  private Optional<Found> run(Machine machine, long seed, int maxDisturbances) {
    Run run = prepare(machine, seed, maxDisturbances);
    End end = run.toEnd();
    return end == End.GOOD
        ? Optional.empty()
        : Optional.of(
            new Found(
                seed, end, run.seconds(), run.disturbances(), run.disturbedAt(), run.lastLines()));
  }
}
