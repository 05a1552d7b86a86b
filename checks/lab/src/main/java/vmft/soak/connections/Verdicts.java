package vmft.soak.connections;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import vmft.demo.scenario.Proof;
import vmft.demo.scenario.Screen;

/** Runs rules, and remembers where each has held and where it has failed. Thread-safe. */
final class Verdicts {
  private final long seed;
  private final Screen screen;
  private final Map<String, Integer> passes = new TreeMap<>();

  /** The failures, by claim and then by target. */
  private final Map<String, Map<String, String>> failures = new HashMap<>();

  private final Map<String, LongAdder> checkedBytes = new ConcurrentHashMap<>();

  Verdicts(long seed, Screen screen) {
    this.seed = seed;
    this.screen = screen;
  }

  /**
   * Runs a rule once, unless the target has broken it before.
   *
   * @param round varies the traffic. Every target gets the same
   */
  void check(Rules.Rule rule, Target target, Phase phase, int round) throws InterruptedException {
    if (hasFailed(rule, target)) {
      return;
    }
    Random random =
        new Random(
            new SplittableRandom(Objects.hash(seed, rule.claim(), phase.isCalm(), round))
                .nextLong());
    LongAdder bytes = checkedBytes.computeIfAbsent(target.name(), it -> new LongAdder());
    try (Client client = new Client(target, phase, random, bytes)) {
      rule.traffic().run(client);
      pass(rule);
    } catch (IOException e) {
      fail(rule, target, (phase.isCalm() ? "" : "with takeovers, ") + e.getMessage());
    }
  }

  private synchronized boolean hasFailed(Rules.Rule rule, Target target) {
    return failures.getOrDefault(rule.claim(), Map.of()).containsKey(target.name());
  }

  private synchronized void pass(Rules.Rule rule) {
    passes.merge(rule.claim(), 1, Integer::sum);
  }

  private synchronized void fail(Rules.Rule rule, Target target, String problem) {
    passes.putIfAbsent(rule.claim(), 0);
    failures.computeIfAbsent(rule.claim(), it -> new TreeMap<>()).put(target.name(), problem);
    screen.progress("%s breaks '%s': %s", target.name(), rule.claim(), problem);
  }

  synchronized Proof proof() {
    Proof proof = new Proof();
    passes.forEach((claim, runs) ->
        proof.checkNo(
            failures.getOrDefault(claim, Map.of()).entrySet().stream()
                .map(it -> it.getKey() + ": " + it.getValue())
                .collect(Collectors.joining("; ")),
            claim,
            runs + " runs"));
    return proof;
  }

  /** Returns the number of TCP bytes that have been checked for each target. */
  Map<String, Long> checkedBytes() {
    Map<String, Long> sums = new TreeMap<>();
    checkedBytes.forEach((target, bytes) -> sums.put(target, bytes.sum()));
    return sums;
  }
}
