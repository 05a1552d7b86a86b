package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.decisions.Advice;
import vmft.host.decisions.NextStep;
import vmft.host.decisions.NextStep.Reason;
import vmft.host.decisions.NextStep.Wait;
import vmft.host.decisions.Transition;
import vmft.host.records.Blueprint;
import vmft.host.records.Description;
import vmft.host.records.Fitness;
import vmft.host.records.Holder;
import vmft.host.records.Inventory;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Obstacle;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Records.Write;
import vmft.log.Invariants;
import vmft.protocol.HaltCause;
import vmft.run.ReplicaEnd;
import vmft.tls.TlsException;
import vmft.trace.TraceException;

/**
 * The control loop of a replica's process. It holds the lock of one machine's folder, and takes
 * this host's {@link NextStep} for that machine again and again.
 */
public final class MachineController {
  private static final Duration POLL = Duration.ofSeconds(1);

  /** Typical duration of a takeover. */
  private static final Duration FIRST_POLL = Duration.ofMillis(50);

  /** What the process can do with a machine. Methods that return no promise may block. */
  public interface Runner {
    /** Runs a replica until it ends, and calls the lifecycle at each stage. */
    Promise<ReplicaEnd> run(ReplicaLifecycle lifecycle);

    /** The address of this host's separate disk. */
    Optional<String> ownDisk(Blueprint blueprint) throws IOException;

    /** Begins to restore the last store, in case it has to be recovered. */
    void preload();

    /** Frees the memory that {@link #preload} has taken. */
    void dropPreloaded();

    /** Looks for the guest's files elsewhere on this host, and returns whether it has them now. */
    boolean findGuest(Blueprint blueprint);

    /**
     * Gets ready to become the backup, and waits for a while, or until the live replica needs one.
     *
     * @return whether the machine is still protected
     */
    Promise<Boolean> standBy(HostAndPort live, Blueprint blueprint, boolean hasGuest);

    /** See {@link Supervisor.Host#givesHeadStart}. It must not block. */
    boolean givesHeadStart();

    /** Tells the operator that this host is a spare. It must not block. */
    void onSpare(String line);

    /** Sends a record to the arbiter. It must not block, and the record may get lost. */
    void report(Write record);
  }

  /**
   * How the process ends.
   *
   * @param replica the last one, if the process ends because that has ended
   */
  public record Exit(Optional<ReplicaEnd> replica) {}

  private static final Optional<Exit> IDLE = Optional.of(new Exit(Optional.empty()));
  private static final Optional<Exit> AGAIN = Optional.empty();

  private final LoopContext context;
  private final EventLoop loop;
  private final String name;
  private final MachineFiles files;
  private final Runner runner;
  private final boolean invited;
  private final Observer observer;
  private final IdentityCheck identity;
  private final Notes notes;

  /** The lock of the machine's folder, or null until this process has it. */
  private volatile MachineFiles.Lock lock;

  private Optional<ReplicaLifecycle> running = Optional.empty();
  private boolean shuttingDown;
  private Promise<Void> pause = Promise.done();

  /** Whether the last replica here has just lost the machine to another one. */
  private boolean replaced;

  /** Whether the last replica here has ended with an error. */
  private boolean hasFailed;

  /** Whether this process is older than the machine's start, as after a power cut. */
  private boolean hasAwaitedStart;

  /** The present interval of polling, which is shorter than usual right after a failure. */
  private Duration poll = POLL;

  /**
   * @param invited whether an operator has typed {@code vmft up}. Otherwise a {@link Supervisor}
   *     has started the process, which ends with its first replica or its first failure, or when it
   *     has nothing to do.
   */
  public MachineController(
      LoopContext context, String name, MachineFiles files, Runner runner, boolean invited) {
    this.context = context;
    this.loop = context.loop();
    this.name = name;
    this.files = files;
    this.runner = runner;
    this.invited = invited;
    this.observer = new Observer(context, name, true);
    this.identity = new IdentityCheck(context);
    this.notes = context.notes();
  }

  /** Runs until the process has nothing more to do. The caller then calls {@link #unlock}. */
  public Promise<Exit> run() {
    return Promise.repeat(
        () -> shuttingDown ? Promise.of(IDLE) : lock == null ? takeLock() : takeStep());
  }

  /** Ends the run, once a replica here has handed its machine over or saved it. */
  public void shutDown() {
    shuttingDown = true;
    running.ifPresent(ReplicaLifecycle::onChange);
    pause.complete(null);
  }

  /** Releases the folder's lock. Any thread may call this after the loop has stopped. */
  public void unlock() throws IOException {
    if (lock != null) {
      lock.close();
    }
  }

  private Promise<Optional<Exit>> takeLock() {
    return loop.run(() -> lock = files.lock().orElse(null))
        .handle(
            done -> {
              if (lock != null) {
                return loop.run(runner::preload).map(started -> AGAIN);
              }
              if (!invited) {
                return Promise.of(IDLE);
              }
              notes.onceItLasts(
                  Program.named(
                          "WAITING: ./vmft host or another ./vmft up runs %s on this host. This command follows if that ends; Ctrl-C leaves the machine alone")
                      .formatted(name));
              return pause(POLL);
            },
            e -> {
              String why = e instanceof IOException io ? TraceException.reason(io) : e.toString();
              throw new VmftException(
                  Failure.FAILED, "cannot use %s: %s".formatted(files.location(), why), e);
            });
  }

