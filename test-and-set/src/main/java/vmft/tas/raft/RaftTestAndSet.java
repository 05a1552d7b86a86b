package vmft.tas.raft;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.core.Daemon;
import vmft.core.Term;
import vmft.core.TimeLimit;
import vmft.tas.Reached;
import vmft.tas.TestAndSet;
import vmft.tas.Transaction;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.Command.Reply;
import vmft.tas.raft.Servers.Declined;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;

/**
 * The client of the test-and-set service. Only the Raft leader can answer, and it may be dead,
 * frozen or not elected yet, so each request goes to all replicas in parallel until one answers.
 */
public final class RaftTestAndSet implements TestAndSet {
  private static final Logger LOG = LoggerFactory.getLogger(RaftTestAndSet.class);

  /**
   * Concurrent requests; further ones are answered {@code UNKNOWN} or {@code false} immediately. A
   * hypervisor needs one or two. Each takes one thread per replica.
   */
  static final int MAX_REQUESTS = 16;

  /**
   * The number of probes after which a claim takes a fraction of the time, because the code on its
   * path is compiled. That holds for a fixed group, whose servers log probes and compile early.
   */
  private static final int WARM_UP_PROBES = 60;

  /**
   * The delay before the warm-up. Until then a machine starts or gets a new backup, and needs the
   * processors itself.
   */
  private static final int SECONDS_TO_WARM_UP = 5;

  /** Limits how long a client waits for one replica before it opens a new connection. */
  private static final Duration REQUEST_TIMEOUT = TimeLimit.ofSeconds(1);

  /** How often a client reads the list of hosts of its cluster again, while it is in use. */
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long the other hosts have to contradict one that has reached this computer. */
  private static final long OBJECTION_MILLIS = 100;

  /** A process reads a few ranges again and again, and the parts of each blueprint once. */
  private static final int MAX_MIRRORS = 64;

  private final TlsSettings tls;
  private final HomeGroup home;
  private final ThreadPoolExecutor threads;
  private final Set<Request<?>> pending = ConcurrentHashMap.newKeySet();
  private final AtomicLong probesAnswered = new AtomicLong();
  private final byte[] probe = Command.Probe.create().encodeRequest();

  /** The mirrors, by their first question. */
  private final Map<Mirror.Question, Mirror> mirrors = new ConcurrentHashMap<>();

  private final AtomicLong refreshed = new AtomicLong(System.nanoTime());

  /** Connections to the present replicas. */
  private volatile Servers replicas;

  /** The replica that has answered the last request, probably the leader; null if none has. */
  private volatile Member leader;

  /**
   * Does not connect yet, so the group need not be running.
   *
   * @param tls decides whether connections are encrypted
   */
  public RaftTestAndSet(ArbiterGroup group, TlsSettings tls) {
    this.tls = tls;
    home = new HomeGroup(tls);
    replicas = new Servers(group.resolve(tls), tls, REQUEST_TIMEOUT);
    threads =
        new ThreadPoolExecutor(
            0,
            poolSize(replicas.group()),
            10,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            Daemon.threads("test-and-set-client"));
  }

  /**
   * Says whether the caller holds terms from now on, as a running replica does; at first it does.
   * All its claims are lost once its host has set the arbiter aside that granted those terms.
   */
  public void keepTerms(boolean keeps) {
    home.keepTerms(keeps);
  }

  /** Follows changes of the list of hosts, which {@code vmft host} keeps up to date. */
  private void refresh() {
    long last = refreshed.get();
    long now = System.nanoTime();
    if (replicas.group().cluster().isEmpty()
        || now - last < REFRESH_NANOS
        || !refreshed.compareAndSet(last, now)) {
      return;
    }
    try {
      threads.execute(this::reconnect);
    } catch (RejectedExecutionException e) {
      // Busy or closed. The next request tries again.
    }
  }

  private void reconnect() {
    Servers old = replicas;
    try {
      ArbiterGroup present = old.group().resolve(tls);
      if (!present.equals(old.group())) {
        // Pending requests still ask those that have left.
        threads.setMaximumPoolSize(Math.max(threads.getMaximumPoolSize(), poolSize(present)));
        replicas = new Servers(present, tls, REQUEST_TIMEOUT);
        old.close();
        if (threads.isShutdown()) {
          replicas.close();
        }
        pending.forEach(Request::askNewMembers);
      }
    } catch (TlsException e) {
      LOG.info("{} keeps its members: {}", old.group(), e.getMessage());
    }
  }

