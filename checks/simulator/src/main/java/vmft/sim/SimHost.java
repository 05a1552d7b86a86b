package vmft.sim;

import static vmft.sim.EventQueue.MICROSECOND;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.Message.Refusal;
import vmft.channel.ReplicaId;
import vmft.protocol.HaltCause;
import vmft.protocol.Objection;
import vmft.protocol.Rejection;
import vmft.replica.Input;
import vmft.replica.LiveReplica;
import vmft.replica.Replica;
import vmft.tas.TestAndSet.Verdict;

/**
 * A host and its replica's process: the inbox, the clock and the duty cycle, as the real host
 * provides them. It can be slow, freeze and crash.
 */
final class SimHost {
  /** Time that each action of the replica takes. */
  private static final long ACTION_TIME = MICROSECOND;

  private static final long NANOS_PER_INSTRUCTION = 5 * MICROSECOND;
  private static final long MILLION = 1_000_000;

  /** Something for the replica, handled when its thread gets to it. */
  interface Deposit {
    void applyTo(Replica replica, long now);
  }

  final Role role;
  final SimWorld world;
  private final EventQueue time;
  private final SimRandom random;

  /** This host's monotonic clock starts anywhere and runs slightly fast or slow. */
  private final long clockOffset;

  private final int clockDriftPpm;

  private final Deque<Deposit> inbox = new ArrayDeque<>();

  /** Actions of the replica that have not taken effect yet. */
  private final Stream effects;

  private SimMachine machine;
  private Replica replica;
  private DiskClient disk;

  /** The logging channel to the other replica. It is replaced when a new backup is admitted. */
  private SimLogChannel channel;

  private boolean crashed;
  private long frozenUntil;
  private long busyUntil;
  private long wakeAt = Long.MAX_VALUE;
  private long wakes;
  private boolean inTurn;
  private long turnStart;
  private long turnStartCount;
  private long turnActions;
  private int slowness = 1;
  private long nanosPerInstruction = NANOS_PER_INSTRUCTION;

  /** Whether the last turn has ended a shared run, so that the next one probably has one, too. */
  private boolean hasShared;

  /** An acknowledgement or a heartbeat, which another thread can apply during a shared run. */
  private record Urgent(Deposit arrival) implements Deposit {
    @Override
    public void applyTo(Replica replica, long now) {
      arrival.applyTo(replica, now);
    }
  }

  SimHost(SimWorld world, Role role, SimRandom random) {
    this.world = world;
    this.role = role;
    this.time = world.time;
    effects = new Stream(time, () -> !frozen());
    clockOffset = random.between(0, 1L << 40);
    clockDriftPpm = random.below(601) - 300;
    this.random = random.fork();
  }

  void attachDisk(DiskClient client) {
    disk = client;
  }

  void connect(SimLogChannel toOther) {
    channel = toOther;
  }

  SimLogChannel channel() {
    return channel;
  }

  void start(SimMachine itsMachine, Replica itsReplica) {
    machine = itsMachine;
    replica = itsReplica;
    wake();
  }

  SimMachine machine() {
    return machine;
  }

  /** Returns the client of the machine's disk, or null if it has none. */
  DiskClient disk() {
    return disk;
  }

  // ---- time ------------------------------------------------------------------------------------

  /**
   * Returns the host's time. Within a turn, it advances with the instructions and actions of the
   * replica.
   */
  private long now() {
    return inTurn
        ? turnStart
            + (machine.count() - turnStartCount) * nanosPerInstruction
            + turnActions * ACTION_TIME
        : time.now();
  }

  long localNow() {
    return localAt(now());
  }

  private long localAt(long global) {
    return clockOffset + global + global * clockDriftPpm / MILLION;
  }

  /** Returns the first moment at which the local clock shows at least {@code local}. */
  private long globalAt(long local) {
    if (local == Long.MAX_VALUE) {
      return Long.MAX_VALUE;
    }
    long elapsed = Math.max(0, local - clockOffset);
    long global = elapsed - elapsed * clockDriftPpm / MILLION;
    while (localAt(global) < local) {
      global += Math.max(1, local - localAt(global));
    }
    return global;
  }

  /** Stops the guest's next run at {@code deadline} of the local clock, or earlier. */
  void stopGuestAt(long deadline) {
    long nanos = Math.max(0, globalAt(deadline) - now());
    machine.stopAfter(Math.max(1, Math.min(nanos / nanosPerInstruction, random.between(20, 400))));
  }

  // ---- actions of the replica ------------------------------------------------------------------

  /** Acts on the world at the time that this host has reached, and in order. */
  void act(Runnable action) {
    if (inTurn) {
      turnActions++;
    }
    effects.send(now() - time.now(), action);
  }

  // ---- deposits for the replica ----------------------------------------------------------------

  void deposit(Deposit deposit) {
    if (!crashed) {
      inbox.addLast(deposit);
      wake();
    }
  }

  void depositHeartbeat(Heartbeat heartbeat) {
    deposit(new Urgent((to, now) -> to.onHeartbeat(heartbeat, now)));
  }

