package vmft.sim;

import static vmft.sim.EventQueue.MICROSECOND;
import static vmft.sim.EventQueue.MILLISECOND;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import vmft.core.Term;
import vmft.protocol.Action.AskArbiter;
import vmft.tas.TestAndSet.Verdict;
import vmft.tas.raft.TermTable;

/**
 * Two groups of arbiter servers, each with the real {@link TermTable}, behind an unreliable
 * network: questions are delayed and replies get lost. Every question is answered before its
 * deadline, if necessary with {@link Verdict#UNKNOWN}.
 */
final class SimArbiter {
  /** Decides about a new machine. */
  static final String SERVERS = "t1=a:1,t2=b:1,t3=c:1";

  /** A new backup can move the machine to this group. */
  static final String OTHER_SERVERS = "t1=a:1,t2=b:1,t3=d:1";

  /** A group exists only under the text of its list. */
  static final String MISSPELLED = "t1=a:1,t2=b.example:1,t3=c:1";

  private record Won(Term term, SimHost host) {}

  private final SimWorld world;
  private final SimRandom random;

  private final Map<String, TermTable> groups = new HashMap<>();
  private final Map<SimHost, String> claimants = new HashMap<>();

  /** What each group would forget. */
  private final Map<String, Won> newest = new HashMap<>();

  /** What a group has forgotten and not heard again from the winner. */
  private final Map<String, Won> forgotten = new HashMap<>();

  /** Whom each host has asked last. */
  private final Map<SimHost, String> asked = new HashMap<>();

  SimArbiter(SimWorld world, SimRandom random) {
    this.world = world;
    this.random = random;
  }

  void claim(SimHost host, String servers, Term term) {
    send(host, servers, () -> claimed(host, servers, term), host::depositVerdict);
  }

  void ask(SimHost host, AskArbiter question) {
    asked.put(host, question.servers());
    send(
        host,
        question.servers(),
        () -> asked(host, question),
        verdict -> host.deposit((to, now) -> to.onArbiter(question, verdict, now)));
  }

  /**
   * Empties the servers, as when two of them lose their disks. Nobody else comes back before the
   * winner has repeated its claim; if it dies first, that was one fault too many.
   */
  void forget() {
    forgotten.putAll(newest);
    newest.clear();
    groups.clear();
  }

  private void send(
      SimHost host, String servers, Supplier<Verdict> execution, Consumer<Verdict> answer) {
    Consumer<Verdict> first =
        new Consumer<>() {
          private boolean answered;

          @Override
          public void accept(Verdict verdict) {
            if (!answered) {
              answered = true;
              answer.accept(verdict);
            }
          }
        };
    world.time.after(
        world.settings.questions().timeout().toNanos(), () -> first.accept(Verdict.UNKNOWN));
    if (reachableFrom(host) && !servers.equals(MISSPELLED)) {
      world.time.after(delay(), () -> execute(host, servers, execution, first));
    }
  }

  private void execute(
      SimHost host, String servers, Supplier<Verdict> execution, Consumer<Verdict> answer) {
    if (!reachableFrom(host) || mustWait(host, servers)) {
      return;
    }
    Verdict verdict = execution.get();
    if (!world.faults.has(Faults.Fault.VERDICTS_LOST)) {
      world.time.after(
          delay(),
          () -> {
            if (reachableFrom(host)) {
              answer.accept(verdict);
            }
          });
    }
  }

  private boolean mustWait(SimHost host, String servers) {
    Won won = forgotten.get(servers);
    if (won == null || won.host() == host) {
      return false;
    }
    if (!isRunning(won.host())) {
      var _ = decide(won, servers);
    }
    return isRunning(won.host());
  }

  private boolean isRunning(SimHost host) {
    return !host.crashed() && host.isPresent() && !world.checkers.stopped(host.role);
  }

  /** Whether each running winner has repeated its claim where it was forgotten. */
  boolean remembers() {
    return forgotten.entrySet().stream()
        .noneMatch(it ->
            isRunning(it.getValue().host()) && it.getKey().equals(asked.get(it.getValue().host())));
  }

  private Verdict asked(SimHost host, AskArbiter question) {
    return question.won() == null || !world.bug.repeatsWonClaims()
        ? Verdict.WON
        : decide(new Won(question.won(), host), question.servers());
  }

  private Verdict claimed(SimHost host, String servers, Term term) {
    Won before = newest.get(servers);
    Verdict verdict = decide(new Won(term, host), servers);
    if (!Objects.equals(before, newest.get(servers))) {
      world.checkers.termWon(host);
    }
    return verdict;
  }

  private Verdict decide(Won claim, String servers) {
    String claimant = claimants.computeIfAbsent(claim.host(), _ -> "host-" + claimants.size());
    boolean isRetry = claim.equals(newest.get(servers));
    Verdict verdict =
        groups.computeIfAbsent(servers, _ -> new TermTable(() -> 0)).claim(claim.term(), claimant);
    if (verdict == Verdict.WON) {
      newest.put(servers, claim);
      forgotten.remove(servers);
    }
    return isRetry && !world.bug.retriedClaimWins() ? Verdict.LOST : verdict;
  }

  private boolean reachableFrom(SimHost host) {
    return world.faults.reachesArbiter(host.role);
  }

  private long delay() {
    long longest = random.chance(5) ? 300 * MILLISECOND : 4 * MILLISECOND;
    return random.between(100 * MICROSECOND, longest);
  }
}
