package vmft.up;

import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.VmftException;
import vmft.event.Event;
import vmft.fleet.Advice;
import vmft.fleet.Blueprint;
import vmft.fleet.Description;
import vmft.fleet.Here;
import vmft.fleet.Holder.Phase;
import vmft.fleet.MachineRecord;
import vmft.fleet.NextStep;
import vmft.fleet.NextStep.CleanUp;
import vmft.fleet.NextStep.Reason;
import vmft.fleet.NextStep.Wait;
import vmft.fleet.Records.Reliance;
import vmft.protocol.HaltCause;
import vmft.replica.Facts;
import vmft.run.MachineOffer.Services;
import vmft.run.OfferedMachine;
import vmft.run.ProtectedRun;
import vmft.run.RemoteDiskArgument;
import vmft.run.ReplicaEnd;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;
import vmft.trace.TraceException;
import vmft.up.Lookout.Sight;

/** Takes this host's {@link NextStep} for one machine, again and again. */
public final class Agent {
  private static final long POLL_MILLIS = 1_000;

  /** Typical duration of a takeover. */
  private static final long FIRST_POLL_MILLIS = 50;

  private final Registry registry;
  private final ProtectedRun run;
  private final Assignment assignment;
  private final MachineFolder folder;
  private final Lookout lookout;
  private final Notes notes;
  private final CountDownLatch shutdown = new CountDownLatch(1);
  private final EarlyRestore early = new EarlyRestore();
  private boolean rehearsed;

  /** Whether the last replica here has just lost the machine to another one. */
  private boolean replaced;

  /** How many have run in this process. */
  private int replicas;

  /** Shorter than usual right after a failure. */
  private long pollMillis = POLL_MILLIS;

  /**
   * What this process is for.
   *
   * @param invited whether an operator has typed {@code vmft up}. Otherwise {@code vmft host} has
   *     started it, and it ends when it has nothing to do.
   * @param ownDisk this host's separate disk, if the operator names it
   * @param network this host's names for the machine's switch or bridge, if any
   */
  public record Assignment(
      String name, boolean invited, Optional<RemoteDiskArgument> ownDisk, Services network) {
    Assignment withDisk(Optional<RemoteDiskArgument> disk) {
      return new Assignment(name, invited, disk, network);
    }
  }

  public Agent(Registry registry, ProtectedRun run, Assignment assignment) {
    this.registry = registry;
    this.run = run;
    this.assignment = assignment;
    this.folder = MachineFolder.of(registry.hosts(), assignment.name());
    this.lookout = new Lookout(registry, tls(), assignment.name()).withoutReplicaHere();
    this.notes = new Notes(run.setup().events()::note);
  }

  /** Makes {@link #run} return, once a replica here has handed its machine over or saved it. */
  public void shutDown() {
    shutdown.countDown();
  }

  private boolean isShuttingDown() {
    return shutdown.getCount() == 0;
  }

  /**
   * @return how the replica ended with which the machine ended; empty if there was none
   */
  public Optional<ReplicaEnd> run() throws InterruptedException {
    while (!isShuttingDown()) {
      try {
        Optional<FolderLock> taken = folder.lock();
        if (taken.isPresent()) {
          try (FolderLock lock = taken.get();
              early) {
            CrashWatch.begin(folder.path()).ifPresent(this::note);
            early.start(folder, tls());
            return takeSteps();
          }
        }
        if (!assignment.invited()) {
          break;
        }
        notes.onceItLasts(
            "WAITING: ./vmft host or another ./vmft up runs %s on this host. This command follows if that ends; Ctrl-C leaves the machine alone"
                .formatted(assignment.name()));
      } catch (IOException e) {
        throw new VmftException(
            Failure.FAILED,
            "cannot use %s: %s".formatted(folder.path(), TraceException.reason(e)),
            e);
      }
      pause(POLL_MILLIS);
    }
    return Optional.empty();
  }

  private Optional<ReplicaEnd> takeSteps() throws InterruptedException {
    while (!isShuttingDown()) {
      try {
        // Right after a failure, the address may be that of the dead host, so this waits less.
        Sight sight =
            lookout.look(false, Lookout.PATIENCE.multipliedBy(pollMillis).dividedBy(POLL_MILLIS));
        Optional<Description> description = sight.machine().description();
        Here here = here(description);
        if (replaced && sight.machine().holder().booted()) {
          note(
              "WARNING: %s was booted anew on %s. What the copy here had in memory is lost."
                  .formatted(assignment.name(), sight.machine().holder().host()));
        }
        replaced = false;
        NextStep step = sight.nextStep(here, assignment.invited(), isShuttingDown());
        if (!(step instanceof NextStep.Recover)
            && (sight.holder().isPresent() || !step.isPending())) {
          early.close();
        }
        if (step.runsReplica()) {
          pollMillis = POLL_MILLIS;
          ReplicaEnd end = live(sight, step);
          replaced = end.status().haltCause() == HaltCause.REPLACED;
          if (end.endsMachine() || isSupervised()) {
            return Optional.of(end);
          }
        } else if (takeIdleStep(registry, folder, sight.machine(), step)
            && step instanceof CleanUp) {
          note(assignment.name() + " was removed.");
          return Optional.empty();
        } else if (step instanceof Wait wait && !waitFor(wait, sight, here)) {
          return Optional.empty();
        }
      } catch (IOException | TlsException e) { // the operator may be copying the certificate
        failed(e.getMessage(), e);
      } catch (VmftException e) {
        if (e.failure() == Failure.BAD_INPUT || e.failure() == Failure.MISSING) {
          throw e;
        }
        failed(e.getMessage(), e);
      }
    }
    return Optional.empty();
  }

