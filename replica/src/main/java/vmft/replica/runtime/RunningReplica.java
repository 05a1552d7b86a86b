package vmft.replica.runtime;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import vmft.channel.HostAndPort;
import vmft.channel.netty.LogChannel;
import vmft.console.ConsoleState;
import vmft.console.GuestConsole.Keyboard;
import vmft.core.TimeLimit;
import vmft.device.disk.DiskAnswer;
import vmft.log.LogEntry;
import vmft.log.MachineIdentity;
import vmft.protocol.Objection;
import vmft.protocol.ProtocolSettings;
import vmft.protocol.ReplicaState;
import vmft.replay.DigestSchedule;
import vmft.replay.MachineSnapshot;
import vmft.replay.ReplayableMachine;
import vmft.replica.Durability;
import vmft.replica.FollowerReplica;
import vmft.replica.Input;
import vmft.replica.LiveReplica;
import vmft.replica.LiveStart;
import vmft.replica.Milestone;
import vmft.replica.Replica;
import vmft.replica.ReplicaStatus;
import vmft.snapshot.Checkpoint;
import vmft.store.Store;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;

/**
 * A replica that runs on this host, with its thread and its sockets. Start one with {@link
 * #unprotected}, {@link #elected}, {@link #backup} or {@link #join}. All methods are for any
 * thread.
 */
public final class RunningReplica implements AutoCloseable {
  /** How long a new guest waits for its first backup: longer than a join on a busy computer. */
  private static final Duration FIRST_BACKUP_TIMEOUT = TimeLimit.ofSeconds(40);

  /** The arbiter may start later than the replicas of a new machine. */
  private static final Duration ARBITER_START = TimeLimit.ofSeconds(30);

  private static final Optional<Objection> ENDED =
      Optional.of(new Objection(Objection.Cause.MACHINE_OFF, "the machine has ended"));

  private final ReplicaAgent agent;
  private final Partners partners;
  private final ArbiterConnection arbiter;
  private final HostPorts ports;

  /** Whether this replica began as a backup. */
  private volatile boolean follower;

  /**
   * What the replicas of a pair are made of.
   *
   * @param machine not switched on yet; belongs to the replica from now on
   * @param own what this replica would run; a primary's counts for both
   * @param listen TCP port of the logging channel and UDP port of heartbeats, where a backup waits
   *     for its primary, and an unprotected replica for a new backup; 0 takes a free one
   * @param tls for the connection to the other replica
   * @param network receives frames for the machine
   * @param world where outputs go
   * @param arbiter the arbiter replicas, in the form that {@code arbiters} takes
   * @param claimer connected to them; closed with the replica
   * @param arbiters connects to arbiter replicas. Throws IllegalArgumentException with one line if
   *     the text names none.
   * @param claimant unique name under which this replica claims terms, without a blank. The arbiter
   *     gets it with a blank and the replica's address appended, if both fit into 255 bytes.
   * @param milestones called on the replica's thread
   */
  public record Parts(
      ReplayableMachine machine,
      MachineIdentity own,
      HostAndPort listen,
      TlsSettings tls,
      ProtocolSettings settings,
      NetworkInput network,
      World world,
      String arbiter,
      TermClaimer claimer,
      Function<String, TermClaimer> arbiters,
      String claimant,
      Consumer<Milestone> milestones) {
    public Parts {
      if (!claimant.matches("\\p{Graph}{1," + ArbiterConnection.MAX_CLAIMANT + "}")) {
        throw new IllegalArgumentException(
            "claimant: expected 1 to %d ASCII characters without a blank, found '%s'"
                .formatted(ArbiterConnection.MAX_CLAIMANT, claimant));
      }
    }

    /**
     * The same replica, whose guest stands still until it has had a backup. It gives up after a
     * while, because no host may have room for one.
     */
    public Parts waitingForBackup() {
      AtomicBoolean wasProtected = new AtomicBoolean();
      long end = System.nanoTime() + FIRST_BACKUP_TIMEOUT.toNanos();
      return with(
          world.waitingFor(() -> wasProtected.get() || System.nanoTime() - end > 0),
          milestones.andThen(
              it -> wasProtected.compareAndSet(false, it.facts().to() == ReplicaState.PRIMARY)));
    }

    /** The same replica with a store. */
    public Parts storedBy(Durability durability) {
      return with(world.storedBy(durability), milestones);
    }

    private Parts with(World other, Consumer<Milestone> listener) {
      return new Parts(
          machine, own, listen, tls, settings, network, other, arbiter, claimer, arbiters, claimant,
          listener);
    }
  }

