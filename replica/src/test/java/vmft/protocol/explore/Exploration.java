package vmft.protocol.explore;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import vmft.channel.Message;
import vmft.channel.ReplicaId;
import vmft.protocol.ReplicaState;
import vmft.protocol.explore.MemberStates.State;
import vmft.tas.TestAndSet.Verdict;

/**
 * Visits every order of messages, claims, outputs and faults. It begins with the primary a and its
 * backup b, and c may join at any moment.
 */
final class Exploration {
  static final String SURVIVAL = "each fault costs at most one replica";

  private static final int NEWCOMER = 2;

  /**
   * What may still happen.
   *
   * @param faults crashes, wrong suspicions, hand-overs and dismissals
   * @param promised how many replicas must remain
   * @param doubled whether both backups have known each other, so that two faults are tolerated
   */
  private record Budget(int outputs, int faults, int promised, boolean doubled) {
    Budget afterFault(int cost) {
      return new Budget(outputs, faults - 1, promised - cost, doubled);
    }
  }

  private record Move(
      int replica, String what, Object detail, Budget left, Consumer<World> effect) {
    @Override
    public String toString() {
      return Member.idOf(replica) + " " + what + " " + detail;
    }
  }

  private final MemberStates states = new MemberStates();
  private final Set<String> visited = new HashSet<>();
  private final Deque<Move> path = new ArrayDeque<>();

  private Exploration() {}

  /**
   * @return the number of distinct states
   * @throws AssertionError with the moves that break a promise
   */
  static int run(int outputs, int faults, Bug bug) {
    Exploration exploration = new Exploration();
    World world = new World(exploration.states, bug);
    Budget budget = new Budget(outputs, faults, 2, false);
    join(world, 1);
    while (!due(world, budget).isEmpty()) {
      due(world, budget).get(0).effect.accept(world);
    }
    try {
      exploration.visit(world, budget);
    } catch (AssertionError | IllegalStateException e) {
      throw new AssertionError(
          exploration.path.stream()
              .map(Move::toString)
              .collect(Collectors.joining("\n", e.getMessage() + "\n", "")),
          e);
    }
    return exploration.visited.size();
  }

  private static void join(World world, int replica) {
    world.connect(replica, 0);
    world.handle(replica, Member.Command.JOIN);
  }

  private void visit(World world, Budget before) {
    Budget budget =
        !before.doubled && before.promised == 2 && hasTwoBackups(world)
            ? new Budget(before.outputs, before.faults, 3, true)
            : before;
    // Three Latin-1 characters for each number keep millions of keys small.
    StringBuilder key = new StringBuilder();
    Consumer<Object> append =
        part -> {
          int number = states.numberOf(part);
          key.append((char) (number >> 16))
              .append((char) ((number >> 8) & 0xff))
              .append((char) (number & 0xff));
        };
    append.accept(budget);
    world.forEachPart(append);
    if (!visited.add(key.toString())) {
      return;
    }
    List<Move> moves = due(world, budget);
    if (moves.isEmpty()) {
      checkSettled(world, budget);
    }
    for (int replica = 0; replica < World.REPLICAS; replica++) {
      if (world.replicas[replica] != null) {
        addChoices(world, replica, budget, moves);
      }
    }
    for (Move move : moves) {
      path.addLast(move);
      World next = new World(world);
      move.effect.accept(next);
      visit(next, move.left);
      path.removeLast();
    }
  }

  private static boolean hasTwoBackups(World world) {
    return running(world)
            .filter(it -> it.name == ReplicaState.BACKUP && !it.roster.heir().isEmpty())
            .count()
        == 2;
  }

  private static Stream<State> running(World world) {
    return Stream.of(world.replicas).filter(it -> it != null && it.name != ReplicaState.PAIRING);
  }

  /** Checks a world in which nothing more happens by itself. */
  private static void checkSettled(World world, Budget budget) {
    List<State> left = running(world).toList();
    long live = left.stream().filter(it -> it.name.isLive()).count();
    if (live > 1) {
      throw new AssertionError(World.ONE_HISTORY + ": two replicas stay live");
    }
    if (!left.stream().allMatch(it -> it.history.equals(world.seen))) {
      throw new AssertionError(World.ONE_HISTORY + ": a replica differs from " + world.seen);
    }
    if (left.size() < budget.promised
        || live != Math.min(1, left.size())
        || left.stream().anyMatch(it -> !it.name.isLive() && it.name != ReplicaState.BACKUP)) {
      throw new AssertionError(SURVIVAL + ": " + left.stream().map(it -> it.name).toList());
    }
  }