  private static int poolSize(ArbiterGroup group) {
    return MAX_REQUESTS * group.members().size() + (group.cluster().isPresent() ? 1 : 0);
  }

  @Override
  public CompletionStage<Verdict> testAndSet(Term term, String claimant, Duration timeout) {
    return commit(Transaction.of(new Claim(term, claimant)), timeout);
  }

  /** Like {@link #testAndSet}. The verdict is also {@code LOST} if a condition does not hold. */
  public CompletionStage<Verdict> commit(Transaction transaction, Duration timeout) {
    byte[] claim = Command.of(transaction).encodeRequest();
    Question<Verdict> question =
        (member, group) ->
            home.termsAreVoid() || execute(member, group, claim) != Reply.WON
                ? Verdict.LOST
                : Verdict.WON;
    return send(transaction.first().term(), question, Pace.URGENT, timeout)
        .thenApply(verdict -> verdict.orElse(Verdict.UNKNOWN))
        .minimalCompletionStage();
  }

  @Override
  public CompletionStage<Optional<List<Winner>>> winners(
      String from, String end, Duration timeout) {
    Mirror empty = Mirror.empty(from, end);
    var _ = empty.next().encode(); // checks the names
    Question<List<Winner>> question = (member, group) -> read(member, group, empty);
    return send(empty.next(), question, Pace.PATIENT, timeout).minimalCompletionStage();
  }

  private List<Winner> read(Member member, UUID group, Mirror empty) throws IOException {
    Mirror.Question range = empty.next();
    Mirror mirror = mirrors.getOrDefault(range, empty);
    do {
      mirror = replicas.update(member, group, mirror);
      if (mirrors.size() >= MAX_MIRRORS) {
        mirrors.clear();
      }
      mirrors.put(range, mirror);
    } while (!mirror.complete());
    home.onAnswer(group);
    return mirror.winners();
  }

  private Reply execute(Member member, UUID group, byte[] request) throws IOException {
    Reply answer = decode(replicas.execute(member, group, request));
    home.onAnswer(group);
    return answer;
  }

  private CompletableFuture<Boolean> probe(Pace pace, Duration timeout) {
    return send("probe", (member, group) -> execute(member, group, probe), pace, timeout)
        .thenApply(Optional::isPresent);
  }

