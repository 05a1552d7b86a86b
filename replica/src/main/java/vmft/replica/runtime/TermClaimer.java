package vmft.replica.runtime;

import static java.util.concurrent.CompletableFuture.completedStage;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;
import vmft.core.Daemon;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.protocol.TermHolder;
import vmft.tas.TestAndSet;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.TestAndSet.Winner;

/** A replica's connection to the arbiter servers of one list. */
public final class TermClaimer implements AutoCloseable {
  private static final long RETRY_PAUSE = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * How often in a row a host whose full packets get lost leaves the claim to the other replica.
   */
  static final int MAX_DEFERRALS = 5;

  private final AtomicInteger deferrals = new AtomicInteger();
  private final AtomicBoolean expecting = new AtomicBoolean();
  private final CompletableFuture<TestAndSet> arbiter;
  private final Duration timeout;
  private final Consumer<Boolean> probes;
  private Predicate<String> start = claimant -> true;

  /**
   * @param service opens a client, on another thread because it loads many classes
   * @param timeout for one claim
   * @param probes receives the result of every regular question: whether a majority answered
   */
  public TermClaimer(Supplier<TestAndSet> service, Duration timeout, Consumer<Boolean> probes) {
    this.timeout = timeout;
    this.probes = probes;
    var _ = LoggerFactory.getILoggerFactory(); // SLF4J complains if two threads load it
    arbiter =
        CompletableFuture.supplyAsync(service, TermClaimer::start)
            .thenCompose(client -> connect(client, timeout));
  }

  /**
   * Asks a first question. Its answer takes longest, and a new backup protects nothing until it has
   * one. Others wait for it, because a second one at that time would only delay both.
   */
  private static CompletionStage<TestAndSet> connect(TestAndSet client, Duration timeout) {
    return client.reachable(timeout).thenApply(answered -> client);
  }

  /** Runs what may take seconds, because the replica's thread must not wait for it. */
  private static void start(Runnable task) {
    Daemon.start("arbiter-client-slow", task);
  }

  /**
   * @param claimant see {@link TestAndSet#testAndSet}
   * @param probeFirst see {@link vmft.protocol.Action.ClaimTerm}
   * @param answer called once, on another thread
   */
  void claim(Term term, String claimant, boolean probeFirst, Consumer<Verdict> answer) {
    CompletionStage<Boolean> fit =
        probeFirst && deferrals.getAndIncrement() < MAX_DEFERRALS
            ? arbiter
                .thenCompose(it -> it.carriesFullPackets(timeout))
                .exceptionally(failure -> false)
            : completedStage(true);
    CompletionStage<Verdict> probed = ask(null, claimant, probeFirst);
    var _ =
        fit.thenCombine(probed, (carries, probe) -> carries && probe != Verdict.UNKNOWN)
            .thenCompose(may -> may ? ask(term, claimant, false) : completedStage(Verdict.UNKNOWN))
            .thenAccept(verdict -> {
              if (verdict != Verdict.UNKNOWN) {
                deferrals.set(0);
              }
              answer.accept(verdict);
            });
  }

  /**
   * Asks whether a majority answers. The probe also keeps connections open for a later claim.
   *
   * @param won a term to claim again; null if there is none
   * @param claimant that has won it
   * @param answer called once, on another thread; {@code WON} if there is no term
   */
  void ask(Term won, String claimant, Consumer<Verdict> answer) {
    var _ =
        ask(won, claimant, true)
            .thenApply(verdict -> {
              answer.accept(verdict);
              return verdict != Verdict.UNKNOWN;
            })
            .thenAcceptAsync(probes, Daemon.executor("arbiter-probe")); // it may look for the cause
  }

  /**
   * @param answer called once, on another thread; empty if no majority answered
   */
  void readHolder(MachineId machine, Consumer<Optional<TermHolder>> answer) {
    var _ =
        arbiter
            .thenCompose(service -> service.winners(machine.name(), machine.name() + "!", timeout))
            .thenApply(found -> found.map(TermClaimer::holderOf))
            .exceptionally(failure -> Optional.empty())
            .thenAccept(answer);
  }

  /** Lets the arbiter replace a silent leader now, because a claim may follow. Does not block. */
  void expectClaim() {
    if (expecting.compareAndSet(false, true)) {
      var _ = ask(null, "", true).thenRun(() -> expecting.set(false));
    }
  }

  /** A new arbiter may know no term, which names no heir either. */
  private static TermHolder holderOf(List<Winner> found) {
    return found.stream()
        .map(it -> TermHolder.parse(it.claim().term().number(), it.claim().claimant()))
        .findFirst()
        .orElseGet(() -> TermHolder.parse(0, ""));
  }

  /** Blocks until a majority answers, but not much longer than a timeout. */
  boolean awaitAnswer(Duration patience) {
    long end = System.nanoTime() + patience.toNanos();
    while (System.nanoTime() < end) {
      CompletableFuture<Verdict> answer = new CompletableFuture<>();
      ask(null, "", answer::complete);
      if (answer.join() != Verdict.UNKNOWN) {
        return true;
      }
      LockSupport.parkNanos(RETRY_PAUSE);
    }
    return false;
  }

  /** Lets the owner make the first claim for a machine itself; false gives the start up. */
  public void beforeStart(Predicate<String> winsAsClaimant) {
    start = winsAsClaimant;
  }

  /** Claims a term until a majority has answered, and returns whether it is won. */
  boolean awaitVerdict(Term term, String claimant) {
    if (!start.test(claimant)) {
      return false;
    }
    while (true) {
      CompletableFuture<Verdict> answer = new CompletableFuture<>();
      claim(term, claimant, false, answer::complete);
      Verdict verdict = answer.join();
      if (verdict != Verdict.UNKNOWN) {
        return verdict == Verdict.WON;
      }
      LockSupport.parkNanos(RETRY_PAUSE);
    }
  }

  /** A client that cannot be opened knows no answer. */
  private CompletionStage<Verdict> ask(Term term, String claimant, boolean probeFirst) {
    return arbiter
        .thenCompose(service -> ask(service, term, claimant, probeFirst))
        .exceptionally(failure -> Verdict.UNKNOWN);
  }

  private CompletionStage<Verdict> ask(
      TestAndSet service, Term term, String claimant, boolean probeFirst) {
    if (!probeFirst) {
      return term == null
          ? completedStage(Verdict.WON)
          : service.testAndSet(term, claimant, timeout);
    }
    return service
        .reachable(timeout)
        .thenCompose(answers ->
            answers ? ask(service, term, claimant, false) : completedStage(Verdict.UNKNOWN));
  }

  /** Returns at once, although connections may take seconds to close. */
  @Override
  public void close() {
    var _ = arbiter.thenAcceptAsync(TestAndSet::close, TermClaimer::start);
  }
}