  private Promise<Optional<Exit>> takeStep() {
    // Right after a failure, the address may be that of the dead host, so this waits less.
    Duration patience = poll.multipliedBy(ClusterClient.PATIENCE.toSeconds());
    return identity
        .guard(observer.observe(false, patience), invited)
        .then(seen -> loop.call(() -> inventory(seen)).then(local -> decide(seen, local)))
        .recover(this::onFailure);
  }

  private Inventory inventory(Observation seen) throws IOException {
    return seen.machine().description().isEmpty()
        ? Inventory.empty(files.host())
        : files.inventory(seen, runner.ownDisk(seen.blueprint()), true);
  }

  private Promise<Optional<Exit>> decide(Observation seen, Inventory local) {
    if (replaced && seen.machine().wasBooted()) {
      context.note(
          "WARNING: %s was booted anew on %s. What the copy here had in memory is lost.",
          name, seen.machine().holder().host());
    }
    replaced = false;
    // Without the guest, a supervisor starts a process only in its host's turn. That process takes
    // memory, which may have changed the order of the hosts since.
    Observation judged = invited || local.hasGuest() ? seen : seen.afterAllTurns();
    NextStep step = context.decisions().nextStep(judged, local, invited, shuttingDown);
    hasAwaitedStart |= seen.holder().isEmpty();
    // A process that precedes the boot gives the head start itself. It then joins first.
    if (step instanceof NextStep.Join
        && hasAwaitedStart
        && !invited
        && runner.givesHeadStart()
        && seen.isHeadStart(0)) {
      return loop.run(runner::dropPreloaded).then(_ -> pause(POLL));
    }
    boolean mayRecover =
        step instanceof NextStep.Recover
            || step instanceof NextStep.Report
            || (seen.holder().isEmpty() && step.isPending());
    return (mayRecover ? Promise.done() : loop.run(runner::dropPreloaded))
        .then(done -> step.runsReplica() ? runReplica(seen, step) : idle(seen, local, step));
  }

  private Promise<Optional<Exit>> runReplica(Observation seen, NextStep step) {
    Invariants.check(lock != null, "a replica needs its folder's lock: machine=%s", name);
    poll = POLL;
    ReplicaLifecycle replica = new ReplicaLifecycle(context, files, seen, step, () -> shuttingDown);
    running = Optional.of(replica);
    return replica
        .runWith(runner)
        .recover(e -> {
          reportFailure(seen.machine(), String.valueOf(e.getMessage()));
          return Promise.failed(e);
        })
        .map(end -> {
          if (end.status().haltCause() == HaltCause.FAULT && !end.pauses()) {
            reportFailure(seen.machine(), end.status().reason());
          } else {
            hasFailed = false;
          }
          running = Optional.empty();
          notes.clear();
          replaced = end.status().haltCause() == HaltCause.REPLACED;
          return end.endsMachine() || !invited ? Optional.of(new Exit(Optional.of(end))) : AGAIN;
        });
  }

  /**
   * No {@link Supervisor} sees the replicas of an {@code up} in the foreground end. The first
   * failure may be a lost race with another host.
   */
  private void reportFailure(MachineRecord machine, String why) {
    Obstacle.Report last = machine.reports().obstacleOf(files.host());
    if (invited && hasFailed && last.obstacle().isEmpty()) {
      Obstacle.Report next =
          new Obstacle.Report(last.version() + 1, Optional.of(Obstacle.ofReplica(why)));
      runner.report(context.cluster().records().obstacle(name, files.host(), next));
    }
    hasFailed = true;
  }

  private Promise<Optional<Exit>> idle(Observation seen, Inventory local, NextStep step) {
    return takeIdleStep(context, files, seen, step)
        .then(done -> {
          if (step instanceof NextStep.CleanUp) {
            context.note("%s was removed.", name);
            return Promise.of(IDLE);
          }
          if (!(step instanceof Wait wait)) {
            poll = FIRST_POLL; // the other copy's host is about to report, too
            return Promise.of(AGAIN);
          }
          return wait.reason() == Reason.NO_GUEST
              ? loop.call(() -> runner.findGuest(seen.blueprint()))
                  .then(found -> found ? Promise.of(AGAIN) : waitFor(wait, seen, local))
              : waitFor(wait, seen, local);
        });
  }

