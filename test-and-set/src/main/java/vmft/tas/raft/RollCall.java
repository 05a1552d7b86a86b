package vmft.tas.raft;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer.Division;
import vmft.core.Daemon;
import vmft.core.TimeLimit;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.Command.MalformedCommandException;
import vmft.tls.TlsSettings;

/**
 * Lets the leader of a cluster answer without its log. After a request has arrived, it asks its
 * followers whether they are still in its Raft term. If a majority is, no other leader can have
 * granted a claim before that request. No clock is trusted. Thread-safe.
 *
 * <p>The linearizable read of Ratis does not serve: it asks the followers only once for each commit
 * index, so a deposed leader of a quiet group would answer.
 */
final class RollCall implements AutoCloseable {
  /** The answer of a {@link QuietFollower}. Other followers confirm without a body. */
  static final byte QUIET = 1;

  /** A follower that takes longer is not awaited again until it has answered in time. */
  private static final Duration PATIENCE = Duration.ofMillis(250);

  /** The timeout of a request to a follower; see {@link Connection}. */
  private static final Duration TIMEOUT = TimeLimit.ofSeconds(2);

  /** The interval between two connections to a follower that is down or old. */
  private static final Duration RECONNECT = Duration.ofSeconds(2);

  /** The most callers that one round serves. Their names fit into a request. */
  private static final int MAX_PER_ROUND = 200;

  private final ArbiterGroup cluster;
  private final TlsSettings tls;
  private final boolean encrypted;
  private final Function<Division, Optional<QuietLeader>> quietLeader;