  private RunningReplica(
      ReplayableMachine machine,
      World world,
      NetworkInput network,
      Consumer<Milestone> milestones) {
    agent = new ReplicaAgent(machine, world.console());
    arbiter = new ArbiterConnection(agent);
    partners = new Partners(agent, join -> arbiter.use(join.arbiter()), arbiter::expectClaim);
    ports = new HostPorts(partners, world, agent, arbiter, milestones, this::wake);
    network.connect(agent::deposit);
    world.disk().ifPresent(disk -> disk.listen(new DiskInput(agent)));
  }

  private RunningReplica(Parts parts) {
    this(parts.machine(), parts.world(), parts.network(), parts.milestones());
    arbiter.begin(parts);
  }

  /** Deposits answers of the remote disk. The device bounds the number of outstanding requests. */
  private record DiskInput(ReplicaAgent agent) implements DiskLink.Listener {
    @Override
    public void onAnswer(DiskAnswer answer) {
      agent.deposit((to, now) -> to.onInput(new Input.DiskAnswered(answer)));
    }

    @Override
    public void onOpened() {
      agent.deposit((to, now) -> to.onDiskOpened(now));
    }

    @Override
    public void onLost(String reason) {
      agent.deposit((to, now) -> to.onDiskLost(reason, now));
    }
  }

  /** Starts a machine without a backup; see {@link LiveStart#unprotected}. */
  public static RunningReplica unprotected(
      LiveStart start,
      long epochNanos,
      DigestSchedule digests,
      World world,
      NetworkInput network,
      Consumer<Milestone> milestones) {
    RunningReplica running = new RunningReplica(start.machine(), world, network, milestones);
    running.agent.drive(start.unprotected(epochNanos, digests, running.ports, System.nanoTime()));
    running.agent.start("replica");
    return running;
  }

  /**
   * Starts a machine if this replica wins the right to run it, in the term of {@code parts.own()}.
   * Backups can join it at once.
   *
   * @param from where a restored machine stands; null to power the machine on. The remote disk must
   *     be as it was left after {@link #shutDown}; requests that were outstanding then are
   *     repeated.
   * @param trace receives every log entry, on the replica's thread
   * @return empty if another replica has won. Blocks while the arbiter does not answer, because the
   *     claim could still win.
   * @throws IOException with one line if the address to listen on cannot be used
   */
  public static Optional<RunningReplica> elected(
      Parts parts, Checkpoint from, Consumer<LogEntry> trace) throws IOException {
    RunningReplica running = new RunningReplica(parts);
    running.open(parts, () -> {});
    return running.startIfElected(parts, new LiveStart(parts.machine(), from, trace), false);
  }

  /**
   * The same with a backup that waits for a new machine. The guest starts once it is protected.
   *
   * @param patience how long to retry the connection
   * @throws IOException also if the arbiter or the backup does not answer
   */
  public static Optional<RunningReplica> electedWith(
      HostAndPort backup, Duration patience, Parts parts, Consumer<LogEntry> trace)
      throws IOException {
    RunningReplica running = new RunningReplica(parts.waitingForBackup());
    running.open(
        parts,
        () -> {
          if (!parts.claimer().awaitAnswer(ARBITER_START)) {
            throw new IOException(
                "the arbiter does not answer at %s; start its servers with exactly this list"
                    .formatted(parts.arbiter()));
          }
          running.partners.connect(backup, parts.own().term().number(), patience);
        });
    return running.startIfElected(parts, LiveStart.powerOn(parts.machine(), trace), true);
  }

  private Optional<RunningReplica> startIfElected(
      Parts parts, LiveStart start, boolean protectedFirst) {
    if (!arbiter.winsStart(parts.own().term())) {
      close();
      return Optional.empty();
    }
    long now = System.nanoTime();
    LiveReplica live =
        start.elected(protectedFirst, parts.own(), parts.arbiter(), parts.settings(), ports, now);
    live.introduceAs(arbiter.self());
    agent.drive(live);
    agent.start("primary");
    return Optional.of(this);
  }