  private boolean isSupervised() {
    return !assignment.invited();
  }

  /** {@code vmft host} tries again by itself, and lets other hosts have their turn meanwhile. */
  private void failed(String why, Exception cause) throws InterruptedException {
    if (isSupervised()) {
      throw new VmftException(Failure.UNREACHABLE, why, cause);
    }
    notes.onceItLasts("WAITING: " + why);
    pause(POLL_MILLIS);
  }

  /**
   * Takes a step that needs no replica. The caller holds the lock of the folder.
   *
   * @return whether it was such a step
   */
  public static boolean takeIdleStep(
      Registry registry, MachineFolder folder, MachineRecord machine, NextStep step)
      throws IOException {
    if (machine.description().isPresent()) {
      folder.deleteRemoved(machine.description().get());
    }
    if (step instanceof NextStep.RecordSaved) {
      String saved = machine.holder().saved().text();
      var unused = registry.write(registry.records().claim(machine, saved, Reliance.NOTHING));
      return true;
    }
    return step instanceof CleanUp;
  }

  private Here here(Optional<Description> description) throws IOException {
    return description.isEmpty()
        ? new Here(folder.host(), Set.of(), Optional.empty(), false)
        : folder.here(
            description.get().blueprint(),
            ownDisk(description.get().blueprint()).map(it -> it.uri().toString()));
  }

  private Optional<RemoteDiskArgument> ownDisk(Blueprint blueprint) throws IOException {
    if (assignment.ownDisk().isPresent() || !blueprint.hasSeparateDisks()) {
      return assignment.ownDisk();
    }
    return folder
        .lastServer(blueprint)
        .or(() -> Operator.formerDisk(registry.hosts(), assignment.name()))
        .map(server -> RemoteDiskArgument.parse(server + ",mode=separate"));
  }

  /**
   * @return false if this process has nothing more to do
   */
  private boolean waitFor(Wait wait, Sight sight, Here here)
      throws IOException, InterruptedException {
    String why = Advice.of(wait.reason(), sight.machine());
    if (wait.reason() == Reason.NO_GUEST && findGuest(sight)) {
      return true;
    }
    if (!assignment.invited() && !wait.isPending()) {
      return false;
    }
    if (wait.reason() == Reason.OFF && sight.machine().holder().phase() == Phase.OFF) {
      note(why);
      return false;
    }
    if (pollMillis == POLL_MILLIS) {
      if (wait.reason() == Reason.SPARE) {
        notes.onceItLasts(
            why, line -> run.setup().events().accept(Event.note(Facts.Topic.SPARE, line)));
      } else {
        notes.onceItLasts("WAITING: " + why);
      }
    }
    if (sight.holder().filter(it -> it.status().isProtected()).isPresent()) {
      waitAsSpare(sight, here);
    } else {
      pollMillis = Math.min(2 * pollMillis, POLL_MILLIS);
      pause(pollMillis);
    }
    return true;
  }

  /** This host may have the same files elsewhere. */
  private boolean findGuest(Sight sight) {
    Blueprint blueprint = sight.machine().description().orElseThrow().blueprint();
    try {
      var unused =
          OfferedMachine.inFolder(
              Blueprints.offer(blueprint, machine(), Optional.empty()),
              folder.guest(blueprint),
              tls());
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** A spare learns from the live replica that it is needed, or from its broken connection. */
  private void waitAsSpare(Sight sight, Here here) throws IOException, InterruptedException {
    HostAndPort live = sight.machine().holder().address().orElseThrow();
    Blueprint blueprint = sight.machine().description().orElseThrow().blueprint();
    if (!rehearsed
        || !here.hasGuest()) { // it gets ready now, and its operator learns now if it cannot
      OfferedMachine.fetch(live, tls(), Lookout.PATIENCE, folder.guest(blueprint)).rehearse();
      rehearsed = true;
    }
    pollMillis =
        OfferedMachine.watchProtected(live, tls()).isPresent() ? POLL_MILLIS : FIRST_POLL_MILLIS;
    if (pollMillis != POLL_MILLIS) {
      pause(pollMillis);
    }
  }

  private ReplicaEnd live(Sight sight, NextStep step) throws IOException, InterruptedException {
    Blueprint blueprint = sight.machine().description().orElseThrow().blueprint();
    ManagedReplica replica =
        new ManagedReplica(
            registry,
            folder,
            sight,
            step,
            assignment.withDisk(ownDisk(blueprint)),
            early,
            rehearsed,
            this::isShuttingDown);
    ReplicaEnd end = replica.runWith(run.forReplica(replicas + 1));
    replicas++;
    rehearsed = true;
    notes.clear();
    return end;
  }

  private void pause(long millis) throws InterruptedException {
    var unused = shutdown.await(millis, TimeUnit.MILLISECONDS);
  }

  private MachineId machine() {
    return registry.hosts().machine(assignment.name());
  }

  private TlsSettings tls() {
    return run.setup().tls();
  }

  private void note(String line) {
    run.setup().events().note(line);
  }
}