  /** Requests that arrive during a round share the next one. */
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Daemon.threads("test-and-set-roll-call"));

  /** Each connection of a client adds a limited number. */
  private final Queue<Waiter> waiting = new ConcurrentLinkedQueue<>();

  private final Map<Member, ServerConnection> connections = new HashMap<>();

  /** The followers that have confirmed the last call in time. */
  private final Set<Member> prompt = ConcurrentHashMap.newKeySet();

  /** The followers that have last said that they need no heartbeats. */
  private final Set<Member> quiet = ConcurrentHashMap.newKeySet();

  private record Waiter(Division own, Optional<String> repeated, CompletableFuture<Boolean> done) {}

  /**
   * What the leader says. Big-endian: {@code Raft term i64 | committed i64 | names, to the end}.
   *
   * @param committed the index of a log entry. A follower that lacks it may be unable to write.
   * @param repeated the machines whose winners have repeated their claims
   */
  record Call(long term, long committed, List<String> repeated) {
    byte[] encode() {
      ByteBuffer out =
          ByteBuffer.allocate(2 * Long.BYTES + repeated.size() * (1 + Command.MAX_NAME_BYTES));
      out.putLong(term).putLong(committed);
      repeated.forEach(name -> Command.putName(out, "machine", name, 1));
      return Arrays.copyOf(out.array(), out.position());
    }

    static Call decode(ByteBuffer in) throws MalformedCommandException {
      try {
        Call call = new Call(in.getLong(), in.getLong(), new ArrayList<>());
        while (in.hasRemaining()) {
          call.repeated.add(Command.getName(in, "machine", 1));
        }
        return call;
      } catch (BufferUnderflowException e) {
        throw new MalformedCommandException("expected a Raft term, an index and whole names");
      }
    }

    boolean isConfirmedBy(Division follower) {
      return follower.getInfo().isAlive()
          && follower.getInfo().getCurrentTerm() == term
          && follower.getRaftLog().getNextIndex() > committed;
    }
  }

  RollCall(
      ArbiterGroup cluster,
      TlsSettings tls,
      Function<Division, Optional<QuietLeader>> quietLeader) {
    this.quietLeader = quietLeader;
    this.cluster = cluster;
    this.tls = tls;
    this.encrypted = cluster.isProtectedBy(tls);
  }

  /**
   * Finds out whether this server has led at the time of this call. Its table then has every claim
   * that was won before.
   *
   * @param repeated a machine whose winner has repeated its claim. Every member has to hear of
   *     that, because each may lead next, and would take the winner for silent.
   * @return false if that is unknown, so the caller has to use the log
   */
  CompletableFuture<Boolean> confirm(Division own, Optional<String> repeated) {
    Waiter waiter = new Waiter(own, repeated, new CompletableFuture<>());
    waiting.add(waiter);
    thread.execute(this::nextRound);
    return waiter.done;
  }

  private void nextRound() {
    List<Waiter> waiters = new ArrayList<>();
    while (!waiting.isEmpty()
        && waiters.size() < MAX_PER_ROUND
        && (waiters.isEmpty() || waiting.peek().own.equals(waiters.get(0).own))) {
      waiters.add(waiting.remove());
    }
    try {
      if (!waiters.isEmpty() && call(waiters.get(0).own, waiters)) {
        return;
      }
    } catch (RuntimeException e) {
      // Ratis is closing the group.
    }
    waiters.forEach(waiter -> waiter.done.complete(false));
  }

  /** Blocks until the majority is known. Returns false if this server cannot ask now. */
  private boolean call(Division own, List<Waiter> waiters) {
    long term = own.getInfo().getCurrentTerm();
    boolean leads = own.getInfo().isLeaderReady();
    RaftConfiguration members = own.getRaftConf();
    if (!leads
        || own.getInfo().getCurrentTerm() != term
        || !members.getPreviousPeers().isEmpty()
        || own.getInfo().getLastAppliedIndex() < members.getLogEntryIndex()
        || members.getPeer(own.getId()) == null) {
      return false;
    }
    List<Member> followers =
        RaftSettings.cluster(members.getCurrentPeers(), cluster)
            .without(own.getId().toString())
            .members();
    Optional<QuietLeader> timeouts = quietLeader.apply(own);
    if (own.getInfo().getFollowerNextIndices().length > followers.size()) {
      // A host is being added. If an earlier attempt has sent it the whole log, only a new entry
      // shows Ratis that it has caught up.
      timeouts.ifPresent(it -> it.onRollCall(term, members.getLogEntryIndex(), false));
      return false;
    }
    List<String> repeated = waiters.stream().flatMap(it -> it.repeated.stream()).toList();
    Call call = new Call(term, own.getRaftLog().getLastCommittedIndex(), repeated);
    List<CompletableFuture<Boolean>> answers =
        send(followers, own.getMemberId().getGroupId().getUuid(), call.encode());
    CompletableFuture<Boolean> majority = atLeast((followers.size() + 1) / 2, answers);
    CompletableFuture<Boolean> all = atLeast(followers.size(), answers);
    var _ =
        all.thenAccept(confirmed ->
            timeouts.ifPresent(it ->
                it.onRollCall(
                    term, members.getLogEntryIndex(), confirmed && quiet.containsAll(followers))));
    for (Waiter waiter : waiters) {
      var _ = (waiter.repeated.isPresent() ? all : majority).thenAccept(waiter.done::complete);
    }
    var _ = majority.join();
    return true;
  }

  /** Calls all followers, and returns the answers of the {@link #prompt} ones. */
  private List<CompletableFuture<Boolean>> send(List<Member> followers, UUID group, byte[] call) {
    for (Member former : List.copyOf(connections.keySet())) {
      if (!followers.contains(former)) {
        connections.remove(former).close();
      }
    }
    List<CompletableFuture<Boolean>> answers = new ArrayList<>();
    for (Member follower : followers) {
      ServerConnection connection = connections.get(follower);
      if (connection == null || connection.hasEnded(RECONNECT)) {
        connection = new ServerConnection(follower, encrypted, tls, TIMEOUT);
        connections.put(follower, connection);
      }
      boolean awaited = prompt.contains(follower);
      CompletableFuture<Boolean> answer =
          connection
              .send(Frame.Kind.ROLL_CALL, group, call)
              .handle((frame, failure) -> failure == null && confirms(follower, frame))
              .completeOnTimeout(false, PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
              .whenComplete((confirms, never) -> onAnswer(follower, confirms));
      if (awaited) {
        answers.add(answer);
      }
    }
    return answers;
  }

  private boolean confirms(Member follower, Frame answer) {
    if (answer.body().length > 0 && answer.body()[0] == QUIET) {
      quiet.add(follower);
    } else {
      quiet.remove(follower);
    }
    return answer.code() == Frame.Status.DONE;
  }

  private void onAnswer(Member follower, boolean confirms) {
    if (confirms) {
      prompt.add(follower);
    } else {
      prompt.remove(follower);
    }
  }

  /** Completes as soon as it is known whether so many answers are true. */
  static CompletableFuture<Boolean> atLeast(int needed, List<CompletableFuture<Boolean>> answers) {
    if (needed == 0 || needed > answers.size()) {
      return CompletableFuture.completedFuture(needed == 0);
    }
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    AtomicInteger untilTrue = new AtomicInteger(needed);
    AtomicInteger untilFalse = new AtomicInteger(answers.size() - needed + 1);
    for (CompletableFuture<Boolean> answer : answers) {
      var _ =
          answer.thenAccept(yes -> {
            if ((yes ? untilTrue : untilFalse).decrementAndGet() == 0) {
              result.complete(yes);
            }
          });
    }
    return result;
  }

  @Override
  public synchronized void close() {
    if (!thread.isShutdown()) {
      thread.execute(() -> connections.values().forEach(ServerConnection::close));
      thread.shutdown();
    }
  }
}