  /** The moves that happen sooner or later. */
  private static List<Move> due(World world, Budget budget) {
    List<Move> moves = new ArrayList<>();
    IntStream.range(0, World.REPLICAS).forEach(replica -> addDue(world, replica, budget, moves));
    for (int replica = 1; replica < World.REPLICAS; replica++) {
      if (moves.isEmpty() || world.replicas[World.REPLICAS - replica] == null) {
        addEndOfWait(world, replica, budget, moves);
      }
    }
    return moves;
  }

  private static void addDue(World world, int replica, Budget budget, List<Move> moves) {
    if (world.replicas[replica] != null
        && world.replicas[replica].name == ReplicaState.CATCHING_UP) {
      moves.add(command(replica, Member.Command.CATCH_UP, budget));
    }
    Member.Event answer = world.answers[replica];
    if (world.questions[replica] != null) {
      moves.add(
          new Move(
              replica,
              "reaches the arbiter with",
              world.questions[replica],
              budget,
              it -> it.decide(replica)));
    } else if (answer != null) {
      moves.add(new Move(replica, "hears", answer, budget, it -> it.answer(replica, answer)));
    }
    for (int peer : peersOf(world, replica)) {
      List<Message> incoming = world.end(replica, peer).incoming();
      if (!incoming.isEmpty()) {
        moves.add(
            new Move(
                replica, "receives", incoming.get(0), budget, it -> it.receive(replica, peer)));
      }
      if (world.end(peer, replica) == null) {
        moves.add(
            new Move(
                replica, "misses", Member.idOf(peer), budget, it -> it.suspect(replica, peer)));
      }
    }
  }

  private static int[] peersOf(World world, int replica) {
    return IntStream.range(0, World.REPLICAS)
        .filter(it -> world.end(replica, it) != null)
        .toArray();
  }

  private static void addEndOfWait(World world, int replica, Budget left, List<Move> moves) {
    if (world.replicas[replica] != null
        && world.replicas[replica].name == ReplicaState.AWAITING_HEIR) {
      ReplicaId heir = Member.idOf(World.REPLICAS - replica);
      moves.add(
          new Move(
              replica,
              "stops waiting for",
              heir,
              left,
              it -> it.handle(replica, new Member.Closed(heir))));
    }
  }

  /** The moves that may never happen. */
  private static void addChoices(World world, int replica, Budget budget, List<Move> moves) {
    ReplicaState state = world.replicas[replica].name;
    if (state == ReplicaState.PAIRING && world.end(replica, 0) == null) {
      moves.add(new Move(replica, "joins", "a", budget, it -> join(it, replica)));
      return;
    }
    if (budget.outputs > 0 && (state.isLive() || state == ReplicaState.CLAIMING_TO_STAY_LIVE)) {
      moves.add(
          command(
              replica,
              Member.Command.PRODUCE,
              new Budget(budget.outputs - 1, budget.faults, budget.promised, budget.doubled)));
    }
    if (world.answers[replica] instanceof Member.Answered) {
      moves.add(
          new Move(
              replica,
              "misses",
              "its verdict",
              budget,
              it -> it.answer(replica, new Member.Answered(Verdict.UNKNOWN))));
    }
    if (budget.faults > 0) {
      addFaults(world, replica, budget, moves);
    }
  }

  private static void addFaults(World world, int replica, Budget budget, List<Move> moves) {
    Budget left = budget.afterFault(1);
    // A backup that is not ready yet must not endanger the machine.
    moves.add(
        new Move(
            replica,
            "crashes",
            "",
            replica == NEWCOMER && !budget.doubled ? budget.afterFault(0) : left,
            it -> it.crash(replica)));
    for (int peer : peersOf(world, replica)) {
      if (world.end(peer, replica) != null) {
        moves.add(
            new Move(
                replica,
                "wrongly suspects",
                Member.idOf(peer),
                left,
                it -> it.suspect(replica, peer)));
      }
    }
    addEndOfWait(world, replica, left, moves);
    if (world.replicas[replica].name == ReplicaState.PRIMARY && budget.doubled) {
      moves.add(command(replica, Member.Command.HAND_OVER, left));
      if (world.replicas[replica].roster.backups().size() > 1) {
        moves.add(command(replica, Member.Command.DISMISS, left));
      }
    }
  }

  private static Move command(int replica, Member.Command command, Budget left) {
    return new Move(replica, "does", command, left, it -> it.handle(replica, command));
  }
}