  /**
   * Blocks until a range may have a claim that this client has not {@linkplain #winners read}. That
   * also holds once it has found another leader, and after a second without one that can tell.
   *
   * @param most at most a minute
   * @return false if the leader has had none for that time
   */
  public boolean awaitChange(String from, String end, Duration most) throws InterruptedException {
    Member known = leader;
    Mirror mirror = mirrors.get(Mirror.empty(from, end).next());
    try {
      if (known != null && mirror != null) {
        return replicas.awaitChange(known, replicas.raftGroupOf(known), mirror, most);
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("{} reports no changes: {}", known, e.getMessage());
    }
    TimeUnit.SECONDS.sleep(1);
    return true;
  }

  /**
   * Probes the group. It asks every replica, because the connections to the others are needed when
   * the leader dies.
   *
   * <p>In a fixed group, some seconds after the second success, further probes start in the
   * background, for about half a second. The first one only connects, perhaps long before a
   * recovery has ended.
   */
  @Override
  public CompletionStage<Boolean> reachable(Duration timeout) {
    CompletableFuture<Boolean> reached = probe(Pace.TO_ALL, timeout);
    var _ =
        reached.thenAccept(yes -> {
          if (yes
              && replicas.group().cluster().isEmpty()
              && probesAnswered.incrementAndGet() == 2) {
            CompletableFuture.delayedExecutor(
                    SECONDS_TO_WARM_UP, TimeUnit.SECONDS, Daemon.executor("arbiter-warm-up"))
                .execute(() -> warmUp(WARM_UP_PROBES));
          }
        });
    return reached.minimalCompletionStage();
  }

  /** One server may be on this host, so two have to answer. */
  @Override
  public CompletionStage<Boolean> carriesFullPackets(Duration timeout) {
    Servers servers = replicas;
    CompletableFuture<Boolean> carried = new CompletableFuture<>();
    AtomicLong missing = new AtomicLong(Math.min(2, servers.group().majority()));
    for (Member member : servers.group().members()) {
      var _ =
          servers
              .probeLink(member)
              .thenAccept(answered -> {
                if (answered && missing.decrementAndGet() == 0) {
                  carried.complete(true);
                }
              });
    }
    return carried.completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void warmUp(int probes) {
    if (probes > 0) {
      var _ =
          probe(Pace.URGENT, Duration.ofSeconds(1))
              .thenAccept(answered -> {
                if (answered) {
                  warmUp(probes - 1);
                }
              });
    }
  }

  /**
   * Asks each of these replicas itself. One that answers runs, whether or not it leads.
   *
   * @return the ids of those that have answered in time
   */
  public Set<String> answering(Set<String> ids, Duration timeout) {
    long end = System.nanoTime() + timeout.toNanos();
    Map<String, CompletableFuture<Boolean>> answers = new HashMap<>();
    for (Member member : replicas.group().members()) {
      if (ids.contains(member.id())) {
        answers.put(
            member.id(),
            CompletableFuture.supplyAsync(
                    () -> answers(member, end), task -> Daemon.start("test-and-set-question", task))
                .completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS));
      }
    }
    answers.values().removeIf(answer -> !answer.join());
    return answers.keySet();
  }

  /** The first failure may be that of an old connection; the second one is the replica's. */
  private boolean answers(Member member, long endNanos) {
    for (int failures = 0; failures < 2 && System.nanoTime() < endNanos; ) {
      try {
        replicas.ping(member);
        return true;
      } catch (Declined e) {
        return true;
      } catch (IOException | RuntimeException e) {
        failures += e instanceof SocketTimeoutException ? 0 : 1;
      }
    }
    return false;
  }

  /**
   * Asks every other host whom it reaches at this host's address; see {@link Callbacks}. Blocks for
   * some seconds if none answers.
   *
   * @return empty if the list has no other host, or lacks this one
   */
  public List<Reached> callBack(String id) {
    Servers servers = replicas;
    Optional<Member> self = servers.group().member(id);
    if (self.isEmpty()) {
      return List.of();
    }
    CompletableFuture<Void> enough = new CompletableFuture<>();
    Map<Member, CompletableFuture<Reached>> answers = new HashMap<>();
    for (Member other : servers.group().without(id).members()) {
      answers.put(other, servers.callBack(other, self.get()));
      var _ = answers.get(other).thenAccept(first -> limitWait(enough, first));
    }
    CompletableFuture<?> all =
        CompletableFuture.allOf(answers.values().toArray(CompletableFuture<?>[]::new));
    CompletableFuture.anyOf(all, enough).join();
    // A host that is connected but late still waits for an answer at the address.
    return answers.entrySet().stream()
        .map(it ->
            it.getValue()
                .getNow(servers.isConnectedTo(it.getKey()) ? Reached.NOBODY : Reached.SILENT))
        .toList();
  }

  /** A dead host must not delay every start. */
  private static void limitWait(CompletableFuture<Void> enough, Reached answer) {
    if (answer != Reached.SILENT) {
      long millis = answer == Reached.HERE ? OBJECTION_MILLIS : REQUEST_TIMEOUT.toMillis();
      var _ = enough.completeOnTimeout(null, millis, TimeUnit.MILLISECONDS);
    }
  }

  /** Answers pending requests with {@code UNKNOWN} or {@code false}. */
  @Override
  public void close() {
    threads.shutdownNow();
    pending.forEach(Request::giveUp);
    replicas.close();
  }

  /** Asks one replica, and blocks. Only the leader answers. */
  private interface Question<T> {
    T ask(Member member, UUID group) throws IOException;
  }

  private enum Pace {
    /**
     * A read waits for a slow leader: on busy hosts, questions to the followers would only take the
     * processors from it.
     */
    PATIENT,
    /** Clients may wait for a claim or a probe. */
    URGENT,
    /** The request also goes to each replica at least once, even when another one has answered. */
    TO_ALL
  }

  /**
   * Completes with the answer, or empty after the timeout.
   *
   * @param subject for the log
   */
  private <T> CompletableFuture<Optional<T>> send(
      Object subject, Question<T> question, Pace pace, Duration timeout) {
    if (timeout.toMillis() < 1) {
      throw new IllegalArgumentException("expected a timeout of at least 1 ms, found " + timeout);
    }
    Request<T> request = new Request<>(question, pace);
    pending.add(request);
    var _ =
        request.reply.whenComplete((reply, failure) -> {
          pending.remove(request);
          if (reply.isEmpty()) {
            leader = null;
            LOG.info(
                "{}: no majority answered within {} ms: {}",
                subject,
                timeout.toMillis(),
                request.failures);
          }
        });
    request.askNewMembers();
    return request.reply.completeOnTimeout(
        Optional.empty(), timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * One question on its way to all replicas. It may reach the log more than once; that is harmless,
   * since every command can be repeated.
   */
  private final class Request<T> {
    /**
     * Pause before asking a replica that is up but not the leader; it may be elected any moment.
     */
    private static final long RETRY_MILLIS = 20;

    /**
     * The pause before a retry while the group starts, or after more than an election's time. Its
     * hosts are then probably short of CPU, and quick retries would take what they need to elect a
     * leader.
     */
    private static final long SLOW_RETRY_MILLIS = 250;

    private static final long ELECTION_NANOS = TimeUnit.MILLISECONDS.toNanos(1500);

    /** Pause before asking an unreachable replica, which takes a new connection. */
    private static final long RECONNECT_MILLIS = 100;

    /** How long the last known leader is asked alone. Covers a normal answer of a busy host. */
    private static final long HEAD_START_MILLIS = 25;

    private final long began = System.nanoTime();
    private final Question<T> question;
    private final boolean toAll;
    private final boolean urgent;
    private final CompletableFuture<Optional<T>> reply = new CompletableFuture<>();

    private final Set<Member> asked = ConcurrentHashMap.newKeySet();

    /** Why each replica did not answer, for the log. */
    private final Map<String, String> failures = new ConcurrentSkipListMap<>();

    Request(Question<T> question, Pace pace) {
      this.question = question;
      this.urgent = pace != Pace.PATIENT;
      this.toAll = pace == Pace.TO_ALL;
    }

    void giveUp() {
      reply.complete(Optional.empty());
    }

    /** A host that joins while this request waits may become the leader. */
    void askNewMembers() {
      try {
        for (Member member : replicas.group().members()) {
          if (asked.add(member)) {
            threads.execute(() -> askUntilAnswered(member));
          }
        }
      } catch (RejectedExecutionException e) {
        giveUp();
      }
    }

    /** Asks one replica until any replica has answered. Blocks. */
    private void askUntilAnswered(Member member) {
      Member likelyLeader = leader;
      if (!toAll && likelyLeader != null && !likelyLeader.equals(member)) {
        pause(urgent ? HEAD_START_MILLIS : SLOW_RETRY_MILLIS);
      }
      for (boolean first = true; !reply.isDone() || (first && toAll); first = false) {
        refresh();
        try {
          UUID group = replicas.raftGroupOf(member);
          home.admit(group, replicas);
          T answer = question.ask(member, group);
          leader = member;
          replicas.endWatchesExceptAt(member);
          reply.complete(Optional.of(answer));
        } catch (Declined e) {
          failures.put(member.toString(), String.valueOf(e.getMessage()));
          pause(expectsLeaderSoon() ? RETRY_MILLIS : SLOW_RETRY_MILLIS);
        } catch (IOException | RuntimeException e) {
          failures.put(member.toString(), String.valueOf(e.getMessage()));
          pause(expectsLeaderSoon() ? RECONNECT_MILLIS : SLOW_RETRY_MILLIS);
        }
      }
    }

    private boolean expectsLeaderSoon() {
      return urgent && leader != null && System.nanoTime() - began < ELECTION_NANOS;
    }

    /** Returns early when another replica answers. */
    private void pause(long millis) {
      try {
        reply.get(millis, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        // Ask again.
      } catch (ExecutionException e) {
        throw new IllegalStateException(e);
      } catch (InterruptedException e) {
        giveUp();
      }
    }
  }

  private static Reply decode(ByteBuffer content) throws Declined {
    byte code = content.hasRemaining() ? content.get() : Reply.REFUSED.code;
    if (code == Reply.FULL.code) {
      throw new Declined(
          "it keeps the terms of %d machines, and no more; use new test-and-set replicas"
              .formatted(TermTable.MAX_MACHINES));
    }
    for (Reply reply : Reply.values()) {
      if (reply != Reply.REFUSED && reply.code == code) {
        return reply;
      }
    }
    throw new Declined("the replica runs another version of vmft");
  }
}
