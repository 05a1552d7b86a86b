package vmft.inspect;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.core.Daemon;
import vmft.playback.OfflineReplay;
import vmft.playback.ReplayResult;
import vmft.playback.TraceStarts;
import vmft.trace.TraceBlock;
import vmft.trace.TraceReader;

/**
 * Replays a trace in slices, each from one checkpoint to another one. A slice is right if it
 * matches the log and ends in the state with which the next one starts, so all slices together are
 * a replay of the whole trace.
 *
 * @param starts finds where replays can start
 */
public record SlicedReplay(Path trace, Starter starts) {
  /** The number of slices for each thread. There are several, because some take longer. */
  private static final int SLICES_PER_THREAD = 4;

  /**
   * A part of a trace.
   *
   * @param number from 1
   * @param of how many there are
   */
  public record Slice(int number, int of) {
    /**
     * Reads a text such as {@code 2/8}.
     *
     * @throws IllegalArgumentException with one line
     */
    public static Slice parse(String text) {
      Matcher match = Pattern.compile("(\\d{1,6})/(\\d{1,6})").matcher(text);
      if (match.matches()) {
        Slice slice = new Slice(Integer.parseInt(match.group(1)), Integer.parseInt(match.group(2)));
        if (slice.number >= 1 && slice.number <= slice.of) {
          return slice;
        }
      }
      throw new IllegalArgumentException("expected a part such as 2/8, found '" + text + "'");
    }
  }

  /** Finds the starts of an open trace. */
  @FunctionalInterface
  public interface Starter {
    TraceStarts of(TraceReader trace) throws IOException;
  }

  /**
   * @param start digest of the state with which a slice began
   */
  private record Replayed(String start, ReplayResult result) {}

  /** Replays all slices, some at the same time. */
  public ReplayResult run(int threads) throws IOException, InterruptedException {
    long begin = System.nanoTime();
    int slices = threads * SLICES_PER_THREAD;
    ExecutorService pool = Executors.newFixedThreadPool(threads, Daemon.threads("replay"));
    try {
      List<Future<Optional<Replayed>>> running = new ArrayList<>();
      for (int number = 1; number <= slices; number++) {
        Slice slice = new Slice(number, slices);
        running.add(pool.submit(() -> open(slice, SlicedReplay::replay)));
      }
      List<ReplayResult> done = new ArrayList<>();
      String difference = "";
      for (Future<Optional<Replayed>> each : running) {
        Optional<Replayed> next = each.get();
        if (next.isPresent() && !done.isEmpty()) {
          difference = difference(done.getLast(), next.get().start);
        }
        if (!difference.isEmpty()) {
          break;
        }
        next.ifPresent(slice -> done.add(slice.result));
        if (!done.isEmpty() && !done.getLast().same()) {
          break;
        }
      }
      return ReplayResult.joined(done, difference, (System.nanoTime() - begin) / 1e9);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw e.getCause() instanceof RuntimeException bug ? bug : new IllegalStateException(e);
    } finally {
      pool.shutdownNow();
    }
  }

  /**
   * Replays one slice.
   *
   * @return empty if the trace has too few checkpoints for so many slices
   */
  public Optional<ReplayResult> run(Slice slice) throws IOException {
    return open(
        slice,
        (all, first, end) -> {
          ReplayResult result = replay(all, first, end).result;
          String next = end == all.counts().size() ? result.digest() : all.digest(end);
          return ReplayResult.joined(List.of(result), difference(result, next), result.seconds());
        });
  }

  private static String difference(ReplayResult slice, String next) {
    return slice.digest().equals(next)
        ? ""
        : "the replay up to count %d does not end in the state that was saved there"
            .formatted(slice.count());
  }

  /** Does something between two starts of a trace. */
  @FunctionalInterface
  private interface Work<T> {
    T between(TraceStarts all, int first, int end) throws IOException;
  }

  private <T> Optional<T> open(Slice slice, Work<T> work) throws IOException {
    try (TraceReader reader = TraceReader.open(trace)) {
      TraceStarts all = starts.of(reader);
      int first = boundary(slice.number - 1, slice.of, all, reader);
      int end = boundary(slice.number, slice.of, all, reader);
      return first == end ? Optional.empty() : Optional.of(work.between(all, first, end));
    }
  }

  /** The start with which a slice ends. */
  private static int boundary(int slice, int slices, TraceStarts all, TraceReader reader) {
    List<Long> counts = all.counts();
    if (slice == slices) {
      return counts.size();
    }
    List<TraceBlock> blocks = reader.blocks();
    long length = counts.getLast();
    if (!blocks.isEmpty()) {
      length = Math.max(length, blocks.getLast().firstCount());
    }
    double ideal = (double) length * slice / slices;
    int start = 0;
    while (start + 1 < counts.size() && counts.get(start + 1) <= ideal) {
      start++;
    }
    return start;
  }

  private static Replayed replay(TraceStarts all, int first, int end) throws IOException {
    try (OfflineReplay replay = all.replay(first, end)) {
      String start = replay.machine().digest(true).toString();
      return new Replayed(start, replay.run());
    }
  }
}