  /**
   * Listens for a primary and starts the backup.
   *
   * @param trace creates the receiver of log entries once the pairing is known
   * @throws IOException with one line if the address cannot be used
   */
  public static RunningReplica backup(
      Parts parts, Function<MachineIdentity, Consumer<LogEntry>> trace) throws IOException {
    RunningReplica running = new RunningReplica(parts);
    running.agent.drive(running.follower(parts, trace).replica);
    running.open(parts, () -> {});
    running.agent.start("backup");
    return running;
  }

  /**
   * Starts a backup for a machine that runs already.
   *
   * @param live where its live replica listens
   * @param second whether to join beside a backup
   * @param patience how long to retry the connection
   * @param trace creates the receiver of log entries once the pairing is known
   * @param origin receives the state with which the trace starts, and closes it; called after
   *     {@code trace}. Null if it is not wanted.
   * @throws IOException with one line if no replica answers or the address to listen on cannot be
   *     used
   */
  public static RunningReplica join(
      Parts parts,
      HostAndPort live,
      boolean second,
      Duration patience,
      Function<MachineIdentity, Consumer<LogEntry>> trace,
      BiConsumer<Checkpoint, MachineSnapshot> origin)
      throws IOException {
    RunningReplica running = new RunningReplica(parts);
    LateTrace entries = running.follower(parts, trace);
    FollowerReplica replica = entries.replica;
    if (origin != null) {
      replica.passOnOrigin((at, state) -> {
        entries.begin();
        origin.accept(at, state);
      });
    }
    running.agent.drive(replica);
    running.open(parts, () -> running.partners.connect(live, 0, patience));
    replica.introduceAs(running.arbiter.self());
    replica.join(second, System.nanoTime());
    running.agent.start("backup");
    return running;
  }

  /**
   * Lets a new backup join this machine, which was started without one.
   *
   * @param machine identifies it
   * @param listen port 0 takes a free one; see {@link #address}
   * @param tls decides whether a backup needs a certificate
   * @param claimers see {@link Parts#arbiters}
   * @throws IOException with one line if the address cannot be used
   */
  public void acceptBackup(
      MachineIdentity machine,
      HostAndPort listen,
      TlsSettings tls,
      Function<String, TermClaimer> claimers)
      throws IOException {
    agent.deposit((to, now) -> {
      arbiter.connectLaterWith(claimers);
      ((LiveReplica) to).acceptBackup(machine);
    });
    partners.listen(listen, tls);
  }

  private LateTrace follower(Parts parts, Function<MachineIdentity, Consumer<LogEntry>> trace) {
    follower = true;
    LateTrace entries = new LateTrace(trace);
    entries.replica =
        new FollowerReplica(parts.machine(), parts.own(), parts.settings(), ports, entries);
    entries.replica.useArbiter(parts.arbiter(), System.nanoTime());
    return entries;
  }

  /** The trace of a backup, which knows what it traces only when the first entry arrives. */
  private static final class LateTrace implements Consumer<LogEntry> {
    private final Function<MachineIdentity, Consumer<LogEntry>> create;
    private FollowerReplica replica;
    private Consumer<LogEntry> trace;

    LateTrace(Function<MachineIdentity, Consumer<LogEntry>> create) {
      this.create = create;
    }

    @Override
    public void accept(LogEntry entry) {
      begin();
      trace.accept(entry);
    }

    void begin() {
      if (trace == null) {
        trace = create.apply(replica.identity());
      }
    }
  }

  /**
   * Listens for other replicas, tells the arbiter from now on where that is, and opens further
   * connections. Closes everything if that fails.
   */
  private void open(Parts parts, Opening connections) throws IOException {
    try {
      partners.listen(parts.listen(), parts.tls());
      arbiter.listensAt(partners.address());
      connections.run();
    } catch (IOException | TlsException e) {
      close();
      throw e;
    }
  }

  @FunctionalInterface
  private interface Opening {
    void run() throws IOException;
  }

  // ---- status and input ---------------------------------------------------------------------

  public ReplicaStatus status() {
    return agent.status();
  }

  /**
   * Whether this host's separate disk durably has every flushed write that precedes an output of
   * this replica's term, so that the machine may boot from it after a power failure. A backup's
   * disk has once it has replayed past {@link vmft.channel.Message.Begin}. False after a halt.
   */
  public boolean hasCurrentDisk() {
    return (!follower || ports.isDiskCurrent()) && status().state() != ReplicaState.HALTED;
  }

