package vmft.lab;

import static vmft.demo.scenario.Demo.text;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.inspect.TraceStatistics;
import vmft.json.Json;
import vmft.playback.ReplayResult;

/**
 * Compares several replays with their recording.
 *
 * @param seed of the recording's input and the replays' stops
 */
public record DeterminismReport(long seed, TraceStatistics recorded, List<ReplayRuns.Run> runs) {

  /** The first replay that differs from the recording, or else from the first replay. */
  public Optional<ReplayRuns.Run> different() {
    ReplayResult first = runs.get(0).result();
    Predicate<ReplayResult> equal =
        it -> it.count() == first.count() && it.digest().equals(first.digest());
    return Stream.concat(
            runs.stream().filter(run -> !run.result().same()),
            runs.stream().filter(run -> !equal.test(run.result())))
        .findFirst();
  }

  /** Number of digests that every replay was compared at. */
  public long digests() {
    return runs.stream().mapToLong(run -> run.result().digests()).min().orElse(0);
  }

  /** The report as lines for people. */
  public List<String> table() {
    String entries =
        recorded.perType().entrySet().stream()
            .map(type -> text("%,d %s", type.getValue().entries(), type.getKey().label()))
            .collect(Collectors.joining(", "));
    List<String> lines = new ArrayList<>();
    lines.add(
        text(
            "recorded %,d instructions in %.2f s with seed %d: %s",
            recorded.instructions(), recorded.wallMillis() / 1000.0, seed, entries));
    lines.add("replay  stops     instructions  digests  outputs  seconds  final state");
    for (ReplayRuns.Run run : runs) {
      ReplayResult result = run.result();
      lines.add(
          text(
              "%6d  %-6s  %,14d  %,7d  %,7d  %7.2f  %s",
              run.number(),
              run.shakeSeed().isPresent() ? "random" : "none",
              result.count(),
              result.digests(),
              result.outputs(),
              result.seconds(),
              result.same() ? result.digest() : "different"));
    }
    if (different().isEmpty()) {
      lines.add(
          "A replay with random stops pauses at random instructions, which must change nothing.");
      lines.add(
          text(
              "Identical: %d replays matched the recording at %,d points.",
              runs.size(), digests()));
    }
    return lines;
  }

  /** The report as one line of JSON. */
  public String json() {
    Map<String, Object> object = new LinkedHashMap<>();
    object.put("same", different().isEmpty());
    object.put("comparedCounts", digests());
    object.put("seed", seed);
    object.put("instructions", recorded.instructions());
    object.put("entries", recorded.total().entries());
    object.put("runs", runs.stream().map(ReplayRuns.Run::result).toList());
    return Json.line(object);
  }
}
