package vmft.check;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Searches for an order of the operations on one key that explains every answer and respects real
 * time. This is the algorithm of Wing and Gong with memoization and the "just-in-time"
 * linearization of Lowe, "Testing for linearizability", 2017.
 *
 * <p>The search walks along the starts and ends of all operations. It linearizes an operation only
 * when it reaches its end; concurrent operations may be linearized just before it.
 */
final class LinearizationSearch {
  enum Outcome {
    FOUND,
    IMPOSSIBLE,
    /** Reached the limit first. */
    GAVE_UP
  }

  /**
   * The start or end of an operation.
   *
   * @param operation index into {@link #operations}
   */
  private record Event(long nanos, boolean end, int operation) {}

  /**
   * A node of the search.
   *
   * @param position of the next event
   * @param linearized operations that have been linearized but have not ended
   */
  private record Configuration(int position, KeyModel state, Set<Integer> linearized) {}

  private final int limit;
  private final List<Operation> operations;
  private final List<Event> events = new ArrayList<>();

  /** The operations that are in progress at each event that ends one. */
  private final List<List<Integer>> concurrent = new ArrayList<>();

  private final Set<Configuration> seen = new HashSet<>();
  private final Deque<Configuration> open = new ArrayDeque<>();
  private int furthest;

  /**
   * @param limit number of configurations to visit, in addition to one for each event; each takes
   *     about 200 bytes
   */
  LinearizationSearch(List<Operation> unordered, int limit) {
    this.limit = limit;
    operations = new ArrayList<>(unordered);
    operations.sort(Comparator.comparingLong(Operation::invokedNanos));
    for (int i = 0; i < operations.size(); i++) {
      Operation operation = operations.get(i);
      events.add(new Event(operation.invokedNanos(), false, i));
      if (KeyModel.isCertain(operation)) {
        events.add(new Event(operation.endNanos(), true, i));
      }
    }
    // At equal times starts come first: the operations count as concurrent, in the store's favour.
    events.sort(Comparator.comparingLong(Event::nanos).thenComparing(Event::end));
    TreeSet<Integer> inProgress = new TreeSet<>();
    for (Event event : events) {
      concurrent.add(event.end() ? List.copyOf(inProgress) : List.of());
      if (event.end()) {
        inProgress.remove(event.operation());
      } else {
        inProgress.add(event.operation());
      }
    }
  }

  Outcome run(KeyModel initial) {
    open.push(new Configuration(0, initial, Set.of()));
    while (!open.isEmpty()) {
      Configuration next = advance(open.pop());
      furthest = Math.max(furthest, next.position);
      if (next.position == events.size()) {
        return Outcome.FOUND;
      }
      if (seen.add(next)) {
        branch(next);
      }
      if (seen.size() - events.size() > limit) {
        return Outcome.GAVE_UP;
      }
    }
    return Outcome.IMPOSSIBLE;
  }

  /** Returns the operations, sorted by the time of their invocation. */
  List<Operation> operations() {
    return operations;
  }

  /**
   * Returns when the operation ended that no order could explain. It is valid only after {@link
   * Outcome#IMPOSSIBLE}.
   */
  long obstacleNanos() {
    return events.get(furthest).nanos();
  }

  /** Moves to the next end of an operation that has not been linearized. */
  private Configuration advance(Configuration from) {
    int position = from.position;
    Set<Integer> linearized = new HashSet<>(from.linearized);
    while (position < events.size()) {
      Event event = events.get(position);
      if (event.end() && !linearized.remove(event.operation())) {
        break;
      }
      position++;
    }
    return new Configuration(position, from.state, linearized);
  }

  /** Tries every operation in progress next; the one that is about to end is tried first. */
  private void branch(Configuration from) {
    int ending = events.get(from.position).operation();
    for (int candidate : concurrent.get(from.position)) {
      if (candidate != ending) {
        linearize(candidate, from);
      }
    }
    linearize(ending, from);
  }

  private void linearize(int candidate, Configuration from) {
    if (from.linearized.contains(candidate)) {
      return;
    }
    from.state
        .after(operations.get(candidate))
        .ifPresent(state -> {
          Set<Integer> linearized = new HashSet<>(from.linearized);
          linearized.add(candidate);
          open.push(new Configuration(from.position, state, linearized));
        });
  }
}