  /**
   * @param listener runs on the replica's thread once its state, term or protection, or the stage
   *     of its store has changed; must not block
   */
  public void onChange(Runnable listener) {
    agent.onChange(listener);
  }

  /** Where this replica waits for another one; null if it does not. */
  public HostAndPort address() {
    return partners.address();
  }

  /** Where the other replica listens, also after its death; null if there was none. */
  public HostAndPort partnerAddress() {
    return partners.partnerAddress();
  }

  /**
   * The arbiter replicas that decide about this machine; empty before it has a backup. A new backup
   * can bring others.
   */
  public String arbiter() {
    return arbiter.servers();
  }

  /** When the machine became protected or lost its protection, in monotonic nanoseconds. */
  public long protectionChangedAt() {
    return agent.protectionChangedAt();
  }

  /** Waits while the machine is protected, but not longer than a timeout. */
  public void awaitUnprotected(Duration timeout) throws InterruptedException {
    agent.awaitUnprotected(timeout);
  }

  /** Bytes on the logging channel in both directions, framing included. */
  public long channelBytes() {
    return partners.sum(LogChannel::bytesSent) + partners.sum(LogChannel::bytesReceived);
  }

  /** Bytes that this replica has sent on the logging channel, framing included. */
  public long channelBytesSent() {
    return partners.sum(LogChannel::bytesSent);
  }

  public void input(Input input) {
    agent.deposit((to, now) -> to.onInput(input));
  }

  /**
   * Captures the machine, if this replica is live.
   *
   * @param receiver called on the replica's thread, so the guest is paused until it returns. It
   *     closes the snapshot, now or later.
   * @return like {@link #change}
   */
  public CompletableFuture<Optional<Objection>> save(
      BiConsumer<Checkpoint, MachineSnapshot> receiver) {
    return save(runningOn(receiver), ReplicaState::isLive);
  }

  private static BiPredicate<Checkpoint, MachineSnapshot> runningOn(
      BiConsumer<Checkpoint, MachineSnapshot> receiver) {
    return (at, snapshot) -> {
      receiver.accept(at, snapshot);
      return false;
    };
  }

  /**
   * Does what {@link #save} does, for a copy that reads the data of remote disks from the log.
   *
   * @param since number of an earlier snapshot, for one with the changes; 0 for the whole machine
   */
  public CompletableFuture<Optional<Objection>> observe(
      int since, BiConsumer<Checkpoint, MachineSnapshot> receiver) {
    return change((live, answer) -> {
      if (live.state().isLive()) {
        live.save(since, runningOn(receiver));
      }
      answer.accept(live.state().isLive() ? Optional.empty() : ENDED);
    });
  }

  /**
   * Captures the machine and ends this replica. That needs a machine without a backup, which would
   * continue it as well.
   *
   * @param receiver as in {@link #save}; returns whether the replica ends here
   */
  public CompletableFuture<Optional<Objection>> suspend(
      BiPredicate<Checkpoint, MachineSnapshot> receiver) {
    return save(receiver, ReplicaState::isUnprotected);
  }

  /**
   * Like {@link #suspend}, but also with a remote disk, and while the replica waits for the arbiter
   * after the loss of its backup. The caller closes the disk, which makes completed writes durable.
   * It may {@linkplain #elected continue} the machine only if the disk has not changed since, and
   * no other replica has won a later term.
   *
   * @param receiver as in {@link #suspend}; not called on a backup, on a primary whose backup could
   *     take over, during a hand-over, or once the machine is off
   * @return whether the replica has ended, for whatever reason
   */
  public CompletableFuture<Boolean> shutDown(BiPredicate<Checkpoint, MachineSnapshot> receiver) {
    return shutDownIf((live, now) -> live.save(0, receiver));
  }

  /**
   * The same for a durable machine, whose store gets a last checkpoint.
   *
   * @param written waits until the store has it, and returns false if the store has failed
   */
  public CompletableFuture<Boolean> shutDownInStore(Predicate<Store> written) {
    return shutDownIf((live, now) -> live.saveInStore(now).filter(written).isPresent());
  }

  private CompletableFuture<Boolean> shutDownIf(BiPredicate<LiveReplica, Long> saves) {
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    agent.deposit((to, now) -> {
      if (to instanceof LiveReplica live && live.mayShutDown() && saves.test(live, now)) {
        ports.onMachineSaved();
        agent.end();
      } else if (!to.state().isFinal()) {
        ended.complete(false);
      }
    });
    return ended.applyToEither(agent.whenEnded().thenApply(unused -> true), answer -> answer);
  }