  /** Takes a step that needs no replica. The caller holds the lock of the folder. */
  static Promise<Void> takeIdleStep(
      LoopContext context, MachineFiles files, Observation seen, NextStep step) {
    MachineRecord machine = seen.machine();
    if (machine.description().isEmpty()) {
      return Promise.done();
    }
    Promise<Void> tidy =
        context
            .loop()
            .run(() -> {
              Disposal.deleteRemoved(files, machine.description().get());
              Disposal.deleteHalfCopy(context, files, seen, step);
            });
    ClusterClient cluster = context.cluster();
    if (step instanceof NextStep.Report report) {
      Write progress = cluster.records().progress(machine.name(), report.record());
      return tidy.then(done -> cluster.write(progress)).map(won -> null);
    }
    if (step instanceof NextStep.Fetch fetch) {
      return tidy.then(done -> new SecondCopy(context, files, seen, fetch).fetch());
    }
    if (step instanceof NextStep.EndReplacement end) {
      return tidy.then(done -> endReplacement(context, seen, end.blueprint()));
    }
    if (step instanceof NextStep.RecordSaved && machine.holder() instanceof Holder.Running last) {
      Write saved = context.claim(Transition.END, machine, last.saved(), Reliance.NOTHING);
      return tidy.then(done -> cluster.write(saved)).map(won -> null);
    }
    return tidy;
  }

  /** Ends a replacement as {@code vmft start} would. */
  private static Promise<Void> endReplacement(
      LoopContext context, Observation seen, Blueprint blueprint) {
    MachineRecord machine = seen.machine();
    ClusterClient cluster = context.cluster();
    Description now = machine.description().orElseThrow();
    Description next = now.changed(Description.Wanted.RUNNING, now.detached(), blueprint);
    Holder boot = new Holder.Boot(cluster.newId(), next.version(), machine.currentCopies());
    Write claim = context.claim(Transition.END_REPLACEMENT, machine, boot, Reliance.DESCRIPTION);
    Write describe =
        cluster
            .records()
            .describe(machine.claimed(machine.term() + 1, boot), next, Reliance.DESCRIPTION);
    return cluster
        .store(blueprint)
        .then(done ->
            seen.fleet().hasTransactions()
                ? cluster
                    .read()
                    .then(all ->
                        blueprint.equals(now.blueprint())
                                || all.conflict(machine.name(), blueprint).isEmpty()
                            ? cluster.write(claim.and(describe).and(cluster.records().ports(all)))
                            : Promise.of(false))
                : cluster
                    .write(claim)
                    .then(won -> won ? cluster.write(describe) : Promise.of(false)))
        .map(won -> {
          if (won) {
            context.note(
                "An up has not finished replacing %s, so it boots %s.",
                machine.name(),
                blueprint.equals(now.blueprint()) ? "as it was" : "as that up wanted");
          }
          return null;
        });
  }

  private Promise<Optional<Exit>> waitFor(Wait wait, Observation seen, Inventory local) {
    if (!invited && !wait.isPending()) {
      return Promise.of(IDLE);
    }
    // A replica that has just restored the description repeats its claim within seconds.
    if (seen.machine().state() == MachineState.UNCLAIMED
        && seen.watched().compareTo(MachineRecord.LOST) < 0) {
      return pause(POLL);
    }
    String why =
        seen.fleet()
            .fitness(files.host(), seen.machine())
            .flatMap(Fitness::complaint)
            .filter(it -> wait.reason() == Reason.UNFIT)
            .map(it -> "for %s, %s".formatted(name, it))
            .orElseGet(() -> Advice.of(wait, seen.machine(), local));
    if (wait.reason() == Reason.OFF && !seen.machine().hasUnfinishedBoot()) {
      context.log().accept(why);
      return Promise.of(IDLE);
    }
    if (poll.equals(POLL) && wait.reason() == Reason.SPARE) {
      notes.onceItLasts(why, runner::onSpare);
    } else if (poll.equals(POLL)) {
      notes.onceItLasts("WAITING: " + why);
    }
    if (wait.reason() == Reason.NOT_DESCRIBED
        || wait.reason() == Reason.UNFIT
        || seen.holder().filter(it -> it.status().isProtected()).isEmpty()) {
      poll = Collections.min(List.of(poll.multipliedBy(2), POLL));
      return pause(poll);
    }
    HostAndPort live = seen.machine().holder().address().orElseThrow();
    return runner
        .standBy(live, seen.blueprint(), local.hasGuest())
        .then(stillProtected -> {
          poll = stillProtected ? POLL : FIRST_POLL;
          return stillProtected ? Promise.of(AGAIN) : pause(poll);
        });
  }

  /** A supervisor tries again by itself, and lets other hosts have their turn meanwhile. */
  private Promise<Optional<Exit>> onFailure(Exception cause) {
    boolean mayPass =
        cause instanceof VmftException known
            ? known.failure() != Failure.BAD_INPUT && known.failure() != Failure.MISSING
            // the operator may be copying the certificate
            : cause instanceof IOException || cause instanceof TlsException;
    if (!mayPass) {
      return Promise.failed(cause);
    }
    if (!invited) {
      return Promise.failed(new VmftException(Failure.UNREACHABLE, cause.getMessage(), cause));
    }
    notes.onceItLasts("WAITING: " + cause.getMessage());
    return pause(POLL);
  }

  private Promise<Optional<Exit>> pause(Duration time) {
    pause = shuttingDown ? Promise.done() : loop.delay(time);
    return pause.map(over -> AGAIN);
  }
}
