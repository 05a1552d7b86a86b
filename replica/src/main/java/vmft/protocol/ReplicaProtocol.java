package vmft.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.Peer;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.log.Invariants;
import vmft.log.LogPosition;
import vmft.packet.Contact;
import vmft.replay.Output;
import vmft.tas.TestAndSet.Verdict;

/**
 * What both halves of the FT protocol have in common: they pass what arrives to their present
 * state, ask the arbiter, and collect actions.
 *
 * <p>Handlers take messages and the time as arguments and leave {@link Action actions}. Each drops
 * what is stale, changes state, and ends by checking the invariants. Times are monotonic
 * nanoseconds and never decrease from call to call.
 */
public abstract sealed class ReplicaProtocol permits LiveProtocol, FollowerProtocol {
  static {
    // Compiled code assumes that no other subclasses exist. Loading a state during a takeover would
    // make the JVM discard that code.
    loadSubclasses(LiveState.class);
    loadSubclasses(FollowerState.class);
  }

  static final String WON = "won the next term";

  final Shared shared;
  private final List<Action> actions = new ArrayList<>();
  private Contact contact = Contact.NONE;
  private boolean everConnected;
  private boolean diskReachable = true;

  /** Whether the other replica is suspected because of silence, not of a broken connection. */
  boolean partnerSilent;

  Peer self = Peer.UNNAMED;

  private HaltCause haltCause;
  private long now = Long.MIN_VALUE;

  ReplicaProtocol(Shared shared) {
    this.shared = shared;
  }

  private static void loadSubclasses(Class<?> type) {
    if (type.isSealed()) {
      for (Class<?> subclass : type.getPermittedSubclasses()) {
        loadSubclasses(subclass);
      }
    }
  }

  /**
   * Names the arbiter servers that decide about the machine; before the first turn.
   *
   * @param servers in the form of {@code --tas}
   */
  public final void useArbiter(String servers, long time) {
    advance(time);
    shared.arbiter().use(servers, time);
    checkInvariants();
  }

  /** Gives this replica a name, without which it has at most one partner; before the first turn. */
  public final void introduceAs(Peer name) {
    self = name;
  }

  // ---- the half's own part ---------------------------------------------------------------------

  /**
   * A state that claims the next term. If the other replica is well, the channel closes only after
   * the verdict: that one would take a closed channel for a failure, and claim the term as well.
   */
  interface Claiming {
    Claim claim();

    /** Whether the claim may be sent. */
    default boolean isReady() {
      return true;
    }

    void onWon();

    /** Sends a last heartbeat, from which the winner learns how long the silence was. */
    void onLost();
  }

  /** The present state, if it claims a term. */
  abstract Optional<Claiming> claiming();

  abstract void receive(ReplicaId channel, Message message, long now);

  abstract void receive(Heartbeat heartbeat, long now);

  abstract void handleClosed(ReplicaId channel, String reason);

  abstract void closeChannels(String reason);

  /** Enters a final state. */
  abstract void end(ReplicaState name, String why);

  /** Checks what must hold between two calls. */
  abstract void checkInvariants();

  /**
   * Why a peer that opens a new connection with this message is turned away; empty if the
   * connection becomes the {@linkplain Message#channel channel} that the message names.
   */
  public abstract Optional<Rejection> refusalOf(Message first);

  // ---- what arrives ----------------------------------------------------------------------------

  public final void onMessage(ReplicaId channel, Message message, long now) {
    advance(now);
    receive(channel, message, now);
    checkInvariants();
  }

  /** Whether this replica is connected to the clients' network. */
  public final void onNetwork(boolean connected) {
    onNetwork(Contact.of(connected));
  }

  /** How well this replica reaches the clients' network. */
  public final void onNetwork(Contact current) {
    contact = current;
    everConnected |= networkConnected();
    checkInvariants();
  }

  /** Whether this replica reaches the remote disk of its machine, if there is one. */
  public final void onDisk(boolean reachable) {
    diskReachable = reachable;
    checkInvariants();
  }

  public final void onHeartbeat(Heartbeat heartbeat, long now) {
    advance(now);
    shared.patience().onHeartbeat(heartbeat, now);
    receive(heartbeat, now);
    checkInvariants();
  }

  public final void onChannelClosed(ReplicaId channel, String reason) {
    handleClosed(channel, reason);
    checkInvariants();
  }