  /**
   * @param taken runs when the replica reads the message from the socket
   */
  void depositMessage(SimLogChannel from, Message message, Runnable taken) {
    Deposit arrival =
        (to, now) -> {
          taken.run();
          if (from == channel || admits(from, message, to)) {
            world.checkers.messageReceived(role, message);
            to.onMessage(ReplicaId.NONE, message, now);
          }
        };
    deposit(message instanceof Message.Acknowledgement ? new Urgent(arrival) : arrival);
  }

  /** Returns why the replica has halted, or null if it has not. */
  HaltCause haltCause() {
    return replica == null ? null : replica.haltCause();
  }

  /** Whether a new connection replaces the present one. */
  private boolean admits(SimLogChannel newcomer, Message first, Replica replica) {
    Optional<Rejection> refusal = replica.refusalOf(first);
    if (refusal.isPresent()) {
      newcomer.send(role, new Refusal(refusal.get().text()));
      newcomer.close(role);
      return false;
    }
    channel = newcomer;
    return true;
  }

  void depositChannelClosed(SimLogChannel closed, String reason) {
    deposit((to, now) -> {
      if (closed == channel) {
        world.log.add(role, "sees the channel closed:", reason);
        to.onChannelClosed(ReplicaId.NONE, reason, now);
      }
    });
  }

  void depositVerdict(Verdict verdict) {
    deposit((to, now) -> {
      world.log.add(role, "receives the verdict:", verdict);
      to.onVerdict(verdict, now);
    });
  }

  void depositDiskLost(String reason) {
    deposit((to, now) -> {
      world.log.add(role, "loses the disk:", reason);
      to.onDiskLost(reason, now);
    });
  }

  void depositInput(Input input) {
    deposit((to, now) -> to.onInput(input));
  }

  /** The operator hands the machine over, or turns protection off. */
  void depositPlannedChange(BiConsumer<LiveReplica, Consumer<Optional<Objection>>> change) {
    deposit((to, now) -> {
      if (to instanceof LiveReplica live) {
        change.accept(
            live,
            objection ->
                world.log.add(
                    role, "answers the operator:", objection.map(Objection::text).orElse("ok")));
      }
    });
  }

  // ---- the duty cycle --------------------------------------------------------------------------

  void wake() {
    wakeAt(time.now());
  }

  private void wakeAt(long at) {
    long when = Math.max(at, Math.max(busyUntil, frozenUntil));
    if (when < wakeAt) {
      wakeAt = when;
      long wakeNumber = ++wakes;
      time.at(when, () -> cycle(wakeNumber));
    }
  }

  private void cycle(long wakeNumber) {
    if (wakeNumber != wakes || crashed) {
      return;
    }
    wakeAt = Long.MAX_VALUE;
    if (time.now() < Math.max(busyUntil, frozenUntil)) {
      wake();
    } else if (inbox.isEmpty()
        || (hasShared && inbox.stream().allMatch(Urgent.class::isInstance))) {
      turn();
    } else {
      inbox.removeFirst().applyTo(replica, localNow());
      busyUntil = time.now() + random.between(1, 10) * MICROSECOND;
      wakeAt(busyUntil);
    }
  }

  private void turn() {
    nanosPerInstruction = NANOS_PER_INSTRUCTION * slowness;
    turnStart = time.now();
    turnStartCount = machine.count();
    turnActions = 1;
    hasShared = false;
    inTurn = true;
    long due = replica.turn(localNow());
    replica = replica.successor();
    busyUntil = now();
    inTurn = false;
    world.checkers.turnEnded(role, machine);
    wakeAt(inbox.isEmpty() ? globalAt(due) : time.now());
  }

  /** A quarter of the hosts do. That needs no draw, so the other seeds keep their meaning. */
  boolean sharesRuns() {
    return !world.isQuiet() && clockOffset % 4 == 3;
  }

  /** Does what other threads do while the guest runs. */
  void useSharedRun() {
    hasShared = true;
    while (inbox.peekFirst() instanceof Urgent) {
      inbox.removeFirst().applyTo(replica, localNow());
    }
    var _ = replica.duringRun(localNow());
  }

  // ---- faults ----------------------------------------------------------------------------------

  /** Ends the process. Actions that have not taken effect yet never do. */
  void crash() {
    crashed = true;
    effects.clear();
    inbox.clear();
  }

  boolean crashed() {
    return crashed;
  }

  /** Stops the process at an arbitrary point while the clock continues. */
  void freeze(long duration) {
    long until = time.now() + duration;
    long added = until - Math.max(time.now(), frozenUntil);
    if (added <= 0) {
      return;
    }
    frozenUntil = until;
    time.at(until, effects::pump);
    if (disk != null) {
      time.at(until, disk::resume);
    }
    if (busyUntil > time.now()) {
      busyUntil += added;
    }
  }

  /** Whether no other host has taken the place of this one. */
  boolean isPresent() {
    return world.host(role) == this;
  }

  boolean frozen() {
    return time.now() < frozenUntil;
  }

  /** Slows the guest down from the next turn on. */
  void slowDown(int factor) {
    slowness = factor;
  }

  /** Runs an action on another thread of this process: after a freeze, and not after a crash. */
  void runWhenAwake(Runnable action) {
    if (frozen()) {
      time.at(frozenUntil, () -> runWhenAwake(action));
    } else if (!crashed) {
      action.run();
    }
  }

  void runLater(long delay, Runnable action) {
    time.after(delay, () -> runWhenAwake(action));
  }
}