  /** Says, like {@link #change}, why this machine can never be saved. */
  public CompletableFuture<Optional<Objection>> checkSaving() {
    return change((live, answer) -> answer.accept(objectionToSaving(live)));
  }

  private static Optional<Objection> objectionToSaving(LiveReplica live) {
    if (live.machine().poweredOff()) {
      return ENDED;
    }
    return live.machine().hasRemoteDisk()
        ? Optional.of(
            new Objection(
                Objection.Cause.DISK_OUTSIDE,
                "its disk is on a server or has mode=rw, so it could change before the machine"
                    + " continues"))
        : Optional.empty();
  }

  private CompletableFuture<Optional<Objection>> save(
      BiPredicate<Checkpoint, MachineSnapshot> receiver, Predicate<ReplicaState> allowed) {
    return change((live, answer) -> {
      if (objectionToSaving(live).isPresent()) {
        answer.accept(objectionToSaving(live));
      } else if (!allowed.test(live.state())) {
        answer.accept(
            Optional.of(
                new Objection(
                    Objection.Cause.STILL_PROTECTED,
                    "its backup could continue it as well; try again")));
      } else {
        if (live.save(0, receiver)) {
          agent.end();
        }
        answer.accept(Optional.empty());
      }
    });
  }

  /**
   * Lets the live replica change the pair: hand over, or turn protection off or on.
   *
   * @return why that is impossible; empty if it has begun. It never completes if the replica has
   *     ended.
   */
  public CompletableFuture<Optional<Objection>> change(
      BiConsumer<LiveReplica, Consumer<Optional<Objection>>> change) {
    CompletableFuture<Optional<Objection>> answer = new CompletableFuture<>();
    agent.deposit((to, now) -> {
      if (to instanceof LiveReplica live) {
        change.accept(live, answer::complete);
      } else {
        answer.complete(
            Optional.of(
                new Objection(Objection.Cause.NOT_LIVE, "the machine runs on the other host")));
      }
    });
    return answer;
  }

  /** See {@link LiveReplica#reset}. Completes with an objection if this replica ends first. */
  public CompletableFuture<Optional<Objection>> reset() {
    return change(LiveReplica::reset)
        .applyToEither(agent.whenEnded().thenApply(_ -> ENDED), it -> it);
  }

  public boolean hasEnded() {
    return agent.hasEnded();
  }

  /** Null without a store. */
  public Durability.Report storeReport() {
    return ports.durability().report();
  }

  /** See {@link Replica#onStore}; clients may wait for it. */
  public void onStore() {
    agent.deliver(Replica::onStore);
  }

  /** See {@link Durability#onLapsed}. */
  public void onStoreLapsed() {
    agent.deposit(Replica::onStoreLapsed);
  }

  /** See {@link Replica#depose}. */
  public void depose(long term, String why) {
    agent.deposit((to, now) -> to.depose(term, why));
  }

  /** Makes the replica take a turn. */
  public void wake() {
    agent.deposit(ReplicaAgent.NOTHING);
  }

  /** Ends this replica as if its host had failed. */
  public void end() {
    agent.deposit((to, now) -> agent.end());
  }

  /** Takes input from remote consoles. */
  public Keyboard keyboard() {
    return (position, bytes, answer) ->
        agent.deposit((to, now) -> {
          long before = to.console().end();
          to.onInput(new Input.ConsoleText(position, bytes));
          ConsoleState state = to.console();
          answer.accept(state.end() > before, state);
        });
  }

  /**
   * Waits for the end, but not longer than a timeout.
   *
   * @return whether the machine is off or this replica has halted
   */
  public boolean awaitEnd(Duration timeout) throws InterruptedException {
    return agent.awaitEnd(timeout);
  }

  /**
   * Waits until the machine is off or this replica has halted.
   *
   * @return the final status
   * @throws IllegalStateException if the replica's thread failed
   */
  public ReplicaStatus awaitEnd() throws InterruptedException {
    agent.awaitEnd();
    return agent.status();
  }

  @Override
  public void close() {
    agent.close();
    arbiter.close();
    ports.close();
    try {
      partners.close();
    } catch (Exception e) {
      throw new IllegalStateException("cannot close the connection to the partner", e);
    }
  }
}
