package vmft.bench;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import vmft.bench.Guest.Phase;
import vmft.cluster.ClusterException;

/**
 * Measures the phases of a guest by the lines on its console. One thread reports the lines, another
 * waits for the result.
 */
final class PhaseClock {
  /** The last line of a Linux guest's workloads. */
  private static final String END = "vmft: ended with ";

  private final List<Phase> phases;
  private final Supplier<Lap> meter;
  private final Map<Phase, Lap> started = new HashMap<>();
  private final Map<Phase, Lap> laps = new HashMap<>();
  private final CompletableFuture<Map<Phase, Lap>> result = new CompletableFuture<>();
  private String lastLine = "nothing";

  /**
   * Starts the phase that begins at power-on.
   *
   * @param meter reads what the guest has cost since then
   */
  PhaseClock(List<Phase> phases, Supplier<Lap> meter) {
    this.phases = phases;
    this.meter = meter;
    long now = System.nanoTime();
    phases.stream()
        .filter(phase -> phase.from().isEmpty())
        .forEach(phase -> started.put(phase, new Lap(now, 0, 0, 0)));
  }

  /** The guest has just printed a line. */
  void line(String text) {
    if (!text.isBlank()) {
      lastLine = text.stripTrailing();
      try {
        measure(lastLine);
      } catch (ClusterException e) {
        end(e.getMessage());
      }
    }
  }

  private void measure(String text) {
    for (Phase phase : phases) {
      if (text.startsWith(phase.from()) && !started.containsKey(phase)) {
        started.put(phase, meter.get());
      } else if (text.startsWith(phase.to()) && started.containsKey(phase)) {
        laps.put(phase, meter.get().minus(started.get(phase)));
      }
    }
    if (laps.size() == phases.size()) {
      result.complete(Map.copyOf(laps));
    } else if (text.startsWith(END)) {
      end("the guest finished");
    }
  }

  /** There will be no more lines. */
  void end(String reason) {
    result.completeExceptionally(
        new ClusterException(
            "expected %d phases on the console, found %d before %s; last line: %s"
                .formatted(phases.size(), laps.size(), reason, lastLine)));
  }

  Map<Phase, Lap> await(Duration timeout) throws InterruptedException {
    try {
      return result.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      end("the timeout of " + timeout.toSeconds() + " s");
      return await(timeout);
    } catch (ExecutionException e) {
      throw new ClusterException(e.getCause().getMessage(), e);
    }
  }
}
