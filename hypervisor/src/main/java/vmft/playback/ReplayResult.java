package vmft.playback;

import java.util.List;
import java.util.Optional;
import vmft.json.Json;

/**
 * The result of an offline replay.
 *
 * @param same whether the replay matched the recording
 * @param difference the first difference; empty if there is none
 * @param startCount instruction count at the start; 0 unless the trace starts from a snapshot
 * @param count instruction count at the end or at the difference
 * @param lastAgreedCount where the last digest matched
 * @param lastFullyAgreedCount where the last digest that includes memory matched
 * @param digest of the final state, including memory
 * @param entries entries replayed
 * @param entriesLeft entries after the last event, which cannot be replayed
 * @param endedInOrder whether the log ends with power-off
 * @param digests digests compared
 * @param outputs outputs compared
 */
public record ReplayResult(
    boolean same,
    String difference,
    long startCount,
    long count,
    long lastAgreedCount,
    long lastFullyAgreedCount,
    String digest,
    long entries,
    int entriesLeft,
    boolean endedInOrder,
    long digests,
    long outputs,
    double seconds) {

  /**
   * The result of replays that continue one another.
   *
   * @param slices only the last one may differ from the log
   * @param difference between its end and the checkpoint there; empty if there is none
   * @param seconds that they took together
   */
  public static ReplayResult joined(List<ReplayResult> slices, String difference, double seconds) {
    ReplayResult last = slices.getLast();
    return new ReplayResult(
        last.same && difference.isEmpty(),
        last.same ? difference : last.difference,
        slices.get(0).startCount,
        last.count,
        last.lastAgreedCount,
        last.lastFullyAgreedCount,
        last.digest,
        slices.stream().mapToLong(ReplayResult::entries).sum(),
        last.entriesLeft,
        last.endedInOrder,
        slices.stream().mapToLong(ReplayResult::digests).sum(),
        slices.stream().mapToLong(ReplayResult::outputs).sum(),
        seconds);
  }

  public String toJson() {
    return Json.line(this);
  }

  /** Parses the output of {@link #toJson}; empty for any other text. */
  public static Optional<ReplayResult> parse(String line) {
    return Json.read(line, ReplayResult.class).filter(result -> result.digest() != null);
  }
}
