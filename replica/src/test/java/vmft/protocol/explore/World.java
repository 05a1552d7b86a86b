package vmft.protocol.explore;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import vmft.channel.Message;
import vmft.channel.ReplicaId;
import vmft.protocol.Action;
import vmft.protocol.TermHolder;
import vmft.protocol.explore.MemberStates.State;
import vmft.tas.TestAndSet.Verdict;

/** Three replicas, their connections, the arbiter and the clients, at one moment. */
final class World {
  static final String ONE_HISTORY = "clients see one history without gaps";
  static final int REPLICAS = 3;

  /**
   * One end of a connection.
   *
   * @param channel its name for its owner; null until the owner has read the first message
   */
  record End(ReplicaId channel, List<Message> incoming) {}

  /** The state of each replica, or null for one that has ended. */
  final State[] replicas;

  /**
   * The ends of connections, by owner and then by the replica at the other end. An end is null
   * unless it is open.
   */
  private final End[] ends;

  /** Each replica's {@link Action} on the way to the arbiter, or null. It outlives a crash. */
  final Action[] questions;

  /** The arbiter's answer on its way back to each replica, or null. */
  final Member.Event[] answers;

  private final Bug bug;
  private TermHolder holder;

  /** The newest output that has left. */
  String seen = "";

  World(MemberStates states, Bug bug) {
    this.bug = bug;
    replicas = IntStream.range(0, REPLICAS).mapToObj(states::first).toArray(State[]::new);
    ends = new End[REPLICAS * REPLICAS];
    questions = new Action[REPLICAS];
    answers = new Member.Event[REPLICAS];
    holder = claimOf(0, 1, ReplicaId.NONE);
  }

  World(World other) {
    bug = other.bug;
    replicas = other.replicas.clone();
    ends = other.ends.clone();
    questions = other.questions.clone();
    answers = other.answers.clone();
    holder = other.holder;
    seen = other.seen;
  }

  void forEachPart(Consumer<Object> visitor) {
    for (Object[] parts : List.<Object[]>of(replicas, ends, questions, answers)) {
      Arrays.asList(parts).forEach(visitor);
    }
    visitor.accept(holder);
    visitor.accept(seen);
  }

  // ---- replicas --------------------------------------------------------------------------------

  void handle(int replica, Member.Event event) {
    MemberStates.Step step = replicas[replica].after(event);
    replicas[replica] = step.next();
    step.actions().forEach(it -> carryOut(replica, it));
    if (step.next().name.isFinal()) {
      crash(replica);
    }
  }

  void crash(int replica) {
    replicas[replica] = null;
    answers[replica] = null;
    Arrays.fill(ends, replica * REPLICAS, (replica + 1) * REPLICAS, null);
  }

  private void carryOut(int replica, Action action) {
    if (action instanceof Action.Send send) {
      peerAt(replica, send.channel()).ifPresent(to -> send(replica, to, send.message()));
    } else if (action instanceof Action.CloseChannel close) {
      peerAt(replica, close.channel()).ifPresent(peer -> set(replica, peer, null));
    } else if (action instanceof Action.Connect connect) {
      int to = Member.indexOf(connect.primary().host());
      connect(replica, to);
      send(replica, to, connect.first());
    } else if (action instanceof Action.ClaimTerm || action instanceof Action.ReadHolder) {
      questions[replica] = action;
    } else if (action instanceof Action.Release release) {
      onOutput(new String(release.output().data(), UTF_8));
    }
  }

  private void onOutput(String output) {
    if (output.substring(0, output.length() - 1).equals(seen)) {
      seen = output;
    } else if (!seen.startsWith(output)) {
      throw new AssertionError("%s: %s follows %s".formatted(ONE_HISTORY, output, seen));
    }
  }

  // ---- connections -----------------------------------------------------------------------------

  End end(int owner, int peer) {
    return ends[owner * REPLICAS + peer];
  }

  private void set(int owner, int peer, End end) {
    ends[owner * REPLICAS + peer] = end;
  }

  private OptionalInt peerAt(int owner, ReplicaId channel) {
    return IntStream.range(0, REPLICAS)
        .filter(it -> end(owner, it) != null && channel.equals(end(owner, it).channel))
        .findFirst();
  }

  void connect(int from, int to) {
    set(from, to, new End(ReplicaId.NONE, List.of()));
    set(to, from, replicas[to] == null ? null : new End(null, List.of()));
  }

  private void send(int from, int to, Message message) {
    int third = REPLICAS - from - to;
    enqueue(
        from,
        to,
        bug == Bug.STALE_SIBLING && message instanceof Message.Members members
            ? new Message.Members(members.term(), Member.idOf(third))
            : message);
    if (bug == Bug.ONE_ACKNOWLEDGEMENT_SUFFICES
        && message instanceof Message.Acknowledgement
        && replicas[to] != null
        && replicas[to].roster.backups().size() > 1) {
      enqueue(third, to, message);
    }
  }

  private void enqueue(int from, int to, Message message) {
    End end = end(to, from);
    if (end != null) {
      set(
          to,
          from,
          new End(end.channel, Stream.concat(end.incoming.stream(), Stream.of(message)).toList()));
    }
  }

  void receive(int owner, int peer) {
    End end = end(owner, peer);
    Message next = end.incoming.get(0);
    ReplicaId channel = end.channel == null ? next.channel() : end.channel;
    set(owner, peer, new End(channel, end.incoming.subList(1, end.incoming.size())));
    handle(owner, new Member.Received(channel, next, end.channel == null));
  }

  /** The owner gives its peer up, and loses what it has not read. */
  void suspect(int owner, int peer) {
    ReplicaId channel = end(owner, peer).channel;
    set(owner, peer, null);
    if (channel != null) {
      handle(owner, new Member.Closed(channel));
    }
  }

  // ---- the arbiter -----------------------------------------------------------------------------

  private static TermHolder claimOf(int replica, long term, ReplicaId heir) {
    return TermHolder.parse(
        term, TermHolder.naming(heir, "%s;host=h %<s:1".formatted(Member.idOf(replica))));
  }

  void decide(int replica) {
    Member.Event answer;
    if (questions[replica] instanceof Action.ClaimTerm claim) {
      TermHolder wanted =
          claimOf(
              replica,
              claim.term().number(),
              bug == Bug.CLAIM_NAMES_NO_HEIR ? ReplicaId.NONE : claim.heir());
      holder = wanted.term() > holder.term() ? wanted : holder;
      answer = new Member.Answered(holder.equals(wanted) ? Verdict.WON : Verdict.LOST);
    } else {
      ReplicaId heir = bug == Bug.LOSER_STAYS_MEMBER ? Member.idOf(replica) : holder.heir();
      answer =
          new Member.Read(new TermHolder(holder.term(), holder.replica(), heir, holder.address()));
    }
    questions[replica] = null;
    answers[replica] = replicas[replica] == null ? null : answer;
  }

  void answer(int replica, Member.Event answer) {
    answers[replica] = null;
    handle(replica, answer);
  }
}