  /** The arbiter has answered an {@link Action.ClaimTerm}. */
  public final void onVerdict(Verdict verdict, long now) {
    advance(now);
    Claiming claiming = claiming().orElse(null);
    if (claiming != null) {
      switch (verdict) {
        case WON -> {
          shared.arbiter().onWon(claiming.claim().term(), claiming.claim().heir(), now);
          claiming.onWon();
        }
        case LOST -> claiming.onLost();
        case UNKNOWN -> claiming.claim().onNoAnswer(now);
      }
    }
    checkInvariants();
  }

  /** The arbiter has answered an {@link Action.AskArbiter}. */
  public final void onArbiter(Action.AskArbiter question, Verdict verdict, long now) {
    advance(now);
    // While this replica claims a newer term, that claim decides.
    if (!state().isClaiming() && !shared.arbiter().onAnswer(question, verdict, now)) {
      handleReplaced();
    }
    checkInvariants();
  }

  /** Another replica holds the term that this one had won. */
  void handleReplaced() {
    halt(HaltCause.REPLACED, "lost the claim: the machine runs on another replica");
  }

  /** The disk server has accepted a later term, so another replica is live. */
  public final void onDiskLost(String reason) {
    halt(HaltCause.FAULT, reason);
  }

  // ---- shared steps ----------------------------------------------------------------------------

  /** Records that time has passed; every handler with a time starts here. */
  final void advance(long time) {
    Invariants.checkAtMost(now, time, "time never decreases");
    now = time;
  }

  /** Asks the arbiter what is due: who continues, or only whether it answers. */
  final void askArbiterIfDue(long time) {
    if (state().isFinal()) {
      return;
    }
    Claiming claiming = claiming().orElse(null);
    if (claiming == null) {
      shared.arbiter().questionIfDue(time).ifPresent(this::act);
    } else if (claiming.isReady() && claiming.claim().takeIfDue(time)) {
      act(new Action.ClaimTerm(claiming.claim().term(), claiming.claim().heir(), partnerSilent));
    }
  }

  /** When {@link #askArbiterIfDue} has something to do. */
  final long nextQuestionAt() {
    if (state().isFinal()) {
      return Long.MAX_VALUE;
    }
    Claiming claiming = claiming().orElse(null);
    if (claiming != null) {
      return claiming.isReady() ? claiming.claim().nextDeadline() : Long.MAX_VALUE;
    }
    return shared.arbiter().nextDeadline();
  }

  final void halt(HaltCause cause, String why) {
    if (!state().isFinal()) {
      closeChannels(why);
      enterHalted(cause, why);
    }
    checkInvariants();
  }

  /** Like {@link #halt}, but leaves the channel as it is. */
  final void enterHalted(HaltCause cause, String why) {
    haltCause = cause;
    end(ReplicaState.HALTED, why);
  }

  final Claim claimAfter(Term term, ReplicaId heir) {
    return new Claim(term.next(), heir, shared.settings().questions().pause().toNanos());
  }

  final void act(Action action) {
    actions.add(action);
  }

  final boolean networkConnected() {
    return contact != Contact.NONE;
  }

  final Contact contact() {
    return contact;
  }

  /** Whether this replica has lost its network; false if the machine has none. */
  final boolean hasLostNetwork() {
    return everConnected && !networkConnected();
  }

  final boolean diskReachable() {
    return diskReachable;
  }

  /** The time of the last call that had one. */
  public final long now() {
    return now;
  }

  // ---- what leaves -----------------------------------------------------------------------------

  /** The actions since the last call, to be carried out in this order. */
  public final List<Action> takeActions() {
    List<Action> taken = List.copyOf(actions);
    actions.clear();
    return taken;
  }

  /** The outputs that may not have left yet, oldest first. */
  public final List<Output> held() {
    return shared.outputs().held();
  }

  /** See {@link OutputRule#acknowledgedEnd}. */
  public final LogPosition acknowledgedEnd() {
    return shared.outputs().acknowledgedEnd();
  }

  /** See {@link OutputRule#releasedEnd}. */
  public final LogPosition releasedEnd() {
    return shared.outputs().releasedEnd();
  }

  public final ReplicaState state() {
    return shared.lifecycle().state();
  }

  /** The operator's cap on the silence limit; 0 if there is none. */
  public final long silenceCapNanos() {
    return shared.patience().cap();
  }

  /** Null unless the replica has halted. */
  public final HaltCause haltCause() {
    return haltCause;
  }

  /** Why the replica is in this state; one line. */
  public final String reason() {
    return shared.lifecycle().reason();
  }
}
