package vmft.explore;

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
import vmft.host.Daemon;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.Control;
import vmft.machine.Machine;
import vmft.machine.MachineCheckpoint;

/**
 * Runs of one guest from one state, each with another seed, several at a time. Starting again takes
 * some milliseconds, because only changed memory is restored.
 */
public final class Exploration {
  /**
   * A run that went wrong.
   *
   * @param seconds of guest time since the start
   * @param log from the start to the end
   */
  public record Found(
      long seed, End end, double seconds, List<String> lastLines, List<LogEntry> log) {}

  private final Supplier<Machine> machines;
  private final Goal goal;
  private final MachineCheckpoint start;

  /** Called after each run, on any thread. */
  private final Runnable onRun;

  /**
   * @param machines creates equal machines
   * @param booted one of them, which stands where all runs start
   */
  public Exploration(Supplier<Machine> machines, Machine booted, Goal goal, Runnable onRun) {
    this.machines = machines;
    this.goal = goal;
    this.start = booted.checkpoint(null);
    this.onRun = onRun;
  }

  /**
   * Lets a machine boot.
   *
   * @param machine switched on
   * @param ready the text that it prints in the end
   * @return whether it has
   */
  public static boolean boot(Machine machine, String ready, double maxSeconds) {
    boolean booted =
        Run.undisturbed(machine, new Goal(ready, "", "", maxSeconds)).toEnd() == End.FOUND;
    if (booted) {
      forgetPast(machine);
    }
    return booted;
  }

  /** The machine continues exactly like one that is restored from a snapshot taken here. */
  private static void forgetPast(Machine machine) {
    machine.apply(new Control(machine.count(), Command.CHECKPOINT));
    machine.takeOutputs();
  }

  /** Brings a machine to the state in which all runs start. */
  public void restart(Machine machine) {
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
        restart(machine);
        Run run = Run.disturbed(machine, goal, seed);
        End end = run.toEnd();
        onRun.run();
        if (end != End.GOOD) {
          found.compareAndSet(
              null, new Found(seed, end, run.seconds(), run.lastLines(), run.log()));
        }
        seed = next.getAndIncrement();
      }
    }
  }
}
