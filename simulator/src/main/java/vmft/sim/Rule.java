package vmft.sim;

import java.util.Locale;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A rule of the protocol that {@link Story} can switch off, named after the paper's words. */
public enum Rule {
  OUTPUT_RULE(
      StoryWorkload.COUNTER,
      "the primary answers before the backup has the log",
      BrokenRules::outputsIgnoreAcknowledgements),
  TEST_AND_SET(
      StoryWorkload.COUNTER,
      "a replica that loses its partner goes live at once",
      BrokenRules::goesLiveWithoutTestAndSet),
  REPLAY_BEFORE_LIVE(
      StoryWorkload.COUNTER,
      "the backup goes live before it has replayed the whole log",
      BrokenRules::goesLiveBeforeReplayEnds),
  DISCARD_DUPLICATES(
      StoryWorkload.COUNTER,
      "a client takes a repeated answer for a new one",
      BrokenRules::clientsTakeRepeats),
  DETERMINISTIC_REPLAY(
      StoryWorkload.RANDOM_NUMBER,
      "the backup's guest draws random numbers of its own",
      BrokenRules::backupDrawsOwnNumbers),
  BOUNCE_BUFFER(
      StoryWorkload.INSTRUCTION_COUNT,
      "data gets into memory while the guest runs",
      BrokenRules::backupCopiesPacketsLate),
  REISSUE_PENDING_IOS(
      StoryWorkload.FILE,
      "the backup assumes that pending disk writes are done",
      BrokenRules::diskRequestsAreNotReissued);

  private final StoryWorkload workload;
  private final String broken;
  private final Supplier<PlantedBug> bug;

  Rule(StoryWorkload workload, String broken, Supplier<PlantedBug> bug) {
    this.workload = workload;
    this.broken = broken;
    this.bug = bug;
  }

  /** What clients do to notice that the rule is broken. */
  StoryWorkload workload() {
    return workload;
  }

  /** What happens without it. */
  String broken() {
    return broken;
  }

  PlantedBug bug() {
    return bug.get();
  }

  /**
   * @throws IllegalArgumentException if there is no rule of this name
   */
  public static Rule parse(String name) {
    for (Rule rule : values()) {
      if (rule.toString().equals(name)) {
        return rule;
      }
    }
    String names = Stream.of(values()).map(Rule::toString).collect(Collectors.joining(", "));
    throw new IllegalArgumentException("expected one of " + names + ", found '" + name + "'");
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
