package vmft.explore;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.IntPredicate;

/** Chooses the hart that runs. Times are instructions since the start of the run. */
final class Turns {
  // The longest turn of a run. Others are shorter by any factor, so some harts stand still while
  // others get far.
  private static final double MIN_LONGEST = 100;
  private static final double MAX_LONGEST = 1_000_000;

  /** No turn is shorter than this part of the run so far, or a guest that hangs would take long. */
  private static final int SHORTEST_PART = 10_000;

  /** PCT finds bugs that need one more ordering than it has changes. */
  private static final int MAX_CHANGES = 4;

  /** PCT takes a hart for spinning once it has run for this part of a usual run. */
  private static final int SPINNING_PART = 20;

  private final Strategy strategy;
  private final Random random;
  private final double longest;

  /** The first of these harts that is ready runs. */
  private final List<Integer> priorities = new ArrayList<>();

  private final NavigableSet<Long> changes = new TreeSet<>(List.of(Long.MAX_VALUE));

  /**
   * @param usualLength of a run; only PCT needs it
   */
  Turns(Strategy strategy, int harts, long usualLength, Random random) {
    this.strategy = strategy;
    this.random = random;
    for (int hart = 0; hart < harts; hart++) {
      priorities.add(hart);
    }
    Collections.shuffle(priorities, random);
    if (strategy == Strategy.PCT) {
      longest = Math.max(MIN_LONGEST, (double) usualLength / SPINNING_PART);
      random.longs(1 + random.nextInt(MAX_CHANGES), 0, usualLength + 1).forEach(changes::add);
    } else {
      longest = Run.between(MIN_LONGEST, MAX_LONGEST, random);
    }
  }

  /** Gives the running hart the lowest priority, and returns when to do that again. */
  long change(int running, long now) {
    priorities.remove(Integer.valueOf(running));
    if (strategy == Strategy.CHAOS) {
      Collections.shuffle(priorities, random);
    }
    priorities.add(running);
    double turn = strategy == Strategy.CHAOS ? Run.between(1, longest, random) : longest;
    return Math.min(changes.higher(now), now + now / SHORTEST_PART + (long) turn);
  }

  /** Returns the running hart if none is ready. */
  int choose(IntPredicate ready, int running) {
    for (int hart : priorities) {
      if (ready.test(hart)) {
        return hart;
      }
    }
    return running;
  }
}
