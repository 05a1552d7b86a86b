package vmft.protocol.explore;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import vmft.protocol.Action;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;

/**
 * The states that a {@link Member} has reached, and the steps between them. The protocol cannot be
 * copied, so a new step first repeats the events that have led to its state.
 */
final class MemberStates {
  private final Map<String, State> states = new HashMap<>();
  private final Map<String, Action> actions = new HashMap<>();
  private final Map<Object, Integer> numbers = new HashMap<>();

  record Step(State next, List<Action> actions) {}

  /** Equal states are one object. */
  final class State {
    final ReplicaState name;
    final Roster roster;
    final String history;
    private final int index;
    private final List<Member.Event> path;
    private final Map<Member.Event, Step> steps = new HashMap<>();

    private State(int index, List<Member.Event> path, Member member) {
      this.index = index;
      this.path = path;
      this.name = member.protocol().state();
      this.roster = member.roster();
      this.history = member.history();
    }

    Step after(Member.Event event) {
      return steps.computeIfAbsent(event, this::take);
    }

    private Step take(Member.Event event) {
      Member member = new Member(index);
      path.forEach(member::handle);
      List<Action> taken =
          member.handle(event).stream()
              .map(it -> actions.computeIfAbsent(Fingerprint.of(it), key -> it))
              .toList();
      List<Member.Event> longer = Stream.concat(path.stream(), Stream.of(event)).toList();
      return new Step(
          states.computeIfAbsent(Fingerprint.of(member), key -> new State(index, longer, member)),
          taken);
    }
  }

  State first(int index) {
    return new State(index, List.of(), new Member(index));
  }

  /** A short name for a state, a message or any other value. */
  int numberOf(Object value) {
    return numbers.computeIfAbsent(value, key -> numbers.size());
  }
}
