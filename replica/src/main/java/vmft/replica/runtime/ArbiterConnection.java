package vmft.replica.runtime;

import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import vmft.channel.HostAndPort;
import vmft.channel.Peer;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.protocol.Action;
import vmft.protocol.Action.AskArbiter;
import vmft.protocol.Rejection;
import vmft.protocol.TermHolder;
import vmft.tas.TestAndSet.Verdict;

/** Carries a replica's questions to whichever arbiter decides now, and deposits the answers. */
final class ArbiterConnection implements AutoCloseable {
  /** What the arbiter's log can hold, in bytes; host names have no others than ASCII. */
  static final int MAX_CLAIMANT = 255;

  private final ReplicaAgent agent;

  /**
   * Claims terms under this name, whichever servers decide. Ends with the replica's address, so
   * that the newest term of a machine tells where it runs.
   */
  private String claimant = UUID.randomUUID().toString();

  private Function<String, TermClaimer> claimers;
  private volatile String servers = "";
  private TermClaimer claimer;

  ArbiterConnection(ReplicaAgent agent) {
    this.agent = agent;
  }

  void begin(RunningReplica.Parts parts) {
    claimers = parts.arbiters();
    claimer = parts.claimer();
    servers = parts.arbiter();
    claimant = parts.claimant();
  }

  /** Sets how to connect, for a machine that learns of its arbiter from its first backup. */
  void connectLaterWith(Function<String, TermClaimer> connector) {
    claimers = connector;
  }

  void listensAt(HostAndPort address) {
    String withAddress = claimant + " " + address;
    claimant = withAddress.length() <= MAX_CLAIMANT ? withAddress : claimant;
  }

  /** The replica has no name unless its claims have room for an heir. */
  Peer self() {
    TermHolder own = TermHolder.parse(0, claimant);
    return own.address().isPresent() && claimant.length() + TermHolder.HEIR_BYTES <= MAX_CLAIMANT
        ? own.replica()
        : Peer.UNNAMED;
  }

  String servers() {
    return servers;
  }

  /**
   * Connects to these servers, unless it is connected to them.
   *
   * @return why not, if the text names none
   */
  Optional<Rejection> use(String wanted) {
    if (claimer == null || !wanted.equals(servers)) {
      try {
        TermClaimer next = claimers.apply(wanted);
        close();
        claimer = next;
        servers = wanted;
      } catch (IllegalArgumentException e) {
        return Optional.of(new Rejection(Rejection.Cause.UNUSABLE_ARBITER, e.getMessage()));
      }
    }
    return Optional.empty();
  }

  /** See {@link TermClaimer#awaitVerdict}. */
  boolean winsStart(Term term) {
    return claimer.awaitVerdict(term, claimant);
  }

  void claim(Action.ClaimTerm claim) {
    claimer.claim(
        claim.term(),
        TermHolder.naming(claim.heir(), claimant),
        claim.probeFirst(),
        verdict -> agent.deposit((to, now) -> to.onVerdict(verdict, now)));
  }

  /** See {@link TermClaimer#expectClaim}. */
  void expectClaim() {
    if (claimer != null) {
      claimer.expectClaim();
    }
  }

  void readHolder(MachineId machine) {
    claimer.readHolder(machine, holder -> agent.deposit((to, now) -> to.onHolder(holder, now)));
  }

  void ask(AskArbiter question) {
    Consumer<Verdict> answer =
        verdict -> agent.deposit((to, now) -> to.onArbiter(question, verdict, now));
    if (use(question.servers()).isPresent()) {
      answer.accept(Verdict.UNKNOWN);
    } else {
      claimer.ask(question.won(), TermHolder.naming(question.heir(), claimant), answer);
    }
  }

  @Override
  public void close() {
    if (claimer != null) {
      claimer.close();
    }
  }
}
